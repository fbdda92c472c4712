"""Autoscalers that scale something that does not exist.

Detects: `scaleTargetRef` of kind Deployment or StatefulSet that names no object of the namespace, and the workload that
still bears that name in a label, an annotation or a container.
Source: Kubernetes API, HorizontalPodAutoscalerSpec.scaleTargetRef.
Severity: warning
Fix: correct the name.
Example: HorizontalPodAutoscaler shop/web scales Deployment web-api, which does not exist.
Elsewhere: k8sgpt hpa.go; Popeye hpa.go (600).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, get_scale_target
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
    find_workload_by_similar_name,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_PLURAL_BY_KIND = {"Deployment": "deployments", "StatefulSet": "statefulsets"}


def find_autoscalers_with_missing_target(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each autoscaler whose target Deployment or StatefulSet does not exist."""
    for hpa in context.list_objects("horizontalpodautoscalers"):
        target = get_scale_target(hpa)
        kind, name = target.kind, target.name
        existing_workloads = (
            context.get_objects_by_name(_PLURAL_BY_KIND[kind], hpa.namespace)
            if kind in _PLURAL_BY_KIND
            else None
        )
        if existing_workloads is not None and name not in existing_workloads:
            renamed_workload = _find_renamed_workload(context, target)
            likely_target = renamed_workload or find_workload_by_similar_name(
                context, hpa.namespace, hpa.name, name
            )
            next_step = (
                f"let it scale {likely_target.kind} {likely_target.name}"
                if likely_target
                else f"correct the name {name} or create it"
            )
            problem = f"scales {kind} {name}, which does not exist"
            problem += (
                f", so {renamed_workload.name} gets no more pods under load" if renamed_workload else ""
            )
            yield build_object_finding("hpa_target", build_ref(hpa), problem, next_step, workload=likely_target or target,
                        severity="warning")  # fmt: skip


def _find_renamed_workload(context: DiagnosisContext, missing_target: ObjectRef) -> ObjectRef | None:
    """Return the workload that probably replaced the missing target, or None if there is not exactly one
    candidate.

    A candidate has no autoscaler and still has the old name in a label, an annotation or a container name.
    """
    autoscalers = [
        hpa
        for hpa in context.list_objects("horizontalpodautoscalers")
        if hpa.namespace == missing_target.namespace
    ]
    autoscaled_names = {get_scale_target(hpa).name for hpa in autoscalers}
    candidates = [
        ref
        for ref, workload in context.workloads.items()
        if (ref.kind, ref.namespace) == (missing_target.kind, missing_target.namespace)
        and ref.name not in autoscaled_names
        and missing_target.name in _collect_workload_aliases(workload)
    ]
    return candidates[0] if len(candidates) == 1 else None


def _collect_workload_aliases(workload: KubeObject) -> set[str]:
    containers = workload.get_children("spec", "template", "spec", "containers")
    return {
        *workload.labels.values(),
        *workload.annotations.values(),
        *(container.get_text("name") for container in containers),
    }


CHECK = Check(
    find_autoscalers_with_missing_target,
    explains=frozenset({"hpa", "slower_and_slower", "usage_at_limit"}),
    symptom=Symptom.AUTOSCALING,
    remedy=RemedyKind.FIX_CONFIG,
)
