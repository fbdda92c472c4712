"""Gives a redacted file the syntax of its original.

Threat: a rule needs no parser, so its match can take a quote or a bracket. A renderer then refuses the file, or reads
another structure.
Mechanism: a parser reads both texts. If their syntax differs, the tokens that it calls syntax return, and each
hidden literal between them keeps a marker. A hidden value without quotes gets them where the language needs them.
Guarantee: the content of a value or comment never returns, and line numbers stay the same. A text that does not
parse before redaction stays as it was redacted.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Sequence

from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.redaction.syntax.hidden_parts import HiddenPart, locate_hidden_parts
from interlock.core.redaction.syntax.model import Syntax, SyntaxReader
from interlock.core.redaction.syntax.readers import select_syntax_readers

_NON_ASCII_PATTERN = re.compile(r"[^\x00-\x7f]")
_VISIBLE = b"\0"
_HIDDEN = b"\1"
_QUOTED = b"\2"
_HIDDEN_RUN_PATTERN = re.compile(_HIDDEN + b"+|" + _QUOTED + b"+")
_UNMARKED_RUN_PATTERN = re.compile(_VISIBLE + b"+")


def restore_syntax(path: str, text: str, redacted_text: str) -> str:
    """Return `redacted_text` with the syntax of `text`, if each marker is read as a word. `path` gives the language."""
    readers = select_syntax_readers(path)
    if not readers or not MARKER_TEXT_PATTERN.search(redacted_text):
        return redacted_text
    text = strip_control_characters(text).text
    parts = locate_hidden_parts(text, redacted_text)
    if not parts:
        return redacted_text
    hidden = bytearray(len(text))
    for part in parts:
        _fill_span(hidden, part.start, part.end, _HIDDEN)
    ascii_text = _convert_to_ascii(text)
    syntaxes = {read: syntax for read in readers if (syntax := read(ascii_text, hidden))}
    fault_counts: dict[str, int] = {}
    for candidate in _iter_candidates(text, redacted_text, parts, hidden, list(syntaxes.values())):
        fault_counts[candidate] = sum(not _has_syntax(candidate, *entry) for entry in syntaxes.items())
        if not fault_counts[candidate]:
            break
    return min(fault_counts, key=fault_counts.__getitem__)


def _iter_candidates(
    text: str, redacted_text: str, parts: Sequence[HiddenPart], hidden: bytearray, syntaxes: Sequence[Syntax]
) -> Iterator[str]:
    """Yield the smallest change first."""
    if not any(syntax.bare_values for syntax in syntaxes):
        yield redacted_text
    yield _insert_markers(text, parts, _assign_roles(hidden, syntaxes))
    yield _insert_markers(text, parts, _assign_roles(_widen_to_literals(text, hidden, syntaxes), syntaxes))


def _has_syntax(redacted_text: str, read: SyntaxReader, expected_syntax: Syntax) -> bool:
    text = _convert_to_ascii(MARKER_TEXT_PATTERN.sub(_convert_to_word, redacted_text))
    syntax = read(text, bytearray(len(text)))
    return syntax is not None and syntax.labels == expected_syntax.labels


def _convert_to_word(marker: re.Match[str]) -> str:
    """No escape starts like this word, so a backslash before it is an error."""
    return "HIDDEN" + re.sub(r"\W", "_", marker[0])


def _convert_to_ascii(text: str) -> str:
    """Parsers count either bytes or characters. In ASCII, both give the same offsets."""
    return _NON_ASCII_PATTERN.sub("x", text)


def _assign_roles(hidden: bytearray, syntaxes: Sequence[Syntax]) -> bytearray:
    roles = hidden.copy()
    for syntax in syntaxes:
        for start, end in syntax.spans:
            _fill_span(roles, start, end, _VISIBLE)
        for start, end in syntax.bare_values:
            _fill_span(roles, start, end, _QUOTED)
    return roles


def _widen_to_literals(text: str, hidden: bytearray, syntaxes: Sequence[Syntax]) -> bytearray:
    """Hide the rest of each literal on its line, because a match can split an escape."""
    borders = bytearray(character == "\n" for character in text)
    for syntax in syntaxes:
        for start, end in syntax.spans:
            _fill_span(borders, start, end, _HIDDEN)
    widened = hidden.copy()
    for literal in _UNMARKED_RUN_PATTERN.finditer(borders):
        if _HIDDEN in hidden[literal.start() : literal.end()]:
            _fill_span(widened, literal.start(), literal.end(), _HIDDEN)
    return widened


def _insert_markers(text: str, parts: Sequence[HiddenPart], roles: bytearray) -> str:
    pieces = []
    position = 0
    for run in _HIDDEN_RUN_PATTERN.finditer(roles):
        hidden_text = text[run.start() : run.end()]
        if not hidden_text.strip():
            continue
        start = run.end() - len(hidden_text.lstrip())
        marker = parts[bisect_right(parts, start, hi=len(parts) - 1, key=lambda part: part.end)].marker
        if run[0].startswith(_QUOTED):
            marker = f'"{marker}"'
        pieces += [text[position:start], marker]
        position = run.start() + len(hidden_text.rstrip())
    return "".join([*pieces, text[position:]])


def _fill_span(roles: bytearray, start: int, end: int, role: bytes) -> None:
    roles[start:end] = role * (end - start)
