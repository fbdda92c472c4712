"""Reads the values that `init --team --force` replaces, and says what becomes of them.

Guarantee: no value is added or changed without being named, because any of them may widen what is allowed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.mistakes import RepeatedKey
from interlock.core.own_files.reader import parse_own_yaml
from interlock.surfaces.cli.settings_insertion import parse_settings_text


def read_old_values(values_file: Path) -> JsonView:
    """Raises BadInput if the file cannot be read, because its restrictions would then be lost."""
    text = read_text_file(values_file, "values file")
    try:
        parse_own_yaml(text, str(values_file))  # refuses a repeated key with the file's name
        return JsonView(parse_settings_text(text))
    except RepeatedKey:
        raise
    except BadInput:
        raise BadInput(
            f"{values_file} is not a YAML mapping, so its values cannot be kept",
            hint="correct it, or move it away to start as a new team",
        ) from None


def describe_value_changes(values_file: Path, old_values: JsonView, new_text: str) -> Iterator[str]:
    """Name the keys that differ. Their values are left out, because an old one may be a secret."""
    new_values = parse_settings_text(new_text)
    if changed_keys := [*_iter_changed_keys(old_values.raw, new_values)]:
        yield f"changed in {values_file}: {', '.join(changed_keys)}"
    if added_keys := [*_iter_added_keys(old_values.raw, new_values)]:
        yield f"added to {values_file}: {', '.join(added_keys)}"
    if not (old_values.get_value("approvals", "host") or old_values.get_value("pilot", "namespaces")):
        section = "pilot" if "pilot" in new_values else "approvals"
        yield f"changes: now on, with a role that writes; to stay read-only, remove {section}"
    yield "every other old value is kept, without its comments"
    could_open_pull_requests = "platforms" in new_values and "pilot" not in new_values
    if could_open_pull_requests and not old_values.get_value("approvals", "forges"):
        yield "pull requests: off, as in the old values; to allow them, set approvals.forges"


def _iter_changed_keys(
    old_values: Mapping[str, JsonValue], new_values: Mapping[str, JsonValue]
) -> Iterator[str]:
    for key, old_value in old_values.items():
        new_value = new_values.get(key)
        if isinstance(old_value, dict) and isinstance(new_value, dict):
            yield from (f"{key}.{child_key}" for child_key in _iter_changed_keys(old_value, new_value))
        elif old_value != new_value:
            yield str(key)


def _iter_added_keys(
    old_values: Mapping[str, JsonValue], new_values: Mapping[str, JsonValue]
) -> Iterator[str]:
    for key, new_value in new_values.items():
        old_value = old_values.get(key)
        if isinstance(old_value, dict) and isinstance(new_value, dict):
            yield from (f"{key}.{child_key}" for child_key in _iter_added_keys(old_value, new_value))
        elif key not in old_values:
            yield str(key)
