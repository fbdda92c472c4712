"""Checks the schedule of a CronJob. Kubernetes' parser differs from cron's: it knows `?`, and no Sunday as 7."""

from __future__ import annotations

import re

_MACROS = ("@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_WEEKDAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
_FIELDS = ((0, 59, ()), (0, 23, ()), (1, 31, ()), (1, 12, _MONTHS), (0, 6, _WEEKDAYS))
"""The lowest number, the highest number and the names of each field."""
_RANGE_PATTERN = re.compile(
    r"(?:[*?][^/]*|([a-z]+|[0-9]{1,9})(?:-([a-z]+|[0-9]{1,9}))?)(?:/0*[1-9][0-9]{0,9})?"
)


def is_valid_schedule(schedule: str) -> bool:
    if schedule in _MACROS or schedule.startswith(("@every ", "TZ=", "CRON_TZ=")):
        return True
    texts = schedule.lower().split()
    if len(texts) != len(_FIELDS):
        return False
    return all(
        _is_valid_range(part, *field)
        for text, field in zip(texts, _FIELDS, strict=True)
        for part in filter(None, text.split(","))
    )


def _is_valid_range(text: str, lowest: int, highest: int, names: tuple[str, ...]) -> bool:
    match = _RANGE_PATTERN.fullmatch(text)
    if not match:
        return False
    numbers = [lowest]
    for bound in filter(None, match.groups()):
        if bound in names:
            numbers.append(lowest + names.index(bound))
        elif bound.isdigit():
            numbers.append(int(bound))
        else:
            return False
    numbers.append(highest)
    return numbers == sorted(numbers)
