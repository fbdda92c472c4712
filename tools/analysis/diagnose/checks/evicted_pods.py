"""Pods a node evicted because it ran short of memory, disk or process ids.

Detects: pods in phase Failed with reason Evicted and Evicted events, with the resource the kubelet names.
Source: Kubernetes docs, "Node-pressure Eviction"; PodStatus.reason.
Severity: critical
Fix: free the resource on the node, or move the pods.
Example: The node was low on resource: ephemeral-storage.
Elsewhere: k8sgpt pod.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_condition_timeline_entry
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready, is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Moment, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_EVICTED_PATTERN = compile_linear(r"\bEvicted\b|The node was low on resource", ignore_case=True)
_SCARCE_RESOURCE_PATTERN = compile_linear(
    r"low on resource: (?P<what>[\w.-]*\w)|(?P<cond>Disk|Memory|PID)Pressure", ignore_case=True
)


def find_evicted_pods(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each evicted pod."""
    for signal_group in group_matching_signals(context, _EVICTED_PATTERN):
        if signal_group.subject.kind != "Pod":
            continue
        resource_signal = next(
            (
                signal
                for signal, _ in signal_group.signals
                if _SCARCE_RESOURCE_PATTERN.search(signal.reason_and_text)
            ),
            signal_group.primary_signal,
        )
        match = _SCARCE_RESOURCE_PATTERN.search(resource_signal.reason_and_text)
        resource = (match["what"] or match["cond"] or "").lower() if match else ""
        headline = f"{signal_group.subject} was Evicted" + (
            f": the node was low on resource {resource}" if match and match["what"] else ""
        )
        workload = signal_group.primary_signal.workload
        last_seen_at = max(
            (signal.last_seen for signal, _ in signal_group.signals if signal.last_seen), default=None
        )
        has_recovered = (
            has_all_pods_ready(context, workload)
            and not is_recent(context, last_seen_at)
            and not _is_any_node_still_evicting(context)
        )
        eviction_finding = build_signal_finding(
            context, "evicted_pods", "resource_exhaustion" if match else "infrastructure", signal_group, headline,
            facts={"resource": resource, "key": resource}, state="recovered" if has_recovered else "active",
        )  # fmt: skip
        eviction_finding = replace(
            eviction_finding, headline=Statement(headline, (resource_signal.evidence_call,))
        )
        yield replace(
            eviction_finding,
            since=_find_eviction_time(context, signal_group.subject),
            moments=eviction_finding.moments or _build_pod_disruption_moments(context, signal_group.subject),
        )


def _find_eviction_time(context: DiagnosisContext, ref: ObjectRef) -> datetime | None:
    """Return the time when a pod was evicted, or None if no event, condition or container state shows it.

    The pod status alone gives only the creation time of the pod, which is not the eviction time.
    """
    candidate_times = [
        event.first_seen
        for event in context.list_events_about(ref)
        if _EVICTED_PATTERN.search(f"{event.reason} {event.message}")
    ]
    pod = context.pod_by_ref.get(ref)
    if pod:
        candidate_times.append(pod.get_condition("DisruptionTarget").get_time("lastTransitionTime"))
        candidate_times += [container.last_termination.get_time("finishedAt") for container in pod.containers]
    return next((timestamp for timestamp in candidate_times if timestamp), None)


def _build_pod_disruption_moments(context: DiagnosisContext, ref: ObjectRef) -> tuple[Moment, ...]:
    pod = context.pod_by_ref.get(ref)
    return build_condition_timeline_entry(ref, pod.get_condition("DisruptionTarget")) if pod else ()


def _is_any_node_still_evicting(context: DiagnosisContext) -> bool:
    """Return whether a node has recently reported that it reached an eviction threshold."""
    return any(
        event.reason == "EvictionThresholdMet" and is_recent(context, event.last_seen)
        for event in context.events
    )


def build_eviction_brief(finding: Finding) -> Brief:
    resource = finding.facts["resource"]
    reason_clause = f": the node is low on {resource}" if resource else ""
    step = f"free {resource or 'resources'} on the node"
    return Brief(
        f"loses pods to eviction{reason_clause}", f"{step} or move the pods", next_step_in_place=step
    )


CHECK = Check(
    find_evicted_pods,
    build_eviction_brief,
    symptom=Symptom.EVICTED,
    remedy=RemedyKind.REPAIR_NODE,
    traits=Trait.POD_FAULT,
)
