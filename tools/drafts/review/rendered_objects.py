"""Turns the rendered objects of units into changes of a cluster. It reads no cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.formats.placeholders import is_known
from interlock.tools.drafts.preview.units import UnitComparison
from interlock.tools.knowledge.drift.manifests import Manifest
from interlock.tools.values.basis.model import Evaluation

_CLUSTER_KINDS = (
    "Namespace", "PersistentVolume", "StorageClass", "PriorityClass", "IngressClass", "RuntimeClass", "ClusterRole",
    "ClusterRoleBinding", "ClusterIssuer", "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration", "Node",
    "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding", "CustomResourceDefinition", "APIService",
    "CSIDriver", "GatewayClass", "VolumeSnapshotClass", "FlowSchema", "PriorityLevelConfiguration", "NodePool",
    "ConstraintTemplate", "AdminNetworkPolicy", "GlobalNetworkPolicy", "CiliumClusterwideNetworkPolicy",
)  # fmt: skip


@dataclass(frozen=True)
class PlacedUnit:
    """The objects of a unit before and after, each in its namespace."""

    environment: str
    before: Objects
    after: Objects

    @classmethod
    def from_comparison(cls, unit: UnitComparison, namespace: str) -> PlacedUnit:
        """Place the objects. `namespace` is for those to which neither they nor their unit give one."""
        target = unit.pair.target
        new_namespace = target.namespace or namespace
        before = _map_objects(unit.before, (unit.pair.before or target).namespace or namespace)
        after = _map_objects(unit.after, new_namespace)
        if not unit.after.is_complete:
            after = before | after
        if not unit.before.is_complete:
            before = after | before
        return cls(target.environment, before, after)


def split_rival_units(units: Sequence[PlacedUnit]) -> list[list[PlacedUnit]]:
    """Keep environments apart if two units declare the same object, and then units that still do."""
    if not _has_rivals(units):
        return [list(units)]
    parts = []
    for group in group_by_environment(units):
        parts += [[unit] for unit in group] if _has_rivals(group) else [group]
    return parts


def group_by_environment(units: Sequence[PlacedUnit]) -> list[list[PlacedUnit]]:
    groups: dict[str, list[PlacedUnit]] = {}
    for unit in units:
        groups.setdefault(unit.environment, []).append(unit)
    return list(groups.values())


def join_units(units: Sequence[PlacedUnit], live: LiveObjects) -> ClusterChange:
    """Return one change, so that an object may move from one unit to another."""
    return ClusterChange(
        live=live,
        before={ref: entry for unit in units for ref, entry in unit.before.items()},
        after={ref: entry for unit in units for ref, entry in unit.after.items()},
        environments={ref: unit.environment for unit in units for ref in (*unit.before, *unit.after)},
    )


def _has_rivals(units: Sequence[PlacedUnit]) -> bool:
    """Return whether joining the units would hide one version of an object behind another."""
    for side in ([unit.before for unit in units], [unit.after for unit in units]):
        first_versions: dict[ObjectRef, tuple[str, KubeObject]] = {}
        for unit, objects in zip(units, side, strict=True):
            for ref, entry in objects.items():
                environment, first_entry = first_versions.setdefault(ref, (unit.environment, entry))
                if first_entry != entry or (ref.namespace and environment != unit.environment):
                    return True
    return False


def _map_objects(evaluation: Evaluation, default_namespace: str) -> dict[ObjectRef, KubeObject]:
    objects = {}
    for manifest in evaluation.manifests.values():
        if manifest.get_string("metadata", "annotations", "helm.sh/hook").startswith("test"):
            continue
        namespace = manifest.namespace
        if _is_cluster_scoped(manifest):
            namespace = ""
        elif not namespace or not is_known(namespace):
            namespace = default_namespace
        metadata = {**KubeObject(manifest.document).get_child("metadata").raw, "namespace": namespace}
        placed_object = KubeObject({**manifest.document, "metadata": metadata})
        objects[build_ref(placed_object)] = placed_object
    return objects


def _is_cluster_scoped(manifest: Manifest) -> bool:
    """Go by the kind. Custom kinds such as `ClusterPolicy` say it by convention, but a `Cluster` has a namespace."""
    is_named_so = manifest.kind.startswith("Cluster") and manifest.kind != "Cluster"
    return manifest.kind in _CLUSTER_KINDS or is_named_so
