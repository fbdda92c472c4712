"""Pods that wait for a volume: an unbound or missing claim, a missing storage class, a failing attach or mount.

Detects: scheduler messages about PersistentVolumeClaims, ProvisioningFailed, FailedAttachVolume and FailedMount events
while the pod still waits, and claims in phase Pending or Lost.
Source: Kubernetes API, PersistentVolumeClaimStatus.phase; events of attachdetach-controller and kubelet.
Severity: critical
Fix: look at the claim, its class and its provisioner.
Example: storageclass.storage.k8s.io "fast" not found.
Elsewhere: k8sgpt pvc.go, storage.go; Popeye pv.go (1001, 1002), pvc.go (1003, 1004).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import list_claim_names
from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    SignalGroup,
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.volumes import find_workload_mounting_claim
from interlock.tools.analysis.diagnose.model import Brief, Category, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"unbound immediate PersistentVolumeClaims?|persistentvolumeclaim \"[^\"]+\" (is )?not found|ProvisioningFailed"
    r"|storageclass[\w.]* \"[^\"]+\" not found|FailedAttachVolume|FailedMount|FailedBinding|volume node affinity"
    r"|Multi-Attach|Unable to attach or mount",
)
# A mount that fails because a ConfigMap or Secret is missing is left to the `missing_reference` check.
_INFRASTRUCTURE_FAILURE_PATTERN = compile_linear(r"Attach|timed out|\bdevices?\b|rpc error")
_MISSING_REFERENCE_PATTERN = compile_whole_word_pattern(
    r"(configmap|secret) \"[^\"]+\" not found|references non-existent (config|secret) key"
)


def find_pending_volumes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for pods that wait for a volume and for PersistentVolumeClaims that are not bound."""
    for group in group_matching_signals(context, PATTERN):
        if not _MISSING_REFERENCE_PATTERN.search(group.primary_signal.text) and group.subject.kind in (
            "Pod",
            "PersistentVolumeClaim",
        ):
            yield (
                _build_unbound_pvc_finding(context, group)
                if group.subject.kind == "PersistentVolumeClaim"
                else _build_pod_volume_wait_finding(context, group)
            )
    refs_with_signals = {signal.subject for signal in context.signals}
    for claim in context.list_objects("persistentvolumeclaims"):
        ref = ObjectRef("PersistentVolumeClaim", claim.namespace, claim.name)
        if claim.get_text("status", "phase") in ("Pending", "Lost") and ref not in refs_with_signals:
            phase = claim.get_text("status", "phase")
            headline = Statement(f"{ref} is in phase {phase}", (build_get_object_call(ref),))
            category: Category = "configuration_error" if phase == "Pending" else "infrastructure"
            yield Finding("pending_volume", category, ref, find_workload_mounting_claim(context, ref) or ref, headline, since=claim.created_at,
                          facts={"claim": ref.name})  # fmt: skip


def _build_pod_volume_wait_finding(context: DiagnosisContext, group: SignalGroup) -> Finding:
    pod = context.pod_by_ref.get(group.subject)
    is_waiting = pod is not None and pod.phase == "Pending" and not pod.ready
    infrastructure_match = _INFRASTRUCTURE_FAILURE_PATTERN.search(group.primary_signal.reason_and_text)
    facts = {"claim": ",".join(list_claim_names(pod.spec)) if pod else ""}
    return build_signal_finding(
        context, "pending_volume", "infrastructure" if infrastructure_match else "configuration_error", group,
        f"{group.subject} waits for a volume: {group.primary_signal.reason}", facts=facts, state=None if is_waiting or pod is None else "recovered",
    )  # fmt: skip


def _build_unbound_pvc_finding(context: DiagnosisContext, group: SignalGroup) -> Finding:
    claim = (context.get_objects_by_name("persistentvolumeclaims", group.subject.namespace) or {}).get(
        group.subject.name
    )
    is_bound = claim is not None and claim.get_text("status", "phase") == "Bound"
    claim_finding = build_signal_finding(
        context, "pending_volume", "configuration_error", group, f"{group.subject} is not bound: {group.primary_signal.reason}",
        state="recovered" if is_bound else "active", facts={"claim": group.subject.name},
    )  # fmt: skip
    workload = find_workload_mounting_claim(context, group.subject)
    return replace(claim_finding, workload=workload or claim_finding.workload)


def build_pending_volume_brief(finding: Finding) -> Brief:
    """Return the summary and next step for an unbound PersistentVolumeClaim or a pod that waits for a volume."""
    claim = finding.facts["claim"]
    if finding.subject.kind == "PersistentVolumeClaim":
        return Brief("is not bound", "check its storage class and its provisioner")
    return Brief(
        f"waits for volume {claim}" if claim else "waits for a volume", "check the claim and its events"
    )


CHECK = Check(
    find_pending_volumes,
    build_pending_volume_brief,
    symptom=Symptom.VOLUME,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.POD_FAULT,
)
