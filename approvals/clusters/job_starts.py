"""The base class of actions that start a Job from something in the cluster. The follow-up reports how it ends."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, override

from interlock.approvals.clusters.job_endings import EndedJob, find_job_ending, read_deleted_job_ending
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ArgsT,
    EffectStatus,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.writes import Create
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.canonical_json import Digest
from interlock.core.text.untrusted import Untrusted

JOBS = "jobs.batch"


class JobStartAction(Action[ArgsT]):
    """Creates one Job. Its name ends with the proposal's digest, so it is created at most once."""

    effect_description = "the Job was created, and does not fail while it is watched"
    waiting_template = "the Job of {} was created; Interlock watches it"
    undo_description = "nothing: what a Job did is its own matter"

    @override
    def check_effect(self, args: ArgsT, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        job = _find_started_job(context, intent)
        namespace = intent.target.namespace
        name = Create(JOBS, namespace, intent.target.name, {}).format_object_name(intent.digest)
        ending = find_job_ending(job) if job else read_deleted_job_ending(context.cluster, namespace, name)
        if ending is None:
            # A queue such as Kueue suspends a new Job until there is room for it.
            is_suspended = job is not None and job.get_bool("spec", "suspend")
            progress = "is suspended, and starts when its queue admits it" if is_suspended else "is running"
            return build_effect_status("verified", f"{job} {progress}")
        ended_job = EndedJob(namespace, name, ending)
        # A Job that is gone was created all the same.
        state: Literal["failed", "verified"] = "failed" if ending.outcome == "failed" else "verified"
        return EffectStatus(state, Untrusted(ended_job.format_sentence()), job=ended_job)

    @override
    def list_pods_to_monitor(
        self, args: ArgsT, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        # Monitor the Job instead of its pods. A Job may retry a pod, and the Job's own condition shows when
        # it has failed.
        job = _find_started_job(context, intent)
        return [job] if job is not None and not job.has_condition("Complete") else []

    @override
    def build_undo_request(self, args: ArgsT, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="what a Job did is not undone by deleting it")


def describe_node_access(creation: Create) -> list[str]:
    """Say which access to its node the new Job has."""
    from interlock.core.assessment.rights import list_host_rights

    return [f"the Job has {access}" for access in list_host_rights(KubeObject(creation.body))]


def list_cronjob_warnings(cronjob: KubeObject) -> tuple[str, ...]:
    """Say why the CronJob itself would start no Job now."""
    warnings = []
    if cronjob.get_bool("spec", "suspend"):
        warnings.append(f"the CronJob {cronjob.name} is suspended, and this runs it anyway")
    active_count = len(cronjob.get_children("status", "active"))
    concurrency_policy = cronjob.get_text("spec", "concurrencyPolicy") or "Allow"
    if active_count and concurrency_policy != "Allow":
        warnings.append(
            f"{active_count} of its Jobs run now, and its concurrencyPolicy is {concurrency_policy}"
        )
    return tuple(warnings)


def _find_started_job(context: ActionContext, intent: WriteIntent) -> KubeObject | None:
    jobs = context.cluster.list_objects(JOBS, intent.target.namespace).objects
    return next((job for job in jobs if job.annotations.get(PROPOSAL_ANNOTATION) == intent.digest), None)
