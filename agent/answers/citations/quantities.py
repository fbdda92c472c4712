"""Parses numbers with units into a normal form, so that 0.5 CPU equals 500m and 5m0s equals 300 seconds.

A time of day without a date matches a timestamp by hour and minute. A quantity never matches a quantity of
another unit.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import UTC, datetime
from fractions import Fraction
from typing import NamedTuple


class Reading(NamedTuple):
    """One interpretation of a number: its unit family, and its size in the base unit of that family."""

    unit: str
    size: Fraction | str


@dataclass(frozen=True)
class Quantity:
    """A number as written, with its interpretations."""

    text: str
    readings: frozenset[Reading]


_BYTES_PER_UNIT = {
    **{
        f"{prefix}{suffix}": Fraction(1024) ** (index + 1)
        for index, prefix in enumerate("KMGTP")
        for suffix in ("i", "iB")
    },
    **{
        f"{prefix}{suffix}": Fraction(1000) ** (index + 1)
        for index, prefix in enumerate("KMGTP")
        for suffix in ("", "B")
    },
    "k": Fraction(1000),
    "B": Fraction(1),
    "byte": Fraction(1),
    "bytes": Fraction(1),
}
_SECONDS_PER_UNIT = {
    **dict.fromkeys(("ns", "nanoseconds"), Fraction(1, 10**9)),
    **dict.fromkeys(("us", "µs", "microseconds"), Fraction(1, 10**6)),
    **dict.fromkeys(("ms", "milliseconds", "millisecond"), Fraction(1, 1000)),
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), Fraction(1)),
    **dict.fromkeys(("min", "mins", "minute", "minutes"), Fraction(60)),
    **dict.fromkeys(("h", "hr", "hrs", "hour", "hours"), Fraction(3600)),
    **dict.fromkeys(("d", "day", "days"), Fraction(86400)),
    **dict.fromkeys(("w", "week", "weeks"), Fraction(604800)),
}
_CORES_PER_UNIT = {
    **dict.fromkeys(("cpu", "cpus", "core", "cores", "vcpu", "vcpus"), Fraction(1)),
    **dict.fromkeys(("millicores", "millicore", "millicpu", "m cpu", "m cpus", "m cores"), Fraction(1, 1000)),
}
_COUNT_UNITS = {"x": Fraction(1), "times": Fraction(1), "time": Fraction(1)}
_DIGITS_BY_NUMBER_WORD = {
    word: str(number)
    for number, word in enumerate(
        [
            "zero",
            "one",
            "two",
            "three",
            "four",
            "five",
            "six",
            "seven",
            "eight",
            "nine",
            "ten",
            "eleven",
            "twelve",
        ]
    )
}
_NUMBER_REGEX = r"[-+]?(?:\d{1,3}(?:,\d{3})+|\d+)(?:\.\d+)?"
_UNIT_NAMES = sorted(
    {*_BYTES_PER_UNIT, *_SECONDS_PER_UNIT, *_CORES_PER_UNIT, *_COUNT_UNITS, "%", "percent", "m"},
    key=len,
    reverse=True,
)
_UNIT_REGEX = "|".join(re.escape(unit) for unit in _UNIT_NAMES)
_NUMBER_WORD_REGEX = "|".join(word for word in _DIGITS_BY_NUMBER_WORD)
_NUMBER_WORD_PATTERN = re.compile(rf"\b(?ai:{_NUMBER_WORD_REGEX})\b")
_END_BOUNDARY_REGEX = r"(?![\w%]|[./:_\[-]\w)"

QUANTITY_PATTERN = re.compile(
    rf"""
      (?P<instant>\d{{4}}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?(?:\s?UTC|Z|[+-]\d\d:?\d\d)?)(?!\w)
    | (?P<date>\d{{4}}-\d\d-\d\d){_END_BOUNDARY_REGEX}
    | (?P<clock>(?<![\w.:-])\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)(?:Z|\s?UTC)?(?![\w:])
    | (?P<ratio>(?<![\w./-])(?:\d+\s?/\s?\d+
        |(?:\d+|\b(?:{_NUMBER_WORD_REGEX}))\ (?:out\ )?of\ (?:the\ |all\ |its\ )?(?:\d+|(?:{_NUMBER_WORD_REGEX})\b))){_END_BOUNDARY_REGEX}
    | (?P<span>(?<![\w./-])(?:\d+(?:\.\d+)?(?:ms|[dhms])){{2,}}){_END_BOUNDARY_REGEX}
    | (?P<times>(?<![\w./-])[x×]\d+){_END_BOUNDARY_REGEX}
    | (?P<plain>(?<![\w./-]){_NUMBER_REGEX})\+?(?:[\s-]?(?P<unit>{_UNIT_REGEX})(?![\w/])|(?=\b)){_END_BOUNDARY_REGEX}
    | (?P<bare>(?<![\w./-]){_NUMBER_REGEX}){_END_BOUNDARY_REGEX}
    | \b(?P<word>{_NUMBER_WORD_REGEX})\b(?:[\s-](?P<wunit>{_UNIT_REGEX})\b)?{_END_BOUNDARY_REGEX}
    """,
    re.VERBOSE | re.IGNORECASE,
)


def _build_single_reading_set(unit: str, size: Fraction | str) -> frozenset[Reading]:
    return frozenset({Reading(unit, size)})


def _parse_instant(text: str) -> str:
    timestamp = datetime.fromisoformat(re.sub(r"\s?UTC$", "Z", text).replace(",", "."))
    timestamp = (timestamp if timestamp.tzinfo else timestamp.replace(tzinfo=UTC)).astimezone(UTC)
    return timestamp.replace(microsecond=0).isoformat()


def _parse_clock_time(text: str) -> str:
    hours, _, remainder = text.partition(".")[0].partition(":")
    return f"{hours.zfill(2)}:{remainder}"


def _convert_to_base_units(number: str, unit: str) -> frozenset[Reading]:
    size = Fraction(number.replace(",", ""))
    lower_unit = unit.lower()
    if unit == "m":
        return frozenset({Reading("cpu", size / 1000), Reading("s", size * 60)})
    if lower_unit in ("%", "percent"):
        return _build_single_reading_set("%", size)
    if unit in _BYTES_PER_UNIT:
        return _build_single_reading_set("bytes", size * _BYTES_PER_UNIT[unit])
    for family, factors in (("s", _SECONDS_PER_UNIT), ("cpu", _CORES_PER_UNIT), ("count", _COUNT_UNITS)):
        if lower_unit in factors:
            return _build_single_reading_set(family, size * factors[lower_unit])
    lower_byte_units = {unit_name.lower(): factor for unit_name, factor in _BYTES_PER_UNIT.items()}
    return (
        _build_single_reading_set("bytes", size * lower_byte_units[lower_unit])
        if lower_unit in lower_byte_units
        else _build_single_reading_set("count", size)
    )


def _parse_compound_duration(text: str) -> frozenset[Reading]:
    parts = re.findall(r"(\d+(?:\.\d+)?)(ms|[dhms])", text.lower())
    seconds_per_unit = {**_SECONDS_PER_UNIT, "m": Fraction(60)}
    return _build_single_reading_set(
        "s", sum((Fraction(number) * seconds_per_unit[unit] for number, unit in parts), Fraction(0))
    )


def convert_number_words_to_digits(text: str) -> str:
    """Return the text with `3` for `three`."""
    return _NUMBER_WORD_PATTERN.sub(lambda match: _DIGITS_BY_NUMBER_WORD[match[0].lower()], text)


def _parse_ratio_quantity(text: str) -> Quantity:
    numerator, denominator = map(int, re.findall(r"\d+", convert_number_words_to_digits(text)))
    return Quantity(text, _build_single_reading_set("ratio", f"{numerator}/{denominator}"))


def parse_quantity(match: re.Match[str]) -> Quantity | None:
    """Parse a match of `QUANTITY_PATTERN` into a quantity. Return None if the text only looks like one."""
    text = match.group(0).strip()
    kind = match.lastgroup if match.lastgroup not in ("unit", "wunit") else "plain"
    try:
        if kind == "instant":
            return Quantity(text, _build_single_reading_set("instant", _parse_instant(match["instant"])))
    except ValueError:
        return None
    if kind == "clock":
        return Quantity(text, _build_single_reading_set("clock", _parse_clock_time(match["clock"])))
    if kind == "date":
        return Quantity(text, _build_single_reading_set("date", text))
    if kind == "ratio":
        return _parse_ratio_quantity(text)
    if kind == "span":
        return Quantity(text, _parse_compound_duration(text))
    number = (
        match["plain"]
        or match["bare"]
        or _DIGITS_BY_NUMBER_WORD.get((match["word"] or "").lower())
        or text.strip("xX×")
    )
    readings = _convert_to_base_units(number, match["unit"] or match["wunit"] or "")
    return Quantity(text, readings)
