"""The action that runs a task: one Job from a reviewed template."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from typing import override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.helm_releases import list_rollback_workloads
from interlock.approvals.clusters.job_endings import (
    EndedJob,
    JobEnding,
    find_job_ending,
    read_deleted_job_ending,
)
from interlock.approvals.clusters.workloads import WORKLOAD_RESOURCES, list_pods_controlled_by_workload
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.model import (
    ActionArgs,
    Assessment,
    EffectStatus,
    Namespace,
    Preconditions,
    Preview,
    Target,
    UndoRequest,
    WriteIntent,
    WriteOutcome,
    build_effect_status,
)
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import Create
from interlock.approvals.tasks.catalogue import Task
from interlock.approvals.tasks.job import build_task_job
from interlock.approvals.tasks.job_marks import TASK_LABEL
from interlock.approvals.tasks.output import read_task_output
from interlock.approvals.tasks.requests.bound_request import (
    BoundRequest,
    SeenTarget,
    build_seen_values,
    compute_address_digest,
)
from interlock.approvals.tasks.requests.ending import is_call_known_as_not_made
from interlock.approvals.tasks.template import MAX_DEADLINE_SECONDS, ParameterName, TaskName
from interlock.core.clock import format_time
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, Diff, FieldChange, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, Forbidden, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import join_first_names

_JOBS = "jobs.batch"
_TERMINATION_SECONDS = 60
_MAX_NAMED_WORKLOADS = 10


class RunTaskArgs(ActionArgs):
    """The task to run, and its parameters."""

    namespace: Namespace = Field(description="the task's namespace")
    task: TaskName = Field(description="a name in `approvals.tasks`")
    parameters: dict[ParameterName, str | int] = Field(
        default_factory=dict, max_length=12, description="by name; `interlock tasks list` shows them"
    )
    seen_at: str = Field(
        "",
        pattern=r"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)?$",
        description="set when the task is offered or requested; a Helm rollback refuses a revision that is newer",
    )
    seen_target: SeenTarget | None = Field(
        None,
        exclude_if=lambda seen_target: seen_target is None,
        description="set by Interlock: what it read of a declared request's target",
    )


@dataclass(frozen=True, kw_only=True)
class _ObservedTask(ObservedState):
    task: Task
    job: Mapping[str, JsonValue]
    release_workloads: tuple[KubeObject, ...] = ()


class RunTask(Action[RunTaskArgs]):
    """Run a [task](../guides/tasks.md) that the team has enabled.

    The approval covers the whole Job, with its image digest. The Job has a deadline and is never retried.
    """

    name = "run-task"
    title = "Run a task"
    effect_description = "the Job is complete"
    waiting_template = "the Job of {} was created; Interlock waits for it to end"
    undo_description = "nothing, unless the task reports the earlier value"
    risks = ("medium", "high")
    can_be_gitops_managed = False
    previewed_args = ("seen_at", "seen_target")
    history_args = ("seen_target",)
    args = RunTaskArgs

    @override
    def describe_undo(self, args: RunTaskArgs) -> str:
        return "nothing" if args.seen_target else self.undo_description

    @override
    def resolve_time_args(self, args: RunTaskArgs, now: datetime) -> RunTaskArgs:
        # A time in the future would bind nothing.
        request_time = format_time(now)
        return args.model_copy(update={"seen_at": min(args.seen_at or request_time, request_time)})

    @override
    def normalize_args(self, args: RunTaskArgs, context: ActionContext) -> RunTaskArgs:
        declared_parameters = context.tasks.load_task(args.task).template.parameters
        defaults = {
            name: str(entry.default)
            for name, entry in declared_parameters.items()
            if entry.default is not None
        }
        parameters = {
            name: value for name, value in args.parameters.items() if str(value) != defaults.get(name)
        }
        return args if parameters == args.parameters else args.model_copy(update={"parameters": parameters})

    @override
    def resolve_target(self, args: RunTaskArgs) -> Target:
        return Target(args.cluster, "tasks", args.namespace, args.task)

    @override
    def can_wait_for_days(self, args: RunTaskArgs) -> bool:
        # The preview refuses `seen_target` for any task that is no declared request.
        return args.seen_target is not None

    @override
    def list_owner_groups(self, args: RunTaskArgs, context: ActionContext) -> tuple[str, ...]:
        owner = context.tasks.load_task(args.task).settings.owner
        return (owner,) if owner else ()

    @override
    def read_current_state(self, args: RunTaskArgs, context: ActionContext) -> ObservedState:
        task = context.tasks.load_task(args.task)
        task.require_supported_server()
        if not task.can_run_in(args.cluster):
            raise BadInput(f"the task {task.name} runs only in {', '.join(task.settings.clusters)}")
        if args.namespace != task.namespace:
            raise BadInput(f"the task {task.name} runs only in the namespace {task.namespace}")
        values = _build_job_values(task, args)
        job = build_task_job(task, values)
        workloads = []
        if task.is_helm_rollback:
            workloads = list_rollback_workloads(context, task.namespace, values["release"])
        return _ObservedTask(EMPTY_OBJECT, job, task=task, job=job, release_workloads=tuple(workloads))

    @override
    def write(self, args: RunTaskArgs, observed: ObservedState) -> Create:
        assert isinstance(observed, _ObservedTask)
        return Create(_JOBS, args.namespace, args.task, observed.job)

    @override
    def assess_preview(
        self, args: RunTaskArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        assert isinstance(observed, _ObservedTask)
        return Assessment(observed.task.template.risk)

    @override
    def list_other_targets(self, args: RunTaskArgs, observed: ObservedState) -> tuple[Target, ...]:
        assert isinstance(observed, _ObservedTask)
        resource_by_kind = {**WORKLOAD_RESOURCES, "CronJob": "cronjobs.batch"}
        return tuple(
            Target(args.cluster, resource_by_kind[workload.kind], workload.namespace, workload.name)
            for workload in observed.release_workloads
        )

    @override
    def warnings(self, args: RunTaskArgs, observed: ObservedState) -> tuple[str, ...]:
        assert isinstance(observed, _ObservedTask)
        if observed.task.is_helm_rollback:
            return _list_rollback_warnings(args)
        if observed.task.request:
            return (
                observed.task.description,
                "the call has no dry run; it is sent once, and only if the target is still as it was read",
                *_list_address_warnings(observed.task.request, args),
            )
        return (
            observed.task.description,
            "a task has no dry run: only its Job was checked, not what it does",
        )

    @override
    def compute_blast_radius(
        self, args: RunTaskArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        assert isinstance(observed, _ObservedTask)
        task = observed.task
        notes = [
            f"one Job as {task.account}, for at most {task.template.deadline_seconds} s, with no retry",
            f"it runs {' '.join(task.template.command)} in {task.template.image}",
        ]
        if task.request:  # The command's last argument is the declaration, and the card has the call.
            notes[-1] = f"it sends one call to {task.request.settings.url} from {task.template.image}"
        if task.settings.secret:
            notes.append(f"it can read secrets/{task.settings.secret}")
        if task.is_helm_rollback:
            workload_names = [f"{workload.kind} {workload.name}" for workload in observed.release_workloads]
            notes.insert(0, f"the release has {join_first_names(workload_names, _MAX_NAMED_WORKLOADS)}")
            notes.append(f"its account can read and write the Secrets and workloads of {task.namespace}")
        return BlastRadius(pods=_list_release_pods(observed, context), notes=tuple(notes))

    @override
    def preview_with_dry_run(
        self, args: RunTaskArgs, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        preview = super().preview_with_dry_run(args, context, previewer)
        _require_account(context.tasks.load_task(args.task), context)
        return _summarize_job_diff(preview, args, context)

    @override
    def preview_offline(
        self, args: RunTaskArgs, context: ActionContext, *, allow_owned: bool = False
    ) -> Preview:
        return _summarize_job_diff(super().preview_offline(args, context), args, context)

    @override
    def determine_write_outcome(
        self, args: RunTaskArgs, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        job = _find_job(args, context, digest)
        if args.seen_target and _is_call_uncertain(job, context):
            return "unknown"
        return "not applied" if job is None else "applied"

    @override
    def is_target_stamped(self, args: RunTaskArgs, context: ActionContext, digest: Digest) -> bool:
        return _find_job(args, context, digest) is not None

    @override
    def check_effect(self, args: RunTaskArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        job = _find_job(args, context, intent.digest)
        if job is None and args.seen_target:
            return EffectStatus(
                "unknown", Untrusted("the task's Job was deleted, so its result is not known")
            )
        if job is None:
            name = Create(_JOBS, args.namespace, args.task, {}).format_object_name(intent.digest)
            ending = read_deleted_job_ending(context.cluster, args.namespace, name)
            ended_job = EndedJob(args.namespace, name, ending)
            evidence = Untrusted(ended_job.format_sentence())
            if ending.outcome == "succeeded":
                return EffectStatus("verified", evidence, job=ended_job)
            return EffectStatus("failed", evidence, job=ended_job)  # No later step may build on it.
        if not job.has_condition("Complete") and not job.has_condition("Failed"):
            return build_effect_status(
                "not yet", f"{job} has not ended", progress=_measure_progress(job, context)
            )
        output = read_task_output(context.cluster, job)
        if args.seen_target:
            return _judge_request_job(job, output.text, context)
        ended_job = EndedJob(args.namespace, job.name, find_job_ending(job) or JobEnding("unknown"))
        if job.has_condition("Failed"):
            return EffectStatus("failed", output.text, job=ended_job)
        undo_request = None
        if output.undo_parameters:
            undo_args = args.model_dump(mode="json", exclude={"seen_at"})
            undo_args["parameters"] |= output.undo_parameters
            undo_request = UndoRequest(self.name, undo_args)
        return EffectStatus("verified", output.text, job=ended_job, inverse=undo_request)

    @override
    def build_undo_request(self, args: RunTaskArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="the task reported no earlier value")


def _build_job_values(task: Task, args: RunTaskArgs) -> dict[str, str]:
    values = task.template.validate_parameters(args.parameters)
    if task.is_helm_rollback:
        values["seen_at"] = args.seen_at
    if task.request:
        values |= build_seen_values(_require_seen_target(task.request, args))
    elif args.seen_target:
        raise BadInput(f"the task {task.name} is no declared request here; give both services the same tasks")
    return values


def _require_seen_target(request: BoundRequest, args: RunTaskArgs) -> SeenTarget:
    if args.seen_target is None:
        raise BadInput(
            "the target of this declared request was not read",
            hint="request it alone, not as a step, and from the chat's service",
        )
    if args.seen_target.declaration != request.digest:
        raise BadInput(
            "the target was read with another file, url or source than the request has now",
            hint="give both services the same request, and request it again",
        )
    return args.seen_target


def _list_address_warnings(request: BoundRequest, args: RunTaskArgs) -> tuple[str, ...]:
    """Different addresses are allowed, because a Job often reaches a server by its name inside the cluster."""
    if _require_seen_target(request, args).source_address == compute_address_digest(request.settings.url):
        return ()
    return (
        f"{request.settings.source} reads the target and the outcome at another address than that of the call; "
        "check that both are the same server",
    )


def _is_call_uncertain(job: KubeObject | None, context: ActionContext) -> bool:
    if job is None:  # It may have run before it was deleted.
        return True
    return job.has_condition("Failed") and not is_call_known_as_not_made(context.cluster, job)


def _judge_request_job(job: KubeObject, output: Untrusted, context: ActionContext) -> EffectStatus:
    if job.has_condition("Complete"):
        return EffectStatus(
            "verified",
            output,
            note="the server accepted the call; a running `interlock serve` reads the outcome",
        )
    if _is_call_uncertain(job, context):
        return EffectStatus("unknown", output)
    return EffectStatus(
        "failed", output, note="the call was not made, and is not tried again", has_changed=False
    )


def _list_release_pods(observed: _ObservedTask, context: ActionContext) -> tuple[str, ...]:
    """Name every pod that a rollback could replace. Only the release's Secrets say which templates differ."""
    pod_names = [
        f"{pod.namespace}/{pod.name}"
        for workload in observed.release_workloads
        if workload.kind != "CronJob"  # Its running Jobs keep their template.
        for pod in list_pods_controlled_by_workload(context, workload)
    ]
    return tuple(sorted(pod_names))


