"""Answers follow-ups from the conversation's incident: a difference in behaviour, or a diagnosed problem."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.answers.parts import Sentences
from interlock.agent.builtin import wording
from interlock.agent.builtin.intents import knowledge, remedy, safety, value
from interlock.agent.builtin.model import (
    ParsedQuestion,
    PreviousAnswer,
    Reply,
    Statement,
    build_cannot_tell_reply,
    build_needs_model_reply,
)
from interlock.agent.builtin.observations import advise_rollback, lead_with_comparison
from interlock.agent.builtin.situation import Sources
from interlock.agent.context.calls import Fact
from interlock.agent.context.incident import Incident, read_incident
from interlock.agent.context.suspect_change import read_suspect_sources
from interlock.agent.question.follow_ups import classify_follow_up
from interlock.agent.question.frames import is_draft_request
from interlock.core.text.wording import format_name_list, truncate_words_with_ellipsis

_FIXED_TEXTS = {
    "thanks": "You are welcome.",
    "approve": "I cannot approve. A person does, on the change's page or with `interlock approve`; `interlock proposals` lists what waits.",
}
_SELF_CONTAINED_LABELS = ("runbook", "code", "exact", "usage", "events", "monitors", "lastrun", "act")
_OBJECT_LABELS = (*_SELF_CONTAINED_LABELS, "logs", "owner", "setting", "version", "count", "safe")


def answer_follow_up(
    question: ParsedQuestion, previous: PreviousAnswer | None, sources: Sources
) -> Reply | None:
    """Return None if the conversation has no incident, or if the question's own intent answers it."""
    if previous is None or not sources.has_cluster:
        return None
    incident = read_incident(previous.subjects, previous.comparison, sources.reader)
    kind = classify_follow_up(question.tokens, incident.text if incident else "")
    if kind in _FIXED_TEXTS and not (question.subjects and not question.is_follow_up):
        return Reply((Statement(_FIXED_TEXTS[kind]),), subjects=previous.subjects)
    if incident is None or kind == "other" or (not kind and is_draft_request(question.text)):
        return None
    named_refs = () if question.is_follow_up else question.subjects
    if kind == "callers":
        return _quote_facts("From the service map", incident.list_call_facts(named_refs))
    if incident.is_left_by(named_refs, question.namespace) or question.ambiguous_subjects:
        return None
    if kind == "runbook":
        reply: Reply | None = knowledge.answer_with_whole_runbook(
            sources.reader, incident.find_runbook_query()
        )
    elif incident.comparison is None:
        reply = _answer_about_problem(kind, incident)
    elif question.lookback_minutes or (kind in ("logs", "owner", "") and _has_own_intent(question, kind)):
        reply = None
    else:
        reply = _answer_about_difference(kind, question, incident, sources)
    return reply and replace(reply, subjects=incident.subjects)


def _has_own_intent(question: ParsedQuestion, kind: str) -> bool:
    if question.subjects and not question.is_follow_up:
        return question.label in _OBJECT_LABELS
    is_new_report = question.reports_symptom and not question.is_follow_up
    return not kind and (question.label in _SELF_CONTAINED_LABELS or is_new_report)


def _answer_about_problem(kind: str, incident: Incident) -> Reply | None:
    problem = incident.diagnosis.ongoing_problems[0]
    if kind == "sure":
        cause = wording.describe_problem_cause(problem) or wording.UNKNOWN_CAUSE
        reply = _quote_facts("Evidence", (*problem.facts, *cause.facts))
        return replace(reply, statements=(wording.describe_problem(problem), cause))
    if kind == "alternatives":
        return _quote_facts("Ruled out", incident.ruled_out_facts)
    return build_needs_model_reply() if kind == "open" else None


def _answer_about_difference(
    kind: str, question: ParsedQuestion, incident: Incident, sources: Sources
) -> Reply:
    comparison = incident.comparison
    assert comparison
    finding = lead_with_comparison(Reply((), subjects=incident.subjects), comparison)
    symptom, *suspicion = finding.statements
    suspect = comparison.find_suspect()
    differences = tuple(comparison.list_significant_differences())
    activities = tuple(comparison.iter_activity_facts())
    names = format_name_list(comparison.list_differing_workload_names(), 6)
    impact = Statement(f"The behaviour of {names} changed.", differences)
    other_facts = (*activities[bool(suspect) :], *incident.ruled_out_facts)
    replies_by_kind = {
        "count": _quote_facts("Counted in the logs that were read", differences[:1]),
        "affected": _quote_facts("What differs", differences, impact, symptom),
        "logs": _quote_facts("From the logs", comparison.list_example_facts() or differences),
        "changed": _quote_facts("What happened nearby", activities, suspicion[0]),
        "sure": _quote_facts("Evidence", (*differences[:1], *activities[:1]), *suspicion[:2], symptom),
        "alternatives": _quote_facts("Less likely, or ruled out", other_facts),
        "over": Reply((Statement("It is not over."), symptom, suspicion[0])),
        **dict.fromkeys(("since", "cause"), finding),
        **dict.fromkeys(("open", ""), build_needs_model_reply()),
    }
    if kind in replies_by_kind:
        return replies_by_kind[kind]
    if suspect is None:
        return Reply((suspicion[0], symptom))
    question = replace(question, subjects=(suspect.subject,), namespace=suspect.subject.namespace)
    if kind == "owner":
        return value.answer_value_question(replace(question, label="owner"), sources)
    if kind in ("commit", "who"):
        commit = read_suspect_sources(suspect, comparison).commit
        text = f"Commit {commit.sentence}" if commit else "I found no commit for that change."
        lead = Statement(text, commit.facts if commit else ())
        return _quote_facts("The change", (*lead.facts, *activities[:1]), lead, suspicion[0])
    if not finding.suggested_actions:
        return build_needs_model_reply()
    return _answer_about_rollback(kind, question, finding, sources)


def _answer_about_rollback(kind: str, question: ParsedQuestion, finding: Reply, sources: Sources) -> Reply:
    target = finding.suggested_actions[0].target
    # An offer is measured by the symptom only if the brief names it.
    findings = finding.statements[1::-1]
    if kind == "fix":
        return replace(finding, statements=(advise_rollback(finding), *finding.statements))
    if kind == "rollback":
        command = replace(question, label="act", tokens=("rollback", *question.tokens))
        reply = remedy.offer_requested_action(command, sources) or remedy.build_change_refusal_reply(
            "roll back", None, can_request="request_change" in sources.tools
        )
        return replace(finding, statements=(reply.statements[0], *findings), commands=reply.commands)
    reply = safety.answer_safety_question(replace(question, tokens=("roll", "back")), sources)
    text = (
        f"Rolling back {target.name} may help; I have not checked that the old version still fits its data."
    )
    cautions = [statement for statement in reply.statements if statement.role in ("quote", "aside")]
    statements = (Statement(text), *cautions, *findings)
    return reply if reply.verdict else replace(finding, statements=statements)


def _quote_facts(title: str, facts: tuple[Fact, ...], *leads: Statement) -> Reply:
    """List the facts below the leading statements. Without any of those, the first fact leads."""
    if not facts:
        return Reply(leads) if leads else build_cannot_tell_reply("nothing that I read shows that")
    evidence = tuple(dict.fromkeys(display_id for fact in facts for display_id in fact.evidence))
    first, *others = leads or (Statement(f"{title}: {truncate_words_with_ellipsis(facts[0].text, 300)}."),)
    part = Sentences(title=title, sentences=tuple(fact.text for fact in facts), evidence=evidence)
    return Reply((replace(first, facts=(*first.facts, *facts)), *others), parts=(part,))
