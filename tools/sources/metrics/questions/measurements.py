"""Answers a named metric question from a metric store.

It finds an exporter that has the data, then fetches the values for now, the preceding time range, yesterday
and a week ago. Guarantee: a metric that does not exist is reported as missing and never counts as 0.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from string import Template
from typing import Protocol

from interlock.core.clock import format_time
from interlock.core.errors import NotServed
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.metrics.prometheus import choose_query_step
from interlock.tools.sources.metrics.promql.query import LabelMatcher
from interlock.tools.sources.metrics.promql.tokens import MAX_QUERY_LENGTH
from interlock.tools.sources.metrics.questions.model import LabelScheme, Measure, MetricQuestion
from interlock.tools.sources.metrics.questions.subject import Subject, parse_series_subject
from interlock.tools.sources.metrics.report import Window
from interlock.tools.sources.metrics.series import Series
from interlock.tools.sources.metrics.sources import MetricSource

_MAX_TRIED_MEASURES = 6
_DAY, _WEEK = timedelta(days=1), timedelta(days=7)


@dataclass(frozen=True)
class Measurement:
    """The answer to a metric question.

    `series` is ordered by newest value, highest first. `yesterday` and `last_week` are the highest values a
    day and a week earlier. `silent_series` have no current value.
    """

    measure: Measure
    label_scheme: LabelScheme
    query: str
    window: Window
    series: tuple[Series, ...]
    yesterday: float | None
    last_week: float | None
    limits: tuple[str, ...]
    silent_series: tuple[Series, ...] = ()


@dataclass(frozen=True)
class CurrentValue:
    """The current value of a metric, and the workload or pod that it belongs to."""

    namespace: str
    name: str
    is_pod: bool
    amount: float

    @classmethod
    def from_series(cls, series: Series, label_scheme: LabelScheme) -> CurrentValue:
        """Create a current value from the newest point of a series."""
        subject = parse_series_subject(series.labels, label_scheme)
        return cls(subject.namespace, subject.name, label_scheme.naming == "pod", series.latest_value)


class Measurer(Protocol):
    """A backend that answers named metric questions: a metric store or its recording.

    Its methods raise NotServed if there is no answer.
    """

    name: str
    system: str

    def format_query_as_sent(self, query: str) -> str:
        """Return a query in the form in which the store receives it."""

    def measure_current_values(
        self, question: MetricQuestion, subject: Subject, end: datetime
    ) -> list[CurrentValue]:
        """Return the values at one time, highest first."""

    def measure_time_range(
        self, question: MetricQuestion, subject: Subject, end: datetime, span: timedelta
    ) -> Measurement:
        """Return the values over the time range that ends at `end`."""


class StoreMeasurer:
    """A measurer that queries a live metric store."""

    def __init__(self, source: MetricSource) -> None:
        self.name, self.system = source.name, source.system
        self._source = source

    def format_query_as_sent(self, query: str) -> str:
        """Return the query with the principal's matchers added."""
        return self._source.add_access_matchers(query)

    def measure_current_values(
        self, question: MetricQuestion, subject: Subject, end: datetime
    ) -> list[CurrentValue]:
        """Return the values at one time, highest first."""
        return fetch_current_values(self._source, question, subject, end)

    def measure_time_range(
        self, question: MetricQuestion, subject: Subject, end: datetime, span: timedelta
    ) -> Measurement:
        """Return the values over the time range that ends at `end`."""
        return fetch_measurement(self._source, question, subject, end, span)


def fetch_current_values(
    source: MetricSource, question: MetricQuestion, subject: Subject, end: datetime
) -> list[CurrentValue]:
    """Fetch the values at `end` in the question's unit, highest first, without their history.

    Raises NotServed if none of the question's measures has such values.
    """
    for measure, label_scheme in _iter_available_measures(source, question, subject, end):
        series = source.query_instant(
            _build_measure_query(question, measure, label_scheme, subject), end
        ).series
        if series and measure.unit is None:
            return [
                CurrentValue.from_series(time_series, label_scheme)
                for time_series in sorted(series, key=lambda time_series: -time_series.latest_value)
            ]
    raise NotServed(f"{question.title}: not measured by {source.name}")


def fetch_measurement(
    source: MetricSource, question: MetricQuestion, subject: Subject, end: datetime, span: timedelta
) -> Measurement:
    """Answer a question about a subject over a time range, with the values of a day and a week earlier.

    Raises NotServed, naming the metrics that do not exist or have no data about the subject.
    """
    window = Window(end - span, end, choose_query_step(span))
    available_measures = list(_iter_available_measures(source, question, subject, end))
    for measure, label_scheme in available_measures[:_MAX_TRIED_MEASURES]:
        query = _build_measure_query(question, measure, label_scheme, subject)
        answer = source.query_range(query, window.start, end, window.step)
        freshness_cutoff = end.timestamp() - 2 * window.step
        fresh_series = tuple(
            sorted(
                (series for series in answer.series if series.points[-1][0] >= freshness_cutoff),
                key=lambda series: -series.latest_value,
            )
        )
        if fresh_series:
            earlier_values = [
                _find_highest_latest_value(source.query_instant(query, end - lookback).series)
                for lookback in (_DAY, _WEEK)
            ]
            ended_series = [series for series in answer.series if series.points[-1][0] < freshness_cutoff]
            other_measures = [
                other
                for other, _ in available_measures
                if other.exporter != measure.exporter and other.unit == measure.unit
            ]
            return Measurement(
                measure=measure,
                label_scheme=label_scheme,
                query=query,
                window=window,
                series=fresh_series,
                yesterday=earlier_values[0],
                last_week=earlier_values[1],
                limits=(*answer.limits, *_describe_unread_exporters(subject, other_measures)),
                silent_series=(*ended_series, *answer.valueless_series),
            )
    raise _build_not_measured_error(
        source, question, subject, end, [measure for measure, _ in available_measures]
    )


