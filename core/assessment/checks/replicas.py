"""Finds the changes that end or start many pods, whether a workload or its autoscaler changes.

Cutting an autoscaler's maximum to a quarter and by five pods, or to a quarter below what runs, is a harm too. An
autoscaler is compared with the running pods, or without a cluster with the declared `replicas`.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.assessment.cluster import ClusterChange, Harm, name_object
from interlock.core.assessment.pod_counts import PodCounts, list_pod_counts
from interlock.core.clusters.objects import ObjectRef, get_scale_target
from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.text.wording import format_count

MAX_REPLICAS = 1000
"""Upper limit for the replica count, so that two mistyped digits cannot start ten thousand pods."""
_MIN_HARMFUL_COUNT = 5
"""Fewer pods than this are ordinary tuning, unless none is left."""
_MIN_SURGE_COUNT = 50
_SURGE_FACTOR = 10
_CEILING_FACTOR = 4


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
        if not before or not after:
            continue
        if after.get_bool("spec", "suspend") and not before.get_bool("spec", "suspend"):
            sentence = f"Suspends {name_object(ref)} until it is resumed."
            if "backup" in f"{ref.kind} {ref.name}".lower():
                yield Harm("weakened", ref, sentence, "suspend", "review")
            else:
                yield Harm("capacity", ref, sentence, "suspend", "note")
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
            yield from iter_surge(ref, before.get_int("spec", field) or 1, after.get_int("spec", field) or 1)


def check_pod_counts(change: ClusterChange) -> Iterator[Harm]:
    for counts in list_pod_counts(change):
        surges = iter_surge(counts.workload, counts.old_count, counts.new_count)
        for harm in (*_iter_ended_pods(counts), *surges):
            yield replace(harm, is_measured=counts.is_measured)


def _iter_ended_pods(counts: PodCounts) -> Iterator[Harm]:
    if not counts.ended_count:
        return
    ref = counts.workload
    if not counts.new_count:
        yield Harm("capacity", ref, f"Stops every pod of {name_object(ref)}.", "stopped", "review")
        return
    sentence = f"Ends {counts.ended_count} of the {counts.old_count} pods of {name_object(ref)}, and leaves {counts.new_count}."
    is_harmful = counts.ended_count >= _MIN_HARMFUL_COUNT and counts.ended_count > counts.new_count
    yield Harm("capacity", ref, sentence, "ended", "review" if is_harmful else "note")


def iter_surge(ref: ObjectRef, old_count: int, new_count: int) -> Iterator[Harm]:
    if old_count and new_count >= old_count * _SURGE_FACTOR and new_count - old_count >= _MIN_SURGE_COUNT:
        sentence = f"Makes {name_object(ref)} run at least {new_count:,} pods, up from {old_count}."
        yield Harm("capacity", ref, sentence, "surge", "review")
    elif new_count > max(old_count, MAX_REPLICAS):
        yield Harm("capacity", ref, f"Makes {name_object(ref)} run {new_count:,} pods.", "surge", "review")
