"""Defines a segment, an immutable part of an index.

It holds pages, their four search fields (section, page, name and front matter), and a mask of the live pages,
which are those that are not deleted.

A change adds a small segment and marks pages as deleted in other segments. It does not modify anything that a
running search uses.

Guarantee: several segments give exactly the same scores as one segment with the same live pages.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, cast

from interlock.index.ranking import analysis, bm25
from interlock.index.ranking.analysis import CountedChunk, IndexedPage
from interlock.index.splitting.delimited import is_table_page

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from interlock.index.embedding import Vectors
    from interlock.index.ranking.bm25 import Ints, Mask, Postings

FIELDS = ("section", "page", "name", "front")
_MAX_MERGE_SIZE_RATIO = 4
FileLocation = tuple[str, str]
"""The folder and the path of a file."""


@dataclass(frozen=True, slots=True)
class Segment:
    """An immutable group of indexed pages.

    Pages are numbered from 0. Sections are numbered in page order, and those of page p start at
    `first_sections[p]`.
    """

    pages: Sequence[IndexedPage]
    first_sections: Ints
    page_by_section: Ints
    fields: Mapping[str, Postings]
    pages_by_exact_name: Mapping[str, Sequence[int]]
    code: Mask
    """A mask of the pages that are blocks of code."""
    runbooks: Mask
    """A mask of the pages that a search of the runbooks covers. A written table is in both masks."""
    folders: Sequence[str]
    """The distinct folders. `folder_by_page` holds each page's index into this list."""
    folder_by_page: Ints
    vectors: Vectors | None
    rule_files: Sequence[Sequence[int]]
    """The page numbers of each file that may link alerts to their runbooks."""
    live_pages: Mask | None = None
    """A mask of the pages that are not deleted, or None if no page is deleted."""
    _cached_tables: dict[type, object] = field(default_factory=dict, compare=False, repr=False)

    def __len__(self) -> int:
        """Return the number of live chunks."""
        return (
            len(self.page_by_section)
            if self.live_pages is None
            else int(self.live_pages[self.page_by_section].sum())
        )

    def get_or_build_table[T](self, table_type: type[T], build_table: Callable[[], T]) -> T:
        """Return the cached lookup table of type `table_type`, and call `build_table` if there is none yet.

        A table covers all pages, including deleted ones. Few questions need one, so it is built on first use.
        """
        if table_type not in self._cached_tables:
            self._cached_tables[table_type] = build_table()
        return cast("T", self._cached_tables[table_type])

    def get_live_document_mask(self, field: str) -> Mask | None:
        """Return a mask of the live documents of a field, or None if all are live."""
        if self.live_pages is None or field != "section":
            return self.live_pages
        return self.live_pages[self.page_by_section]

    def mask_pages_in_folders(self, folders: Collection[str]) -> Mask:
        """Return a mask of the pages that are in the given folders."""
        import numpy as np

        return np.asarray(np.array([folder in folders for folder in self.folders], bool)[self.folder_by_page])

    def get_live_document_lengths(self, field: str) -> Ints:
        """Return the lengths of the live documents of a field."""
        mask, lengths = self.get_live_document_mask(field), self.fields[field].lengths
        return lengths if mask is None else lengths[mask]

    def mark_files_deleted(self, deleted_files: Collection[FileLocation]) -> Segment:
        """Return a segment in which the pages of the given files are marked as deleted.

        This segment is not modified.
        """
        import numpy as np

        deleted_pages = [
            page_number
            for page_number, page in enumerate(self.pages)
            if get_page_file_location(page) in deleted_files
        ]
        if not deleted_pages:
            return self
        live_pages = np.ones(len(self.pages), bool) if self.live_pages is None else self.live_pages.copy()
        live_pages[deleted_pages] = False
        return replace(self, live_pages=live_pages)

    def iter_live_chunks(self) -> Iterator[tuple[CountedChunk, NDArray[np.float32] | None]]:
        """Yield each live chunk with its term counts and its vector, ready to be indexed again."""
        for page_number, page in enumerate(self.pages):
            if self.live_pages is None or self.live_pages[page_number]:
                start = int(self.first_sections[page_number])
                for section_number, counted_chunk in enumerate(
                    zip(page.chunks, page.counts, strict=True), start=start
                ):
                    yield counted_chunk, None if self.vectors is None else self.vectors[section_number]


