"""Checks `init --team --pilot`, and turns a pilot's values into those of the split installation.

Guarantee: the split installation may change no namespace that the pilot could not.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.mappings import merge_mappings


def list_pilot_namespaces(values: JsonView) -> list[JsonValue]:
    namespaces = values.get_value("pilot", "namespaces")
    return namespaces if isinstance(namespaces, list) else []


def require_no_split_values(old_values: JsonView) -> None:
    """Raise BadInput for an installation with PostgreSQL, whose data a pilot would leave behind."""
    if old_values.get_value("postgres", "url") or old_values.get_value("approvals", "host"):
        raise BadInput(
            "the old values use PostgreSQL, and a pilot would start without that data",
            hint="leave out --pilot, or name another file with --output",
        )


def end_pilot(values: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Return the values without the pilot. Its namespaces become those of the approvals service."""
    other_values = {key: value for key, value in values.items() if key != "pilot"}
    namespaces = list_pilot_namespaces(JsonView(dict(values)))
    return merge_mappings(other_values, {"approvals": {"namespaces": namespaces, "strictNamespaces": True}})


def describe_pilot(namespaces: Sequence[str], *, is_leaving: bool) -> Iterator[str]:
    if namespaces:
        yield f"pilot: the chat holds the write credential for {', '.join(namespaces)}, and the key that signs approvals"
        yield "     hint: before production, move to the split installation (`interlock manual operate/upgrade`)"
    if is_leaving:
        yield "pilot: the script stops it, takes its write rights, revokes open changes and moves its data to PostgreSQL"
        yield "     warning: run the script; `helm upgrade` alone starts with an empty database"
