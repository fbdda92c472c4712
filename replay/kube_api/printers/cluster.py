"""Table printers for nodes, namespaces, events and other cluster-level resources."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.placement import format_node_status
from interlock.replay.kube_api.printers.cells import (
    NONE,
    UNKNOWN,
    Column,
    Value,
    build_printer,
    get_count,
    parse_column_specs,
)

ROLE_PREFIX = "node-role.kubernetes.io/"
ROLE_LABEL = "kubernetes.io/role"


def _read_node(node: KubeObject) -> list[Value]:
    node_info = node.get_child("status", "nodeInfo")
    return [
        format_node_status(node),
        _format_node_roles(node),
        node_info.get_text("kubeletVersion"),
        _find_node_address(node, "InternalIP"),
        _find_node_address(node, "ExternalIP"),
        *(
            node_info.get_text(key) or UNKNOWN
            for key in ("osImage", "kernelVersion", "containerRuntimeVersion")
        ),
    ]


def _format_node_roles(node: KubeObject) -> str:
    roles = {key.removeprefix(ROLE_PREFIX) for key in node.labels if key.startswith(ROLE_PREFIX)}
    roles.add(node.labels.get(ROLE_LABEL, ""))
    return ",".join(sorted(roles - {""})) or NONE


def _find_node_address(node: KubeObject, address_type: str) -> str:
    for address in node.get_children("status", "addresses"):
        if address.get_text("type") == address_type:
            return address.get_text("address")
    return NONE


def _read_core_event(event: KubeObject) -> list[Value]:
    first_seen = event.get_time("firstTimestamp") or event.get_time("eventTime")
    last_seen = event.get_time("lastTimestamp") or first_seen
    count = event.get_int("count") or 1
    if series := event.get_child("series"):
        last_seen = series.get_time("lastObservedTime")
        count = get_count(series, "count") + 1
    target = event.get_child("involvedObject")
    kind = target.get_text("kind").lower()
    component = event.get_text("source", "component") or event.get_text("reportingComponent")
    host = event.get_text("source", "host") or event.get_text("reportingInstance")
    return [
        last_seen or UNKNOWN,
        event.get_text("type"),
        event.get_text("reason"),
        f"{kind}/{target.get_text('name')}" if target.get_text("name") else kind,
        target.get_text("fieldPath"),
        f"{component}, {host}" if host else component,
        event.get_text("message").strip(),
        first_seen or UNKNOWN,
        count,
    ]


def _read_events_api_event(event: KubeObject) -> list[Value]:
    """Read an event of events.k8s.io, whose fields have different names."""
    core_fields = {
        "involvedObject": event.get_value("regarding"),
        "message": event.get_value("note"),
        "source": event.get_value("deprecatedSource"),
        "count": event.get_value("deprecatedCount"),
        "firstTimestamp": event.get_value("deprecatedFirstTimestamp"),
        "lastTimestamp": event.get_value("deprecatedLastTimestamp"),
        "reportingComponent": event.get_value("reportingController"),
    }
    return _read_core_event(KubeObject({**event.raw, **core_fields}))


def _read_priority_class(priority_class: KubeObject) -> list[Value]:
    return [get_count(priority_class, "value"), bool(priority_class.get_bool("globalDefault"))]


def _read_api_service(api_service: KubeObject) -> list[Value]:
    service = api_service.get_child("spec", "service")
    condition = api_service.get_condition("Available")
    availability = condition.get_text("status") or "Unknown"
    reason = condition.get_text("reason")
    return [
        f"{service.get_text('namespace')}/{service.get_text('name')}" if service else "Local",
        f"{availability} ({reason})" if availability != "True" and reason else availability,
    ]


_EVENT_COLUMNS = [
    *parse_column_specs("Last Seen|Type|Reason|Object||Subobject|Source")[1:],
    *parse_column_specs("Message||First Seen|Count")[1:],
    Column("Name", format="name", priority=1),
]
_WEBHOOK_PRINTER = build_printer(
    "Webhooks:integer|Age", lambda configuration: [len(configuration.get_children("webhooks"))]
)

PRINTERS = {
    ("", "nodes"): build_printer(
        "Status|Roles|Age|Version||Internal-IP|External-IP|OS-Image|Kernel-Version|Container-Runtime",
        _read_node,
    ),
    ("", "namespaces"): build_printer(
        "Status|Age", lambda namespace: [namespace.get_text("status", "phase")]
    ),
    ("", "events"): build_printer(_EVENT_COLUMNS, _read_core_event),
    ("events.k8s.io", "events"): build_printer(_EVENT_COLUMNS, _read_events_api_event),
    ("coordination.k8s.io", "leases"): build_printer(
        "Holder|Age", lambda lease: [lease.get_text("spec", "holderIdentity")]
    ),
    ("scheduling.k8s.io", "priorityclasses"): build_printer(
        "Value:integer|Global-Default:boolean|Age", _read_priority_class
    ),
    ("node.k8s.io", "runtimeclasses"): build_printer(
        "Handler|Age", lambda runtime_class: [runtime_class.get_text("handler")]
    ),
    ("admissionregistration.k8s.io", "mutatingwebhookconfigurations"): _WEBHOOK_PRINTER,
    ("admissionregistration.k8s.io", "validatingwebhookconfigurations"): _WEBHOOK_PRINTER,
    ("apiregistration.k8s.io", "apiservices"): build_printer("Service|Available|Age", _read_api_service),
}
