"""Parses and evaluates field selectors, with the selectable fields of each kind in Kubernetes 1.20.

An unknown field is refused with the same message as on a real server. The message depends on the kind.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from interlock.core.clusters.field_requirements import parse_field_requirements
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.replay.kinds import Kind
from interlock.replay.kube_api.statuses import Failure, build_bad_request_error

Json = dict[str, Any]
FieldReader = Callable[[Json], str]
COMMON_FIELDS = ("metadata.name", "metadata.namespace")


def _build_field_path_reader(path: str, default: str = "") -> FieldReader:
    parts = path.split(".")
    return lambda obj: JsonView(obj).get_text(*parts) or default


def _read_event_source(event: Json) -> str:
    view = JsonView(event)
    return view.get_text("source", "component") or view.get_text("reportingComponent")


_OBJECT_REFERENCE_FIELDS = ("kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath")
_CORE_EVENT_FIELDS = {
    f"involvedObject.{part}": _build_field_path_reader(f"involvedObject.{part}")
    for part in _OBJECT_REFERENCE_FIELDS
} | {
    "reason": _build_field_path_reader("reason"),
    "reportingComponent": _build_field_path_reader("reportingComponent"),
    "source": _read_event_source,
    "type": _build_field_path_reader("type"),
}
_EVENTS_API_FIELDS = {
    f"regarding.{part}": _build_field_path_reader(f"regarding.{part}") for part in _OBJECT_REFERENCE_FIELDS
} | {
    "reason": _build_field_path_reader("reason"),
    "reportingController": _build_field_path_reader("reportingController"),
    "type": _build_field_path_reader("type"),
}
_POD_FIELDS = {
    "spec.nodeName": _build_field_path_reader("spec.nodeName"),
    "spec.host": _build_field_path_reader("spec.nodeName"),
    "spec.restartPolicy": _build_field_path_reader("spec.restartPolicy"),
    "spec.schedulerName": _build_field_path_reader("spec.schedulerName"),
    "spec.serviceAccountName": _build_field_path_reader("spec.serviceAccountName"),
    "status.phase": _build_field_path_reader("status.phase"),
    "status.podIP": _build_field_path_reader("status.podIP"),
    "status.podIPs": _build_field_path_reader("status.podIP"),
    "status.nominatedNodeName": _build_field_path_reader("status.nominatedNodeName"),
}
_REPLICA_FIELDS = {"status.replicas": _build_field_path_reader("status.replicas", default="0")}
_JOB_FIELDS = {"status.successful": _build_field_path_reader("status.succeeded", default="0")}
_FIELDS_BY_RESOURCE: Mapping[tuple[str, str], Mapping[str, FieldReader]] = {
    ("", "pods"): _POD_FIELDS,
    ("", "events"): _CORE_EVENT_FIELDS,
    ("events.k8s.io", "events"): _EVENTS_API_FIELDS,
    ("", "nodes"): {"spec.unschedulable": _build_field_path_reader("spec.unschedulable", default="false")},
    ("", "namespaces"): {"status.phase": _build_field_path_reader("status.phase")},
    ("", "secrets"): {"type": _build_field_path_reader("type")},
    ("", "replicationcontrollers"): _REPLICA_FIELDS,
    ("apps", "replicasets"): _REPLICA_FIELDS,
    ("batch", "jobs"): _JOB_FIELDS,
    ("certificates.k8s.io", "certificatesigningrequests"): {
        "spec.signerName": _build_field_path_reader("spec.signerName")
    },
}
_CLUSTER_SCOPED_RESOURCES = {
    ("", "nodes"),
    ("", "namespaces"),
    ("certificates.k8s.io", "certificatesigningrequests"),
}


@dataclass(frozen=True)
class FieldTerm:
    """One term of a field selector."""

    read_field: FieldReader
    value: str
    negated: bool
    field_name: str = ""

    def matches_object(self, obj: Json) -> bool:
        """Return whether an object satisfies this term."""
        return (self.read_field(obj) == self.value) != self.negated


def parse_field_selector(selector: str, kind: Kind) -> tuple[FieldTerm, ...]:
    """Parse a field selector for one kind into its terms.

    An empty selector has no terms and selects everything.

    Raises a 400 Failure if the selector is invalid, as a real server would.
    """
    try:
        requirements = parse_field_requirements(selector)
    except BadInput as error:
        raise build_bad_request_error(error.message) from None
    return tuple(
        FieldTerm(_resolve_field_reader(term.field, kind), term.value, term.is_negated, term.field)
        for term in requirements
    )


def matches_field_selector(terms: tuple[FieldTerm, ...], obj: Json) -> bool:
    """Return whether an object satisfies every term."""
    return all(term.matches_object(obj) for term in terms)


def _resolve_field_reader(field_name: str, kind: Kind) -> FieldReader:
    kind_fields = _FIELDS_BY_RESOURCE.get(kind.key, {})
    if field_name in kind_fields:
        return kind_fields[field_name]
    if field_name in COMMON_FIELDS and not (
        field_name == COMMON_FIELDS[1] and kind.key in _CLUSTER_SCOPED_RESOURCES
    ):
        return _build_field_path_reader(field_name)
    raise _build_unsupported_field_error(field_name, kind)


def _build_unsupported_field_error(field_name: str, kind: Kind) -> Failure:
    if kind.key == ("batch", "jobs"):
        return build_bad_request_error(f'field label "{field_name}" not supported for batchv1.Job')
    if kind.key == ("batch", "cronjobs"):
        return build_bad_request_error(f'field label "{field_name}" not supported for "CronJob"')
    if kind.key in _FIELDS_BY_RESOURCE:
        return build_bad_request_error(f"field label not supported: {field_name}")
    return build_bad_request_error(
        f'"{field_name}" is not a known field selector: only "metadata.name", "metadata.namespace"'
    )
