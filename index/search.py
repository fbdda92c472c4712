"""Searches chunks by keyword (in the section, the page, its names and its front matter) and by meaning.

Each hit is a page and points to the page's best section. Hits are sorted best first. A page that the query or
its alert's rule links to comes first, then a page that the query names exactly. Pages with the same text
form one hit.

A hit is weak if its score is low relative to the query. Meaning
counts only for chunks that have a vector, and only while the embedder responds.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from heapq import nsmallest
from itertools import chain
from typing import TYPE_CHECKING

from interlock.core.errors import InterlockError
from interlock.index.chunks import Chunk, ContentKind, PageMetadata
from interlock.index.ranking import (
    dense,
    fields,
    fusion,
    lexicon,
    phrases,
    segment,
    terms,
)
from interlock.index.ranking.analysis import CountedChunk, IndexedPage
from interlock.index.ranking.fields import Fields
from interlock.index.ranking.fusion import RankingFeatures
from interlock.index.ranking.segment import FileLocation, Segment
from interlock.index.readers.includes import iter_includes

if TYPE_CHECKING:
    from interlock.index.embedding import Embedder, Vectors
    from interlock.index.links.link_resolution import ResolvedLinks
    from interlock.index.ranking.bm25 import Ints, Mask, Scores
    from interlock.index.ranking.dense import VectorSearch
    from interlock.index.ranking.fusion import FusedScores

_MAX_QUERY_CHARS = 8_000  # a longer query is a pasted log, and its beginning identifies it
_DUPLICATE_LOOKAHEAD = 10  # pages after the last hit that are checked for being copies of a hit
_MAX_RERANKED_PAGES = 64  # these pages are scored for phrases and exact semantic similarity
_MIN_LONG_NAME_PARTS = 3  # a shorter name, such as PostgreSQL, may be a product that many pages mention
_MAX_PAGES_WITH_SHORT_NAME = 10  # a short name identifies a page only if at most this many pages contain it
_MAX_PHRASE_SECTIONS = 128  # sections of the reranked pages that are read for phrases
_POSSIBLE_LINK_PATTERN = re.compile(
    r"://|book\w{0,4}\W{0,3}[:=]|\.(?:[qr]?md|markdown|a(?:scii)?doc|htm|pdf|doc|xlsx|pptx|csv|ipynb|rst|txt)",
    re.IGNORECASE,
)


@dataclass(frozen=True, slots=True)
class PageCopy:
    """The location of another copy of a hit's page."""

    folder: str
    path: str


@dataclass(frozen=True, slots=True)
class Hit:
    """A page that matches the query, with the lines of its best section.

    If a link's anchor selected the section, `anchor_end_line` is the last line of that section, including its
    subsections.
    """

    path: str
    start_line: int
    end_line: int
    title: str
    heading_path: tuple[str, ...]
    score: float
    text: str
    kind: ContentKind
    is_weak: bool
    meta: PageMetadata
    copies: tuple[PageCopy, ...] = ()
    anchor_end_line: int = 0


