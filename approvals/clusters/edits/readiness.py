"""Verifies an edited object by what it reports itself: a Job by its pods and its end, others by their readiness.

A controller may report only after a while, so such an object is watched for `stable_seconds`.
"""

from __future__ import annotations

from typing import Literal

from interlock.approvals.clusters.field_checks import get_desired_replicas
from interlock.approvals.clusters.job_endings import EndedJob, find_job_ending
from interlock.approvals.clusters.workloads import list_pods_matching_selector
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import EffectStatus, build_effect_status
from interlock.core.clusters.discovery import is_built_in_group
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.text.untrusted import Untrusted

READINESS_MARK = "reports_readiness"
_REPLICA_SETS = ("replicasets.apps", "replicationcontrollers")


def can_report_readiness(resource: str) -> bool:
    """Return whether a new object of this kind may say by itself that it works."""
    return resource in ("pods", "jobs.batch", *_REPLICA_SETS) or not is_built_in_group(
        resource.partition(".")[2]
    )


def check_readiness(resource: str, subject: KubeObject, context: ActionContext) -> EffectStatus:
    if resource == "jobs.batch":
        return _check_job(subject, context)
    if resource in _REPLICA_SETS:
        ready_count = subject.get_int("status", "readyReplicas") or 0
        count = get_desired_replicas(subject)
        evidence = f"{subject} has {ready_count} of {count} pods Ready"
        return build_effect_status(
            "verified" if ready_count >= count else "not yet", evidence, progress=ready_count
        )
    if resource == "pods":
        return _check_pod(subject)
    condition = subject.get_condition("Ready")
    if not condition:
        return build_effect_status("verified", f"{subject} is as asked, and has no Ready condition")
    seen_generation = condition.get_int("observedGeneration") or subject.get_int(
        "status", "observedGeneration"
    )
    if seen_generation and seen_generation < (subject.get_int("metadata", "generation") or 0):
        return build_effect_status("not yet", f"the controller of {subject} has not seen the change")
    if subject.has_condition("Ready"):
        return build_effect_status("verified", f"{subject} is as asked, and Ready")
    details = (condition.get_text("reason"), condition.get_text("message"))
    return build_effect_status("not yet", ": ".join(filter(None, (f"{subject} is not Ready", *details))))


def _check_job(job: KubeObject, context: ActionContext) -> EffectStatus:
    ending = find_job_ending(job)
    if ending is None:
        return _check_job_start(job, context)
    ended_job = EndedJob(job.namespace, job.name, ending)
    state: Literal["failed", "verified"] = "failed" if ending.outcome == "failed" else "verified"
    return EffectStatus(state, Untrusted(ended_job.format_sentence()), job=ended_job)


def _check_job_start(job: KubeObject, context: ActionContext) -> EffectStatus:
    """A Job whose image cannot be pulled never fails by itself."""
    if job.get_bool("spec", "suspend"):
        return build_effect_status("verified", f"{job} is suspended, and starts when its queue admits it")
    pods = list_pods_matching_selector(context, job)
    if any(pod.get_text("status", "phase") != "Pending" for pod in pods):
        return build_effect_status("verified", f"{job} has started, and has not ended yet")
    if not pods:
        return build_effect_status("not yet", f"{job} has no pod")
    statuses = [
        *pods[0].get_children("status", "initContainerStatuses"),
        *pods[0].get_children("status", "containerStatuses"),
    ]
    # A pod may wait long for a node or a large image. The kubelet gives a message only with an error.
    has_error = any(status.get_text("state", "waiting", "message") for status in statuses)
    return build_effect_status(
        "not yet", f"{pods[0]} is {compute_pod_status(pods[0]).status_text}", busy=not has_error
    )


def _check_pod(pod: KubeObject) -> EffectStatus:
    evidence = f"{pod} is {compute_pod_status(pod).status_text}"
    phase = pod.get_text("status", "phase")
    if phase == "Failed":
        return EffectStatus("failed", Untrusted(evidence), not_working=True)
    return build_effect_status(
        "verified" if phase == "Succeeded" or pod.has_condition("Ready") else "not yet", evidence
    )
