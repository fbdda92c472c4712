"""Claims that wait for a StorageClass that does not exist, or for a default one where there is none.

Detects: a claim in phase Pending whose `storageClassName` names no StorageClass, and one without a name in a cluster
without a default StorageClass. A claim that a volume was made for by hand needs no class.
Source: Kubernetes docs, "Storage Classes"; annotation storageclass.kubernetes.io/is-default-class.
Severity: critical
Fix: name a StorageClass that exists. The class of a claim cannot be changed: make the claim again.
Example: PersistentVolumeClaim tools/wiki-data names StorageClass fast-ssd, which does not exist.
Elsewhere: k8sgpt pvc.go, storage.go, statefulset.go; Popeye pvc.go (1003).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.volumes import (
    find_workload_mounting_claim,
    list_pending_volume_claims,
)
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"


def find_claims_without_storage_class(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pending PersistentVolumeClaim whose named or default StorageClass does not
    exist.
    """
    for claim in list_pending_volume_claims(context):
        storage_classes = context.get_objects_by_name("storageclasses", "")
        class_name = claim.get_value("spec", "storageClassName")
        if storage_classes is None or class_name == "" or class_name in storage_classes:
            continue
        if class_name is None and any(
            storage_class.annotations.get(_DEFAULT_CLASS_ANNOTATION) == "true"
            for storage_class in storage_classes.values()
        ):
            continue
        yield _build_missing_storage_class_finding(
            context, claim, str(class_name or ""), sorted(storage_classes)
        )


def _build_missing_storage_class_finding(
    context: DiagnosisContext, claim: KubeObject, class_name: str, existing_classes: list[str]
) -> Finding:
    problem = (
        f"waits for StorageClass {class_name}, which does not exist"
        if class_name
        else "names no StorageClass, and the cluster has no default one"
    )
    class_suggestion = (
        f" with StorageClass {' or '.join(existing_classes[:3])}"
        if existing_classes
        else " with a StorageClass that exists"
    )
    ref = build_ref(claim)
    return build_object_finding("storage_class_missing", ref, problem, f"make the claim again{class_suggestion}", workload=find_workload_mounting_claim(context, ref),
                 since=claim.created_at)  # fmt: skip


CHECK = Check(
    find_claims_without_storage_class,
    explains=frozenset({"pending_volume"}),
    symptom=Symptom.VOLUME,
    remedy=RemedyKind.FIX_CONFIG,
)
