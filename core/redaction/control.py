"""Removes characters that hide or reorder text: ANSI escapes and control, zero-width, bidi and tag
characters.

Threat: the same text looks different to the approver, the model and the redaction rules.
Mechanism: these characters are removed before any rule runs. Separators other than newline and tab become a
space.
Guarantee: the number of newlines stays the same, and the result is valid UTF-8. Homoglyphs are not handled.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from dataclasses import dataclass, field
from functools import cache
from itertools import accumulate

_ANSI_ESCAPE_PATTERN = (
    "(?:\x1b\\[|\x9b)[0-?]*[ -/]*[@-~]"  # CSI: colours, cursor moves
    "|\x1b[\\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\\\)?"  # OSC and the other strings: titles, links
    "|\x1b[ -/]*[0-~]"
)
_SEPARATOR_CHARS = "\x0b\x0c\x1c-\x1f\x85\u2028\u2029"
HIDDEN_CHARS = (
    "\x00-\x08\x0e-\x1b\x7f-\x84\x86-\x9f\xad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f"
    "\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0d\ufeff\uffa0\ufff0-\ufffb\U0001d173-\U0001d17a"
    "\U000e0000-\U000e0fff"
)
# Presentation selectors are valid after an emoji. After a letter or a removed character, they only hide
# content.
_PRESENTATION_SELECTORS = "\ufe0e\ufe0f"
_PLAIN_ASCII_BYTES = b"\t\n" + bytes(range(0x20, 0x7F))


@cache
def _compile_control_sequence_pattern() -> re.Pattern[str]:
    removable_pattern = f"\r(?=\n)|{_ANSI_ESCAPE_PATTERN}|[{HIDDEN_CHARS}]"
    return re.compile(
        f"((?:{removable_pattern})+[{_PRESENTATION_SELECTORS}]*|(?<=[\x00-\x7f])[{_PRESENTATION_SELECTORS}]+)|[{_SEPARATOR_CHARS}\r\ud800-\udfff][{_PRESENTATION_SELECTORS}]*"
    )


@cache
def _compile_any_control_char_pattern() -> re.Pattern[str]:
    return re.compile(f"[{HIDDEN_CHARS}{_SEPARATOR_CHARS}{_PRESENTATION_SELECTORS}\r\ud800-\udfff]")


@dataclass(frozen=True, slots=True)
class VisibleText:
    """Text without hidden characters, with a map from its offsets to the offsets in the original text."""

    text: str
    control_count: int
    _removal_offsets: list[int] = field(default_factory=list)
    _removed_totals: list[int] = field(default_factory=list)

    def to_original_offset(self, offset: int) -> int:
        """Return the offset that the character at `offset` had in the original text."""
        if not self._removal_offsets:
            return offset
        index = bisect_right(self._removal_offsets, offset) - 1
        return offset + (self._removed_totals[index] if index >= 0 else 0)

    def to_original_end_offset(self, offset: int) -> int:
        """Return the end offset in the original text of a span that ends at `offset`."""
        return self.to_original_offset(offset - 1) + 1 if offset else 0


def strip_control_characters(text: str) -> VisibleText:
    """Remove hidden characters from the text, and count the sequences that were removed or replaced.

    Separators other than newline and tab become a space, and lone surrogates become U+FFFD. The carriage
    return of a Windows line ending is removed but not counted.
    """
    is_plain_ascii = text.isascii() and not text.encode().translate(None, _PLAIN_ASCII_BYTES)
    if is_plain_ascii or _compile_any_control_char_pattern().search(text) is None:
        return VisibleText(text, 0)
    pieces: list[str] = []
    removal_offsets: list[int] = []
    removed_lengths: list[int] = []
    control_count = previous_end = output_length = 0
    for match in _compile_control_sequence_pattern().finditer(text):
        start, end = match.span()
        pieces.append(text[previous_end:start])
        output_length += start - previous_end
        previous_end = end
        is_crlf = match.group() == "\r" and text.startswith("\n", end)
        if not is_crlf:
            control_count += 1
        if match.group(1) is None:
            pieces.append("\ufffd" if "\ud800" <= text[start] <= "\udfff" else " ")
            output_length += 1
        removed_length = end - start - (match.group(1) is None)
        if removed_length:
            removal_offsets.append(output_length)
            removed_lengths.append(removed_length)
    pieces.append(text[previous_end:])
    return VisibleText("".join(pieces), control_count, removal_offsets, list(accumulate(removed_lengths)))
