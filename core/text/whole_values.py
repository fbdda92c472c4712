"""Finds a name or a value in a line, but not inside a longer one."""

from __future__ import annotations


def contains_whole_value(line: str, value: str) -> bool:
    """Return whether a line contains the value as a separate word."""
    start = line.find(value)
    while value and start >= 0:
        before, after = line[max(start - 1, 0) : start], line[start + len(value) : start + len(value) + 2]
        word_continues = (
            after[:1].isalnum() or after[:1] in ("_", "-") or (after[:1] == "." and after[1:].isdigit())
        )
        if not word_continues and not (before.isalnum() or before in ("_", ".", "-")):
            return True
        start = line.find(value, start + 1)
    return False
