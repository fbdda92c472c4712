"""Pods that are not made because their PriorityClass does not exist.

Detects: FailedCreate events that say `no PriorityClass with name X was found`.
Source: Kubernetes docs, "Pod Priority and Preemption"; message of the admission plugin Priority.
Severity: critical
Fix: name a PriorityClass that exists, or create it.
Example: pods "web-" is forbidden: no PriorityClass with name urgent was found.
Elsewhere: k8sgpt rs.go (quotes the event).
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

_MISSING_CLASS_PATTERN = compile_linear(r"no PriorityClass with name (?P<name>[\w.-]*\w) was found")


def find_missing_priority_classes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each object that cannot create pods because their PriorityClass does not exist."""
    for group in group_matching_signals(context, _MISSING_CLASS_PATTERN, lambda match: match["name"]):
        text = f"{group.subject} cannot create pods: PriorityClass {group.key} does not exist"
        yield build_signal_finding(context, "priority_class_missing", "configuration_error", group, text)


CHECK = Check(
    find_missing_priority_classes,
    Brief(
        "cannot create pods: PriorityClass {key} does not exist", "create PriorityClass {key} or name another"
    ),
    explains=frozenset({"admission_denied", "replicas_mismatch", "rollout_stuck"}),
    symptom=Symptom.NOT_CREATED,
    remedy=RemedyKind.CREATE_OBJECT,
)
