"""Opens knowledge folders for search and keeps their indexes up to date while they are open.

A composition root calls this module. The caller decides where indexes are stored, how text is redacted and
which model embeds it. A stored index opens quickly the second time. A search never waits for another
process's indexing if an existing index can serve it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.gc_pause import pause_garbage_collection
from interlock.core.text.path_patterns import build_path_filter
from interlock.index import folder
from interlock.index.chunks import Chunk, ContentKind, FileWarning, RedactText
from interlock.index.search import Index
from interlock.index.store import writer
from interlock.index.store.index_db import Damaged, IndexDb
from interlock.index.store.index_location import IndexDirectory, IndexLocation, build_source_id
from interlock.index.store.ingest import ProgressCallback, SyncJob, ignore_progress, sync_index_with_source
from interlock.index.store.redactor_folders import PUBLIC_RULES_ID, is_redactor_in_use
from interlock.index.store.remote_search import VectorStoreSearch
from interlock.index.store.schema import Identity
from interlock.index.store.source_reader import IndexDelta, SourceIndexReader
from interlock.index.store.vectors import format_embedding_model_id

if TYPE_CHECKING:
    from interlock.index.embedding import Embedder, Vectors
    from interlock.index.store.remote import VectorStore
    from interlock.index.store.shared_location import SharedIndexes

_ChunkLocation = tuple[str, str, int, int]
MIN_SCAN_INTERVAL_SECONDS = 1.0
"""Minimum number of seconds between two scans of the folders by one process."""
_SCAN_PAUSE_FACTOR = 20
"""After a scan, the process pauses for this many times the scan's duration, so scans use at most a twentieth
of a core.
"""

VectorStoreFactory = Callable[[str, str], "VectorStore | None"]
"""A function that takes a source ID and a model ID and returns the remote vector store that mirrors the
source.
"""


@dataclass(frozen=True, slots=True)
class Source:
    """A folder to search. `kind` applies to all its files; by default each file's name decides its kind.

    `name` identifies the source when its path cannot, because the path of a Git checkout changes with the
    commit. If the source is `shared` and the replicas of a service share indexes, its index is stored with
    theirs. A source that `is_public` comes with the product, and is indexed without redaction.
    """

    path: Path | str
    kind: ContentKind | None = None
    include: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()
    name: str = ""
    commit: str = ""
    shared: bool = False
    is_public: bool = False

    @property
    def id(self) -> str:
        """The stable ID of the source, derived from its name or path, its kind and its globs."""
        return build_source_id(
            self.name or str(folder.resolve_knowledge_folder(self.path)),
            self.kind,
            self.include,
            self.exclude,
        )

    def build_sync_job(self, redact: RedactText, progress: ProgressCallback = ignore_progress) -> SyncJob:
        """Build the job that reads this source's files into its index."""
        path_filter = build_path_filter(self.include, self.exclude)
        if self.is_public:
            redact = str
        return SyncJob(folder.resolve_knowledge_folder(self.path), redact, self.kind, path_filter, progress)


