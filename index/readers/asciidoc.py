"""Splits AsciiDoc into sections at its headings.

Both `== Words` and Markdown's `## Words` are headings, as the language specifies. Headings inside listing,
literal, comment and pass-through blocks are treated as text.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from interlock.core.text.linear_regex import compile_linear
from interlock.index.chunks import Outline, PageMetadata
from interlock.index.splitting.spans import Heading, iter_section_blocks, split_and_trim_blocks

_HEADING_PATTERN = re.compile(r"(={1,6}|#{1,6})[ \t]+(\S.*)")
_FENCE_PATTERN = re.compile(r"(-{4,}|\.{4,}|/{4,}|\+{4,}|`{3,}.*)[ \t]*$")
_OWNER_PATTERN = re.compile(r":(?:owner|author):[ \t]*(\S.*)")
_REVIEW_DATE_PATTERN = re.compile(r":(?:last[-_]reviewed|revdate):[ \t]*(\S.*)")
_INLINE_MARKUP_PATTERN = compile_linear(r"[*_`]+|\[\[[^\]]*\]\]")
MAX_HEADER_LINES = 60


def split_asciidoc_sections(lines: Sequence[str]) -> Outline:
    """Split an AsciiDoc page into sections, each with the trail of headings above it."""
    headings = list(_iter_headings(lines))
    blocks = iter_section_blocks(headings, 1, len(lines))
    title = next((heading.text for heading in headings if heading.depth == 1), "")
    return Outline(split_and_trim_blocks(lines, blocks), title, _parse_header_metadata(lines))


def _iter_headings(lines: Sequence[str]) -> Iterator[Heading]:
    open_fence = ""
    for line_number, line in enumerate(lines, start=1):
        fence_match = _FENCE_PATTERN.fullmatch(line[:300])
        if fence_match:
            delimiter = "```" if fence_match[1].startswith("```") else fence_match[1]
            open_fence = "" if open_fence == delimiter else open_fence or delimiter
        elif not open_fence and (heading := _HEADING_PATTERN.fullmatch(line[:300].rstrip())):
            yield Heading(line_number, len(heading[1]), _INLINE_MARKUP_PATTERN.sub("", heading[2]).strip())


def _parse_header_metadata(lines: Sequence[str]) -> PageMetadata:
    owner = review_date = None
    for line in lines[:MAX_HEADER_LINES]:
        owner = owner or ((match := _OWNER_PATTERN.match(line)) and match[1].strip()) or None
        review_date = (
            review_date or ((match := _REVIEW_DATE_PATTERN.match(line)) and match[1].strip()) or None
        )
    return PageMetadata(owner=owner, last_reviewed=review_date)
