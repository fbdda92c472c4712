"""A vertical and a horizontal autoscaler that work against each other on one workload.

Detects: a VerticalPodAutoscaler that applies its advice, and a HorizontalPodAutoscaler that scales the same target by the
share of cpu or memory requests, which the first one changes.
Source: Vertical Pod Autoscaler docs, "Known limitations".
Severity: warning
Fix: set updateMode Off, or scale horizontally by another metric.
Example: VerticalPodAutoscaler shop/web and HorizontalPodAutoscaler web both act on the cpu of Deployment web.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef, build_ref, get_scale_target
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.hpa_requests import list_utilization_target_resources
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_VPA_RESOURCE = "verticalpodautoscalers.autoscaling.k8s.io"


def find_vpa_hpa_conflicts(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each active vertical autoscaler that changes the requests by which a horizontal
    autoscaler scales.

    VerticalPodAutoscalers are not read unless such a HorizontalPodAutoscaler exists.
    """
    for hpa in context.list_objects("horizontalpodautoscalers"):
        target = get_scale_target(hpa)
        scaled_resources = list_utilization_target_resources(hpa)
        for vpa in (
            context.list_optional_in_namespace(_VPA_RESOURCE, hpa.namespace) if scaled_resources else ()
        ):
            applies_updates = vpa.get_text("spec", "updatePolicy", "updateMode") != "Off"
            kind, name = (vpa.get_text("spec", "targetRef", key) for key in ("kind", "name"))
            if applies_updates and target == ObjectRef(kind, hpa.namespace, name):
                problem = f"changes the {scaled_resources[0]} requests by which HorizontalPodAutoscaler {hpa.name} scales the same pods"
                next_step = (
                    f"set updateMode Off in VerticalPodAutoscaler {vpa.name}, or scale by another metric"
                )
                yield build_object_finding(
                    "vpa_conflict",
                    build_ref(vpa),
                    problem,
                    next_step,
                    workload=target,
                    severity="warning",
                )


CHECK = Check(find_vpa_hpa_conflicts, symptom=Symptom.AUTOSCALING, remedy=RemedyKind.FIX_CONFIG)
