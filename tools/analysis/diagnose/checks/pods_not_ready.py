"""Pods that are not Ready, whatever the reason: the symptom other findings explain.

Detects: condition Ready that is not True on pods that are neither done nor on their way out.
Source: Kubernetes docs, "Pod Lifecycle", Pod conditions.
Severity: warning
Fix: follow the cause that is tied to it.
Example: Ready False, reason ContainersNotReady.
Elsewhere: k8sgpt pod.go; Popeye container_status.go (204), pod.go (207).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_condition_timeline_entry
from interlock.tools.analysis.diagnose.findings.workload_state import is_pod_superseded
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_not_ready_pods(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that is not Ready.

    Finished pods, Job pods and pods that a rollout has replaced are skipped.
    """
    for pod in context.pods:
        if pod.is_healthy:
            continue
        ready_condition = pod.get_condition("Ready")
        is_finished_or_job = (
            pod.has_succeeded or pod.phase == "Failed" or pod.workload.kind in ("Job", "CronJob")
        )
        if (
            not is_finished_or_job
            and not pod.ready
            and (ready_condition or pod.phase in ("Pending", "Unknown"))
            and not is_pod_superseded(context, pod)
        ):
            problem = "is not Ready" if ready_condition else f"is in phase {pod.phase}"
            reason_text = (
                f", reason {ready_condition.get_text('reason')}" if ready_condition.get_text("reason") else ""
            )
            text = f"{pod.ref} {problem}{reason_text}"
            yield Finding(
                "pods_not_ready", "unknown", pod.ref, pod.workload, Statement(text, (build_get_object_call(pod.ref),)), part="effect",
                severity="warning", since=ready_condition.get_time("lastTransitionTime"), moments=build_condition_timeline_entry(pod.ref, ready_condition),
                facts={"node": pod.node, "hash": pod.template_hash, "key": pod.node if pod.phase == "Unknown" else ""},
            )  # fmt: skip


CHECK = Check(
    find_not_ready_pods,
    Brief("has pods that are not Ready", "read the events and the log of its pods"),
    symptom=Symptom.NOT_READY,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.ENDS_WHEN_READY,
)
