"""Extracts the normal activity of a workload from its log: answered requests, and lines that report no error."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.tools.analysis.diagnose.inputs.probe_requests import may_be_probe, names_prober
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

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
    status_class_by_index = {
        index: match[1] or match[2] or match[3]
        for index, match in blocks.iter_matching_lines(_RESPONSE_STATUS_PATTERN)
    }
    times_by_status_class: dict[str, list[datetime]] = defaultdict(list)
    normal_line_times = []
    for index, (timestamp, line) in enumerate(timed_lines):
        status_class = status_class_by_index.get(index, "")
        # Users may share a probe's path, so only the prober's own name excuses a failure.
        is_probe = (
            names_prober(line.text) if status_class == "5" else may_be_probe(line.text, line.probe_paths)
        )
        if is_probe:
            continue
        times_by_status_class["2" if status_class == "3" else status_class].append(timestamp)
        if status_class != "5" and not line.warns:
            normal_line_times.append(timestamp)
    return LogActivity(
        success_times=tuple(times_by_status_class["2"]),
        failure_times=tuple(times_by_status_class["5"]),
        refusal_times=tuple(times_by_status_class["4"]),
        normal_line_times=tuple(normal_line_times),
    )
