"""Fits the sections of the initial context into a byte budget. Lines that do not fit are counted."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.core.text.wording import format_count

_OMISSION_BYTES = 45


@dataclass(frozen=True)
class Line:
    """A line of a section. `evidence` has the ids under which the model can read what was left out."""

    text: str
    evidence: tuple[str, ...] = ()


@dataclass(frozen=True)
class Section:
    """A title with its lines, the most important first. The section gets `reserved_bytes` if it needs them."""

    title: str
    lines: Sequence[Line]
    reserved_bytes: int


def render_sections(sections: Sequence[Section], max_bytes: int) -> str:
    """Render the sections that have lines, within `max_bytes`.

    Each section first gets its reservation. What is left goes to the sections in turn, one line at a time.
    """
    sections = [section for section in sections if section.lines]
    counts = [_count_lines_within(section.lines, section.reserved_bytes) for section in sections]
    free_bytes = max_bytes - sum(
        _count_line_bytes(section.title)
        + _OMISSION_BYTES
        + sum(_count_line_bytes(line.text) for line in section.lines[:count])
        for section, count in zip(sections, counts, strict=True)
    )
    has_grown = True
    while has_grown:
        has_grown = False
        for index, section in enumerate(sections):
            if (
                counts[index] < len(section.lines)
                and (size := _count_line_bytes(section.lines[counts[index]].text)) <= free_bytes
            ):
                counts[index], free_bytes, has_grown = counts[index] + 1, free_bytes - size, True
    return "\n\n".join(
        _render_section(section, count) for section, count in zip(sections, counts, strict=True)
    )


def _count_lines_within(lines: Sequence[Line], max_bytes: int) -> int:
    for count, line in enumerate(lines):
        max_bytes -= _count_line_bytes(line.text)
        if max_bytes < 0:
            return count
    return len(lines)


def _render_section(section: Section, count: int) -> str:
    texts = [f"{section.title}:", *(line.text for line in section.lines[:count])]
    if omitted_lines := section.lines[count:]:
        ids = list(dict.fromkeys(name for line in omitted_lines for name in line.evidence))[:3]
        texts.append(
            format_count(len(omitted_lines), "more line") + (f" in {', '.join(ids)}" if ids else " not shown")
        )
    return "\n".join(texts)


def _count_line_bytes(text: str) -> int:
    return len(text.encode()) + 1
