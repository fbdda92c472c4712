"""Answers list and count questions: how many pods a workload has, where the pods run, and whether the nodes
are ready.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.answers.parts import Table
from interlock.agent.builtin import wording
from interlock.agent.builtin.exact.answer import answer_exact_question
from interlock.agent.builtin.exact.plans import Plan
from interlock.agent.builtin.intents import value
from interlock.agent.builtin.language.vocabulary import (
    HEALTHY_WORDS,
    OUTAGE_WORDS,
    PROBLEM_WORDS,
    SERVING_WORDS,
)
from interlock.agent.builtin.model import ParsedQuestion, Reply, Statement, build_cannot_tell_reply
from interlock.agent.builtin.situation import Sources, find_target_object
from interlock.agent.context.names import WORKLOAD_KINDS
from interlock.agent.context.objects import CitedObject, Pod
from interlock.agent.context.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.tool import ToolCall

_MAX_ROWS = 60
_NODE_FAILURE_WORDS = PROBLEM_WORDS | OUTAGE_WORDS | {"lose", "lost", "die", "died", "gone", "missing"}


def answer_pod_inventory_question(question: ParsedQuestion, sources: Sources) -> Reply:
    """Answer a list or count question from the pods of its subject.

    A count of something other than pods is answered as a question about a value. If the question is not fully
    understood, say so instead of guessing.
    """
    reader = sources.reader
    mentioned_refs = question.subjects or question.partial_matches or question.ambiguous_subjects
    target = find_target_object(question, sources, (*WORKLOAD_KINDS, "Node")) if mentioned_refs else None
    asks_about_pods = question.label == "where" or question.contains_any_phrase(
        "pod", "pods", "replicas", "instances", "restart", "restarts", "restarted", "on it"
    )
    if target is None or not asks_about_pods:
        if question.topic_words and question.label == "count":
            return value.answer_value_question(replace(question, label="amount"), sources)
        return build_cannot_tell_reply(
            "I do not understand which objects are meant. Ask, for example: which pods are not ready?"
        )
    target_object = reader.get_object(target)
    pod_listing = reader.list_objects("pods", target.namespace) if not target_object.display else None
    if pod_listing and pod_listing.error:
        return build_cannot_tell_reply(pod_listing.refusal or pod_listing.error)
    return build_pod_summary_reply(question, target_object, reader.list_pods(target))


def build_pod_summary_reply(
    question: ParsedQuestion, subject_object: CitedObject, pods: Sequence[Pod]
) -> Reply:
    """Build a reply that says where an object's pods run, how often they restarted, or how many there are."""
    name = subject_object.ref.name
    facts = (*(pod.fact for pod in pods[:12]), *subject_object.readiness_facts)
    if not pods:
        return Reply(
            (wording.describe_paused_state(subject_object) or Statement(f"I found no pod of {name}."),),
            subjects=(subject_object.ref,),
        )
    if question.contains_any_phrase("restart", "restarts", "restarted"):
        derived_counts = [sum(pod.restarts for pod in pods)]
        text = (
            f"The pods of {name} restarted {format_count(derived_counts[0], 'time')} since they were created."
        )
    elif subject_object.ref.kind == "Node":
        derived_counts = [len(pods)]
        text = f"On {name}: {format_name_list([pod.name for pod in pods], 8)}."
    elif question.label == "where":
        pod_count_by_node = Counter(pod.node or "no node" for pod in pods)
        derived_counts = list(pod_count_by_node.values())
        text = f"{name} runs on {format_name_list([node + (f' ({count} pods)' if count > 1 else '') for node, count in pod_count_by_node.items()], 5)}."
    else:
        derived_counts = [len(pods), sum(pod.ready for pod in pods)]
        text = f"{name} has {format_count(derived_counts[0], 'pod')}, {derived_counts[1]} ready."
    rows = tuple((pod.name, pod.status, str(pod.restarts), pod.node) for pod in pods[:_MAX_ROWS])
    table = Table(
        columns=("name", "status", "restarts", "node"),
        rows=rows,
        omitted=len(pods) - len(rows),
        evidence=pods[0].fact.evidence,
    )
    return Reply(
        (Statement(text, facts, derived_values=tuple(derived_counts)),),
        parts=(table,) if len(pods) > 1 else (),
        subjects=(subject_object.ref,),
    )


def answer_node_readiness_question(question: ParsedQuestion, reader: Reader) -> Reply | None:
    """Answer whether all nodes are ready or any node is down. Return None for any other question."""
    question_words = set(question.yes_no_words)
    asks_if_failed, asks_if_healthy = (
        bool(question_words & _NODE_FAILURE_WORDS),
        bool(question_words & (HEALTHY_WORDS | SERVING_WORDS | {"ready"})),
    )
    if (
        not question_words & {"node", "nodes"}
        or asks_if_failed == asks_if_healthy
        or question.label in ("same", "cause", "affected", "safe")
        or question.topic_words
        or (question.subjects and not question.is_follow_up)
    ):
        return None
    call = ToolCall.from_arguments(
        "kubernetes_query", kind="nodes", where=[{"attribute": "ready", "operator": "is", "value": False}]
    )
    reply, query_data = (
        answer_exact_question(reader.calls, Plan(call)),
        reader.calls.run_cached_call(call).data,
    )
    if reply is None or reply.verdict:
        return reply
    unready_nodes = tuple(
        ObjectRef("Node", "", row.get_text("name")) for row in query_data.get_children("rows")
    )
    return replace(
        reply,
        verdict=question.choose_yes_no_verdict(bool(unready_nodes) == asks_if_failed),
        subjects=unready_nodes,
    )
