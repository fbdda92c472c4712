"""Finds the fields that a write leaves alone, but that decide what it does, such as the template that it starts.

They follow from the write, so every action that sends it is bound to them.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import CONTAINER_LISTS, Document, index_entries
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.writes import Delete, Evict, Patch, Write, predict_object_after_write
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, NotFound
from interlock.core.formats.canonical_json import compute_json_digest

_ROLLOUT_KEYS = ("strategy", "updateStrategy", "paused")
_REMOVAL_KEYS = ("persistentVolumeClaimRetentionPolicy", "ordinals")
_SCHEDULE_KEYS = ("jobTemplate", "schedule", "timeZone", "concurrencyPolicy", "startingDeadlineSeconds")
_SCOPE_KEYS = {"horizontalpodautoscalers.autoscaling": ("scaleTargetRef",), "services": ("type",)}
_REPLACING_RESOURCES = {"StatefulSet": "statefulsets.apps", "DaemonSet": "daemonsets.apps"}
_WORKLOADS = ("deployments.apps", *_REPLACING_RESOURCES.values())
_SECTIONS = ("spec", "template", "jobTemplate", "metadata", "labels", "annotations", "data")
_MAX_SECTION_FIELDS = 50


def read_effect_fields(
    write: Write, subject: KubeObject, context: ActionContext, *, is_undo: bool = False
) -> Document:
    """Return the values of those fields, by their paths."""
    keys: tuple[str, ...] = ()
    if isinstance(write, Patch):
        after = KubeObject(predict_object_after_write(write, subject.raw) or {})
        keys = _list_spec_keys(write.kind, subject, after, is_undo=is_undo)
    elif isinstance(write, Evict) or (isinstance(write, Delete) and write.kind == "pods"):
        return _read_replacement_template(subject, context)
    elif isinstance(write, Delete):
        keys = ("template",)
    return {f"spec.{key}": subject.get_value("spec", key) or None for key in keys}


def iter_field_digests(path: str, value: JsonValue) -> Iterator[tuple[str, str]]:
    """Yield a short digest for each field, down to the fields of a container. They only name what changed."""
    key = path.rpartition(".")[2]
    is_section = not path or key in _SECTIONS or key.endswith("]")
    if isinstance(value, dict) and is_section and len(value) <= _MAX_SECTION_FIELDS:
        for child_key, child in value.items():
            yield from iter_field_digests(f"{path}.{child_key}".lstrip("."), child)
    elif isinstance(value, list) and key in CONTAINER_LISTS:
        for name, container in index_entries(value, "name").items():
            yield from iter_field_digests(f"{path}[{name}]", container)
    elif path:
        yield path, compute_json_digest(value)[:8]


def _list_spec_keys(
    resource: str, before: KubeObject, after: KubeObject, *, is_undo: bool
) -> tuple[str, ...]:
    def is_changed(key: str) -> bool:
        return before.get_value("spec", key) != after.get_value("spec", key)

    if resource in _SCOPE_KEYS and before.get_value("spec") != after.get_value("spec"):
        return _SCOPE_KEYS[resource]
    if resource == "cronjobs.batch" and is_changed("suspend") and not after.get_bool("spec", "suspend"):
        return _SCHEDULE_KEYS
    if resource not in _WORKLOADS:
        return ()
    keys: tuple[str, ...] = ()
    old_count = before.get_int("spec", "replicas")
    is_started = old_count == 0 and is_changed("replicas")
    is_resumed = is_changed("paused") and not after.get_bool("spec", "paused")
    # A new strategy, such as a lower partition, starts the template that the old one held back.
    if (
        is_started
        or is_resumed
        or any(map(is_changed, ("strategy", "updateStrategy")))
        or (is_undo and is_changed("template"))
    ):
        keys += ("template", *_ROLLOUT_KEYS)
    elif is_changed("template"):
        keys += _ROLLOUT_KEYS
    if (after.get_int("spec", "replicas") or 0) < (old_count or 0):
        keys += _REMOVAL_KEYS
    return keys


def _read_replacement_template(pod: KubeObject, context: ActionContext) -> Document:
    """A ReplicaSet keeps its template, but these controllers start the replacement from their newest one."""
    kind, name = pod.controller or ("", "")
    if kind in _REPLACING_RESOURCES:
        with suppress(Forbidden, NotFound):
            controller = context.cluster.get(_REPLACING_RESOURCES[kind], name, pod.namespace)
            return {f"{kind} {name}'s spec.template": controller.get_value("spec", "template")}
    return {}
