"""Finds dates in any usual order and spelling, so that `16th of August` equals `2026-08-16`."""

from __future__ import annotations

import calendar
import re
from typing import NamedTuple

_MONTH_NUMBERS = {name.lower(): number for number, name in enumerate(calendar.month_abbr) if name}
_MONTH_NAMES = sorted({*calendar.month_name, *calendar.month_abbr, "Sept"} - {"", "May"})
MONTH_REGEX = rf"(?:{'|'.join(_MONTH_NAMES)}|(?-i:May|MAY))\b"
"""Matches a month's name. In lower case, `may` is a verb."""
_YEAR_REGEX = r"(?:19|20)\d\d(?!\w)(?::(?=\d))?"
_DAY_REGEX = r"\d\d?(?:st|nd|rd|th)?"
DATE_PATTERN = re.compile(
    rf"""
      (?<!\d)\d{{4}}[-/.]\d\d[-/.]\d\d(?!\d)
    | (?<![\w.])(?:19|20)\d\d-(?:0[1-9]|1[0-2])(?!\w|[.-]\d)
    | (?<![\w./-])[0-3]?\d([-/.])[0-3]?\d\1{_YEAR_REGEX}
    | (?<![\w:]){_DAY_REGEX}(?:\.?\ |\ of\ |[/-]){MONTH_REGEX}(?:(?:[.,]?\ +|[/-]){_YEAR_REGEX})?
    | \b{MONTH_REGEX}\.?\ +(?:the\ )?{_DAY_REGEX}\b(?!:\d)(?:,?\ +(?:UTC\ )?{_YEAR_REGEX})?
    | \b{MONTH_REGEX},?\ {_YEAR_REGEX}
    """,
    re.IGNORECASE | re.VERBOSE,
)
_RANGE_REGEX = r" ?(?:[-–]|and|to) ?(?:the )?"
_DAYS_BEFORE_MONTH_PATTERN = re.compile(
    rf"(?<![\w:./-])({_DAY_REGEX}){_RANGE_REGEX}(?={_DAY_REGEX} (?:of )?({MONTH_REGEX}(?:,? {_YEAR_REGEX})?))"
)
_DAYS_AFTER_MONTH_PATTERN = re.compile(
    rf"\b({MONTH_REGEX})\.? ({_DAY_REGEX})(?:[-–]|{_RANGE_REGEX}(?!\d+ [a-z]))({_DAY_REGEX})\b(?![:.]\d)"
    rf"((?:,? {_YEAR_REGEX})?)"
)
"""In `May 3 and 5 pods`, the second number is no day."""


class Date(NamedTuple):
    """A date. A year or day that the text does not give is 0."""

    year: int
    month: int
    day: int = 0

    def supports_date(self, stated: Date) -> bool:
        """Return whether this date of the evidence has the stated month and day, and no other year."""
        has_other_year = self.year and stated.year and self.year != stated.year
        return self.month == stated.month and stated.day in (0, self.day) and not has_other_year


def split_day_ranges(text: str) -> str:
    """Give both days of `15 and 16 May` or `May 15-16` their month and year."""
    text = _DAYS_BEFORE_MONTH_PATTERN.sub(r"\1 \2 , ", text)
    return _DAYS_AFTER_MONTH_PATTERN.sub(r"\1 \2\4 ; \1 \3\4", text)


def parse_date_readings(text: str) -> list[Date]:
    """Parse a match of `DATE_PATTERN`. `08/09/2026` has two readings, because either number may be the month."""
    year = int("".join(re.findall(r"\d{4}", text)) or 0)
    numbers = [int(digits) for digits in re.findall(r"\b\d\d?(?!\d)", text)]
    if month_name := re.search(MONTH_REGEX, text, re.IGNORECASE):
        return [Date(year, _MONTH_NUMBERS[month_name[0][:3].casefold()], *numbers)]
    if text[:4].isdecimal():
        return [Date(year, *numbers)]
    return [Date(year, *numbers), Date(year, *reversed(numbers))]
