"""Pods that are held back by a scheduling gate, so that the scheduler does not look at them.

Detects: condition PodScheduled with reason SchedulingGated for more than five minutes.
Source: Kubernetes docs, "Pod Scheduling Readiness".
Severity: warning
Fix: see why the controller that set the gate does not take it away.
Example: Pod ml/train-1 waits for the scheduling gate example.com/quota.
Elsewhere: k8sgpt pod.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_GATE_GRACE_PERIOD = timedelta(minutes=5)


def find_scheduling_gated_pods(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for pods over five minutes old that a scheduling gate holds back, one per workload."""
    reported_workloads: set[object] = set()
    for pod in context.pods:
        is_gated = (
            not pod.is_healthy and pod.get_condition("PodScheduled").get_text("reason") == "SchedulingGated"
        )
        if (
            is_gated
            and pod.workload not in reported_workloads
            and pod.raw.created_at
            and context.now - pod.raw.created_at > _GATE_GRACE_PERIOD
        ):
            reported_workloads.add(pod.workload)
            gate_names = " and ".join(
                gate.get_text("name") for gate in pod.raw.get_children("spec", "schedulingGates")
            )
            problem = f"is not scheduled yet: it waits for the scheduling gate {gate_names}"
            yield build_object_finding("scheduling_gate", pod.ref, problem, f"see why the controller behind {gate_names} does not release it",
                        workload=pod.workload, severity="warning", since=pod.raw.created_at)  # fmt: skip


CHECK = Check(
    find_scheduling_gated_pods,
    explains=frozenset({"pods_not_ready", "replicas_mismatch"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.INVESTIGATE,
)
