"""Implements the `metrics_query` tool, which runs any PromQL query at one time or over a time range."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from pydantic import Field

from interlock.core.errors import BadInput, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.text.wording import format_name_list, parse_time_or_none
from interlock.tools.sources.metrics.access import select_namespace_matchers
from interlock.tools.sources.metrics.prometheus import choose_query_step
from interlock.tools.sources.metrics.promql.constants import iter_query_echoes
from interlock.tools.sources.metrics.promql.query import PromQuery, parse_promql
from interlock.tools.sources.metrics.report import (
    MetricReport,
    Window,
    build_series_report,
    render_series_lines,
)
from interlock.tools.sources.metrics.sources import MetricSource, MetricSources
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import TypedResult, TypedTool

MAX_RANGE_MINUTES = 60 * 24 * 400
_MAX_EXPLAINED_SELECTORS = 3
_HISTOGRAM_NOTE = (
    "the value of a native histogram is its count of observations, not a duration or size; "
    "put histogram_quantile(0.95, ...) or histogram_sum(...) around the query for those"
)


class SourceArgs(Args):
    """Arguments that select the metric store to query."""

    source: str = Field(
        "", description="a metric store by its name; empty: that of the cluster, or the first"
    )
    cluster: str = Field("", description="Cluster; empty: the default one")


class QueryArgs(SourceArgs):
    """Arguments that give the PromQL query and its time range."""

    query: str = Field(description="PromQL, such as sum by (pod) (rate(http_requests_total[5m]))")
    minutes: int = Field(
        0, ge=0, le=MAX_RANGE_MINUTES, description="over the last so many minutes; 0: the values now"
    )
    step: int = Field(0, ge=0, description="seconds between two values; 0: chosen for the time")
    at: str = Field("", description="the end of the time, such as 2026-03-02T10:00:00Z; empty: now")


class MetricsQuery(TypedTool[QueryArgs, MetricReport]):
    """The tool that runs a PromQL query."""

    name = "metrics_query"
    title = "Ask a metric store in PromQL"
    description = "Values of a PromQL query, now or over a time, from Prometheus, Thanos, Mimir or VictoriaMetrics. A query with a fault is refused with its place. For usual questions (error rate, latency, memory, GPUs) metrics_measure knows the query."
    systems = ("metrics",)
    argument_uses = (("query", "query"),)
    cost = "moderate"
    args = QueryArgs
    data = MetricReport

    def read_data(self, args: QueryArgs, context: Context) -> TypedResult[MetricReport]:
        """Run the query as an instant query or a range query, and return the series as a report."""
        query = parse_promql(args.query)
        end = resolve_end_time(args.at, context)
        source = resolve_metric_source(args, context)
        window = Window(end - timedelta(minutes=args.minutes), end)
        if args.minutes:
            window = Window(window.start, end, choose_query_step(end - window.start, args.step))
            answer = source.query_range(str(query), window.start, end, window.step)
        else:
            answer = source.query_instant(str(query), end)
        is_step_widened = args.minutes and args.step and window.step != args.step
        limits: tuple[str, ...] = (
            (f"one value every {window.step} seconds: the server gives no more",) if is_step_widened else ()
        )
        if not query.selectors:
            limits += ("the query reads no metric, so its values prove nothing",)
        if any(series.is_histogram for series in answer.series):
            limits += (_HISTOGRAM_NOTE,)
        if not any(value for series in answer.series for _, value in series.points):
            limits += tuple(_describe_unknown_names(query, source, window))
        scoped_query = source.add_access_matchers(query)
        return TypedResult(
            kind="report",
            subject="",
            data=build_series_report(
                answer.all_series,
                "",
                title=scoped_query,
                query=scoped_query,
                source=source.name,
                window=window,
            ),
            locators=(QueryLocator(system=source.system, query=scoped_query, start=window.start, end=end),),
            limits=(*answer.limits, *limits),
            summary=f"{len(answer.all_series)} series",
            says_none_found=not answer.all_series,
            echoes=tuple(iter_query_echoes(query, answer.series)) if answer.series else (scoped_query,),
        )

    def render_data(self, report: MetricReport) -> str:
        """Render the series, followed by the time, the source and the query."""
        return "\n".join(render_series_lines(report))


def _describe_unknown_names(query: PromQuery, source: MetricSource, window: Window) -> Iterator[str]:
    """Explain an empty result or a zero by the metrics and labels that the store does not have."""
    named_selectors = [selector for selector in query.selectors if selector.metric]
    for selector in named_selectors[:_MAX_EXPLAINED_SELECTORS]:
        scope = select_namespace_matchers(selector.matchers)
        subject = " with ".join([selector.metric, *map(str, scope)])
        labels = source.fetch_label_names(selector.metric, window.start, window.end, scope)
        if labels is None:
            return
        if not labels:
            yield f"no series of {subject} was found at that time; metrics_find lists the names"
        elif unknown_labels := {matcher.name.strip('"') for matcher in selector.matchers} - {*labels}:
            yield f"{subject} has no label {min(unknown_labels)}, only {format_name_list(labels, 30)}"


def resolve_end_time(at: str, context: Context) -> datetime:
    """Parse the end time of a query, or return the current time if `at` is empty.

    Raises BadInput if `at` is not a time or is before 1970, when Unix time begins.
    """
    end = parse_time_or_none(at) if at else context.clock.now()
    if end is None or end.year < 1970:
        raise BadInput(f"{at!r} is no time of a metric", hint="write it as 2026-03-02T10:00:00Z")
    return end


def resolve_metric_source(args: SourceArgs, context: Context) -> MetricSource:
    """Return the metric store that the arguments select.

    Raises NotServed if no metric store is configured.
    """
    sources = context.get_backend(MetricSources)
    if sources is None:
        raise NotServed("no metric store is configured", hint="name one under metrics.sources")
    return sources.select_source(args.source, context.resolve_cluster_name(args.cluster))


TOOL = MetricsQuery()
