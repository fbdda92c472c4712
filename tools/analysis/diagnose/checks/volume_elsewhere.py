"""Volumes that are still attached to another node, so that a new pod cannot have them.

Detects: Multi-Attach errors, with the pods that hold the volume.
Source: Kubernetes docs, "Persistent Volumes", ReadWriteOnce; event FailedAttachVolume of the attachdetach controller.
Severity: critical
Fix: let the old pod end first: strategy Recreate, or remove a pod whose node is gone.
Example: Multi-Attach error for volume "pvc-1" Volume is already used by pod(s) db-0.
Elsewhere: k8sgpt pod.go (quotes the event).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MULTI_ATTACH_PATTERN = compile_linear(
    r"Multi-Attach error for volume \"(?P<volume>[^\"]{1,120})\"(?:.{0,60}used by pod\(s\) (?P<pods>[\w., -]*\w))?"
)


def find_multi_attach_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod that waits for a volume that another pod or node still holds."""
    for signal_group in group_matching_signals(context, _MULTI_ATTACH_PATTERN):
        pod = context.pod_by_ref.get(signal_group.subject)
        holder = signal_group.match["pods"] or "another node"
        problem = f"waits for volume {signal_group.match['volume']}, which {holder} still holds"
        is_recovered = pod is not None and pod.ready
        yield build_signal_finding(
            context, "volume_elsewhere", "infrastructure", signal_group, f"{signal_group.subject} {problem}",
            facts={"does": problem}, state="recovered" if is_recovered else None,
        )  # fmt: skip


CHECK = Check(
    find_multi_attach_errors,
    Brief("{does}", "let the pod that holds it end first, and use the strategy Recreate"),
    explains=frozenset({"pending_volume", "pods_not_ready"}),
    symptom=Symptom.VOLUME,
    remedy=RemedyKind.DELETE_POD,
)
