"""Charts come from evidence, mark the onset and the suspect change, and have a text alternative."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from interlock.agent.answers.charts.model import Chart, ChartSeries
from interlock.agent.answers.charts.selection import ChartSources, build_answer_charts
from interlock.core.evidence.model import Evidence, EvidenceId
from interlock.tools.analysis.compare.series import build_curve, reduce_to_count
from interlock.tools.sources.metrics.report import Window, build_series_report
from interlock.tools.sources.metrics.series import Series

START = datetime(2026, 3, 2, 10, tzinfo=UTC)
END = datetime(2026, 3, 2, 11, tzinfo=UTC)


def build_evidence(tool, data):
    return Evidence(EvidenceId("ev_1"), tool, {}, "report", "", "", END, "local:ana", data=data)


def build_memory_evidence(values, step=600):
    points = tuple((START.timestamp() + index * step, value) for index, value in enumerate(values) if value)
    report = build_series_report(
        [Series({"pod": "api-1"}, points)],
        "ratio",
        title="memory",
        query="q",
        source="prom",
        window=Window(START, END, step),
    )
    return build_evidence("metrics_measure", {**report.model_dump(mode="json"), "question": "memory"})


def build_diagnosis(certainty):
    change = {
        "kind": "rollout",
        "subject": {"kind": "Deployment", "namespace": "shop", "name": "api"},
        "at": "2026-03-02T10:28:00Z",
        "fields": [{"path": "p", "name": "memory limit", "old": "512Mi", "new": "128Mi"}],
    }
    cause = {"certainty": certainty, "edge": "own", "subject": change["subject"], "change": change}
    problem = {
        "check": "oom_killed",
        "symptom": "oom_killed",
        "subject": change["subject"],
        "state": "active",
        "summary": "is killed",
        "since": "2026-03-02T10:30:00Z",
        "cause": cause,
    }
    return build_evidence("diagnose", {"problems": [problem]})


def test_a_metric_chart_keeps_gaps_and_cites_the_evidence_of_its_values_and_marks():
    evidence = {
        "E1": build_memory_evidence([0.2, None, 0.2, 0.9, 1.0, 1.0, 1.0]),
        "E2": build_diagnosis("proven"),
    }
    (chart,) = build_answer_charts(ChartSources(evidence, "E2"))
    assert chart.series[0].values == (0.2, None, 0.2, 0.9, 1.0, 1.0, 1.0)
    assert chart.evidence == ("E1", "E2")
    assert chart.summary == (
        "Memory, 10:00 to 11:10 UTC. pod=api-1: median 20 % before the onset and 100 % after it, highest 100 % at 10:40. "
        "The limit is 100 %. Suspect change at 10:28: api rollout: memory limit 512Mi → 128Mi. Onset at 10:30."
    )


def test_a_change_that_only_coincides_is_no_suspect():
    evidence = {"E1": build_memory_evidence([0.2] * 7), "E2": build_diagnosis("coincident")}
    (chart,) = build_answer_charts(ChartSources(evidence, "E2"))
    assert [mark.kind for mark in chart.marks] == ["change", "onset"]


def test_a_long_series_is_thinned_and_keeps_its_peak():
    values = [0.1] * 3601
    values[1801] = 0.97
    (chart,) = build_answer_charts(ChartSources({"E1": build_memory_evidence(values, step=1)}))
    assert chart.point_count <= 240 and 0.97 in chart.series[0].values


def test_downsampling_adds_up_counts_and_keeps_gaps():
    series = (ChartSeries(name="lines", values=(1, 2, None, None, 5)),)
    chart = Chart(kind="bars", title="t", start=START, step_seconds=10, series=series).downsample(3)
    assert (chart.series[0].values, chart.step_seconds) == ((3, None, 5), 20)


def test_a_bucket_that_was_only_partly_read_is_left_out():
    curve = build_curve([(second, 1) for second in range(5, 48)], 5, 48, 10, reduce_to_count)
    assert curve.values == (10, 10, 10)


@pytest.mark.parametrize("point_count", [21, 40, 360, 361])
def test_a_shorter_line_with_a_limit_keeps_its_newest_value(point_count):
    series = (ChartSeries(name="jobs", values=(*[670] * (point_count - 1), 1)),)
    chart = Chart(kind="line", title="t", start=START, step_seconds=60, series=series, limit=50)
    short_chart = chart.downsample(20)
    assert short_chart.point_count <= 20
    assert short_chart.series[0].values[-2:] == (670, 1)
    assert short_chart.get_time(short_chart.point_count - 1) == chart.get_time(point_count - 1)
