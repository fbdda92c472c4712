"""Autoscalers that cannot count utilisation, because their pods request nothing of the resource.

Detects: a target of utilisation in percent, and a running container without a request of that resource.
Source: Kubernetes docs, "Horizontal Pod Autoscaling": utilisation is a share of the request.
Severity: warning
Fix: set the request in the pod template.
Example: HorizontalPodAutoscaler shop/web scales by cpu, and container web requests none.
Elsewhere: k8sgpt hpa.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, build_ref, get_scale_target
from interlock.core.clusters.rules.pod_resources import get_container_amount
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_autoscalers_missing_resource_requests(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for autoscalers whose pods do not request the resource that they scale by."""
    for hpa in context.list_objects("horizontalpodautoscalers"):
        target = get_scale_target(hpa)
        pods = [pod for pod in context.list_workload_pods(target) if not pod.has_succeeded]
        for resource in list_utilization_target_resources(hpa) if pods else ():
            container_name = _find_container_without_request(pods[0], resource)
            if container_name:
                problem = (
                    f"does not scale by {resource}: the autoscaler cannot compute the utilisation, "
                    f"because container {container_name} requests no {resource}"
                )
                next_step = f"set a {resource} request for container {container_name} of {target.name}"
                yield build_object_finding(
                    "hpa_requests",
                    build_ref(hpa),
                    problem,
                    next_step,
                    workload=target,
                    severity="warning",
                    key=resource,
                )


def list_utilization_target_resources(hpa: KubeObject) -> list[str]:
    """Return the resources that the autoscaler scales by as a percentage of the request."""
    metrics = [metric.get_child("resource") for metric in hpa.get_children("spec", "metrics")]
    resource_names = [
        resource_metric.get_text("name")
        for resource_metric in metrics
        if resource_metric.get_value("target", "averageUtilization")
        or resource_metric.get_value("targetAverageUtilization")
    ]
    return [*resource_names, *(["cpu"] if hpa.get_value("spec", "targetCPUUtilizationPercentage") else [])]


def _find_container_without_request(pod: Pod, resource: str) -> str:
    """Return the name of the first container that does not request the resource, or ''.

    A limit without a request also counts as a request, and so does an amount of the whole pod.
    """
    if get_container_amount(pod.spec, f"requests.{resource}"):
        return ""
    for container in pod.raw.get_children("spec", "containers"):
        if not get_container_amount(container, f"requests.{resource}"):
            return container.get_text("name")
    return ""


CHECK = Check(
    find_autoscalers_missing_resource_requests,
    explains=frozenset({"hpa"}),
    symptom=Symptom.AUTOSCALING,
    remedy=RemedyKind.SET_RESOURCES,
)
