"""Remembers the schema from which a database was upgraded, until the operator dismisses the upgrade notes."""

from __future__ import annotations

from sqlalchemy import Connection, delete, insert, select

from interlock.core.store.tables import HEAD_REVISION, noted

_NAME = "upgraded-from"


def read_earlier_revision(connection: Connection) -> str:
    """Return the current revision if no upgrade is recorded."""
    revision = connection.execute(select(noted.c.value).where(noted.c.name == _NAME)).scalar()
    return str(revision or HEAD_REVISION)


def record_earlier_revision(connection: Connection, revision: str) -> None:
    """Keep the oldest revision, so that a second upgrade hides no unread note."""
    if revision < read_earlier_revision(connection):
        forget_earlier_revision(connection)
        connection.execute(insert(noted).values(name=_NAME, value=revision))


def forget_earlier_revision(connection: Connection) -> None:
    connection.execute(delete(noted).where(noted.c.name == _NAME))
