"""Nodes that cannot be drained, because a PodDisruptionBudget allows no pod to go.

Detects: a cordoned node, and a pod on it whose budget has `disruptionsAllowed: 0`.
Source: Kubernetes docs, "Disruptions"; PodDisruptionBudgetStatus.
Severity: warning
Fix: run one more replica while the node is drained, or loosen the budget.
Example: PodDisruptionBudget shop/cart allows no pod of cart to leave Node worker-2, which is cordoned.
Elsewhere: k8sgpt pdb.go (budgets that match no pod); Popeye pdb.go (900, the same).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef, build_ref
from interlock.core.clusters.selectors import matches_label_selector
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_blocked_node_drains(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each PodDisruptionBudget that blocks the drain of a node.

    Budgets are read only if a cordoned node has pods to drain.
    """
    cordoned_nodes = {
        node.name for node in context.list_objects("nodes") if node.get_bool("spec", "unschedulable")
    }
    pods_to_drain = [
        pod
        for pod in context.pods
        if pod.node in cordoned_nodes and not pod.has_succeeded and pod.workload.kind != "DaemonSet"
    ]
    for budget in context.list_optional_objects("poddisruptionbudgets") if pods_to_drain else ():
        protected_pods = [
            pod
            for pod in pods_to_drain
            if pod.ref.namespace == budget.namespace
            and matches_label_selector(budget.get_child("spec", "selector"), pod.raw.labels)
        ]
        if (
            protected_pods
            and budget.get_int("status", "disruptionsAllowed") == 0
            and budget.get_int("status", "expectedPods")
        ):
            pod = protected_pods[0]
            problem = f"allows no pod of {pod.workload.name} to leave Node {pod.node}, which is cordoned"
            step = f"run one more replica of {pod.workload.name} while the node is drained"
            finding = build_object_finding(
                "drain_blocked",
                build_ref(budget),
                problem,
                step,
                workload=pod.workload,
                severity="warning",
            )
            yield replace(finding, related=(*finding.related, ObjectRef("Node", "", pod.node)))


CHECK = Check(find_blocked_node_drains, symptom=Symptom.STUCK_DELETION, remedy=RemedyKind.SCALE)
