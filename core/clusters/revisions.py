"""Reads the revisions of a workload: the pod templates stored in its ReplicaSets or ControllerRevisions.

Fields that controllers add to a template (hash labels, `$patch`) are removed, so equal templates compare
equal.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear

REVISION_ANNOTATION = "deployment.kubernetes.io/revision"
REVISION_HISTORY_ANNOTATION = "deployment.kubernetes.io/revision-history"
CHANGE_CAUSE_ANNOTATION = "kubernetes.io/change-cause"
RESTARTED_AT_ANNOTATION = "kubectl.kubernetes.io/restartedAt"
"""The annotation that records the time of the last `kubectl rollout restart`.

That command changes nothing else.
"""
_RESTART_VARIABLE_PATTERN = compile_linear(r"\benv\[[A-Z0-9_]*(?:RESTART|RELOAD|REDEPLOY)[A-Z0-9_]*\]")
REVISION_RESOURCES: Mapping[str, str] = {
    "Deployment": "replicasets.apps",
    "StatefulSet": "controllerrevisions.apps",
    "DaemonSet": "controllerrevisions.apps",
}
"""Maps each workload kind to the resource that stores its pod templates."""
_CONTROLLER_LABELS = ("pod-template-hash", "controller-revision-hash", "pod-template-generation")
_COMPLETE_ROLLOUT_REASON = "NewReplicaSetAvailable"
"""When `Recreate` returns to an old ReplicaSet, Kubernetes leaves a Progressing condition with this reason unchanged."""


@dataclass(frozen=True)
class Revision:
    """One revision of a workload. `holder` is the ReplicaSet or ControllerRevision that stores it.

    `created_at` is the holder's creation time. After a rollback, that is earlier than the time when the
    revision became active again.
    """

    number: int
    created_at: datetime | None
    holder: KubeObject
    template: Mapping[str, JsonValue] = field(repr=False)
    replicas: int | None = None
    change_cause: str = ""
    earlier_numbers: str = ""

    @property
    def images(self) -> tuple[str, ...]:
        """The images of the revision's containers."""
        return tuple(get_container_images(JsonView(self.template)).values())


def is_restart_trigger_field(path: str) -> bool:
    """Return whether a field path names an environment variable that looks like a restart trigger.

    Its name contains RESTART, RELOAD or REDEPLOY, such as a RESTARTED_AT variable that is set by hand.
    """
    return _RESTART_VARIABLE_PATTERN.search(path) is not None


def get_container_images(template: JsonView) -> dict[str, str]:
    """Map each container name to its image. Init containers are excluded."""
    return {
        container.get_text("name"): container.get_text("image")
        for container in template.get_children("spec", "containers")
    }


def get_last_rollout_activity(deployment: KubeObject) -> datetime | None:
    """Return the latest time at which a Deployment may have rolled out, or None if its status does not say."""
    progress = deployment.get_condition("Progressing")
    progressed_at = progress.get_time("lastUpdateTime")
    if progressed_at is None or not _is_recreated(deployment):
        return progressed_at
    if progress.get_text("reason") != _COMPLETE_ROLLOUT_REASON:
        return progressed_at
    # Recreate stops all pods, so its rollback changes the availability, unless that was lost already.
    availability = deployment.get_condition("Available")
    if availability.get_text("status") != "True":
        return None
    return max(progressed_at, availability.get_time("lastTransitionTime") or progressed_at)


def find_rollback_time(deployment: KubeObject, replica_sets: Iterable[KubeObject]) -> datetime | None:
    """Return when a Deployment returned to an old ReplicaSet, or None if that is unknown.

    `replica_sets` are those that it no longer uses.
    """
    progressed_at = deployment.get_condition("Progressing").get_time("lastUpdateTime")
    if progressed_at is None or not _is_recreated(deployment):
        return progressed_at
    scale_down_times = [
        written_at
        for replica_set in replica_sets
        if replica_set.get_int("spec", "replicas") == 0
        for write in list_replica_writes(replica_set.get_child("metadata"))
        if (written_at := write.get_time("time"))
    ]
    if scale_down_times:
        return max(progressed_at, *scale_down_times)
    if get_last_rollout_activity(deployment) == progressed_at:
        return progressed_at
    return None


def list_replica_writes(metadata: JsonView) -> list[JsonView]:
    """Return the `managedFields` entries that own the replica count, without their other fields."""
    return [
        JsonView({**entry.raw, "fieldsV1": {"f:spec": {"f:replicas": {}}}})
        for entry in metadata.get_children("managedFields")
        if "f:replicas" in entry.get_child("fieldsV1", "f:spec").raw
    ]


def _is_recreated(deployment: KubeObject) -> bool:
    return deployment.get_text("spec", "strategy", "type") == "Recreate"


def list_revisions(holders: Iterable[KubeObject]) -> tuple[Revision, ...]:
    """Return the revisions stored in these objects, oldest first.

    An object without a revision number gets number 0.
    """
    return tuple(
        sorted(map(_parse_revision, holders), key=lambda revision: (revision.number, revision.holder.name))
    )


def find_current_revision(workload: KubeObject, holders: Iterable[KubeObject]) -> Revision | None:
    """Return the revision that matches the workload's template, or None if its controller has not created it
    yet.
    """
    current_template = _remove_empty_values(workload.get_child("spec", "template").raw)
    matching_revisions = [
        revision
        for revision in list_revisions(holders)
        if revision.number and _remove_empty_values(revision.template) == current_template
    ]
    return matching_revisions[-1] if matching_revisions else None


def _parse_revision(holder: KubeObject) -> Revision:
    cause = holder.annotations.get(CHANGE_CAUSE_ANNOTATION, "")
    revision = holder.get_int("revision")
    if revision is not None:  # only a ControllerRevision has this field
        template = _strip_controller_fields(holder.get_child("data", "spec", "template"))
        return Revision(revision, holder.created_at, holder, template, change_cause=cause)
    number = holder.annotations.get(REVISION_ANNOTATION, "")
    return Revision(
        number=int(number) if number.isdecimal() else 0,
        created_at=holder.created_at,
        holder=holder,
        template=_strip_controller_fields(holder.get_child("spec", "template")),
        replicas=holder.get_int("spec", "replicas"),
        change_cause=cause,
        earlier_numbers=holder.annotations.get(REVISION_HISTORY_ANNOTATION, ""),
    )


def _strip_controller_fields(stored_template: JsonView) -> dict[str, JsonValue]:
    # A ControllerRevision stores its template as a strategic merge patch that replaces the whole template.
    template = {key: value for key, value in stored_template.raw.items() if key != "$patch"}
    labels = stored_template.get_child("metadata", "labels").raw
    if not labels:
        return template
    user_labels = {key: value for key, value in labels.items() if key not in _CONTROLLER_LABELS}
    return template | {"metadata": {**stored_template.get_child("metadata").raw, "labels": user_labels}}


def _remove_empty_values(value: JsonValue | Mapping[str, JsonValue]) -> JsonValue:
    """Return a template without its fields that are None, `{}` or `[]`.

    Servers write such fields in some objects and omit them in others.
    """
    if isinstance(value, Mapping):
        fields = {key: _remove_empty_values(child) for key, child in value.items()}
        return {key: child for key, child in fields.items() if child not in (None, {}, [])}
    return [_remove_empty_values(element) for element in value] if isinstance(value, list) else value
