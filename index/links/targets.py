"""Which indexed page a link means, and which section its anchor.

A page's own url decides. Without one, the longest end that the link shares with a page's path decides; a file name alone
is not enough where the folders above it contradict each other.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile

from interlock.index.chunks import Chunk
from interlock.index.links.address import Address, address, parts_of
from interlock.index.ranking.analysis import IndexedPage
from interlock.index.ranking.terms import glued
from interlock.index.splitting.formats import for_name

# Site generators leave these folders out of the address of a page.
_SITE_ROOTS = frozenset({"docs", "doc", "content", "src", "source", "site", "pages", "runbooks", "playbooks"})
_LINE = re.compile(r"L(\d{1,9})(?:-L?\d{1,9})?")
_REPEATED = re.compile(r"(.+)-(\d{1,3})")

Fit = tuple[int, bool, bool]
"""How well a path fits a link: the parts that they share, whether that is the whole path, whether both are index pages or neither."""


@dataclass(frozen=True, slots=True)
class Targets:
    """The pages of prose of one segment, by their own url and by the last part of their path."""

    by_url: dict[str, list[int]]
    by_name: dict[str, list[int]]

    @classmethod
    def of(cls, pages: Sequence[IndexedPage]) -> Targets:
        """Look pages up by their numbers."""
        targets = cls({}, {})
        for number, page in enumerate(pages):
            first = page.chunks[0]
            if first.kind != "runbook" or for_name(first.path)[0] != "runbook":
                continue
            for key in address(first.meta.url).keys[:1]:
                targets.by_url.setdefault(key, []).append(number)
            parts, _ = parts_of(first.path)
            for name in parts[-1:] or {"", *_folder(first)[-1:]}:
                targets.by_name.setdefault(name, []).append(number)
        return targets


def fit(link: Address, page: Chunk) -> Fit | None:
    """How well the path of a page fits a link; None when it is another page."""
    parts, is_index = parts_of(page.path)
    pairs = zip(reversed(link.parts), reversed((*_folder(page), *parts)), strict=False)
    shared = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    above = parts[: max(len(parts) - shared, 0)]
    is_bare_name = not link.host and shared == len(link.parts)
    if shared < 2 and not is_bare_name and not _SITE_ROOTS.issuperset(above):
        return None
    return shared, not above, is_index == link.is_index


def section(chunks: Sequence[Chunk], anchor: str) -> Sequence[Chunk]:
    """The chunks of the section that an anchor names, with its subsections; none when the page has no such section."""
    start = next(iter(_starts(chunks, anchor)), None) if glued(anchor) else None
    if start is None:
        return ()
    trail = chunks[start].trail
    return list(takewhile(lambda chunk: chunk.trail[: len(trail)] == trail, chunks[start:]))


def _starts(chunks: Sequence[Chunk], anchor: str) -> Iterable[int]:
    """By heading, by a heading that is repeated, by an id that the author gave, by line."""
    yield from _headed(chunks, anchor)
    if repeated := _REPEATED.fullmatch(anchor):
        yield from list(_headed(chunks, repeated[1]))[int(repeated[2]) :]
    given = f"{{#{anchor}}}"
    yield from (n for n, chunk in enumerate(chunks) if chunk.trail and chunk.trail[-1].endswith(given))
    if line := _LINE.fullmatch(anchor):
        yield from (n for n, chunk in enumerate(chunks) if chunk.end_line >= int(line[1]))


def _headed(chunks: Sequence[Chunk], anchor: str) -> Iterator[int]:
    # Confluence Data Center puts the page's title before the heading.
    wanted = glued(anchor.removeprefix("user-content-"))
    forms = {wanted, wanted.removeprefix(glued(chunks[0].title))}
    for number, chunk in enumerate(chunks):
        is_new = not number or chunks[number - 1].trail != chunk.trail
        if is_new and chunk.trail and glued(chunk.trail[-1]) in forms:
            yield number


def _folder(page: Chunk) -> tuple[str, ...]:
    return parts_of(page.meta.folder)[0]
