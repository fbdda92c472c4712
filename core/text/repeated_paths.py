"""Shortens lines of the form `path:12 text`. Paths are half the bytes of a search."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

_PLACE_PATTERN = re.compile(r"([^\s:]{1,500}:|[^:]{1,500}\.[a-z]{2,8}(?:@[0-9a-f]+)?:)\d{1,9}(?:[ @]|$)")


def drop_repeated_paths(lines: Iterable[str]) -> Iterator[str]:
    """Shorten `path:12 text` to `12 text` after a line of the same file."""
    previous_path = ""
    for line in lines:
        place = _PLACE_PATTERN.match(line)
        path = place[1] if place else ""
        yield line.removeprefix(path) if path == previous_path else line
        previous_path = path
