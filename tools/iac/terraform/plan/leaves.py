"""Flattens an object into leaf values, each with the words of its name, so that a rule can match by meaning
for any provider.

Strings that contain a document are parsed too, such as a YAML manifest, Helm values or the JSON body of
azapi. A `{name, value}` pair counts as that name with that value.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache

import yaml
from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView

_WORD_PATTERN = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+")
_DOCUMENT_ATTRIBUTES = frozenset(
    {"yaml_body", "values", "body", "template_body", "container_definitions", "manifest_yaml"}
)
_IGNORED_ATTRIBUTES = frozenset(
    {
        "tags",
        "tags_all",
        "labels",
        "effective_labels",
        "terraform_labels",
        "description",
        "timeouts",
        "object",
    }
)
"""Attributes that hold no settings.

`object` is included because in a kubernetes_manifest it repeats `manifest`.
"""
_MAX_DEPTH, _MAX_DOCUMENT_LENGTH = 24, 1_000_000
_YAML_LOADER = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
_KEYWORD_VALUES: Mapping[str, JsonValue] = {"true": True, "false": False, "null": None}


@dataclass(frozen=True, slots=True)
class Leaf:
    """A scalar value or an empty list. `parent_blocks` are the blocks that contain it, innermost last."""

    path: tuple[str | int, ...]
    value: JsonValue
    parent_blocks: tuple[Mapping[str, JsonValue], ...]

    @property
    def names(self) -> tuple[str, ...]:
        """The path without list indexes."""
        return tuple(step for step in self.path if isinstance(step, str))

    @property
    def key_words(self) -> frozenset[str]:
        """The words of the leaf's own name."""
        return split_name_into_words(self.names[-1])

    @property
    def words(self) -> frozenset[str]:
        """The words of the leaf's name and of its parent block's name."""
        return split_name_into_words(" ".join(self.names[-2:]))

    @property
    def text(self) -> str:
        """The value in lower case if it is a string, otherwise ''."""
        return self.value.lower() if isinstance(self.value, str) else ""

    @property
    def parent_block(self) -> JsonView:
        """The block that directly contains the leaf."""
        return JsonView(self.parent_blocks[-1])

    @property
    def label(self) -> str:
        """The name to display. It includes the parent block's name if the leaf's own name is too generic."""
        is_generic_name = self.key_words <= {
            "enabled",
            "enable",
            "status",
            "state",
            "value",
            "days",
            "mode",
            "type",
            "count",
        }
        return ".".join(self.names[-2:]) if is_generic_name else self.names[-1]


@lru_cache(maxsize=16_384)
def split_name_into_words(name: str) -> frozenset[str]:
    """Return the lower-case words of a name in snake case or camel case."""
    return frozenset(word.lower() for word in _WORD_PATTERN.findall(name))


def flatten_to_leaves(values: Mapping[str, JsonValue]) -> list[Leaf]:
    """Return the leaves of an object, omitting `_IGNORED_ATTRIBUTES` such as tags and descriptions."""
    return list(_iter_leaves(dict(values), (), ()))


def parse_json_or_yaml(text: str) -> JsonValue:
    """Parse a text as JSON or YAML. Return None if it is neither, or is too long or too deep.

    From YAML, only mappings are kept, and several documents become a list. YAML with aliases is not parsed,
    because aliases can multiply its size.
    """
    if len(text) > _MAX_DOCUMENT_LENGTH:
        return None
    try:
        if text.lstrip().startswith(("{", "[")):
            document: JsonValue = json.loads(text)
            return document
        events = list(yaml.parse(text, _YAML_LOADER))
        depth = max_depth = 0
        for event in events:
            depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
            max_depth = max(max_depth, depth)
        if max_depth > _MAX_DEPTH or any(isinstance(event, yaml.AliasEvent) for event in events):
            return None
        documents = [
            yaml_document
            for yaml_document in yaml.load_all(text, _YAML_LOADER)
            if isinstance(yaml_document, dict)
        ]
    except ValueError, RecursionError, yaml.YAMLError:
        return None
    return documents[0] if len(documents) == 1 else list(documents) or None


def extract_kubernetes_manifests(values: Mapping[str, JsonValue]) -> list[JsonView]:
    """Return the Kubernetes objects that a resource contains as a value or as YAML."""
    raw_manifest = values.get("manifest") or values.get("yaml_body")
    document = parse_json_or_yaml(raw_manifest) if isinstance(raw_manifest, str) else raw_manifest
    documents = document if isinstance(document, list) else [document]
    return [JsonView(manifest) for manifest in documents if isinstance(manifest, dict) and "kind" in manifest]


def _iter_leaves(
    value: JsonValue, path: tuple[str | int, ...], parent_blocks: tuple[Mapping[str, JsonValue], ...]
) -> Iterator[Leaf]:
    if len(path) > _MAX_DEPTH:
        return
    if isinstance(value, dict):
        name = value.get("name")
        if (
            path
            and isinstance(name, str)
            and isinstance(value.get("value"), str)
            and split_name_into_words(name)
        ):
            yield Leaf((*path, name, "value"), _coerce_string_scalar(value["value"]), (*parent_blocks, value))
            return
        for key, child in value.items():
            if key not in _IGNORED_ATTRIBUTES and split_name_into_words(key):
                yield from _iter_leaves(child, (*path, key), (*parent_blocks, value))
    elif isinstance(value, list) and value:
        for index, element in enumerate(value):
            yield from _iter_leaves(element, (*path, index), parent_blocks)
    elif (
        isinstance(value, str)
        and path[0] in _DOCUMENT_ATTRIBUTES
        and len(parent_blocks) == 1
        and (document := parse_json_or_yaml(value))
    ):
        yield from _iter_leaves(document, path, parent_blocks)
    else:
        yield Leaf(path, _coerce_string_scalar(value), parent_blocks)


def _coerce_string_scalar(value: JsonValue) -> JsonValue:
    """Convert a string that spells a boolean, null or up to nine digits to that value.

    Maps of settings store such values as strings. Any other value is returned unchanged.
    """
    if not isinstance(value, str):
        return value
    return (
        int(value)
        if value.isascii() and value.isdigit() and len(value) < 10
        else _KEYWORD_VALUES.get(value.lower(), value)
    )
