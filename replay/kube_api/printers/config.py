"""Table printers for configuration, identity, limit and autoscaling resources."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.replay.kube_api.printers.cells import (
    NONE,
    UNKNOWN,
    UNSET,
    Value,
    build_printer,
    get_count,
)

# autoscaling/v1 uses annotations for the metrics that it has no field for.
METRICS_ANNOTATION = "autoscaling.alpha.kubernetes.io/metrics"
CURRENT_METRICS_ANNOTATION = "autoscaling.alpha.kubernetes.io/current-metrics"


def _read_config_map(config_map: KubeObject) -> list[Value]:
    return [len(config_map.get_child("data").raw) + len(config_map.get_child("binaryData").raw)]


def _read_secret(secret: KubeObject) -> list[Value]:
    return [secret.get_text("type"), len(secret.get_child("data").raw)]


def _read_resource_quota(quota: KubeObject) -> list[Value]:
    used = quota.get_child("status", "used").raw
    hard_limits = sorted(quota.get_child("status", "hard").raw.items())
    usages = [f"{resource}: {used.get(resource, '0')}/{hard}" for resource, hard in hard_limits]
    return [
        ", ".join(usage for usage in usages if not usage.startswith("limits")),
        ", ".join(usage for usage in usages if usage.startswith("limits")),
    ]


def _read_disruption_budget(budget: KubeObject) -> list[Value]:
    return [
        budget.get_text("spec", "minAvailable") or "N/A",
        budget.get_text("spec", "maxUnavailable") or "N/A",
        get_count(budget, "status", "disruptionsAllowed"),
    ]


def _read_autoscaler(autoscaler: KubeObject) -> list[Value]:
    target = autoscaler.get_child("spec", "scaleTargetRef")
    return [
        f"{target.get_text('kind')}/{target.get_text('name')}",
        _format_autoscaler_metrics(autoscaler),
        autoscaler.get_text("spec", "minReplicas") or UNSET,
        get_count(autoscaler, "spec", "maxReplicas"),
        get_count(autoscaler, "status", "currentReplicas"),
    ]


def _format_autoscaler_metrics(autoscaler: KubeObject) -> str:
    specs = autoscaler.get_children("spec", "metrics")
    current = autoscaler.get_children("status", "currentMetrics")
    if "metrics" not in autoscaler.get_child("spec").raw:
        specs, current = _read_autoscaling_v1_metrics(autoscaler)
    metrics = [
        _format_autoscaler_metric(spec, current[index] if index < len(current) else JsonView({}))
        for index, spec in enumerate(specs)
    ]
    first_metrics = ", ".join(metrics[:2]) or NONE
    return f"{first_metrics} + {len(metrics) - 2} more..." if len(metrics) > 2 else first_metrics


def _read_autoscaling_v1_metrics(autoscaler: KubeObject) -> tuple[list[JsonView], list[JsonView]]:
    """Return the metric specs and current metrics of an autoscaling/v1 autoscaler.

    The metrics from the annotations come first, followed by the CPU target.
    """
    specs = _parse_metrics_annotation(autoscaler, METRICS_ANNOTATION)
    current = _parse_metrics_annotation(autoscaler, CURRENT_METRICS_ANNOTATION)
    target = autoscaler.get_value("spec", "targetCPUUtilizationPercentage")
    if target is None:
        return specs, current
    usage = autoscaler.get_value("status", "currentCPUUtilizationPercentage")
    cpu_spec = JsonView({"type": "Resource", "resource": {"target": {"averageUtilization": target}}})
    current_cpu = JsonView({"resource": {"current": {"averageUtilization": usage}}})
    return [*specs, cpu_spec], [*current, current_cpu]


def _parse_metrics_annotation(autoscaler: KubeObject, key: str) -> list[JsonView]:
    metrics = parse_json_or_none(autoscaler.annotations.get(key) or "[]")
    return JsonView({"metrics": metrics}).get_children("metrics")


def _format_autoscaler_metric(spec: JsonView, current: JsonView) -> str:
    metric_type = spec.get_text("type")
    field = metric_type[:1].lower() + metric_type[1:]
    target_values = spec.get_child(field, "target")
    current_values = current.get_child(field, "current")
    match metric_type:
        case "Resource" | "ContainerResource" if "averageValue" not in target_values.raw:
            usage = current_values.get_text("averageUtilization")
            target = target_values.get_text("averageUtilization")
            usage_text = f"{usage}%" if usage else UNKNOWN
            return f"{usage_text}/{target}%" if target else f"{usage_text}/<auto>"
        case "Resource" | "ContainerResource" | "Pods":
            return _format_current_over_target(current_values, target_values, "averageValue")
        case "External" | "Object" if "averageValue" in target_values.raw:
            return _format_current_over_target(current_values, target_values, "averageValue") + " (avg)"
        case "External" | "Object":
            return _format_current_over_target(current_values, target_values, "value")
    return "<unknown type>"


def _format_current_over_target(current_values: JsonView, target_values: JsonView, key: str) -> str:
    return f"{current_values.get_text(key) or UNKNOWN}/{target_values.get_text(key)}"


def _read_signing_request(request: KubeObject) -> list[Value]:
    state = next((name for name in ("Denied", "Approved") if request.get_condition(name)), "Pending")
    state += ",Failed" if request.get_condition("Failed") else ""
    state += ",Issued" if request.get_text("status", "certificate") else ""
    return [request.get_text("spec", "signerName") or NONE, request.get_text("spec", "username"), state]


PRINTERS = {
    ("", "configmaps"): build_printer("Data|Age", _read_config_map),
    ("", "secrets"): build_printer("Type|Data|Age", _read_secret),
    ("", "serviceaccounts"): build_printer(
        "Secrets|Age", lambda account: [len(account.get_children("secrets"))]
    ),
    ("", "resourcequotas"): build_printer("Age|Request|Limit", _read_resource_quota),
    ("policy", "poddisruptionbudgets"): build_printer(
        "Min Available|Max Unavailable|Allowed Disruptions:integer|Age", _read_disruption_budget
    ),
    ("autoscaling", "horizontalpodautoscalers"): build_printer(
        "Reference|Targets|MinPods|MaxPods|Replicas|Age", _read_autoscaler
    ),
    ("certificates.k8s.io", "certificatesigningrequests"): build_printer(
        "Age|SignerName|Requestor|Condition", _read_signing_request
    ),
}