@dataclass(frozen=True)
class IndexOptions:
    """Options for reading, storing and embedding sources.

    With `read_only`, this process does not write to an index that another process maintains. The embedder
    never receives text from a source that `can_embed` rejects; such a source is searched by keyword only.
    """

    redact: RedactText
    rules_id: str
    cache_dir: Path | None = None
    embedder: Embedder | None = None
    vector_store_factory: VectorStoreFactory = lambda _source, _model: None
    read_only: bool = False
    can_embed: Callable[[Source], bool] = lambda _: True
    shared_indexes: SharedIndexes | None = None

    def is_index_shared(self, source: Source) -> bool:
        """Return whether replicas share the index of this source."""
        return source.shared and self.shared_indexes is not None

    def get_allowed_embedder(self, source: Source) -> Embedder | None:
        """Return the embedder if it may receive this source's text, otherwise None."""
        return self.embedder if self.can_embed(source) else None

    def resolve_index_location(self, source: Source) -> IndexLocation | None:
        """Return the location of a source's index, or None if indexes are not stored."""
        if source.shared and self.shared_indexes is not None:
            return self.shared_indexes.get_index_location(source.id)
        return IndexDirectory.from_source_id(self.cache_dir, source.id) if self.cache_dir else None

    def build_index_identity(self, source: Source) -> Identity:
        """Build the stamp that a stored index must carry to be usable for this source.

        It identifies the source, the current code and the redaction rules.
        """
        return Identity.from_current_code(source.id, PUBLIC_RULES_ID if source.is_public else self.rules_id)

    def is_index_held_by_other_redactor(self, source: Source) -> bool:
        """Return whether the index in the cache folder belongs to a running process with another redactor.

        If this process replaced that index, the two would rebuild it in turns.
        """
        if self.cache_dir is None or self.is_index_shared(source) or source.is_public:
            return False
        serving_index = IndexDirectory.from_source_id(self.cache_dir, source.id).open_serving_index()
        if serving_index is None:
            return False
        with closing(serving_index[1]) as index_db:
            stored_rules_id = index_db.identity.rules
        return stored_rules_id != self.rules_id and is_redactor_in_use(self.cache_dir, stored_rules_id)

    def can_write_index(self, source: Source) -> bool:
        """Return whether this process may change the stored index without `interlock index build`."""
        return not self.read_only and not self.is_index_held_by_other_redactor(source)

    def open_remote_vector_store(self, source: Source) -> VectorStore | None:
        """Return the remote vector store that mirrors this source, or None if there is none."""
        embedder = self.get_allowed_embedder(source)
        return self.vector_store_factory(source.id, format_embedding_model_id(embedder)) if embedder else None

    def open_source_index(self, source: Source, memory_db: IndexDb | None = None) -> writer.OpenedIndex:
        """Open the index of a source, and update it first.

        A stored index is opened without updating if this process may not write it, or if it is shared between
        replicas and already exists. `memory_db` is the in-memory index that an earlier call returned.
        """
        job, location, embedder = (
            source.build_sync_job(self.redact),
            self.resolve_index_location(source),
            self.get_allowed_embedder(source),
        )
        is_kept_by_leader = location and self.is_index_shared(source) and location.serving_index_name
        if location and (is_kept_by_leader or not self.can_write_index(source)):
            return writer.open_index_without_updating(
                location, self.build_index_identity(source), job, embedder, memory_db
            )
        return writer.open_and_refresh_index(
            location, self.build_index_identity(source), job, embedder, self.open_remote_vector_store(source)
        )


