"""Pods that may not share a node with each other, where there are fewer nodes than pods.

Detects: a pod that cannot be scheduled, whose required anti-affinity by host name selects its own labels, while every
node that is open holds such a pod.
Source: Kubernetes docs, "Inter-pod affinity and anti-affinity".
Severity: critical
Fix: add a node, lower the replicas, or prefer the distance where it is required.
Example: Pod infra/quorum-3 may not share a node with the others of its workload: 2 nodes hold one each.
Elsewhere: k8sgpt pod.go (quotes the scheduler).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.selectors import matches_label_selector
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.scheduling import list_unschedulable_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_REQUIRED_ANTI_AFFINITY_PATH = (
    "spec",
    "affinity",
    "podAntiAffinity",
    "requiredDuringSchedulingIgnoredDuringExecution",
)
_HOSTNAME_TOPOLOGY_KEY = "kubernetes.io/hostname"


def find_pods_blocked_by_anti_affinity(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each unscheduled pod that may not share a node with the other pods of its workload."""
    for pod in list_unschedulable_pods(context):
        occupied_nodes = {
            sibling_pod.node
            for sibling_pod in context.list_workload_pods(pod.workload)
            if sibling_pod.node and not sibling_pod.has_succeeded
        }
        if occupied_nodes and _has_self_anti_affinity(pod):
            node_count_text = f"{len(occupied_nodes)} node{'s' if len(occupied_nodes) > 1 else ''}"
            problem = f"may not share a node with the other pods of its workload (anti-affinity), which are on {node_count_text}"
            next_step = f"add a node, or run {len(occupied_nodes)} replicas"
            yield build_object_finding(
                "pods_apart", pod.ref, problem, next_step, workload=pod.workload, since=pod.raw.created_at
            )


def _has_self_anti_affinity(pod: Pod) -> bool:
    rules = [
        rule
        for rule in pod.raw.get_children(*_REQUIRED_ANTI_AFFINITY_PATH)
        if rule.get_text("topologyKey") == _HOSTNAME_TOPOLOGY_KEY
    ]
    return any(matches_label_selector(rule.get_child("labelSelector"), pod.raw.labels) for rule in rules)


CHECK = Check(
    find_pods_blocked_by_anti_affinity,
    explains=frozenset({"pending_placement", "pending_resources"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.ADD_CAPACITY,
)
