"""Chooses the charts of an answer."""

from __future__ import annotations

from interlock.agent.access.backends.metrics import list_available_metric_tools
from interlock.agent.answers.answer import CheckedReply, DiagnosisOut
from interlock.agent.answers.charts.curves import METRIC_TOOLS
from interlock.agent.answers.charts.evidence import measure_symptom, select_chart_evidence
from interlock.agent.answers.charts.model import Chart
from interlock.agent.answers.charts.selection import ChartSources, build_answer_charts
from interlock.agent.answers.finding import Finding
from interlock.agent.spend import Spend
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.core.source_outages import limit_source_wait


def build_charts(
    runtime: TurnServices,
    inquiry: Inquiry,
    reads: TurnReads,
    spend: Spend,
    outcome: Outcome,
    finding: Finding,
    reply: CheckedReply,
    *,
    verdict: DiagnosisOut | None,
    cited_ids: set[str],
) -> list[Chart]:
    """Return the charts of a reply. They are drawn from redacted evidence, never from the reply's text."""
    is_built_in = not outcome.is_from_model
    if not ((is_built_in and reply.shows_charts) or outcome.named_series):
        return []
    evidence = select_chart_evidence(reads.evidence, {*cited_ids, *outcome.named_series})
    diagnosis = None
    if verdict and verdict.state != "healthy" and not (is_built_in and finding.suspect):
        diagnosis = reads.evidence.find_by_display_id(reply.diagnosis_id)
    elif verdict is None:
        diagnosis = evidence.get(finding.diagnosis_id)
    if list_available_metric_tools(reads.tool_runner) and not any(
        entry.tool in METRIC_TOOLS for entry in evidence.values()
    ):
        measurement = None
        if diagnosis and is_built_in and not spend.stop_reason:
            with limit_source_wait(runtime.limits.source_seconds):
                measurement = measure_symptom(diagnosis, reads.tool_runner.call_tool)
        if measurement:
            evidence[reads.evidence.get_display_id(measurement.id)] = measurement
    diagnosis_id = reads.evidence.get_display_id(diagnosis.id) if diagnosis else ""
    if diagnosis:
        evidence[diagnosis_id] = diagnosis
    sources = ChartSources(
        evidence, diagnosis_id, finding=finding, named_series=outcome.named_series, alert=inquiry.alert
    )
    return build_answer_charts(sources)
