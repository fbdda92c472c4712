"""Images without a fixed version: the next pod may run another program than this one.

Detects: containers of the workload asked about whose image has the tag latest, or none.
Source: Kubernetes docs, "Images", Image names.
Severity: info
Fix: name a version or a digest.
Example: Container web of Deployment shop/web runs nginx:latest.
Elsewhere: Popeye container.go (100, 101).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.formats.image_names import split_image_name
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


def find_floating_image_tags(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a note for each container of a target workload whose image has no fixed version.

    This is not reported as a problem.
    """
    for workload, container in iter_target_containers(context):
        if _has_floating_image_tag(container):
            name = container.get_text("name")
            yield build_object_finding(
                "floating_tag",
                workload,
                f"has a container {name} whose image has no fixed version",
                "name a version or a digest",
                key=name,
                severity="info",
                part="context",
            )


def _has_floating_image_tag(container: JsonView) -> bool:
    return split_image_name(container.get_text("image")).version == "latest"


CHECK = Check(
    find_floating_image_tags,
    build_brief_from_facts,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_IMAGE,
)
