"""Implements the `metrics_measure` tool, which answers a common, named question about metrics.

The answer is a sentence, with a comparison to yesterday and last week.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from pydantic import Field

from interlock.core.clock import format_time
from interlock.core.evidence.model import QueryLocator
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.metrics.coverage import measure_coverage
from interlock.tools.sources.metrics.measurers import resolve_measurer
from interlock.tools.sources.metrics.query import MAX_RANGE_MINUTES, SourceArgs, resolve_end_time
from interlock.tools.sources.metrics.questions.answer_sentence import format_answer_sentence
from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS, get_metric_question
from interlock.tools.sources.metrics.questions.comparison import (
    describe_historical_comparison,
    detect_sustained_change,
)
from interlock.tools.sources.metrics.questions.measurements import Measurement
from interlock.tools.sources.metrics.questions.model import MetricQuestion
from interlock.tools.sources.metrics.questions.subject import Subject, parse_series_subject
from interlock.tools.sources.metrics.report import MeasurementReport, build_series_report, render_series_lines
from interlock.tools.sources.metrics.series import Series
from interlock.tools.sources.metrics.units import format_metric_value
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult, TypedTool

_MAX_NAMED_SERIES = 3


class MeasureArgs(SourceArgs):
    """Arguments that name the question and the workload or namespace that it is about."""

    question: str = Field(
        description=f"one of {', '.join(QUESTIONS)}", json_schema_extra={"enum": list(QUESTIONS)}
    )
    name: str = Field("", description="a workload or service; empty: all, the highest first")
    namespace: str = Field("", description="its namespace; empty: any")
    at: str = Field("", description="the end of the time, such as 2026-03-02T10:00:00Z; empty: now")
    minutes: int = Field(180, ge=5, le=MAX_RANGE_MINUTES, description="how far back the values go")


class MetricsMeasure(TypedTool[MeasureArgs, MeasurementReport]):
    """The tool that answers a named metric question."""

    name = "metrics_measure"
    title = "Measure a workload"
    description = "Answers usual questions without PromQL: error rate, latency, traffic, memory and CPU against the limit, throttling, restarts, disks, GPU use, memory and errors, queue and tokens of model servers, cost of a namespace. Says what it is now, since when, and what it was an hour ago, yesterday and a week ago. Says so when a metric does not exist."
    systems = ("metrics",)
    cost = "moderate"
    args = MeasureArgs
    data = MeasurementReport

    def read_data(self, args: MeasureArgs, context: Context) -> TypedResult[MeasurementReport]:
        """Answer the named question about a workload or namespace with sentences and the measured series."""
        question, subject = get_metric_question(args.question), Subject(args.name, args.namespace)
        end = resolve_end_time(args.at, context)
        measurer = resolve_measurer(context, args.source, args.cluster)
        measurement = measurer.measure_time_range(question, subject, end, timedelta(minutes=args.minutes))
        unit = measurement.measure.unit or question.unit
        query = measurer.format_query_as_sent(measurement.query)
        title = f"{question.title}: {subject}"
        report = build_series_report(
            measurement.series,
            unit,
            title=title,
            query=query,
            source=measurer.name,
            window=measurement.window,
            unlabelled_name=str(subject),
        )
        latest_value = measurement.series[0].latest_value
        return TypedResult(
            kind="report",
            subject="",
            data=MeasurementReport(
                **dict(report),
                question=question.name,
                exporter=measurement.measure.exporter,
                value=format_metric_value(latest_value, unit),
                statements=list(_describe_measurement(question, subject, measurement)),
            ),
            locators=(
                QueryLocator(
                    system=measurer.system,
                    query=query,
                    start=measurement.window.start,
                    end=measurement.window.end,
                ),
            ),
            limits=(*measurement.limits, *_describe_silent_series(measurement)),
            summary=f"{len(measurement.series)} series",
            says_none_found=not measurement.series,
        )

    def render_data(self, report: MeasurementReport) -> str:
        """Render the sentences that answer the question, followed by the series, the time and the query."""
        return "\n".join([*report.statements, *render_series_lines(report)])


def _describe_measurement(
    question: MetricQuestion, subject: Subject, measurement: Measurement
) -> Iterator[str]:
    """Yield sentences about the current value, how it compares with earlier days, and when it changed."""
    unit = measurement.measure.unit or question.unit
    highest_series = measurement.series[0]
    if subject.name or len(measurement.series) == 1:
        name = subject.name or _format_series_subject(highest_series, measurement)
        yield format_answer_sentence(question, measurement, name)
    else:
        top_values = (
            f"{_format_series_subject(series, measurement)} {format_metric_value(series.latest_value, unit)}"
            for series in measurement.series[:_MAX_NAMED_SERIES]
        )
        yield f"Highest {question.title}: {', '.join(top_values)}"
    if comparison := describe_historical_comparison(
        highest_series.latest_value, measurement.yesterday, measurement.last_week, unit
    ):
        yield f"That is {comparison}"
    if change := detect_sustained_change(highest_series.points):
        yield f"It has been {change[0]} than before since {format_time(change[1])}"


def _describe_silent_series(measurement: Measurement) -> Iterator[str]:
    window = measurement.window
    descriptions = []
    for series in measurement.silent_series:
        reason = f"only {' and '.join(series.non_finite_values)}"
        if series.points:
            reason = f"until {measure_coverage(series, window.start, window.end, window.step).ends_at}"
        descriptions.append(f"{_format_series_subject(series, measurement)} ({reason})")
    if descriptions:
        yield f"left out, because they have no current value: {format_name_list(descriptions)}"


def _format_series_subject(series: Series, measurement: Measurement) -> str:
    """Return the name of a series' workload, or else its namespace, or else its formatted labels."""
    subject = parse_series_subject(series.labels, measurement.label_scheme)
    return subject.name or subject.namespace or series.name


TOOL = MetricsMeasure()
