"""Adds the strongest differences to a reply that found no cause. They are shown as observations only."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.builtin.model import ParsedQuestion, Reply, Section, Statement
from interlock.agent.builtin.situation import Situation
from interlock.agent.context.comparison import SubjectComparison
from interlock.agent.context.names import CONTROLLER_KINDS
from interlock.agent.context.reader import Reader
from interlock.agent.context.suspects import parse_symptom_start_time
from interlock.core.text.wording import truncate_words_with_ellipsis

_MAX_STATEMENTS, _MAX_STATEMENT_LENGTH = 2, 220


def add_observed_differences(
    reply: Reply, question: ParsedQuestion, situation: Situation, reader: Reader
) -> Reply:
    """Put the significant differences after "I cannot tell", if the user reports a symptom that no check explains."""
    subject = situation.subject.ref if situation.subject else None
    namespace = subject.namespace if subject else situation.namespace
    if reply.verdict != "unknown" or not question.reports_symptom or not namespace:
        return reply
    name = subject.name if subject and subject.kind in CONTROLLER_KINDS else ""
    comparison = SubjectComparison(
        reader, namespace, name, parse_symptom_start_time(question.text, reader.now)
    )
    differences = comparison.list_significant_differences()
    if not differences:
        return reply
    statements = (
        Statement(
            f"Observed, not a cause: {truncate_words_with_ellipsis(fact.text, _MAX_STATEMENT_LENGTH)}.",
            (fact,),
        )
        for fact in differences[:_MAX_STATEMENTS]
    )
    sections = (
        Section("What differs", tuple(differences)),
        Section("What happened nearby", tuple(comparison.iter_activity_facts())),
    )
    return replace(
        reply,
        statements=(*reply.statements[:1], *statements, *reply.statements[1:]),
        sections=(*sections, *reply.sections),
    )