def _list_rollback_warnings(args: RunTaskArgs) -> tuple[str, ...]:
    return (
        "not previewed: the revisions and what differs between them, because Helm stores them in Secrets",
        "the rollback overwrites direct edits of the chart's fields, and deletes objects that only the newer revision has",
        f"the Job changes nothing if a revision was created at or after {args.seen_at}, or if the dry run of an object fails",
    )


def _summarize_job_diff(preview: Preview, args: RunTaskArgs, context: ActionContext) -> Preview:
    """Show the parameters, and replace the Job's many fixed fields with their digest."""
    task = context.tasks.load_task(args.task)
    job_diff = Diff((FieldChange(("Job",), None, f"sha256:{preview.diff.digest}", kind="task"),))
    if task.request:
        request_preview = _preview_request(preview, task.request, args)
        return replace(request_preview, diff=request_preview.diff + job_diff)
    return replace(preview, diff=_build_parameter_diff(_build_job_values(task, args)) + job_diff)


def _build_parameter_diff(parameters: Object) -> Diff:
    return Diff(tuple(replace(change, kind="parameter") for change in diff_objects(None, parameters).changes))


def _preview_request(preview: Preview, request: BoundRequest, args: RunTaskArgs) -> Preview:
    """Show the parameters, the exact call and the target. What was read is only for the source's readers."""
    parameters = request.validate_parameters(args.parameters)
    fields = _require_seen_target(request, args).fields
    call = request.fill_call({**fields, **parameters})
    call_lines = [FieldChange(("Call",), None, f"{call.method} {call.url}", kind="task")]
    if call.body:
        call_lines.append(FieldChange(("Call", "body"), None, json.loads(call.body), kind="task"))
    target_lines = [
        FieldChange(
            ("Target", name),
            None,
            "(hidden: a secret or personal data)" if value is None else value,
            kind="task",
        )
        for name, value in sorted(fields.items())
    ]
    quoted_lines = [*call_lines, *target_lines] if request.declaration.has_fields_in_call() else target_lines
    return replace(
        preview,
        diff=_build_parameter_diff(parameters) + Diff((*call_lines, *target_lines)),
        quoted_repository=request.settings.source,
        quoted_lines=tuple(quoted_lines),
    )


