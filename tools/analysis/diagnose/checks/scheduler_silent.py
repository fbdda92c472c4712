"""Pods that no scheduler has looked at: it is down, or they name one that does not run.

Detects: a pod without a node, without the condition PodScheduled and without any event, half a minute after it was made.
A scheduler that runs sets that condition within seconds, also when it finds no node.
Source: Kubernetes API, PodSpec.schedulerName and PodCondition PodScheduled; docs, "Configure Multiple Schedulers".
Severity: critical
Fix: restore kube-scheduler, or correct schedulerName.
Example: Pod shop/web-1 is Pending, and no scheduler has looked at it: kube-scheduler is probably down.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_SCHEDULING_GRACE_PERIOD = timedelta(seconds=30)
_DEFAULT_SCHEDULER = "default-scheduler"


def find_pods_ignored_by_scheduler(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that no scheduler has processed 30 seconds after its creation.

    A pod of the default scheduler is skipped if a newer pod got a node, because that scheduler is then
    running.
    """
    for pod in context.pods:
        if pod.is_healthy or not _is_pod_ignored_by_scheduler(context, pod):
            continue
        scheduler_name = pod.raw.get_text("spec", "schedulerName") or _DEFAULT_SCHEDULER
        if scheduler_name != _DEFAULT_SCHEDULER:
            likely_cause, next_step = (
                f"scheduler {scheduler_name}, which it names, probably does not run",
                f"start {scheduler_name}, or correct schedulerName",
            )
        elif not _has_newer_pod_been_scheduled(context, pod):
            likely_cause, next_step = (
                "kube-scheduler is probably down",
                "check kube-scheduler on the control plane",
            )
        else:
            continue
        problem = f"is Pending, and no scheduler has looked at it: {likely_cause}"
        yield build_object_finding(
            "scheduler_silent", pod.ref, problem, next_step, category="infrastructure", workload=pod.workload,
            since=pod.raw.created_at, sure=False,
        )  # fmt: skip


def _is_pod_ignored_by_scheduler(context: DiagnosisContext, pod: Pod) -> bool:
    created_at = pod.raw.created_at
    is_waiting = pod.phase == "Pending" and not pod.node and pod.deletion_time is None
    if (
        not is_waiting
        or created_at is None
        or context.now - created_at < _SCHEDULING_GRACE_PERIOD
        or pod.raw.get_children("spec", "schedulingGates")
    ):
        return False
    has_no_status = not pod.raw.get_children("status", "conditions") and not any(
        container.status for container in pod.containers
    )
    return (
        has_no_status
        and not context.list_events_about(pod.ref)
        and context.can_read_kind("events", pod.ref.namespace)
    )


def _has_newer_pod_been_scheduled(context: DiagnosisContext, pod: Pod) -> bool:
    """Return whether a pod created over 30 seconds later got a node, which shows that the scheduler runs.

    DaemonSet pods do not count.
    """
    cutoff = (pod.raw.created_at or context.now) + _SCHEDULING_GRACE_PERIOD
    return any(
        other_pod.node
        and other_pod.raw.created_at
        and other_pod.raw.created_at > cutoff
        and other_pod.workload.kind != "DaemonSet"
        for other_pod in context.pods
    )


CHECK = Check(
    find_pods_ignored_by_scheduler,
    explains=frozenset({"pods_not_ready", "replicas_mismatch", "rollout_stuck", "service_without_endpoints"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.REPAIR_DEPENDENCY,
)
