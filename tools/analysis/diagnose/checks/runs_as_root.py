"""Containers that are not started because their image runs as root, which the pod forbids.

Detects: the kubelet's refusal under `runAsNonRoot: true`.
Source: Kubernetes docs, "Configure a Security Context"; message `container has runAsNonRoot and image will run as root`.
Severity: critical
Fix: set runAsUser to a number above 0 that the image can work with.
Example: container has runAsNonRoot and image has non-numeric user (node), cannot verify user is non-root.
Elsewhere: k8sgpt pod.go (quotes the status).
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

_RUN_AS_NON_ROOT_PATTERN = compile_linear(
    r"container has runAsNonRoot and image (?:will run as root|has non-numeric user \((?P<user>[^)]{1,60})\))"
)


def find_run_as_non_root_violations(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod with a container that the kubelet refuses to start because of
    `runAsNonRoot`.
    """
    for group in group_matching_signals(context, _RUN_AS_NON_ROOT_PATTERN):
        user = group.match["user"]
        user_text = f"as user {user}, who has no number," if user else "as root,"
        problem = f"cannot start: its image runs {user_text} and the pod allows only other users than root"
        yield build_signal_finding(
            context,
            "runs_as_root",
            "configuration_error",
            group,
            f"{group.subject} {problem}",
            facts={"does": problem},
        )


CHECK = Check(
    find_run_as_non_root_violations,
    Brief("{does}", "set runAsUser to a number above 0 in the pod template"),
    explains=frozenset({"container_cannot_start", "pods_not_ready", "replicas_mismatch"}),
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.FIX_CONFIG,
)
