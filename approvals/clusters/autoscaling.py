"""Finds the replica count that an autoscaler owns, so that its ordinary work counts as nobody's edit.

Verification needs this, and so does an action that is bound to an object's whole content, such as a deletion.

The owner is a HorizontalPodAutoscaler that names the object; KEDA keeps one for each ScaledObject. Without the
right to read it, nothing counts as owned.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from pydantic import JsonValue

from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.writes import Delete, Patch, Write, predict_object_after_write
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, NotFound, NotServed
from interlock.core.formats.json_view import JsonView

FieldPath = tuple[str, ...]
_REPLICAS_PATH = ("spec", "replicas")
_SCALABLE_RESOURCES = ("deployments.apps", "statefulsets.apps", "replicasets.apps", "replicationcontrollers")
_REPLICA_SET_COUNT_PATHS = (
    ("metadata", "annotations", "deployment.kubernetes.io/desired-replicas"),
    ("metadata", "annotations", "deployment.kubernetes.io/max-replicas"),
)


def find_autoscaled_path(write: Write, subject: KubeObject, context: ActionContext) -> FieldPath:
    """Return the path of the object's replica count if an autoscaler owns it and the write leaves it alone."""
    if not isinstance(write, Patch | Delete):
        return ()
    is_custom = _is_custom_resource(write.kind)
    if write.kind not in _SCALABLE_RESOURCES and not is_custom:
        return ()
    autoscalers = _list_autoscalers(subject, context)
    if not autoscalers:
        return ()
    path = _read_replicas_path(write.kind, subject, context) if is_custom else _REPLICAS_PATH
    replicas = subject.get_value(*path)
    # A plain autoscaler never sets 0, and a ReplicaSet at 0 belongs to another release.
    if replicas == 0 and (subject.kind == "ReplicaSet" or not any(map(_can_scale_to_zero, autoscalers))):
        return ()
    # No autoscaler goes beyond its maximum, so somebody else set such a count.
    maximum = max(autoscaler.get_int("spec", "maxReplicas") or 0 for autoscaler in autoscalers)
    if isinstance(replicas, int) and replicas > maximum:
        return ()
    after = predict_object_after_write(write, subject.raw)
    if after is not None and JsonView(after).get_value(*path) != replicas:
        return ()
    return path


def omit_autoscaled_fields(document: Object, replicas_path: Sequence[str]) -> dict[str, JsonValue]:
    """Return the object without its replica count and the copies of it. An empty path omits nothing."""
    remainder = dict(document)
    if replicas_path:
        for path in (replicas_path, *_REPLICA_SET_COUNT_PATHS):
            remainder = _omit_field(remainder, path)
    return remainder


def build_autoscaling_marks(observed: ObservedState) -> dict[str, JsonValue]:
    """Return what verification needs to tell the autoscaler's work from the change's effect."""
    if not observed.autoscaled_path:
        return {}
    return {
        "autoscaled_path": list(observed.autoscaled_path),
        "replicas_at_write": observed.object.get_int(*observed.autoscaled_path),
    }


def _is_custom_resource(resource: str) -> bool:
    group = resource.partition(".")[2]
    return "." in group and not group.endswith(".k8s.io")


def _list_autoscalers(subject: KubeObject, context: ActionContext) -> list[KubeObject]:
    scaled_names = {(subject.kind, subject.name)}
    if subject.kind == "ReplicaSet" and subject.controller:
        scaled_names.add(subject.controller)
    try:
        listing = context.cluster.list_objects("horizontalpodautoscalers.autoscaling", subject.namespace)
    except Forbidden, NotFound, NotServed:
        return []
    autoscalers = []
    for autoscaler in listing.objects:
        target = autoscaler.get_child("spec", "scaleTargetRef")
        is_named = (target.get_text("kind"), target.get_text("name")) in scaled_names
        if is_named and _get_api_group(target) in ("", _get_api_group(subject)):
            autoscalers.append(autoscaler)
    return autoscalers


def _get_api_group(reference: JsonView) -> str:
    return reference.get_text("apiVersion").rpartition("/")[0]


def _can_scale_to_zero(autoscaler: KubeObject) -> bool:
    owners = autoscaler.get_children("metadata", "ownerReferences")
    is_kedas = any(owner.get_text("kind") == "ScaledObject" for owner in owners)
    return is_kedas or autoscaler.get_int("spec", "minReplicas") == 0


def _read_replicas_path(resource: str, subject: KubeObject, context: ActionContext) -> FieldPath:
    """Return the field behind a custom resource's scale subresource, or the usual one if that is unreadable."""
    version_name = subject.get_text("apiVersion").rpartition("/")[2]
    with suppress(Forbidden, NotFound, NotServed):
        definition = context.cluster.get("customresourcedefinitions.apiextensions.k8s.io", resource)
        for version in definition.get_children("spec", "versions"):
            dotted_path = version.get_text("subresources", "scale", "specReplicasPath")
            if version.get_text("name") == version_name and dotted_path:
                return tuple(dotted_path.removeprefix(".").split("."))
    return _REPLICAS_PATH


def _omit_field(document: Object, path: Sequence[str]) -> dict[str, JsonValue]:
    key, *inner_path = path
    if not inner_path:
        return {name: value for name, value in document.items() if name != key}
    child = document.get(key)
    if isinstance(child, dict):
        return {**document, key: _omit_field(child, inner_path)}
    return dict(document)
