"""Lets the chat service notice that the approvals service is down. The two share only the database."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.core.clock import format_short_age, parse_time
from interlock.core.store import Store
from interlock.core.store.key_value import read_stored_value, write_stored_value

HEARTBEAT_NAME = "approvals.heartbeat"
HEARTBEAT_SECONDS = 15
_MAX_SILENCE = timedelta(seconds=4 * HEARTBEAT_SECONDS)


def write_heartbeat(store: Store, now: datetime) -> None:
    write_stored_value(store, HEARTBEAT_NAME, now.isoformat())


def describe_absent_service(store: Store, now: datetime) -> str:
    """Return '' while a replica of the approvals service writes its heartbeat."""
    heartbeat = read_stored_value(store, HEARTBEAT_NAME)
    seen_at = parse_time(heartbeat) if isinstance(heartbeat, str) else None
    if seen_at and now - seen_at <= _MAX_SILENCE:
        return ""
    silence = f"has been silent for {format_short_age(now, seen_at)}" if seen_at else "has not started"
    return f"the approvals service is down: it {silence}. Requests wait until it is back"
