"""Monitors that fire: context that says the trouble is felt, never its cause.

Detects: monitors in a state other than OK, and says how many are OK.
Source: the monitor's own state; Prometheus alerting rule states, Datadog overall_state.
Severity: warning
Fix: follow the cause that is tied to it.
Example: monitor "checkout error rate" is in state Alert.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import contains_whole_name
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.tool import ToolCall


def find_firing_monitors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each firing monitor.

    If nothing runs in the requested namespaces, only monitors that name one of those namespaces are reported.
    """
    empty_namespaces = _list_namespaces_if_all_empty(context)
    for monitor in context.monitors or ():
        is_unrelated = bool(empty_namespaces) and not any(
            contains_whole_name(monitor.searchable_text, namespace) for namespace in empty_namespaces
        )
        if monitor.state == "firing" and not is_unrelated:
            ref = ObjectRef("Monitor", "", monitor.name)
            candidates = (*sorted(context.target_workloads), *context.workloads)
            workload = next(filter(monitor.mentions_workload, candidates), ref)
            text = f'"{monitor.name}" is in state {monitor.raw_state}'
            if monitor.suppression:
                text += f" but is {monitor.suppression}"
            yield Finding("monitors_firing", "unknown", ref, workload, Statement(text, (ToolCall.from_arguments("monitors_list"),)),
                          severity="warning", part="effect", facts={"suppression": monitor.suppression})  # fmt: skip


def _list_namespaces_if_all_empty(context: DiagnosisContext) -> tuple[str, ...]:
    """Return the requested namespaces if it is known that nothing runs in any of them, otherwise an empty
    tuple.
    """
    namespaces = tuple(context.scope.namespaces)
    pods_were_read = all(context.can_read_kind("pods", namespace) for namespace in namespaces)
    return namespaces if pods_were_read and not context.pods and not context.workloads else ()


def build_firing_monitor_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a firing monitor."""
    suppression = finding.facts.get("suppression")
    clause = f"fires but is {suppression}" if suppression else "fires"
    if finding.workload != finding.subject:
        clause = f'has a monitor that {clause}: "{finding.subject.name}"'
    return Brief(clause, "read what the monitor measures")


CHECK = Check(
    find_firing_monitors,
    build_firing_monitor_brief,
    symptom=Symptom.ALERT,
    remedy=RemedyKind.INVESTIGATE,
)
