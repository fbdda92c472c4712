"""Converts the data of metric, comparison and log evidence to charts without marks."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from math import ceil

from interlock.agent.answers.charts.model import Chart, ChartSeries
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import capitalize_sentence, parse_time_or_none, shorten_with_ellipsis
from interlock.tools.analysis.compare.model import ComparisonReport, Difference
from interlock.tools.analysis.compare.series import choose_curve_step
from interlock.tools.sources.logs.levels import detect_line_level, is_level_at_least
from interlock.tools.sources.metrics.report import MeasurementReport

METRIC_TOOLS = frozenset({"metrics_measure", "metrics_query"})
MAX_POINTS, MAX_SERIES = 240, 6
_MIN_POINTS, _MIN_LOG_LINES, _MIN_LOG_SECONDS, _MAX_LABEL_LENGTH = 3, 8, 60, 70
_QUESTIONS_WITH_LIMIT = frozenset({"memory", "cpu", "disk", "gpu-memory"})


def build_metric_chart(evidence: Evidence, series_name: str = "") -> Chart | None:
    """Draw the series of a range query with the highest latest values. An instant query gives None."""
    report = evidence.parse_data(MeasurementReport)
    start = parse_time_or_none(report.start)
    end = parse_time_or_none(report.end)
    query_step = report.step
    rows = [row for row in report.series if series_name in row.name or len(report.series) == 1]
    if not (start and end and query_step and rows):
        return None
    span = (end - start).total_seconds()
    step = query_step * ceil((span / query_step + 1) / MAX_POINTS)
    series = []
    for row in rows[:MAX_SERIES]:
        values: list[float | None] = [None] * (round(span / query_step) * query_step // step + 1)
        for at, value in row.points:
            index = round((at - start.timestamp()) / query_step) * query_step // step
            if 0 <= index < len(values):
                peak = values[index]
                values[index] = float(f"{value if peak is None else max(peak, value):.6g}")
        series.append(ChartSeries(name=_shorten_label(row.name), values=tuple(values)))
    if all(sum(value is not None for value in line.values) < _MIN_POINTS for line in series):
        return None
    title = shorten_with_ellipsis(report.title, 2 * _MAX_LABEL_LENGTH)
    if evidence.tool == "metrics_measure":
        title = capitalize_sentence(title)
    if len(rows) > MAX_SERIES:
        title += f" (the highest {MAX_SERIES} of {len(rows)} series)"
    has_limit = report.unit == "ratio" and report.question in _QUESTIONS_WITH_LIMIT
    return Chart.model_validate(
        {
            "kind": "line",
            "title": title,
            "unit": report.unit,
            "start": start,
            "step_seconds": step,
            "series": series,
            "limit": 1.0 if has_limit else None,
        }
    )


def list_charted_differences(comparison: Evidence) -> list[Difference]:
    """Return the significant differences of a comparison that have a curve, strongest first."""
    return [
        difference
        for difference in comparison.parse_data(ComparisonReport).differences
        if difference.series and difference.series.curve
    ]


def build_difference_chart(difference: Difference) -> Chart | None:
    """Draw the share, the median, the metric or the number of lines that changed."""
    if difference.series is None or (curve := difference.series.curve) is None:
        return None
    workload, topic = difference.workload.name, _shorten_label(difference.topic)
    name = _shorten_label(difference.series.label.removeprefix("% "))
    if difference.kind == "metric":
        title, name = f"{workload}: {topic.removeprefix('metric ')}", workload
    elif curve.is_count:
        title = f"{workload}: log lines “{topic}”"
    elif curve.unit == "ratio":
        title = f"{workload}: share of {topic} with {name}"
    else:
        title = f"{workload}: {name} of {topic}"
    has_limit = difference.kind == "metric" and difference.feature == "memory" and curve.unit == "ratio"
    return Chart(
        kind="bars" if curve.is_count else "line",
        title=title,
        unit=curve.unit,
        start=curve.start,
        step_seconds=curve.step_seconds,
        series=(ChartSeries(name=name, values=curve.values, is_problem=True),),
        limit=1.0 if has_limit else None,
    )


def build_comparison_volume_chart(comparison: Evidence) -> Chart | None:
    """Draw the number of log lines that a comparison read from its subject."""
    volume = comparison.parse_data(ComparisonReport).log_volume
    if not volume:
        return None
    failures = volume.failures
    title = f"Log lines of {volume.subject}"
    return _build_volume_chart(
        title, failures.start, failures.step_seconds, failures.values, volume.other.values
    )


def build_pod_log_chart(evidence: Evidence) -> Chart | None:
    """Draw the number of lines in a pod's log, if there are enough for a shape and some are errors.

    The chart begins at the first line, because the time before it may not have been read.
    """
    from interlock.tools.sources.kubernetes.logs import PodLogReport

    log = evidence.parse_data(PodLogReport)
    texts = log.text.split("\n")
    if len(log.lines) != len(texts):  # redaction has joined the lines of a private key
        return None
    lines = [
        (at.timestamp(), is_level_at_least(detect_line_level(text)[0], "warn"))
        for header, text in zip(log.lines, texts, strict=True)
        if (at := parse_time_or_none(header.time))
    ]
    times = [at for at, _ in lines]
    if len(lines) < _MIN_LOG_LINES or max(times) - min(times) < _MIN_LOG_SECONDS:
        return None
    if not any(is_failure for _, is_failure in lines):
        return None
    step = choose_curve_step(max(times) - min(times), len(lines) // 2)
    first_time = int(min(times)) // step * step
    step_count = int(max(times) - first_time) // step + 1
    title = f"Log lines of {log.pod}"
    if filter_text := evidence.args.get("contains"):
        title += f" with “{shorten_with_ellipsis(str(filter_text), 40)}”"
    return _build_volume_chart(
        title,
        datetime.fromtimestamp(first_time, UTC),
        step,
        _count_per_step((at - first_time for at, is_failure in lines if is_failure), step, step_count),
        _count_per_step((at - first_time for at, is_failure in lines if not is_failure), step, step_count),
    )


def _count_per_step(offsets: Iterable[float], step: int, step_count: int) -> list[float]:
    counts = [0.0] * step_count
    for offset in offsets:
        counts[int(offset) // step] += 1
    return counts


def _build_volume_chart(
    title: str,
    start: datetime,
    step: int,
    failure_counts: Sequence[float | None],
    other_counts: Sequence[float | None],
) -> Chart:
    series = [ChartSeries(name="errors and warnings", values=tuple(failure_counts), is_problem=True)]
    if any(other_counts):
        series.append(ChartSeries(name="other lines", values=tuple(other_counts)))
    return Chart(kind="bars", title=title, unit="count", start=start, step_seconds=step, series=tuple(series))


def _shorten_label(text: str) -> str:
    return shorten_with_ellipsis(" ".join(text.split()), _MAX_LABEL_LENGTH)
