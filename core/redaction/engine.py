"""The only interface to RE2. Patterns match UTF-8 bytes, are compiled on first use, and run in linear time.

RE2 does not backtrack, so text written by an attacker cannot make a pattern slow. A pattern without groups
runs on RE2's automaton alone and is several times faster than one with groups. For that reason, finders match
first and extract the parts afterwards.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from typing import Any, Protocol


class ByteMatch(Protocol):
    """The methods of an RE2 match that the secret finders use."""

    def span(self, group: int = 0, /) -> tuple[int, int]:
        """Return the byte offsets of a group, or (-1, -1) if the group did not match."""

    def start(self, group: int = 0, /) -> int:
        """Return the byte offset at which a group starts."""

    def end(self, group: int = 0, /) -> int:
        """Return the byte offset at which a group ends."""

    def group(self, group: int = 0, /) -> bytes:
        """Return the bytes that a group matched."""


class BytePattern(Protocol):
    """The methods of a compiled RE2 pattern that the secret finders use."""

    def finditer(self, text: bytes, pos: int = 0, endpos: int | None = None) -> Iterator[ByteMatch]:
        """Yield all non-overlapping matches from left to right."""

    def search(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        """Return the first match, or None."""

    def match(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        """Return the match that starts exactly at `pos`, or None."""

    def fullmatch(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        """Return the match that covers the whole text, or None."""


class _DirectMatch:
    __slots__ = ("_spans", "_text")

    def __init__(self, text: bytes, spans: list[tuple[int, int]]) -> None:
        self._text = text
        self._spans = spans

    def span(self, group: int = 0, /) -> tuple[int, int]:
        return self._spans[group]

    def start(self, group: int = 0, /) -> int:
        return self._spans[group][0]

    def end(self, group: int = 0, /) -> int:
        return self._spans[group][1]

    def group(self, group: int = 0, /) -> Any:  # noqa: ANN401 - bytes or None, as in `re`
        start, end = self._spans[group]
        return None if start < 0 else self._text[start:end]


class _DirectPattern:
    """Calls RE2 without the generators of its Python wrapper, which cost more than matching a log line."""

    def __init__(self, regex: Any, anchors: Any) -> None:  # noqa: ANN401 - re2 has no types
        self._match_spans = regex._regexp.Match
        self._anywhere, self._at_start, self._whole = (
            anchors.UNANCHORED,
            anchors.ANCHOR_START,
            anchors.ANCHOR_BOTH,
        )

    def finditer(self, text: bytes, pos: int = 0, endpos: int | None = None) -> Iterator[ByteMatch]:
        stop = len(text) if endpos is None else max(0, min(endpos, len(text)))
        position = max(0, min(pos, len(text)))
        while match := self._find_match(self._anywhere, text, position, stop):
            yield match
            if position == stop:
                return
            position = max(match.end(), position + 1)

    def search(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        return self._find_match(self._anywhere, text, pos, endpos)

    def match(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        return self._find_match(self._at_start, text, pos, endpos)

    def fullmatch(self, text: bytes, pos: int = 0, endpos: int | None = None) -> ByteMatch | None:
        return self._find_match(self._whole, text, pos, endpos)

    def _find_match(self, anchor: object, text: bytes, start: int, stop: int | None) -> ByteMatch | None:
        length = len(text)
        if not 0 <= start <= length:
            start = max(0, min(start, length))
        stop = length if stop is None else max(0, min(stop, length))
        if start > stop:
            return None
        spans = self._match_spans(anchor, text, start, stop)
        return None if spans[0][0] < 0 else _DirectMatch(text, spans)


@lru_cache(maxsize=1_000)  # bounded, because some patterns are built from user input
def compile_re2_pattern(
    pattern: bytes | str, *, ignore_case: bool = False, utf8: bool = False
) -> BytePattern:
    """Compile a pattern with RE2 and cache it for the process.

    With `utf8`, a dot matches one character instead of one byte.
    """
    import re2

    options = _build_options(ignore_case=ignore_case, utf8=utf8)
    regex: BytePattern = re2.compile(pattern if isinstance(pattern, bytes) else pattern.encode(), options)
    try:
        return _DirectPattern(regex, re2._Anchor)
    except AttributeError:  # these names are private, so another version may lack them
        return regex


def compile_pattern_finder(patterns: Sequence[bytes]) -> Callable[[bytes], list[bytes]]:
    """Return a function that lists the patterns which match in a text, in one pass over the text."""
    import re2

    pattern_set = re2.Set.SearchSet(_build_options(ignore_case=False, utf8=False))
    for pattern in patterns:
        pattern_set.Add(pattern)
    # Out of memory, RE2 reports no match. The text's end tells that from a text without matches.
    end_index = pattern_set.Add(rb"\z")
    pattern_set.Compile()

    def find_patterns(text: bytes) -> list[bytes]:
        indexes = pattern_set.Match(text) or ()
        if end_index not in indexes:
            return [pattern for pattern in patterns if compile_re2_pattern(pattern).search(text)]
        return [patterns[index] for index in indexes if index != end_index]

    return find_patterns


def _build_options(*, ignore_case: bool, utf8: bool) -> object:
    import re2

    options = re2.Options()
    options.max_mem = 64 << 20
    # Match bytes, not code points: a negated class is then one range, which keeps the automaton small. A rule
    # can end a match inside a character only at a repetition limit, and such matches are later widened to
    # whole characters.
    options.encoding = re2.Options.Encoding.UTF8 if utf8 else re2.Options.Encoding.LATIN1
    options.case_sensitive = not ignore_case
    options.log_errors = False
    return options
