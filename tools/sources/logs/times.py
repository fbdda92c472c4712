"""Parses the time of a log line in the formats that programs write.

A timestamp is a time of day with a date before it and an optional zone after it. `_DATE_PATTERNS` lists the
date formats. A time of day without a date is ignored, because a file may cover many days. A date inside a
sentence is ignored too.
"""

from __future__ import annotations

import re
import time
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from functools import lru_cache
from zoneinfo import ZoneInfo, available_timezones

from interlock.core.evidence.gaps import report_skipped_read
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.levels import normalise_level_name

_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_MONTH_REGEX = rf"(?P<month>(?i:{'|'.join(_MONTHS)}))[a-z]{{0,6}}"
_WEEKDAY_REGEX = r"(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]{0,6},? )?"
_DATE_PATTERNS = tuple(
    re.compile(rf"(?<![\w.]){date_regex}$")
    for date_regex in (
        r"(?P<year>\d{4})[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)(?:[T_:,\t-]| {1,2}| - |, )",
        rf"{_WEEKDAY_REGEX}(?P<day>\d\d?)[-/ ]{_MONTH_REGEX}[-/ ](?P<year>\d{{4}}|\d\d)[: ]",  # access logs, Tomcat, PHP, Redis
        rf"(?P<year>\d{{4}})[-/ ]{_MONTH_REGEX}[-/ ](?P<day>\d\d?) ",  # Boost
        rf"{_WEEKDAY_REGEX}{_MONTH_REGEX} {{1,2}}(?P<day>\d\d?),?(?: (?P<year>\d{{4}}),?)? ",  # syslog, Apache, java.util.logging
        r"[IWEF](?P<year>\d{4})?(?P<month>\d\d)(?P<day>\d\d) ",  # klog, glog
        r"(?P<month>0?\d|1[0-2])/(?P<day>\d\d?)/(?P<year>\d{4}),? {1,2}",  # .NET, NestJS
        r"(?P<day>\d\d?)[-./](?P<month>\d\d?)[-./](?P<year>\d{4}),? ",
        r"(?P<year>\d\d)[-/](?P<month>\d\d)[-/](?P<day>\d\d) ",  # Spark
        r"(?P<year>\d{4}|\d\d)(?P<month>\d\d)(?P<day>\d\d)(?:[T-]| {1,2})",  # Tornado, MySQL 5
        rf"(?P<day>\d\d?) {_MONTH_REGEX} ",  # Redis 3
        r"(?P<month>\d\d)[-/](?P<day>\d\d) ",  # logcat
    )
)
_ZONE_OFFSET_HOURS = {
    **dict.fromkeys(("Z", "z", "UTC", "GMT", "WET"), 0.0),
    "WEST": 1, "BST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "SAST": 2, "MSK": 3, "IST": 5.5, "SGT": 8, "HKT": 8,
    "AWST": 8, "JST": 9, "KST": 9, "ACST": 9.5, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13, "BRT": -3,
    "EST": -5, "EDT": -4, "CST": -6, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7, "AKST": -9, "HST": -10,
}  # fmt: skip
"""Hours east of UTC for each zone abbreviation.

If this machine's zone uses the same abbreviation, such as CST in China, it means that zone.
"""
_OFFSET_REGEX = (
    r"(?<=GMT|UTC)[+-][01]?\d(?::?[0-5]\d)?(?![.:]\d)"  # only after these names is one digit an offset
    r"|[+-](?:[01]\d:?[0-5]\d|[01]\d(?![\w.:]))"
)
_TIME_OF_DAY_REGEX = (
    r"(?P<hour>\d\d?):(?P<minute>\d\d):(?P<second>\d\d)(?:[.,](?P<part>\d{1,9})|:(?P<milli>\d{3})\b)?"
    r"(?:[ \u202f]?(?P<half>[AP]M)\b)?"
    rf"(?: ?(?:GMT|UTC)?(?P<offset>{_OFFSET_REGEX})(?!\d)(?: UTC\b)?| ?(?P<zone>{'|'.join(_ZONE_OFFSET_HOURS)})\b)?"
)
_ISO_TIMESTAMP_PATTERN = re.compile(
    rf"\[?(?P<year>\d{{4}})-(?P<month>\d\d)-(?P<day>\d\d)[T ]{_TIME_OF_DAY_REGEX}(?:\]|(?=\s|$))"
)
_ZONE_NAME_PATTERN = re.compile(r" ([A-Z][\w+-]{1,14}+(?:(?:/[\w+-]{1,30}+){1,2}|(?=\]| \[\d)))")
"""Matches a word after a time that may name a zone: one with a slash, or before a bracket."""
_MINUTE_TIMESTAMP_PATTERN = re.compile(r"[\w\[,./ -]{5,18}[ T_]\d\d?:\d\d(?=[\]\s]|[AP]M\b)")
"""Matches a date and a time without seconds at the start of a line."""
_CLOCK_PATTERN = re.compile(r":\d\d:\d\d(?!:\d\d\b)")
_TIME_AND_YEAR_PATTERN = re.compile(rf"{_TIME_OF_DAY_REGEX}(?: (?P<late>(?:19|20)\d\d)\b)?")
_EPOCH_PATTERN = re.compile(
    r"(?:\[|type=\w+ msg=audit\()?(1\d{9}(?:\d{3})?(?:\.\d{1,9})?|1\.\d{6,18}e\+09)[\s\]:,]"
)
_TIME_FIELD_PATTERN = compile_linear(
    r'(?:^|\s)(?:(?i:time|ts|timestamp|date|datetime)|t)=(?:"[^"]{8,40}"|\S{8,40})'
)
_MAX_SCANNED_LENGTH, _MAX_DATE_LENGTH, _MAX_HEADER_WORDS = 200, 36, 3
_DAY = timedelta(days=1)


