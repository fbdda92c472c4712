"""Parses inventories in INI and YAML, and files of variables."""

from __future__ import annotations

import ast
import json
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.yaml_dialects import FieldPath
from interlock.tools.iac.rendering.ansible.inventory import Inventory
from interlock.tools.iac.rendering.basis.layers import Layer, build_layer, parse_first_document
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder

YAML_SUFFIXES = (".yml", ".yaml", ".json")
_SECTION_PATTERN = re.compile(r"\[([^:\]\s]+)(?::(vars|children|hosts))?\]\s*(?:#.*)?")
_VAULT_TAG_PATTERN = re.compile(r"(?<=[:-] )!vault(?:-encrypted)?(?= )")
_UNSAFE_TAG_PATTERN = re.compile(r"([:,\[-] {0,99}(?:&\S{1,99} )?)!unsafe(?=\s)")
VAULT_HEADER = "$ANSIBLE_VAULT"
ENCRYPTED = build_placeholder("encrypted")


class UnsafeText(str):
    """A text with the tag `!unsafe`, which Ansible never treats as a template."""


def parse_inventory(texts_by_path: Mapping[str, str]) -> Inventory:
    """Parse inventory files into one inventory, in order. Raises BadInput if one is invalid."""
    inventory = Inventory()
    for path, text in texts_by_path.items():
        inventory.path = path
        if is_yaml_inventory(text):
            document = _parse_yaml(path, text)
            for name, body in document.document.items():
                _add_yaml_group(inventory, document, (name,), body)
        else:
            _add_ini_lines(inventory, text.splitlines())
    return inventory


def is_yaml_inventory(text: str) -> bool:
    has_members = re.search(r"(?:^|[\r\n]) {1,99}(hosts|children|vars):", text)
    return bool(has_members) and not re.search(r"(?:^|[\r\n])(- |kind:)", text)


def parse_variable_file(path: str, text: str) -> Layer:
    document = _parse_yaml(path, text)
    return build_layer(document.document, path, document.find_field_line)


def _parse_yaml(path: str, text: str) -> Manifest:
    text = _VAULT_TAG_PATTERN.sub("", text)
    manifest = parse_first_document(path, _UNSAFE_TAG_PATTERN.sub(r"\1!!str", text), "ansible")
    if "!unsafe" in text:
        # The parser keeps no tags. Read as null, the tagged values differ from all others.
        blanked = parse_first_document(path, _UNSAFE_TAG_PATTERN.sub(r"\1!!null", text), "ansible")
        document = _mark_unsafe_texts(dict(manifest.document), dict(blanked.document))
        return replace(manifest, document=_convert_to_mapping(document))
    return manifest


def _mark_unsafe_texts(value: JsonValue, blanked: JsonValue) -> JsonValue:
    if isinstance(value, dict) and isinstance(blanked, dict):
        return {key: _mark_unsafe_texts(child, blanked.get(key, child)) for key, child in value.items()}
    if isinstance(value, list) and isinstance(blanked, list):
        return list(map(_mark_unsafe_texts, value, blanked, strict=False))
    return UnsafeText(value) if isinstance(value, str) and blanked is None else value


def _add_yaml_group(inventory: Inventory, document: Manifest, place: FieldPath, body: JsonValue) -> None:
    def build_child_layer(values: JsonValue, *keys: str) -> Layer:
        return build_layer(
            _convert_to_mapping(values),
            document.path,
            lambda path: document.find_field_line((*place, *keys, *path)),
        )

    group = str(place[-1])
    for section, content in _convert_to_mapping(body).items():
        if section == "vars":
            inventory.groups[group].layers.append(build_child_layer(content, section))
        for name, child in _convert_to_mapping(content).items():
            if section == "hosts":
                line = document.find_field_line((*place, section, name))
                inventory.add_hosts(name, group, build_child_layer(child, section, name), line)
            elif section == "children":
                inventory.groups[name].parents.add(group)
                _add_yaml_group(inventory, document, (*place, section, name), child)


def _convert_to_mapping(value: JsonValue) -> dict[str, JsonValue]:
    if isinstance(value, str):
        return {value: None}
    return value if isinstance(value, dict) else {}


def _add_ini_lines(inventory: Inventory, lines: Sequence[str]) -> None:
    group = "ungrouped"
    section = "hosts"
    for number, line in enumerate(map(str.strip, lines), 1):
        if not line or line.startswith(("#", ";")):
            continue
        if header := _SECTION_PATTERN.fullmatch(line):
            group = header[1]
            section = header[2] or "hosts"
        elif section == "children":
            inventory.groups[line.partition("#")[0].strip()].parents.add(group)
        elif section == "vars":
            inventory.groups[group].layers.append(_parse_assignments([line], inventory.path, number))
        else:
            try:
                pattern, *assignments = shlex.split(line, comments=True)
            except ValueError:
                raise BadInput(f"{inventory.path}:{number} has an open quote") from None
            inventory.add_hosts(
                pattern, group, _parse_assignments(assignments, inventory.path, number), number
            )


def _parse_assignments(assignments: Sequence[str], path: str, line: int) -> Layer:
    values = {}
    for assignment in assignments:
        name, separator, text = assignment.partition("=")
        if not separator:
            raise BadInput(f"{path}:{line} needs variables as NAME=VALUE")
        values[name.strip()] = _parse_ini_value(text.strip())
    return build_layer(values, path, lambda _: line)


def _parse_ini_value(text: str) -> JsonValue:
    """Read a Python literal, as Ansible does. Anything else is text, also `true`."""
    try:
        value: JsonValue = json.loads(json.dumps(ast.literal_eval(text), allow_nan=False))
    except ValueError, SyntaxError, TypeError, RecursionError, MemoryError:
        return text
    return value
