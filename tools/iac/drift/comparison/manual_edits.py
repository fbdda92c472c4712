"""Finds manual changes in the API server's managedFields: the kubectl command, the time and the changed
fields.

Controllers and `apply` also own fields, but their changes do not count as manual. Source: Kubernetes docs on
server-side apply and field management.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import RESTARTED_AT_ANNOTATION
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.yaml_dialects import FieldPath
from interlock.tools.iac.drift.comparison.compare import (
    IGNORED_METADATA_FIELDS,
    IGNORED_TOP_LEVEL_FIELDS,
    SERVER_ASSIGNED_FIELDS,
    FieldDrift,
)

MANUAL_FIELD_MANAGERS = frozenset(
    {"kubectl-edit", "kubectl-patch", "kubectl-set", "kubectl-scale", "kubectl-label", "kubectl-annotate"}
)
_CONTROLLER_ANNOTATION_PREFIXES = (
    "deployment.kubernetes.io/",
    "kubectl.kubernetes.io/",
    "kubernetes.io/change-cause",
    "autoscaling.alpha.kubernetes.io/",
    "pv.kubernetes.io/",
    "volume.beta.kubernetes.io/",
    "volume.kubernetes.io/",
    "control-plane.alpha.kubernetes.io/",
    "endpoints.kubernetes.io/",
)


@dataclass(frozen=True)
class FieldEdit:
    """The fields that one kubectl command changed."""

    manager: str
    at: str
    fields: Mapping[str, JsonValue]


def list_manual_edits(live: KubeObject) -> list[FieldEdit]:
    """Return the manual edits of a live object, newest first."""
    edits = [
        FieldEdit(
            managed_entry.get_text("manager"),
            managed_entry.get_text("time"),
            managed_entry.get_child("fieldsV1").raw,
        )
        for managed_entry in live.get_children("metadata", "managedFields")
        if managed_entry.get_text("manager") in MANUAL_FIELD_MANAGERS
        and not managed_entry.get_text("subresource")
    ]
    return sorted(edits, key=lambda edit: edit.at, reverse=True)


def find_edit_that_changed_field(
    edits: list[FieldEdit], live: Mapping[str, JsonValue], field_path: FieldPath
) -> FieldEdit | None:
    """Return the first edit that changed the live field at `field_path` or a field inside it, or None."""
    return next((edit for edit in edits if _contains_field_path(edit.fields, dict(live), field_path)), None)


def find_manually_added_fields(
    edits: list[FieldEdit], code: Mapping[str, JsonValue], live: Mapping[str, JsonValue]
) -> Iterator[FieldDrift]:
    """Yield the fields that were set by hand and that the code does not set."""
    reported_paths: set[FieldPath] = set()
    for edit in edits:
        for drift in _find_managed_fields_not_in_code(edit.fields, dict(code), dict(live), "", (), ()):
            if drift.live_location not in reported_paths and not _is_server_assigned_field(drift, live):
                reported_paths.add(drift.live_location)
                yield drift


def _is_server_assigned_field(difference: FieldDrift, live: Mapping[str, JsonValue]) -> bool:
    """Return whether the field is one that the server fills in, such as `clusterIP` or `nodePort`.

    `hostPort` counts if the pod uses the host network.
    """
    uses_host_network = JsonView(live).get_bool("spec", "template", "spec", "hostNetwork") or JsonView(
        live
    ).get_bool("spec", "hostNetwork")
    return difference.live_location[-1] in SERVER_ASSIGNED_FIELDS or (
        difference.live_location[-1] == "hostPort" and bool(uses_host_network)
    )


def _find_managed_fields_not_in_code(
    managed_fields: Mapping[str, JsonValue],
    code: JsonValue,
    live: JsonValue,
    path: str,
    code_location: FieldPath,
    live_location: FieldPath,
) -> Iterator[FieldDrift]:
    for managed_key, child in managed_fields.items():
        child_fields = child if isinstance(child, dict) else {}
        if managed_key.startswith("f:") and isinstance(live, dict) and isinstance(code, dict):
            key = managed_key[2:]
            if key not in live or _is_ignored_field(key, live_location):
                continue
            child_path = f"{path}[{key}]" if "." in key or "/" in key else f"{path}.{key}".lstrip(".")
            if code.get(key) is None and not _is_empty_or_controller_annotations(live[key]):
                yield FieldDrift(
                    child_path, "not in the code", None, live[key], code_location, (*live_location, key)
                )
            else:
                yield from _find_managed_fields_not_in_code(
                    child_fields,
                    code.get(key),
                    live[key],
                    child_path,
                    (*code_location, key),
                    (*live_location, key),
                )
        elif managed_key.startswith("k:") and isinstance(live, list) and isinstance(code, list):
            code_index, live_index = (
                _find_entry_index_by_key(code, managed_key),
                _find_entry_index_by_key(live, managed_key),
            )
            if code_index is not None and live_index is not None:
                label = "/".join(str(value) for value in json.loads(managed_key[2:]).values())
                yield from _find_managed_fields_not_in_code(
                    child_fields,
                    code[code_index],
                    live[live_index],
                    f"{path}[{label}]",
                    (*code_location, code_index),
                    (*live_location, live_index),
                )


def _is_ignored_field(key: str, parent_path: FieldPath) -> bool:
    if not parent_path:
        return key in IGNORED_TOP_LEVEL_FIELDS
    if parent_path == ("metadata",):
        return key in IGNORED_METADATA_FIELDS
    return parent_path[-1] == "annotations" and key.startswith(_CONTROLLER_ANNOTATION_PREFIXES)


def _is_empty_or_controller_annotations(live: JsonValue) -> bool:
    """Return whether a value is empty, or is a map that holds only annotations written by controllers."""
    return live in ({}, [], None) or (
        isinstance(live, dict) and all(key.startswith(_CONTROLLER_ANNOTATION_PREFIXES) for key in live)
    )


def _find_entry_index_by_key(entries: list[JsonValue], managed_key: str) -> int | None:
    key_fields = json.loads(managed_key[2:])
    for index, entry in enumerate(entries):
        entry_fields = {"protocol": "TCP", **entry} if isinstance(entry, dict) else {}
        if all(entry_fields.get(key) == value for key, value in key_fields.items()):
            return index
    return None


def _contains_field_path(
    managed_fields: Mapping[str, JsonValue], live: JsonValue, field_path: FieldPath
) -> bool:
    if not field_path:
        return True
    first_step, remaining_path = field_path[0], field_path[1:]
    for managed_key, child in managed_fields.items():
        child_fields = child if isinstance(child, dict) else {}
        if managed_key == f"f:{first_step}" and isinstance(live, dict):
            # A manager that writes a whole list or map owns everything in it.
            return not child_fields or _contains_field_path(
                child_fields, live.get(str(first_step)), remaining_path
            )
        if (
            managed_key.startswith("k:")
            and isinstance(live, list)
            and _find_entry_index_by_key(live, managed_key) == first_step
        ):
            return _contains_field_path(child_fields, live[int(first_step)], remaining_path)
    return False


def read_last_restart_time(live: KubeObject) -> str:
    """Return the time of the object's last `kubectl rollout restart`, or ''."""
    return JsonView(live.get_child("spec", "template", "metadata", "annotations").raw).get_text(
        RESTARTED_AT_ANNOTATION
    )
