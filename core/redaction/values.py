"""Finds a key's name, and the start and end of its value, without a parser.

It handles quotes, escapes, YAML blocks and log fields. Offsets count bytes. It never reads further than the
value itself, so a caller that skips the redacted text runs in linear time.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from interlock.core.redaction.names import SecretLikelihood, rate_secret_likelihood

# These use Python's own engine: a call costs a tenth of an RE2 call, and their backtracking is bounded by a
# constant.
_QUOTE_START_BYTES = frozenset((b"\\", b'"', b"'", b"`"))
_OPENING_QUOTE_PATTERN = re.compile(rb"\\{0,7}[\"'`]")
_UNQUOTED_VALUE_PATTERN = re.compile(rb"[^\s\"'`\x00]+")
_NEXT_FIELD_PATTERN = re.compile(
    rb"(?:[&;,]\s?|\\u0026|%26)[\"']?[A-Za-z_][\w.-]{0,60}\\?[\"']?\s?[=:]|\\[nrt]|</|;\s|,\s"
)
_BLOCK_HEADER_PATTERN = re.compile(rb"[|>][-+0-9]{0,2}[ \t]*(?:#[^\n]*)?\n")
_LINE_BREAK_PATTERN = re.compile(
    rb"(?:&[\w-]++ *+|!!\w++ *+){0,2}(?:(?<= )#[^\n]*+|\\)?\r?\n(?:[ \t\r]*+(?:#[^\n]*+)?\n)*+([ \t]++)"
)
"""Between a key and the value below it can stand an anchor, a tag, a backslash and comments."""
_SHELL_CONTINUATION_PATTERN = re.compile(rb"(?<==)[\"']?\\\r?\n(?=\S)")
"""A shell joins `NAME=\\` with the next line, which needs no indentation."""
_BLOCK_TAG_PATTERN = re.compile(rb"(?:[&!][\w!-]++ ++){1,2}(?=[|>][-+0-9]{0,2}[ \t]*+\r?\n)")
_NESTED_ENTRY_PATTERN = re.compile(
    rb"""[#{\[]|[-?]\s|(?:"[^"\n]*+"|'[^'\n]*+'|[^\s:"'][^\n:]*+(?::[^\s:]++)*+) ?:(?:\s|$)"""
)
_NAME_CHARS = frozenset(b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-")
_MAX_VALUE_BYTES = 65_536
# enough to classify a value; `extend_truncated_value` reads the rest, and only for secrets.
_READ_WINDOW_SIZES = (
    96,
    512,
)


class ValueSpan(NamedTuple):
    """The byte span of a value that follows a key, and how the value was written."""

    start: int
    end: int
    quoted: bool = False
    block: bool = False
    truncated: bool = False
    """Whether the value continues beyond the bytes that were read."""


def read_assignment_name(raw: bytes, start: int, end: int) -> tuple[str, int]:
    """Return the assigned name without its quote, and the offset at which it ends.

    The previous word is included if the two words together name a secret, as in `secret access key:`.
    """
    name_start = max(start, end - 400)
    name_end = name_start
    while name_end < end and raw[name_end] in _NAME_CHARS:
        name_end += 1
    if raw[start - 1 : start + 1] in (b"\\n", b"\\t", b"\\r"):
        name_start = start + 1
    name = decode_byte_span(raw, name_start, name_end)
    if start and raw[start - 1] in b" ":
        previous_word = decode_byte_span(raw, max(0, start - 24), start - 1).replace("\n", " ").split(" ")[-1]
        previous_word = previous_word.lstrip("*\"'")
        two_word_name = f"{previous_word}_{name}"
        if (
            previous_word.isalpha()
            and rate_secret_likelihood(name) < SecretLikelihood.SURE
            and rate_secret_likelihood(two_word_name) is SecretLikelihood.SURE
        ):
            return two_word_name, name_end
    return name, name_end


def find_value_span(raw: bytes, pos: int, indent: int = 0) -> ValueSpan | None:
    """Return the span of the value that starts at `pos`, or None if there is no value.

    `indent` is the column of the key. It is needed to find the end of a YAML block below the key. A long
    unquoted value is marked as `truncated`; `extend_truncated_value` reads the rest.
    """
    first_byte = raw[pos : pos + 1]
    block_header = _BLOCK_HEADER_PATTERN.match(raw, pos, pos + 200) if first_byte in (b"|", b">") else None
    if block_header:
        return _find_yaml_block_span(raw, block_header.end(), indent)
    opening_quote = _OPENING_QUOTE_PATTERN.match(raw, pos) if first_byte in _QUOTE_START_BYTES else None
    if opening_quote:
        closing_offset = _find_closing_quote(raw, opening_quote.end(), opening_quote.group())
        if closing_offset >= 0:
            return ValueSpan(opening_quote.end(), closing_offset, quoted=True)
        pos = opening_quote.end()
    return _find_unquoted_value_span(raw, pos)


def find_value_start(raw: bytes, pos: int, indent: int) -> int:
    """Return `pos`, or the start of a value on the next line: after a backslash, or deeper than its key."""
    if block_tag := _BLOCK_TAG_PATTERN.match(raw, pos, pos + 100):
        return block_tag.end()
    if continuation := _SHELL_CONTINUATION_PATTERN.match(raw, pos):
        return continuation.end()
    line_break = _LINE_BREAK_PATTERN.match(raw, pos, pos + 400)
    if line_break is None or len(line_break[1]) <= indent:
        return pos
    start = line_break.end()
    return pos if _NESTED_ENTRY_PATTERN.match(raw, start, start + 400) else start


def _find_closing_quote(raw: bytes, pos: int, quote: bytes) -> int:
    """Return the offset at which a quoted value ends, or -1 if it is not closed on the same line.

    The value ends at the next unescaped quote. If the opening quote is itself escaped, it ends at the next
    quote that has no more backslashes than the opening one.
    """
    escape_depth = len(quote) - 1
    search_end = raw.find(b"\n", pos, pos + _MAX_VALUE_BYTES)
    search_end = search_end if search_end >= 0 else min(len(raw), pos + _MAX_VALUE_BYTES)
    quote_offset = raw.find(quote[-1:], pos, search_end)
    for _ in range(64):
        if quote_offset < 0:
            return -1
        backslash_count = 0
        while (
            quote_offset - backslash_count > pos
            and raw[quote_offset - backslash_count - 1] == 0x5C
            and backslash_count <= 2 * escape_depth + 2
        ):
            backslash_count += 1
        if _is_closing_quote(backslash_count, escape_depth):
            return quote_offset - min(backslash_count, escape_depth)
        quote_offset = raw.find(quote[-1:], quote_offset + 1, search_end)
    return quote_offset


def _is_closing_quote(backslash_count: int, escape_depth: int) -> bool:
    return backslash_count <= escape_depth if escape_depth else backslash_count % 2 == 0


def _find_unquoted_value_span(raw: bytes, pos: int) -> ValueSpan | None:
    for window in _READ_WINDOW_SIZES:
        span = _find_unquoted_value_within_limit(raw, pos, pos + window)
        if span is None or not span.truncated:
            return span
    return span


def extend_truncated_value(raw: bytes, span: ValueSpan) -> ValueSpan:
    """Extend a truncated span to the end of its value.

    To run in linear time, the caller must skip the redacted text.
    """
    return (
        (_find_unquoted_value_within_limit(raw, span.start, span.start + _MAX_VALUE_BYTES) or span)
        if span.truncated
        else span
    )


def _find_unquoted_value_within_limit(raw: bytes, pos: int, limit: int) -> ValueSpan | None:
    match = _UNQUOTED_VALUE_PATTERN.match(raw, pos, limit)
    if match is None:
        return None
    end = match.end()
    next_field = _NEXT_FIELD_PATTERN.search(raw, pos, min(len(raw), end + 64))
    if next_field and pos < next_field.start() < end:
        end = next_field.start()
    elif end == limit < len(raw) and end - pos < _MAX_VALUE_BYTES:
        return ValueSpan(pos, end, truncated=True)
    while end - pos > 1 and raw[end - 1 : end] in b",;)}]" and _is_trailing_punctuation(raw, pos, end):
        end -= 1
    return ValueSpan(pos, end)


def _is_trailing_punctuation(raw: bytes, pos: int, end: int) -> bool:
    """Return whether the last character belongs to the surrounding sentence rather than to the value."""
    last_byte = raw[end - 1 : end]
    opening_bracket = {b")": b"(", b"}": b"{", b"]": b"["}.get(last_byte)
    return opening_bracket is None or raw.count(opening_bracket, pos, end) < raw.count(last_byte, pos, end)


def _find_yaml_block_span(raw: bytes, pos: int, indent: int) -> ValueSpan | None:
    """Return the span of the lines that are indented deeper than the key, or None if there are none."""
    start, end = -1, pos
    while pos < len(raw):
        newline_offset = raw.find(b"\n", pos)
        newline_offset = len(raw) if newline_offset < 0 else newline_offset
        line = raw[pos:newline_offset]
        stripped_line = line.lstrip(b" ")
        if stripped_line and len(line) - len(stripped_line) <= indent:
            break
        if stripped_line:
            start = pos + len(line) - len(stripped_line) if start < 0 else start
            end = newline_offset
        pos = newline_offset + 1
    return ValueSpan(start, end, block=True) if start >= 0 else None


def find_line_start(raw: bytes, pos: int) -> int:
    """Return the start of the line that contains `pos`.

    It looks back at most 256 bytes, so that callers run in linear time.
    """
    return max(raw.rfind(b"\n", max(0, pos - 256), pos) + 1, pos - 256, 0)


def find_line_end(raw: bytes, pos: int) -> int:
    """Return the end of the line that contains `pos`, looking ahead at most 4 KiB."""
    end = raw.find(b"\n", pos, pos + 4_096)
    return min(len(raw), pos + 4_096) if end < 0 else end


def decode_byte_span(raw: bytes, start: int, end: int) -> str:
    """Decode the bytes from `start` to `end` as UTF-8, replacing invalid bytes."""
    return raw[start:end].decode("utf-8", "replace")
