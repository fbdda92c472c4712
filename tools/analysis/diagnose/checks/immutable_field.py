"""Changes that the API server refuses, because a field cannot be changed once the object exists.

Detects: the refusal in events of whoever applies manifests: Flux, Argo CD, Helm controllers, operators.
Source: Kubernetes API validation: `field is immutable`, `updates to statefulset spec for fields other than ... are forbidden`.
Severity: critical
Fix: delete the object and let it be made again, or keep the old value.
Example: spec.selector: Invalid value: {...}: field is immutable
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"(?:(?P<field>\bspec[\w.\[\]]*): (?:Invalid value|Forbidden).{0,1000})?"
    r"(?:\bfield is immutable\b|\bupdates to statefulset spec for fields other than\b|\bmay not (?:be )?changed? once set\b"
    r"|\bis immutable after creation\b)"
)
_OBJECT_NAME_PATTERN = compile_linear(
    r"\b(?P<kind>Deployment|StatefulSet|DaemonSet|Job|Service|PersistentVolumeClaim|Secret|ConfigMap)(?:\.apps|\.batch)?"
    r"[/ ]\"?(?:[a-z0-9-]+/)?(?P<name>[a-z0-9][a-z0-9.-]*[a-z0-9])\b"
)


def _extract_immutable_field_name(match: Match) -> str:
    return match["field"] or "a field"


def find_rejected_immutable_field_changes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each rejected change to an immutable field, grouped by the reporting object and the
    field.
    """
    for group in group_matching_signals(context, PATTERN, _extract_immutable_field_name):
        object_match = _OBJECT_NAME_PATTERN.search(group.primary_signal.text)
        object_name = f"{object_match['kind']} {object_match['name']}" if object_match else str(group.subject)
        problem = f"cannot change {group.key} of {object_name}: it is immutable"
        facts = {
            "what": problem,
            "next": f"delete {object_name} and let it be made again, or keep the old value",
        }
        yield build_signal_finding(
            context,
            "immutable_field",
            "configuration_error",
            group,
            f"{group.subject} {problem}",
            facts=facts,
        )


CHECK = Check(
    find_rejected_immutable_field_changes,
    symptom=Symptom.ROLLOUT_STUCK,
    remedy=RemedyKind.FIX_CONFIG,
)
