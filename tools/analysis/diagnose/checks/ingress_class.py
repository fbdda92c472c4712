"""Ingresses that no controller serves, because their IngressClass does not exist.

Detects: `spec.ingressClassName` that names no IngressClass of the cluster. An Ingress that got an address is served.
Source: Kubernetes docs, "Ingress class".
Severity: critical
Fix: name an IngressClass that exists.
Example: Ingress shop/web names IngressClass nginx-public, which does not exist.
Elsewhere: k8sgpt ingress.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.ingress_backend import find_ingress_workload
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_ingresses_with_missing_class(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each Ingress that has no address and names an IngressClass that does not exist."""
    for ingress in context.list_optional_objects("ingresses"):
        class_name = ingress.get_text("spec", "ingressClassName")
        classes = context.get_objects_by_name("ingressclasses", "") if class_name else None
        if (
            classes is None
            or class_name in classes
            or ingress.get_children("status", "loadBalancer", "ingress")
        ):
            continue
        existing_classes_text = f": {', '.join(sorted(classes)[:4])}" if classes else ""
        problem = f"names IngressClass {class_name}, which does not exist, so no controller serves it"
        next_step = (
            f"name an IngressClass that exists{existing_classes_text}"
            if classes
            else f"install the controller of {class_name}"
        )
        workload = find_ingress_workload(context, ingress)
        yield build_object_finding("ingress_class", build_ref(ingress), problem, next_step, workload=workload)


CHECK = Check(
    find_ingresses_with_missing_class,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)
