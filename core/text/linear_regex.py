"""Provides regular expressions that match untrusted text in linear time.

Threat: `re` backtracks, so one long log line can block a question for minutes.

Mechanism: RE2 runs an automaton, which is compiled on first use.

Guarantee: a search takes at most a fixed time per character. In exchange, RE2 supports neither look-around
nor back-references. Its word boundary and its word, digit and space classes cover only ASCII.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache, cached_property, lru_cache
from typing import Any, Protocol

from interlock.core.errors import BadInput

_MAX_AUTOMATON_BYTES = 64 << 20
"""RE2's memory limit for the automaton of one pattern. RE2 allocates only as much as it needs."""

MAX_PATTERN_LENGTH = 64_000
_MAX_PATTERN_WEIGHT = 1_000_000
"""The most instructions of a program times its groups. A match can hold 16 bytes for each such pair."""
_MAX_PROGRAM_SIZE = 200_000
"""The most instructions. A repeat such as `{1000}` makes a short pattern large."""

_LINES_PER_BLOCK = 100
"""Number of lines that are searched at once."""


class Match(Protocol):
    """The part of a match object that callers use. Matches from both RE2 and `re` provide it."""

    def __getitem__(self, group: int | str, /) -> str:
        """Return the text of a group. As in `re`, return None if the group did not take part in the match."""

    def start(self, group: int = 0, /) -> int:
        """Return the index at which a group starts."""

    def end(self, group: int = 0, /) -> int:
        """Return the index at which a group ends."""


class Pattern(Protocol):
    """The part of a pattern object that functions need. Patterns from both RE2 and `re` provide it."""

    def search(self, string: str, /) -> Match | None:
        """Return the first match, or None if there is none."""


class _CompiledRegex(Protocol):
    groups: int
    programsize: int

    def search(self, text: str, /) -> Match | None: ...
    def match(self, text: str, /) -> Match | None: ...
    def fullmatch(self, text: str, /) -> Match | None: ...
    def sub(self, repl: str | Callable[[Match], str], text: str, /) -> str: ...


class _AsciiMatch:
    """A match in ASCII text, where the byte offsets of RE2 are also character offsets."""

    __slots__ = ("_group_numbers", "_spans", "_text")

    def __init__(self, text: str, spans: list[tuple[int, int]], group_numbers: dict[str, int]) -> None:
        self._text = text
        self._spans = spans
        self._group_numbers = group_numbers

    def __getitem__(self, group: int | str, /) -> Any:  # noqa: ANN401 - text or None, as in `re`
        start, end = self._spans[self._group_numbers[group] if isinstance(group, str) else group]
        return None if start < 0 else self._text[start:end]

    def start(self, group: int = 0, /) -> int:
        return self._spans[group][0]

    def end(self, group: int = 0, /) -> int:
        return self._spans[group][1]


def _build_matcher(regex: Any, method: str, anchor_name: str) -> Callable[[str], Match | None]:  # noqa: ANN401 - re2 has no types
    """Return a method of a compiled pattern that skips, for ASCII, the conversion of offsets.

    That conversion costs several times as much as matching a log line.
    """
    import re2

    match_any_text: Callable[[str], Match | None] = getattr(regex, method)
    try:
        match_bytes = regex._regexp.Match
        anchor = getattr(re2._Anchor, anchor_name)
    except AttributeError:  # these names are private, so another version may lack them
        return lambda text: match_any_text(_replace_lone_surrogates(text))
    group_numbers = regex.groupindex

    def match_text(text: str) -> Match | None:
        if not text.isascii():
            return match_any_text(_replace_lone_surrogates(text))
        spans = match_bytes(anchor, text.encode(), 0, len(text))
        return None if spans[0][0] < 0 else _AsciiMatch(text, spans, group_numbers)

    return match_text


def _build_match_iterator(regex: Any) -> Callable[[str], Iterator[Match]]:  # noqa: ANN401 - re2 has no types
    """Return `finditer` with the fast path that `_build_matcher` describes."""
    import re2

    try:
        match_bytes = regex._regexp.Match
        anchor = re2._Anchor.UNANCHORED
    except AttributeError:
        return lambda text: regex.finditer(_replace_lone_surrogates(text))
    group_numbers = regex.groupindex

    def iter_matches(text: str) -> Iterator[Match]:
        if not text.isascii():
            yield from regex.finditer(_replace_lone_surrogates(text))
            return
        raw = text.encode()
        position = 0
        while position <= len(raw):
            spans = match_bytes(anchor, raw, position, len(raw))
            if spans[0][0] < 0:
                return
            yield _AsciiMatch(text, spans, group_numbers)
            position = max(spans[0][1], position + 1)

    return iter_matches


