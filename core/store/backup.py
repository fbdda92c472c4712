"""Backs up Interlock's database to one file and restores it, across SQLite and PostgreSQL, with the audit
chain unchanged.

A backup is gzipped JSON lines: a header with the schema, each row of each table, and a last line with the row
count and the SHA-256 of all earlier lines. It contains redacted text and names, so protect it like the
database. A restore writes only into an empty database.
"""

from __future__ import annotations

import base64
import gzip
import hashlib
import json
import os
import secrets
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from sqlalchemy import Connection, LargeBinary, Table, delete, func, insert, select, text

from interlock.core.errors import BadInput, StoreFailed
from interlock.core.store import Store
from interlock.core.store.earlier_deliveries import FIRST_TRACKING_REVISION, carry_over_deliveries
from interlock.core.store.earlier_revision import forget_upgrade_state, record_earlier_revision
from interlock.core.store.key_value import RESTORE_MARK_NAME, WRITE_PROBE_NAME
from interlock.core.store.marker_key import MARKER_KEY_NAME
from interlock.core.store.stored_secrets import mask_stored_secrets
from interlock.core.store.tables import HEAD_REVISION, attached_file, metadata, noted, typed_value

BACKUP_FORMAT = "interlock-backup-1"
OLDEST_RESTORABLE_SCHEMA = "r0007"
"""The oldest schema that can be restored.

Later migrations only add tables and nullable columns, so its rows fit every later schema.
"""
_BATCH_ROWS = 1_000
_ROOM_CHECK_BYTES = 65_536


@dataclass(frozen=True)
class BackupSummary:
    """The number of rows in all tables and the content digest of a backup that was written or restored."""

    rows: int
    sha256: str
    revision: str = HEAD_REVISION


