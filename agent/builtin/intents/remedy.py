"""Answers what to do about a problem, and replies to requests for a change.

The advice is the next step from the diagnosis, together with the runbook.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.answers.offers import describe_change_request
from interlock.agent.builtin import wording
from interlock.agent.builtin.intents import knowledge
from interlock.agent.builtin.intents.cause import (
    build_diagnosis_reply,
    build_diagnosis_sections,
    find_investigation_leads,
)
from interlock.agent.builtin.intents.commands import COMMAND_VERBS, parse_action_command
from interlock.agent.builtin.intents.safety import find_mentioned_action
from interlock.agent.builtin.language.vocabulary import PRONOUNS
from interlock.agent.builtin.model import (
    ParsedQuestion,
    Reply,
    Statement,
    build_cannot_tell_reply,
    drop_none_statements,
)
from interlock.agent.builtin.observations import add_observed_differences
from interlock.agent.builtin.situation import (
    Situation,
    Sources,
    diagnose_question_subject,
    find_target_object,
)
from interlock.agent.context.names import CONTROLLER_KINDS
from interlock.agent.context.objects import CitedObject

_CATALOGUE_NAME_BY_ACTION = {
    "roll back": "rollout-undo",
    "restart": "rollout-restart",
    "delete": "delete-pod",
    "drain": "drain",
    "scale": "scale",
    "rerun": "cronjob-run",
}


def answer_remedy_question(question: ParsedQuestion, sources: Sources) -> Reply:
    """Answer what to do about a problem, whether an edit needs a restart, or a request for a change."""
    reader = sources.reader
    if question.label == "reload":
        target = find_target_object(question, sources, CONTROLLER_KINDS)
        return (
            explain_when_settings_reload(reader.get_object(target))
            if target
            else build_cannot_tell_reply("the question names no workload")
        )
    if question.label == "act":
        mentioned_refs = question.subjects or question.partial_matches
        status_reply = (
            build_diagnosis_reply(diagnose_question_subject(question, sources), question)
            if mentioned_refs
            else None
        )
        return build_change_refusal_reply(
            find_mentioned_action(question), status_reply, can_request="request_change" in sources.tools
        )
    situation = _find_situation_to_fix(question, sources)
    if not situation.problems:
        runbook_reply = knowledge.answer_from_runbooks(question, reader) if question.topic_words else None
        return (
            runbook_reply
            if runbook_reply and not runbook_reply.verdict
            else build_diagnosis_reply(
                situation, question, find_investigation_leads(question, situation, reader)
            )
        )
    steps_section = knowledge.fetch_runbook_section(reader, situation.diagnosis.runbook_query)
    reply = replace(
        build_next_step_reply(situation),
        sections=(*build_diagnosis_sections(situation.diagnosis), steps_section),
    )
    return add_observed_differences(reply, question, situation, reader)


def _find_situation_to_fix(question: ParsedQuestion, sources: Sources) -> Situation:
    """Return the subject's situation, or the cluster's if the question only inherits a subject without problems."""
    situation = diagnose_question_subject(question, sources)
    points_at_subject = question.topic_words or question.contains_any_phrase(*PRONOUNS)
    if situation.problems or points_at_subject or not question.is_follow_up:
        return situation
    diagnosis = sources.reader.diagnose()
    problems = diagnosis.ongoing_problems
    return Situation(situation.now, diagnosis, problems) if problems else situation


def build_next_step_reply(situation: Situation) -> Reply:
    """Build a reply that gives the next step first, and then the problem that the step fixes.

    Reply "I cannot tell" if the first problem has no remedy.
    """
    first_problem = situation.problems[0]
    step = wording.describe_next_step(first_problem)
    if step is None:
        return build_cannot_tell_reply(
            "no check knows a remedy for this",
            wording.describe_problem(first_problem),
            subjects=situation.follow_up_subjects,
        )
    statements = drop_none_statements(
        step, wording.describe_problem(first_problem), wording.describe_problem_cause(first_problem)
    )
    return replace(build_diagnosis_reply(situation), statements=statements)


def offer_requested_action(question: ParsedQuestion, sources: Sources) -> Reply | None:
    """Build a reply that offers the action that the user asked for, without running it.

    The reply says how the command was understood, then gives the status of its subject. Return None if the
    message is not a command that can be offered.
    """
    is_command = question.label == "act" or not COMMAND_VERBS.isdisjoint(question.tokens[:1])
    command = (
        parse_action_command(question, sources.reader)
        if is_command and "request_change" in sources.tools
        else None
    )
    if command is None:
        return None
    status_reply = build_diagnosis_reply(diagnose_question_subject(question, sources), question)
    namespace_suffix = f" in {command.target.namespace}" if command.target.namespace else ""
    action_text = describe_change_request(command.action, command.arguments)
    text = (
        f"I changed nothing: people decide on changes. The request{namespace_suffix} would be: {action_text}."
    )
    usable_status = status_reply if not status_reply.verdict else Reply(())
    return Reply(
        (Statement(text), *usable_status.statements), subjects=usable_status.subjects, commands=(command,)
    )


def build_change_refusal_reply(action: str, status_reply: Reply | None, *, can_request: bool) -> Reply:
    """Build a reply that says that nothing was changed and how to request the change.

    The status of the subject follows.
    """
    command = f"`interlock request {_CATALOGUE_NAME_BY_ACTION.get(action, 'ACTION')}`"
    text = (
        f"I changed nothing: people decide on changes. Ask for it with {command}; `interlock manual reference/actions` lists the actions."
        if can_request
        else f"I changed nothing and cannot: I only read. Where approvals are on, {command} asks people for it."
    )
    usable_status = status_reply if status_reply and not status_reply.verdict else Reply(())
    return Reply((Statement(text), *usable_status.statements), subjects=usable_status.subjects)


def explain_when_settings_reload(workload: CitedObject) -> Reply:
    """Build a reply that says when a workload picks up changes to its settings."""
    name, subject_refs = workload.ref.name, (workload.ref,)
    if workload.ref.kind == "CronJob":
        return Reply(
            (Statement(f"Each run of {name} reads its settings anew.", workload.existence_facts),),
            subjects=subject_refs,
        )
    env_variables = (
        env_variable for container in workload.containers for env_variable in container.get_children("env")
    )
    if any(container.get_children("envFrom") for container in workload.containers) or any(
        env_variable.get_child("valueFrom") for env_variable in env_variables
    ):
        text = f"{name} takes its settings as environment variables, so its pods see a change only after a restart."
        return Reply((Statement(text, workload.existence_facts),), subjects=subject_refs)
    if workload.config_references:
        return build_cannot_tell_reply(
            f"{name} mounts its settings as files, and only its program decides when it reads them",
            subjects=subject_refs,
        )
    return Reply(
        (
            Statement(
                f"{name} has its settings in its own template: a change replaces its pods.",
                workload.existence_facts,
            ),
        ),
        subjects=subject_refs,
    )
