"""Answers status questions: whether an object is healthy, failing or recovered, whether it restarted, and
which other problems exist.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.agent.builtin import wording
from interlock.agent.builtin.intents.cause import (
    build_diagnosis_reply,
    describe_healthy_subject,
    describe_healthy_workload_log_errors,
)
from interlock.agent.builtin.language.vocabulary import (
    HEALTHY_WORDS,
    OUTAGE_WORDS,
    PROBLEM_WORDS,
    SERVING_WORDS,
    SYMPTOMS_BY_WORD,
)
from interlock.agent.builtin.model import ParsedQuestion, Reply, Statement, Verdict, drop_none_statements
from interlock.agent.builtin.observations import add_observed_differences
from interlock.agent.builtin.situation import Situation, Sources, diagnose_question_subject
from interlock.agent.context.calls import Fact
from interlock.agent.context.objects import CitedObject
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_count, format_time_with_age

_MAX_PODS = 6
_RESTART_WORDS = ("restart", "restarts", "restarted", "restarting")


def answer_status_question(question: ParsedQuestion, sources: Sources) -> Reply:
    """Answer a question about the status of an object, a namespace or the cluster."""
    reader = sources.reader
    if question.label == "others":
        diagnosis = reader.diagnose(namespace=question.namespace if not question.is_follow_up else "")
        discussed_objects = (*question.subjects, *question.previous_subjects)
        other_problems = tuple(
            cited_problem
            for cited_problem in diagnosis.ongoing_problems
            if not any(map(cited_problem.involves_object, discussed_objects))
        )
        if not other_problems and diagnosis.ongoing_problems:
            return Reply(
                (Statement("The diagnosis finds no other problem.", diagnosis.ongoing_problems[0].facts[:1]),)
            )
        return build_diagnosis_reply(Situation(reader.now, diagnosis, other_problems))
    situation = diagnose_question_subject(question, sources)
    cited_object = situation.subject
    if (
        cited_object
        and not situation.problems
        and (question.label == "crashed" or question.contains_any_phrase(*_RESTART_WORDS))
    ):
        pods = sorted(reader.list_pods(cited_object.ref), key=lambda pod: -pod.restarts)[:_MAX_PODS]
        restarted_pods = [
            reader.get_object(ObjectRef("Pod", pod.namespace, pod.name)) for pod in pods if pod.restarts
        ]
        if pods:
            health = describe_healthy_subject(
                cited_object, situation, user_reports_problem=question.reports_symptom
            )
            pod_facts = tuple(pod.fact for pod in pods)
            reply = describe_last_restart(question, cited_object, restarted_pods, pod_facts, reader.now)
            return replace(reply, statements=(*reply.statements, *health))
    note = (
        wording.quote_object_note(cited_object)
        if cited_object and question.label in ("urgent", "message") and not cited_object.is_paused
        else None
    )
    reply = build_diagnosis_reply(
        situation,
        question,
        drop_none_statements(*describe_healthy_workload_log_errors(question, situation, reader), note),
    )
    reply = add_observed_differences(reply, question, situation, reader)
    return reply if reply.verdict else replace(reply, verdict=decide_yes_no_verdict(question, situation))


def decide_yes_no_verdict(question: ParsedQuestion, situation: Situation) -> Verdict | None:
    """Return "yes" or "no" if the wording of the question and the facts leave no doubt.

    Return None otherwise.
    """
    words, cited_object = set(question.yes_no_words), situation.subject
    unexplained_words = [
        word
        for word in question.topic_words
        if word in words and not (cited_object and word in cited_object.ref.name)
    ]
    if (
        not situation.is_subject_explicit
        or unexplained_words
        or (situation.diagnosis.caveat and not situation.problems)
        or situation.healthy_objects
        or (cited_object and cited_object.is_paused)
    ):
        return None
    problems = [cited_problem.problem for cited_problem in situation.problems]
    if any(problem.state != "active" for problem in problems) or (
        cited_object and not problems and cited_object.ready != cited_object.desired_replicas
    ):
        return None
    if symptoms := {symptom for word in words for symptom in SYMPTOMS_BY_WORD.get(word, ())}:
        return "yes" if any(problem.symptom in symptoms for problem in problems[:1]) else None
    if words & {"was", "were", "did", "had"} or question.label not in ("state", "over", "affected"):
        return None
    asks_if_unhealthy, asks_if_healthy = (
        bool(words & (PROBLEM_WORDS | OUTAGE_WORDS)),
        bool(words & (HEALTHY_WORDS | SERVING_WORDS)),
    )
    if asks_if_unhealthy == asks_if_healthy:
        return None
    if not problems:
        return question.choose_yes_no_verdict(asks_if_healthy)
    is_down = problems[0].ready == 0 and (cited_object is None or cited_object.ref == problems[0].subject)
    return (
        question.choose_yes_no_verdict(asks_if_unhealthy)
        if is_down or not words & (OUTAGE_WORDS | SERVING_WORDS)
        else None
    )


def describe_last_restart(
    question: ParsedQuestion,
    cited_object: CitedObject,
    restarted_pods: Sequence[CitedObject],
    pod_facts: tuple[Fact, ...],
    now: datetime,
) -> Reply:
    """Build the reply that says when and why a container of a healthy workload last restarted.

    If no restart time is recorded, say only whether any container restarted.
    """
    terminations = [
        (finished_at, pod, container_status)
        for pod in restarted_pods
        for container_status in pod.fields.get_children("status", "containerStatuses")
        if (finished_at := container_status.get_time("lastState", "terminated", "finishedAt"))
    ]
    if not terminations:
        text = (
            "has restarted containers, but not when" if restarted_pods else "shows no restart of a container"
        )
        lead_statement = Statement(
            f"The list of pods of {cited_object.ref.name} {text}.",
            (*pod_facts, *cited_object.readiness_facts),
        )
        return Reply((lead_statement,), subjects=(cited_object.ref,))
    finished_at, pod, container_status = max(terminations, key=lambda termination: termination[0])
    prefix = f"status.containerStatuses[{container_status.get_text('name')}]"
    facts = pod.cite_fields(
        f"{prefix}.restartCount",
        f"{prefix}.lastState.terminated.finishedAt",
        f"{prefix}.lastState.terminated.reason",
    )
    count_text, termination_reason = (
        format_count(container_status.get_int("restartCount") or 0, "time"),
        container_status.get_text("lastState", "terminated", "reason"),
    )
    lead_statement = Statement(
        f"{pod.ref.name} restarted {count_text}, last at {format_time_with_age(finished_at, now)}{f', after {termination_reason}' if termination_reason else ''}.",
        facts,
    )
    is_in_period = (
        question.label == "crashed"
        and question.lookback_minutes
        and now - finished_at <= timedelta(minutes=question.lookback_minutes)
    )
    verdict = question.choose_yes_no_verdict(True) if is_in_period else None
    return Reply((lead_statement,), verdict, subjects=(cited_object.ref,))
