"""Containers that request neither cpu nor memory: they are the first to go when a node runs short.

Detects: containers of the workload asked about without any request or limit.
Source: Kubernetes docs, "Pod Quality of Service Classes", BestEffort.
Severity: info
Fix: set requests that match the use.
Example: Container web of Deployment shop/web requests neither cpu nor memory.
Elsewhere: Popeye container.go (106, 107).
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


def find_containers_without_resource_requests(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a note for each container of the requested workloads that sets no resource request or limit.

    The notes are informational and are not reported as problems.
    """
    for ref, container in iter_target_containers(context):
        if _has_no_requests_or_limits(container):
            container_name = container.get_text("name")
            yield build_object_finding(
                "requests_missing",
                ref,
                f"has a container {container_name} that requests neither cpu nor memory",
                "set requests that match its use",
                key=container_name,
                severity="info",
                part="context",
            )


def _has_no_requests_or_limits(container: JsonView) -> bool:
    return not container.get_string_map("resources", "requests") and not container.get_string_map(
        "resources", "limits"
    )


CHECK = Check(
    find_containers_without_resource_requests,
    build_brief_from_facts,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.SET_RESOURCES,
)
