"""Measures a symptom through the read tools. Missing data is an error, never a healthy value."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from math import isfinite

from pydantic import JsonValue

from interlock.agent.investigation.calls import ToolCaller
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import format_time, parse_time
from interlock.core.errors import BadInput, NotFound, UnknownName, Unreachable
from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.sources.metrics.report import MetricReport
from interlock.tools.sources.metrics.units import Unit, format_metric_value
from interlock.tools.sources.shared.digest import ServerReport

_LOG_WINDOWS_SECONDS = (60, 180, 600)
MIN_TELLING_FAILURES = 5
"""A window that should hold five failures holds none by chance in fewer than one of a hundred checks."""
_MAX_LOG_LINES = 500
_MAX_LOG_PAGES = 10


@dataclass(frozen=True)
class Reading:
    """A value and its evidence. `is_sparse` means that so few lines show the symptom that it could pause."""

    value: float
    evidence: Evidence
    is_sparse: bool = False
    attempt_count: int = 0


def measure_baseline(probe: SymptomProbe, cluster: str, call_tool: ToolCaller) -> MeasuredSymptom:
    """Measure a symptom before its fix, over the shortest window that shows it clearly.

    Raises BadInput if the value is healthy already, and NotFound if there is no data.
    """
    windows = _LOG_WINDOWS_SECONDS if probe.among else _LOG_WINDOWS_SECONDS[:1]
    symptom = None
    reading = None
    for window_seconds in windows:
        try:
            reading = read_probe(probe, cluster, window_seconds, call_tool)
        except NotFound:
            if window_seconds == windows[-1]:
                raise
            continue
        if probe.compute_excess(reading.value):
            baseline = SymptomSample(at=reading.evidence.taken_at, value=reading.value)
            symptom = MeasuredSymptom(
                probe=probe,
                cluster=cluster,
                window_seconds=window_seconds,
                baseline=baseline,
                attempts_per_minute=reading.attempt_count * 60 / window_seconds,
            )
        if not reading.is_sparse:
            break
    if symptom is None:
        assert reading
        raise BadInput(
            f"this does not show the symptom: {describe_value(probe, reading.value)}",
            hint="choose a number that is unhealthy now; patterns match the raw lines, in their own case",
        )
    if probe.traffic and not read_query_total(call_tool, probe, cluster, probe.traffic, symptom.baseline.at):
        raise BadInput("traffic shows no requests", hint="correct it, or leave it out")
    return symptom


def read_probe(probe: SymptomProbe, cluster: str, window_seconds: int, call_tool: ToolCaller) -> Reading:
    """Read the probe's value now. Raises an InterlockError if there is none."""
    if probe.query:
        return _read_metric(probe, cluster, call_tool)
    if probe.queue:
        return _read_backlog(probe, call_tool)
    return _read_logs(probe, window_seconds, call_tool)


def read_query_total(
    call_tool: ToolCaller, probe: SymptomProbe, cluster: str, query: str, at: datetime
) -> float:
    """Return the sum of another query's values in the probe's store. No series counts as 0."""
    query_args = {"query": query, "source": probe.source, "cluster": cluster, "at": format_time(at)}
    series = _require_whole(call_tool("metrics_query", {**query_args})).parse_data(MetricReport).series
    return sum(value for row in series for _, value in row.points[-1:] if isfinite(value))


def read_query_course(
    call_tool: ToolCaller, probe: SymptomProbe, cluster: str, query: str, report: MetricReport
) -> dict[datetime, float]:
    """Return the sum of another query's values at each time of a report."""
    query_args: dict[str, JsonValue] = {
        "query": query,
        "source": probe.source,
        "cluster": cluster,
        "minutes": (parse_time(report.end) - parse_time(report.start)) // timedelta(minutes=1),
        "step": report.step,
        "at": report.end,
    }
    totals: dict[datetime, float] = {}
    for row in _require_whole(call_tool("metrics_query", query_args)).parse_data(MetricReport).series:
        for timestamp, value in row.points:
            at = datetime.fromtimestamp(timestamp, UTC)
            totals[at] = totals.get(at, 0) + value
    return totals


def search_probe_lines(
    call_tool: ToolCaller, probe: SymptomProbe, start: datetime, end: datetime
) -> list[tuple[datetime, bool]]:
    """Return the time of each line, oldest first, and whether the probe counts it. Of a loud log, the newest."""
    counted_pattern = compile_user_pattern(probe.lines)
    lines: list[tuple[datetime, bool]] = []
    for _ in range(_MAX_LOG_PAGES):
        page = read_log_page(call_tool, probe, start, end)
        headers = page.get_children("lines")
        texts = page.get_text("text").split("\n")
        lines[:0] = [
            (at, bool(counted_pattern.search(text)))
            for header, text in zip(headers, texts, strict=False)
            if (at := header.get_time("at"))
        ]
        if len(headers) < _MAX_LOG_LINES or not lines or not start < lines[0][0] < end:
            break
        end = lines[0][0]
    return lines


