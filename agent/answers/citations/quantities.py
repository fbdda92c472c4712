"""Parses numbers with units into a normal form, so that 0.5 CPU equals 500m and 5m0s equals 300 seconds.

A quantity never matches a quantity of another unit.
"""

from __future__ import annotations

import re
from fractions import Fraction
from typing import NamedTuple


class Reading(NamedTuple):
    """One interpretation of a number: its unit family, and its size in the base unit of that family."""

    unit: str
    size: Fraction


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
_COUNT_UNITS = ("x", "times", "time")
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


def convert_number_words_to_digits(text: str) -> str:
    """Return the text with `3` for `three`."""
    return _NUMBER_WORD_PATTERN.sub(lambda match: _DIGITS_BY_NUMBER_WORD[match[0].lower()], text)


def parse_readings(match: re.Match[str]) -> tuple[Reading, ...]:
    """Interpret a match of `QUANTITY_PATTERN`. A time, a date, a ratio and a number word have no reading."""
    if match["span"]:
        parts = re.findall(r"(\d+(?:\.\d+)?)(ms|[dhms])", match["span"].lower())
        factors = {**_SECONDS_PER_UNIT, "m": Fraction(60)}
        return (Reading("s", sum((Fraction(number) * factors[unit] for number, unit in parts), Fraction(0))),)
    number = match["plain"] or match["bare"] or (match["times"] or "")[1:]
    return _convert_to_base_units(Fraction(number.replace(",", "")), match["unit"] or "") if number else ()


def _convert_to_base_units(size: Fraction, unit: str) -> tuple[Reading, ...]:
    if unit == "m":
        return Reading("cpu", size / 1000), Reading("s", size * 60)
    if unit.lower() in ("%", "percent"):
        return (Reading("%", size),)
    bytes_per_unit = {name.lower(): factor for name, factor in _BYTES_PER_UNIT.items()}
    for family, factors in (("bytes", bytes_per_unit), ("s", _SECONDS_PER_UNIT), ("cpu", _CORES_PER_UNIT)):
        if unit.lower() in factors:
            return (Reading(family, size * factors[unit.lower()]),)
    return (Reading("count", size),)
