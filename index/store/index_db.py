"""Reads and writes an index file, which holds files, chunks with their term counts, and vectors.

Guarantees: a change that `write_transaction` has committed is completely on disk (WAL, synchronous=FULL). A
reader sees one committed state and never waits for the writer. Text that does not match its content id is
reported as damage and is never returned.
"""

from __future__ import annotations

import json
import sqlite3
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from interlock.core.errors import StoreFailed
from interlock.index.chunks import Chunk, ChunkRole, FileWarning, PageMetadata
from interlock.index.content_ids import compute_chunk_content_ids
from interlock.index.store.indexed_file import FileStamp, IndexedFile
from interlock.index.store.schema import CREATE_TABLES_SQL, Identity

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

IN_MEMORY_PATH = ":memory:"
_BUSY_TIMEOUT_SECONDS = 10.0
_MAX_SINGLE_LOOKUPS = 500  # above this, reading all rows is faster than one query for each id
_SELECT_FILES_SQL = (
    "SELECT f.path, f.mtime, f.ctime, f.size, f.sha256, f.meta, f.notes, c.id, c.start_line, c.end_line, c.title,"
    " c.trail, c.text, c.kind, c.role, c.counts FROM files f LEFT JOIN chunks c ON c.file = f.number"
    " WHERE {} ORDER BY f.path, c.place"
)
_SELECT_CHUNK_TEXTS_SQL = (
    "SELECT c.id, f.path, c.title, c.trail, c.text FROM chunks c JOIN files f ON f.number = c.file"
    " WHERE c.id IN (?)"
)
_ROLES: dict[str, ChunkRole] = {"front": "front", "bulk": "bulk"}
_Row = tuple[str, int, int, int, str, str, str, bytes, int, int, str, str, str, str, str, str]


class Damaged(StoreFailed):
    """The file is not an index, or the index is incomplete or corrupt."""


class Session(Protocol):
    """The part of a database connection that `IndexDb` uses. Failures raise `sqlite3.Error`."""

    @property
    def in_transaction(self) -> bool:
        """Whether a transaction is open."""

    def execute(self, sql: str, values: Sequence[Any] = ..., /) -> Any:  # noqa: ANN401 - a cursor
        """Execute one SQL statement and return a cursor."""

    def executemany(self, sql: str, rows: Iterable[Sequence[Any]], /) -> object:
        """Execute an SQL statement once for each row."""

    def close(self) -> None:
        """Close the connection."""


