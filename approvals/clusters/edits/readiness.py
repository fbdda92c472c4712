"""Verifies an edited object by what it reports itself: a Job by its end, anything else by its Ready condition.

A controller may report only after a while, so such an object is watched for `stable_seconds`.
"""

from __future__ import annotations

from typing import Literal

from interlock.approvals.clusters.job_endings import EndedJob, find_job_ending
from interlock.approvals.contract.model import EffectStatus, build_effect_status
from interlock.core.clusters.discovery import is_built_in_group
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.text.untrusted import Untrusted

READINESS_MARK = "reports_readiness"


def can_report_readiness(resource: str) -> bool:
    """Return whether a new object of this kind may say by itself that it works."""
    return resource in ("pods", "jobs.batch") or not is_built_in_group(resource.partition(".")[2])


def check_readiness(subject: KubeObject) -> EffectStatus:
    if subject.get_text("apiVersion") == "batch/v1":
        return _check_job(subject)
    if subject.get_text("apiVersion") == "v1":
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


def _check_job(job: KubeObject) -> EffectStatus:
    ending = find_job_ending(job)
    if ending is None:
        return build_effect_status("verified", f"{job} was created, and has not ended yet")
    ended_job = EndedJob(job.namespace, job.name, ending)
    state: Literal["failed", "verified"] = "failed" if ending.outcome == "failed" else "verified"
    return EffectStatus(state, Untrusted(ended_job.format_sentence()), job=ended_job)


def _check_pod(pod: KubeObject) -> EffectStatus:
    evidence = f"{pod} is {compute_pod_status(pod).status_text}"
    phase = pod.get_text("status", "phase")
    if phase == "Failed":
        return EffectStatus("failed", Untrusted(evidence), not_working=True)
    return build_effect_status(
        "verified" if phase == "Succeeded" or pod.has_condition("Ready") else "not yet", evidence
    )
