"""Splits Markdown into sections, each with the trail of headings above it.

A long section is split into pieces that an embedder can read whole. Both heading forms are recognised: `##
Words`, and words underlined with `===` or `---`. Headings inside fenced code are treated as code. No other
Markdown syntax is interpreted.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from interlock.index.chunks import Block, Outline
from interlock.index.splitting import frontmatter
from interlock.index.splitting.passage import MAX_TOKENS, estimate_token_count
from interlock.index.splitting.spans import Heading, iter_section_blocks, split_and_trim_blocks

_MIN_TOKEN_BUDGET = 100.0  # a piece may have this many tokens of its own, however long its headings are
_FENCE_PATTERN = re.compile(r" {0,3}(`{3,}(?=[^`]*$)|~{3,})")
_ATX_HEADING_PATTERN = re.compile(r" {0,3}(#{1,6})(?:[ \t]+(.*))?$")
_CLOSING_HASHES_PATTERN = re.compile(r"(?:^|[ \t])#+[ \t]*$")
_UNDERLINE_PATTERN = re.compile(r" {0,3}(=+|-{2,})[ \t]*$")
_PARAGRAPH_START_PATTERN = re.compile(r" {0,3}[^\s#>|\-*+`~]")
_LINK_PATTERN = re.compile(r"!?\[([^\[\]]*)\]\([^()\s]*\)")


def split_markdown_sections(lines: Sequence[str]) -> Outline:
    """Split a Markdown page into sections. The front matter becomes a separate block."""
    front_matter = frontmatter.parse_front_matter(lines)
    headings = list(_iter_headings(lines, front_matter.last_line))
    blocks = [Block(1, front_matter.last_line, role="front")] if front_matter.last_line else []
    blocks += iter_section_blocks(headings, front_matter.last_line + 1, len(lines))
    top_heading = next((heading.text for heading in headings if heading.depth == 1 and heading.text), "")
    return Outline(
        _split_blocks_to_token_limit(lines, blocks),
        front_matter.title or top_heading,
        front_matter.meta,
        front_matter.notes,
    )


def _split_blocks_to_token_limit(lines: Sequence[str], blocks: Sequence[Block]) -> tuple[Block, ...]:
    """Split blocks so that each piece can be embedded whole, together with the headings above it."""
    return tuple(
        piece
        for block in blocks
        for piece in split_and_trim_blocks(
            lines,
            [block],
            max_tokens=max(
                _MIN_TOKEN_BUDGET, MAX_TOKENS - estimate_token_count("\n".join(block.heading_path))
            ),
        )
    )


def _iter_headings(lines: Sequence[str], after_line: int) -> Iterator[Heading]:
    open_fence = ""
    previous_line = ""
    for line_number, line in enumerate(lines[after_line:], start=after_line + 1):
        fence_match = _FENCE_PATTERN.match(line)
        if open_fence:
            closes_fence = fence_match and fence_match[1].startswith(open_fence) and not line.strip(" \t`~")
            open_fence = "" if closes_fence else open_fence
            previous_line = ""
        elif fence_match:
            open_fence, previous_line = fence_match[1], ""
        elif atx_match := _ATX_HEADING_PATTERN.match(line):
            yield Heading(line_number, len(atx_match[1]), _strip_heading_markup(atx_match[2] or ""))
            previous_line = ""
        elif previous_line and (underline_match := _UNDERLINE_PATTERN.match(line)):
            yield Heading(
                line_number - 1,
                1 if underline_match[1][0] == "=" else 2,
                _strip_heading_markup(previous_line),
            )
            previous_line = ""
        else:
            previous_line = line if _PARAGRAPH_START_PATTERN.match(line) and len(line) < 300 else ""


def _strip_heading_markup(heading: str) -> str:
    without_hashes = _CLOSING_HASHES_PATTERN.sub("", heading[:300].strip())
    return _LINK_PATTERN.sub(r"\1", without_hashes).strip(" \t*`")