class IndexDb:
    """An open index file. Only one thread may use it at a time."""

    def __init__(self, db: Session) -> None:
        self._db = db

    @classmethod
    def create(cls, file: Path | str, identity: Identity) -> IndexDb:
        """Create an empty index file.

        Pass `IN_MEMORY_PATH` for an index that lasts only as long as the process.

        Raises StoreFailed if the file cannot be written.
        """
        try:
            db = _connect_to_sqlite(str(file))
            db.execute("PRAGMA journal_mode = WAL")
            db.executescript(f"BEGIN IMMEDIATE; {CREATE_TABLES_SQL}")
            index_db = cls(db)
            for key, value in {**asdict(identity), "generation": "0"}.items():
                index_db.write_metadata(key, value)
            db.execute("COMMIT")
        except sqlite3.Error as error:
            raise StoreFailed(f"the index could not be written: {error}") from None
        return index_db

    @classmethod
    def open(cls, file: Path) -> IndexDb:
        """Open an existing index file.

        Raises Damaged if the file is not an index, and FileNotFoundError if it no longer exists.
        """
        if not file.exists():
            raise FileNotFoundError(file)
        try:
            index_db = cls(_connect_to_sqlite(f"{file.absolute().as_uri()}?mode=rw", uri=True))
            index_db.read_metadata("generation")
        except (sqlite3.Error, Damaged) as error:
            raise Damaged(f"{file.name} is no index: {error}") from None
        return index_db

    def close(self) -> None:
        """Close the file."""
        self._db.close()

    def read_metadata(self, key: str) -> str:
        """Return a metadata value of the whole index, or an empty string if the key is not set."""
        rows = self._fetch_rows("SELECT value FROM about WHERE key = ?", (key,))
        return str(rows[0][0]) if rows else ""

    def write_metadata(self, key: str, value: str) -> None:
        """Store a metadata value of the whole index."""
        self._db.execute(
            "INSERT INTO about VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value",
            (key, value),
        )

    @property
    def identity(self) -> Identity:
        """The source, redaction rules, code and schema version that produced the text of this index."""
        return Identity(*(self.read_metadata(key) for key in ("source", "rules", "code", "form")))

    @property
    def generation(self) -> int:
        """The number of committed changes."""
        return int(self.read_metadata("generation") or 0)

    @contextmanager
    def write_transaction(self) -> Iterator[int]:
        """Open an atomic write transaction and yield its generation, the sequence number of this change.

        The change is durable when the block ends.

        Raises StoreFailed if the change cannot be written.
        """
        try:
            self._db.execute("BEGIN IMMEDIATE")
            try:
                generation = self.generation + 1
                yield generation
                self.write_metadata("generation", str(generation))
                self._db.execute("COMMIT")
            except BaseException:
                if self._db.in_transaction:  # a full disk has already ended the transaction
                    self._db.execute("ROLLBACK")
                raise
        except sqlite3.Error as error:
            raise StoreFailed(f"the index could not be written: {error}") from error

    @contextmanager
    def open_read_snapshot(self) -> Iterator[None]:
        """Open a read transaction, so that all reads in the block see the same committed state."""
        self._db.execute("BEGIN")
        try:
            yield
        finally:
            self._db.execute("COMMIT")

    def read_file_stamps(self) -> dict[str, tuple[FileStamp, str]]:
        """Return the stamp (mtime, ctime and size) and the content hash of each file, by path."""
        rows = self._fetch_rows("SELECT path, mtime, ctime, size, sha256 FROM files")
        return {path: ((mtime, ctime, size), sha) for path, mtime, ctime, size, sha in rows}

    def read_file_generations(self) -> dict[str, int]:
        """Return the generation (the sequence number of the change) that last wrote each file, by path."""
        return dict(self._fetch_rows("SELECT path, generation FROM files"))

    def store_file(self, indexed_file: IndexedFile, generation: int) -> list[bytes]:
        """Store a file in place of its previous version, and return the previous chunk ids.

        Call this inside a transaction.
        """
        previous_ids = self.delete_file(indexed_file.path)
        meta = indexed_file.counted_chunks[0][0].meta if indexed_file.counted_chunks else PageMetadata()
        meta_json = json.dumps([meta.alerts, meta.services, meta.owner, meta.last_reviewed, meta.url])
        notes_json = json.dumps([note.message for note in indexed_file.notes])
        values = (
            indexed_file.path,
            *indexed_file.stamp,
            indexed_file.sha256,
            meta_json,
            notes_json,
            generation,
        )
        file_number = self._db.execute(
            "INSERT INTO files (path, mtime, ctime, size, sha256, meta, notes, generation)"
            " VALUES (?, ?, ?, ?, ?, ?, ?, ?) RETURNING number",
            values,
        ).fetchall()[0][0]
        ids = compute_chunk_content_ids(
            self.read_metadata("source"),
            indexed_file.path,
            [chunk for chunk, _ in indexed_file.counted_chunks],
        )
        rows = [
            (content_id, file_number, position, *_convert_chunk_to_row(chunk), json.dumps(counts))
            for position, (content_id, (chunk, counts)) in enumerate(
                zip(ids, indexed_file.counted_chunks, strict=True)
            )
        ]
        self._db.executemany(f"INSERT INTO chunks VALUES ({', '.join('?' * 11)})", rows)  # noqa: S608 - no input
        return previous_ids

    def delete_file(self, path: str) -> list[bytes]:
        """Delete a file and its chunks, and return the chunk ids.

        Call this inside a transaction. The vectors remain until `delete_orphaned_vectors` is called.
        """
        rows = self._db.execute(
            "DELETE FROM chunks WHERE file = (SELECT number FROM files WHERE path = ?) RETURNING id", (path,)
        ).fetchall()
        self._db.execute("DELETE FROM files WHERE path = ?", (path,))
        return [row[0] for row in rows]

    def delete_orphaned_vectors(self, ids: Iterable[bytes]) -> list[bytes]:
        """Delete the vectors of the given ids that no longer belong to a chunk, and return those ids.

        Call this inside a transaction.
        """
        chunk_exists_sql = "SELECT 1 FROM chunks WHERE id = ?"
        orphaned_ids = [
            content_id
            for content_id in ids
            if self._db.execute(chunk_exists_sql, (content_id,)).fetchone() is None
        ]
        self._db.executemany(
            "DELETE FROM vectors WHERE id = ?", [(content_id,) for content_id in orphaned_ids]
        )
        return orphaned_ids

    def update_file_stamp(self, path: str, stamp: FileStamp) -> None:
        """Store the new mtime, ctime and size of a file whose content is unchanged.

        Call this inside a transaction.
        """
        self._db.execute("UPDATE files SET mtime = ?, ctime = ?, size = ? WHERE path = ?", (*stamp, path))

    def iter_indexed_files(
        self, folder: str, commit: str = "", *, after_generation: int = 0
    ) -> Iterator[tuple[IndexedFile, list[bytes]]]:
        """Yield the files written after `after_generation` in path order, each with the content ids of its
        chunks.

        Raises Damaged if a row is corrupt.
        """
        return self._query_indexed_files("f.generation > ?", after_generation, folder, commit)

    def load_indexed_file(self, path: str, folder: str, commit: str = "") -> tuple[IndexedFile, list[bytes]]:
        """Load one existing file with the content ids of its chunks. Raises Damaged if a row is corrupt."""
        return next(self._query_indexed_files("f.path = ?", path, folder, commit))

    def _query_indexed_files(
        self, where_clause: str, parameter: str | int, folder: str, commit: str
    ) -> Iterator[tuple[IndexedFile, list[bytes]]]:
        source = self.read_metadata("source")
        try:
            for rows in _group_rows_by_path(
                self._db.execute(_SELECT_FILES_SQL.format(where_clause), (parameter,))
            ):
                indexed_file = _build_indexed_file_from_rows(rows, folder)
                ids = compute_chunk_content_ids(
                    source, indexed_file.path, [chunk for chunk, _ in indexed_file.counted_chunks]
                )
                if ids != [row[7] for row in rows if row[7] is not None]:
                    raise Damaged(f"the index row of {indexed_file.path} is not what was written")
                yield indexed_file, ids
        except (sqlite3.Error, ValueError, TypeError) as error:
            raise Damaged(f"the index cannot be read: {error}") from None

    def count_files_chunks_and_vectors(self) -> Mapping[str, int]:
        """Count the files, the chunks, and the vectors that belong to a chunk."""
        ((files, chunks, vectors),) = self._fetch_rows(
            "SELECT (SELECT count(*) FROM files), (SELECT count(*) FROM chunks),"
            " (SELECT count(*) FROM chunks JOIN vectors USING (id))"
        )
        return {"files": files, "chunks": chunks, "vectors": vectors}

    def read_chunk_ids(self) -> set[bytes]:
        """Return the content ids of all chunks."""
        return {row[0] for row in self._fetch_rows("SELECT id FROM chunks")}

    def count_orphaned_vectors(self) -> int:
        """Count the vectors that belong to no chunk."""
        ((count,),) = self._fetch_rows("SELECT count(*) FROM vectors WHERE id NOT IN (SELECT id FROM chunks)")
        return int(count)

    def list_unembedded_chunk_ids(self) -> list[bytes]:
        """Return the ids of the chunks that have no vector yet, in file order.

        Front matter and bulk data are excluded because they are never embedded.
        """
        rows = self._fetch_rows(
            "SELECT c.id FROM chunks c JOIN files f ON f.number = c.file LEFT JOIN vectors v ON v.id = c.id"
            " WHERE v.id IS NULL AND c.role = 'text' ORDER BY f.path, c.place"
        )
        return [row[0] for row in rows]

    def list_embedded_chunk_ids(self) -> list[bytes]:
        return [row[0] for row in self._fetch_rows("SELECT id FROM vectors")]

    def read_chunk_texts(self, ids: Sequence[bytes]) -> dict[bytes, tuple[str, str, list[str], str]]:
        """Return the path, title, heading trail and text of each given chunk that still exists, by id."""
        placeholders = ", ".join("?" * len(ids))
        rows = self._fetch_rows(_SELECT_CHUNK_TEXTS_SQL.replace("?", placeholders), ids)
        return {
            content_id: (path, title, json.loads(trail), text)
            for content_id, path, title, trail, text in rows
        }

    def filter_embedded_ids(self, ids: Sequence[bytes]) -> list[bytes]:
        """Return the given ids that have a vector."""
        if len(ids) > _MAX_SINGLE_LOOKUPS:
            embedded_ids = set(self.list_embedded_chunk_ids())
            return [content_id for content_id in ids if content_id in embedded_ids]
        return [
            content_id
            for content_id in ids
            if self._fetch_rows("SELECT 1 FROM vectors WHERE id = ?", (content_id,))
        ]

    def store_vectors(self, rows: Iterable[tuple[bytes, bytes]], generation: int) -> None:
        """Store vectors by content id. Call this inside a transaction."""
        self._db.executemany(
            "INSERT INTO vectors VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET vector = excluded.vector", rows
        )
        self.write_metadata("vectors", str(generation))

    def copy_vectors_from(self, other_index: Path | str) -> None:
        """Copy from another index file the vectors of the chunks that this index also contains.

        Raises StoreFailed if either file cannot be used.
        """
        try:
            self._db.execute("ATTACH ? AS old", (str(other_index),))
            try:
                with self.write_transaction():
                    self._db.execute(
                        "INSERT OR IGNORE INTO vectors SELECT v.* FROM old.vectors v JOIN main.chunks USING (id)"
                    )
            finally:
                self._db.execute("DETACH old")
        except sqlite3.Error as error:
            raise StoreFailed(f"the vectors of {other_index} cannot be taken over: {error}") from None

    def load_vectors(self, ids: Sequence[bytes], dimensions: int) -> Vectors:
        """Return a matrix with one row for each id.

        The row is all zeros if the id has no vector, or one whose length is not `dimensions`.
        """
        import numpy as np

        row_by_id = {content_id: index for index, content_id in enumerate(ids)}
        vectors = np.zeros((len(ids), dimensions), dtype=np.float32)
        for content_id, blob in self._iter_vector_blobs(ids):
            row_index = row_by_id.get(content_id)
            if row_index is not None and len(blob) == 4 * dimensions:
                vectors[row_index] = np.frombuffer(blob, dtype=np.float32)
        return vectors

    def _iter_vector_blobs(self, ids: Sequence[bytes]) -> Iterator[tuple[bytes, bytes]]:
        if len(ids) > _MAX_SINGLE_LOOKUPS:
            yield from self._db.execute("SELECT id, vector FROM vectors")
            return
        for content_id in ids:
            yield from self._fetch_rows("SELECT id, vector FROM vectors WHERE id = ?", (content_id,))

    def check_integrity(self) -> list[str]:
        """Run SQLite's full integrity check and return at most 20 problems that it finds."""
        try:
            rows = self._db.execute("PRAGMA integrity_check(20)").fetchall()
        except sqlite3.Error as error:
            return [str(error)]
        return [str(row[0]) for row in rows if row[0] != "ok"]

    def _fetch_rows(self, sql: str, values: Sequence[str | int | bytes] = ()) -> list[Any]:
        try:
            return list(self._db.execute(sql, values).fetchall())
        except sqlite3.Error as error:
            raise Damaged(f"the index cannot be read: {error}") from None

    def checkpoint_write_ahead_log(self) -> None:
        """Merge the write-ahead log into the file, so that the file alone holds the whole index."""
        self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)")


