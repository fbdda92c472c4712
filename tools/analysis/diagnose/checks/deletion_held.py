"""Objects that were deleted and do not go, because a finalizer holds them.

Detects: `deletionTimestamp` together with finalizers on workloads and claims: after five minutes, or at once where the
object is asked about.
Source: Kubernetes docs, "Finalizers".
Severity: warning
Fix: repair the controller that owns the finalizer; take it away by hand only when that controller is gone.
Example: Deployment tools/sandbox is being deleted, and finalizer backup.example/export holds it.
Elsewhere: Popeye ns.go (800, namespaces).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.volumes import find_workload_mounting_claim
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_GRACE_PERIOD = timedelta(minutes=5)
_PVC_PROTECTION_FINALIZER = "kubernetes.io/pvc-protection"


def find_stuck_deletions(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload or volume claim whose deletion is blocked by a finalizer.

    The deletion must be at least five minutes old, unless the user asked about the object.
    """
    for kube_object in (*context.workloads.values(), *context.list_objects("persistentvolumeclaims")):
        deleted_at, finalizers = (
            kube_object.get_time("metadata", "deletionTimestamp"),
            kube_object.get_string_list("metadata", "finalizers"),
        )
        if (
            deleted_at
            and finalizers
            and (context.now - deleted_at >= _GRACE_PERIOD or build_ref(kube_object) in context.targets)
        ):
            yield _build_stuck_deletion_finding(context, kube_object, finalizers)


def _build_stuck_deletion_finding(
    context: DiagnosisContext, kube_object: KubeObject, finalizers: list[str]
) -> Finding:
    ref, deleted_at = build_ref(kube_object), kube_object.get_time("metadata", "deletionTimestamp")
    claim_user = find_workload_mounting_claim(context, ref) if ref.kind == "PersistentVolumeClaim" else None
    if claim_user and finalizers == [_PVC_PROTECTION_FINALIZER]:
        problem, step = (
            f"is being deleted while {claim_user.name} uses it",
            f"stop {claim_user.name} first if it shall go; it cannot be undeleted",
        )
    else:
        finalizer_names = " and ".join(finalizers)
        problem = f"is being deleted, and finalizer {finalizer_names} holds it"
        step = f"repair the controller that owns {finalizer_names}"
    return build_object_finding(
        "deletion_held", ref, problem, step, workload=claim_user, severity="warning", since=deleted_at
    )


CHECK = Check(
    find_stuck_deletions,
    symptom=Symptom.STUCK_DELETION,
    remedy=RemedyKind.REPAIR_DEPENDENCY,
)
