"""Counts the lines of a log search by time, pod or node.

The report also shows the longest gaps between lines and the durations that the lines mention.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from statistics import median
from typing import Literal

from interlock.core.clock import format_time
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_count, format_duration
from interlock.tools.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.logs.patterns.origins import count_lines_by_origin
from interlock.tools.logs.patterns.search import MAX_ANALYSED_LINES, MAX_MESSAGE_LENGTH
from interlock.tools.logs.provenance import build_counts_result
from interlock.tools.tool import Context, Result

CountBy = Literal["", "time", "pod", "node"]
BUCKET_SECONDS = (10, 30, 60, 120, 300, 600, 900, 1800, 3600, 3 * 3600, 6 * 3600, 86_400, 7 * 86_400)
_MAX_BUCKETS, _MAX_GAPS, _UNUSUAL_GAP_FACTOR = 20, 3, 5
_DURATION_PATTERN = compile_linear(
    r'(?:(?:took|duration|elapsed|latency|time)_?|\b)ms"?[=:] ?"?(?P<named>\d{1,9}(?:\.\d+)?)'
    r'|[\s="(](?P<number>\d{1,9}(?:\.\d+)?) ?(?P<unit>ms|s)(?:[^\w=]|$)',
    ignore_case=True,
)


def build_log_count_report(
    store: LogBackend, query: LogQuery, count_by: CountBy, query_description: str, context: Context
) -> Result:
    """Search the logs and return one count per time bucket, pod or node.

    At most the newest `MAX_ANALYSED_LINES` lines are counted.
    """
    query = replace(query, limit=MAX_ANALYSED_LINES, max_message_length=MAX_MESSAGE_LENGTH)
    page = store.search(query)
    end = query.end or context.clock.now()
    is_truncated = page.has_more or page.total > len(page.lines)
    if count_by == "time":
        groups = _group_lines_by_time_bucket(page.lines, None if is_truncated else query.start, end)
    else:
        groups = _group_lines_by_origin(page, count_by)
    counts = [
        *(
            f"{name}: {format_count(len(lines), 'line')}{_format_time_range(lines) if count_by != 'time' else ''}{_format_duration_statistics(lines)}"
            for name, lines in groups.items()
        ),
        *_describe_logging_gaps(page.lines, end),
    ]
    return build_counts_result(store, query, page, counts, query_description=query_description, end=end)


def _group_lines_by_time_bucket(
    lines: Sequence[LogLine], start: datetime | None, end: datetime
) -> Mapping[str, list[LogLine]]:
    """Group lines into time buckets of equal length.

    Without `start`, the buckets begin at the oldest line, because nothing is known about the time before it.
    """
    times = [line.at for line in lines if line.at]
    undated = [line for line in lines if not line.at]
    groups: dict[str, list[LogLine]] = {"without a time": undated} if undated else {}
    if not times:
        return groups
    oldest_time = min(times)
    span_seconds = (end - oldest_time).total_seconds()
    bucket_seconds = next(
        (
            candidate_seconds
            for candidate_seconds in BUCKET_SECONDS
            if span_seconds / candidate_seconds <= _MAX_BUCKETS
        ),
        int(span_seconds) // _MAX_BUCKETS,
    )
    buckets: dict[int, list[LogLine]] = defaultdict(list)
    for line in lines:
        if line.at:
            buckets[int(line.at.timestamp()) // bucket_seconds].append(line)
    first_bucket_start = datetime.fromtimestamp(min(buckets) * bucket_seconds, UTC)
    if start and start < first_bucket_start:
        groups[f"{format_time(start)} to {format_time(first_bucket_start)}"] = []
    for bucket_index in range(min(buckets), max(int(end.timestamp() - 1) // bucket_seconds, *buckets) + 1):
        bucket_start = datetime.fromtimestamp(bucket_index * bucket_seconds, UTC)
        bucket_end = min(bucket_start + timedelta(seconds=bucket_seconds), end)
        groups[f"{format_time(max(bucket_start, start or oldest_time))} to {format_time(bucket_end)}"] = (
            buckets[bucket_index]
        )
    return groups


def _group_lines_by_origin(page: LogPage, count_by: str) -> Mapping[str, list[LogLine]]:
    """Group lines by pod or node. A pod whose log was read is included even if it has no matching line."""
    groups: dict[str, list[LogLine]] = {f"pod {pod}": [] for pod in page.pods_read if count_by == "pod"}
    origins = {(line.host, line.tags) for line in page.lines}
    names = {
        origin: next(iter(count_lines_by_origin({origin: 1})[count_by]), "not stated") for origin in origins
    }
    for line in page.lines:
        groups.setdefault(f"{count_by} {names[line.host, line.tags]}", []).append(line)
    return dict(sorted(groups.items(), key=lambda group: -len(group[1])))


def _format_time_range(lines: Sequence[LogLine]) -> str:
    times = [line.at for line in lines if line.at]
    return f", {format_time(min(times))} to {format_time(max(times))}" if times else ""


def parse_duration_ms(text: str) -> float | None:
    """Return the duration that a log line mentions, in milliseconds, or None if it mentions none."""
    match = _DURATION_PATTERN.search(text)
    if match is None:
        return None
    return float(match["named"] or match["number"]) * (1000 if (match["unit"] or "").lower() == "s" else 1)


def _format_duration_statistics(lines: Sequence[LogLine]) -> str:
    durations_ms = [
        milliseconds for line in lines if (milliseconds := parse_duration_ms(line.text)) is not None
    ]
    if not durations_ms:
        return ""
    return f"; {len(durations_ms)} state a duration, median {median(durations_ms):.10g} ms, longest {max(durations_ms):.10g} ms"


def _describe_logging_gaps(lines: Sequence[LogLine], end: datetime) -> Iterator[str]:
    """Describe the longest periods without a line, if they are much longer than the median gap between these
    lines.
    """
    times = sorted({line.at.replace(microsecond=0) for line in lines if line.at})
    gaps = [(later - earlier, earlier, later) for earlier, later in pairwise([*times, end])]
    median_gap_seconds = median(length.total_seconds() for length, _, _ in gaps) if gaps else 0
    for length, earlier, later in sorted(gaps, reverse=True)[:_MAX_GAPS]:
        if length.total_seconds() > _UNUSUAL_GAP_FACTOR * median_gap_seconds:
            yield f"no line for {format_duration(length)}, {format_time(earlier)} to {format_time(later)}"
