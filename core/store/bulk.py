"""Writes many rows with few statements.

The driver sends a list of parameters row by row, and waits for the interpreter after each. In a busy replica, a storm's
rows would hold their locks for a minute.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from sqlalchemy import Connection, Table, insert

_CHUNK_SIZE = 500


def iter_chunks[Item](items: Sequence[Item]) -> Iterator[Sequence[Item]]:
    """Yield parts that are small enough to be the parameters of one statement."""
    for start in range(0, len(items), _CHUNK_SIZE):
        yield items[start : start + _CHUNK_SIZE]


def insert_rows(connection: Connection, table: Table, rows: Sequence[Mapping[str, object]]) -> None:
    if len(rows) == 1:  # SQLAlchemy caches only this form.
        connection.execute(insert(table), rows)
        return
    for chunk in iter_chunks(rows):
        connection.execute(insert(table).values(list(chunk)))
