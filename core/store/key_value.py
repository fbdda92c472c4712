"""A key-value store for small pieces of service state.

It holds the latest value of each name, for the next poll or the next process.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime

from pydantic import JsonValue
from sqlalchemy import JSON, bindparam, select, text

from interlock.core.store import Store
from interlock.core.store.tables import noted

WRITE_PROBE_NAME = "ready"
RESTORE_MARK_NAME = "restored"
"""Each restore stores a new random value under this name."""
_UPSERT_STATEMENT = text(
    "INSERT INTO noted (name, value) VALUES (:name, :value) ON CONFLICT (name) DO UPDATE SET value = excluded.value"
).bindparams(bindparam("value", type_=JSON()))
_LOCK_ROW_STATEMENT = text(
    "INSERT INTO noted (name, value) VALUES (:name, 'null') ON CONFLICT (name) DO UPDATE SET name = excluded.name"
)


@dataclass
class LockedRow:
    """A stored value that no other process can change while the lock is held."""

    value: JsonValue


def read_stored_value(store: Store, name: str) -> JsonValue:
    """Return the value last stored under the name, or None if there is none."""
    with store.read() as connection:
        value: JsonValue = connection.execute(select(noted.c.value).where(noted.c.name == name)).scalar()
    return value


def write_stored_value(store: Store, name: str, value: JsonValue) -> None:
    """Store the value under the name, replacing the previous value.

    Several replicas may write the same name at once.
    """
    with store.write() as connection:
        connection.execute(_UPSERT_STATEMENT, {"name": name, "value": value})


def probe_writes(store: Store, now: datetime) -> None:
    """Write one row, without waiting for the end of an outage. Raises StoreFailed if the store refuses it."""
    impatient_store = Store(store.engine) if store.is_shared else store
    write_stored_value(impatient_store, WRITE_PROBE_NAME, now.isoformat())


@contextmanager
def lock_stored_value(store: Store, name: str) -> Iterator[LockedRow]:
    """Lock the row against other processes, yield it, and store its `value` on exit.

    On SQLite, every other writer also waits.
    """
    with store.write() as connection:
        connection.execute(_LOCK_ROW_STATEMENT, {"name": name})
        row = LockedRow(connection.execute(select(noted.c.value).where(noted.c.name == name)).scalar())
        yield row
        connection.execute(_UPSERT_STATEMENT, {"name": name, "value": row.value})
