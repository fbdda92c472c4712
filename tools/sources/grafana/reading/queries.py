"""Runs one query of a panel as a call of `metrics_query` or `log_search`, so that all their rules apply.

A series shows its first, last, mean, lowest and highest value, and a total if the panel has one. Other
calculations are only named.
"""

from __future__ import annotations

import math
import re
from dataclasses import dataclass

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, InterlockError, NotServed, PolicyDenied
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.unredacted_search import UNREDACTED_SEARCH_RULE
from interlock.tools.sources.grafana.reading.options import open_metric_store
from interlock.tools.sources.grafana.reading.panels import Panel
from interlock.tools.sources.grafana.reading.variables import DashboardVariables, Scope, build_interval_scope
from interlock.tools.sources.grafana.report import PanelQueryResult
from interlock.tools.sources.grafana.servers import DataSource
from interlock.tools.sources.grafana.time_range import TimeRange, parse_interval_seconds
from interlock.tools.sources.logs.access import LOG_SOURCE_PREFIX
from interlock.tools.sources.logs.logql import restrict_logql_query
from interlock.tools.sources.metrics.prometheus import choose_query_step
from interlock.tools.sources.metrics.promql.query import parse_promql
from interlock.tools.sources.metrics.report import MetricReport, SeriesRow, describe_valueless_series
from interlock.tools.sources.metrics.sources import MetricSources
from interlock.tools.sources.metrics.units import Unit, format_metric_value
from interlock.tools.tool import Context

_UNITS: dict[str, Unit] = {"percentunit": "ratio", "s": "seconds", "bytes": "bytes", "reqps": "per second"}
_CALCULATIONS = {"first", "firstNotNull", "last", "lastNotNull", "mean", "min", "max", "sum"}
_LEGEND_LABEL_PATTERN = re.compile(r"\{\{ ?(\w+) ?\}\}")


@dataclass(frozen=True)
class PanelQuery:
    """A query whose variables are expanded."""

    panel: Panel
    title: str
    text: str
    legend: str
    store: str
    time_range: TimeRange
    step: int
    is_instant: bool


def build_panel_query(
    panel: Panel, target: JsonView, variables: DashboardVariables, time_range: TimeRange, scope: Scope
) -> PanelQuery:
    """Expand one query. Raises an InterlockError that says why it cannot be run."""
    if other_panel_id := target.get_text("panelId"):
        raise NotServed(f"it shows the data of panel {other_panel_id}")
    if not target.get_text("expr"):
        raise NotServed(f"query {target.get_text('refId')} is neither PromQL nor LogQL")
    data_source = variables.resolve_data_source(panel.get_source_reference(target), scope)
    _require_store(data_source)
    interval = target.get_text("interval") or panel.definition.get_text("interval")
    min_step = parse_interval_seconds(variables.expand_text(interval, scope)) or data_source.scrape_seconds
    step = max(choose_query_step(time_range.end - time_range.start), min_step)
    intervals = build_interval_scope(time_range, step, min_step)
    default_format = "loki" if data_source.store.startswith(LOG_SOURCE_PREFIX) else ""
    text = variables.expand_text(target.get_text("expr"), {**scope, **intervals}, default_format)
    if matchers := list(variables.iter_ad_hoc_matchers(data_source)):
        if data_source.store.startswith(LOG_SOURCE_PREFIX):
            text = " ".join(restrict_logql_query(text, list(map(str, matchers)), allow_parsers=True))
        else:
            text = parse_promql(text).render_with_matchers(matchers)
    return PanelQuery(
        panel=panel,
        title=variables.expand_text(panel.title, scope, "text"),
        text=text,
        legend=variables.expand_text(target.get_text("legendFormat").removeprefix("__auto"), scope, "text"),
        store=data_source.store,
        time_range=time_range,
        step=step,
        is_instant=bool(target.get_bool("instant")) and not target.get_bool("range"),
    )


def run_panel_query(query: PanelQuery, max_lines: int, context: Context) -> PanelQueryResult:
    """Run a query. A failure becomes part of the result, so that the other panels are still read."""
    try:
        if query.store.startswith(LOG_SOURCE_PREFIX):
            return _search_logs(query, max_lines, context)
        return _query_metrics(query, max_lines, context)
    except InterlockError as error:
        reason = error.message
        if isinstance(error, PolicyDenied) and error.rule == UNREDACTED_SEARCH_RULE:
            reason = error.format_with_hint()
            report_gap(query.store, "denied", f"panel {query.panel.id} ({error.message})")
        return PanelQueryResult(panel_id=query.panel.id, title=query.title, query=query.text, error=reason)


