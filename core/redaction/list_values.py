"""Finds the items of a list that follows a key: `[a, b]` as in JSON and HCL, or YAML's lines that begin with a dash.

A list ends at its first item that is no single value. No item can therefore start a list, and callers run in linear time.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction.values import ValueSpan, find_value_span

_GAP = rb"(?:\s|\\n|(?:#|//)[^\n]{0,200}+\n){0,400}+"
_FLOW_START_PATTERN = re.compile(rb"\[" + _GAP)
_FLOW_SEPARATOR_PATTERN = re.compile(rb"\\{0,7}[\"'`]?" + _GAP + rb"(?:(,)" + _GAP + rb"|\])")
_FLOW_WORD_PATTERN = re.compile(rb"[^\s,\[\]{}\"'`\\]++")
_LINE_END = rb"[ \t]*+(?:#[^\n]{0,200}+)?\r?(?:\n|\Z)"
_BLOCK_DASH_PATTERN = re.compile(
    rb"(?: *+&[\w-]++|[\"'`])?(?:" + _LINE_END + rb"){1,20}+(?P<indent> *+)- ++(?:&[\w-]++ ++)?"
)
_BLOCK_TEXT_PATTERN = re.compile(rb"[^\s\"'`\[{]\S*+(?<!:)(?: ++[^\s#]\S*+(?<!:))*+(?=" + _LINE_END + rb")")


def iter_list_item_spans(raw: bytes, position: int, key_indent: int) -> Iterator[ValueSpan]:
    """Yield the items of the list that begins at `position`, after a key's `:` or `=`."""
    if flow_start := _FLOW_START_PATTERN.match(raw, position):
        return _iter_flow_item_spans(raw, flow_start.end())
    return _iter_block_item_spans(raw, position, key_indent)


def _iter_flow_item_spans(raw: bytes, position: int) -> Iterator[ValueSpan]:
    while span := _find_item_span(raw, position, _FLOW_WORD_PATTERN):
        separator = _FLOW_SEPARATOR_PATTERN.match(raw, span.end)
        if separator or span.quoted:  # a list that was cut ends without its bracket
            yield span
        if not separator or not separator[1]:
            return
        position = separator.end()


def _iter_block_item_spans(raw: bytes, position: int, key_indent: int) -> Iterator[ValueSpan]:
    while (dash := _BLOCK_DASH_PATTERN.match(raw, position)) and len(dash["indent"]) >= key_indent:
        span = _find_item_span(raw, dash.end(), _BLOCK_TEXT_PATTERN)
        if span is None:
            return
        if span.quoted or b" " not in raw[span.start : span.end]:  # else a sentence, as in a Markdown list
            yield span
        position = span.end


def _find_item_span(raw: bytes, position: int, plain_pattern: re.Pattern[bytes]) -> ValueSpan | None:
    """Return a quoted value that is no key, or text without quotes."""
    if plain_text := plain_pattern.match(raw, position):
        return ValueSpan(*plain_text.span())
    span = find_value_span(raw, position)
    if span is None or not span.quoted or raw.startswith(b":", span.end + span.start - position):
        return None
    return span
