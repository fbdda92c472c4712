"""Builds findings about one object, using the same text for the headline and the short summary."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import (
    Category,
    ChainPart,
    Finding,
    Severity,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def build_object_finding(
    check_id: str,
    subject: ObjectRef,
    problem: str,
    next_step: str,
    *,
    category: Category = "configuration_error",
    workload: ObjectRef | None = None,
    severity: Severity = "critical",
    part: ChainPart = "fault",
    since: datetime | None = None,
    details: Iterable[Statement] = (),
    key: str = "",
    sure: bool = True,
) -> Finding:
    """Build a finding whose headline and short summary use the same text.

    `problem` follows the object's name and begins with a verb. `next_step` is an imperative.
    """
    return Finding(
        check_id, category, subject, workload or subject, Statement(f"{subject} {problem}", (build_get_object_call(subject),)),
        "active", severity, part, since, details=tuple(details), is_certain=sure,
        facts={"key": key, "what": problem, "next": next_step, "note_only": "yes" if part == "context" else "",
               "own": "" if subject.kind in ("Pod", "ReplicaSet") else "yes"},
    )  # fmt: skip


def find_workload_by_similar_name(context: DiagnosisContext, namespace: str, *names: str) -> ObjectRef | None:
    """Return the workload that a reader would associate with one of the names, or None.

    It is the workload behind a Service of that name, a workload of that name, or else a workload where one
    name is a prefix of the other.
    """
    for name in names:
        service_workloads = context.list_service_workloads(ObjectRef("Service", namespace, name))
        same_name_workloads = [
            ref for ref in context.workloads if ref.namespace == namespace and ref.name == name
        ]
        if service_workloads or same_name_workloads:
            return (*service_workloads, *same_name_workloads)[0]
    # `shop-web` is most probably a part of `shop`.
    prefix_matches = [
        ref
        for ref in context.workloads
        if ref.namespace == namespace
        and any(
            f"{longer_name}-".startswith(f"{prefix}-")
            for name in names
            for longer_name, prefix in ((name, ref.name), (ref.name, name))
        )
    ]
    return min(prefix_matches, default=None)


def build_container_note_check(
    check_id: str,
    is_affected: Callable[[JsonView], bool],
    problem: str,
    next_step: str,
    remedy: RemedyKind,
    applies_to_pod: Callable[[JsonView], bool] = bool,
) -> Check:
    """Build a check that notes each affected container in the pod templates of the requested workloads.

    `problem` follows the container's name. The notes are informational and are not reported as problems.
    """

    def find_affected_containers(context: DiagnosisContext) -> Iterator[Finding]:
        for ref in sorted(context.target_workloads & context.workloads.keys()):
            pod_spec = context.workloads[ref].get_child("spec", "template", "spec")
            for container in filter(
                is_affected, pod_spec.get_children("containers") if applies_to_pod(pod_spec) else ()
            ):
                name = container.get_text("name")
                text = f"has a container {name} {problem}"
                yield build_object_finding(
                    check_id, ref, text, next_step, key=name, severity="info", part="context"
                )

    return Check(find_affected_containers, symptom=Symptom.MISCONFIGURED, remedy=remedy)
