"""Determines which metrics and monitoring backends a conversation can query."""

from __future__ import annotations

from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.active_alerts import Alertmanagers
from interlock.tools.sources.metrics.measurers import can_measure_metrics
from interlock.tools.sources.metrics.monitors import MonitorBackend
from interlock.tools.sources.metrics.sources import MetricSources


def list_available_metric_tools(tool_runner: ToolRunner) -> frozenset[str]:
    """Return the names of the tools that measure, or an empty set if the principal may query no metric
    store.
    """
    return frozenset(
        {"metrics_measure", "metrics_rank"} if can_measure_metrics(tool_runner.get_backend) else ()
    )


def has_monitors(tool_runner: ToolRunner) -> bool:
    """Return whether the principal may read any monitors, alerting rules or Alertmanager."""
    metric_sources, alertmanagers = (
        tool_runner.get_backend(MetricSources),
        tool_runner.get_backend(Alertmanagers),
    )
    monitors = tool_runner.get_backend(MonitorBackend)  # type: ignore[type-abstract]
    return bool(
        monitors or (metric_sources and metric_sources.names) or (alertmanagers and alertmanagers.names)
    )