class LinearRegex:
    """An RE2 pattern with the main methods of `re.Pattern`. It is compiled on first use."""

    def __init__(self, source: str, *, ignore_case: bool = False) -> None:
        self.pattern = source
        self._ignore_case = ignore_case

    def __repr__(self) -> str:
        return f"linear({self.pattern!r})"

    @cached_property
    def _regex(self) -> _CompiledRegex:
        return self._compile_with_re2(self.pattern)

    @cached_property
    def _multiline_regex(self) -> _CompiledRegex:
        """The same pattern in multiline mode, where `^` and `$` match at the start and end of each line."""
        return self._compile_with_re2(f"(?m){self.pattern}")

    @cached_property
    def _search(self) -> Callable[[str], Match | None]:
        return _build_matcher(self._regex, "search", "UNANCHORED")

    @cached_property
    def _match(self) -> Callable[[str], Match | None]:
        return _build_matcher(self._regex, "match", "ANCHOR_START")

    @cached_property
    def _fullmatch(self) -> Callable[[str], Match | None]:
        return _build_matcher(self._regex, "fullmatch", "ANCHOR_BOTH")

    @cached_property
    def _finditer(self) -> Callable[[str], Iterator[Match]]:
        return _build_match_iterator(self._regex)

    def _compile_with_re2(self, source: str) -> _CompiledRegex:
        import re2

        options = re2.Options()
        options.max_mem = _MAX_AUTOMATON_BYTES
        options.case_sensitive = not self._ignore_case
        options.log_errors = False
        compiled: _CompiledRegex = re2.compile(source, options)
        return compiled

    @property
    def is_too_large(self) -> bool:
        """Whether a match can need much memory. Raises RE2's error for an invalid pattern."""
        if len(self.pattern) > MAX_PATTERN_LENGTH:
            return True
        size = self._regex.programsize
        return size > _MAX_PROGRAM_SIZE or size * self._regex.groups > _MAX_PATTERN_WEIGHT

    def may_match_any_line(self, joined_lines: str, /) -> bool:
        """Return False if the pattern matches none of the newline-separated lines.

        The result is not reliable for a pattern that is anchored to the start or end of the whole text.
        """
        return self._multiline_regex.search(_replace_lone_surrogates(joined_lines)) is not None

    def search(self, text: str, /) -> Match | None:
        """Return the first match, or None if there is none."""
        return self._search(text)

    def match(self, text: str, /) -> Match | None:
        """Return the match at the start of the text, or None if there is none."""
        return self._match(text)

    def fullmatch(self, text: str, /) -> Match | None:
        """Return the match of the whole text, or None if there is none."""
        return self._fullmatch(text)

    def finditer(self, text: str, /) -> Iterator[Match]:
        """Iterate over all non-overlapping matches from left to right."""
        return self._finditer(text)

    def list_matched_strings(self, text: str, /) -> list[str]:
        """Return the text of every match."""
        return [match[0] for match in self.finditer(text)]

    def sub(self, repl: str | Callable[[Match], str], text: str, /) -> str:
        """Return the text with every match replaced."""
        return self._regex.sub(repl, _replace_lone_surrogates(text))


compile_linear = LinearRegex


class LineBlocks:
    """Lines grouped into blocks so that many patterns can be searched quickly.

    Most patterns match no line, and a single search of a whole block shows that.
    """

    def __init__(self, lines: Sequence[str]) -> None:
        self._lines = lines
        self._blocks = [
            (start, "\n".join(lines[start : start + _LINES_PER_BLOCK]))
            for start in range(0, len(lines), _LINES_PER_BLOCK)
        ]

    def iter_matching_lines(self, pattern: Pattern) -> Iterator[tuple[int, Match]]:
        """Yield the index and the match of each line that matches `pattern`, in order."""
        search_line = cache(pattern.search)  # Logs repeat their lines.
        for start, block in self._blocks:
            if isinstance(pattern, LinearRegex) and not pattern.may_match_any_line(block):
                continue
            for line_index, line in enumerate(self._lines[start : start + _LINES_PER_BLOCK], start):
                if match := search_line(line):
                    yield line_index, match


def compile_whole_word_pattern(source: str) -> LinearRegex:
    """Compile a case-insensitive pattern that matches only whole words.

    For example, `EOF` matches in `unexpected EOF` but not in `geofence`. Each alternative must begin and end
    with a letter, a digit or an underscore.
    """
    return LinearRegex(rf"\b(?:{source})\b", ignore_case=True)


def contains_whole_name(text: str, name: str) -> bool:
    """Return whether `text` contains `name` other than as part of a longer name.

    For example, `api` is found in `api:8080` but not in `api-v2`.
    """
    index = text.find(name) if name else -1
    while index >= 0:
        previous_char, next_char = (
            text[index - 1 : index] if index else "",
            text[index + len(name) : index + len(name) + 1],
        )
        if not _is_name_character(previous_char) and not _is_name_character(next_char):
            return True
        index = text.find(name, index + 1)
    return False


def _is_name_character(char: str) -> bool:
    return char.isalnum() or char in ("-", "_")


def _replace_lone_surrogates(text: str) -> str:
    """Replace each lone surrogate, which cannot be encoded, with one question mark.

    All offsets stay the same.
    """
    return text if text.isascii() else text.encode("utf-8", "replace").decode("utf-8")


@lru_cache(maxsize=64)
def compile_user_pattern(regex: str, *, ignore_case: bool = False) -> LinearRegex:
    """Compile a regular expression that a user or a model supplied.

    Raises BadInput if it is not a valid RE2 expression, or is too large.
    """
    pattern = compile_linear(regex, ignore_case=ignore_case)
    try:
        is_too_large = pattern.is_too_large
    except Exception as error:
        raise BadInput(f"{regex!r} is no regular expression: {error}", hint="the syntax is RE2's") from None
    if is_too_large:
        raise BadInput(
            f"the regular expression of {len(regex):,} characters is too large",
            hint="split it into several searches, repeat less, or write groups as (?:...)",
        )
    return pattern
