"""A read-only view of another system's JSON, so that callers need neither model classes nor unchecked indexing."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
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


def parse_json_or_none(text: str | bytes) -> JsonValue:
    try:
        value: JsonValue = json.loads(text)
    except (ValueError, RecursionError):
        return None
    return value


def parse_json_view(text: str | bytes) -> JsonView:
    """Return a view of a JSON object. It is empty for any other text."""
    document = parse_json_or_none(text)
    return JsonView(document if isinstance(document, dict) else {})


def iter_json_strings(value: JsonValue) -> Iterator[str]:
    """Yield the strings at any depth, without the keys."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from iter_json_strings(child)
