"""Services of type LoadBalancer that get no address.

Detects: no address in the status, and a warning of the cloud's controller about it.
Source: Kubernetes docs, "Service", type LoadBalancer; events of the service controller.
Severity: critical
Fix: what the controller says: a quota, a subnet or a right of the cloud.
Example: SyncLoadBalancerFailed: Error syncing load balancer: no available subnet.
Elsewhere: k8sgpt service.go (quotes events); Popeye svc.go (1103, type only).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_list_events_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_FAILURE_REASONS = frozenset(
    {"SyncLoadBalancerFailed", "CreatingLoadBalancerFailed", "FailedBuildModel", "FailedDeployModel"}
)


def find_load_balancers_without_address(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each LoadBalancer Service that has no address and has a failure event."""
    for ref, service in context.services.items():
        if service.get_text("spec", "type") != "LoadBalancer" or service.get_children(
            "status", "loadBalancer", "ingress"
        ):
            continue
        failure_events = [
            event for event in context.list_events_about(ref) if event.reason in _FAILURE_REASONS
        ]
        if failure_events:
            failure_quote = Statement.from_quoted_message(
                ref, quote_excerpt(failure_events[-1].message), (build_list_events_call(ref),)
            )
            problem = f"gets no address from the cloud: {quote_excerpt(failure_events[-1].message, 140)}"
            backend_workloads = context.list_service_workloads(ref)
            yield build_object_finding("load_balancer", ref, problem, "correct what the cloud refuses", category="infrastructure",
                        workload=backend_workloads[0] if backend_workloads else None, since=failure_events[0].first_seen, details=(failure_quote,))  # fmt: skip


CHECK = Check(
    find_load_balancers_without_address,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.INVESTIGATE,
)
