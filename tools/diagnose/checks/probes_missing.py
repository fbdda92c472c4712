"""Containers with a port and without a readiness probe: they get requests before they can answer.

Detects: containers of the workload asked about that declare a port and no readiness probe.
Source: Kubernetes docs, "Liveness, Readiness, and Startup Probes".
Severity: info
Fix: add a readiness probe.
Example: Container web of Deployment shop/web has no readiness probe.
Elsewhere: Popeye container.go (102, 104).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.formats.json_view import JsonView
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.findings.object_findings import (
    build_brief_from_facts,
    build_object_finding,
    iter_target_containers,
)
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom


def find_containers_without_readiness_probe(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a note for each container of the requested workloads that has a port but no readiness probe.

    The notes are informational and are not reported as problems.
    """
    for ref, container in iter_target_containers(context):
        if _is_missing_readiness_probe(container):
            container_name = container.get_text("name")
            yield build_object_finding(
                "probes_missing",
                ref,
                f"has a container {container_name} without a readiness probe",
                "add a readiness probe",
                key=container_name,
                severity="info",
                part="context",
            )


def _is_missing_readiness_probe(container: JsonView) -> bool:
    return bool(container.get_children("ports")) and not container.get_child("readinessProbe")


CHECK = Check(
    find_containers_without_readiness_probe,
    build_brief_from_facts,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_CONFIG,
)
