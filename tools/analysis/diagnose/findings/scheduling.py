"""Reads the scheduler's messages about unschedulable pods.

The checks for the different reasons share this code.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.text.linear_regex import Pattern, compile_linear
from interlock.tools.analysis.diagnose.findings.event_state import classify_signal_state, is_event_resolved
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_signal_timeline_entry,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.signals import Signal
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import (
    Category,
    Finding,
    Statement,
    build_get_object_call,
    build_list_events_call,
)

_SCHEDULER_MESSAGE_PATTERN = compile_linear(
    r"FailedScheduling|Unschedulable|nodes are available", ignore_case=True
)
_PREEMPTION_SUFFIX_PATTERN = compile_linear(r"(?s)\s*preemption:.*", ignore_case=True)


def iter_unschedulable_pod_findings(
    context: DiagnosisContext, check: str, category: Category, pattern: Pattern
) -> Iterator[tuple[Finding, str]]:
    """Yield a finding and the scheduler's reason for each pod whose rejection matches `pattern`.

    A pod that is still pending, but now for another reason, is skipped.
    """
    signals_by_pod: dict[ObjectRef, list[Signal]] = {}
    for signal in context.signals:
        if _SCHEDULER_MESSAGE_PATTERN.search(signal.reason_and_text) and pattern.search(
            _PREEMPTION_SUFFIX_PATTERN.sub("", signal.text)
        ):
            signals_by_pod.setdefault(signal.subject, []).append(signal)
    for ref, signals in signals_by_pod.items():
        current_signals = [signal for signal in signals if not is_event_resolved(context, signal)]
        pod = context.pod_by_ref.get(ref)
        if not current_signals and pod and not pod.node:
            continue  # still pending, but for another reason
        relevant_signals = current_signals or signals
        yield (
            _build_unschedulable_finding(context, check, category, ref, relevant_signals),
            _PREEMPTION_SUFFIX_PATTERN.sub("", relevant_signals[0].text),
        )


def list_unschedulable_pods(context: DiagnosisContext) -> list[Pod]:
    """Return one unschedulable pod for each workload that has any, ignoring pods being deleted.

    The other pods of the workload wait for the same reason.
    """
    pod_by_workload: dict[ObjectRef, Pod] = {}
    for pod in context.pods:
        scheduled_condition = (
            pod.get_condition("PodScheduled") if not pod.is_healthy and not pod.node else None
        )
        if (
            scheduled_condition
            and scheduled_condition.get_text("reason") == "Unschedulable"
            and pod.deletion_time is None
        ):
            pod_by_workload.setdefault(pod.workload, pod)
    return list(pod_by_workload.values())


def _build_unschedulable_finding(
    context: DiagnosisContext, check: str, category: Category, ref: ObjectRef, signals: list[Signal]
) -> Finding:
    pod = context.pod_by_ref.get(ref)
    is_pending = pod is not None and pod.phase == "Pending" and not pod.node
    reason = _PREEMPTION_SUFFIX_PATTERN.sub("", signals[0].text)
    if is_pending:
        text = f"{ref} is Unschedulable: {quote_excerpt(reason)}"
    elif pod and pod.node:
        text = (
            f"{ref} is on Node {pod.node} by now; earlier it could not be scheduled: {quote_excerpt(reason)}"
        )
    else:
        text = f"{ref} was Pending, it could not be scheduled: {quote_excerpt(reason)}"
    evidence_calls = (
        (signals[0].evidence_call,)
        if is_pending or not pod
        else (build_get_object_call(ref), signals[0].evidence_call)
    )
    last_seen = max((signal.last_seen for signal in signals if signal.last_seen), default=None)
    may_be_resolved = pod is not None or classify_signal_state(context, signals) == "recovered"
    return Finding(
        check, category, ref, signals[0].workload, Statement(text, evidence_calls),
        "recovered" if may_be_resolved and not is_pending else "active",
        since=min((signal.first_seen for signal in signals if signal.first_seen), default=None), until=None if is_pending else last_seen,
        details=(*_describe_autoscaler_scale_up(context, ref), Statement.from_quoted_message(ref, quote_excerpt(reason), (build_list_events_call(ref), signals[0].evidence_call))),
        facts={"key": check}, moments=build_first_signal_timeline_entry(signals) or (build_condition_timeline_entry(ref, pod.get_condition("PodScheduled")) if pod else ()),
    )  # fmt: skip


def _describe_autoscaler_scale_up(context: DiagnosisContext, ref: ObjectRef) -> Iterator[Statement]:
    """Yield a statement if the cluster autoscaler triggered a scale-up for the pod."""
    for event in context.list_events_about(ref):
        if event.reason == "TriggeredScaleUp":
            text = (
                f"The cluster autoscaler added room for {ref}: {event.reason} {quote_excerpt(event.message)}"
            )
            yield Statement(text, (build_list_events_call(ref),))
            return


def is_control_plane_node(node: KubeObject) -> bool:
    """Return whether a node runs the control plane, according to the role labels that installers set."""
    roles = {key.rpartition("/")[2] for key in node.labels if key.startswith("node-role.kubernetes.io/")}
    roles.add(node.labels.get("kubernetes.io/role", ""))
    return bool(roles & {"control-plane", "master"}) and "worker" not in roles
