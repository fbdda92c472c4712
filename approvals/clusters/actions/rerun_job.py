"""The action that runs a finished Job again, as a new Job with the same spec."""

from __future__ import annotations

from contextlib import suppress
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.edits.grants import reject_own_object
from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.clusters.job_starts import (
    JOBS,
    JobStartAction,
    describe_node_access,
    list_cronjob_warnings,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import Assessment, ObjectArgs, Target
from interlock.approvals.contract.writes import Create
from interlock.approvals.gate.permits import RERUN_ANNOTATION, is_reserved_metadata_key
from interlock.approvals.tasks.job_marks import ACCOUNT_PREFIX, TASK_LABEL
from interlock.core.clusters.object_diff import Diff, normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotFound, PolicyDenied

_DESCRIPTIVE_LABELS = {f"app.kubernetes.io/{name}" for name in ("name", "component", "part-of", "version")}
_TOOL_BY_HOOK_ANNOTATION = {"helm.sh/hook": "Helm", "argocd.argoproj.io/hook": "Argo CD"}


class RerunJobArgs(ObjectArgs):
    """The Job to run again."""


class RerunJob(JobStartAction[RerunJobArgs]):
    """Run a complete or failed Job again, unchanged, under a new name.

    Set `approvals.edits.rerun_jobs` to enable it. A task's Job and a hook of Helm or Argo CD are never rerun.
    It is high risk if the Job succeeded, or has access to its node.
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
        if not context.edits.rerun_jobs:
            raise PolicyDenied(
                "reruns of Jobs are not enabled",
                rule="rerun-disabled",
                hint="set approvals.edits.rerun_jobs to true",
            )
        if args.namespace in context.edits.protected_namespaces:
            raise PolicyDenied(
                f"approvals.edits.protected_namespaces lists {args.namespace}", rule="edit-protected"
            )
        job = self.fetch_target(args, context)
        _require_rerunnable_job(job)
        cronjobs = []
        if job.controller and job.controller[0] == "CronJob":
            with suppress(NotFound):
                cronjobs.append(context.cluster.get("cronjobs.batch", job.controller[1], args.namespace))
        fields: Document = {
            "spec": _copy_spec(job),
            "its result": job.has_condition("Complete"),
            "its CronJob's spec.suspend": any(cronjob.get_bool("spec", "suspend") for cronjob in cronjobs),
        }
        return ObservedState(job, fields, tuple(cronjobs))

    @override
    def write(self, args: RerunJobArgs, observed: ObservedState) -> Create:
        job = KubeObject(normalize_object(observed.object.raw))
        metadata: Document = {
            "namespace": args.namespace,
            "labels": _omit_reserved_keys(job, "labels"),
            "annotations": {**_omit_reserved_keys(job, "annotations"), RERUN_ANNOTATION: args.name},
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
            "spec": _copy_spec(observed.object),
        }
        return Create(JOBS, args.namespace, args.name, body)

    @override
    def assess_preview(
        self, args: RerunJobArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        reasons = describe_node_access(self.write(args, observed))
        if observed.object.has_condition("Complete"):
            reasons.insert(0, "the Job succeeded, so its work is done twice")
        return Assessment("high" if reasons else "medium", reasons=tuple(dict.fromkeys(reasons)))

    @override
    def warnings(self, args: RerunJobArgs, observed: ObservedState) -> tuple[str, ...]:
        return tuple(
            warning for cronjob in observed.related_objects for warning in list_cronjob_warnings(cronjob)
        )


def _require_rerunnable_job(job: KubeObject) -> None:
    account = job.get_text("spec", "template", "spec", "serviceAccountName")
    if TASK_LABEL in job.labels or account.startswith(ACCOUNT_PREFIX):
        raise PolicyDenied(f"{job} belongs to a task", rule="rerun-refused", hint="request run-task again")
    reject_own_object(job)
    for annotation, tool in _TOOL_BY_HOOK_ANNOTATION.items():
        if annotation in job.annotations:
            raise PolicyDenied(
                f"{job} is a hook of {tool}", rule="rerun-refused", hint=f"let {tool} run it with its release"
            )
    if not (job.has_condition("Complete") or job.has_condition("Failed")):
        raise BadInput(f"{job} has not ended", hint="only a Job that is complete or failed is rerun")


def _copy_spec(job: KubeObject) -> Document:
    """Leave out the selector and the labels that the server derived from the Job's uid and name."""
    if job.get_bool("spec", "manualSelector"):
        return dict(job.get_child("spec").raw)
    spec = KubeObject(normalize_object(job.raw)).get_child("spec").raw
    return {key: value for key, value in spec.items() if key != "selector"}


def _omit_reserved_keys(job: KubeObject, section: str) -> Document:
    """With these, Helm or a GitOps tool would take the new Job for its own, and prune it."""
    entries = job.get_string_map("metadata", section)
    return {
        key: value
        for key, value in entries.items()
        if key in _DESCRIPTIVE_LABELS or not is_reserved_metadata_key(key)
    }


ACTIONS = (RerunJob(),)
