"""Checks the progress of a rollout in the same way as `kubectl rollout status` (kubectl, rollout_status.go)."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.approvals.contract.model import EffectStatus, WriteIntent, build_effect_status
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

_TIMED_OUT_REASON, _COMPLETE_REASON = "ProgressDeadlineExceeded", "NewReplicaSetAvailable"


def has_on_delete_strategy(workload: KubeObject) -> bool:
    """Return whether the update strategy is OnDelete, with which a pod keeps the old template until someone
    deletes it.
    """
    return workload.get_text("spec", "updateStrategy", "type") == "OnDelete"


def get_rollout_partition(workload: KubeObject) -> int:
    """Return the `partition` of a StatefulSet: how many pods, counted from the first, keep the old template.

    Return 0 if it has none, and for other kinds.
    """
    return workload.get_int("spec", "updateStrategy", "rollingUpdate", "partition") or 0


def get_first_replaced_ordinal(workload: KubeObject) -> int:
    """Return the lowest ordinal whose pod a rollout replaces, or 0 if it replaces all pods."""
    unchanged_count = get_rollout_partition(workload)
    return unchanged_count and unchanged_count + (workload.get_int("spec", "ordinals", "start") or 0)


def build_unreplaced_pod_warnings(workload: KubeObject) -> tuple[str, ...]:
    """Return warnings for the approver about pods that will not get the new template."""
    if has_on_delete_strategy(workload):
        return (f"{workload} has updateStrategy OnDelete: a pod gets the new template when it is deleted",)
    first_ordinal = get_first_replaced_ordinal(workload)
    return (
        (f"pods with an ordinal below {first_ordinal} keep the old template (updateStrategy partition)",)
        if first_ordinal
        else ()
    )


def get_rollout_timeout_timestamp(workload: KubeObject) -> str:
    """Return the time at which the last rollout exceeded its deadline, or an empty string if it did not."""
    conditions = workload.get_children("status", "conditions")
    return next(
        (
            condition.get_text("lastUpdateTime")
            for condition in conditions
            if condition.get_text("reason") == _TIMED_OUT_REASON
        ),
        "",
    )


def get_required_ready_count(intent: WriteIntent) -> int | None:
    """Return how many Ready pods suffice although an autoscaler has asked for more, or None if all must be."""
    return JsonView(intent.marks).get_int("replicas_at_write") or None


def check_rollout_after_write(workload: KubeObject, intent: WriteIntent) -> EffectStatus:
    """Report whether the rollout that a write started is complete."""
    stuck_before = JsonView(intent.marks).get_text("stuck_before")
    return check_rollout_status(workload, stuck_before, required_ready=get_required_ready_count(intent))


def check_generation_seen(workload: KubeObject) -> EffectStatus:
    """Report whether the workload's controller has seen its newest specification."""
    seen_generation = workload.get_int("status", "observedGeneration") or 0
    if seen_generation < (workload.get_int("metadata", "generation") or 0):
        return build_effect_status("not yet", f"{workload}: its controller has not seen the change")
    return build_effect_status("verified", f"{workload}: its controller has seen the change")


def check_rollout_status(
    workload: KubeObject, stuck_before: str = "", *, required_ready: int | None = None
) -> EffectStatus:
    """Report whether the workload's rollout is complete, by the rules of `kubectl rollout status`.

    `stuck_before` is the time of a rollout timeout from before the change. That timeout is ignored, because
    its condition remains until the controller sees progress. Pods beyond `required_ready` may still be starting.
    """
    controller_status = check_generation_seen(workload)
    if controller_status.state != "verified":
        return controller_status
    if get_rollout_timeout_timestamp(workload) not in ("", stuck_before):
        return build_effect_status("failed", f"{workload}: its rollout ran out of time ({_TIMED_OUT_REASON})")
    counts = _count_rollout_pods(workload)
    message = f"{workload}: {counts.updated} of {counts.desired} updated, {counts.ready} available, {counts.old} old"
    if has_on_delete_strategy(workload):
        return build_effect_status(
            "verified", f"{message}; a pod is updated when it is deleted (updateStrategy OnDelete)"
        )
    if first_ordinal := get_first_replaced_ordinal(workload):
        message += f"; pods below ordinal {first_ordinal} stay (partition)"
    if workload.get_bool("spec", "paused"):
        message += "; its rollout is paused"
    required_count = min(counts.desired, required_ready or counts.desired)
    complete = counts.updated >= counts.to_update and counts.ready >= required_count and counts.old <= 0
    progress = counts.updated + counts.ready - counts.old
    return build_effect_status(
        "verified" if complete else "not yet",
        message,
        progress=progress,
        busy=_is_rollout_progressing(workload),
    )


def _is_rollout_progressing(workload: KubeObject) -> bool:
    """Return whether a Deployment's controller is still counting down `progressDeadlineSeconds` for this
    rollout.
    """
    conditions = workload.get_children("status", "conditions")
    progress_condition = next(
        (condition for condition in conditions if condition.get_text("type") == "Progressing"), JsonView({})
    )
    in_progress = (
        progress_condition.get_text("status") == "True"
        and progress_condition.get_text("reason") != _COMPLETE_REASON
    )
    return in_progress and not workload.get_bool("spec", "paused")


@dataclass(frozen=True)
class _RolloutCounts:
    """The pod counts of a rollout.

    `to_update` is the number of pods that the controller updates by itself. `old` is the number of old pods
    that remain to be removed.
    """

    desired: int
    to_update: int
    updated: int
    ready: int
    old: int = 0


def _count_rollout_pods(workload: KubeObject) -> _RolloutCounts:
    def read_count_or_zero(*path: str) -> int:
        return workload.get_int(*path) or 0

    if workload.kind == "DaemonSet":
        desired = read_count_or_zero("status", "desiredNumberScheduled")
        updated = read_count_or_zero("status", "updatedNumberScheduled")
        return _RolloutCounts(desired, desired, updated, read_count_or_zero("status", "numberAvailable"))
    replicas = workload.get_int("spec", "replicas")
    desired = 1 if replicas is None else replicas
    updated = read_count_or_zero("status", "updatedReplicas")
    if workload.kind == "StatefulSet":
        fully_updated = workload.get_text("status", "currentRevision") == workload.get_text(
            "status", "updateRevision"
        )
        to_update = max(0, desired - get_rollout_partition(workload))
        return _RolloutCounts(
            desired,
            to_update,
            desired if fully_updated else updated,
            read_count_or_zero("status", "readyReplicas"),
        )
    old = read_count_or_zero("status", "replicas") - updated
    return _RolloutCounts(desired, desired, updated, read_count_or_zero("status", "availableReplicas"), old)
