"""Extracts named numbers from the log lines of one message group.

Examples: `duration_ms=2522`, `"rows": 0`, `in 340 ms`, `sent 43 mails`.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from statistics import median

from interlock.core.processor_turn import take_processor_turn
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.inputs.log_history import TIME_BUCKET_COUNT, LogHistory, MessageGroup

_NAMED_NUMBER_PATTERN = compile_linear(
    r"\b([A-Za-z][\w.-]{0,40})[\"']?\s?[=:]\s?[\"']?(\d{1,15}(?:\.\d{1,9})?)(ms|s)?(?:[\s,;\"')\]}]|$)"
)
_NUMBER_WITH_UNIT_PATTERN = compile_linear(r"(?:^|[\s(=:,])(\d{1,15}(?:\.\d{1,9})?) ?([a-z]{1,20})\b")
_MILLISECONDS_PER_UNIT = {
    "ms": 1.0,
    "msec": 1.0,
    "milliseconds": 1.0,
    "millis": 1.0,
    "s": 1000.0,
    "sec": 1000.0,
    "secs": 1000.0,
    "seconds": 1000.0,
}
_DURATION_NAME_PATTERN = compile_linear(
    r"(?:duration|latency|elapsed|took|response_?time|request_?time|processing_?time|(?:^|_)time|_ms$|^ms$|millis|seconds)",
    ignore_case=True,
)
_TRAILING_SECONDS_PATTERN = compile_linear(r" (\d{1,6}\.\d{3})$")
"""Matches the request duration in seconds at the end of an nginx access log line."""
_TIMESTAMP_FIELDS = frozenset(["time", "ts", "timestamp", "t"])
_MAX_LINES = 4_000


@dataclass(frozen=True)
class Series:
    """The values over time of one named number in a message group."""

    name: str
    times: tuple[datetime, ...]
    values: tuple[float, ...]
    milliseconds: float = 0.0
    """The length of one unit in milliseconds, or 0 if the number is not a duration."""

    def compute_bucket_medians(self, history: LogHistory) -> list[float]:
        """Return the median of each time bucket of the history that has enough values, oldest first."""
        buckets: list[list[float]] = [[] for _ in range(TIME_BUCKET_COUNT)]
        for at, value in zip(self.times, self.values, strict=True):
            if at >= history.begin:
                buckets[
                    min(TIME_BUCKET_COUNT - 1, int((at - history.begin) / history.span * TIME_BUCKET_COUNT))
                ].append(value)
        return [median(bucket) for bucket in buckets if len(bucket) >= 5]


def extract_number_series(message_group: MessageGroup) -> list[Series]:
    """Return a series for each named number that appears in at least half of the group's newest lines."""
    # Several checks need them, so they stay with the group.
    attributes = vars(message_group)
    if "number_series" not in attributes:
        attributes["number_series"] = _build_number_series(message_group)
    return list(attributes["number_series"])


@take_processor_turn()
def _build_number_series(message_group: MessageGroup) -> list[Series]:
    points_by_key: dict[tuple[str, float], list[tuple[datetime, float]]] = defaultdict(list)
    lines = message_group.lines[-_MAX_LINES:]
    for line in lines:
        if line.at:
            for key, value in _extract_named_numbers(line.text).items():
                points_by_key[key].append((line.at, value))
    return [
        Series(name, tuple(at for at, _ in series_points), tuple(value for _, value in series_points), unit)
        for (name, unit), series_points in points_by_key.items()
        if len(series_points) >= len(lines) / 2
    ]


def _extract_named_numbers(text: str) -> dict[tuple[str, float], float]:
    """Return the numbers in a line, keyed by name and by the length of their unit in milliseconds.

    That length is 0 if the number is not a duration. The first number for each key is used.
    """
    numbers: dict[tuple[str, float], float] = {}
    for match in _NAMED_NUMBER_PATTERN.finditer(text):
        name = match[1]
        if name.lower() not in _TIMESTAMP_FIELDS:
            unit = _MILLISECONDS_PER_UNIT.get(match[3] or "", 0.0) or _infer_milliseconds_per_unit(name)
            numbers.setdefault((name, unit), float(match[2]))
    for match in _NUMBER_WITH_UNIT_PATTERN.finditer(text):
        numbers.setdefault((match[2], _MILLISECONDS_PER_UNIT.get(match[2], 0.0)), float(match[1]))
    if trailing_seconds := _TRAILING_SECONDS_PATTERN.search(text):
        numbers.setdefault(("request time", 1000.0), float(trailing_seconds[1]))
    return numbers


@lru_cache(maxsize=1_024)
def _infer_milliseconds_per_unit(name: str) -> float:
    """Return the length in milliseconds of the unit that a field name implies, or 0 if it is not a duration.

    A duration whose name has no unit is assumed to be in seconds.
    """
    if not _DURATION_NAME_PATTERN.search(name):
        return 0.0
    return 1.0 if "ms" in name.lower() or "milli" in name.lower() else 1000.0
