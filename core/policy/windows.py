"""Time windows in a policy: weekly between two local times, or once between two local dates.

If a clock change skips or repeats a local time, the interpretation that gives the longer window is used. An
invalid window (no day, an unknown zone, or an end before its start) is rejected on load, never skipped.
"""

from __future__ import annotations

from datetime import UTC, date, datetime, time, timedelta
from typing import Annotated, Literal, Self
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from interlock.core.strict_model import StrictModel

Day = Literal["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
_DAYS: tuple[Day, ...] = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
_ONE_DAY = timedelta(days=1)
# Outside these years, a local time may not be convertible to an instant.
_MIN_YEAR, _MAX_YEAR = 2000, 2199


def _validate_time_zone(zone: str) -> str:
    try:
        ZoneInfo(zone)
    except ZoneInfoNotFoundError, ValueError, OSError:
        raise ValueError(f"there is no time zone {zone!r}; write one such as Europe/Berlin") from None
    return zone


def _reject_unquoted_time(raw_value: object) -> object:
    if isinstance(raw_value, int):  # YAML 1.1 reads an unquoted 18:00 as a number
        raise ValueError('write a time of day in quotes: "18:00"')
    return raw_value


def _parse_local_datetime(raw_value: object, *, end_of_day: bool) -> datetime:
    """Parse a local date and time.

    A date without a time means the start of that day, or its end if `end_of_day` is set.
    """
    parsed = raw_value if isinstance(raw_value, date) else _parse_iso_date_or_datetime(raw_value)
    if not _MIN_YEAR <= parsed.year <= _MAX_YEAR:
        raise ValueError(f"{parsed.year} is not between {_MIN_YEAR} and {_MAX_YEAR}")
    if not isinstance(parsed, datetime):
        return datetime.combine(parsed, time()) + (_ONE_DAY if end_of_day else timedelta())
    if parsed.tzinfo is not None:
        raise ValueError("write a local time without an offset; the time zone is a separate key")
    return parsed


def _parse_iso_date_or_datetime(raw_value: object) -> date:
    if not isinstance(raw_value, str):
        raise ValueError("write a date, or a date and a time")
    try:
        return date.fromisoformat(raw_value)
    except ValueError:
        return datetime.fromisoformat(raw_value)


def _parse_window_start(raw_value: object) -> datetime:
    return _parse_local_datetime(raw_value, end_of_day=False)


def _parse_window_end(raw_value: object) -> datetime:
    return _parse_local_datetime(raw_value, end_of_day=True)


Zone = Annotated[str, AfterValidator(_validate_time_zone)]
Start = Annotated[str, BeforeValidator(_reject_unquoted_time), Field(pattern=r"^([01]\d|2[0-3]):[0-5]\d$")]
End = Annotated[
    str, BeforeValidator(_reject_unquoted_time), Field(pattern=r"^(([01]\d|2[0-3]):[0-5]\d|24:00)$")
]


class Weekly(StrictModel):
    """A weekly window from `start` to `end`, in local time, on each of `days`.

    An end before the start is on the next day.
    """

    days: tuple[Day, ...] = Field(min_length=1)
    start: Start
    end: End
    zone: Zone

    @model_validator(mode="after")
    def _require_distinct_start_and_end(self) -> Self:
        if self.start == self.end:
            raise ValueError('start and end are the same; a whole day is "00:00" to "24:00"')
        return self

    def find_active_window_end(self, at: datetime) -> datetime | None:
        """Return the end of the window that contains `at`, or None if no window contains it."""
        today = at.astimezone(ZoneInfo(self.zone)).date()
        nearby_days = (today - _ONE_DAY, today, today + _ONE_DAY)
        windows = [
            self._compute_window_on_day(day) for day in nearby_days if _DAYS[day.weekday()] in self.days
        ]
        return max((end for start, end in windows if start <= at < end), default=None)

    def _compute_window_on_day(self, day: date) -> tuple[datetime, datetime]:
        midnight = datetime.combine(day, time())
        start, end = (
            midnight + _parse_time_since_midnight(self.start),
            midnight + _parse_time_since_midnight(self.end),
        )
        if end < start:
            end += _ONE_DAY
        return _convert_window_to_utc(start, end, self.zone)


class Dated(StrictModel):
    """A one-time window from `since` to `until`, in local time.

    A date without a time includes that whole day.
    """

    since: Annotated[datetime, BeforeValidator(_parse_window_start)]
    until: Annotated[datetime, BeforeValidator(_parse_window_end)]
    zone: Zone

    @model_validator(mode="after")
    def _require_end_after_start(self) -> Self:
        if self.until <= self.since:
            raise ValueError("it is over before it begins")
        return self

    def find_active_window_end(self, at: datetime) -> datetime | None:
        """Return the end of this window if it contains `at`, otherwise None."""
        start, end = _convert_window_to_utc(self.since, self.until, self.zone)
        return end if start <= at < end else None


def _parse_time_since_midnight(time_of_day: str) -> timedelta:
    hours, minutes = time_of_day.split(":")
    return timedelta(hours=int(hours), minutes=int(minutes))


def _convert_window_to_utc(start: datetime, end: datetime, zone: str) -> tuple[datetime, datetime]:
    return min(_list_possible_utc_times(start, zone)), max(_list_possible_utc_times(end, zone))


def _list_possible_utc_times(local_time: datetime, zone: str) -> tuple[datetime, datetime]:
    """Return both instants that a local time can mean. They differ only around a clock change."""
    zoned_time = local_time.replace(tzinfo=ZoneInfo(zone))
    return zoned_time.replace(fold=0).astimezone(UTC), zoned_time.replace(fold=1).astimezone(UTC)
