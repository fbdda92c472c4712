"""Trims and splits ranges of lines. All splitters use this module, so that no line is lost or indexed twice."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from interlock.index.chunks import Block
from interlock.index.splitting.passage import estimate_token_count

MAX_LINES = 80  # one or two screens; a longer piece is not useful as a citation


@dataclass(frozen=True, slots=True)
class Heading:
    """A heading with the number of its first line and its depth. The top level has depth 1."""

    line: int
    depth: int
    text: str


def iter_section_blocks(headings: Sequence[Heading], first_line: int, last_line: int) -> Iterator[Block]:
    """Yield the lines before the first heading, then each section with the trail of headings above it."""
    starts = [*(section_heading.line for section_heading in headings), last_line + 1]
    yield Block(first_line, starts[0] - 1)
    trail: list[Heading] = []
    for heading, next_start in zip(headings, starts[1:], strict=True):
        trail = [*(ancestor for ancestor in trail if ancestor.depth < heading.depth), heading]
        yield Block(
            heading.line,
            next_start - 1,
            heading_path=tuple(trail_heading.text for trail_heading in trail if trail_heading.text),
        )


def trim_blank_lines(lines: Sequence[str], block: Block) -> Block | None:
    """Return the block without leading and trailing blank lines, or None if it has only blank lines."""
    start, end = block.start, block.end
    while start <= end and not lines[start - 1].strip():
        start += 1
    while end >= start and not lines[end - 1].strip():
        end -= 1
    return replace(block, start=start, end=end) if start <= end else None


def split_block_by_size(
    lines: Sequence[str], block: Block, *, max_lines: int = MAX_LINES, max_tokens: float = math.inf
) -> Iterator[Block]:
    """Split a block into pieces of at most `max_lines` lines and about `max_tokens` tokens.

    A piece ends at a blank line if one is near. A single line is never split, however long it is.
    """
    start = block.start
    while (
        last_fitting_line := _find_last_fitting_line(
            lines, start, min(block.end, start + max_lines - 1), max_tokens
        )
    ) < block.end:
        end = _find_blank_line_split_point(lines, start, last_fitting_line)
        yield replace(block, start=start, end=end)
        start = end + 1
    yield replace(block, start=start)


def split_and_trim_blocks(
    lines: Sequence[str], blocks: Iterable[Block], *, max_lines: int = MAX_LINES, max_tokens: float = math.inf
) -> tuple[Block, ...]:
    """Split the blocks to fit the size limits, and remove blank lines from both ends of each piece.

    Pieces that have only blank lines are dropped.
    """
    pieces = (
        piece
        for block in blocks
        for piece in split_block_by_size(lines, block, max_lines=max_lines, max_tokens=max_tokens)
    )
    return tuple(trimmed_block for piece in pieces if (trimmed_block := trim_blank_lines(lines, piece)))


def _find_last_fitting_line(lines: Sequence[str], start: int, end: int, max_tokens: float) -> int:
    """Return the last line up to which a piece fits in `max_tokens`. The first line is always included."""
    if max_tokens == math.inf:
        return end
    token_count = 0.0
    for line_number in range(start, end + 1):
        token_count += estimate_token_count(lines[line_number - 1])
        if token_count > max_tokens:
            return max(start, line_number - 1)
    return end


def _find_blank_line_split_point(lines: Sequence[str], start: int, end: int) -> int:
    earliest = start + (end - start) // 2
    return next(
        (line_number for line_number in range(end, earliest, -1) if not lines[line_number - 1].strip()), end
    )
