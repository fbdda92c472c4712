"""Widens a matching piece of a page to the procedure that it belongs to.

A page that fits is selected whole. Of a longer one, the room goes first to the piece's list and section, then to
the warnings and introductions above it, and then to earlier sections. A `range` holds line numbers.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate, groupby, pairwise, zip_longest

from interlock.index.chunks import Chunk
from interlock.index.formats import select_kind_and_splitter
from interlock.index.splitting.markup import PageMarkup, iter_paragraphs

_LINE_NUMBER_BYTES = 5
_WITHDRAWN_MARK_BYTES = 12
_MAX_PARAGRAPH_LINES = 10
_MAX_WARNINGS = 12
"""More distant warnings are only reported, so that they do not crowd out neighbouring steps."""
_NUMBERED_TITLE_PATTERN = re.compile(r"(?:\w+ )?\d+\b")


@dataclass
class Section:
    """`introduction` ends at the first subsection, and `lines` after the last one."""

    titles: tuple[str, ...]
    introduction: range
    lines: range
    children: list[Section] = field(default_factory=list)


@dataclass(frozen=True)
class Procedure:
    """The selected lines. `sections` are all of the page, unless it is selected whole."""

    lines: range
    earlier_ranges: Sequence[range] = ()
    omitted_warnings: Sequence[range] = ()
    sections: Sequence[Section] = ()
    cut_section: range | None = None
    """The lines of the matching section, if it did not fit."""


def join_page_chunks(chunks: Sequence[Chunk]) -> list[str]:
    """Return the lines of a page as it was indexed. Its chunks cover every line that is not blank."""
    lines = [""] * max(chunk.end_line for chunk in chunks)
    for chunk in chunks:
        lines[chunk.start_line - 1 : chunk.end_line] = chunk.text.split("\n")
    return lines


def select_procedure(
    path: str, lines: Sequence[str], markup: PageMarkup, *, match: range, max_bytes: int
) -> Procedure:
    """Select at most `max_bytes` of numbered lines, but always the first line of `match`."""
    selection = _Selection(lines, markup, match.start, max_bytes)
    if selection.widen_to(range(1, len(lines) + 1)):
        return Procedure(selection.main_lines)
    sections = _list_sections(path, lines, markup)
    enclosing_sections = [section for section in reversed(sections) if match.start in section.lines]
    section = enclosing_sections[0]
    for table, header in markup.headers_by_table.items():
        if match.start in table:
            selection.add_earlier_lines(header)
    selection.widen_by_blocks([range(number, number + 1) for number in match])
    for block in (*markup.lists, *markup.code_blocks):
        if block.start < match.stop and match.start < block.stop:
            selection.widen_to(block)
    warnings = _list_earlier_warnings(markup, enclosing_sections, match.start)
    for enclosing_section in enclosing_sections:
        selection.add_earlier_lines(enclosing_section.introduction[:2])
    # A long section must not crowd out all warnings, nor a long introduction the section.
    for warning in warnings[:_MAX_WARNINGS]:
        selection.add_earlier_lines(warning, reserved_bytes=max_bytes // 2)
    is_section_whole = selection.widen_to(section.lines)
    for warning in warnings[:_MAX_WARNINGS]:
        selection.add_earlier_lines(warning, reserved_bytes=0 if is_section_whole else max_bytes // 4)
    if is_section_whole:
        _add_neighbouring_sections(selection, enclosing_sections)
    else:
        selection.widen_by_blocks(list(_iter_blocks(lines, markup, section.lines)))
    return Procedure(
        lines=selection.main_lines,
        earlier_ranges=selection.list_earlier_ranges(),
        omitted_warnings=[warning for warning in warnings if not selection.has_lines(warning)],
        sections=sections[1:],
        cut_section=None if is_section_whole else section.lines,
    )


class _Selection:
    """One run of lines around the match, and single lines before it, within a budget."""

    def __init__(self, lines: Sequence[str], markup: PageMarkup, first_number: int, max_bytes: int) -> None:
        self._sizes = [0, *(len(line.encode()) + _LINE_NUMBER_BYTES for line in lines)]
        for number in markup.live_texts:
            self._sizes[number] += _WITHDRAWN_MARK_BYTES
        self._offsets = list(accumulate(self._sizes, initial=0))
        self._max_bytes = max_bytes
        self._free_bytes = max_bytes - self._sizes[first_number]
        self._numbers = {first_number}
        self.main_lines = range(first_number, first_number + 1)

    def has_lines(self, numbers: range) -> bool:
        return self._numbers.issuperset(numbers)

    def widen_to(self, block: range) -> bool:
        """Extend the run over `block` if that fits, and return whether it does."""
        wider_lines = range(min(block.start, self.main_lines.start), max(block.stop, self.main_lines.stop))
        if not self._add_lines(wider_lines, reserved_bytes=0):
            return False
        self.main_lines = wider_lines
        return True

    def widen_by_blocks(self, blocks: Sequence[range]) -> None:
        """Extend the run backwards and forwards in turn."""
        earlier_blocks = [block for block in reversed(blocks) if block.start < self.main_lines.start]
        later_blocks = [block for block in blocks if block.stop > self.main_lines.stop]
        for pair in zip_longest(earlier_blocks, later_blocks):
            added_blocks = [block for block in pair if block and self.widen_to(block)]
            if not added_blocks:
                return

    def add_earlier_lines(self, block: range, reserved_bytes: int = 0) -> bool:
        return self._add_lines(range(block.start, min(block.stop, self.main_lines.start)), reserved_bytes)

    def list_earlier_ranges(self) -> list[range]:
        numbers = self._numbers.difference(self.main_lines)
        starts = sorted(number for number in numbers if number - 1 not in numbers)
        stops = sorted(number + 1 for number in numbers if number + 1 not in numbers)
        return list(map(range, starts, stops, strict=False))

    def _add_lines(self, block: range, reserved_bytes: int) -> bool:
        if self._offsets[block.stop] - self._offsets[block.start] > self._max_bytes:
            return False
        new_bytes = sum(self._sizes[number] for number in block if number not in self._numbers)
        if new_bytes > self._free_bytes - reserved_bytes:
            return False
        self._free_bytes -= new_bytes
        self._numbers.update(block)
        return True


def _list_sections(path: str, lines: Sequence[str], markup: PageMarkup) -> list[Section]:
    """Return the page itself, then its sections in order. A heading in code or in a comment does not count."""
    live_texts = markup.live_texts | dict.fromkeys(markup.collect_code_lines(), "")
    _, split_page = select_kind_and_splitter(path)
    outline = split_page([live_texts.get(number, line) for number, line in enumerate(lines, 1)])
    page_stop = len(lines) + 1
    sections = [Section((), introduction=range(1, page_stop), lines=range(1, page_stop))]
    open_sections = sections[:]
    for titles, blocks in groupby(outline.blocks, key=lambda block: block.heading_path):
        if not titles:
            continue
        start = next(blocks).start
        sections[-1].introduction = range(sections[-1].lines.start, start)
        while len(open_sections[-1].titles) >= len(titles):
            closed_section = open_sections.pop()
            closed_section.lines = range(closed_section.lines.start, start)
        section = Section(titles, introduction=range(start, page_stop), lines=range(start, page_stop))
        open_sections[-1].children.append(section)
        open_sections.append(section)
        sections.append(section)
    return sections


def _list_earlier_warnings(
    markup: PageMarkup, enclosing_sections: Sequence[Section], start: int
) -> list[range]:
    """Return the warnings of the enclosing sections, their introductions, then other warnings, nearest first."""
    introductions = [section.introduction for section in enclosing_sections]
    warnings = [block for block in markup.warnings if block.start < start]
    warnings = [block for block in warnings if markup.live_texts.get(block.start) != ""]
    warnings.sort(key=lambda block: -block.start)
    own_warnings = [block for block in warnings if any(block.start in lines for lines in introductions)]
    return list(dict.fromkeys([*own_warnings, *filter(None, introductions[1:]), *warnings]))


def _add_neighbouring_sections(selection: _Selection, enclosing_sections: Sequence[Section]) -> None:
    """Add the sections that may hold other steps, or the prerequisites, of the same procedure."""
    for section, parent in pairwise(enclosing_sections):
        if selection.widen_to(parent.lines):
            continue
        # Prerequisites usually open their parent section, or come just before the steps.
        earlier_siblings = [child for child in parent.children if child.lines.start < section.lines.start]
        for sibling in (*earlier_siblings[-1:], *earlier_siblings[:2]):
            selection.add_earlier_lines(sibling.lines)
        if _is_numbered(section):
            selection.widen_by_blocks([child.lines for child in parent.children if _is_numbered(child)])


def _is_numbered(section: Section) -> bool:
    return bool(_NUMBERED_TITLE_PATTERN.match(section.titles[-1]))


def _iter_blocks(lines: Sequence[str], markup: PageMarkup, numbers: Iterable[int]) -> Iterator[range]:
    """Yield the units by which a selection grows: code blocks, short paragraphs, and other single lines."""
    paragraphs = [paragraph for paragraph in iter_paragraphs(lines) if len(paragraph) <= _MAX_PARAGRAPH_LINES]
    blocks_by_line = {number: block for block in (*paragraphs, *markup.code_blocks) for number in block}
    for block, _ in groupby(
        numbers, key=lambda number: blocks_by_line.get(number, range(number, number + 1))
    ):
        yield block
