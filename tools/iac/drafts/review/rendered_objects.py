"""Turns the rendered objects of units into changes of a cluster. It reads no cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from posixpath import basename

from interlock.core.assessment.cluster import ClusterChange, has_same_group
from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.formats.mappings import group_items
from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.preview.release_moves import is_cluster_scoped
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.rendering.basis.environments import DEFAULT_ENVIRONMENT, matches_environment
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.model import Evaluation

GUESSED_NAMESPACE = "default"
"""Where an object is placed if nothing names its namespace."""


@dataclass(frozen=True)
class PlacedUnit:
    """The objects of a unit before and after, each in its namespace."""

    environment: str
    before: Objects
    after: Objects
    deployers: Mapping[ObjectRef, str]
    unplaced_refs: frozenset[ObjectRef]

    @classmethod
    def from_comparison(cls, unit: UnitComparison, namespace: str) -> PlacedUnit:
        """Place the objects. `namespace` is for those to which neither they nor their unit give one."""
        target = unit.pair.target
        old_versions, new_versions = _place_versions(unit, namespace)
        before = _select_versions(old_versions, new_versions)
        after = _select_versions(new_versions, old_versions)
        old_deployer = (unit.pair.before or target).deployer
        deployers = {ref: _find_deployer(old_deployer, old_versions[ref][-1].manifest) for ref in before}
        unplaced_refs = frozenset(
            ref
            for ref, versions in (old_versions | new_versions).items()
            if ref.namespace == GUESSED_NAMESPACE
            and not (target.namespace or _get_known_namespace(versions[-1].manifest))
        )
        if not unit.after.is_complete:
            after = before | after
        if not unit.before.is_complete:
            before = after | before
        return cls(target.environment, before, after, deployers=deployers, unplaced_refs=unplaced_refs)


@dataclass(frozen=True)
class _Version:
    """One declaration of an object."""

    placed_object: KubeObject
    manifest: Manifest = field(compare=False)


_Versions = dict[ObjectRef, list[_Version]]


def iter_placement_gaps(unit: UnitComparison) -> Iterator[str]:
    """Yield a gap for each changed object of which the files do not say what the cluster holds."""
    old_versions, new_versions = _place_versions(unit, GUESSED_NAMESPACE)
    for ref, versions in new_versions.items():
        if len(versions) > 1 and versions != old_versions.get(ref):
            yield f"which {ref.kind} {ref.name} is deployed: {unit.label} declares it {len(versions)} times"
        elif len(versions) < len(old_versions.get(ref, ())):
            yield f"whether {ref.kind} {ref.name} is deleted somewhere: {unit.label} loses one of its copies"
    for (kind, name), namespace in _infer_namespaces(unit).items():
        yield f"whether {kind} {name} moves to another namespace, which would delete it: only one version names {namespace}"


def split_rival_units(units: Sequence[PlacedUnit]) -> list[list[PlacedUnit]]:
    """Keep environments apart if two units declare the same object, and then units that still do.

    An object that leaves one environment is removed there, whichever other environment gains it.
    """
    if not _has_rivals(units) and not _changes_environment(units):
        return [list(units)]
    parts = []
    for group in group_by_environment(units):
        parts += [[unit] for unit in group] if _has_rivals(group) else [group]
    return parts


def group_by_environment(units: Sequence[PlacedUnit]) -> list[list[PlacedUnit]]:
    groups = group_items(units, lambda unit: unit.environment)
    return list(groups.values())


def join_units(units: Sequence[PlacedUnit], live: LiveObjects) -> ClusterChange:
    """Return one change, so that an object may move from one unit to another."""
    return ClusterChange(
        live=live,
        before={ref: entry for unit in units for ref, entry in unit.before.items()},
        after={ref: entry for unit in units for ref, entry in unit.after.items()},
        environments={ref: unit.environment for unit in units for ref in (*unit.before, *unit.after)},
        deployers={ref: deployer for unit in units for ref, deployer in unit.deployers.items()},
        unplaced_refs=frozenset(ref for unit in units for ref in unit.unplaced_refs),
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


def _changes_environment(units: Sequence[PlacedUnit]) -> bool:
    """Code without an environment may deploy to any, and `prod` may be renamed to `production`."""
    named_units = [unit for unit in units if unit.environment != DEFAULT_ENVIRONMENT]
    old_environments = {ref: unit.environment for unit in named_units for ref in unit.before}
    moves = {
        (old_environments[ref], unit.environment)
        for unit in named_units
        for ref in unit.after.keys() - unit.before.keys()
        if ref in old_environments
    }
    return not all(matches_environment(old, [new]) and matches_environment(new, [old]) for old, new in moves)


def _find_deployer(unit_deployer: str, manifest: Manifest) -> str:
    """Helm deploys the objects of a chart, also for Flux and Helmfile. Argo CD only has it render them."""
    is_from_chart = basename(manifest.path) == "Chart.yaml"
    return "helm" if is_from_chart and unit_deployer != "argocd" else unit_deployer


def _place_versions(unit: UnitComparison, namespace: str) -> tuple[_Versions, _Versions]:
    target = unit.pair.target
    inferred_namespaces = _infer_namespaces(unit)
    return (
        _group_versions(
            unit.before, (unit.pair.before or target).namespace or namespace, inferred_namespaces
        ),
        _group_versions(unit.after, target.namespace or namespace, inferred_namespaces),
    )


def _infer_namespaces(unit: UnitComparison) -> dict[tuple[str, str], str]:
    """Return, by kind and name, the namespace of each object that has a known one on only one side."""
    target = unit.pair.target
    old_namespaces = _map_namespaces(unit.before, (unit.pair.before or target).namespace)
    new_namespaces = _map_namespaces(unit.after, target.namespace)
    return {
        identity: namespace or new_namespaces[identity]
        for identity, namespace in old_namespaces.items()
        if identity in new_namespaces and bool(namespace) != bool(new_namespaces[identity])
    }


def _map_namespaces(evaluation: Evaluation, unit_namespace: str) -> dict[tuple[str, str], str]:
    return {
        (manifest.kind, manifest.name): _get_known_namespace(manifest) or unit_namespace
        for manifest in evaluation.manifests.values()
        if not is_cluster_scoped(manifest)
    }


def _get_known_namespace(manifest: Manifest) -> str:
    return manifest.namespace if is_known(manifest.namespace) else ""


def _group_versions(
    evaluation: Evaluation, default_namespace: str, inferred_namespaces: Mapping[tuple[str, str], str]
) -> _Versions:
    versions: _Versions = {}
    for manifest in evaluation.manifests.values():
        namespace = _get_known_namespace(manifest) or inferred_namespaces.get(
            (manifest.kind, manifest.name), default_namespace
        )
        metadata = {
            **KubeObject(manifest.document).get_child("metadata").raw,
            "name": manifest.name or manifest.get_string("metadata", "generateName"),
            "namespace": "" if is_cluster_scoped(manifest) else namespace,
        }
        if manifest.name:  # the server then ignores the prefix
            metadata.pop("generateName", None)
        if manifest.is_install_only:
            annotations = KubeObject(manifest.document).annotations
            metadata["annotations"] = {**annotations, "helm.sh/resource-policy": "keep"}
        placed_object = KubeObject({**manifest.document, "metadata": metadata})
        versions.setdefault(build_ref(placed_object), []).append(_Version(placed_object, manifest))
    return versions


def _select_versions(side: _Versions, other_side: _Versions) -> dict[ObjectRef, KubeObject]:
    """Take one declaration of each object: one that changes, or else the counterpart of one that does."""
    objects = {}
    for ref, versions in side.items():
        other_versions = other_side.get(ref, [])
        candidates = [version for version in versions if version not in other_versions]
        if not candidates:
            rivals = [version for version in other_versions if version not in versions] or other_versions
            candidates = [
                version
                for version in versions
                if has_same_group(version.placed_object, rivals[-1].placed_object)
            ]
        if candidates:
            objects[ref] = candidates[-1].placed_object
    return objects