def _describe_unread_exporters(subject: Subject, measures: Sequence[Measure]) -> Iterator[str]:
    """An overview reads one exporter, so it lacks the workloads that only another one measures."""
    if measures and not subject.name:
        exporters = format_name_list(list(dict.fromkeys(measure.exporter for measure in measures)))
        yield f"the metrics of {exporters} were not read, so this list can lack workloads; ask for one by its name"


def _find_highest_latest_value(series: Sequence[Series]) -> float | None:
    return max((time_series.latest_value for time_series in series), default=None)


def _iter_available_measures(
    source: MetricSource, question: MetricQuestion, subject: Subject, end: datetime
) -> Iterator[tuple[Measure, LabelScheme]]:
    """Yield the measures that have series about the subject, in the question's order.

    Each comes with the label scheme that identifies the subject.
    """
    choices = [
        (measure, label_scheme) for measure in question.measures for label_scheme in measure.label_schemes
    ]
    probe_queries = [
        f'label_replace(count({measure.required_metrics[0]}{{{measure.probe_matcher}{_join_label_matchers(subject.build_label_matchers(label_scheme))}}}), "n", "{index}", "", "")'
        for index, (measure, label_scheme) in enumerate(choices)
    ]
    probe_series = _query_union(source, probe_queries, end)
    yielded_measures: set[Measure] = set()
    for choice_index in sorted(int(series.labels["n"]) for series in probe_series):
        measure, label_scheme = choices[choice_index]
        if measure not in yielded_measures:
            yielded_measures.add(measure)
            yield measure, label_scheme


def _query_union(source: MetricSource, queries: Sequence[str], end: datetime) -> list[Series]:
    """Send the queries as one, or in parts if long names make that too long."""
    union = " or ".join(queries)
    middle = len(queries) // 2
    if len(union) <= MAX_QUERY_LENGTH or not middle:
        return list(source.query_instant(union, end).series)
    return _query_union(source, queries[:middle], end) + _query_union(source, queries[middle:], end)


def _build_measure_query(
    question: MetricQuestion, measure: Measure, label_scheme: LabelScheme, subject: Subject
) -> str:
    grouping_labels = (
        () if subject.name else question.overview_labels or (label_scheme.namespace, label_scheme.name)
    )
    return Template(measure.query).substitute(
        of=_join_label_matchers(subject.build_label_matchers(label_scheme)),
        by=",".join(dict.fromkeys(filter(None, (*grouping_labels, *question.breakdown_labels)))),
        over=question.rate_window,
    )


def _join_label_matchers(matchers: Sequence[LabelMatcher]) -> str:
    return ",".join(map(str, matchers))


def _build_not_measured_error(
    source: MetricSource,
    question: MetricQuestion,
    subject: Subject,
    end: datetime,
    available_measures: Sequence[Measure],
) -> NotServed:
    """Build the error that explains a missing answer: the metric does not exist, has no series about the
    subject, or has no current value.
    """
    required_metrics = list(dict.fromkeys(measure.required_metrics[0] for measure in question.measures))
    absent_metrics = _find_absent_metrics(
        source, available_measures[0].required_metrics if available_measures else required_metrics, end
    )
    existing_metrics = [name for name in required_metrics if name not in absent_metrics]
    if absent_metrics and (available_measures or not existing_metrics):
        reason = f"{', '.join(absent_metrics)} {'does' if len(absent_metrics) == 1 else 'do'} not exist there"
        if known_metrics := sorted({*absent_metrics} & {*source.fetch_metric_names()}):
            reason = f"it knows {', '.join(known_metrics)}, but has no values at {format_time(end)}"
    elif available_measures:
        reason = f"{available_measures[0].required_metrics[0]} has series of {subject}, but counted nothing within {question.rate_window}"
    else:
        reason = f"{format_name_list(existing_metrics, 5)} {'has' if len(existing_metrics) == 1 else 'have'} nothing about {subject}"
    visibility_note = " that you may see" if source.matchers else ""
    hint = "interlock metrics find WORD shows which metrics there are"
    return NotServed(f"{question.title}: not measured by {source.name}{visibility_note}: {reason}", hint=hint)


def _find_absent_metrics(source: MetricSource, names: Sequence[str], end: datetime) -> list[str]:
    """Return the names of the metrics that have no series that the principal may see at the time `end`."""
    probe_query = " or ".join(f'label_replace(count({name}), "n", "{name}", "", "")' for name in names)
    existing_metrics = {series.labels["n"] for series in source.query_instant(probe_query, end).series}
    return [name for name in names if name not in existing_metrics]
