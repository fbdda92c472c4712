"""Renders the chart for evidence that contains metric series."""

from __future__ import annotations

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.charts.curves import METRIC_TOOLS, build_metric_chart
from interlock.agent.answers.charts.summary import summarize_chart
from interlock.agent.runtime import Runtime
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html


def render_metric_chart(runtime: Runtime, reader: Principal, evidence: Shown) -> Html:
    """Render the metric series over time.

    Render nothing for other evidence, or if the evidence is no longer stored.
    """
    if evidence.tool not in METRIC_TOOLS:
        return EMPTY_HTML
    try:
        chart = build_metric_chart(runtime.evidence.get(evidence.ref, reader))
    except InterlockError:
        return EMPTY_HTML
    return (
        render_plots([chart.model_copy(update={"summary": summarize_chart(chart)})]) if chart else EMPTY_HTML
    )
