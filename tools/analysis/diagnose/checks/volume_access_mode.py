"""Claims that no volume can satisfy, because the volumes of their class offer other access modes, labels or less room, or are taken.

Detects: a claim in phase Pending, and volumes of its class, or made for it, that are not bound and do not fit.
Source: Kubernetes docs, "Persistent Volumes", Access Modes; PersistentVolumeClaimSpec.
Severity: critical
Fix: ask for what a volume offers, or make a volume that fits.
Example: PersistentVolumeClaim tools/scans-data asks for ReadWriteOnce, and volume scans offers ReadOnlyMany.
Elsewhere: Popeye pvc.go (1003, pending only).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.selectors import matches_label_selector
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

_NO_PROVISIONER = "kubernetes.io/no-provisioner"


def find_unbindable_volume_claims(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pending PersistentVolumeClaim whose candidate volumes do not fit or are
    already taken.
    """
    for claim in list_pending_volume_claims(context):
        volumes = [
            volume
            for volume in context.list_objects("persistentvolumes")
            if _is_volume_available_for_claim(volume, claim)
        ]
        mismatches = [_describe_volume_claim_mismatch(claim, volume) for volume in volumes]
        if not volumes and (problem := _describe_taken_volume(context, claim)):
            next_step = "make another volume, or release that one"
        elif volumes and all(mismatches):
            problem = mismatches[0]
            next_step = "make a volume that fits, or make the claim again with what the volume offers"
        else:
            continue
        ref = build_ref(claim)
        workload = find_workload_mounting_claim(context, ref)
        yield build_object_finding(
            "volume_access_mode", ref, problem, next_step, workload=workload, since=claim.created_at
        )


def _is_volume_available_for_claim(volume: KubeObject, claim: KubeObject) -> bool:
    """Return whether the volume is available, has the claim's StorageClass and is not reserved for another
    claim.
    """
    claim_ref = volume.get_child("spec", "claimRef")
    is_reserved_for_claim = (claim_ref.get_text("namespace"), claim_ref.get_text("name")) == (
        claim.namespace,
        claim.name,
    )
    has_same_class = volume.get_text("spec", "storageClassName") == claim.get_text("spec", "storageClassName")
    return (
        volume.get_text("status", "phase") == "Available"
        and has_same_class
        and (is_reserved_for_claim or not claim_ref)
    )


def _describe_taken_volume(context: DiagnosisContext, claim: KubeObject) -> str:
    """Return a clause saying that the matching volume belongs to another or a deleted claim, or ''.

    This applies only if the claim names its volume or no provisioner can create a new one.
    """
    class_name, requested_volume = (
        claim.get_text("spec", "storageClassName"),
        claim.get_text("spec", "volumeName"),
    )
    storage_class = (
        (context.get_objects_by_name("storageclasses", "") or {}).get(class_name) if class_name else None
    )
    is_statically_provisioned = claim.get_value("spec", "storageClassName") == "" or bool(
        storage_class and storage_class.get_text("provisioner") == _NO_PROVISIONER
    )
    for volume in (
        context.list_objects("persistentvolumes") if is_statically_provisioned or requested_volume else ()
    ):
        owning_claim = volume.get_text("spec", "claimRef", "name")
        fits = volume.get_text(
            "spec", "storageClassName"
        ) == class_name and not _describe_volume_claim_mismatch(claim, volume)
        if not owning_claim or not (volume.name == requested_volume if requested_volume else fits):
            continue
        if volume.get_text("status", "phase") == "Released":
            return f"finds no free volume: {volume.name} is Released and still names the deleted claim {owning_claim}"
        if (volume.get_text("spec", "claimRef", "namespace"), owning_claim) != (claim.namespace, claim.name):
            return f"finds no free volume: {volume.name} is bound to another claim, {owning_claim}"
    return ""


def _describe_volume_claim_mismatch(claim: KubeObject, volume: KubeObject) -> str:
    requested_modes, offered_modes = (
        claim.get_string_list("spec", "accessModes"),
        volume.get_string_list("spec", "accessModes"),
    )
    if set(requested_modes) - set(offered_modes):
        return f"asks for {' and '.join(requested_modes)}, and volume {volume.name} offers {' and '.join(offered_modes)}"
    selector = claim.get_child("spec", "selector")
    if selector and not matches_label_selector(selector, volume.labels):
        selector_labels = ", ".join(
            f"{key}={value}" for key, value in selector.get_string_map("matchLabels").items()
        )
        volume_labels = ", ".join(f"{key}={value}" for key, value in volume.labels.items()) or "no labels"
        return f"has the selector {selector_labels or 'of its expressions'}, and volume {volume.name} has {volume_labels}"
    requested_size = claim.get_text("spec", "resources", "requests", "storage")
    capacity = volume.get_text("spec", "capacity", "storage")
    requested_bytes, capacity_bytes = parse_quantity(requested_size), parse_quantity(capacity)
    if requested_bytes is not None and capacity_bytes is not None and requested_bytes > capacity_bytes:
        return f"asks for {requested_size}, and volume {volume.name} has {capacity} of capacity"
    return ""


CHECK = Check(
    find_unbindable_volume_claims,
    explains=frozenset({"pending_volume"}),
    symptom=Symptom.VOLUME,
    remedy=RemedyKind.FIX_CONFIG,
)