def read_log_page(call_tool: ToolCaller, probe: SymptomProbe, start: datetime, end: datetime) -> JsonView:
    log_args = _build_log_args(probe) | {"start": format_time(start), "end": format_time(end)}
    return view_json(_require_whole(call_tool("log_search", log_args)).data)


def _require_whole(evidence: Evidence) -> Evidence:
    if isinstance(conclude_good_news("gone", evidence.gaps), Unproven):
        raise Unreachable("the symptom's source was read only in part")
    return evidence


def _build_log_args(probe: SymptomProbe) -> dict[str, JsonValue]:
    return {
        "namespace": probe.namespace,
        "workload": probe.workload,
        "source": probe.source,
        "regex": f"(?:{probe.among})|(?:{probe.lines})" if probe.among else probe.lines,
        "limit": _MAX_LOG_LINES,
    }


def get_probe_unit(probe: SymptomProbe) -> Unit:
    return "ratio" if probe.among else ""


def format_probe_value(probe: SymptomProbe, value: float) -> str:
    text = format_metric_value(value, get_probe_unit(probe))
    return f"{text} a minute" if probe.lines and not probe.among else text


def describe_value(probe: SymptomProbe, value: float) -> str:
    """Describe a value with its bound: `failed payments: 94 % (healthy is at most 5 %)`."""
    return f"{probe.title}: {format_probe_value(probe, value)} ({describe_bound(probe)})"


def describe_watched_value(probe: SymptomProbe, value: float) -> str:
    """A watch may wait for good news, so neither side of its bound is called healthy."""
    side = "below" if probe.at_most is None else "above"
    if probe.excludes_bound:
        side = "at most" if probe.at_most is None else "at least"
    bound = format_probe_value(probe, probe.bound)
    return f"{probe.title}: {format_probe_value(probe, value)} (the watch is for a value {side} {bound})"


def describe_bound(probe: SymptomProbe) -> str:
    side = "at least" if probe.at_most is None else "at most"
    if probe.excludes_bound:
        side = "above" if probe.at_most is None else "below"
    return f"healthy is {side} {format_probe_value(probe, probe.bound)}"


def _read_metric(probe: SymptomProbe, cluster: str, call_tool: ToolCaller) -> Reading:
    evidence = call_tool("metrics_query", {"query": probe.query, "source": probe.source, "cluster": cluster})
    series = evidence.parse_data(MetricReport).series
    values = [value for row in series for _, value in row.points[-1:] if isfinite(value)]
    if not values:
        raise NotFound("the symptom's query gives no value")
    worst_value = min(values) if probe.at_most is None else max(values)
    return Reading(worst_value, evidence)


def _read_backlog(probe: SymptomProbe, call_tool: ToolCaller) -> Reading:
    evidence = call_tool("queue_status", {"source": probe.source})
    digests = evidence.parse_data(ServerReport).digests
    backlogs = [digest.backlogs[probe.queue] for digest in digests if probe.queue in digest.backlogs]
    if not backlogs:
        raise UnknownName("queue", probe.queue, [name for digest in digests for name in digest.backlogs])
    if len(backlogs) > 1:
        raise BadInput(f"several brokers have a queue {probe.queue}", hint="name the source")
    return Reading(backlogs[0], evidence)


def _read_logs(probe: SymptomProbe, window_seconds: int, call_tool: ToolCaller) -> Reading:
    counted_pattern = compile_user_pattern(probe.lines)
    minutes = window_seconds / 60
    evidence = call_tool("log_search", _build_log_args(probe) | {"since_minutes": minutes})
    page = view_json(evidence.data)
    if not probe.among:
        return Reading((page.get_int("total") or 0) / minutes, evidence)
    lines = page.get_text("text").splitlines()
    if not lines:
        raise NotFound(
            f"{probe.workload} logged no such line in {window_seconds} seconds",
            hint="for work that has stopped, count its successes with lines and at_least",
        )
    counted_lines = sum(1 for line in lines if counted_pattern.search(line))
    bad_lines = len(lines) - counted_lines if probe.at_most is None else counted_lines
    return Reading(
        counted_lines / len(lines),
        evidence,
        is_sparse=bad_lines < MIN_TELLING_FAILURES,
        attempt_count=page.get_int("total") or 0,
    )