def get_page_file_location(page: IndexedPage) -> FileLocation:
    """Return the folder and the path of a page's file."""
    chunk = page.chunks[0]
    return chunk.meta.folder, chunk.path


def compact_segments(segments: Sequence[Segment]) -> tuple[Segment, ...]:
    """Merge segments into fewer segments with the same live pages.

    Neighbours of similar size are merged, so the number of segments grows with the logarithm of the number of
    changes. The first segment holds most pages. It is merged only when the others reach half its size.
    """
    base, *changes = segments
    if len(base) <= 2 * sum(map(len, changes)):
        return (_merge_segments(segments),)
    while len(changes) > 1 and len(changes[-2]) <= _MAX_MERGE_SIZE_RATIO * len(changes[-1]):
        changes[-2:] = [_merge_segments(changes[-2:])]
    return (base, *changes)


def _merge_segments(segments: Sequence[Segment]) -> Segment:
    import numpy as np

    live_chunks = [live_chunk for segment in segments for live_chunk in segment.iter_live_chunks()]
    dimensions = next((len(vector) for _, vector in live_chunks if vector is not None), 0)
    zero_vector = np.zeros(dimensions, np.float32)
    rows = [zero_vector if vector is None else vector for _, vector in live_chunks]
    return build_segment(
        [counted_chunk for counted_chunk, _ in live_chunks], np.stack(rows) if dimensions else None
    )


def build_segment(counted_chunks: Sequence[CountedChunk], vectors: Vectors | None) -> Segment:
    """Index chunks as a new segment. Row n of `vectors` belongs to chunk n."""
    import numpy as np

    pages = analysis.group_chunks_into_pages(counted_chunks)
    sizes = np.fromiter((len(page.chunks) for page in pages), np.int64, len(pages))
    page_by_section = np.repeat(np.arange(len(pages)), sizes)
    section_postings = bm25.build_postings([counts for page in pages for counts in page.counts])
    fields = {
        "section": section_postings,
        "page": bm25.aggregate_postings(section_postings, page_by_section, len(pages)),
        "name": bm25.build_postings([analysis.count_page_name_terms(page) for page in pages]),
        "front": bm25.build_postings([analysis.count_front_matter_terms(page) for page in pages]),
    }
    first_sections = np.concatenate([[0], np.cumsum(sizes)])[:-1].astype(np.int64)
    names = [analysis.collect_exact_page_names(page) for page in pages]
    code_mask = np.fromiter((page.chunks[0].kind == "iac" for page in pages), bool, len(pages))
    table_mask = np.fromiter((is_table_page(page.chunks[0]) for page in pages), bool, len(pages))
    folders = {
        folder: folder_index
        for folder_index, folder in enumerate(
            dict.fromkeys(get_page_file_location(page)[0] for page in pages)
        )
    }
    folder_by_page = np.fromiter(
        (folders[get_page_file_location(page)[0]] for page in pages), np.int64, len(pages)
    )
    page_order_vectors = _sort_vectors_by_page(pages, counted_chunks, vectors)
    alert_rule_files = analysis.find_alert_rule_files(pages)
    return Segment(
        pages,
        first_sections,
        page_by_section,
        fields,
        _index_pages_by_exact_name(names),
        code_mask,
        ~code_mask | table_mask,
        list(folders),
        folder_by_page,
        page_order_vectors,
        alert_rule_files,
    )


def _index_pages_by_exact_name(page_names: Sequence[frozenset[str]]) -> dict[str, list[int]]:
    pages_by_name: dict[str, list[int]] = {}
    for page_number, joined_forms in enumerate(page_names):
        for joined_form in joined_forms:
            pages_by_name.setdefault(joined_form, []).append(page_number)
    return pages_by_name


def _sort_vectors_by_page(
    pages: Sequence[IndexedPage], counted_chunks: Sequence[CountedChunk], vectors: Vectors | None
) -> Vectors | None:
    """Return the vectors in page order, or None if `vectors` is None.

    The same array is returned if the chunks are already in that order.
    """
    import numpy as np

    if vectors is None:
        return None
    row_by_chunk = {id(chunk): row for row, (chunk, _) in enumerate(counted_chunks)}
    order = np.fromiter(
        (row_by_chunk[id(chunk)] for page in pages for chunk in page.chunks), np.int64, len(counted_chunks)
    )
    return vectors if np.array_equal(order, np.arange(len(counted_chunks))) else vectors[order]
