"""Builds the rows of a list from the cells that the API server prints for kubectl.

`_CELL_BUILDERS` adds the cells that the server lacks, or prints with another type than our rows have.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock.core.clock import format_short_age
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status
from interlock.core.clusters.quantities import require_nonnegative_quantity
from interlock.core.formats.json_view import JsonView, format_json_value
from interlock.tools.sources.kubernetes.objects import list_secret_key_names

Cells = dict[str, JsonValue]
_WIDE_COLUMNS = ("node", "selector", "taints", "used", "keys", "message", "images")
"""Columns that come last, so that a long cell does not push the other columns out of view."""
_NODE_ROLE_LABEL_PREFIX = "node-role.kubernetes.io/"
_KEYS_BY_SERVER_COLUMN = {"port(s)": "ports", "reference": "target", "minpods": "min", "maxpods": "max"}
_OWN_FORMAT_KEYS = ("name", "age", "last-schedule", "object")
_SERVER_PLACEHOLDERS = ("<none>", "<unset>", "N/A")


def select_server_columns(resource: str, *, is_wide: bool) -> Literal["", "default", "wide"]:
    """Return the columns to ask the server for.

    Pods are many, so their plain list comes from the caches; `compute_pod_status` gives the server's cells.
    Usage is shown as `kubectl top` does.
    """
    if resource.endswith(".metrics.k8s.io"):
        return ""
    if is_wide:
        return "wide"
    return "" if resource == "pods" else "default"


def build_table_columns_and_rows(
    resource: str, objects: tuple[KubeObject, ...], now: datetime
) -> tuple[list[str], list[Cells]]:
    """Return the column names for a kind and one row per object.

    If `resource` is '', only metadata columns are built.
    """
    build_cells = _CELL_BUILDERS.get(resource, _build_generic_cells) if resource else lambda _: {}
    rows = [_build_table_row(kube_object, build_cells(kube_object), now) for kube_object in objects]
    column_names = list(rows[0]) if rows else ["namespace", "name", "age"]
    if rows and not any(kube_object.namespace for kube_object in objects):
        column_names.remove("namespace")
    if rows and objects[0].cells and resource not in _CELL_BUILDERS:
        empty_keys = {key for key in ("status", "ready") if not any(row[key] for row in rows)}
        column_names = [name for name in column_names if name in objects[0].cells or name not in empty_keys]
    return column_names, rows


def list_container_images(template: JsonView) -> list[str]:
    """Return the container images of a pod or pod template, in container order."""
    return [container.get_text("image") for container in template.get_children("spec", "containers")]


def list_node_roles(node: KubeObject) -> list[str]:
    """Return the roles in a node's labels, sorted."""
    return sorted(
        label.removeprefix(_NODE_ROLE_LABEL_PREFIX)
        for label in node.labels
        if label.startswith(_NODE_ROLE_LABEL_PREFIX)
    )


def list_node_pressure_conditions(node: JsonView) -> list[str]:
    """Return a node's failing conditions other than Ready, such as `DiskPressure` or `KernelReady=False`."""
    statuses = find_suspect_node_conditions(node)
    return [name if status == "True" else f"{name}={status}" for name, status in statuses.items()]


def find_suspect_node_conditions(node: JsonView) -> dict[str, str]:
    """Return their statuses by name. `KernelReady` is good when it is true, and `KernelDeadlock` is not."""
    statuses = {}
    for condition in node.get_children("status", "conditions"):
        name = condition.get_text("type")
        is_good_if_true = name.endswith(("Ready", "Healthy", "Available")) and "Not" not in name
        if name != "Ready" and is_good_if_true != (condition.get_text("status") == "True"):
            statuses[name] = condition.get_text("status")
    return statuses


def get_job_status(job: KubeObject) -> str:
    return next((name for name in ("Failed", "Complete", "Suspended") if job.has_condition(name)), "Running")


def list_node_taints(node: KubeObject) -> list[JsonValue]:
    taints = node.get_children("spec", "taints")
    return [f"{taint.get_text('key')}:{taint.get_text('effect')}" for taint in taints]