def _require_account(task: Task, context: ActionContext) -> None:
    # The dry run of a Job accepts a missing account, and the Job then waits until its deadline.
    try:
        with suppress(Forbidden):
            context.cluster.get("serviceaccounts", task.account, task.namespace)
    except NotFound:
        raise BadInput(
            f"the task's ServiceAccount {task.namespace}/{task.account} does not exist",
            hint="apply the output of `interlock tasks manifests`",
        ) from None


def _find_job(args: RunTaskArgs, context: ActionContext, digest: Digest) -> KubeObject | None:
    jobs = context.cluster.list_objects(
        _JOBS, args.namespace, label_selector=f"{TASK_LABEL}={args.task}"
    ).objects
    return next((job for job in jobs if job.annotations.get(PROPOSAL_ANNOTATION) == digest), None)


def _measure_progress(job: KubeObject, context: ActionContext) -> int:
    """Count the Job's age as progress up to its deadline, so that verification waits at least that long."""
    now = context.clock.now()
    age = now - (job.created_at or now)
    deadline_seconds = job.get_int("spec", "activeDeadlineSeconds") or MAX_DEADLINE_SECONDS
    return min(int(age.total_seconds()), deadline_seconds + _TERMINATION_SECONDS)


ACTIONS = (RunTask(),)