@dataclass(frozen=True)
class TimeDefaults:
    """Defaults for completing a partial timestamp.

    A timestamp without a year gets the latest year that puts it less than a day after `latest_time`, which
    defaults to now. With `is_local`, a timestamp without a zone is in this machine's zone; otherwise it is in
    UTC.
    """

    latest_time: datetime | None = None
    is_local: bool = False


UTC_DEFAULTS = TimeDefaults()


def find_line_timestamp(text: str, time_defaults: TimeDefaults = UTC_DEFAULTS) -> tuple[datetime | None, int]:
    """Return the time of a line (None if it has none), and the offset after a leading ISO timestamp.

    The offset is 0 for other formats.
    """
    if (iso_match := _ISO_TIMESTAMP_PATTERN.match(text)) and (
        timestamp := _parse_iso_timestamp(iso_match, time_defaults)
    ):
        return timestamp, iso_match.end()
    if epoch_match := _EPOCH_PATTERN.match(text):
        return parse_timestamp_value(float(epoch_match[1])), 0
    timestamp = _find_timestamp_in_header(text, time_defaults)
    if timestamp is None and (minute_match := _MINUTE_TIMESTAMP_PATTERN.match(text)):
        timestamp = _find_timestamp_in_header(
            f"{minute_match[0]}:00{text[minute_match.end() : _MAX_SCANNED_LENGTH]}", time_defaults
        )
    if timestamp is None and "=" in text and (field_match := _TIME_FIELD_PATTERN.search(text)):
        timestamp = parse_timestamp_value(field_match[0].partition("=")[2].strip('"'), time_defaults)
    return timestamp, 0


def parse_timestamp_value(value: object, time_defaults: TimeDefaults = UTC_DEFAULTS) -> datetime | None:
    """Parse a field value as a time, or return None.

    The value may be text, or seconds, milliseconds, microseconds or nanoseconds since 1970.
    """
    try:
        if isinstance(value, str):
            if value.endswith("Z") and value[:4].isdigit() and value[4:5] in ("-", "0", "1"):
                return datetime.fromisoformat(value)
            if not value.replace(".", "", 1).isdigit():
                return find_line_timestamp(value, time_defaults)[0]
            value = float(value)
        if isinstance(value, bool) or not isinstance(value, int | float) or not 1e8 < value < 1e20:
            return None
        units_per_second = _infer_units_per_second(value)
        return datetime.fromtimestamp(value / units_per_second, UTC)
    except ValueError, OverflowError, OSError:
        return _find_timestamp_in_header(value, time_defaults) if isinstance(value, str) else None


def _infer_units_per_second(epoch_time: float) -> int:
    """Infer from its size whether a Unix time counts seconds, milliseconds, microseconds or nanoseconds."""
    if epoch_time < 1e11:
        return 1
    if epoch_time < 1e14:
        return 10**3
    if epoch_time < 1e17:
        return 10**6
    return 10**9


def _parse_iso_timestamp(iso_match: re.Match[str], time_defaults: TimeDefaults) -> datetime | None:
    """Convert a matched ISO timestamp to UTC.

    Common forms use `fromisoformat`, which is several times faster than `_build_utc_datetime`.
    """
    if iso_match["zone"] in (None, "Z") and not iso_match["half"] and not _find_named_zone(iso_match):
        with suppress(ValueError, OverflowError, OSError):
            timestamp = datetime.fromisoformat(iso_match[0].strip("[]"))
            return (
                timestamp if timestamp.tzinfo or time_defaults.is_local else timestamp.replace(tzinfo=UTC)
            ).astimezone(UTC)
    return _build_utc_datetime(
        iso_match, iso_match["year"], iso_match["month"], iso_match["day"], time_defaults
    )


def _find_timestamp_in_header(text: str, time_defaults: TimeDefaults) -> datetime | None:
    for clock_match in _CLOCK_PATTERN.finditer(text, 0, _MAX_SCANNED_LENGTH):
        start = clock_match.start() - (2 if text[max(clock_match.start() - 2, 0)].isdigit() else 1)
        time_match = _TIME_AND_YEAR_PATTERN.match(text, start) if start > 0 else None
        date_parts = _parse_trailing_date(text[:start]) if time_match else None
        if time_match and date_parts:
            year, month, day, in_header = date_parts
            timestamp = _build_utc_datetime(time_match, year or time_match["late"], month, day, time_defaults)
            if timestamp and in_header:
                return timestamp
    return None


