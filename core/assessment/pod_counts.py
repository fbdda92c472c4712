"""Decides how many pods each workload has before and after a change, whether it or its autoscaler changes.

Every finding about pods that end follows from these counts.
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.assessment.cluster import ClusterChange
from interlock.core.clusters.objects import KubeObject, ObjectRef, get_scale_target

_AUTOSCALER_KINDS = ("HorizontalPodAutoscaler", "ScaledObject")
_COUNT_FIELDS = ("instances", "numberOfInstances", "replicas")
_PAUSED_COUNT_ANNOTATION = "autoscaling.keda.sh/paused-replicas"
_MAX_COUNT_DIGITS = 9


@dataclass(frozen=True, kw_only=True)
class PodCounts:
    """The pods of one workload. `is_measured` says that `old_count` is a live figure."""

    workload: ObjectRef
    old_count: int
    new_count: int
    lowered_minimum: int | None = None
    """The count to which an autoscaler may now shrink the workload, if that is fewer than before."""
    is_measured: bool = False

    @property
    def ended_count(self) -> int:
        return max(self.old_count - self.new_count, 0)


@dataclass(frozen=True)
class _Limits:
    minimum: int
    maximum: int | None
    is_paused: bool = False

    def cap_count(self, count: int) -> int:
        return count if self.maximum is None else min(count, self.maximum)


def list_pod_counts(change: ClusterChange) -> list[PodCounts]:
    """Return the counts that each changed workload and each changed autoscaler leads to."""
    all_counts = []
    for ref, before, after in change.iter_versions():
        if ref.kind in _AUTOSCALER_KINDS and after:
            all_counts.append(_count_autoscaled_pods(change, before, after))
        elif before and after:
            all_counts.append(_count_declared_pods(change, ref, before, after))
    return [counts for counts in all_counts if counts]


def _count_declared_pods(
    change: ClusterChange, ref: ObjectRef, before: KubeObject, after: KubeObject
) -> PodCounts | None:
    field = next((name for name in _COUNT_FIELDS if before.get_int("spec", name) is not None), "replicas")
    old_count = before.get_int("spec", field)
    new_count = after.get_int("spec", field)
    if before.get_value("spec", field) is None:
        old_count = 1
    elif after.get_value("spec", field) is None and not change.after.find_autoscaler(ref):
        new_count = 1  # The default applies again.
    if old_count is None or new_count is None:
        return None
    return PodCounts(workload=ref, old_count=old_count, new_count=new_count)


def _count_autoscaled_pods(change: ClusterChange, before: KubeObject, after: KubeObject) -> PodCounts | None:
    """Count the running pods. Without a cluster, take the declared ones, within the old limits."""
    target = get_scale_target(after)
    if target in change.refs and target not in change.before.rendered:
        return None
    old_autoscaler = before if get_scale_target(before) == target else change.before.find_autoscaler(target)
    old_limits = _read_limits(old_autoscaler) if old_autoscaler else None
    new_limits = _read_limits(after)
    if old_limits == new_limits:
        return None
    absent = KubeObject({})
    running_count = (change.live.find_object(target) or absent).get_int("spec", "replicas")
    declared_count = change.before.rendered.get(target, absent).get_int("spec", "replicas") or 1
    if running_count is not None:
        old_count = running_count
    elif old_limits:
        old_count = old_limits.cap_count(max(declared_count, old_limits.minimum))
    else:
        old_count = declared_count
    old_minimum = old_limits.minimum if old_limits else old_count
    return PodCounts(
        workload=target,
        old_count=old_count,
        new_count=new_limits.minimum if new_limits.is_paused else new_limits.cap_count(old_count),
        lowered_minimum=new_limits.minimum if new_limits.minimum < old_minimum else None,
        is_measured=running_count is not None,
    )


def _read_limits(autoscaler: KubeObject) -> _Limits:
    spec = autoscaler.get_child("spec")
    if autoscaler.kind == "HorizontalPodAutoscaler":
        minimum = spec.get_int("minReplicas")
        return _Limits(minimum=1 if minimum is None else minimum, maximum=spec.get_int("maxReplicas") or None)
    paused_count = autoscaler.annotations.get(_PAUSED_COUNT_ANNOTATION, "")
    if paused_count.isdecimal() and len(paused_count) <= _MAX_COUNT_DIGITS:
        return _Limits(minimum=int(paused_count), maximum=int(paused_count), is_paused=True)
    minimum = spec.get_int("idleReplicaCount")
    if minimum is None:
        minimum = spec.get_int("minReplicaCount") or 0
    return _Limits(minimum=minimum, maximum=spec.get_int("maxReplicaCount"))
