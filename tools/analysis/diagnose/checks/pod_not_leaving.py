"""Pods that were told to go and are still there long after their time.

Detects: a pod whose `deletionTimestamp`, which counts its grace period in, passed ten minutes ago. What a rollout left
behind while the new pods serve in full is no trouble.
Source: Kubernetes docs, "Pod Lifecycle", Termination of Pods.
Severity: warning
Fix: see whether its node answers; a finalizer has a controller that has to take it away.
Example: Pod shop/db-0 should have been gone 40 minutes ago; Node worker-2 does not confirm it.
Elsewhere: Popeye container_status.go (200).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_pod_superseded
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MIN_OVERDUE_TIME = timedelta(minutes=10)


def find_pods_stuck_terminating(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that still exists ten minutes after its deletion deadline.

    Pods that a rollout has replaced are skipped.
    """
    for pod in context.pods:
        if (
            pod.is_healthy
            or pod.deletion_time is None
            or context.now - pod.deletion_time < _MIN_OVERDUE_TIME
            or is_pod_superseded(context, pod)
        ):
            continue
        finalizers = " and ".join(pod.raw.get_string_list("metadata", "finalizers"))
        blocker = (
            f"finalizer {finalizers} holds it"
            if finalizers
            else f"Node {pod.node}{_format_node_not_ready_clause(context, pod.node)} does not confirm that it ended"
        )
        next_step = (
            f"repair the controller that owns {finalizers}"
            if finalizers
            else f"check whether Node {pod.node} answers"
        )
        yield build_object_finding("pod_not_leaving", pod.ref, f"has a pod that does not go away: {blocker}", next_step, category="infrastructure",
                    workload=pod.workload, severity="warning", since=pod.deletion_time)  # fmt: skip


def _format_node_not_ready_clause(context: DiagnosisContext, node_name: str) -> str:
    """Return `, which is NotReady,` if the node is known to be not Ready, otherwise ''."""
    node = next(
        (candidate for candidate in context.list_nodes_if_complete() if candidate.name == node_name), None
    )
    ready_condition = node.get_condition("Ready") if node else None
    return ", which is NotReady," if ready_condition and ready_condition.get_text("status") != "True" else ""


CHECK = Check(
    find_pods_stuck_terminating,
    explains=frozenset({"pods_not_ready", "replicas_mismatch", "rollout_stuck"}),
    symptom=Symptom.STUCK_DELETION,
    remedy=RemedyKind.INVESTIGATE,
)
