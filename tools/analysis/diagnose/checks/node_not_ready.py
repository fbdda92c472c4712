"""Nodes that are not Ready, and nodes that came back.

Detects: condition Ready that is False or Unknown, NodeNotReady events, and the transition time of a node Ready again.
Source: Kubernetes API, NodeCondition Ready; docs, "Nodes": Unknown when the node controller has not heard from the node.
Severity: critical
Fix: restart the kubelet or the machine.
Example: Ready Unknown, reason NodeStatusUnknown, Kubelet stopped posting node status.
Elsewhere: k8sgpt node.go; Popeye node.go (702).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.text.linear_regex import compile_whole_word_pattern
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import (
    format_at_time,
    format_since_time,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_event_timeline_entry,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Event
from interlock.tools.analysis.diagnose.model import (
    Brief,
    Finding,
    Statement,
    build_get_object_call,
    build_list_events_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MAX_EVENT_AGE = timedelta(hours=6)
_RUNTIME_DOWN_PATTERN = compile_whole_word_pattern(
    r"container runtime is down|container runtime status check"
)
_NOT_READY_PATTERN = compile_whole_word_pattern(
    r"NodeNotReady|status is now: ?NodeNotReady|Kubelet stopped posting|NodeLost"
)


def find_not_ready_nodes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for nodes that are not Ready now or were not Ready recently."""
    for node in context.list_objects("nodes"):
        ready_condition = node.get_condition("Ready")
        ref = ObjectRef("Node", "", node.name)
        if ready_condition.get_text("status") in ("False", "Unknown"):
            yield _build_not_ready_node_finding(context, ref, node)
        elif ready_condition.get_text("status") == "True" and (
            event := _find_recent_not_ready_event(context, ref)
        ):
            yield _build_recovered_node_finding(ref, node, event)
    yield from _infer_not_ready_nodes_from_events(context)


def _build_not_ready_node_finding(context: DiagnosisContext, ref: ObjectRef, node: KubeObject) -> Finding:
    ready_condition = node.get_condition("Ready")
    changed_at = ready_condition.get_time("lastTransitionTime")
    started_at = changed_at or next(
        (event.first_seen for event in _list_not_ready_events(context, ref)), None
    )
    text = f"{ref} is NotReady: condition Ready is {ready_condition.get_text('status')}"
    if ready_condition.get_text("reason"):
        text += f", reason {ready_condition.get_text('reason')}"
    details = []
    if message := ready_condition.get_text("message"):
        details.append(Statement.from_quoted_message(ref, f'"{message}"', (build_get_object_call(ref),)))
    if changed_at:
        details.append(
            Statement(
                f"Condition Ready of {ref} changed{format_at_time(changed_at)}", (build_get_object_call(ref),)
            )
        )
    return Finding("node_not_ready", "infrastructure", ref, ref, Statement(text, (build_get_object_call(ref),)), since=started_at,
                   details=tuple(details), facts={"node": ref.name, "why": ready_condition.get_text("message")}, moments=build_condition_timeline_entry(ref, ready_condition))  # fmt: skip


def _build_recovered_node_finding(ref: ObjectRef, node: KubeObject, event: Event) -> Finding:
    changed_at = node.get_condition("Ready").get_time("lastTransitionTime")
    text = f"{ref} has recovered and is Ready{format_since_time(changed_at)}"
    event_statement = Statement(
        f"{ref} has an event NodeNotReady{format_at_time(event.last_seen)}",
        (build_list_events_call(event.subject),),
    )
    return Finding("node_not_ready", "infrastructure", ref, ref, Statement(text), "recovered", since=event.first_seen,
                   until=changed_at or event.last_seen, details=(event_statement,), facts={"node": ref.name},
                   moments=(*build_first_event_timeline_entry([event]), *build_condition_timeline_entry(ref, node.get_condition("Ready"))))  # fmt: skip


def _find_recent_not_ready_event(context: DiagnosisContext, node_ref: ObjectRef) -> Event | None:
    events = reversed(_list_not_ready_events(context, node_ref))
    return next((event for event in events if context.is_event_recent(event, _MAX_EVENT_AGE)), None)


def _list_not_ready_events(context: DiagnosisContext, node_ref: ObjectRef) -> list[Event]:
    events = context.list_node_events(node_ref.name)
    return [event for event in events if _NOT_READY_PATTERN.search(f"{event.reason} {event.message}")]


def _infer_not_ready_nodes_from_events(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for NotReady nodes from events and pods, if the nodes themselves were not recorded."""
    if context.can_read_kind("nodes"):
        return
    event_by_node: dict[str, Event] = {}
    for event in context.events:
        if _NOT_READY_PATTERN.search(f"{event.reason} {event.message}") and context.is_event_recent(event):
            pod = context.pod_by_ref.get(event.subject)
            if event.subject.kind == "Node" and event.subject.name:
                event_by_node[event.subject.name] = event
            elif pod and pod.node:
                event_by_node[pod.node] = event
    for node_name, event in event_by_node.items():
        ref = ObjectRef("Node", "", node_name)
        has_unready_pods = any(pod.node == node_name and not pod.ready for pod in context.pods)
        text = f"{ref} is said to be NotReady: {event.reason}"
        event_quote = Statement.from_quoted_message(
            event.subject, quote_excerpt(event.message), (build_list_events_call(event.subject),)
        )
        yield Finding("node_not_ready", "infrastructure", ref, ref, Statement(text, (build_list_events_call(event.subject),)),
                      "active" if has_unready_pods else "recovered", since=event.first_seen, facts={"node": node_name}, is_certain=False, details=(event_quote,),
                      moments=build_first_event_timeline_entry([event]))  # fmt: skip


def build_node_not_ready_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a node that is not Ready."""
    condition_message = finding.facts.get("why", "").strip("[].")
    next_step = (
        "restart the container runtime on it"
        if _RUNTIME_DOWN_PATTERN.search(condition_message)
        else "check the machine and its kubelet"
    )
    return Brief(
        f"is NotReady ({truncate_words_with_ellipsis(condition_message, 90)})"
        if condition_message
        else "is NotReady",
        next_step,
    )


CHECK = Check(
    find_not_ready_nodes,
    build_node_not_ready_brief,
    symptom=Symptom.NODE_DOWN,
    remedy=RemedyKind.REPAIR_NODE,
)