def _merge_server_cells(kube_object: KubeObject, own_cells: Cells) -> Cells:
    """Return the server's cells, followed by our others. A cell that both have keeps our type."""
    cells: Cells = {}
    for column, printed_cell in kube_object.cells.items():
        # The redactor takes a row with `type` and `data` for a Secret.
        key = "data-count" if column == "data" and isinstance(printed_cell, int) else column.replace(" ", "-")
        if _KEYS_BY_SERVER_COLUMN.get(key) in own_cells:
            key = _KEYS_BY_SERVER_COLUMN[key]
        if key in _OWN_FORMAT_KEYS and key in ("name", "age", *own_cells):
            continue
        cell = "" if printed_cell in _SERVER_PLACEHOLDERS else printed_cell
        if key not in own_cells or type(cell) is type(own_cells[key]):
            cells[key] = cell
        elif isinstance(own_cells[key], str) and kube_object.resource not in _CELL_BUILDERS:
            cells[key] = "" if cell is None else format_json_value(cell)
        elif key == "ports":
            cells[key] = [*filter(None, str(cell).split(","))]
        else:
            cells[key] = own_cells[key]
    return cells | own_cells | cells


def _build_table_row(kube_object: KubeObject, own_cells: Cells, now: datetime) -> Cells:
    cells = _merge_server_cells(kube_object, own_cells)
    age = format_short_age(now, kube_object.created_at) if kube_object.created_at else None
    wide_cells = {key: value for key, value in cells.items() if key in _WIDE_COLUMNS}
    narrow_cells = {key: value for key, value in cells.items() if key not in _WIDE_COLUMNS}
    return {
        "namespace": kube_object.namespace,
        "name": kube_object.name,
        **narrow_cells,
        "age": age,
        **wide_cells,
    }


def _build_pod_cells(pod: KubeObject) -> Cells:
    status = compute_pod_status(pod)
    return {
        "ready": f"{status.ready}/{status.total}",
        "status": status.status_text,
        "restarts": status.restarts,
        "node": pod.get_text("spec", "nodeName"),
        "images": list(list_container_images(pod)),
    }


def _build_image_cells(workload: KubeObject) -> Cells:
    return {"images": list(list_container_images(workload.get_child("spec", "template")))}


def _build_replica_set_cells(replica_set: KubeObject) -> Cells:
    owner = replica_set.controller
    desired = replica_set.get_int("spec", "replicas")
    return {
        "ready": f"{replica_set.get_int('status', 'readyReplicas') or 0}/{1 if desired is None else desired}",
        "revision": replica_set.annotations.get("deployment.kubernetes.io/revision"),
        "owner": f"{owner[0]}/{owner[1]}" if owner else None,
        **_build_image_cells(replica_set),
    }


def _build_stateful_set_cells(stateful_set: KubeObject) -> Cells:
    return {
        "up-to-date": stateful_set.get_int("status", "updatedReplicas"),
        **_build_image_cells(stateful_set),
    }


def _build_job_cells(job: KubeObject) -> Cells:
    return {
        "status": get_job_status(job),
        "failed": job.get_int("status", "failed") or 0,
        **_build_image_cells(job),
    }


def _build_cron_job_cells(cron_job: KubeObject) -> Cells:
    return {
        "suspend": bool(cron_job.get_bool("spec", "suspend")),
        "last-schedule": cron_job.get_text("status", "lastScheduleTime"),
    }


def _build_node_cells(node: KubeObject) -> Cells:
    return {
        "roles": list(list_node_roles(node)),
        "pressure": list(list_node_pressure_conditions(node)),
        "taints": list_node_taints(node),
    }


def build_service_cells(service: KubeObject) -> Cells:
    ports: list[JsonValue] = [
        f"{port.get_text('port')}/{port.get_text('protocol') or 'TCP'}"
        for port in service.get_children("spec", "ports")
    ]
    selector = service.get_string_map("spec", "selector")
    return {
        "type": service.get_text("spec", "type"),
        "ports": ports,
        "selector": [f"{key}={value}" for key, value in sorted(selector.items())],
    }


def _build_endpoints_cells(endpoints: KubeObject) -> Cells:
    subsets = endpoints.get_children("subsets")
    ready_count = sum(len(subset.get_children("addresses")) for subset in subsets)
    return {
        "addresses": ready_count,
        "not-ready": sum(len(subset.get_children("notReadyAddresses")) for subset in subsets),
    }


def _build_endpoint_slice_cells(endpoint_slice: KubeObject) -> Cells:
    endpoints = endpoint_slice.get_children("endpoints")
    # The API defines an absent `ready` as ready.
    ready_count = sum(endpoint.get_bool("conditions", "ready") is not False for endpoint in endpoints)
    service = endpoint_slice.labels.get("kubernetes.io/service-name")
    return {"service": service, "addresses": ready_count, "not-ready": len(endpoints) - ready_count}


