"""Counts log lines by any fields, like `sort | uniq -c`, and reports each group's time range, trend and
durations.

The field `message` groups similar lines. Numbers and ids are masked, but the status code is not.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from statistics import median

from interlock.core.clock import format_time
from interlock.core.text.wording import format_count, join_number_series, truncate_words_with_ellipsis
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.counts import BUCKET_SECONDS, format_line_count, parse_duration_ms
from interlock.tools.sources.logs.multiline import EXCEPTION_LINE_PATTERN
from interlock.tools.sources.logs.patterns.events import merge_multiline_events
from interlock.tools.sources.logs.patterns.fingerprint import Fingerprints
from interlock.tools.sources.logs.records import (
    HTTP_REQUEST_PATTERN,
    LOGFMT_PAIR_PATTERN,
    LogRecord,
    parse_log_records,
)

MESSAGE_KEY = "message"
MAX_GROUPS = 60
_MAX_BUCKETS, _MAX_PODS, _MAX_EXAMPLE_LENGTH, _MAX_VALUE_LENGTH = 14, 4, 260, 120
_MIN_LINES_FOR_TREND = 4
_START_UP_PERIOD = timedelta(minutes=1)
_MEANINGFUL_FIELDS = (
    *("msg", "message", "event", "method", "path", "route", "error", "err", "reason", "outcome", "result"),
    *("action", "state", "upstream", "target", "dependency", "queue"),
)
"""Fields that distinguish one kind of line from another.

