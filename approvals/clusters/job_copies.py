"""Builds the copy of a finished Job, without what the server and controllers added to it."""

from collections.abc import Sequence
from copy import deepcopy

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import Document
from interlock.approvals.contract.writers import FIELD_MANAGER
from interlock.approvals.gate.permits import is_reserved_metadata_key
from interlock.core.clusters.object_diff import normalize_object
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

_DESCRIPTIVE_LABELS = {f"app.kubernetes.io/{name}" for name in ("name", "component", "part-of", "version")}
_KUEUE_WORKLOAD_ANNOTATION = "kueue.x-k8s.io/workload"
"""Kueue never starts a Job whose pod template names another Job's Workload."""
_POD_PATH = ("spec", "template", "spec")
_PLACEMENT_FIELDS = ("nodeSelector", "tolerations", "affinity")


def copy_job_spec(job: KubeObject) -> Document:
    """Leave out the selector and the labels that the server derived from the Job's uid and name."""
    if job.get_bool("spec", "manualSelector"):
        spec = deepcopy(dict(job.get_child("spec").raw))
    else:
        spec = deepcopy(dict(KubeObject(normalize_object(job.raw)).get_child("spec").raw))
        spec.pop("selector", None)
    template = spec.get("template")
    if isinstance(template, dict):
        _remove_added_metadata(template.get("metadata"), job)
        _remove_added_gates(template.get("spec"), job)
    return spec


def copy_job_metadata(job: KubeObject, section: str) -> Document:
    """Leave out the keys by which Helm or a GitOps tool would take the new Job for its own, and prune it."""
    entries = KubeObject(normalize_object(job.raw)).get_string_map("metadata", section)
    return {
        key: value
        for key, value in entries.items()
        if (key in _DESCRIPTIVE_LABELS or not is_reserved_metadata_key(key))
        and not _is_added_by_controller(job, "metadata", section, key)
    }


def list_admitted_placements(job: KubeObject) -> list[str]:
    """Name the fields of the pods' placement that a controller wrote last.

    The server records one writer for each whole field. So the controller's entries cannot be told from the author's.
    """
    return [name for name in _PLACEMENT_FIELDS if _is_added_by_controller(job, *_POD_PATH, name)]


def _remove_added_metadata(metadata: JsonValue, job: KubeObject) -> None:
    for section in ("labels", "annotations"):
        entries = metadata.get(section) if isinstance(metadata, dict) else None
        if not isinstance(entries, dict):
            continue
        for key in list(entries):
            path = ("spec", "template", "metadata", section, key)
            if key == _KUEUE_WORKLOAD_ANNOTATION or _is_added_by_controller(job, *path):
                del entries[key]


def _remove_added_gates(pod_spec: JsonValue, job: KubeObject) -> None:
    if not isinstance(pod_spec, dict) or "schedulingGates" not in pod_spec:
        return
    own_gates: list[JsonValue] = []
    for gate in job.get_children(*_POD_PATH, "schedulingGates"):
        keys = [
            *_format_field_keys((*_POD_PATH, "schedulingGates")),
            f'k:{{"name":"{gate.get_text("name")}"}}',
        ]
        if not _has_only_controllers(job, keys):
            own_gates.append(dict(gate.raw))
    pod_spec["schedulingGates"] = own_gates


def _is_added_by_controller(job: KubeObject, *path: str) -> bool:
    return _has_only_controllers(job, _format_field_keys(path))


def _has_only_controllers(job: KubeObject, keys: Sequence[str]) -> bool:
    """A controller is every writer of the Job except its creator, kubectl and Interlock."""
    creator_names = _list_managers(job, _format_field_keys((*_POD_PATH, "containers")))
    manager_names = _list_managers(job, keys)
    if not creator_names or not manager_names:
        return False
    author_names = {*creator_names, FIELD_MANAGER}
    return not any(name in author_names or name.startswith("kubectl") for name in manager_names)


def _list_managers(job: JsonView, keys: Sequence[str]) -> set[str]:
    entries = job.get_children("metadata", "managedFields")
    return {entry.get_text("manager") for entry in entries if entry.get_value("fieldsV1", *keys) is not None}


def _format_field_keys(path: Sequence[str]) -> list[str]:
    return [f"f:{name}" for name in path]
