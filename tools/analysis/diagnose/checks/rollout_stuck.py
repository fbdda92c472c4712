"""Rollouts that do not get on while the old pods go on serving.

Detects: condition Progressing False with reason ProgressDeadlineExceeded, the same words in events and logs, and a newest
ReplicaSet without Ready pods beside an older one with them.
Source: Kubernetes docs, "Deployments", Failed Deployment; spec.progressDeadlineSeconds.
Severity: critical
Fix: follow the cause that is tied to it, or roll back.
Example: ReplicaSet "api-5d8f" has timed out progressing.
Elsewhere: k8sgpt deployment.go.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_signal_timeline_entry,
)
from interlock.tools.analysis.diagnose.findings.workload_state import (
    find_current_template_hash,
    has_all_pods_ready,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import (
    Brief,
    ChainPart,
    Finding,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_DEADLINE_EXCEEDED_PATTERN = compile_whole_word_pattern(
    r"ProgressDeadlineExceeded|timed out progressing|exceeded its progress deadline"
)


def find_stuck_rollouts(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each rollout that is stuck, or was stuck and has recovered."""
    signal_by_deployment = {
        candidate.workload: candidate
        for candidate in context.signals
        if candidate.workload.kind == "Deployment"
        and _DEADLINE_EXCEEDED_PATTERN.search(candidate.reason_and_text)
    }
    for ref, workload in context.workloads.items():
        progressing_condition = workload.get_condition("Progressing")
        if progressing_condition.get_text("reason") == "ProgressDeadlineExceeded":
            text = f"The rollout of {ref} is stuck: Progressing is {progressing_condition.get_text('status')}, reason ProgressDeadlineExceeded"
            details = [
                Statement.from_quoted_message(
                    ref,
                    quote_excerpt(progressing_condition.get_text("message")),
                    (build_get_object_call(ref),),
                )
            ]
            stuck_since = progressing_condition.get_time(
                "lastTransitionTime"
            ) or progressing_condition.get_time("lastUpdateTime")
            active_finding = _build_stuck_rollout_finding(
                context, ref, Statement(text, (build_get_object_call(ref),)), stuck_since, details
            )
            yield replace(active_finding, moments=build_condition_timeline_entry(ref, progressing_condition))
        elif (signal := signal_by_deployment.get(ref)) and has_all_pods_ready(context, ref):
            text = f"The rollout of {ref} was stuck: {signal.reason or quote_excerpt(signal.text)}"
            past_finding = _build_stuck_rollout_finding(
                context, ref, Statement(text, (signal.evidence_call,)), signal.first_seen
            )
            yield replace(
                past_finding,
                state="recovered",
                until=signal.last_seen,
                severity="warning",
                moments=build_first_signal_timeline_entry([signal]),
            )
        elif signal:
            text = f"The rollout of {ref} is stuck: {signal.reason or quote_excerpt(signal.text)}"
            details = [
                Statement.from_quoted_message(ref, quote_excerpt(signal.text), (signal.evidence_call,))
            ]
            active_finding = _build_stuck_rollout_finding(
                context, ref, Statement(text, (signal.evidence_call,)), signal.first_seen, details
            )
            yield replace(active_finding, moments=build_first_signal_timeline_entry([signal]))
        elif ref.kind == "Deployment":
            yield from _detect_stalled_rollout_from_pods(context, ref)


def _detect_stalled_rollout_from_pods(context: DiagnosisContext, ref: ObjectRef) -> Iterator[Finding]:
    if all(pod.is_healthy for pod in context.list_workload_pods(ref)):
        return
    new_template_hash = find_current_template_hash(context, ref)
    pods = [pod for pod in context.list_workload_pods(ref) if pod.deletion_time is None]
    new_pods = [pod for pod in pods if new_template_hash and pod.template_hash == new_template_hash]
    ready_old_pods = [
        pod for pod in pods if pod.template_hash and pod.template_hash != new_template_hash and pod.ready
    ]
    if new_pods and ready_old_pods and not any(pod.ready for pod in new_pods):
        text = (
            f"The rollout of {ref} has stalled: 0 of {len(new_pods)} new pods are Ready, {len(ready_old_pods)} pods of the old "
            "ReplicaSet serve"
        )
        yield _build_stuck_rollout_finding(
            context,
            ref,
            Statement(text),
            min((pod.raw.created_at for pod in new_pods if pod.raw.created_at), default=None),
            part="effect",
        )


def _build_stuck_rollout_finding(
    context: DiagnosisContext,
    ref: ObjectRef,
    headline: Statement,
    stuck_since: datetime | None,
    details: Iterable[Statement] = (),
    part: ChainPart = "fault",
) -> Finding:
    return Finding(
        "rollout_stuck", "configuration_error", ref, ref, headline, since=stuck_since, details=tuple(details), part=part,
        facts={"hash": find_current_template_hash(context, ref)},
    )  # fmt: skip


CHECK = Check(
    find_stuck_rollouts,
    Brief("has a rollout that does not progress", "read the events of its new pods"),
    symptom=Symptom.ROLLOUT_STUCK,
    remedy=RemedyKind.INVESTIGATE,
)