def _require_store(data_source: DataSource) -> None:
    if not data_source.store:
        raise NotServed(
            f"no store is configured for the data source {data_source.name}; "
            f"add its UID {data_source.uid} to grafana.sources.NAME.data_sources"
        )


def _search_logs(query: PanelQuery, max_lines: int, context: Context) -> PanelQueryResult:
    if not query.text.lstrip().startswith("{"):
        raise NotServed("LogQL metrics are not run; log_search counts the lines of a selector with group_by")
    start = format_time(query.time_range.start)
    end = format_time(query.time_range.end)
    name = query.store.removeprefix(LOG_SOURCE_PREFIX)
    evidence = context.call_tool(
        "log_search", {"source": name, "query": query.text, "start": start, "end": end, "limit": max_lines}
    )
    return PanelQueryResult(
        panel_id=query.panel.id,
        title=query.title,
        query=query.text,
        store=query.store,
        start=start,
        end=end,
        lines=tuple(evidence.text.split("\n")),
        notes=evidence.limits,
    )


def _query_metrics(query: PanelQuery, max_lines: int, context: Context) -> PanelQueryResult:
    stores = context.get_backend(MetricSources)
    name = query.store.removeprefix(MetricSources.prefix)
    try:
        evidence = context.call_tool(
            "metrics_query",
            {
                "source": name,
                "cluster": stores.get_measured_cluster(name) if stores else "",
                "query": query.text,
                "minutes": 0 if query.is_instant else math.ceil(query.time_range.seconds / 60),
                "step": query.step,
                "at": format_time(query.time_range.end),
            },
        )
    except BadInput:
        open_metric_store(query.store, query.text, context)  # records the read: the error can quote series
        raise
    report = evidence.parse_data(MetricReport)
    rows = sorted(report.series, key=lambda row: -max(value for _, value in row.points))
    notes = [*evidence.limits, *_list_display_notes(query.panel)]
    if len(rows) > max_lines:
        notes.append(f"{len(rows) - max_lines} more series with lower peaks; metrics_query shows them")
    lines = [_summarize_series(row, query) for row in rows[:max_lines]]
    lines += describe_valueless_series(report)
    return PanelQueryResult(
        panel_id=query.panel.id,
        title=query.title,
        query=report.query,
        store=query.store,
        start=report.start,
        end=report.end,
        lines=tuple(lines or ["no series that you may see matches the query at that time"]),
        notes=tuple(notes),
    )


def _has_unit_overrides(panel: Panel) -> bool:
    """Return whether single series may have another unit than the panel."""
    return any(
        setting.get_text("id") == "unit"
        for override in panel.definition.get_children("fieldConfig", "overrides")
        for setting in override.get_children("properties")
    ) or any(override.get_int("yaxis") == 2 for override in panel.definition.get_children("seriesOverrides"))


def _list_display_notes(panel: Panel) -> list[str]:
    notes = []
    if panel.unit not in ("", "none", "short", *_UNITS) and not _has_unit_overrides(panel):
        notes.append(f"the panel's unit is {panel.unit}")
    if panel.definition.get_children("transformations"):
        notes.append("the panel's transformations are not applied")
    for calculation in sorted(set(panel.calculations) - _CALCULATIONS):
        notes.append(f"the panel's calculation {calculation} is not applied")
    if "sum" in panel.calculations:
        notes.append("a total adds up one point a step, and Grafana may use another step")
    return notes


def _summarize_series(row: SeriesRow, query: PanelQuery) -> str:
    unit: Unit = "" if _has_unit_overrides(query.panel) else _UNITS.get(query.panel.unit, "")
    name = _LEGEND_LABEL_PATTERN.sub(lambda label: row.labels.get(label[1], ""), query.legend).strip()
    values = [value for _, value in row.points]
    if query.is_instant:
        return f"{name or row.name}: {format_metric_value(values[-1], unit)}"
    figures = {"total": sum(values)} if "sum" in query.panel.calculations else {}
    figures |= {
        "first": values[0],
        "last": values[-1],
        "mean": sum(values) / len(values),
        "lowest": min(values),
        "highest": max(values),
    }
    summary = ", ".join(f"{label} {format_metric_value(value, unit)}" for label, value in figures.items())
    summary += f" at {row.highest_at}"
    return "; ".join([f"{name or row.name}: {summary}", *row.coverage.list_remarks()])
