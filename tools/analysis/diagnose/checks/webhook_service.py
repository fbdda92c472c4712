"""Admission webhooks whose Service does not exist or has no endpoint: what they guard can no longer be created.

Detects: `failed calling webhook` in FailedCreate events, with the Service that was called.
Source: Kubernetes docs, "Dynamic Admission Control", failurePolicy; message of the API server.
Severity: critical
Fix: restore the Service and its pods; remove the webhook configuration only where its program is gone for good.
Example: failed calling webhook "images.guard.example": service "image-guard" not found.
Elsewhere: k8sgpt validating_webhook.go, mutating_webhook.go.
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

_WEBHOOK_FAILURE_PATTERN = compile_linear(
    r"failed calling webhook \"(?P<hook>[\w.-]+)\".*?(?:service \"(?P<gone>[\w.-]+)\" not found"
    r"|no endpoints available for service \"(?P<empty>[\w.-]+)\")"
)


def find_unavailable_webhook_services(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each object that cannot create pods because a webhook's Service is missing or has
    no endpoints.
    """
    for signal_group in group_matching_signals(
        context, _WEBHOOK_FAILURE_PATTERN, lambda match: match["hook"]
    ):
        service = signal_group.match["gone"] or signal_group.match["empty"]
        service_state = "does not exist" if signal_group.match["gone"] else "has no ready pod"
        problem = (
            f"cannot create pods: webhook {signal_group.key} calls Service {service}, which {service_state}"
        )
        yield build_signal_finding(
            context, "webhook_service", "dependency_failure", signal_group, f"{signal_group.subject} {problem}",
            facts={"does": problem, "called": service},
        )  # fmt: skip


CHECK = Check(
    find_unavailable_webhook_services,
    Brief("{does}", "restore Service {called} and its pods"),
    explains=frozenset({"admission_denied", "replicas_mismatch", "rollout_stuck"}),
    symptom=Symptom.NOT_CREATED,
    remedy=RemedyKind.REPAIR_DEPENDENCY,
)