def _build_persistent_volume_cells(volume: KubeObject) -> Cells:
    return {} if volume.get_child("spec", "claimRef") else {"claim": None}


def _build_autoscaler_cells(autoscaler: KubeObject) -> Cells:
    target = autoscaler.get_child("spec", "scaleTargetRef")
    return {
        "target": f"{target.get_text('kind')}/{target.get_text('name')}",
        "min": autoscaler.get_int("spec", "minReplicas"),
        "max": autoscaler.get_int("spec", "maxReplicas"),
        "desired": autoscaler.get_int("status", "desiredReplicas"),
    }


def _build_quota_cells(quota: KubeObject) -> Cells:
    used, hard_limits = (
        quota.get_string_map("status", "used"),
        quota.get_string_map("status", "hard") or quota.get_string_map("spec", "hard"),
    )
    return {
        "used": [
            f"{name}={used.get(name, '?')}/{hard_limit}" for name, hard_limit in sorted(hard_limits.items())
        ]
    }


def _build_disruption_budget_cells(budget: KubeObject) -> Cells:
    return {
        "healthy": f"{budget.get_int('status', 'currentHealthy') or 0}/{budget.get_int('status', 'desiredHealthy') or 0}",
    }


def _build_ingress_cells(ingress: KubeObject) -> Cells:
    rules = ingress.get_children("spec", "rules")
    return {"hosts": [rule.get_text("host") or "*" for rule in rules]}


def build_config_map_cells(config_map: KubeObject) -> Cells:
    return {"keys": [*sorted({*config_map.get_child("data").raw, *config_map.get_child("binaryData").raw})]}


def _build_secret_cells(secret: KubeObject) -> Cells:
    return {"type": secret.get_text("type"), "keys": list(list_secret_key_names(secret))}


def _build_event_cells(event: KubeObject) -> Cells:
    involved_object = event.get_child("involvedObject") or event.get_child("regarding")
    return {
        "type": event.get_text("type"),
        "reason": event.get_text("reason"),
        "object": f"{involved_object.get_text('kind')}/{involved_object.get_text('name')}",
        "message": event.get_text("message") or event.get_text("note"),
    }


def _build_generic_cells(kube_object: KubeObject) -> Cells:
    """Build cells from the status fields that many kinds share.

    A field that the object does not have stays empty.
    """
    ready = kube_object.get_condition("Ready").get_text("status") or kube_object.get_condition(
        "Available"
    ).get_text("status")
    return {
        "status": kube_object.get_text("status", "phase") or kube_object.get_text("status", "state"),
        "ready": ready,
    }


def _build_resource_usage_cells(metrics: KubeObject) -> Cells:
    """Build the cells for the current CPU and memory usage of a node, or of all containers of a pod together."""
    usages = [
        metrics.get_child("usage"),
        *(container.get_child("usage") for container in metrics.get_children("containers")),
    ]
    cpu, memory = (
        sum(require_nonnegative_quantity(text) for usage in usages if (text := usage.get_text(name)))
        for name in ("cpu", "memory")
    )
    return {"cpu": f"{round(cpu * 1000)}m", "memory": f"{round(memory / 1024**2)}Mi"}


_CELL_BUILDERS: Mapping[str, Callable[[KubeObject], Cells]] = {
    "pods": _build_pod_cells,
    "pods.metrics.k8s.io": _build_resource_usage_cells,
    "nodes.metrics.k8s.io": _build_resource_usage_cells,
    "deployments.apps": _build_image_cells,
    "replicasets.apps": _build_replica_set_cells,
    "statefulsets.apps": _build_stateful_set_cells,
    "daemonsets.apps": _build_image_cells,
    "jobs.batch": _build_job_cells,
    "cronjobs.batch": _build_cron_job_cells,
    "nodes": _build_node_cells,
    "services": build_service_cells,
    "endpoints": _build_endpoints_cells,
    "endpointslices.discovery.k8s.io": _build_endpoint_slice_cells,
    "persistentvolumeclaims": lambda _: {},
    "persistentvolumes": _build_persistent_volume_cells,
    "horizontalpodautoscalers.autoscaling": _build_autoscaler_cells,
    "resourcequotas": _build_quota_cells,
    "poddisruptionbudgets.policy": _build_disruption_budget_cells,
    "ingresses.networking.k8s.io": _build_ingress_cells,
    "configmaps": build_config_map_cells,
    "secrets": _build_secret_cells,
    "events": _build_event_cells,
    "events.events.k8s.io": _build_event_cells,
}
