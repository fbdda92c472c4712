"""Selects the charts of an answer: the symptom's curve first, then the log volume.

Guarantee: a chart lists the evidence behind its values and marks. The answer cites that evidence, so it counts
when the answer's audience is decided.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import ceil

from pydantic import JsonValue

from interlock.agent.answers.charts import curves, marks
from interlock.agent.answers.charts.model import Chart, ChartMark
from interlock.agent.answers.charts.summary import summarize_chart
from interlock.agent.answers.finding import Finding
from interlock.core.evidence.model import Evidence
from interlock.tools.analysis.compare.model import ComparisonReport

MAX_CHARTS = 3
_SourcedMark = tuple[ChartMark, str]
"""A mark and the display id of its evidence, or '' if it comes from the question."""


@dataclass(frozen=True)
class ChartSources:
    """What the charts of one answer may be drawn from."""

    evidence: Mapping[str, Evidence]
    """The evidence that the answer cites or that was read for a chart, by display id."""
    diagnosis_id: str = ""
    """The diagnosis that the answer agrees with, if it found a problem."""
    finding: Finding = field(default_factory=Finding)
    named_series: Mapping[str, str] = field(default_factory=dict)
    """What a language model wants drawn. If it names any, nothing else is drawn."""
    alert: Mapping[str, JsonValue] | None = None

    def list_evidence_of_tools(self, *tools: str) -> list[tuple[str, Evidence]]:
        return [(display_id, entry) for display_id, entry in self.evidence.items() if entry.tool in tools]


def build_answer_charts(sources: ChartSources) -> list[Chart]:
    """Return up to `MAX_CHARTS` charts, each with its marks and its text alternative."""
    charts = list(_iter_named_charts(sources)) if sources.named_series else _list_usual_charts(sources)
    event_marks = list(_iter_marks(sources)) if charts else []
    return [_add_marks_and_summary(chart, event_marks) for chart in charts[:MAX_CHARTS]]


def _list_usual_charts(sources: ChartSources) -> list[Chart]:
    charts = list(_iter_metric_charts(sources))[: MAX_CHARTS - 1]
    charts += _iter_comparison_charts(sources, needs_symptom=not charts)
    if sources.diagnosis_id and not any(chart.kind == "bars" for chart in charts):
        charts += _list_pod_log_charts(sources)[:1]
    return charts


def _iter_named_charts(sources: ChartSources) -> Iterator[Chart]:
    for display_id, name in sources.named_series.items():
        evidence = sources.evidence.get(display_id)
        if evidence and (chart := _build_named_chart(evidence, name)):
            yield _cite_evidence(chart, display_id)


def _build_named_chart(evidence: Evidence, name: str) -> Chart | None:
    if evidence.tool in curves.METRIC_TOOLS:
        return curves.build_metric_chart(evidence, name)
    if evidence.tool == "pod_logs":
        return curves.build_pod_log_chart(evidence)
    differences = curves.list_charted_differences(evidence) if evidence.tool == "compare" else []
    charts = filter(None, map(curves.build_difference_chart, differences))
    return next((chart for chart in charts if all(word in chart.title for word in name.split())), None)


def _iter_metric_charts(sources: ChartSources) -> Iterator[Chart]:
    titles = set[str]()
    for display_id, evidence in sources.list_evidence_of_tools(*curves.METRIC_TOOLS):
        if (chart := curves.build_metric_chart(evidence)) and chart.title not in titles:
            titles.add(chart.title)
            yield _cite_evidence(chart, display_id)


def _iter_comparison_charts(sources: ChartSources, *, needs_symptom: bool) -> Iterator[Chart]:
    """Yield the strongest difference and the log volume of the first comparison that has either to show."""
    for display_id, comparison in sources.list_evidence_of_tools("compare"):
        differences = curves.list_charted_differences(comparison)
        if not differences:
            continue
        charts = [curves.build_comparison_volume_chart(comparison)]
        if needs_symptom:
            charts.insert(0, curves.build_difference_chart(differences[0]))
        yield from (_cite_evidence(chart, display_id) for chart in charts if chart)
        return


def _list_pod_log_charts(sources: ChartSources) -> list[Chart]:
    """Return the charts of the cited pod logs, the one with the most lines first."""
    charts = [
        _cite_evidence(chart, display_id)
        for display_id, evidence in sources.list_evidence_of_tools("pod_logs")
        if (chart := curves.build_pod_log_chart(evidence))
    ]
    return sorted(
        charts, key=lambda chart: -sum(value or 0 for line in chart.series for value in line.values)
    )


def _iter_marks(sources: ChartSources) -> Iterator[_SourcedMark]:
    """Yield the marks. Of several onsets or suspects, the first is the most reliable."""
    for display_id, comparison in sources.list_evidence_of_tools("compare"):
        report = comparison.parse_data(ComparisonReport)
        if report.is_significant and (onset := sources.finding.onset or report.onset):
            yield ChartMark(kind="onset", at=onset, label="onset"), display_id
    if diagnosis := sources.evidence.get(sources.diagnosis_id):
        yield from ((mark, sources.diagnosis_id) for mark in marks.iter_diagnosis_marks(diagnosis))
    for display_id, dependencies in sources.list_evidence_of_tools("dependencies")[-1:]:
        yield from (
            (mark, display_id) for mark in marks.iter_activity_marks(dependencies, sources.finding.suspect)
        )
    yield from ((mark, "") for mark in marks.iter_alert_marks(sources.alert or {}))


def _add_marks_and_summary(chart: Chart, event_marks: Sequence[_SourcedMark]) -> Chart:
    """Add the marks in the chart's time range. The range grows by up to half to include a mark before it."""
    earliest_time = chart.start - (chart.end - chart.start) / 2
    chart_marks: list[ChartMark] = []
    evidence_ids = list(chart.evidence)
    for mark, display_id in event_marks:
        is_repeated = any(
            other.label == mark.label or (other.kind == mark.kind and mark.kind in ("onset", "suspect"))
            for other in chart_marks
        )
        if earliest_time <= mark.at <= chart.end and not is_repeated:
            chart_marks.append(mark)
            evidence_ids.append(display_id)
    chart_marks.sort(key=lambda mark: mark.sort_key)
    if chart_marks and chart_marks[0].at < chart.start:
        chart = _prepend_empty_steps(
            chart, ceil((chart.start - chart_marks[0].at).total_seconds() / chart.step_seconds) + 1
        )
    chart = chart.model_copy(
        update={"marks": tuple(chart_marks), "evidence": tuple(filter(None, dict.fromkeys(evidence_ids)))}
    )
    return chart.model_copy(update={"summary": summarize_chart(chart)})


def _prepend_empty_steps(chart: Chart, step_count: int) -> Chart:
    series = tuple(
        line.model_copy(update={"values": (None,) * step_count + line.values}) for line in chart.series
    )
    return chart.model_copy(update={"series": series, "start": chart.get_time(-step_count)})


def _cite_evidence(chart: Chart, display_id: str) -> Chart:
    return chart.model_copy(update={"evidence": (display_id,)})
