"""Gives a rollback the assessment of every other change. The task's Role lists nothing, so only named objects count."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from typing_extensions import override

from interlock.approvals.tasks.programs.helm_revisions import Manifest
from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.objects import assess_cluster_change
from interlock.core.clusters.object_diff import normalize_object
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref

_MERGE_KEYS = ("mountPath", "devicePath", "containerPort", "port", "name")
"""The first of these that a list's entry has identifies it."""


@dataclass(frozen=True)
class ObjectEffect:
    """A live object, and what the rollback makes of it. An absent version is empty."""

    before: Manifest
    after: Manifest


class _NamedObjects(LiveObjects):
    def __init__(self, objects: Objects) -> None:
        super().__init__()
        self._objects = objects

    @override
    def find_object(self, ref: ObjectRef) -> KubeObject | None:
        return self._objects.get(ref)


def list_harms(effects: Sequence[ObjectEffect]) -> list[ChangeFinding]:
    """Return the harms, worst first. Their texts can quote the release's values."""
    before = _map_objects([effect.before for effect in effects])
    after = _map_objects([effect.after for effect in effects])
    change = ClusterChange(_NamedObjects(before), before, after, environments={})
    return [finding for finding in assess_cluster_change(change).findings if finding.is_harm]


def predict_client_side_result(applied: Manifest, *, current: Manifest, target: Manifest) -> Manifest:
    """Remove the fields that only the current revision sets. Helm's own patch does so, but the dry run keeps them."""
    result = _remove_dropped_fields(applied, current, target)
    result["metadata"]["namespace"] = applied["metadata"]["namespace"]
    if result["kind"] in ("Deployment", "StatefulSet"):
        result["spec"].setdefault("replicas", 1)  # The default applies at once, even under an autoscaler.
    return result


def _remove_dropped_fields(applied: Manifest, current: Manifest, target: Manifest) -> Manifest:
    dropped_keys = {key for key in (*current, *target) if target.get(key) is None}
    return {
        key: _prune_value(value, current.get(key), target.get(key))
        for key, value in applied.items()
        if key not in dropped_keys
    }


def _prune_value(applied: object, current: object, target: object) -> object:
    if isinstance(applied, dict) and isinstance(current, dict) and isinstance(target, dict):
        return _remove_dropped_fields(applied, current, target)
    applied_entries, current_entries, target_entries = map(_map_entries, (applied, current, target))
    if applied_entries is None or current_entries is None or target_entries is None:
        return applied
    return list(_remove_dropped_fields(applied_entries, current_entries, target_entries).values())


def _map_entries(value: object) -> Manifest | None:
    """Return a list's entries by their merge keys, or None if it is no such list."""
    if not isinstance(value, list):
        return None
    entries = {}
    for entry in value:
        keys = [key for key in _MERGE_KEYS if isinstance(entry, dict) and key in entry]
        if keys:
            entries[str(entry[keys[0]])] = entry
    return entries if len(entries) == len(value) else None


def _map_objects(documents: Sequence[Manifest]) -> Objects:
    objects = [KubeObject(normalize_object(document)) for document in documents if document]
    return {build_ref(kube_object): kube_object for kube_object in objects}