Other fields, such as a customer or an amount, vary within one kind.
"""
_PROBLEM_LEVELS = ("warn", "error", "critical")


@dataclass(frozen=True)
class _Timeline:
    """Time buckets of equal length, from the first line to the end of the window."""

    first_bucket: int
    bucket_seconds: int
    bucket_count: int
    exact_start: datetime | None

    def format_bucket_count(self, index: int, count: int) -> str:
        start_seconds = (self.first_bucket + index) * self.bucket_seconds
        if self.exact_start and start_seconds <= self.exact_start.timestamp():
            return f"{count}+" if count else "?"
        return str(count)

    def split_records_into_buckets(self, records: Sequence[LogRecord]) -> list[list[LogRecord]]:
        buckets: list[list[LogRecord]] = [[] for _ in range(self.bucket_count)]
        for record in records:
            if record.line.at:
                index = int(record.line.at.timestamp()) // self.bucket_seconds - self.first_bucket
                buckets[min(index, self.bucket_count - 1)].append(record)
        return buckets

    def describe_time_buckets(self) -> str:
        starts = (
            datetime.fromtimestamp((self.first_bucket + index) * self.bucket_seconds, UTC)
            for index in range(self.bucket_count)
        )
        time_format = "%H:%M" if self.bucket_seconds % 60 == 0 else "%H:%M:%S"
        time_format = time_format if self.bucket_seconds * self.bucket_count <= 86_400 else "%m-%d %H:%M"
        return f"trends have one value for each {self.bucket_seconds} s from: {' '.join(f'{start:{time_format}}' for start in starts)}"


def describe_log_groups(
    redacted_lines: Sequence[LogLine],
    keys: Sequence[str],
    end: datetime,
    limit: int,
    exact_start: datetime | None = None,
) -> tuple[list[str], int]:
    """Group lines by `keys`. Return the statements to show, and the number of omitted groups.

    There is one statement per shown group, for at most `limit` or `MAX_GROUPS` groups. A statement about the
    time buckets may precede them, and statements about keys that no line has follow. Up to `exact_start`,
    lines may be missing.
    """
    redacted_lines = [
        replace(line, message=line.text, fields={}) if line.fields else line for line in redacted_lines
    ]
    records = list(
        parse_log_records(merge_stack_trace_lines(redacted_lines) if MESSAGE_KEY in keys else redacted_lines)
    )
    fingerprints = Fingerprints()
    groups: dict[tuple[str, ...], list[LogRecord]] = defaultdict(list)
    for record in records:
        values = (
            _build_message_pattern(record, fingerprints) if key == MESSAGE_KEY else record.get_field(key)
            for key in keys
        )
        groups[tuple(values)].append(record)
    timeline = None if "minute" in keys else _build_timeline(records, end, exact_start)
    totals = Counter[str]()
    pods: dict[str, dict[str, None]] = defaultdict(dict)
    for group, members in groups.items():
        totals[group[0]] += len(members)
        for record in members if MESSAGE_KEY in keys else ():
            pods[record.get_field("workload")][record.line.host] = None
    known_keys = {key for group in groups for key, value in zip(keys, group, strict=True) if value} - {
        MESSAGE_KEY
    }
    selected = _select_groups_to_show(groups, min(limit, MAX_GROUPS), keys)
    statements = [timeline.describe_time_buckets()] if timeline else []
    for group in selected:
        members = groups[group]
        count_text = format_line_count(len(members), is_exact=not exact_start)
        total = totals[group[0]] if len(keys) > 1 else len(records)
        if MESSAGE_KEY not in keys and not exact_start and len(members) < total:
            whole = f"lines of this {keys[0]}" if len(keys) > 1 else "matching lines"
            count_text = f"{len(members)} of {total} {whole}"
        label = " ".join(
            f"{key}={truncate_words_with_ellipsis(value, _MAX_VALUE_LENGTH) or '-'}"
            for key, value in zip(keys, group, strict=True)
            if key in known_keys
        )
        details = [
            count_text,
            *_describe_time_range_and_trend(members, timeline),
        ]
        if MESSAGE_KEY in keys:
            details += _describe_line_counts_by_pod(members, list(pods[members[0].get_field("workload")]))
            details.append(f"newest: {_format_example_line(members[-1])}")
        statements.append(f"{label}: {'; '.join(details)}" if label else "; ".join(details))
    return [*statements, *_describe_absent_fields(records, keys)], len(groups) - len(selected)


def merge_stack_trace_lines(lines: Sequence[LogLine]) -> list[LogLine]:
    """Merge each stack trace into one line and return all lines in time order.

    Structured lines are already complete.
    """
    structured_lines = [line for line in lines if line.message.startswith("{")]
    plain_lines = merge_multiline_events(line for line in lines if not line.message.startswith("{"))
    return sorted([*structured_lines, *plain_lines], key=lambda line: line.at.timestamp() if line.at else 0)


def _build_message_pattern(record: LogRecord, fingerprints: Fingerprints) -> str:
    free_text = (
        "" if HTTP_REQUEST_PATTERN.search(record.message) else LOGFMT_PAIR_PATTERN.sub("", record.message)
    )
    values = (record.fields.get(name, "").partition("?")[0] for name in _MEANINGFUL_FIELDS)
    pattern = fingerprints.fingerprint_text(" ".join([free_text, *values]))
    return f"{record.line.level} {record.get_field('status')} {pattern}"


def _select_groups_to_show(
    groups: dict[tuple[str, ...], list[LogRecord]], limit: int, keys: Sequence[str]
) -> list[tuple[str, ...]]:
    """Return the groups to show, alternating between the values of the first key.

    When grouping by message, problems rank first, then messages that began late, then frequent messages.
    Start-up lines rank last.
    """

    def rank_group(group: tuple[str, ...]) -> tuple[bool, bool, bool, int]:
        records = groups[group]
        if MESSAGE_KEY not in keys:
            return False, False, False, -len(records)
        first_record = records[0]
        is_error = first_record.line.level in ("error", "critical") or bool(
            EXCEPTION_LINE_PATTERN.match(first_record.message)
        )
        is_start_up = not is_error and not is_after_start_up(records[-1].line)
        is_problem = is_error or first_record.line.level in _PROBLEM_LEVELS
        return is_start_up, not is_problem, not is_after_start_up(first_record.line), -len(records)

    def is_after_start_up(line: LogLine) -> bool:
        return bool(line.at and line.at - first_time_by_host[line.host] > _START_UP_PERIOD)

    first_time_by_host: dict[str, datetime] = {}
    for line in (record.line for records in groups.values() for record in records):
        if line.at:
            first_time_by_host[line.host] = min(line.at, first_time_by_host.get(line.host, line.at))
    group_counts, ranks = Counter[str](), {}
    for group in sorted(groups, key=rank_group):
        first_key_value = group[0] if len(keys) > 1 else ""
        ranks[group] = group_counts[first_key_value]
        group_counts[first_key_value] += 1
    selected = set(sorted(ranks, key=ranks.__getitem__)[:limit])
    if "minute" in keys:
        return sorted(selected)
    ordered_groups = [group for group in (groups if MESSAGE_KEY in keys else ranks) if group in selected]
    return sorted(ordered_groups, key=lambda group: group[0]) if len(keys) > 1 else ordered_groups


def _build_timeline(
    records: Sequence[LogRecord], end: datetime, exact_start: datetime | None
) -> _Timeline | None:
    times = [int(record.line.at.timestamp()) for record in records if record.line.at]
    if not times:
        return None
    first, last = min(times), max(*times, int(end.timestamp()) - 1)
    bucket_seconds = next(
        (
            candidate_seconds
            for candidate_seconds in BUCKET_SECONDS
            if (last - first) / candidate_seconds < _MAX_BUCKETS
        ),
        (last - first) // _MAX_BUCKETS + 1,
    )
    return _Timeline(
        first // bucket_seconds,
        bucket_seconds,
        last // bucket_seconds - first // bucket_seconds + 1,
        exact_start,
    )


def _describe_time_range_and_trend(records: Sequence[LogRecord], timeline: _Timeline | None) -> Iterator[str]:
    times = [record.line.at for record in records if record.line.at]
    if times and timeline:
        first, last = format_time(min(times)), format_time(max(times))
        yield first if first == last else f"{first} to {last.removeprefix(first[:11])}"
    buckets = (
        timeline.split_records_into_buckets(records)
        if timeline and len(records) >= _MIN_LINES_FOR_TREND
        else []
    )
    if timeline and buckets:
        counts = (timeline.format_bucket_count(index, len(bucket)) for index, bucket in enumerate(buckets))
        yield f"trend {join_number_series(counts)}"
    if durations := _list_durations(records):
        medians = [
            median(bucket_durations) if (bucket_durations := _list_durations(bucket)) else None
            for bucket in buckets
        ]
        median_trend = join_number_series(
            "-" if bucket_median is None else f"{bucket_median:.0f}" for bucket_median in medians
        )
        yield f"median ms {median_trend or f'{median(durations):.0f}'}, longest {max(durations):.0f} ms"


def _list_durations(records: Sequence[LogRecord]) -> list[float]:
    return [duration for record in records if (duration := parse_duration_ms(record.text)) is not None]


def _describe_line_counts_by_pod(records: Sequence[LogRecord], workload_pods: Sequence[str]) -> list[str]:
    """Describe the number of lines per pod if the workload has several pods.

    Pods without such a line are included. With more than `_MAX_PODS` pods, name only the busiest one and
    count those that have lines.
    """
    counts = Counter(record.line.host for record in records)
    if len(workload_pods) < 2:
        return []
    if len(workload_pods) > _MAX_PODS:
        busiest, count = counts.most_common(1)[0]
        return [f"on {len(counts)} of {format_count(len(workload_pods), 'pod')}, most on {busiest} ({count})"]
    return ["by pod " + ", ".join(f"{pod} {counts[pod]}" for pod in sorted(workload_pods))]


def _format_example_line(record: LogRecord) -> str:
    level = f"{record.line.level.upper()} " if record.line.level in _PROBLEM_LEVELS else ""
    return level + truncate_words_with_ellipsis(
        " ".join(record.text.split()).removeprefix(level), _MAX_EXAMPLE_LENGTH
    )


def _describe_absent_fields(records: Sequence[LogRecord], keys: Sequence[str]) -> Iterator[str]:
    for key in keys:
        if records and key != MESSAGE_KEY and not any(record.get_field(key) for record in records):
            names = Counter(name for record in records for name in record.fields).most_common(30)
            yield f"no line has the field {key}; their fields are: {', '.join(name for name, _ in names) or 'none'}"
