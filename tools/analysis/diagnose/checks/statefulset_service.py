"""StatefulSets whose governing Service does not exist: their pods have no names in DNS.

Detects: `spec.serviceName` without such a Service. It is a trouble where a name under it cannot be resolved, and a note
elsewhere.
Source: Kubernetes docs, "StatefulSets", Stable Network ID.
Severity: critical
Fix: create the headless Service.
Example: StatefulSet shop/db names Service db-headless, which does not exist.
Elsewhere: k8sgpt statefulset.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.dns_failure import PATTERN
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_statefulsets_without_service(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each StatefulSet whose governing Service does not exist."""
    for statefulset in context.list_objects("statefulsets"):
        service_name, services = (
            statefulset.get_text("spec", "serviceName"),
            context.get_objects_by_name("services", statefulset.namespace),
        )
        if not service_name or services is None or service_name in services:
            continue
        has_dns_errors = any(
            f".{service_name}" in line.text and PATTERN.search(line.text) for line in context.lines
        )
        problem = f"has pods without names in DNS: its Service {service_name} does not exist"
        yield build_object_finding("statefulset_service", build_ref(statefulset), problem, f"create the headless Service {service_name}",
                    severity="critical" if has_dns_errors else "info", part="fault" if has_dns_errors else "context")  # fmt: skip


CHECK = Check(
    find_statefulsets_without_service,
    explains=frozenset({"dns_failure", "application_errors"}),
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.CREATE_OBJECT,
)