def write_database_backup(
    store: Store, path: Path, *, make_room: Callable[[], None] = lambda: None
) -> BackupSummary:
    """Write the whole database to `path`. The file appears complete or not at all.

    `make_room` is called as the file grows. Raises BadInput if the file exists or cannot be written.
    """
    if path.exists():
        raise BadInput(f"{path} exists", hint="name a new file")
    partial_path = path.with_name(f".{path.name}.part")
    digest, row_count = hashlib.sha256(), 0
    next_check_offset = 0
    try:
        with open(os.open(partial_path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as backup_file:  # noqa: PTH123 - a mode
            with gzip.GzipFile(fileobj=backup_file, mode="wb", mtime=0) as gzip_file:
                for line in _dump_database_as_lines(store):
                    if gzip_file.tell() >= next_check_offset:
                        gzip_file.flush()
                        make_room()
                        next_check_offset = gzip_file.tell() + _ROOM_CHECK_BYTES
                    digest.update(line)
                    gzip_file.write(line)
                    row_count += 1
                row_count -= 1  # the header is not a row
                trailer = {"rows": row_count, "sha256": digest.hexdigest()}
                gzip_file.write(json.dumps(trailer).encode() + b"\n")
            backup_file.flush()
            os.fsync(backup_file.fileno())
        partial_path.rename(path)
    except OSError as error:
        raise BadInput(f"cannot write {path}: {error.strerror}") from None
    finally:
        partial_path.unlink(missing_ok=True)
    return BackupSummary(row_count, digest.hexdigest())


def measure_backup_bytes(store: Store) -> int:
    """Return the size of a backup without its last line. Nothing is written."""
    compressor = zlib.compressobj(zlib.Z_BEST_COMPRESSION)
    byte_count = sum(len(compressor.compress(line)) for line in _dump_database_as_lines(store))
    return byte_count + len(compressor.flush())


def restore_database_backup(
    store: Store, path: Path, *, before_commit: Callable[[Connection, BackupSummary], None] = lambda *_: None
) -> BackupSummary:
    """Restore a backup into an empty database, completely or not at all. `before_commit` may add rows.

    Raises BadInput if the file is damaged or has an unsupported schema, or if the database is not empty.
    """
    summary = _verify_backup_file(path)
    with store.write() as connection:
        _fill_empty_database(connection, _iter_backup_rows(path))
        mask_stored_secrets(connection)
        if summary.revision < FIRST_TRACKING_REVISION:
            carry_over_deliveries(connection)
        record_earlier_revision(connection, summary.revision)
        # This ends all sessions, because the backup lacks the later sign-outs.
        connection.execute(delete(noted).filter_by(name=RESTORE_MARK_NAME))
        connection.execute(insert(noted).values(name=RESTORE_MARK_NAME, value=secrets.token_hex(8)))
        before_commit(connection, summary)
    return summary


def copy_database(source: Store, target: Store) -> int:
    """Copy every row, also those that a backup omits, completely or not at all. Return their number.

    Raises BadInput if `target` is not empty.
    """
    with source.read(streams_rows=True) as source_connection, target.write() as target_connection:
        rows = _iter_database_rows(source_connection, metadata.sorted_tables)
        return _fill_empty_database(target_connection, rows)


def _fill_empty_database(connection: Connection, rows: Iterable[tuple[Table, Mapping[str, Any]]]) -> int:
    # Any command creates a key, and the doctor tries a write. The copied markers need the key that made them.
    connection.execute(
        delete(noted).where(noted.c.name.in_([MARKER_KEY_NAME, WRITE_PROBE_NAME, RESTORE_MARK_NAME]))
    )
    forget_upgrade_state(connection)
    for table in metadata.sorted_tables:
        if connection.execute(select(func.count()).select_from(table)).scalar():
            raise BadInput(f"the database is not empty: {table.name} has rows", hint="use a new database")
    row_count = 0
    batches: dict[Table, list[Mapping[str, Any]]] = {}
    for table, row in rows:
        row_count += 1
        batches.setdefault(table, []).append(row)
        if len(batches[table]) == _count_batch_rows(table):
            connection.execute(insert(table), batches.pop(table))
    for table, batch in batches.items():
        connection.execute(insert(table), batch)
    if connection.dialect.name == "postgresql":
        _advance_postgres_sequences(connection)
    return row_count


def _iter_database_rows(
    connection: Connection, tables: Iterable[Table]
) -> Iterator[tuple[Table, dict[str, Any]]]:
    for table in tables:
        query = select(table).order_by(*table.primary_key.columns)
        with connection.execution_options(yield_per=_count_batch_rows(table)).execute(query) as rows:
            yield from ((table, dict(row)) for row in rows.mappings())


def _count_batch_rows(table: Table) -> int:
    return 1 if table is attached_file else _BATCH_ROWS  # a file can take tens of megabytes


def _dump_database_as_lines(store: Store) -> Iterator[bytes]:
    yield _encode_json_line({"form": BACKUP_FORMAT, "schema": HEAD_REVISION})
    with store.read(streams_rows=True) as connection:
        if connection.dialect.name == "postgresql":
            # Read all tables from one snapshot, so that rows added during the backup are not included.
            connection.execute(text("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"))
        # Typed values are unredacted, and needed only for days. Files are large, and people have the originals.
        tables = [table for table in metadata.sorted_tables if table not in (typed_value, attached_file)]
        for table, row in _iter_database_rows(connection, tables):
            cells = {column: _encode_bytes_as_base64(value) for column, value in row.items()}
            yield _encode_json_line({"table": table.name, "row": cells})


def _encode_json_line(record: object) -> bytes:
    """Encode a record as one JSON line.

    Keys are not sorted, because a stored document is displayed in the order of its keys.
    """
    return json.dumps(record, separators=(",", ":")).encode() + b"\n"


def _encode_bytes_as_base64(value: object) -> object:
    return {"base64": base64.b64encode(value).decode()} if isinstance(value, bytes) else value


def _decode_binary_columns(table: Table, row: dict[str, Any]) -> dict[str, Any]:
    return {
        column: base64.b64decode(value["base64"])
        if isinstance(table.c[column].type, LargeBinary) and isinstance(value, dict)
        else value
        for column, value in row.items()
    }


def _verify_backup_file(path: Path) -> BackupSummary:
    digest, row_count, last_line = hashlib.sha256(), -1, b""
    try:
        with gzip.open(path, "rb") as lines:
            for line in lines:
                if last_line:
                    digest.update(last_line)
                    row_count += 1
                last_line = line
        header, trailer = next(iter(_iter_backup_json_records(path))), json.loads(last_line or b"{}")
    except (OSError, EOFError, ValueError, StopIteration, zlib.error) as error:
        raise BadInput(
            f"{path} is damaged, or is not a whole backup: {error}", hint="use another copy"
        ) from None
    if (
        not (isinstance(header, dict) and isinstance(trailer, dict))
        or header.get("form") != BACKUP_FORMAT
        or trailer.get("sha256") != digest.hexdigest()
        or trailer.get("rows") != row_count
    ):
        raise BadInput(f"{path} is damaged or cut off", hint="use another copy")
    if not OLDEST_RESTORABLE_SCHEMA <= str(header.get("schema")) <= HEAD_REVISION:
        raise BadInput(
            f"{path} is of schema {header.get('schema')}, this version knows {HEAD_REVISION}",
            hint="restore it with the version that wrote it, then upgrade",
        )
    return BackupSummary(row_count, digest.hexdigest(), str(header["schema"]))


def _iter_backup_rows(path: Path) -> Iterator[tuple[Table, dict[str, Any]]]:
    for record in _iter_backup_json_records(path):
        if "table" in record:
            if record["table"] not in metadata.tables:
                raise StoreFailed(f"the backup has a table that is not known: {record['table']}")
            table = metadata.tables[record["table"]]
            yield table, _decode_binary_columns(table, record["row"])


def _iter_backup_json_records(path: Path) -> Iterator[dict[str, Any]]:
    with gzip.open(path, "rb") as lines:
        for line in lines:
            yield json.loads(line)


def _advance_postgres_sequences(connection: Any) -> None:  # noqa: ANN401 - SQLAlchemy's
    """Advance each id sequence, so that new rows are numbered after the restored rows."""
    for table in metadata.sorted_tables:
        primary_key_columns = table.primary_key.columns
        if len(primary_key_columns) == 1 and table.autoincrement_column is not None:
            column_name = table.autoincrement_column.name
            connection.execute(
                text(
                    f"SELECT setval(pg_get_serial_sequence('{table.name}', '{column_name}'), "  # noqa: S608 - our own names
                    f'GREATEST((SELECT COALESCE(MAX({column_name}), 1) FROM "{table.name}"), 1))'
                )
            )
