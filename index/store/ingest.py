"""Updates an index file from its source, and reads only the files that changed.

Guarantees: files are committed whole, in small batches, and `on_files_committed` is called only after the
commit. A deleted file is removed with all its chunks. A file with a new timestamp but the same content is not
split again.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from interlock.core.gc_pause import pause_garbage_collection
from interlock.index import folder, sources
from interlock.index.chunks import ContentKind, FileWarning, RedactText
from interlock.index.folder import SourceFile
from interlock.index.ranking import analysis
from interlock.index.source_redactor import SourceRedactor
from interlock.index.store.index_db import IndexDb
from interlock.index.store.indexed_file import IndexedFile

MAX_BATCH_FILES = 64
MAX_BATCH_SECONDS = 0.25
"""The time after which a batch is committed.

A commit waits 4 ms for the disk, and a killed writer loses at most this much work.
"""

ProgressCallback = Callable[[str, int, int], None]


def ignore_progress(_stage: str, _done: int, _total: int) -> None:
    """Do nothing. This is the default progress callback."""


@dataclass(frozen=True)
class SyncJob:
    """A source to index, with the callbacks for the run.

    `redact` must preserve the number of lines. After each commit, `on_files_committed` receives the committed
    paths, and `on_chunks_removed` receives the content ids that no longer exist.
    """

    root: Path
    redact: RedactText
    kind: ContentKind | None = None
    should_index: Callable[[str], bool] = lambda _: True
    on_progress: ProgressCallback = ignore_progress
    on_files_committed: Callable[[Sequence[str]], None] = lambda _: None
    on_chunks_removed: Callable[[Sequence[bytes]], None] = lambda _: None


@dataclass
class SyncCounts:
    """The numbers of files that a sync read, found with only a new timestamp (`touched`), removed, or found
    unchanged.
    """

    read: int = 0
    touched: int = 0
    removed: int = 0
    unchanged: int = 0


@dataclass
class _FileBatch:
    indexed_files: list[IndexedFile] = field(default_factory=list)
    touched_files: list[SourceFile] = field(default_factory=list)
    started_at: float = field(default_factory=time.monotonic)

    @property
    def is_full(self) -> bool:
        file_count = len(self.indexed_files) + len(self.touched_files)
        return file_count >= MAX_BATCH_FILES or (
            file_count > 0 and time.monotonic() - self.started_at > MAX_BATCH_SECONDS
        )


def sync_index_with_source(index_db: IndexDb, job: SyncJob) -> SyncCounts:
    """Index the files that changed since the last sync, and remove the deleted ones from the index.

    Nothing is written if nothing changed.

    Raises StoreFailed if the index cannot be written. Batches that were already committed remain stored.
    """
    with pause_garbage_collection():
        return _sync_changed_files(index_db, job)


def _sync_changed_files(index_db: IndexDb, job: SyncJob) -> SyncCounts:
    notes: list[FileWarning] = []
    stored_stamps = index_db.read_file_stamps()
    redactor = SourceRedactor(
        job.redact, job.root, folder.walk_source_files(job.root, notes, job.should_index)
    )
    source_files, refusal_warnings = sources.exclude_files_with_secret_names(
        list(redactor.iter_stamped_files()), job.redact
    )
    notes += refusal_warnings
    counts, batch = SyncCounts(), _FileBatch()
    stamps = {path: stamp for path, (stamp, _) in stored_stamps.items()}
    digests = {path: digest for path, (_, digest) in stored_stamps.items()}
    changed_files = [file for file in source_files if stamps.get(file.path) != file.change_stamp]
    counts.unchanged = len(source_files) - len(changed_files)
    prepared_files = sources.iter_prepared_files(
        job.root,
        changed_files,
        lambda file, raw: redactor.hash_file(file.path, raw) != digests.get(file.path),
    )
    for file_number, file in enumerate(prepared_files, start=counts.unchanged + 1):
        _add_file_to_batch(batch, file, digests.get(file.path, ""), job, counts, redactor=redactor)
        if batch.is_full:
            _commit_file_batch(index_db, batch, job)
            batch = _FileBatch()
        job.on_progress("reading", file_number, len(source_files))
    _commit_file_batch(index_db, batch, job)
    deleted_paths = sorted(stored_stamps.keys() - {file.path for file in source_files})
    _finalize_sync(index_db, deleted_paths, notes, job)
    counts.removed = len(deleted_paths)
    return counts


def _add_file_to_batch(
    batch: _FileBatch,
    file: SourceFile,
    stored_digest: str,
    job: SyncJob,
    counts: SyncCounts,
    *,
    redactor: SourceRedactor,
) -> None:
    raw = sources.read_supported_file(job.root, file)
    if isinstance(raw, FileWarning):
        batch.indexed_files.append(IndexedFile(file.path, file.change_stamp, "", (), (raw,)))
        counts.read += 1
        return
    digest = redactor.hash_file(file.path, raw)
    if digest == stored_digest:
        batch.touched_files.append(file)
        counts.touched += 1
        return
    chunks, notes = sources.redact_and_chunk_file(file.path, raw, job.kind, redactor)
    counted_chunks = tuple((chunk, analysis.count_chunk_terms(chunk)) for chunk in chunks)
    batch.indexed_files.append(IndexedFile(file.path, file.change_stamp, digest, counted_chunks, notes))
    counts.read += 1


def _commit_file_batch(index_db: IndexDb, batch: _FileBatch, job: SyncJob) -> None:
    if not batch.indexed_files and not batch.touched_files:
        return
    with index_db.write_transaction() as generation:
        previous_ids = [
            content_id
            for indexed_file in batch.indexed_files
            for content_id in index_db.store_file(indexed_file, generation)
        ]
        removed_ids = index_db.delete_orphaned_vectors(previous_ids)
        for file in batch.touched_files:
            index_db.update_file_stamp(file.path, file.change_stamp)
    job.on_files_committed([indexed_file.path for indexed_file in batch.indexed_files])
    if removed_ids:
        job.on_chunks_removed(removed_ids)


def _finalize_sync(
    index_db: IndexDb, deleted_paths: Sequence[str], notes: Sequence[FileWarning], job: SyncJob
) -> None:
    """Remove the deleted files from the index, and record that the whole source was read."""
    notes_json = json.dumps([[note.path, note.message] for note in notes])
    if (
        not deleted_paths
        and index_db.read_metadata("complete")
        and index_db.read_metadata("notes") == notes_json
    ):
        return
    with index_db.write_transaction():
        removed_ids = index_db.delete_orphaned_vectors(
            [content_id for path in deleted_paths for content_id in index_db.delete_file(path)]
        )
        index_db.write_metadata("notes", notes_json)
        index_db.write_metadata("complete", "yes")
    if deleted_paths:
        job.on_files_committed(deleted_paths)
        job.on_chunks_removed(removed_ids)
