"""A Service that leads to another workload than the one that bears its name, while both run.

Detects: a selector that matches only pods of other workloads, although a workload with the name of the Service has Ready pods;
names of a planned switch (blue, green, canary) are left out.
Source: Kubernetes docs, "Service", selectors: whoever changes one sends all requests elsewhere at once.
Severity: warning
Fix: let the selector match the labels of the workload with the Service's name.
Example: Service shop/catalogue selects app=catalogue-test, and the pods of Deployment shop/catalogue get no request.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_INTENTIONAL_ROUTING_PATTERN = compile_linear(
    r"(?i)(?:^|[-.])(?:canary|blue|green|stable|primary|preview|active|v\d+|proxy|gateway|pooler|cache)(?:[-.]|$)"
)


def find_services_selecting_wrong_workload(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for Services that select other pods while the workload of their name gets no requests.

    A Service is skipped if the name of the selected workload, such as `canary` or `proxy`, shows that this is
    intended.
    """
    workload_by_name = {
        (workload.namespace, workload.name): workload for workload in reversed(context.workloads)
    }
    for ref in context.services:
        ready_pods = [pod for pod in context.list_service_pods(ref) if pod.ready]
        selected_workloads = sorted({pod.workload for pod in ready_pods})
        same_name_workload = workload_by_name.get((ref.namespace, ref.name))
        if (
            not selected_workloads
            or same_name_workload is None
            or same_name_workload in selected_workloads
            or _INTENTIONAL_ROUTING_PATTERN.search(selected_workloads[0].name)
        ):
            continue
        if not any(
            pod.ready for pod in context.list_workload_pods(same_name_workload)
        ) or _is_workload_behind_any_service(context, same_name_workload):
            continue
        problem = f"sends all requests to {selected_workloads[0].name}, and none to {same_name_workload.name}"
        next_step = f"let the selector of Service {ref.name} match the pods of {same_name_workload.name}"
        selector_statement = Statement(
            f"{ref} selects the pods of {selected_workloads[0]}", (build_get_object_call(ref),)
        )
        yield build_object_finding(
            "service_astray",
            ref,
            problem,
            next_step,
            workload=same_name_workload,
            severity="warning",
            details=[selector_statement],
        )


def _is_workload_behind_any_service(context: DiagnosisContext, workload: ObjectRef) -> bool:
    """Return whether any Service routes to the workload."""
    local_services = (service for service in context.services if service.namespace == workload.namespace)
    return any(workload in context.list_service_workloads(service) for service in local_services)


CHECK = Check(
    find_services_selecting_wrong_workload,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)
