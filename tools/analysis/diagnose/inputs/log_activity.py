"""Extracts the normal activity of a workload from its log: answered requests, and lines that report no error."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

_PROBE_PARENT = r"(?:^|[^\w/-]|//)[\w-]*|/(?:[a-z_-]*|[a-z]+\d{1,2}[a-z]*\d?)"
"""A host, a version, or a word such as `k8s`. An id, as in `/orders/7/status`, shows that it is no probe."""
PROBE_REQUEST_PATTERN = compile_linear(
    rf"kube-probe|(?:{_PROBE_PARENT})/(?:healthz?|readyz?|livez?|metrics|ping|status)\b|prometheus",
    ignore_case=True,
)
_RESPONSE_STATUS_PATTERN = compile_linear(
    r"\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) /\S*(?: HTTP/[\d.]+)?\"? (?:-> )?([1-5])\d\d\b"
    r"|\bstatus(?:_?[cC]ode)?[\"']?[=:]\s?\"?([1-5])\d\d\b"
    r"|(?: (?:-?\d+/){4}\+?\d+|\d \|) ([1-5])\d\d "
)


@dataclass(frozen=True)
class LogActivity:
    """The timestamps of a workload's log lines by type, oldest first. Probes and metric scrapes are excluded."""

    success_times: tuple[datetime, ...]
    """The times of requests that were answered with 2xx or 3xx."""
    failure_times: tuple[datetime, ...]
    """The times of requests that were answered with 5xx."""
    normal_line_times: tuple[datetime, ...]
    """The times of all lines that report no warning, error or failed request."""
    refusal_times: tuple[datetime, ...] = ()
    """The times of requests that were answered with 4xx."""


def extract_log_activity(lines: Iterable[WorkloadLogLine]) -> LogActivity:
    """Return the times of successful requests, failed requests and normal lines in a log."""
    timed_lines = [(line.at, line) for line in lines if line.at]
    blocks = LineBlocks([line.text for _, line in timed_lines])
    probe_indexes = {index for index, _ in blocks.iter_matching_lines(PROBE_REQUEST_PATTERN)}
    status_class_by_index = {
        index: match[1] or match[2] or match[3]
        for index, match in blocks.iter_matching_lines(_RESPONSE_STATUS_PATTERN)
    }
    times_by_status_class: dict[str, list[datetime]] = defaultdict(list)
    normal_line_times = []
    for index, (timestamp, line) in enumerate(timed_lines):
        if index in probe_indexes:
            continue
        status_class = status_class_by_index.get(index, "")
        times_by_status_class["2" if status_class == "3" else status_class].append(timestamp)
        if status_class != "5" and not line.warns:
            normal_line_times.append(timestamp)
    return LogActivity(
        success_times=tuple(times_by_status_class["2"]),
        failure_times=tuple(times_by_status_class["5"]),
        refusal_times=tuple(times_by_status_class["4"]),
        normal_line_times=tuple(normal_line_times),
    )
