"""Finds the e-mail addresses that an edit writes or removes. Only an open namespace allows such an edit."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.core.errors import BadInput


def has_address(value: JsonValue) -> bool:
    from interlock.core.redaction import Redactor

    return "email" in Redactor().clean_value(value)[1]


def changes_addresses(before: JsonValue, after: JsonValue) -> bool:
    """Return whether a line with an address is added, removed, changed or moved to another field."""
    return _list_address_lines(before, "") != _list_address_lines(after, "")


def reject_addresses(value: JsonValue, namespace: str) -> None:
    """Raise BadInput if the value holds an address. The message does not quote it."""
    if has_address(value):
        raise BadInput(
            "this holds an e-mail address, which an edit writes only in an open namespace",
            hint=f"an administrator opens the namespace with `interlock init --open {namespace}`",
        )


def _list_address_lines(value: JsonValue, path: str) -> list[tuple[str, str]]:
    if isinstance(value, dict):
        return [
            entry
            for key, child in sorted(value.items())
            for entry in (*_list_address_lines(key, path), *_list_address_lines(child, f"{path}/{key}"))
        ]
    if isinstance(value, list):
        return [entry for child in value for entry in _list_address_lines(child, path)]
    lines = value.splitlines() if isinstance(value, str) else []
    return [(path, line) for line in lines if ("@" in line or "%40" in line) and has_address(line)]
