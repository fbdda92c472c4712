"""The action that drains a node.

It cordons the node, then evicts its pods one at a time as their disruption budgets allow.
"""

from __future__ import annotations

from datetime import timedelta
from typing import override

from pydantic import Field, JsonValue

from interlock.approvals.clusters.actions.cordon import NodeArgs
from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius
from interlock.approvals.clusters.pods import MIRROR_POD_ANNOTATION, is_within_termination_grace
from interlock.approvals.contract.action import retry_on_conflict
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import (
    ApiStatusError,
    Blocked,
    Conflict,
    DryRunFailed,
    RunInterrupted,
    Unevictable,
)
from interlock.approvals.contract.model import (
    EffectStatus,
    Preconditions,
    Preview,
    Target,
    UndoRequest,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.steps import ActionStep, RunContext, StepsAction
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import (
    Evict,
    Patch,
    compute_write_diff,
    predict_object_after_write,
)
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, Diff, build_deletion_diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import has_pod_ended
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.text.wording import format_time_of_day

CORDON_STEP_KEY = "cordon"
_EVICTION_RETRY_SECONDS = 5.0
"""The seconds between two attempts at an eviction that a disruption budget blocks.

`kubectl drain` uses the same interval.
"""


class DrainArgs(NodeArgs):
    """The node to drain, whether emptyDir data may be lost, and how long to wait for a disruption budget."""

    empty_dirs: bool = Field(
        default=False, description="evict pods with emptyDir volumes, whose content is lost"
    )
    patience: int = Field(
        default=300, ge=0, le=3600, description="seconds to wait for a disruption budget, for each pod"
    )


class Drain(StepsAction[DrainArgs]):
    """Cordon a node and evict the pods that were on it at the time of the preview.

    DaemonSet pods, static pods and finished pods are not evicted. The drain is refused if a pod has no
    controller.
    """

    name = "drain"
    title = "Drain a node"
    effect_description = "the node is unschedulable and no pod is left on it but those that stay"
    undo_description = "uncordon; evicted pods stay where they went"
    risks = ("high",)
    args = DrainArgs

    @override
    def resolve_target(self, args: DrainArgs) -> Target:
        return Target(args.cluster, "nodes", "", args.name)

    @override
    def read_current_state(self, args: DrainArgs, context: ActionContext) -> ObservedState:
        node = context.cluster.get("nodes", args.name)
        pods_to_evict = _list_pods_to_evict(context, args.name)
        for pod in pods_to_evict:
            _require_pod_safe_to_evict(pod, args)
        pod_identities: list[JsonValue] = [f"{pod.namespace}/{pod.name} {pod.uid}" for pod in pods_to_evict]
        return ObservedState(
            node,
            {"cordoned": bool(node.get_bool("spec", "unschedulable")), "pods": pod_identities},
            pods_to_evict,
        )

    @override
    def write(self, args: DrainArgs, observed: ObservedState) -> Patch:
        return Patch("nodes", "", args.name, {"spec": {"unschedulable": True}})

    @override
    def plan_steps(self, args: DrainArgs, observed: ObservedState) -> tuple[ActionStep, ...]:
        evictions = [
            ActionStep(f"evict {pod.namespace}/{pod.name} {pod.uid}", pod.namespace, pod.name, pod.uid)
            for pod in observed.related_objects
        ]
        return (ActionStep(CORDON_STEP_KEY, "", args.name, observed.object.uid), *evictions)

    @override
    def can_resume_run(self, args: DrainArgs, context: ActionContext, preconditions: Preconditions) -> bool:
        try:
            return context.cluster.get("nodes", args.name).uid == preconditions.uid
        except NotFound:
            return False

    @override
    def describe_step(self, step: ActionStep) -> str:
        if step.key == CORDON_STEP_KEY:
            return f"cordon {step.name}"
        return f"evict {step.namespace}/{step.name}"

    @override
    def execute_step(self, args: DrainArgs, step: ActionStep, run: RunContext) -> str:
        if step.key == CORDON_STEP_KEY:
            return self._cordon_node(args, run)
        return _evict_pod_with_retries(step, run, timedelta(seconds=args.patience))

    @override
    def _simulate_write_for_preview(
        self,
        args: DrainArgs,
        context: ActionContext,
        observed: ObservedState,
        owner: ManagedBy | None,
        previewer: Previewer,
    ) -> Preview:
        write = self.write(args, observed)
        diff = compute_write_diff(
            write, observed.object.raw, self.send_dry_run(write, observed, previewer)
        ) + _build_pod_removal_diff(observed)
        return self._build_preview(
            args,
            context,
            observed,
            owner,
            diff,
            source="dry run",
            writes=_list_drain_writes(write, observed),
            warnings=_list_eviction_dry_run_warnings(observed, previewer),
        )

    @override
    def preview_offline(
        self, args: DrainArgs, context: ActionContext, *, allow_owned: bool = False
    ) -> Preview:
        observed, owner = self._read_state_and_check_owner(args, context, allow_owned=allow_owned)
        write = self.write(args, observed)
        diff = compute_write_diff(
            write, observed.object.raw, predict_object_after_write(write, observed.object.raw)
        ) + _build_pod_removal_diff(observed)
        writes = _list_drain_writes(write, observed)
        return self._build_preview(args, context, observed, owner, diff, source="replay", writes=writes)

    @override
    def check_effect(self, args: DrainArgs, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        node = context.cluster.get("nodes", args.name)
        if not node.get_bool("spec", "unschedulable"):
            return build_effect_status("failed", f"{node} is schedulable")
        remaining_pods = _list_pods_to_evict(context, args.name, include_terminating=True)
        pod_names = ", ".join(f"{pod.namespace}/{pod.name}" for pod in remaining_pods)
        message = f"{node}: left are {pod_names or 'none'}"
        is_in_grace_period = any(is_within_termination_grace(context, pod) for pod in remaining_pods)
        return build_effect_status(
            "not yet" if remaining_pods else "verified",
            message,
            progress=-len(remaining_pods),
            busy=is_in_grace_period,
        )

    @override
    def build_undo_request(self, args: DrainArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        if before.object.get_bool("spec", "unschedulable"):
            return UndoRequest(None, reason="the node was cordoned before; evicted pods stay where they went")
        return UndoRequest(
            "uncordon", {"cluster": args.cluster, "name": args.name}, "evicted pods stay where they went"
        )

    @override
    def compute_blast_radius(
        self, args: DrainArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        return build_blast_radius(context, observed.object, observed.related_objects)

    def _cordon_node(self, args: DrainArgs, run: RunContext) -> str:
        def attempt_cordon() -> str:
            node = run.context.cluster.get("nodes", args.name)
            if node.get_bool("spec", "unschedulable"):
                is_from_this_change = node.annotations.get(PROPOSAL_ANNOTATION) == run.digest
                return "cordoned by this change before" if is_from_this_change else "was cordoned already"
            observed = ObservedState(node, None)
            run.sender.send(self.write(args, observed), observed.resource_version)
            return "cordoned"

        return retry_on_conflict(attempt_cordon)


def _list_pods_to_evict(
    context: ActionContext, node_name: str, *, include_terminating: bool = False
) -> tuple[KubeObject, ...]:
    """Return the pods that a drain evicts from the node, in a stable order.

    `include_terminating` adds the pods that are already terminating.
    """
    node_pods = context.cluster.list_objects(
        "pods", None, field_selector=f"spec.nodeName={node_name}"
    ).objects
    pods_to_evict = [
        pod
        for pod in node_pods
        if _should_evict_pod(pod)
        and (include_terminating or not pod.get_text("metadata", "deletionTimestamp"))
    ]
    return tuple(sorted(pods_to_evict, key=lambda pod: (pod.namespace, pod.name)))


def _should_evict_pod(pod: KubeObject) -> bool:
    is_daemonset_pod = (
        bool(pod.controller) and pod.controller is not None and pod.controller[0] == "DaemonSet"
    )
    return not (has_pod_ended(pod) or is_daemonset_pod or MIRROR_POD_ANNOTATION in pod.annotations)


def _require_pod_safe_to_evict(pod: KubeObject, args: DrainArgs) -> None:
    if not pod.controller:
        raise BadInput(f"{pod} has no controller: nothing would replace it", hint="move it first")
    if not args.empty_dirs and any(
        volume.get_value("emptyDir") is not None for volume in pod.get_children("spec", "volumes")
    ):
        raise BadInput(f"{pod} has an emptyDir volume, whose content would be lost", hint="empty_dirs: true")


def _list_drain_writes(cordon: Patch, observed: ObservedState) -> tuple[Patch | Evict, ...]:
    """Return the bounds of the drain. A pod that has gone by its turn is not evicted."""
    evictions = [Evict(pod.namespace, pod.name, pod.uid) for pod in observed.related_objects]
    return (cordon, *evictions)


def _build_pod_removal_diff(observed: ObservedState) -> Diff:
    return sum((build_deletion_diff(pod.raw) for pod in observed.related_objects), Diff())


def _list_eviction_dry_run_warnings(observed: ObservedState, previewer: Previewer) -> tuple[str, ...]:
    """Dry-run each eviction and return a warning for each one that fails now.

    The real drain waits for a disruption budget that blocks. A pod that cannot be evicted stays, and the
    other pods are still evicted.
    """
    warnings = []
    for pod in observed.related_objects:
        resource_version = pod.get_text("metadata", "resourceVersion")
        try:
            previewer.evict(pod.namespace, pod.name, uid=pod.uid, resource_version=resource_version)
        except Blocked as error:
            warnings.append(f"{pod}: {error.message}")
        except Conflict:
            warnings.append(f"{pod} moved while it was looked at")
        except (ApiStatusError, DryRunFailed) as error:
            warnings.append(f"{pod} cannot be evicted: {error.message}")
    return tuple(warnings)


def _evict_pod_with_retries(step: ActionStep, run: RunContext, max_wait: timedelta) -> str:
    deadline = run.context.clock.now() + max_wait
    while True:
        pod = _fetch_step_pod(step, run.context)
        if pod is None or pod.uid != step.uid:
            return "gone"
        if pod.get_text("metadata", "deletionTimestamp"):
            return "ending"
        try:
            return _send_pod_eviction(step, run, pod.get_text("metadata", "resourceVersion"))
        except (Blocked, Conflict) as error:
            # A conflict means that the pod's status changed between the read and the eviction, so read it
            # again without waiting.
            if run.context.clock.now() >= deadline:
                raise
            if isinstance(error, Blocked):
                time_text = format_time_of_day(deadline, run.context.clock.now())
                run.report_wait(f"waits until {time_text} for the cluster to allow it: {error.message}")
            if run.wait(_EVICTION_RETRY_SECONDS if isinstance(error, Blocked) else 0.0):
                raise RunInterrupted(
                    f"stopped while waiting for {step.namespace}/{step.name}: {error}"
                ) from None


def _send_pod_eviction(step: ActionStep, run: RunContext, resource_version: str) -> str:
    try:
        run.sender.send(Evict(step.namespace, step.name, step.uid), resource_version)
    except Unevictable as error:
        return f"left where it is: {error.message}"
    except ApiStatusError as error:
        if error.status == 404:
            return "gone"
        raise
    return "evicted"


def _fetch_step_pod(step: ActionStep, context: ActionContext) -> KubeObject | None:
    try:
        return context.cluster.get("pods", step.name, step.namespace)
    except NotFound:
        return None


ACTIONS = (Drain(),)
