"""Splits Markdown into sections, each with the trail of headings above it.

A long section is split into pieces that an embedder can read whole.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

from interlock.index.chunks import Block, Outline
from interlock.index.splitting import frontmatter
from interlock.index.splitting.passage import MAX_TOKENS, estimate_token_count
from interlock.index.splitting.spans import Heading, iter_section_blocks, split_and_trim_blocks

if TYPE_CHECKING:
    from markdown_it.token import Token

_MIN_TOKEN_BUDGET = 100.0  # a piece may have this many tokens of its own, however long its headings are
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


def list_code_fences(lines: Sequence[str]) -> list[tuple[range, Token]]:
    """Return each fence with its line numbers. An indented one counts, since sites render it in an admonition."""
    return [
        (range(token.map[0] + 1, token.map[1] + 1), token)
        for token in _parse_blocks([line.lstrip() for line in lines])
        if token.type == "fence" and token.map
    ]


def _parse_blocks(lines: Sequence[str]) -> list[Token]:
    """Sites render Markdown within HTML, so a tag hides nothing here."""
    from interlock.core.formats.markdown_parser import build_commonmark_parser

    parser = build_commonmark_parser(allows_html=True).disable(["inline", "html_block", "reference"])
    return parser.parse("\n".join(lines).replace("\r", " "))


def _iter_headings(lines: Sequence[str], after_line: int) -> Iterator[Heading]:
    """Of an underlined paragraph, only the last line is the heading. A quotation or a table row is none."""
    for token, inline in pairwise(_parse_blocks(lines[after_line:])):
        if token.type != "heading_open" or not inline.map:
            continue
        line_number = after_line + inline.map[1]
        text = _LINK_PATTERN.sub(r"\1", inline.content.rpartition("\n")[2][:300])
        has_hashes = lines[line_number - 1][:4].lstrip().startswith("#")
        if has_hashes or not (token.level or text.startswith("|")):
            yield Heading(line_number, int(token.tag[1]), text.strip(" \t*`"))
