"""Builds one regular expression that matches any of many fixed strings."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

_MAX_LITERALS = 2_000


def build_literals_pattern(values: Iterable[str | bytes]) -> bytes:
    """Build one pattern that matches any of the non-empty values.

    Longer values come first, so that the longest match wins. Only the 2,000 longest are included. The pattern
    is empty if there is no value.
    """
    longest_first = sorted(
        {literal.encode() if isinstance(literal, str) else literal for literal in values if literal},
        key=lambda literal: (-len(literal), literal),
    )[:_MAX_LITERALS]
    return "|".join("\\x" + literal.hex(" ").replace(" ", "\\x") for literal in longest_first).encode()


def iter_literals_patterns(values: Iterable[str]) -> Iterator[bytes]:
    """Yield as many patterns as it takes to include every value."""
    sorted_values = sorted(values)
    for start in range(0, len(sorted_values), _MAX_LITERALS):
        yield build_literals_pattern(sorted_values[start : start + _MAX_LITERALS])
