"""Rewrites an object for the API version in which Interlock reads, rates and writes its kind.

The API server converts only what it stores, and the versions of most kinds have the same fields. So the fields
stay, and the strict dry run refuses one that the new version lacks. The card shows the result, which is signed.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.clusters.field_merge import Document
from interlock.core.clusters.object_diff import Object
from interlock.core.formats.json_view import JsonView

_CPU_TARGET = "targetCPUUtilizationPercentage"


def convert_fields(fields: Document, api_version: str, live: Object) -> Document:
    """Return the fields of an object in `api_version` for the version of `live`, which is empty for a new object."""
    spec = fields.get("spec")
    if api_version != "autoscaling/v1" or not isinstance(spec, dict) or _CPU_TARGET not in spec:
        return fields
    # As on the server, the target replaces only the metric that autoscaling/v1 can express.
    live_metrics = JsonView(live).get_children("spec", "metrics")
    metrics: list[JsonValue] = [dict(metric.raw) for metric in live_metrics if not _is_cpu_target(metric)]
    if spec[_CPU_TARGET] is not None:
        target: Document = {"type": "Utilization", "averageUtilization": spec[_CPU_TARGET]}
        position = next((index for index, metric in enumerate(live_metrics) if _is_cpu_target(metric)), 0)
        metrics.insert(position, {"type": "Resource", "resource": {"name": "cpu", "target": target}})
    other_fields = {key: value for key, value in spec.items() if key != _CPU_TARGET}
    return fields | {"spec": other_fields | {"metrics": metrics or None}}


def _is_cpu_target(metric: JsonView) -> bool:
    resource = metric.get_child("resource")
    return resource.get_text("name") == "cpu" and resource.get_text("target", "type") == "Utilization"
