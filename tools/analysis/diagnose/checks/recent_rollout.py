"""What changed: a new pod template and its difference to the one before, and rollouts that were taken back.

Detects: two ReplicaSet revisions of a Deployment that differ, a newest revision that is an older template again (a
rollback), and, where ReplicaSets were not recorded, pods of two templates. A change is no fault by itself.
Source: annotation deployment.kubernetes.io/revision; Kubernetes docs, "Deployments", Rolling Back.
Severity: context
Fix: take the change back if it brought the trouble.
Example: spec.containers[api].resources.limits.memory changed from 512Mi to 128Mi.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.revisions import (
    RolloutChange,
    describe_last_rollback,
    find_last_rollout,
)
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_list_events_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MAX_ROLLOUT_AGE = timedelta(days=7)
_ROLLBACK_PATTERN = compile_whole_word_pattern(
    r"roll(ed|ing|s)?[ -]?backs?|rollout undo|DeploymentRollback|reverted to (revision|the previous)",
)
_DATA_ROLLBACK_PATTERN = compile_linear(
    r"\b(?:transactions?|txn?|savepoints?|migrations?|schema|statements?)\b", ignore_case=True
)
"""Matches words that show that a program rolled back its own work, such as a transaction, and not its pod
template.
"""


def find_recent_rollouts_and_rollbacks(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each Deployment, StatefulSet or DaemonSet that was rolled back or recently changed."""
    for ref in context.workloads:
        if ref.kind in ("Deployment", "StatefulSet", "DaemonSet"):
            change = find_last_rollout(context, ref)
            rollback_statement = describe_last_rollback(context, ref) or _find_rollback_in_events_or_logs(
                context, ref
            )
            if rollback_statement:
                yield _build_rollback_finding(context, ref, rollback_statement)
            elif change and change.at and context.now - change.at <= _MAX_ROLLOUT_AGE and change.fields:
                yield build_rollout_change_finding(ref, change)


def build_rollout_change_finding(ref: ObjectRef, change: RolloutChange) -> Finding:
    """Build the finding that describes the changes of one rollout."""
    headline, *other_statements = change.describe_changed_fields(ref)
    return Finding(
        "recent_rollout", "unknown", ref, ref, headline, severity="info", part="change", since=change.at,
        details=tuple(other_statements[:3]), facts={"hash": change.template_hash, "fields": " ".join(field.path for field in change.fields)},
        change=change.to_change(ref), moments=change.build_timeline_entries(ref),
    )  # fmt: skip


def _build_rollback_finding(context: DiagnosisContext, ref: ObjectRef, headline: Statement) -> Finding:
    is_finished = has_all_pods_ready(context, ref)
    return Finding(
        "recent_rollout", "healthy", ref, ref, headline, "recovered" if is_finished else "active", "info",
        part="context" if is_finished else "change", facts={"rollback": "yes"},
    )  # fmt: skip


def _find_rollback_in_events_or_logs(context: DiagnosisContext, ref: ObjectRef) -> Statement | None:
    for event in reversed(context.list_events_about(ref)):
        if _ROLLBACK_PATTERN.search(f"{event.reason} {event.message}") and context.is_event_recent(event):
            return Statement(
                f"{ref} was rolled back, the rollback reports {quote_excerpt(event.message)}",
                (build_list_events_call(ref),),
            )
    for line, _ in context.search_workload_log(ref, _ROLLBACK_PATTERN):
        if has_all_pods_ready(context, ref) and not _DATA_ROLLBACK_PATTERN.search(line.text):
            log_excerpt = excerpt_text_around_match(line.text, _ROLLBACK_PATTERN, 110)
            return Statement(
                f"{ref} was rolled back, the rollback reports {quote_excerpt(log_excerpt)}",
                (line.build_evidence_call(log_excerpt[:40]),),
            )
    return None


def build_recent_rollout_brief(finding: Finding) -> Brief:
    """Return the summary of a rollout or rollback. It has no next step."""
    return Brief("was rolled back" if finding.facts.get("rollback") else "was changed by its last rollout")


CHECK = Check(
    find_recent_rollouts_and_rollbacks,
    build_recent_rollout_brief,
    symptom=Symptom.NONE,
    remedy=RemedyKind.ROLLBACK,
)
