"""Routes of the Gateway API that their Gateway does not accept, or that lead to no Service.

Detects: a Gateway, one of its listeners or a route's parent that is not accepted, resolved or programmed, or is in conflict.
Source: Gateway API docs, "HTTPRoute", RouteParentStatus; GatewayStatus.
Severity: critical
Fix: what the message of the condition says: a listener, a grant or the name of a backend.
Example: HTTPRoute shop/web is refused by Gateway public: Service "web-api" not found.
Elsewhere: k8sgpt gateway.go, httproute.go, gatewayclass.go; Popeye gw.go, gwr.go, gwc.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
    find_workload_by_similar_name,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.kubernetes.related.conditions import iter_placed_conditions

_RESOURCES = ("httproutes.gateway.networking.k8s.io", "gateways.gateway.networking.k8s.io")
_FAILING_STATUS_BY_TYPE = {
    **dict.fromkeys(("Accepted", "ResolvedRefs", "Programmed"), "False"),
    **dict.fromkeys(("Conflicted", "PartiallyInvalid"), "True"),
}


def find_gateway_route_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for the first failing condition of each route and Gateway, with the others as details."""
    for resource_name in _RESOURCES:
        for resource in context.list_optional_objects(resource_name):
            failures = [
                (place, condition)
                for place, condition in iter_placed_conditions(resource)
                if _FAILING_STATUS_BY_TYPE.get(condition.get_text("type")) == condition.get_text("status")
            ]
            if not failures:
                continue
            (place, condition), *others = failures
            problem = f"is refused by {place}"
            if resource_name.startswith("gateways"):
                problem = f"has a fault on {place}" if place else "does not serve"
            details = (
                Statement(
                    f"{resource}, {other_place or 'itself'}: {quote_excerpt(other.get_text('message'), 160)}"
                )
                for other_place, other in others
                if other.get_text("message") not in ("", condition.get_text("message"))
            )
            yield _build_gateway_route_finding(context, resource, problem, condition).with_details(*details)


def _build_gateway_route_finding(
    context: DiagnosisContext, resource: KubeObject, problem: str, condition: JsonView
) -> Finding:
    condition_message = condition.get_text("message") or condition.get_text("reason")
    backends = [
        backend.get_text("name")
        for rule in resource.get_children("spec", "rules")
        for backend in rule.get_children("backendRefs")
    ]
    workload = find_workload_by_similar_name(
        context, resource.namespace, *backends, resource.name
    ) or ObjectRef(resource.kind, resource.namespace, resource.name)
    return build_object_finding("gateway_route", build_ref(resource), f"{problem}: {quote_excerpt(condition_message, 160)}", f"correct what the condition of {resource.kind} {resource.name} names",
                 workload=workload, since=condition.get_time("lastTransitionTime"))  # fmt: skip


CHECK = Check(find_gateway_route_errors, symptom=Symptom.ROUTING, remedy=RemedyKind.FIX_CONFIG)
