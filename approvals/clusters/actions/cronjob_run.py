"""The action that starts one Job from a CronJob immediately."""

from __future__ import annotations

from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.actions.cronjob_suspend import CronJobArgs
from interlock.approvals.clusters.job_starts import (
    JobStartAction,
    describe_node_access,
    list_cronjob_warnings,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.model import (
    Target,
)
from interlock.approvals.contract.writes import Create

KIND = "cronjobs.batch"
_INSTANTIATE_ANNOTATION = "cronjob.kubernetes.io/instantiate"


class CronJobRun(JobStartAction[CronJobArgs]):
    """Create one Job from a CronJob's template.

    The Job's name ends with the proposal's digest, so the Job is created at most once.
    """

    name = "cronjob-run"
    title = "Run a CronJob now"
    risks = ("medium",)
    args = CronJobArgs

    @override
    def resolve_target(self, args: CronJobArgs) -> Target:
        return Target(args.cluster, KIND, args.namespace, args.name)

    @override
    def read_current_state(self, args: CronJobArgs, context: ActionContext) -> ObservedState:
        cronjob = context.cluster.get(KIND, args.name, args.namespace)
        return ObservedState(
            cronjob,
            cronjob.get_value("spec", "jobTemplate"),
            path="spec.jobTemplate",
            effect_fields={"spec.suspend": bool(cronjob.get_bool("spec", "suspend"))},
        )

    @override
    def write(self, args: CronJobArgs, observed: ObservedState) -> Create:
        template, cronjob = observed.object.get_child("spec", "jobTemplate"), observed.object
        owner: dict[str, JsonValue] = {
            "apiVersion": cronjob.get_text("apiVersion"),
            "kind": "CronJob",
            "name": cronjob.name,
            "uid": cronjob.uid,
            "controller": True,
        }
        metadata: dict[str, JsonValue] = {
            "namespace": args.namespace,
            "labels": dict(template.get_child("metadata", "labels").raw),
            "annotations": {
                **template.get_child("metadata", "annotations").raw,
                _INSTANTIATE_ANNOTATION: "manual",
            },
            "ownerReferences": [owner],
        }
        body: dict[str, JsonValue] = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata}
        return Create("jobs.batch", args.namespace, args.name, body | {"spec": template.get_value("spec")})

    @override
    def warnings(self, args: CronJobArgs, observed: ObservedState) -> tuple[str, ...]:
        return (*describe_node_access(self.write(args, observed)), *list_cronjob_warnings(observed.object))


ACTIONS = (CronJobRun(),)
