"""The action that deletes a finished Job and its pods."""

from __future__ import annotations

from typing import override

from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius
from interlock.approvals.clusters.deletion import DeletionAction
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ObjectArgs,
    Target,
    UndoRequest,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest

_KIND = "jobs.batch"


class JobArgs(ObjectArgs):
    """The Job to delete."""


class DeleteJob(DeletionAction[JobArgs]):
    """Delete a completed or failed Job and its remaining pods."""

    name = "delete-job"
    title = "Delete a finished Job"
    effect_description = "no Job of that uid exists any more"
    undo_description = "nothing: the Job's record and its logs are gone"
    risks = ("low",)
    args = JobArgs

    @override
    def resolve_target(self, args: JobArgs) -> Target:
        return Target(args.cluster, _KIND, args.namespace, args.name)

    @override
    def read_current_state(self, args: JobArgs, context: ActionContext) -> ObservedState:
        job = context.cluster.get(_KIND, args.name, args.namespace)
        if not _get_job_terminal_condition(job):
            raise BadInput(
                f"{job} has not ended",
                hint="only a Job that is complete or failed is deleted; delete-object ends a running one",
            )
        return ObservedState(job, {"ended": _get_job_terminal_condition(job)})

    @override
    def build_undo_request(self, args: JobArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="the Job's record and the logs of its pods are gone")

    @override
    def compute_blast_radius(
        self, args: JobArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        pods = context.cluster.list_objects(
            "pods", args.namespace, label_selector=f"job-name={args.name}"
        ).objects
        return build_blast_radius(
            context, observed.object, pods, notes=("the logs of these pods are lost",) if pods else ()
        )


def _get_job_terminal_condition(job: KubeObject) -> str:
    return next(
        (
            condition.get_text("type")
            for condition in job.get_children("status", "conditions")
            if condition.get_text("type") in ("Complete", "Failed") and condition.get_text("status") == "True"
        ),
        "",
    )


ACTIONS = (DeleteJob(),)
