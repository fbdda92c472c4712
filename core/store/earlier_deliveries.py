"""Carries over what a database before r0030 knew about Slack's posts. A migration and a restore both need it."""

from __future__ import annotations

from sqlalchemy import Connection, text

FIRST_TRACKING_REVISION = "r0030"
_MARK_EVENTS_SQL = text(
    "UPDATE outbox SET delivered_at = at WHERE id <= (SELECT seq FROM cursor WHERE name = 'outbox:slack')"
)
_COPY_POSTS_SQL = text(
    "INSERT INTO posted (key, channel, root, message, at) "
    "SELECT turn.key, posted.channel, posted.root, posted.message, posted.at "
    "FROM turn JOIN posted ON posted.key = 'follow-up:' || turn.id "
    "WHERE turn.key LIKE 'follow:%' AND turn.key NOT IN (SELECT key FROM posted)"
)


def carry_over_deliveries(connection: Connection) -> None:
    """Events up to Slack's cursor count as delivered, and a follow-up's posts take the key of their turn."""
    connection.execute(_MARK_EVENTS_SQL)
    connection.execute(_COPY_POSTS_SQL)