@dataclass(frozen=True, slots=True)
class SearchResults:
    """The hits of a search, and messages about its limits.

    `is_linked_runbook_missing` is true if the query or its alert's rule links to a runbook, but no link could
    be resolved to an indexed page. `link_notes` describe every link that leads to no page.
    """

    hits: tuple[Hit, ...]
    limits: tuple[str, ...] = ()
    is_linked_runbook_missing: bool = False
    link_notes: tuple[str, ...] = ()
    linked_hits: tuple[Hit, ...] = ()
    page_chunks_by_hit: Mapping[Hit, Sequence[Chunk]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Index:
    """An immutable search index of chunks. A change creates a new index that shares the unchanged data."""

    _fields: Fields
    pages: Sequence[IndexedPage]
    """All pages, including removed ones, in the order in which `compute_ranking_features` numbers them."""
    _first_sections: Ints
    _live_mask: Mask
    _code_mask: Mask
    _runbook_mask: Mask
    _dense: VectorSearch | None
    _embedder: Embedder | None

    @classmethod
    def from_counted_chunks(
        cls,
        counted_chunks: Iterable[CountedChunk],
        *,
        vectors: Vectors | None = None,
        embedder: Embedder | None = None,
    ) -> Index:
        """Build an index from chunks whose terms are already counted.

        `vectors` has one row per chunk, with zeros for a chunk that is not embedded yet. `embedder` is the
        model that produced the vectors; without it the search uses keywords only.
        """
        return _build_index_from_segments((segment.build_segment(list(counted_chunks), vectors),), embedder)

    def apply_file_changes(
        self, removed: Collection[FileLocation], added: Iterable[CountedChunk], vectors: Vectors | None = None
    ) -> Index:
        """Return a new index that reflects removed, added and changed files.

        `removed` holds the folder and path of each file whose chunks are gone. `added` holds the new chunks.
        A changed file appears in both. `vectors` has one row per added chunk, as in `from_counted_chunks`.
        """
        removed_files = frozenset(removed)
        remaining_segments = [
            index_segment.mark_files_deleted(removed_files) for index_segment in self._fields.segments
        ]
        new_segment = segment.build_segment(list(added), vectors)
        segments = segment.compact_segments(
            [*remaining_segments, new_segment] if len(new_segment) else remaining_segments
        )
        return _build_index_from_segments(segments, self._embedder)

    @property
    def exact_search(self) -> dense.DenseIndex | None:
        """The vectors that this index holds in memory, if any."""
        return self._dense if isinstance(self._dense, dense.DenseIndex) else None

    def iter_live_sections(self) -> Iterator[tuple[int, Chunk]]:
        """Yield each section that was not removed, with its number."""
        for page, first_section, is_live in zip(
            self.pages, self._first_sections, self._live_mask, strict=True
        ):
            if is_live:
                yield from enumerate(page.chunks, int(first_section))

    def copy_with_vector_search(self, vector_search: VectorSearch, embedder: Embedder | None = None) -> Index:
        """Return a copy of the index that gets semantic similarity from `vector_search`."""
        return replace(self, _dense=vector_search, _embedder=embedder or self._embedder)

    def copy_without_embedder(self) -> Index:
        """Return a copy of the index that searches by keyword only, for queries that the embedding model may
        not see.
        """
        return replace(self, _embedder=None)

    def search(self, query: str, k: int = 10, kind: ContentKind | None = None) -> list[Hit]:
        """Return at most `k` pages that match the query, best first.

        The query may be words, the text of an alert, or an identifier. If `kind` is set, only pages of that
        kind are returned.
        """
        return list(self.find_best_pages(query, k, kind).hits)

    def find_best_pages(
        self,
        query: str,
        k: int = 10,
        kind: ContentKind | None = None,
        folders: Collection[str] | None = None,
        low_priority_folders: Collection[str] = (),
    ) -> SearchResults:
        """Return the `k` best pages for a query, with messages about the limits of the search.

        The query may be words, the text of an alert, or an identifier. `kind` and `folders` restrict the
        pages; None means no restriction. Good pages in `low_priority_folders` rank after the good pages of
        all other folders, and links into those folders are not followed.
        """
        query = query[:_MAX_QUERY_CHARS]
        link_targets = (
            None if kind == "iac" else self._resolve_query_links(query, folders, low_priority_folders)
        )
        query, linked_pages = (link_targets.query, link_targets.pages) if link_targets else (query, {})
        unresolved_link_notes = link_targets.unresolved_notes if link_targets else ()
        query_vector, limits = self._embed_query(query)
        features = self.compute_ranking_features(query, query_vector)
        fused_scores = fusion.fuse_ranking_scores(features)
        allowed_mask = self._build_allowed_page_mask(fused_scores, kind, folders)
        allowed_mask[list(linked_pages)] = True
        named_pages = {
            page_number
            for page_number in (*self._find_pages_named_in_query(query), *linked_pages)
            if allowed_mask[page_number]
        }
        scores = fusion.boost_named_pages(
            fusion.boost_named_pages(fused_scores.page_scores, named_pages),
            linked_pages if link_targets and link_targets.is_certain else (),
        )
        groups = [
            duplicate_group
            for mask in self._split_mask_by_priority(allowed_mask, low_priority_folders)
            for duplicate_group in self._group_top_pages_with_duplicates(scores, mask, max(k, 0))
        ]
        hits = [
            self._build_search_hit(
                duplicate_group, fused_scores, features, named_pages, linked_pages.get(duplicate_group[0], ())
            )
            for duplicate_group in groups
        ]
        best_hits = tuple(sorted(hits, key=lambda hit: hit.is_weak)[: max(k, 0)])
        page_by_hit = {hit: group[0] for hit, group in zip(hits, groups, strict=True)}
        other_link_notes = link_targets.other_notes if link_targets else ()
        return SearchResults(
            best_hits,
            limits=(*unresolved_link_notes, *limits),
            is_linked_runbook_missing=bool(unresolved_link_notes) and not linked_pages,
            link_notes=(*unresolved_link_notes, *other_link_notes),
            linked_hits=tuple(hit for hit in best_hits if page_by_hit[hit] in linked_pages),
            page_chunks_by_hit={hit: self.pages[page_by_hit[hit]].chunks for hit in best_hits},
        )

    def compute_ranking_features(self, query: str, query_vector: Vectors | None = None) -> RankingFeatures:
        """Compute the ranking features of every page for a query.

        Pass the query's embedding as `query_vector` to include semantic similarity.
        """
        rough_features = lexicon.compute_lexical_features(self._fields, self._first_sections, query)
        if self._dense is not None and query_vector is not None:
            rough_features = replace(
                rough_features, similarities=self._dense.estimate_similarities(query_vector)
            )
        if not self._live_mask.any():
            return rough_features
        candidate_sections = self._select_sections_to_rerank(rough_features)
        refined_features = self._add_phrase_scores(query, rough_features, candidate_sections)
        if self._dense is None or query_vector is None or type(self._dense) is dense.DenseIndex:
            return refined_features
        return self._add_exact_similarities(refined_features, self._dense, query_vector, candidate_sections)

    def _select_sections_to_rerank(self, rough_features: RankingFeatures) -> Ints:
        """Return the section numbers of the top-scoring pages, in ascending order."""
        import numpy as np

        scores = np.where(self._live_mask, fusion.fuse_ranking_scores(rough_features).page_scores, -1)
        top_pages = np.sort(
            np.argpartition(-scores, min(_MAX_RERANKED_PAGES, len(scores) - 1))[:_MAX_RERANKED_PAGES]
        )
        # removed pages must not affect how rare a phrase is.
        top_pages = top_pages[self._live_mask[top_pages]]
        return np.concatenate([np.arange(*self._get_page_section_range(int(page))) for page in top_pages])

    def _add_phrase_scores(
        self, query: str, rough_features: RankingFeatures, sections: Ints
    ) -> RankingFeatures:
        """Return the features with scores added for the word pairs that the best candidate sections share
        with the query.
        """
        import numpy as np

        top_sections = sections[
            np.argsort(-rough_features.section_scores[sections], kind="stable")[:_MAX_PHRASE_SECTIONS]
        ]
        page_numbers = np.searchsorted(self._first_sections, top_sections, side="right") - 1
        chunks = [
            self.pages[page].chunks[section - self._first_sections[page]]
            for page, section in zip(page_numbers, top_sections, strict=True)
        ]
        texts = [chunk.text if chunk.role != "front" else "" for chunk in chunks]
        norms = self._fields.collect_length_norms("section")
        phrase_scores = np.zeros(len(norms))
        phrase_scores[top_sections] = phrases.score_word_pairs(
            query, texts, norms[top_sections], sum(map(len, self._fields.segments))
        )
        return replace(rough_features, phrase_scores=phrase_scores)

    def _add_exact_similarities(
        self, rough_features: RankingFeatures, dense: VectorSearch, query_vector: Vectors, sections: Ints
    ) -> RankingFeatures:
        """Return the features with exact semantic similarity for the given sections."""
        assert rough_features.similarities is not None
        similarities = rough_features.similarities.copy()
        similarities[sections] = dense.compute_exact_similarities(query_vector, sections)
        return replace(rough_features, similarities=similarities)

    def _embed_query(self, query: str) -> tuple[Vectors | None, tuple[str, ...]]:
        if self._dense is None or self._embedder is None or not query.strip():
            return None, ()
        try:
            return self._embedder.embed([query])[0], ()
        except InterlockError as error:
            return None, (f"searched by words alone: {error.message}",)

    def _resolve_query_links(
        self, query: str, folders: Collection[str] | None, low_priority_folders: Collection[str]
    ) -> ResolvedLinks | None:
        """Resolve the links in the query, or in matching alert rules, to pages.

        Return None, without loading the link modules, if the query cannot contain a link and no rule files
        are indexed.
        """
        segments = self._fields.segments
        if not _POSSIBLE_LINK_PATTERN.search(query) and not any(
            index_segment.rule_files for index_segment in segments
        ):
            return None
        from interlock.index.links.link_resolution import LinkResolver

        visible_mask = self._live_mask & ~self._build_folder_mask(low_priority_folders)
        return LinkResolver(
            segments,
            self.pages,
            visible_mask if folders is None else visible_mask & self._build_folder_mask(folders),
        ).resolve_query_links(query)

    def _build_folder_mask(self, folders: Collection[str]) -> Mask:
        import numpy as np

        return np.concatenate(
            [index_segment.mask_pages_in_folders(folders) for index_segment in self._fields.segments]
        )

    def _find_pages_named_in_query(self, query: str) -> set[int]:
        """Return the numbers of the pages whose exact name appears anywhere in the query."""
        names = terms.iter_candidate_names(query)
        distinctive_names = {
            name
            for name, part_count in names
            if part_count >= _MIN_LONG_NAME_PARTS
            or self._fields.count_documents_with_term("page", name) <= _MAX_PAGES_WITH_SHORT_NAME
        }
        name_forms = {terms.squash_to_lowercase_alphanumeric(query), *distinctive_names}
        page_numbers: set[int] = set()
        page_offset = 0
        for index_segment in self._fields.segments:
            page_numbers |= {
                page_offset + page_number
                for form in name_forms
                for page_number in index_segment.pages_by_exact_name.get(form, ())
            }
            page_offset += len(index_segment.pages)
        return page_numbers

    def _build_allowed_page_mask(
        self, fused_scores: FusedScores, kind: ContentKind | None, folders: Collection[str] | None
    ) -> Mask:
        """Return the mask of the pages that match the query and may be shown."""
        allowed_mask = self._live_mask & (fused_scores.page_scores > 0)
        if kind is not None:
            allowed_mask &= self._code_mask if kind == "iac" else self._runbook_mask
        if folders is not None:
            allowed_mask &= self._build_folder_mask(folders)
        return allowed_mask

    def _split_mask_by_priority(
        self, allowed_mask: Mask, low_priority_folders: Collection[str]
    ) -> tuple[Mask, ...]:
        """Split the mask of allowed pages into one for normal folders and, if there are any, one for
        low-priority folders.
        """
        if not low_priority_folders:
            return (allowed_mask,)
        low_priority_mask = self._build_folder_mask(low_priority_folders)
        return allowed_mask & ~low_priority_mask, allowed_mask & low_priority_mask

    def _group_top_pages_with_duplicates(self, scores: Scores, allowed_mask: Mask, k: int) -> list[list[int]]:
        """Return the `k` best pages, each with the pages that have the same text.

        Code is never grouped, because the same block in two environments describes two resources. Nor is a
        page that includes other files, because the same directive can mean another file in each place.
        """
        groups: dict[str | int, list[int]] = {}
        for number in self._select_top_pages(scores, allowed_mask, k + _DUPLICATE_LOOKAHEAD) if k else ():
            text = "\n".join(chunk.text for chunk in self.pages[number].chunks)
            stands_alone = self._code_mask[number] or (text in groups and _has_includes(text))
            groups.setdefault(number if stands_alone else text, []).append(number)
        return list(groups.values())[:k]

    def _select_top_pages(self, scores: Scores, allowed_mask: Mask, max_pages: int) -> list[int]:
        """Return the numbers of the best pages, best first. Pages with equal scores are sorted by location."""
        import numpy as np

        page_numbers = np.flatnonzero(allowed_mask)
        if len(page_numbers) > max_pages:
            min_score = np.partition(scores[page_numbers], -max_pages)[-max_pages]
            page_numbers = page_numbers[scores[page_numbers] >= min_score]
        return nsmallest(
            max_pages,
            map(int, page_numbers),
            key=lambda page_number: (-scores[page_number], *self._get_page_location(page_number)),
        )

    def _get_page_location(self, page_number: int) -> tuple[str, str, int]:
        chunk = self.pages[page_number].chunks[0]
        return chunk.meta.folder, chunk.path, chunk.start_line

    def _get_page_section_range(self, page_number: int) -> tuple[int, int]:
        start = int(self._first_sections[page_number])
        return start, start + len(self.pages[page_number].chunks)

    def _build_search_hit(
        self,
        duplicate_group: Sequence[int],
        fused_scores: FusedScores,
        features: RankingFeatures,
        named_pages: Collection[int],
        anchored_chunks: Sequence[Chunk],
    ) -> Hit:
        page_number, *copy_numbers = duplicate_group
        chunk = (
            anchored_chunks[0]
            if anchored_chunks
            else self._select_best_section(page_number, fused_scores.section_scores)
        )
        score = float(fused_scores.page_scores[page_number])
        sections = range(*self._get_page_section_range(page_number))
        if self._dense and chunk.role != "bulk" and not any(map(self._dense.has_vector, sections)):
            # A page that waits for its vectors cannot reach the threshold that includes meaning.
            features = replace(features, similarities=None)
        return Hit(
            chunk.path,
            chunk.start_line,
            chunk.end_line,
            chunk.title,
            chunk.heading_path,
            round(score, 4),
            chunk.text,
            chunk.kind,
            fusion.is_weak_match(score, features) and page_number not in named_pages,
            chunk.meta,
            tuple(PageCopy(*self._get_page_location(copy_number)[:2]) for copy_number in copy_numbers),
            anchored_chunks[-1].end_line if anchored_chunks else 0,
        )

    def _select_best_section(self, page_number: int, section_scores: Scores) -> Chunk:
        """Return the page's highest-scoring section.

        On a tie, such as when no section matched, prefer text to front matter, and then the earlier section.
        """
        (start, _), chunks = self._get_page_section_range(page_number), self.pages[page_number].chunks
        best_position = max(
            range(len(chunks)),
            key=lambda position: (
                section_scores[start + position],
                chunks[position].role != "front",
                -position,
            ),
        )
        return chunks[best_position]


def _build_index_from_segments(segments: Sequence[Segment], embedder: Embedder | None) -> Index:
    import numpy as np

    section_offsets = np.cumsum([0, *(len(index_segment.page_by_section) for index_segment in segments)])
    first_sections = np.concatenate(
        [
            index_segment.first_sections + section_offset
            for index_segment, section_offset in zip(segments, section_offsets, strict=False)
        ]
    )
    live_masks = [
        np.ones(len(index_segment.pages), bool)
        if index_segment.live_pages is None
        else index_segment.live_pages
        for index_segment in segments
    ]
    return Index(
        fields.build_search_fields(segments),
        tuple(chain.from_iterable(index_segment.pages for index_segment in segments)),
        first_sections,
        np.concatenate(live_masks),
        np.concatenate([index_segment.code for index_segment in segments]),
        np.concatenate([index_segment.runbooks for index_segment in segments]),
        _build_dense_index(segments),
        embedder,
    )


def _build_dense_index(segments: Sequence[Segment]) -> VectorSearch | None:
    import numpy as np

    dimensions = next(
        (index_segment.vectors.shape[1] for index_segment in segments if index_segment.vectors is not None), 0
    )
    if not dimensions:
        return None
    zero_row = np.zeros((1, dimensions), np.float32)
    matrices = [
        np.broadcast_to(zero_row, (len(index_segment.page_by_section), dimensions))
        if index_segment.vectors is None
        else index_segment.vectors
        for index_segment in segments
    ]
    return dense.DenseIndex(tuple(matrices))


def _has_includes(text: str) -> bool:
    lines = text.split("\n")
    return any(iter_includes(lines, lambda: lines))
