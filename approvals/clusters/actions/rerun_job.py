"""The action that runs a finished Job again, as a new Job with the same spec."""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.edits.grants import reject_own_object
from interlock.approvals.clusters.edits.privileges import list_closed_node_access
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.job_copies import copy_job_metadata, copy_job_spec, list_admitted_placements
from interlock.approvals.clusters.job_starts import (
    JOBS,
    JobStartAction,
    describe_node_access,
    list_cronjob_warnings,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import Assessment, ObjectArgs, Target
from interlock.approvals.contract.writes import Create
from interlock.approvals.gate.permits import RERUN_ANNOTATION
from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX, TASK_LABEL
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, PolicyDenied

_TOOL_BY_HOOK_ANNOTATION = {"helm.sh/hook": "Helm", "argocd.argoproj.io/hook": "Argo CD"}


class RerunJobArgs(ObjectArgs):
    """The Job to run again."""


class RerunJob(JobStartAction[RerunJobArgs]):
    """Run a complete or failed Job again, under a new name.

    It needs an open namespace or `approvals.edits.rerun_jobs`. A task's Job, a JobSet's Job and a hook of Helm or Argo CD are never
    rerun. It is high risk if the Job has access to its node, or if it or one of its reruns may have succeeded.
    """

    name = "rerun-job"
    title = "Run a finished Job again"
    risks = ("medium", "high")
    can_be_gitops_managed = False
    args = RerunJobArgs

    @override
    def resolve_target(self, args: RerunJobArgs) -> Target:
        return Target(args.cluster, JOBS, args.namespace, args.name)

    @override
    def read_current_state(self, args: RerunJobArgs, context: ActionContext) -> ObservedState:
        if not context.edits.can_rerun_jobs(args.namespace):
            raise PolicyDenied(
                "reruns of Jobs are not enabled",
                rule="rerun-disabled",
                hint="open the namespace, or set approvals.edits.rerun_jobs to true",
            )
        if args.namespace in context.edits.protected_namespaces:
            raise PolicyDenied(
                f"approvals.edits.protected_namespaces lists {args.namespace}", rule="edit-protected"
            )
        job = self.fetch_target(args, context)
        _require_rerunnable_job(job)
        if not context.edits.rerun_jobs:
            target = self.resolve_target(args)
            for access in list_closed_node_access(target, {}, job.raw, context.edits):
                raise PolicyDenied(
                    f"access to a node stays closed, and {job} has {access}",
                    rule="rerun-disabled",
                    hint="set approvals.edits.rerun_jobs to true",
                )
        cronjobs = []
        if job.controller and job.controller[0] == "CronJob":
            with suppress(NotFound):
                cronjobs.append(context.cluster.get("cronjobs.batch", job.controller[1], args.namespace))
        fields: Document = {
            "spec": copy_job_spec(job),
            "its result": job.has_condition("Complete"),
            "its CronJob's spec.suspend": any(cronjob.get_bool("spec", "suspend") for cronjob in cronjobs),
        }
        return ObservedState(job, fields, tuple(cronjobs))

    @override
    def write(self, args: RerunJobArgs, observed: ObservedState) -> Create:
        job = observed.object
        metadata: Document = {
            "namespace": args.namespace,
            "labels": copy_job_metadata(job, "labels"),
            "annotations": {**copy_job_metadata(job, "annotations"), RERUN_ANNOTATION: _get_first_name(job)},
        }
        for cronjob in observed.related_objects:  # It then counts the run, and removes it in time.
            owner: JsonValue = {
                "apiVersion": cronjob.get_text("apiVersion"),
                "kind": "CronJob",
                "name": cronjob.name,
                "uid": cronjob.uid,
                "controller": True,
            }
            metadata["ownerReferences"] = [owner]
        body: Document = {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": metadata,
            "spec": copy_job_spec(job),
        }
        return Create(JOBS, args.namespace, args.name, body)

    @override
    def assess_preview(
        self, args: RerunJobArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        reasons = describe_node_access(self.write(args, observed))
        reasons[:0] = _describe_other_runs(args, observed.object, context)
        if observed.object.has_condition("Complete"):
            reasons.insert(0, "the Job succeeded, so its work is done twice")
        return Assessment("high" if reasons else "medium", reasons=tuple(dict.fromkeys(reasons)))

    @override
    def warnings(self, args: RerunJobArgs, observed: ObservedState) -> tuple[str, ...]:
        job = observed.object
        warnings = [
            warning for cronjob in observed.related_objects for warning in list_cronjob_warnings(cronjob)
        ]
        if job.controller and job.controller[0] != "CronJob":
            warnings.append(f"{' '.join(job.controller)} started the Job, and will not know of the new one")
        if placements := list_admitted_placements(job):
            warnings.append(
                f"the new Job keeps the {' and '.join(placements)} with which the old one was admitted"
            )
        return tuple(warnings)


def _require_rerunnable_job(job: KubeObject) -> None:
    account = job.get_text("spec", "template", "spec", "serviceAccountName")
    if TASK_LABEL in job.labels or account.startswith(ACCOUNT_PREFIX):
        raise PolicyDenied(f"{job} belongs to a task", rule="rerun-refused", hint="request run-task again")
    reject_own_object(job)
    if job.controller and job.controller[0] == "JobSet":
        raise PolicyDenied(
            f"{job} is a part of the JobSet {job.controller[1]}, whose pods find each other by their Jobs' names",
            rule="rerun-refused",
            hint="create the whole JobSet again",
        )
    for annotation, tool in _TOOL_BY_HOOK_ANNOTATION.items():
        if annotation in job.annotations:
            raise PolicyDenied(
                f"{job} is a hook of {tool}", rule="rerun-refused", hint=f"let {tool} run it with its release"
            )
    if not (job.has_condition("Complete") or job.has_condition("Failed")):
        raise BadInput(f"{job} has not ended", hint="only a Job that is complete or failed is rerun")


def _get_first_name(job: KubeObject) -> str:
    """Return the name of the Job with which the reruns began."""
    return job.annotations.get(RERUN_ANNOTATION) or job.name


def _list_same_runs(job: KubeObject, context: ActionContext) -> list[KubeObject]:
    """Return the first Job and all its reruns that still exist, the given Job among them."""
    jobs = context.cluster.list_objects(JOBS, job.namespace).objects
    names = {job.name, _get_first_name(job)}
    runs: list[KubeObject] = []
    while len(runs) < len(
        related := [other for other in jobs if {other.name, _get_first_name(other)} & names]
    ):
        runs = related
        names |= {name for run in runs for name in (run.name, _get_first_name(run))}
    # A name can be used again. The reruns of an earlier Job of that name did other work.
    first_start = next((_get_start(run) for run in runs if RERUN_ANNOTATION not in run.annotations), None)
    if first_start is None:
        return runs
    return [run for run in runs if (_get_start(run) or first_start) >= first_start]


def _get_start(job: KubeObject) -> datetime | None:
    return job.get_time("metadata", "creationTimestamp")


def _describe_other_runs(args: RerunJobArgs, job: KubeObject, context: ActionContext) -> list[str]:
    """Say why the Job's work may be done already."""
    runs = _list_same_runs(job, context) or [job]
    reasons = []
    for run in runs:
        if run.name == job.name or run.has_condition("Failed"):
            continue
        result = "succeeded" if run.has_condition("Complete") else "has not ended"
        reasons.append(f"{run.name} is a run of the same Job and {result}, so its work is done twice")
    if context.own_writes is None:
        return reasons
    copy_count = sum(RERUN_ANNOTATION in run.annotations for run in runs)
    if context.own_writes.count_reruns(args.cluster, runs) > copy_count:
        reasons.append("an earlier rerun is deleted and may have succeeded, so its work may be done twice")
    return reasons


ACTIONS = (RerunJob(),)
