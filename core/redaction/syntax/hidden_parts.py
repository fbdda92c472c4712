"""Finds the parts of a text for which the markers of its redacted form stand."""

from __future__ import annotations

from typing import NamedTuple

from interlock.core.redaction.markers import MARKER_TEXT_PATTERN


class HiddenPart(NamedTuple):
    """A span inside one line of the original text."""

    start: int
    end: int
    marker: str


def locate_hidden_parts(text: str, redacted_text: str) -> list[HiddenPart]:
    """Return the parts in order, or none if the texts differ in more than markers."""
    if text.count("\n") != redacted_text.count("\n"):
        return []
    parts: list[HiddenPart] = []
    line_start = 0
    for line, redacted_line in zip(text.split("\n"), redacted_text.split("\n"), strict=True):
        if line != redacted_line:
            line_parts = _locate_line_parts(line, redacted_line, line_start)
            if not line_parts and parts:  # a secret of several lines has its marker on the first
                line_parts = _locate_line_parts(line, parts[-1].marker + redacted_line, line_start)
            if not line_parts:
                return []
            parts += line_parts
        line_start += len(line) + 1
    return parts


def _locate_line_parts(line: str, redacted_line: str, line_start: int) -> list[HiddenPart]:
    markers = MARKER_TEXT_PATTERN.findall(redacted_line)
    head, *visible_texts = MARKER_TEXT_PATTERN.split(redacted_line)
    if not markers or not line.startswith(head) or not line.endswith(visible_texts[-1]):
        return []
    parts = []
    position = len(head)
    for marker, visible_text in zip(markers[:-1], visible_texts, strict=False):
        end = line.find(visible_text, position + 1)
        if end < 0:
            return []
        parts.append(HiddenPart(line_start + position, line_start + end, marker))
        position = end + len(visible_text)
    end = len(line) - len(visible_texts[-1])
    if end <= position:
        return []
    return [*parts, HiddenPart(line_start + position, line_start + end, markers[-1])]