class Library:
    """A search index over several folders, with warnings about files that were not read in full."""

    def __init__(self, sources: Sequence[Source], options: IndexOptions) -> None:
        self._sources = tuple(sources)
        self._options = options
        queried_stores = [
            vector_store
            for source in self._sources
            if (vector_store := options.open_remote_vector_store(source)) and vector_store.serves_searches
        ]
        self._vector_stores = tuple(queried_stores)
        self._content_ids: dict[_ChunkLocation, bytes] = {}
        self._vector_store_failures: list[str] = []
        self._reload_whole_index()
        self._next_scan_at = time.monotonic() + MIN_SCAN_INTERVAL_SECONDS

    @property
    def index(self) -> Index:
        """The search index as of the last call of `refresh_index`."""
        return self._index

    def map_folders_to_source_ids(self) -> dict[str, str]:
        return {str(source.path): source.id for source in self._sources}

    @property
    def warnings(self) -> tuple[FileWarning, ...]:
        """Warnings about files that were not read, or were read only in part."""
        return tuple(warning for part in self._parts for warning in part.notes)

    def list_folder_warnings(self, folders: Collection[str]) -> tuple[FileWarning, ...]:
        """Return the file warnings of the given folders."""
        return tuple(warning for part in self._parts if part.folder in folders for warning in part.notes)

    @property
    def limits(self) -> tuple[str, ...]:
        """Messages that describe how the search is currently degraded."""
        return tuple(
            dict.fromkeys(
                [*(message for part in self._parts for message in part.notices), *self._vector_store_failures]
            )
        )

    def close(self) -> None:
        """Close the index databases and vector stores.

        An `Index` that was already returned can still be searched.
        """
        for part in self._parts:
            part.index_db.close()
        for store in self._vector_stores:
            store.close()

    def refresh_index(self, *, scan_folders: bool | None = None) -> bool:
        """Apply changes to the search index, and return whether anything changed.

        `scan_folders` says whether to also scan the folders for changed files. By default they are scanned if
        the last scan was long enough ago. If a stored index is damaged, everything is reloaded and the result
        is True.
        """
        start = time.monotonic()
        scan_folders = start >= self._next_scan_at if scan_folders is None else scan_folders
        parts_with_sources = zip(self._parts, self._sources, strict=True)
        try:
            deltas = [
                self._collect_source_changes(part, source, scan_folders=scan_folders)
                for part, source in parts_with_sources
            ]
        except Damaged:
            return self._reload_whole_index()
        if scan_folders:
            now = time.monotonic()
            self._next_scan_at = now + max(MIN_SCAN_INTERVAL_SECONDS, _SCAN_PAUSE_FACTOR * (now - start))
        if any(deltas):
            self._index = self._apply_index_deltas([delta for delta in deltas if delta])
        return any(deltas)

    def _open_all_source_indexes(self) -> tuple[list[SourceIndexReader], list[IndexDelta]]:
        parts_with_deltas = [self._load_or_rebuild_source_index(source) for source in self._sources]
        return [part for part, _ in parts_with_deltas], [delta for _, delta in parts_with_deltas]

    def _reload_whole_index(self) -> bool:
        with pause_garbage_collection():
            self._parts, deltas = self._open_all_source_indexes()
            self._index = self._build_index_from_deltas(deltas)
        return True

    def _load_or_rebuild_source_index(self, source: Source) -> tuple[SourceIndexReader, IndexDelta]:
        location = self._options.resolve_index_location(source)
        try:
            return self._load_source_index(source, location)
        except Damaged:
            if location is None:
                raise
            location.unset_serving_index()
            return self._load_source_index(source, location)

    def _load_source_index(
        self, source: Source, location: IndexLocation | None
    ) -> tuple[SourceIndexReader, IndexDelta]:
        opened_index = self._options.open_source_index(source)
        embedder = None if self._vector_stores else self._options.get_allowed_embedder(source)
        part = SourceIndexReader(opened_index, location, str(source.path), source.commit, embedder)
        return part, part.poll_changes()

    def _collect_source_changes(
        self, part: SourceIndexReader, source: Source, *, scan_folders: bool
    ) -> IndexDelta:
        if not self._options.is_index_shared(source) or (scan_folders and not part.name):
            return self._rescan_source_folder(part, source) if scan_folders else part.poll_changes()
        # query a shared database only at the scan interval.
        return self._read_shared_index_changes(part, source) if scan_folders else IndexDelta()

    def _read_shared_index_changes(self, part: SourceIndexReader, source: Source) -> IndexDelta:
        """Return the changes that the indexing replica made to a shared index since the last call.

        While the database is unavailable, return an empty delta and put a notice in `part.notices`.
        """
        try:
            delta = part.poll_changes()
        except Damaged as error:
            if part.is_abandoned:
                return self._rescan_source_folder(part, source)
            part.notices = [f"searched as it was: {error.message}"]
            return IndexDelta()
        part.notices = []
        return delta

    def _rescan_source_folder(self, part: SourceIndexReader, source: Source) -> IndexDelta:
        if self._options.resolve_index_location(source) is None:
            sync_index_with_source(part.index_db, source.build_sync_job(self._options.redact))
            return part.poll_changes()
        memory_db = None if part.name else part.index_db
        return part.adopt_updated_index(self._options.open_source_index(source, memory_db))

    def _apply_index_deltas(self, deltas: Sequence[IndexDelta]) -> Index:
        # The first vectors arrived, and a keyword-only index cannot add them.
        if not self._has_embeddings and any(_has_nonzero_vectors(delta) for delta in deltas):
            self._reload_whole_index()
            return self._index
        index = self._index
        for delta in deltas:
            index = index.apply_file_changes(
                delta.removed_files, delta.added_chunks, self._collect_delta_vectors([delta])
            )
        return self._attach_vector_stores(index, deltas)

    def _build_index_from_deltas(self, deltas: Sequence[IndexDelta]) -> Index:
        counted_chunks = [counted_chunk for delta in deltas for counted_chunk in delta.added_chunks]
        self._has_embeddings = any(_has_nonzero_vectors(delta) for delta in deltas)
        embedder = self._options.embedder if self._has_embeddings else None
        return self._attach_vector_stores(
            Index.from_counted_chunks(
                counted_chunks, vectors=self._collect_delta_vectors(deltas), embedder=embedder
            ),
            deltas,
        )

    def _attach_vector_stores(self, index: Index, deltas: Sequence[IndexDelta]) -> Index:
        """Return the index with its semantic similarity supplied by the remote vector stores, if any are
        queried.
        """
        embedder = self._options.embedder
        if not self._vector_stores or embedder is None:
            return index
        for delta in deltas:
            self._content_ids |= {
                _get_chunk_location(added_chunk): content_id
                for (added_chunk, _), content_id in zip(delta.added_chunks, delta.added_ids, strict=True)
            }
        sections = [chunk for page in index.pages for chunk in page.chunks]
        content_ids = [
            self._content_ids[_get_chunk_location(chunk)] if chunk.role == "text" else b""
            for chunk in sections
        ]
        vector_search = VectorStoreSearch(self._vector_stores, content_ids, self._vector_store_failures)
        return index.copy_with_vector_search(vector_search, embedder)

    def _collect_delta_vectors(self, deltas: Sequence[IndexDelta]) -> Vectors | None:
        embedder = self._options.embedder
        return (
            _concatenate_delta_vectors(deltas, embedder.dimensions)
            if self._has_embeddings and embedder
            else None
        )


