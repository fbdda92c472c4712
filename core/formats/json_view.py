"""Reads and transforms another system's JSON, so that callers need neither model classes nor unchecked indexing."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from pydantic import JsonValue

from interlock.core.clock import parse_time


@dataclass(frozen=True)
class JsonView:
    """A view of one mapping in a JSON document.

    Every accessor returns an empty value if the path does not exist.
    """

    raw: Mapping[str, JsonValue]

    def get_value(self, *path: str) -> JsonValue:
        """Return the value at `path`, or None."""
        if len(path) == 1:
            return self.raw.get(path[0])
        if not path:
            return dict(self.raw)
        leaf: JsonValue = None
        current: JsonValue | Mapping[str, JsonValue] = self.raw
        for key in path:
            # A mapping parsed from JSON is always a dict, so test for dict first. The test for the abstract
            # class costs ten times as much.
            if current is None or (not isinstance(current, dict) and not isinstance(current, Mapping)):
                return None
            current = leaf = current.get(key)
        return leaf

    def get_string(self, *path: str) -> str:
        """Return the string at `path`, or '' for any other value."""
        value = self.get_value(*path)
        return value if isinstance(value, str) else ""

    def get_text(self, *path: str) -> str:
        """Return the string at `path`, or ''. Numbers and booleans are formatted as in JSON."""
        value = self.get_value(*path)
        if isinstance(value, str):
            return value
        if isinstance(value, bool):
            return "true" if value else "false"
        return str(value) if isinstance(value, int | float) else ""

    def get_int(self, *path: str) -> int | None:
        """Return the integer at `path`, or None."""
        value = self.get_value(*path)
        return value if isinstance(value, int) and not isinstance(value, bool) else None

    def get_bool(self, *path: str) -> bool | None:
        """Return the boolean at `path`, or None."""
        value = self.get_value(*path)
        return value if isinstance(value, bool) else None

    def get_time(self, *path: str) -> datetime | None:
        """Return the timestamp at `path`, or None."""
        try:
            return parse_time(self.get_text(*path))
        except ValueError:
            return None

    def get_child(self, *path: str) -> JsonView:
        """Return a view of the mapping at `path`. The view is empty if there is no such mapping."""
        value = self.get_value(*path)
        return JsonView(value if isinstance(value, dict) else {})

    def get_children(self, *path: str) -> list[JsonView]:
        """Return a view of each mapping in the list at `path`."""
        value = self.get_value(*path)
        return (
            [JsonView(element) for element in value if isinstance(element, dict)]
            if isinstance(value, list)
            else []
        )

    def get_string_map(self, *path: str) -> dict[str, str]:
        """Return the string-valued entries of the mapping at `path`, such as labels."""
        mapping = self.get_value(*path)
        if not isinstance(mapping, dict):
            return {}
        return {key: value for key, value in mapping.items() if isinstance(value, str)}

    def get_string_list(self, *path: str) -> list[str]:
        """Return the strings in the list at `path`."""
        value = self.get_value(*path)
        return [element for element in value if isinstance(element, str)] if isinstance(value, list) else []

    def get_condition(self, condition_type: str) -> JsonView:
        """Return the status condition of this type. The view is empty if there is no such condition."""
        conditions = self.get_children("status", "conditions")
        return next(
            (condition for condition in conditions if condition.get_text("type") == condition_type),
            JsonView({}),
        )

    def has_condition(self, condition_type: str) -> bool:
        """Return whether the status condition of this type is True."""
        return self.get_condition(condition_type).get_text("status") == "True"

    def __bool__(self) -> bool:
        return bool(self.raw)


def view_json(value: object) -> JsonView:
    """Return a view of a JSON object. It is empty for any other value."""
    return JsonView(value if isinstance(value, dict) else {})


def parse_json_or_none(text: str | bytes) -> JsonValue:
    try:
        value: JsonValue = json.loads(text)
    except ValueError, RecursionError:
        return None
    return value


def parse_json_view(text: str | bytes) -> JsonView:
    """Return a view of a JSON object. It is empty for any other text."""
    return view_json(parse_json_or_none(text))


def iter_json_strings(value: JsonValue) -> Iterator[str]:
    """Yield the strings at any depth, without the keys."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from iter_json_strings(child)


def format_json_value(value: JsonValue) -> str:
    """Return a string as it is, and any other value as JSON."""
    return value if isinstance(value, str) else json.dumps(value)


def format_list_steps(elements: Sequence[JsonValue]) -> list[str]:
    """Return the path step of each list element: its name if all have different names, otherwise its index."""
    names = [element.get("name") if isinstance(element, dict) else None for element in elements]
    is_named = all(isinstance(name, str) for name in names) and len(set(map(str, names))) == len(names)
    return [f"[{name if is_named else index}]" for index, name in enumerate(names)]


def iter_keyed_mappings(value: object, key: str = "") -> Iterator[tuple[str, JsonView]]:
    """Yield the mappings at any depth, each with the key that it or its list stands under."""
    if isinstance(value, list):
        for element in value:
            yield from iter_keyed_mappings(element, key)
    elif isinstance(value, Mapping):
        yield key, JsonView(value)
        for child_key, child in value.items():
            yield from iter_keyed_mappings(child, child_key)


def format_scalar(value: object) -> str:
    """Convert a value to text, with `true` and `false` as JSON spells them."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def quote_go_string(text: str) -> str:
    """Quote a text as a Go string, as LogQL and LogsQL need it. Every JSON escape is valid in Go."""
    return json.dumps(text, ensure_ascii=False)
