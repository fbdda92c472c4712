"""Builds the figures that several scenarios share."""

from __future__ import annotations

import operator
from collections.abc import Iterator, Sequence

import click

from evals.bench.outage.chat import SlackQuestion
from evals.bench.outage.model import PacedModel
from evals.bench.report import Figure

MEMORY_TARGET = "< 800"
_COMPARISONS = {"<": operator.lt, "<=": operator.le, "=": operator.eq, ">=": operator.ge}


def build_figure(name: str, value: float, unit: str = "", target: str = "", peer: str = "") -> Figure:
    """`target` is empty, or a comparison such as `<= 3`."""
    sign, _, limit = target.partition(" ")
    holds = not target or _COMPARISONS[sign](value, float(limit))
    return Figure(name, value, unit, target, peer=peer, holds=holds)


def judge_answers(questions: Sequence[SlackQuestion], model: PacedModel) -> Iterator[Figure]:
    """Each question needs one answer of the model, and each diagnosis must have shown the cause."""
    unanswered_questions = [question for question in questions if not question.count_answers()]
    for question in unanswered_questions[:5]:
        last_texts = [post.text[:200] for post in question.posts[-1:]]
        click.echo(f"no answer to {question.script.kind} question {question.tag}; last post: {last_texts}")
    yield build_figure(
        "answered", len(questions) - len(unanswered_questions), "questions", f"= {len(questions)}"
    )
    doubled_count = sum(question.count_answers() > 1 for question in questions)
    yield build_figure("answered twice", doubled_count, "questions", "= 0")
    if controls := [model.has_seen_cause(question.tag) for question in questions if question.script.cause]:
        yield build_figure("diagnoses with the cause", sum(controls), "questions", f"= {len(controls)}")