@lru_cache(maxsize=4_096)
def _parse_trailing_date(text: str) -> tuple[str, str, str, bool] | None:
    """Return the year, month and day at the end of a text, and whether a log header precedes them.

    The last value is False for a date inside a sentence. The year is '' if the date has none. Return None if
    the text does not end in a date.
    """
    start = max(0, len(text) - _MAX_DATE_LENGTH)
    date_match = next(filter(None, (pattern.search(text, start) for pattern in _DATE_PATTERNS)), None)
    if date_match is None:
        return None
    return (
        date_match.groupdict().get("year") or "",
        date_match["month"],
        date_match["day"],
        _is_log_header_text(text[: date_match.start()]),
    )


def _is_log_header_text(preceding_text: str) -> bool:
    if preceding_text.endswith(("=", '="')) or preceding_text.startswith(("\t", "  ")):
        return False  # `_TIME_FIELD_PATTERN` handles the keys that hold the time of the line
    if (
        preceding_text.rstrip().endswith(("[", "|", "<", ">", "]"))
        or preceding_text.endswith("\t")
        or preceding_text == "# Time: "
    ):
        return True  # the last form is from MySQL's slow query log
    words = preceding_text.split()
    is_prose = any(
        word.rstrip(":").isalpha() and not word.isupper() and not normalise_level_name(word.rstrip(":"))
        for word in words[-1:]
    )
    is_protocol = preceding_text in ("http ", "https ", "h2 ", "ws ", "wss ")  # from a load balancer log
    return is_protocol or preceding_text.endswith(" - ") or (len(words) <= _MAX_HEADER_WORDS and not is_prose)


def _build_utc_datetime(
    time_match: re.Match[str], year: str | None, month: str, day: str, time_defaults: TimeDefaults
) -> datetime | None:
    hour, minute, second, fraction, milliseconds, am_pm, offset, zone_name = time_match.group(
        "hour", "minute", "second", "part", "milli", "half", "offset", "zone"
    )
    hours = int(hour) % 12 + (12 if am_pm == "PM" else 0) if am_pm else int(hour)
    microseconds = int((fraction or milliseconds or "0")[:6].ljust(6, "0"))
    month_number = int(month) if month.isdecimal() else _MONTHS.index(month.lower()) + 1
    zone = _find_named_zone(time_match) or _resolve_time_zone(
        offset, zone_name, is_local=time_defaults.is_local
    )
    latest_time = None if year else time_defaults.latest_time or datetime.now(UTC)
    # Without a year, use the most recent such date. A 29 February may be four years back.
    candidate_years = (
        range(latest_time.year + 1, latest_time.year - 5, -1)
        if latest_time
        else [_expand_two_digit_year(year or "")]
    )
    for candidate_year in candidate_years:
        try:
            timestamp = datetime(
                candidate_year, month_number, int(day), hours, int(minute), int(second), microseconds, zone
            ).astimezone(UTC)
        except ValueError, OverflowError, OSError:
            continue
        if latest_time is None or timestamp - latest_time < _DAY:
            return timestamp
    return None


def _find_named_zone(time_match: re.Match[str]) -> tzinfo | None:
    """Return the zone that the word after the time names. Report one that stands as a zone but is unknown."""
    name_match = _ZONE_NAME_PATTERN.match(time_match.string, time_match.end())
    if name_match is None or time_match["offset"] or time_match["zone"] or time_match[0].endswith("]"):
        return None
    name = name_match[1]
    area, slash, _ = name.partition("/")
    if normalise_level_name(area):
        return None
    names, areas = _list_zone_names_and_areas()
    if name in names:
        return ZoneInfo(name)
    is_in_brackets = time_match.string.startswith("]", name_match.end())
    if area in areas or (is_in_brackets if slash else name.endswith("T")):
        report_skipped_read("logs", f"the unknown time zone {name} (times in it can be wrong by hours)")
    return None


@lru_cache(maxsize=1)
def _list_zone_names_and_areas() -> tuple[set[str], set[str]]:
    names = available_timezones()
    return names, {name.partition("/")[0] for name in names if "/" in name}


def _expand_two_digit_year(digits: str) -> int:
    return int(digits) + (2000 if len(digits) == 2 else 0)


def _resolve_time_zone(offset: str | None, zone_name: str | None, *, is_local: bool) -> tzinfo | None:
    """Return the time zone for an offset or an abbreviation. None means this machine's zone."""
    if offset:
        digits = offset[1:].replace(":", "")
        minutes = int(digits[:-2]) * 60 + int(digits[-2:]) if len(digits) > 2 else int(digits) * 60
        return timezone(timedelta(minutes=-minutes if offset[0] == "-" else minutes))
    if zone_name and not _ZONE_OFFSET_HOURS[zone_name]:
        return UTC
    if zone_name:
        return (
            None
            if is_local and zone_name in time.tzname
            else timezone(timedelta(hours=_ZONE_OFFSET_HOURS[zone_name]))
        )
    return None if is_local else UTC
