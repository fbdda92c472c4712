"""Deployments that were changed while they are paused: the change waits.

Detects: `spec.paused: true` with fewer updated pods than wanted.
Source: Kubernetes docs, "Deployments", Pausing and Resuming a rollout.
Severity: warning
Fix: resume the rollout.
Example: Deployment shop/web is paused, and 0 of 3 pods have its newest template.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_paused_rollouts(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each paused Deployment that still has pods to update."""
    for deployment in context.list_objects("deployments"):
        desired_count, updated_count = (
            deployment.get_int("spec", "replicas") or 0,
            deployment.get_int("status", "updatedReplicas") or 0,
        )
        if (
            deployment.get_bool("spec", "paused")
            and deployment.get_child("status")
            and updated_count < desired_count
        ):
            problem = (
                f"is paused, so its newest change waits: {updated_count} of {desired_count} pods have it"
            )
            yield build_object_finding(
                "rollout_paused",
                build_ref(deployment),
                problem,
                "resume the rollout when the change shall go out",
                severity="warning",
            )


CHECK = Check(
    find_paused_rollouts,
    explains=frozenset({"rollout_stuck"}),
    symptom=Symptom.ROLLOUT_STUCK,
    remedy=RemedyKind.RESUME,
)