def _get_chunk_location(chunk: Chunk) -> _ChunkLocation:
    return chunk.meta.folder, chunk.path, chunk.start_line, chunk.end_line


def _has_nonzero_vectors(delta: IndexDelta) -> bool:
    return delta.added_vectors is not None and bool(delta.added_vectors.any())


def _concatenate_delta_vectors(deltas: Sequence[IndexDelta], dimensions: int) -> Vectors:
    import numpy as np

    empty_matrix = np.zeros((0, dimensions), np.float32)
    matrices = [
        np.zeros((len(delta.added_chunks), dimensions), np.float32)
        if delta.added_vectors is None
        else delta.added_vectors
        for delta in deltas
    ]
    return np.concatenate([empty_matrix, *matrices])


def open_library(
    folders: Iterable[Source],
    *,
    redact: RedactText,
    rules_id: str,
    cache_dir: Path | None = None,
    embedder: Embedder | None = None,
    vector_store_factory: VectorStoreFactory = lambda _source, _model: None,
    read_only: bool = False,
    can_embed: Callable[[Source], bool] = lambda _: True,
    shared_indexes: SharedIndexes | None = None,
) -> Library:
    """Open folders for search.

    `redact` must preserve the number of lines. `rules_id` identifies the redactor and its rule set; text that
    was redacted under other rules is never used.

    `cache_dir` stores indexes between runs; without it nothing is stored. `shared_indexes` is where replicas
    store the indexes of shared sources. With `read_only`, this process reads the indexes of another process,
    and builds its own only if none exists.

    `embedder` is the model for dense search; without it search is lexical. `can_embed` says which sources'
    text the model may receive. `vector_store_factory` returns the remote vector store that mirrors a source.
    """
    options = IndexOptions(
        redact, rules_id, cache_dir, embedder, vector_store_factory, read_only, can_embed, shared_indexes
    )
    return Library(tuple(folders), options)
