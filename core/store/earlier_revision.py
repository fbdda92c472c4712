"""Remembers which upgrade notes the operator has not dismissed.

A migration records the schema from which it began. Two releases can share a schema, so a database also keeps the version
that created it or last dismissed the notes. Releases up to 0.6.0 did not write that version.
"""

from __future__ import annotations

from sqlalchemy import Connection, delete, insert, select

from interlock import __version__
from interlock.core.store.tables import HEAD_REVISION, noted

_NAME = "upgraded-from"
_VERSION_NAME = "notes-read-until"


def read_earlier_revision(connection: Connection) -> str:
    """Return the current revision if no upgrade is recorded."""
    revision = connection.execute(select(noted.c.value).where(noted.c.name == _NAME)).scalar()
    return str(revision or HEAD_REVISION)


def record_earlier_revision(connection: Connection, revision: str) -> None:
    """Keep the oldest revision, so that a second upgrade hides no unread note."""
    if revision < read_earlier_revision(connection):
        connection.execute(delete(noted).where(noted.c.name == _NAME))
        connection.execute(insert(noted).values(name=_NAME, value=revision))


def read_dismissed_version(connection: Connection) -> str:
    """Return the newest version whose notes need not be shown, or '' if none is recorded."""
    version = connection.execute(select(noted.c.value).where(noted.c.name == _VERSION_NAME)).scalar()
    return str(version or "")


def dismiss_upgrade_notes(connection: Connection) -> None:
    """Record that no note up to this version needs to be shown."""
    forget_upgrade_state(connection)
    connection.execute(insert(noted).values(name=_VERSION_NAME, value=__version__))


def forget_upgrade_state(connection: Connection) -> None:
    connection.execute(delete(noted).where(noted.c.name.in_([_NAME, _VERSION_NAME])))
