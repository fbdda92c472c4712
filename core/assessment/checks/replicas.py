"""Counts the pods that a change ends or starts, whether a workload or its autoscaler changes."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.assessment.cluster import ClusterChange, ClusterState, Harm, get_scale_target, name_object
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.text.wording import format_count

MAX_REPLICAS = 1000
"""Upper limit for the replica count, so that two mistyped digits cannot start ten thousand pods."""
_MIN_HARMFUL_COUNT = 5
"""Fewer pods than this are ordinary tuning, unless none is left."""
_MIN_SURGE_COUNT = 50
_SURGE_FACTOR = 10
_CEILING_FACTOR = 4
_COUNT_FIELDS = ("instances", "numberOfInstances", "replicas")
_PAUSED_COUNT_ANNOTATION = "autoscaling.keda.sh/paused-replicas"


def check_recreations(change: ClusterChange) -> Iterator[Harm]:
    """Find the rollouts that stop all pods before the first new one starts."""
    for ref, before, after in change.iter_versions("Deployment"):
        is_rolled_out = (
            before
            and get_pod_template(before) != get_pod_template(after)
            and not after.get_bool("spec", "paused")
        )
        is_recreated = after.get_text("spec", "strategy", "type") == "Recreate"
        if is_rolled_out and is_recreated and change.before.count_replicas(before) > 1:
            sentence = f"Stops every pod of {name_object(ref)} at once, then starts new ones."
            yield Harm("capacity", ref, sentence, "recreated", "note")


def check_replicas(change: ClusterChange) -> Iterator[Harm]:
    """Compare the declared numbers, which are the same on every route."""
    for ref, before, after in change.iter_versions():
        yield from _iter_pinned_count(change, before, after)
        if not before or not after:
            continue
        if after.get_bool("spec", "suspend") and not before.get_bool("spec", "suspend"):
            yield Harm(
                "capacity", ref, f"Suspends {name_object(ref)} until somebody resumes it.", "suspend", "note"
            )
        for path in (("maxReplicas",), ("maxReplicaCount",), ("predictor", "maxReplicas")):
            old_limit = before.get_int("spec", *path) or 0
            new_limit = after.get_int("spec", *path)
            if (
                new_limit is not None
                and new_limit * _CEILING_FACTOR <= old_limit
                and old_limit - new_limit >= _MIN_HARMFUL_COUNT
            ):
                name = get_scale_target(after).name or ref.name
                sentence = f"Lets {name} run at most {format_count(new_limit, 'pod')}, down from {old_limit}."
                yield Harm("capacity", ref, sentence, "ceiling", "review")
        for field in ("minReplicas", "minReplicaCount"):
            yield from _iter_surge(ref, before.get_int("spec", field) or 1, after.get_int("spec", field) or 1)
        if counts := _get_declared_counts(change, ref, before, after):
            yield from _iter_ended_pods(ref, *counts)
            yield from _iter_surge(ref, *counts)


def _iter_pinned_count(change: ClusterChange, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    """Find the pods that end or start when KEDA is paused at a number."""
    count = after.annotations.get(_PAUSED_COUNT_ANNOTATION, "")
    if count == before.annotations.get(_PAUSED_COUNT_ANNOTATION) or not count.isdecimal() or count[9:]:
        return
    target = get_scale_target(after)
    declared_count = change.before.rendered.get(target, KubeObject({})).get_int("spec", "replicas")
    old_count = declared_count or before.get_int("spec", "minReplicaCount") or 1
    yield from _iter_ended_pods(target, old_count, int(count))
    yield from _iter_surge(target, old_count, int(count))


def check_running_pods(change: ClusterChange) -> Iterator[Harm]:
    """Find the running pods that the new limits of an autoscaler end."""
    for _, _, after in change.iter_versions("HorizontalPodAutoscaler"):
        running_count = count_autoscaled_pods(change.before, after) if after else 0
        maximum = after.get_int("spec", "maxReplicas") or running_count
        yield from _iter_ended_pods(get_scale_target(after), running_count, min(running_count, maximum))


def count_autoscaled_pods(state: ClusterState, autoscaler: KubeObject) -> int:
    """Return how many pods the autoscaler's workload has now, or 0 if that is unknown."""
    workload = state.live.find_object(get_scale_target(autoscaler))
    return (workload.get_int("spec", "replicas") or 0) if workload else 0


def _get_declared_counts(
    change: ClusterChange, ref: ObjectRef, before: KubeObject, after: KubeObject
) -> tuple[int, int] | None:
    field = next((name for name in _COUNT_FIELDS if before.get_int("spec", name) is not None), "replicas")
    old_count = before.get_int("spec", field)
    new_count = after.get_int("spec", field)
    if old_count is None:
        return (1, new_count) if new_count is not None and before.get_value("spec", field) is None else None
    if after.get_value("spec", field) is None and not change.after.find_autoscaler(ref):
        new_count = 1  # The default applies again.
    return None if new_count is None else (old_count, new_count)


def _iter_ended_pods(ref: ObjectRef, old_count: int, new_count: int) -> Iterator[Harm]:
    ended_count = old_count - new_count
    if ended_count <= 0:
        return
    if not new_count:
        yield Harm("capacity", ref, f"Stops every pod of {name_object(ref)}.", "stopped", "review")
        return
    sentence = f"Ends {ended_count} of the {old_count} pods of {name_object(ref)}, and leaves {new_count}."
    is_harmful = ended_count >= _MIN_HARMFUL_COUNT and ended_count > new_count
    yield Harm("capacity", ref, sentence, "ended", "review" if is_harmful else "note")


def _iter_surge(ref: ObjectRef, old_count: int, new_count: int) -> Iterator[Harm]:
    if old_count and new_count >= old_count * _SURGE_FACTOR and new_count - old_count >= _MIN_SURGE_COUNT:
        sentence = f"Makes {name_object(ref)} run at least {new_count:,} pods, up from {old_count}."
        yield Harm("capacity", ref, sentence, "surge", "review")
    elif new_count > max(old_count, MAX_REPLICAS):
        yield Harm("capacity", ref, f"Makes {name_object(ref)} run {new_count:,} pods.", "surge", "review")
