"""Ingresses that send requests to a Service that does not exist, or to a port that it does not offer.

Detects: a backend of an Ingress whose Service is not in the namespace, or whose port is none of the Service's.
Source: Kubernetes docs, "Ingress"; IngressServiceBackend.
Severity: critical
Fix: correct the name or the port of the backend, or create the Service.
Example: Ingress shop/web sends requests to Service shop-web, which does not exist.
Elsewhere: k8sgpt ingress.go; Popeye ing.go (1401, 1402); HolmesGPT prompts/_general_instructions.jinja2 (asks the model to look at ingresses).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
    find_workload_by_similar_name,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_broken_ingress_backends(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield one finding for each distinct Ingress backend whose Service or port does not exist."""
    for ingress in context.list_optional_objects("ingresses"):
        services = context.get_objects_by_name("services", ingress.namespace)
        backends = dict.fromkeys((route.service, route.port) for route in list_service_routes(ingress))
        for service_name, port in backends if services is not None else ():
            finding = _build_broken_backend_finding(
                context, ingress, (services or {}).get(service_name), service_name, port
            )
            if finding:
                yield finding


def find_ingress_workload(context: DiagnosisContext, ingress: KubeObject) -> ObjectRef | None:
    """Return the workload behind the Ingress's Services, or one with a similar name."""
    service_names = (route.service for route in list_service_routes(ingress))
    return find_workload_by_similar_name(context, ingress.namespace, *service_names, ingress.name)


def _build_broken_backend_finding(
    context: DiagnosisContext, ingress: KubeObject, service: KubeObject | None, service_name: str, port: str
) -> Finding | None:
    ref = build_ref(ingress)
    workload = find_workload_by_similar_name(context, ref.namespace, service_name, ref.name)
    if service is None:
        problem = f"sends requests to Service {service_name}, which does not exist"
        return build_object_finding(
            "ingress_backend",
            ref,
            problem,
            f"correct the name or create Service {service_name}",
            workload=workload,
            key=service_name,
        )
    service_ports = list(service.get_children("spec", "ports"))
    if (
        not port
        or service.get_text("spec", "type") == "ExternalName"
        or any(
            port in (service_port.get_text("name"), service_port.get_text("port"))
            for service_port in service_ports
        )
    ):
        return None
    port_numbers = ", ".join(service_port.get_text("port") for service_port in service_ports)
    problem = f"sends requests to port {port} of Service {service_name}, which offers only {port_numbers}"
    return build_object_finding(
        "ingress_backend",
        ref,
        problem,
        f"correct the port of the backend {service_name}",
        workload=workload,
        key=f"{service_name} {port}",
    )


CHECK = Check(
    find_broken_ingress_backends,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)
