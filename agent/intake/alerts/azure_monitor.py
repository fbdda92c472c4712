"""Converts Azure Monitor's common alert schema to an alert in Alertmanager's format.

Source: Microsoft's "Common alert schema" and "Sample alert payloads".
"""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

_COMMON_SCHEMA_ID = "azureMonitorCommonAlertSchema"
_OTHER_SCHEMA_PREFIXES = ("azuremonitor", "microsoft.insights/")
_SEVERITIES = {"Sev0": "critical", "Sev1": "error", "Sev2": "warning", "Sev3": "info", "Sev4": "info"}
_LABEL_BY_DIMENSION = {
    "kubernetes namespace": "namespace", "podnamespace": "namespace", "podname": "pod", "containername": "container",
    "controllername": "replicaset", "computer": "host", "approlename": "service", "cloud/rolename": "service",
    "cloud_rolename": "service",
}  # fmt: skip
"""The names that Container Insights and Application Insights give to Kubernetes objects."""
_OPERATOR_SYMBOLS = {
    "greaterthan": ">", "greaterthanorequal": ">=", "lessthan": "<", "lowerthan": "<", "lessthanorequal": "<=",
    "equals": "=", "equal": "=",
}  # fmt: skip


def is_azure_monitor_alert(document: JsonValue) -> bool:
    """Return whether a document comes from an action group of Azure Monitor, in any of its schemas."""
    schema_id = document.get("schemaId") if isinstance(document, dict) else None
    return isinstance(schema_id, str) and schema_id.lower().startswith(_OTHER_SCHEMA_PREFIXES)


def convert_azure_monitor_alert(document: JsonView) -> JsonValue:
    """Return the alert in Alertmanager's format. Raises BadInput unless it has the common schema."""
    from interlock.tools.sources.cloud.model import ALERT_RESOURCE_LABEL

    essentials, context = document.get_child("data", "essentials"), document.get_child("data", "alertContext")
    if document.get_text("schemaId") != _COMMON_SCHEMA_ID or not essentials:
        raise BadInput(
            "this alert of Azure Monitor does not have the common alert schema",
            hint="enable the common alert schema on the webhook of the action group",
        )
    name = essentials.get_text("alertRule") or essentials.get_text("monitoringService") or "AzureMonitorAlert"
    targets = [target.lower() for target in essentials.get_string_list("alertTargetIDs")]
    labels = {
        "alertname": name,
        "severity": _SEVERITIES.get(essentials.get_text("severity"), ""),
        ALERT_RESOURCE_LABEL: targets[0] if targets else "",
        **document.get_string_map("data", "customProperties"),
        **dict(_iter_dimension_labels(context)),
        **context.get_string_map("labels"),
    }
    annotations = {
        "summary": _summarize_condition(essentials, context),
        "description": essentials.get_text("description"),
        "other_resources": ",".join(targets[1:]),
        **context.get_string_map("annotations"),
    }
    health_fingerprint = _build_health_fingerprint(name, targets, context)
    is_resolved = essentials.get_text("monitorCondition") == "Resolved" or bool(
        health_fingerprint and context.get_text("status") == "Resolved"
    )
    return {
        "status": "resolved" if is_resolved else "firing",
        "labels": {key: value for key, value in labels.items() if value},
        "annotations": {key: value for key, value in annotations.items() if value},
        "startsAt": essentials.get_text("firedDateTime"),
        "endsAt": essentials.get_text("resolvedDateTime"),
        "fingerprint": health_fingerprint or essentials.get_text("alertId").lower(),
        "essentials": dict(essentials.raw),
        "alertContext": dict(context.raw),
    }


def _build_health_fingerprint(name: str, targets: list[str], context: JsonView) -> str:
    """Identify a health event, or return '' for another alert. Its end arrives as a new alert with another id."""
    if tracking_id := context.get_text("properties", "trackingId"):
        return f"{name} {tracking_id}"
    return " ".join([name, *targets]) if context.get_text("properties", "currentHealthStatus") else ""


def _iter_dimension_labels(context: JsonView) -> Iterator[tuple[str, str]]:
    dimensions = context.get_children("Dimensions")
    for criterion in context.get_children("condition", "allOf"):
        dimensions += criterion.get_children("dimensions")
    for dimension in dimensions:
        name = (dimension.get_text("name") or dimension.get_text("Name")).lower()
        if name and name not in ("alertname", "severity"):
            yield (
                _LABEL_BY_DIMENSION.get(name, name),
                dimension.get_text("value") or dimension.get_text("Value"),
            )


def _summarize_condition(essentials: JsonView, context: JsonView) -> str:
    """Say what the alert measured or observed, and on which resource."""
    target = next(iter(essentials.get_string_list("alertTargetIDs")), "").rpartition("/")[2]
    properties = context.get_child("properties")
    if criteria := context.get_children("condition", "allOf"):
        return "; ".join(
            _format_measurement(
                f"{criterion.get_text('metricName') or criterion.get_text('metricMeasureColumn') or 'the log search'} of {target}",
                *(criterion.get_text(key) for key in ("metricValue", "operator", "threshold")),
            )
            for criterion in criteria
        )
    if context.get_text("SearchQuery"):
        values = (context.get_text(key) for key in ("ResultCount", "Operator", "Threshold"))
        return _format_measurement(f"the log search of {target}", *values)
    if status := properties.get_text("currentHealthStatus"):
        return f"{target} is {status}: {properties.get_text('title')}".removesuffix(": ")
    if expression := context.get_text("expression"):
        return f"{expression} has the value {context.get_text('expressionValue')}"
    if title := properties.get_text("title") or context.get_text("DetectionSummary"):
        return title
    if operation := context.get_text("operationName"):
        return f"{operation} on {target}: {context.get_text('status')}"
    return ""


def _format_measurement(subject: str, value: str, operator: str, threshold: str) -> str:
    symbol = _OPERATOR_SYMBOLS.get(operator.replace(" ", "").lower(), operator)
    return f"{subject} is {value or 'unknown'} (alerts at {symbol} {threshold})"
