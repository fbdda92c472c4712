"""Walks a JSON document, and gives each value a path such as `spec.containers[app].image`.

The paths are for people. A key with a dot looks like two keys, so nothing that is signed or permitted uses them.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Iterator

from pydantic import JsonValue


def list_entry_indexes(entries: list[JsonValue]) -> list[str]:
    return [str(index) for index in range(len(entries))]


def iter_document_fields(
    document: JsonValue,
    *,
    list_entry_keys: Callable[[list[JsonValue]], Iterable[str]] = list_entry_indexes,
    skipped_paths: Collection[str] = (),
) -> Iterator[tuple[str, JsonValue]]:
    """Yield the path and the value of each scalar, empty mapping and empty list, except at or below `skipped_paths`."""

    def iter_fields_below(path: str, value: JsonValue) -> Iterator[tuple[str, JsonValue]]:
        if path in skipped_paths:
            return
        if isinstance(value, dict) and value:
            for key, child in value.items():
                yield from iter_fields_below(f"{path}.{key}" if path else key, child)
        elif isinstance(value, list) and value:
            for key, child in zip(list_entry_keys(value), value, strict=True):
                yield from iter_fields_below(f"{path}[{key}]", child)
        else:
            yield path, value

    return iter_fields_below("", document)


def format_field_value(value: JsonValue) -> str:
    """Return a text as it is, and any other value as JSON spells it."""
    return json.dumps(value) if value is None or isinstance(value, bool) else str(value)
