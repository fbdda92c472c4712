"""Workloads with fewer Ready pods than they want.

Detects: `status.readyReplicas` below `spec.replicas` (DaemonSets: numberReady below desiredNumberScheduled).
Source: Kubernetes API, DeploymentStatus, StatefulSetStatus, DaemonSetStatus.
Severity: warning
Fix: follow the cause that is tied to it.
Example: Deployment shop/api has 1 of 3 replicas ready.
Elsewhere: k8sgpt deployment.go, daemonset.go; Popeye dp.go, sts.go (501), rs.go (1120).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_condition_timeline_entry
from interlock.tools.analysis.diagnose.findings.workload_state import (
    read_ready_and_desired_counts,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_workloads_missing_ready_replicas(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that has fewer Ready pods than desired."""
    for ref, workload in context.workloads.items():
        replica_counts = read_ready_and_desired_counts(context, ref)
        if replica_counts and replica_counts[0] < replica_counts[1]:
            available_condition = workload.get_condition("Available")
            unavailable_since = (
                available_condition.get_time("lastTransitionTime")
                if available_condition.get_text("status") == "False"
                else None
            )
            text = f"{ref} has {replica_counts[0]} of {replica_counts[1]} replicas ready"
            yield Finding(
                "replicas_mismatch", "unknown", ref, ref, Statement(text, (build_get_object_call(ref),)), part="effect",
                severity="critical" if replica_counts[0] == 0 else "warning", since=unavailable_since,
                facts={"ready": str(replica_counts[0]), "wanted": str(replica_counts[1])},
                moments=build_condition_timeline_entry(ref, available_condition) if unavailable_since else (),
            )  # fmt: skip


CHECK = Check(
    find_workloads_missing_ready_replicas,
    Brief("has fewer Ready pods than it wants", "read the events of its pods"),
    symptom=Symptom.NOT_READY,
    remedy=RemedyKind.INVESTIGATE,
)