def _connect_to_sqlite(file: str, *, uri: bool = False) -> sqlite3.Connection:
    db = sqlite3.connect(
        file, timeout=_BUSY_TIMEOUT_SECONDS, isolation_level=None, uri=uri, check_same_thread=False
    )
    db.execute("PRAGMA synchronous = FULL")
    return db


def _convert_chunk_to_row(chunk: Chunk) -> tuple[int, int, str, str, str, str, str]:
    line_range = (chunk.start_line, chunk.end_line)
    return (*line_range, chunk.title, json.dumps(chunk.heading_path), chunk.kind, chunk.role, chunk.text)


def _group_rows_by_path(rows: Iterable[_Row]) -> Iterator[list[_Row]]:
    group: list[_Row] = []
    for row in rows:
        if group and group[0][0] != row[0]:
            yield group
            group = []
        group.append(row)
    if group:
        yield group


def _build_indexed_file_from_rows(rows: Sequence[_Row], folder: str) -> IndexedFile:
    path, mtime, ctime, size, sha, meta_json, notes_json = rows[0][:7]
    alerts, services, owner, review_date, url = json.loads(meta_json)
    file_meta = PageMetadata(folder, tuple(alerts), tuple(services), owner, review_date, url=url)
    counted_chunks = tuple(
        (_build_chunk_from_row(row, path, file_meta), json.loads(row[15]))
        for row in rows
        if row[7] is not None
    )
    return IndexedFile(
        path,
        (mtime, ctime, size),
        sha,
        counted_chunks,
        tuple(FileWarning(path, message) for message in json.loads(notes_json)),
    )


def _build_chunk_from_row(row: _Row, path: str, meta: PageMetadata) -> Chunk:
    _, start, end, title, trail, text, kind, role = row[7:15]
    return Chunk(
        path,
        start,
        end,
        title,
        tuple(json.loads(trail)),
        text,
        "iac" if kind == "iac" else "runbook",
        _ROLES.get(role, "text"),
        meta,
    )
