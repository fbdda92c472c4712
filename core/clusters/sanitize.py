"""Sanitizes an object before any other code sees it: removes a Secret's values and converts old formats to
the newer one.

Threat: a secret value appears in a log, an answer or a model's context.

Mechanism: the values are removed where objects are constructed, together with the copy that `kubectl apply`
stores in an annotation.

Guarantee: no `KubeObject` holds a value of a Secret.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping

from pydantic import JsonValue

from interlock.core.clusters.discovery import ResourceType
from interlock.core.formats.json_view import JsonView

SECRET_PLACEHOLDER = "<secret>"  # noqa: S105 - what stands in its place
LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"
_HPA_CONDITIONS_ANNOTATION = "autoscaling.alpha.kubernetes.io/conditions"
RawObject = dict[str, JsonValue]


def sanitize_object(raw: RawObject, resource_type: ResourceType) -> RawObject:
    """Return the object with a Secret's values masked, or an autoscaler's conditions in its status.

    Objects of other types are returned unchanged.
    """
    sanitizer = _SANITIZERS.get(resource_type.full_name)
    return sanitizer(raw) if sanitizer else raw


def _mask_secret_values(secret: RawObject) -> RawObject:
    cleaned = dict(secret)
    for field_name in ("data", "stringData"):
        secret_values = secret.get(field_name)
        if isinstance(secret_values, dict):
            cleaned[field_name] = dict.fromkeys(secret_values, SECRET_PLACEHOLDER)
    metadata = secret.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    if isinstance(metadata, dict) and isinstance(annotations, dict):
        safe_annotations = {
            annotation_name: annotation_value
            for annotation_name, annotation_value in annotations.items()
            if annotation_name != LAST_APPLIED_ANNOTATION
        }
        cleaned["metadata"] = {**metadata, "annotations": safe_annotations}
    return cleaned


def _copy_hpa_conditions_to_status(autoscaler: RawObject) -> RawObject:
    """Copy an autoscaler's conditions from its annotation into its status.

    autoscaling/v1 stores them as JSON in an annotation. All later versions have them in the status.
    """
    status = autoscaler.get("status")
    conditions_json = JsonView(autoscaler).get_string("metadata", "annotations", _HPA_CONDITIONS_ANNOTATION)
    if not conditions_json or not isinstance(status, dict) or "conditions" in status:
        return autoscaler
    try:
        conditions = json.loads(conditions_json)
    except ValueError:
        return autoscaler
    return {**autoscaler, "status": {**status, "conditions": conditions}}


_SANITIZERS: Mapping[str, Callable[[RawObject], RawObject]] = {
    "secrets": _mask_secret_values,
    "horizontalpodautoscalers.autoscaling": _copy_hpa_conditions_to_status,
}
