"""Matches a link to an indexed page, and the link's anchor to a section of that page.

A match on the page's URL decides. Otherwise the page whose path shares the longest suffix with the link wins.
A matching file name alone is enough only if the link is just that name, or the page has no parent folders
other than those that site generators omit, such as `docs`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile

from interlock.index.chunks import Chunk
from interlock.index.formats import select_kind_and_splitter
from interlock.index.links.address import PageAddress, normalize_page_path, parse_page_address
from interlock.index.ranking.analysis import IndexedPage
from interlock.index.ranking.terms import squash_to_lowercase_alphanumeric

# Site generators omit these folders from a page's address.
_SITE_ROOT_FOLDERS = frozenset(
    {"docs", "doc", "content", "src", "source", "site", "pages", "runbooks", "playbooks"}
)
_LINE_ANCHOR_PATTERN = re.compile(r"L(\d{1,9})(?:-L?\d{1,9})?")
_NUMBERED_ANCHOR_PATTERN = re.compile(r"(.+)-(\d{1,3})")

PathMatchScore = tuple[int, bool, bool]
"""How well a page's path matches a link.

It holds the number of shared parts, whether those are the whole path, and whether both or neither are index
pages.
"""


@dataclass(frozen=True, slots=True)
class LinkTargets:
    """The prose pages of one segment, keyed by their URL and by the last part of their path."""

    by_url: dict[str, list[int]]
    by_name: dict[str, list[int]]

    @classmethod
    def from_pages(cls, pages: Sequence[IndexedPage]) -> LinkTargets:
        """Build the tables that map URLs and names to page numbers."""
        targets = cls({}, {})
        for page_number, page in enumerate(pages):
            first_chunk = page.chunks[0]
            if first_chunk.kind != "runbook" or select_kind_and_splitter(first_chunk.path)[0] != "runbook":
                continue
            for key in parse_page_address(first_chunk.meta.url).lookup_keys[:1]:
                targets.by_url.setdefault(key, []).append(page_number)
            parts, _ = normalize_page_path(first_chunk.path)
            for name in parts[-1:] or {"", *_split_page_folder_path(first_chunk)[-1:]}:
                targets.by_name.setdefault(name, []).append(page_number)
        return targets


def score_page_path_match(link: PageAddress, page: Chunk) -> PathMatchScore | None:
    """Score how well a page's path matches a link. Return None if the link refers to a different page."""
    parts, is_index = normalize_page_path(page.path)
    part_pairs = zip(reversed(link.parts), reversed((*_split_page_folder_path(page), *parts)), strict=False)
    shared_count = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], part_pairs))
    unmatched_parts = parts[: max(len(parts) - shared_count, 0)]
    is_bare_name = not link.host and shared_count == len(link.parts)
    if shared_count < 2 and not is_bare_name and not _SITE_ROOT_FOLDERS.issuperset(unmatched_parts):
        return None
    return shared_count, not unmatched_parts, is_index == link.is_index


def find_section_by_anchor(chunks: Sequence[Chunk], anchor: str) -> Sequence[Chunk]:
    """Return the chunks of the section that an anchor names, including its subsections.

    The result is empty if the page has no such section.
    """
    start = (
        next(iter(_iter_anchor_chunk_indexes(chunks, anchor)), None)
        if squash_to_lowercase_alphanumeric(anchor)
        else None
    )
    if start is None:
        return ()
    heading_path = chunks[start].heading_path
    return list(
        takewhile(lambda chunk: chunk.heading_path[: len(heading_path)] == heading_path, chunks[start:])
    )


def _iter_anchor_chunk_indexes(chunks: Sequence[Chunk], anchor: str) -> Iterable[int]:
    """Yield the indexes of the chunks where an anchor may point, most likely first.

    The anchor is tried as a heading, as a numbered repeat of a heading, as an explicit ID, and as a line
    number.
    """
    yield from _iter_matching_heading_indexes(chunks, anchor)
    if numbered_match := _NUMBERED_ANCHOR_PATTERN.fullmatch(anchor):
        yield from list(_iter_matching_heading_indexes(chunks, numbered_match[1]))[int(numbered_match[2]) :]
    explicit_id = f"{{#{anchor}}}"
    yield from (
        chunk_index
        for chunk_index, chunk in enumerate(chunks)
        if chunk.heading_path and chunk.heading_path[-1].endswith(explicit_id)
    )
    if line_match := _LINE_ANCHOR_PATTERN.fullmatch(anchor):
        yield from (
            chunk_index for chunk_index, chunk in enumerate(chunks) if chunk.end_line >= int(line_match[1])
        )


def _iter_matching_heading_indexes(chunks: Sequence[Chunk], anchor: str) -> Iterator[int]:
    # Confluence Data Center puts the page's title before the heading.
    normalized_anchor = squash_to_lowercase_alphanumeric(anchor.removeprefix("user-content-"))
    heading_forms = {
        normalized_anchor,
        normalized_anchor.removeprefix(squash_to_lowercase_alphanumeric(chunks[0].title)),
    }
    for chunk_index, chunk in enumerate(chunks):
        starts_section = not chunk_index or chunks[chunk_index - 1].heading_path != chunk.heading_path
        if (
            starts_section
            and chunk.heading_path
            and squash_to_lowercase_alphanumeric(chunk.heading_path[-1]) in heading_forms
        ):
            yield chunk_index


def _split_page_folder_path(page: Chunk) -> tuple[str, ...]:
    return normalize_page_path(page.meta.folder)[0]
