"""Splits reStructuredText into sections.

A title is underlined with one repeated character. The order in which the underline styles first appear gives
their depth.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from interlock.index.chunks import Outline
from interlock.index.splitting.spans import Heading, iter_section_blocks, split_and_trim_blocks

_UNDERLINE_PATTERN = re.compile(r"""([=\-~^"'`#*+:._])\1{2,}""")


def split_rst_sections(lines: Sequence[str]) -> Outline:
    """Split a reStructuredText page into sections, each with the trail of titles above it."""
    titles = list(iter_section_titles(lines))
    depth_by_style = {
        style: depth for depth, style in enumerate(dict.fromkeys(style for _, style, _ in titles))
    }
    headings = [Heading(line_number, depth_by_style[style], text) for line_number, style, text in titles]
    blocks = iter_section_blocks(headings, 1, len(lines))
    return Outline(split_and_trim_blocks(lines, blocks), titles[0][2] if titles else "")


def iter_section_titles(lines: Sequence[str]) -> Iterator[tuple[int, str, str]]:
    """Yield the first line number, the underline style and the text of each title."""
    underlines = [line.rstrip() if _UNDERLINE_PATTERN.fullmatch(line.rstrip()) else "" for line in lines]
    last_underline_index = -1
    for index in range(len(lines) - 1):
        text, underline = lines[index], underlines[index + 1]
        if (
            not underline
            or underlines[index]
            or not text.strip()
            or len(underline) < min(len(text.strip()), 4)
        ):
            continue
        has_overline = index - 1 > last_underline_index and underlines[index - 1] == underline
        if has_overline or (
            not text[0].isspace() and (index - 1 == last_underline_index or not lines[index - 1].strip())
        ):
            yield index + 1 - has_overline, underline[0] * (1 + has_overline), text.strip()
            last_underline_index = index + 1
