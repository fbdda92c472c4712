"""Nodes short of memory, disk or process ids.

Detects: conditions MemoryPressure, DiskPressure, PIDPressure and NetworkUnavailable that are True, and the events SystemOOM
and EvictionThresholdMet.
Source: Kubernetes API, NodeCondition; docs, "Node-pressure Eviction".
Severity: critical
Fix: free the resource that is short, or move pods away.
Example: DiskPressure True, reason KubeletHasDiskPressure.
Elsewhere: k8sgpt node.go; Popeye node.go (704-706).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_event_timeline_entry,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Event
from interlock.tools.analysis.diagnose.model import (
    Brief,
    Finding,
    Statement,
    build_get_object_call,
    build_list_events_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PROBLEM_CONDITIONS = ("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable")

_PROBLEM_AND_STEP_BY_PRESSURE = {
    "MemoryPressure": ("is short of memory", "free memory on the node"),
    "DiskPressure": ("is short of disk space", "free disk space on the node"),
    "PIDPressure": ("is short of process ids", "find the pod that starts too many processes"),
    "NetworkUnavailable": ("has no network", "check the network plugin of the node"),
    "eviction": ("is short of resources and evicts pods", "free resources on the node"),
    "memory": ("runs out of memory", "free memory on the node"),
}
_RELIEVED_BY_MOVING_PODS = frozenset({"MemoryPressure", "DiskPressure", "eviction", "memory"})


def find_nodes_under_pressure(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for nodes that report a pressure condition, an unavailable network, evictions or a
    system OOM kill.
    """
    yield from _find_node_system_oom_kills(context)
    yield from _find_evicting_nodes(context)
    for node in context.list_objects("nodes"):
        ref = ObjectRef("Node", "", node.name)
        for condition_type in PROBLEM_CONDITIONS:
            condition = node.get_condition(condition_type)
            if condition.get_text("status") == "True":
                text = f"{ref} has condition {condition_type} True"
                is_unready = node.get_condition("Ready").get_text("status") in ("False", "Unknown")
                is_node_broken = is_unready or condition_type == "NetworkUnavailable"
                yield Finding(
                    "node_pressure", "infrastructure" if is_node_broken else "resource_exhaustion", ref, ref,
                    Statement(text, (build_get_object_call(ref),)), since=condition.get_time("lastTransitionTime"),
                    facts={"node": node.name, "pressure": condition_type, "key": condition_type}, moments=build_condition_timeline_entry(ref, condition),
                )  # fmt: skip


def _find_evicting_nodes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for nodes that evict pods, or recently did, while their conditions show no pressure."""
    for node_name, event in _collect_node_eviction_threshold_events(context).items():
        ref = ObjectRef("Node", "", node_name)
        text = f"{ref} reports EvictionThresholdMet: {quote_excerpt(event.message)}"
        # The condition is cleared only minutes after the pressure ends, so an older event means that the
        # pressure is over.
        is_active = is_recent(context, event.last_seen)
        yield Finding(
            "node_pressure", "resource_exhaustion", ref, ref, Statement(text, (build_list_events_call(event.subject),)),
            "active" if is_active else "recovered", since=event.first_seen, until=None if is_active else event.last_seen,
            facts={"node": node_name, "pressure": "eviction", "key": "EvictionThresholdMet"}, moments=build_first_event_timeline_entry([event]),
        )  # fmt: skip


def _collect_node_eviction_threshold_events(context: DiagnosisContext) -> dict[str, Event]:
    nodes_under_pressure = {
        node.name
        for node in context.list_objects("nodes")
        if any(node.has_condition(condition_type) for condition_type in PROBLEM_CONDITIONS)
    }
    node_names = dict.fromkeys(
        [*(node.name for node in context.list_objects("nodes")), *(pod.node for pod in context.pods)]
    )
    event_by_node: dict[str, Event] = {}
    for node_name in node_names:
        for event in (
            context.list_node_events(node_name) if node_name and node_name not in nodes_under_pressure else ()
        ):
            if event.reason == "EvictionThresholdMet" and context.is_event_recent(event):
                event_by_node[node_name] = event
    return event_by_node


def _find_node_system_oom_kills(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for nodes that killed a process because the node itself ran out of memory.

    No container status shows such a kill.
    """
    for node in context.list_objects("nodes"):
        oom_events = [event for event in context.list_node_events(node.name) if event.reason == "SystemOOM"]
        if event := next(filter(context.is_event_recent, reversed(oom_events)), None):
            ref = ObjectRef("Node", "", node.name)
            text = f"{ref} reports SystemOOM: {quote_excerpt(event.message)}"
            yield Finding(
                "node_pressure", "resource_exhaustion", ref, ref, Statement(text, (build_list_events_call(event.subject),)),
                since=event.first_seen, facts={"node": node.name, "pressure": "memory", "key": "SystemOOM"}, moments=build_first_event_timeline_entry([event]),
            )  # fmt: skip


def build_node_pressure_brief(finding: Finding) -> Brief:
    """Return the summary and next step that fit the kind of node pressure."""
    problem, next_step = _PROBLEM_AND_STEP_BY_PRESSURE[finding.facts["pressure"]]
    if finding.facts["pressure"] in _RELIEVED_BY_MOVING_PODS:
        return Brief(problem, f"{next_step} or move pods away", next_step_in_place=next_step)
    return Brief(problem, next_step)


CHECK = Check(
    find_nodes_under_pressure,
    build_node_pressure_brief,
    symptom=Symptom.NODE_PRESSURE,
    remedy=RemedyKind.REPAIR_NODE,
)
