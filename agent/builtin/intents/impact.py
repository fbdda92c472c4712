"""Who is affected by a problem, as far as the diagnosis shows it."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.builtin import wording
from interlock.agent.builtin.intents import status
from interlock.agent.builtin.intents.cause import explain
from interlock.agent.builtin.model import ParsedQuestion, Reply, Statement, present
from interlock.agent.builtin.situation import Situation, Sources, read_situation


def answer(question: ParsedQuestion, sources: Sources) -> Reply:
    """Answer who is affected; of a healthy subject, how it is."""
    situation = read_situation(question, sources)
    return impact(situation) if situation.problems else status.answer(question, sources)


def impact(situation: Situation) -> Reply:
    """Say what fails, and which other workloads fail with it. What users notice is not in a cluster."""
    first = situation.problems[0]
    others = wording.impact(first) or Statement("I see no other workload fail because of it.")
    statements = present(wording.condition(first, situation.now), others, wording.own_words(first))
    return replace(explain(situation), statements=statements)
