"""Resolves Grafana's time ranges, such as `now-1d/d`, and the interval variables that follow from them."""

from __future__ import annotations

import calendar
import math
import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

import durationpy

from interlock.core.errors import BadInput
from interlock.tools.sources.metrics.query import MAX_RANGE_MINUTES

_UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86_400, "w": 604_800}
_UNIT_MONTHS = {"M": 1, "Q": 3, "y": 12}
_OPERATION_PATTERN = re.compile(r"([-+/])(\d{0,9})([smhdwMQy])")
_COMPACT_DATE_LENGTH = len("20260302")


@dataclass(frozen=True)
class TimeRange:
    """A range of time in UTC."""

    start: datetime
    end: datetime

    @property
    def seconds(self) -> int:
        return math.ceil((self.end - self.start).total_seconds())

    def build_variables(self, step: int, scrape_seconds: int) -> dict[str, str]:
        """Return Grafana's global variables for a query with this step."""
        rate_seconds = max(step + scrape_seconds, 4 * scrape_seconds)
        return {
            "__interval": f"{step}s",
            "__auto": f"{step}s",
            "__interval_ms": str(step * 1000),
            "__rate_interval": f"{rate_seconds}s",
            "__rate_interval_ms": str(rate_seconds * 1000),
            "__range": f"{self.seconds}s",
            "__range_s": str(self.seconds),
            "__range_ms": str(self.seconds * 1000),
            "__from": str(int(self.start.timestamp() * 1000)),
            "__to": str(int(self.end.timestamp() * 1000)),
        }


def find_time_zone(name: str) -> tzinfo | None:
    """Return the named zone, or None for `browser` and unknown names."""
    if name.lower() == "utc":
        return UTC
    try:
        return ZoneInfo(name)
    except ZoneInfoNotFoundError, ValueError, OSError:
        return None


def parse_interval_seconds(text: str) -> int:
    """Parse a minimum interval such as `>2m`. Return 0 if there is none."""
    try:
        return max(int(durationpy.from_str(text.strip("<> ")).total_seconds()), 0)
    except durationpy.DurationError:
        return 0


def resolve_time_range(start_text: str, end_text: str, now: datetime, shift: str = "") -> TimeRange:
    """Resolve a range in the zone of `now`, and move it back by `shift`. A range never ends after `now`."""
    try:
        start = _parse_time(start_text, now, rounds_up=False)
        end = _parse_time(end_text, now, rounds_up=True)
        if shift:
            start = _apply_operations(start, f"-{shift}", rounds_up=False)
            end = _apply_operations(end, f"-{shift}", rounds_up=True)
        time_range = TimeRange(start.astimezone(UTC), min(end.astimezone(UTC), now.astimezone(UTC)))
    except ValueError, OverflowError, OSError:
        raise BadInput(
            f"cannot read the time range from {start_text[:40]!r} to {end_text[:40]!r}",
            hint="write now-6h, now-1d/d, Unix milliseconds or 2026-03-02T10:00:00Z",
        ) from None
    if not 0 < time_range.seconds <= MAX_RANGE_MINUTES * 60:
        raise BadInput(
            f"a time range must start in the past, before its end, and span at most {MAX_RANGE_MINUTES // 1440} days"
        )
    return time_range


def _parse_time(text: str, now: datetime, *, rounds_up: bool) -> datetime:
    if text.startswith("now"):
        # An unescaped plus sign in a URL arrives as a space.
        return _apply_operations(now, text.removeprefix("now").replace(" ", "+"), rounds_up=rounds_up)
    if text.isdigit() and len(text) != _COMPACT_DATE_LENGTH:
        return datetime.fromtimestamp(int(text) / 1000, now.tzinfo)
    moment = datetime.fromisoformat(text)
    return moment.replace(tzinfo=moment.tzinfo or now.tzinfo)


def _apply_operations(moment: datetime, operations: str, *, rounds_up: bool) -> datetime:
    if _OPERATION_PATTERN.sub("", operations):
        raise ValueError(operations)
    for operator, count, unit in _OPERATION_PATTERN.findall(operations):
        if operator != "/":
            moment = _add_units(moment, int(operator + (count or "1")), unit)
            continue
        moment = _round_time_down(moment, unit)
        if rounds_up:
            moment = _add_units(moment, 1, unit) - timedelta(milliseconds=1)
    return moment


def _add_units(moment: datetime, count: int, unit: str) -> datetime:
    if unit in _UNIT_MONTHS:
        year, month_index = divmod(moment.year * 12 + moment.month - 1 + count * _UNIT_MONTHS[unit], 12)
        last_day = calendar.monthrange(year, month_index + 1)[1]
        return moment.replace(year=year, month=month_index + 1, day=min(moment.day, last_day))
    span = timedelta(seconds=count * _UNIT_SECONDS[unit])
    if unit in "dw":  # calendar days keep the time of day across a clock change
        return moment + span
    return (moment.astimezone(UTC) + span).astimezone(moment.tzinfo)


def _round_time_down(moment: datetime, unit: str) -> datetime:
    midnight = moment.replace(hour=0, minute=0, second=0, microsecond=0)
    if unit in _UNIT_MONTHS:
        return midnight.replace(month=moment.month - (moment.month - 1) % _UNIT_MONTHS[unit], day=1)
    if unit == "w":
        return midnight - timedelta(days=moment.weekday())
    return moment - (moment - midnight) % timedelta(seconds=_UNIT_SECONDS[unit])
