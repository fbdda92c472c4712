"""Provides clocks, and parses and formats times.

All code that needs the current time receives a `Clock`, so that a replay can use its own time.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Protocol

_MILLISECONDS_THRESHOLD = 10**11
"""Epoch numbers above this value are milliseconds. Read as seconds, they would be later than the year 5000.
"""


class Clock(Protocol):
    """A source of the current time as a timezone-aware UTC datetime."""

    def now(self) -> datetime:
        """Return the current time in UTC."""


class SystemClock:
    """A clock that reads the system time."""

    def now(self) -> datetime:
        """Return the current system time in UTC."""
        return datetime.now(UTC)


@dataclass(frozen=True)
class FixedClock:
    """A clock that always returns the same time. Replays use it."""

    at: datetime

    def now(self) -> datetime:
        """Return the fixed time."""
        return self.at


def parse_time(text: str) -> datetime:
    """Parse an RFC 3339 timestamp into a timezone-aware UTC datetime.

    Other ISO 8601 forms are accepted too, and a time without an offset is taken as UTC. Nanoseconds are
    truncated to microseconds.

    Raises ValueError if `text` is not a timestamp or is out of range in UTC.
    """
    normalized_text = text.strip().replace("Z", "+00:00").replace("z", "+00:00")
    parsed_time = datetime.fromisoformat(normalized_text)
    try:
        return parsed_time.astimezone(UTC) if parsed_time.tzinfo else parsed_time.replace(tzinfo=UTC)
    except OverflowError:
        raise ValueError(f"{text!r} is out of range in UTC") from None


def parse_epoch_time(number: object) -> datetime:
    """Convert an epoch time in seconds or milliseconds to a UTC datetime.

    Raises ValueError if the value is not a number or is out of range.
    """
    if isinstance(number, bool) or not isinstance(number, int | float):
        raise ValueError(f"{number!r} is not an epoch time")
    try:
        return datetime.fromtimestamp(number / 1000 if abs(number) > _MILLISECONDS_THRESHOLD else number, UTC)
    except OverflowError, OSError:
        raise ValueError(f"{number!r} is out of range") from None


def format_time(at: datetime) -> str:
    """Format a time as RFC 3339 in UTC with whole seconds, as Kubernetes writes `metav1.Time`."""
    return at.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def reformat_time_as_utc(text: str) -> str:
    """Rewrite an RFC 3339 timestamp in UTC with whole seconds. Other text is returned unchanged."""
    try:
        return parse_time(text).isoformat(timespec="seconds").replace("+00:00", "Z")
    except ValueError:
        return text


def format_short_age(now: datetime, then: datetime) -> str:
    """Format the time from `then` to `now` as kubectl writes an age: `45s`, `12m`, `5h`, `3d`."""
    seconds = max(0, int((now - then).total_seconds()))
    for unit_seconds, unit in ((86400, "d"), (3600, "h"), (60, "m")):
        if seconds >= 2 * unit_seconds or (unit == "d" and seconds >= unit_seconds):
            return f"{seconds // unit_seconds}{unit}"
    return f"{seconds}s"


def format_stored_time(at: datetime) -> str:
    """Format a time for a table. The database compares times as text, so all are in UTC and of one width."""
    return at.astimezone(UTC).isoformat(timespec="microseconds")
