"""Reads the layout of lines that a tool quotes from files: which continue each other, and which are in force."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

_PLACE_PATTERN = re.compile(r"(?:(?P<path>[^\s:]{1,500}):)?(?P<number>\d{1,9})(?:@\w+ (?P<sign>[+-])| |$)")
_COMMENT_MARK_PATTERN = re.compile(r"^\s*(?:#+|//+|--|[>*;])(?: |$)")


@dataclass(frozen=True)
class _FileLine:
    """A line without its place. `number` is 0 if it had none, and `path` is '' if it had only a number."""

    text: str
    path: str = ""
    number: int = 0
    sign: str = ""

    @classmethod
    def parse(cls, line: str) -> _FileLine:
        place = _PLACE_PATTERN.match(line)
        if place is None:
            return cls(line)
        return cls(line[place.end() :], place["path"] or "", int(place["number"]), place["sign"] or "")

    def follows(self, previous: _FileLine) -> bool:
        if not self.number or not previous.number:
            return self.number == previous.number
        is_same_file = self.path == previous.path or not self.path or not previous.path
        return is_same_file and self.sign == previous.sign and self.number == previous.number + 1


def strip_line_place(line: str) -> str:
    """Return a line without the path and number in front of it."""
    return _FileLine.parse(line).text


def unwrap_lines(text: str) -> str:
    """Return a text with each paragraph on one line, without places and comment marks."""
    pieces = []
    previous = _FileLine("")
    for line in map(_FileLine.parse, text.split("\n")):
        words = _COMMENT_MARK_PATTERN.sub("", line.text).strip()
        pieces += [" " if words and line.follows(previous) else "\n", words]
        previous = line
    return "".join(pieces)


def iter_active_lines(text: str) -> Iterator[str]:
    """Yield the lines that are surely in force: not comments, and not lines that a commit removed."""
    for raw_line in text.split("\n"):
        if "/*" in raw_line or "<!--" in raw_line:
            return  # any later line may be inside this comment
        line = _FileLine.parse(raw_line)
        if line.sign != "-" and not line.text.lstrip().startswith(("#", "//", "--", ";")):
            yield raw_line
