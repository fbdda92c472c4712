"""Programs that want to ask the API server and have no token of their ServiceAccount.

Detects: messages of Kubernetes clients about the missing token file or variables.
Source: Kubernetes docs, "Configure Service Accounts for Pods", automountServiceAccountToken.
Severity: critical
Fix: set automountServiceAccountToken to true in the pod template.
Example: open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.findings.log_check import build_log_pattern_check
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"/var/run/secrets/kubernetes\.io/serviceaccount/token\b.{0,10}no such file|unable to load in-cluster configuration|Service token file does not exist",
    ignore_case=True,
)


def _add_disabled_automount_detail(context: DiagnosisContext, finding: Finding) -> Finding:
    workload = context.workloads.get(finding.workload)
    if (
        not workload
        or workload.get_bool("spec", "template", "spec", "automountServiceAccountToken") is not False
    ):
        return finding
    text = f"{finding.workload} has automountServiceAccountToken false"
    return finding.with_details(Statement(text, (build_get_object_call(finding.workload),)))


CHECK = build_log_pattern_check(
    "token_not_mounted",
    "configuration_error",
    PATTERN,
    "has no token to ask the API server with",
    "set automountServiceAccountToken to true in its pod template",
    refine=_add_disabled_automount_detail,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_CONFIG,
)
