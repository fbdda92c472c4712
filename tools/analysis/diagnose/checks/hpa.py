"""Autoscalers at their maximum, and those that cannot read their metrics.

Detects: condition ScalingLimited True with reason TooManyReplicas, the events that say the same, and ScalingActive False.
Source: Kubernetes API autoscaling/v2, HorizontalPodAutoscalerCondition.
Severity: warning
Fix: raise maxReplicas, or restore the metrics.
Example: ScalingActive False, reason FailedGetResourceMetric.
Elsewhere: k8sgpt hpa.go; Popeye hpa.go (602-605, capacity).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef, get_scale_target
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_event_timeline_entry,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import (
    Brief,
    Finding,
    Statement,
    build_get_object_call,
    build_list_events_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_SCALING_LIMITED_PATTERN = compile_linear(
    r"ScalingLimited|TooManyReplicas|more than the maximum replica count"
)
_ABOVE_TARGET_PATTERN = compile_linear(
    r"\b(cpu|memory) (?:container )?resource utili[sz]ation.*above target", ignore_case=True
)
_MAX_EVENT_AGE = timedelta(minutes=30)


def find_autoscaler_problems(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for autoscalers that are at their maximum or cannot read their metrics."""
    findings = (*_find_maxed_autoscalers_in_events(context), *_find_autoscaler_condition_problems(context))
    yield from {
        finding.subject: finding for finding in findings if finding.facts["key"] == "limited"
    }.values()
    yield from (finding for finding in findings if finding.facts["key"] != "limited")


def _find_maxed_autoscalers_in_events(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each recent event that reports an autoscaler at its maximum.

    The autoscaler object itself does not have to be recorded.
    """
    for event in context.events:
        event_text = f"{event.reason}: {event.message}"
        if event.subject.kind != "HorizontalPodAutoscaler" or not _SCALING_LIMITED_PATTERN.search(event_text):
            continue
        if is_recent(context, event.last_seen, _MAX_EVENT_AGE):
            ref = event.subject
            text = f"{ref} (HPA) is at its maximum, it reports {quote_excerpt(event_text)}"
            yield Finding("hpa", "resource_exhaustion", ref, _resolve_scale_target(context, ref), Statement(text, (build_list_events_call(ref),)),
                          severity="warning", since=event.first_seen, facts={"key": "limited"}, details=_quote_scale_up_reason(context, ref),
                          moments=build_first_event_timeline_entry([event]))  # fmt: skip


def _resolve_scale_target(context: DiagnosisContext, autoscaler_ref: ObjectRef) -> ObjectRef:
    for autoscaler in context.list_objects("horizontalpodautoscalers"):
        if (autoscaler.namespace, autoscaler.name) == (autoscaler_ref.namespace, autoscaler_ref.name):
            return get_scale_target(autoscaler)
    same_name_workloads = [
        workload
        for workload in sorted(context.workloads)
        if workload.namespace == autoscaler_ref.namespace
        and workload.name in (autoscaler_ref.name, autoscaler_ref.name.removesuffix("-hpa"))
    ]
    return same_name_workloads[0] if same_name_workloads else autoscaler_ref


def _quote_scale_up_reason(context: DiagnosisContext, autoscaler_ref: ObjectRef) -> tuple[Statement, ...]:
    """Quote the latest event that names the resource for which the autoscaler requested more pods.

    Return an empty tuple if there is no such event.
    """
    for event in reversed(context.list_events_about(autoscaler_ref)):
        if _ABOVE_TARGET_PATTERN.search(event.message):
            return (
                Statement.from_quoted_message(
                    autoscaler_ref, quote_excerpt(event.message), (build_list_events_call(autoscaler_ref),)
                ),
            )
    return ()


def _find_autoscaler_condition_problems(context: DiagnosisContext) -> Iterator[Finding]:
    for autoscaler in context.list_objects("horizontalpodautoscalers"):
        ref = ObjectRef("HorizontalPodAutoscaler", autoscaler.namespace, autoscaler.name)
        target = get_scale_target(autoscaler)
        limited_condition, active_condition = (
            autoscaler.get_condition("ScalingLimited"),
            autoscaler.get_condition("ScalingActive"),
        )
        if (
            limited_condition.get_text("status") == "True"
            and limited_condition.get_text("reason") == "TooManyReplicas"
        ):
            text = f"{ref} (HPA) is at its maximum: maxReplicas {autoscaler.get_text('spec', 'maxReplicas')}, ScalingLimited True"
            yield Finding("hpa", "resource_exhaustion", ref, target, Statement(text, (build_get_object_call(ref),)),
                          severity="warning", since=limited_condition.get_time("lastTransitionTime"), facts={"key": "limited"},
                          details=_quote_scale_up_reason(context, ref), moments=build_condition_timeline_entry(ref, limited_condition))  # fmt: skip
        if (
            active_condition.get_text("status") == "False"
            and active_condition.get_text("reason") != "ScalingDisabled"
        ):
            text = f"{ref} cannot read its metrics: ScalingActive False, reason {active_condition.get_text('reason')}"
            details = (
                Statement.from_quoted_message(
                    ref, quote_excerpt(active_condition.get_text("message")), (build_get_object_call(ref),)
                ),
            )
            yield Finding("hpa", "configuration_error", ref, target, Statement(text, (build_get_object_call(ref),)), severity="warning",
                          since=active_condition.get_time("lastTransitionTime"), details=details, facts={"key": "metrics"},
                          moments=build_condition_timeline_entry(ref, active_condition))  # fmt: skip


def build_autoscaler_brief(finding: Finding) -> Brief:
    """Return the summary and next step for an autoscaler that is at its maximum or has no metrics."""
    if finding.facts["key"] == "limited":
        return Brief("is at its maximum of replicas", "raise maxReplicas or reduce the load")
    return Brief("cannot read its metrics", "restore the metrics that it scales by")


CHECK = Check(
    find_autoscaler_problems,
    build_autoscaler_brief,
    symptom=Symptom.AUTOSCALING,
    remedy=RemedyKind.SCALE,
)
