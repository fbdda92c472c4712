"""Requests that an Ingress refuses for their size, before any pod sees them.

Detects: nginx's error for a body over client_max_body_size, and the Ingress of that host with its proxy-body-size.
Where the Ingress sets the limit with the annotation of another controller, the finding says so.
Source: ingress-nginx docs, "Custom max body size"; nginx docs, client_max_body_size (1m where nothing is set).
Severity: critical
Fix: raise proxy-body-size of the Ingress.
Example: client intended to send too large body: 57336323 bytes, ... host: "scans.shop.test"
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import group_matching_log_lines
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.routes import parse_request_host
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"client intended to send too large body: (?P<size>\d{1,15}) bytes.{0,300}?request: \"\w+ (?P<path>/[^ \"?]{0,200})"
)
_INGRESS_NGINX_LIMIT_ANNOTATION = "nginx.ingress.kubernetes.io/proxy-body-size"
_F5_LIMIT_ANNOTATION = "nginx.org/client-max-body-size"
"""The body size annotation of F5's NGINX Ingress Controller.

Its IngressClass names a controller under nginx.org.
"""
_MIB = 1024 * 1024


def find_rejected_large_uploads(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for recent uploads that nginx rejected as too large, one per workload or Ingress.

    Requests that match no known Ingress route are skipped.
    """
    refusals: dict[ObjectRef, Finding] = {}
    for group in group_matching_log_lines(
        context, PATTERN, lambda line, match: f"{parse_request_host(line.text)} {match['path']}"
    ):
        match = PATTERN.search(group.sample.text)
        route = context.routes.find_route_for_logged_request(group.sample.text)
        if match is None or route is None or not is_recent(context, group.last_seen):
            continue
        backend_workloads = context.list_service_workloads(route.service)
        size_mib = max(1, int(match["size"]) // _MIB)
        # The Ingress accepted the upload, and the workload's own nginx rejected it.
        if group.workload in backend_workloads:
            subject = group.workload
            problem = (
                f"refuses uploads of {size_mib} MiB with 413: they are over client_max_body_size of its nginx"
            )
            next_step = f"raise client_max_body_size in the nginx configuration of {group.workload.name}"
            details = []
        else:
            subject = backend_workloads[0] if backend_workloads else build_ref(route.ingress)
            problem, next_step = _describe_upload_limit_and_fix(context, route.ingress, size_mib)
            evidence_call = group.sample.build_evidence_call(match["size"])
            details = [Statement(f"{group.workload} refused {match['size']} bytes", (evidence_call,))]
        finding = build_object_finding(
            "upload_limit", subject, problem, next_step, since=group.first_seen, details=details
        )
        refusals.setdefault(subject, finding)
    yield from refusals.values()


def _describe_upload_limit_and_fix(
    context: DiagnosisContext, ingress: KubeObject, size_mib: int
) -> tuple[str, str]:
    """Return the description of the uploads that the Ingress rejects, and the next step."""
    limit_annotation, annotations = _select_body_size_annotation(context, ingress), ingress.annotations
    problem = f"does not get what is over {annotations.get(limit_annotation, '1m')}: Ingress {ingress.name} refuses it with 413"
    ignored_annotation = next((key for key in sorted(annotations) if key.endswith("-body-size")), "")
    if limit_annotation in annotations or not ignored_annotation:
        return (
            f"{problem}, the last with {size_mib} MiB",
            f"raise {limit_annotation} of Ingress {ingress.name}",
        )
    return (
        f"{problem}, because {ignored_annotation} is another controller's annotation and is ignored",
        f"set {limit_annotation} of Ingress {ingress.name} to {annotations[ignored_annotation]} in place of {ignored_annotation}",
    )


def _select_body_size_annotation(context: DiagnosisContext, ingress: KubeObject) -> str:
    """Return the name of the body size annotation that the controller of the Ingress reads."""
    class_name = ingress.get_text("spec", "ingressClassName")
    ingress_class = (
        (context.get_objects_by_name("ingressclasses", "") or {}).get(class_name) if class_name else None
    )
    return (
        _F5_LIMIT_ANNOTATION
        if ingress_class and ingress_class.get_text("spec", "controller").startswith("nginx.org/")
        else _INGRESS_NGINX_LIMIT_ANNOTATION
    )


CHECK = Check(
    find_rejected_large_uploads,
    explains=frozenset({"message_too_large"}),
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.FIX_CONFIG,
)
