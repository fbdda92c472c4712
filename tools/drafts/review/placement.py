"""Finds the cluster and namespace of each changed unit. A unit that is not found there is checked without it."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from interlock.core.assessment.cluster import WORKLOAD_KINDS, ClusterChange
from interlock.core.assessment.live_objects import Objects
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.errors import InterlockError, UnknownName
from interlock.core.formats.placeholders import is_known
from interlock.tools.dependencies.inventory import Inventory
from interlock.tools.drafts.preview.units import UnitComparison
from interlock.tools.drafts.review.cluster import LiveCluster
from interlock.tools.tool import Context
from interlock.tools.values.basis.environments import (
    find_environment_word,
    list_environment_spellings,
    matches_environment,
)
from interlock.tools.values.basis.model import Evaluation

_CLUSTER_KINDS = (
    "Namespace", "PersistentVolume", "StorageClass", "PriorityClass", "IngressClass", "RuntimeClass", "ClusterRole",
    "ClusterRoleBinding", "ClusterIssuer", "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration",
)  # fmt: skip


@dataclass(frozen=True)
class _PlacedUnit:
    environment: str
    live: LiveCluster
    before: Objects
    after: Objects


def list_cluster_changes(
    units: Sequence[UnitComparison], context: Context, cluster: str
) -> list[ClusterChange]:
    """Join the units of each cluster, so that an object may move from one unit to another."""
    offline = LiveCluster(context, None)
    clusters = {"": offline}
    groups: dict[str, list[_PlacedUnit]] = {}
    for unit in units:
        if unit.error or not unit.differences or not (unit.before.manifests or unit.after.manifests):
            continue
        name = cluster or _select_cluster(context, unit.pair.target.environment)
        if name not in clusters:
            clusters[name] = offline
            with suppress(InterlockError):
                clusters[name] = LiveCluster(context, context.get_cluster_reader(name))
        placed_unit = _place_unit(unit, clusters[name], offline)
        groups.setdefault(placed_unit.live.name, []).append(placed_unit)
    return [_join_units(part) for group in groups.values() for part in _split_rival_environments(group)]


def _select_cluster(context: Context, environment: str) -> str:
    """Return the cluster named like the environment, or the default one unless it is named like another."""
    own_word = find_environment_word(environment)
    for spelling in (*list_environment_spellings(environment), ""):
        with suppress(UnknownName):
            name = context.resolve_cluster_name(spelling)
            if not own_word or find_environment_word(name) in ("", own_word):
                return name
    return ""


def _place_unit(unit: UnitComparison, live: LiveCluster, offline: LiveCluster) -> _PlacedUnit:
    target = unit.pair.target
    namespace = target.namespace or _find_namespace(unit, live)
    before = _map_objects(unit.before, (unit.pair.before or target).namespace or namespace)
    after = _map_objects(unit.after, namespace)
    if not unit.after.is_complete:
        after = before | after
    if not unit.before.is_complete:
        before = after | before
    landmarks = [ref for ref in before if ref.kind in WORKLOAD_KINDS] or list(before)
    if not live.reader or (landmarks and not any(map(live.find_object, landmarks))):
        reason = "no cluster could be read for it"
        if live.reader:
            reason = f"it is not among what you can read of cluster {live.name}"
        offline.gaps.append(f"the live state of {unit.label}: {reason}")
        live = offline
    return _PlacedUnit(target.environment, live, before, after)


def _find_namespace(unit: UnitComparison, live: LiveCluster) -> str:
    """Return where the unit runs, for code that leaves the namespace to the command line."""
    manifests = [*unit.before.manifests.values(), *unit.after.manifests.values()]
    workload = next((manifest for manifest in manifests if manifest.kind in WORKLOAD_KINDS), None)
    if workload and workload.namespace and is_known(workload.namespace):
        return workload.namespace
    namespaces = []
    if workload and live.reader:
        with suppress(InterlockError):
            live.require_listing("")
            namespaces = Inventory(live.reader).find_namespaces_with_name(workload.name)
    environment = unit.pair.target.environment
    candidates = [name for name in namespaces if matches_environment(name, [environment])] or [
        name
        for name in namespaces
        if not (find_environment_word(name) and find_environment_word(environment))
    ]
    return candidates[0] if len(candidates) == 1 else "default"


def _map_objects(evaluation: Evaluation, default_namespace: str) -> dict[ObjectRef, KubeObject]:
    objects = {}
    for manifest in evaluation.manifests.values():
        if manifest.get_string("metadata", "annotations", "helm.sh/hook").startswith("test"):
            continue
        namespace = manifest.namespace
        if manifest.kind in _CLUSTER_KINDS:
            namespace = ""
        elif not namespace or not is_known(namespace):
            namespace = default_namespace
        metadata = {**KubeObject(manifest.document).get_child("metadata").raw, "namespace": namespace}
        placed_object = KubeObject({**manifest.document, "metadata": metadata})
        objects[build_ref(placed_object)] = placed_object
    return objects


def _split_rival_environments(units: list[_PlacedUnit]) -> list[list[_PlacedUnit]]:
    """Keep environments apart if two of them declare the same object."""
    declarations = {
        (ref, unit.environment) for unit in units for ref in unit.after or unit.before if ref.namespace
    }
    if len(declarations) == len({ref for ref, _ in declarations}):
        return [units]
    environments = dict.fromkeys(unit.environment for unit in units)
    return [[unit for unit in units if unit.environment == environment] for environment in environments]


def _join_units(units: Sequence[_PlacedUnit]) -> ClusterChange:
    return ClusterChange(
        live=units[0].live,
        before={ref: entry for unit in units for ref, entry in unit.before.items()},
        after={ref: entry for unit in units for ref, entry in unit.after.items()},
        environments={ref: unit.environment for unit in units for ref in (*unit.before, *unit.after)},
    )
