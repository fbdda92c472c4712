"""Collects the evidence that an answer's charts may use, and measures the symptom if nothing shows it yet."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.tools.analysis.diagnose.problem import Symptom
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport

CallTool = Callable[[str, Mapping[str, JsonValue]], Evidence]
_METRIC_BY_SYMPTOM: Mapping[str, str] = {
    Symptom.OOM_KILLED: "memory",
    Symptom.REQUEST_ERRORS: "error-rate",
    Symptom.SLOW: "latency",
    Symptom.STALLED: "queue",
    Symptom.DISK_FULL: "disk",
}


def select_chart_evidence(evidence_list: EvidenceList, cited_ids: Collection[str]) -> dict[str, Evidence]:
    return {
        display_id: evidence
        for display_id, evidence in evidence_list.list_with_display_ids()
        if display_id in cited_ids
    }


def measure_symptom(diagnosis: Evidence, call_tool: CallTool) -> Evidence | None:
    """Read the metric that shows the first problem of a diagnosis. Return None if no store has one."""
    for problem in diagnosis.parse_data(DiagnosisReport).problems[:1]:
        metric = _METRIC_BY_SYMPTOM.get(problem.symptom)
        subject = problem.subject
        if metric and subject.kind in ("Deployment", "StatefulSet", "DaemonSet", "CronJob"):
            return _measure_workload(metric, subject.namespace, subject.name, call_tool)
    return None


def _measure_workload(metric: str, namespace: str, name: str, call_tool: CallTool) -> Evidence | None:
    with suppress(InterlockError):  # the answer is complete without a chart
        return call_tool("metrics_measure", {"question": metric, "namespace": namespace, "name": name})
    return None
