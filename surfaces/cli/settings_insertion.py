"""Inserts settings into the text of a settings file, so that the file keeps its comments."""

from __future__ import annotations

import json
import sys
import textwrap
from collections.abc import Sequence
from contextlib import suppress

import yaml
from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.mappings import merge_mappings, nest_mapping
from interlock.core.own_files.mistakes import RepeatedKey, collect_mistakes
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.settings import SETTINGS_FORMAT

Document = dict[str, JsonValue]


def parse_settings_text(text: str) -> Document:
    """Parse a settings file without validating it, and without a warning for each draft of it. Raises BadInput."""
    try:
        with collect_mistakes():
            document = parse_own_yaml(text, "the settings file", SETTINGS_FORMAT).value or {}
    except RepeatedKey:
        raise
    except BadInput:
        document = None
    if isinstance(document, dict):
        return document
    raise BadInput("the settings file is not a YAML mapping", hint="`interlock doctor` shows the mistake")


def insert_settings(old_text: str, path: Sequence[str], keys: Document) -> str:
    """Insert new keys below `path`. Raises BadInput if any other setting would change, as through an alias."""
    expected_settings = merge_mappings(parse_settings_text(old_text), nest_mapping(path, keys))
    text = "".join(f"{line}\n" for line in old_text.splitlines())
    return _require_settings(_insert_keys(text, path, keys), expected_settings, path, keys)


def extend_list_setting(old_text: str, path: Sequence[str], entries: list[JsonValue]) -> str:
    """Put entries at the start of the list at `path`, which may be absent. Raises BadInput as `insert_settings` does."""
    *parent_path, key = path
    old_settings = parse_settings_text(old_text)
    old_entries = JsonView(old_settings).get_value(*path)
    if not isinstance(old_entries, list):
        return insert_settings(old_text, parent_path, {key: entries})
    keys: Document = {key: entries + old_entries}
    expected_settings = merge_mappings(old_settings, nest_mapping(parent_path, keys))
    text = "".join(f"{line}\n" for line in old_text.splitlines())
    return _require_settings(_insert_entries(text, path, entries), expected_settings, parent_path, keys)


def _require_settings(text: str, expected_settings: Document, path: Sequence[str], keys: Document) -> str:
    with suppress(BadInput):
        if parse_settings_text(text) == expected_settings:
            return text
    raise BadInput(
        "the layout of the settings file does not allow an insertion",
        hint=f"add this under `{'.'.join(path)}` yourself:\n{_render_block(keys)}",
    )


def _insert_entries(text: str, path: Sequence[str], entries: list[JsonValue]) -> str:
    node = yaml.compose(text, yaml.SafeLoader)
    for name in path:
        children = node.value if isinstance(node, yaml.MappingNode) else []
        node = next((value for key, value in children if key.value == name), None)
    if not isinstance(node, yaml.SequenceNode):  # The list comes from a merged mapping.
        return text
    if node.flow_style:
        position = text.index("[", node.start_mark.index) + 1
        addition = ", ".join(map(json.dumps, entries)) + (", " if node.value else "")
    else:
        position = node.start_mark.index
        addition = "".join(f"- {json.dumps(entry)}\n{' ' * node.start_mark.column}" for entry in entries)
    return text[:position] + addition + text[position:]


def _insert_keys(text: str, path: Sequence[str], keys: Document) -> str:
    node = yaml.compose(text, yaml.SafeLoader)
    parent_key = None
    while path and isinstance(node, yaml.MappingNode):
        children = {key.value: (key, value) for key, value in node.value}
        if path[0] not in children:
            break
        parent_key, node = children[path[0]]
        path = path[1:]
    addition = nest_mapping(path, keys)
    if isinstance(node, yaml.MappingNode) and node.flow_style:
        position = text.index("{", node.start_mark.index) + 1
        flow_text = yaml.safe_dump(addition, sort_keys=False, default_flow_style=True, width=sys.maxsize)
        separator = ", " if node.value else ""
        return text[:position] + flow_text.strip()[1:-1] + separator + text[position:]
    if parent_key is None:
        return text + _render_block(addition)
    column = parent_key.start_mark.column + 2
    if isinstance(node, yaml.MappingNode):
        column = node.value[0][0].start_mark.column
    position = text.index("\n", parent_key.end_mark.index) + 1
    return text[:position] + textwrap.indent(_render_block(addition), " " * column) + text[position:]


def _render_block(keys: Document) -> str:
    # With the style None, YAML puts a mapping of plain values in braces, which cannot continue a block.
    is_nested = any(isinstance(value, dict | list) for value in keys.values())
    return yaml.safe_dump(keys, sort_keys=False, default_flow_style=None if is_nested else False)
