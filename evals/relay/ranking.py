"""The blind ranking: a reader gets the answers to one question as they are rendered, shuffled and without program names."""

from __future__ import annotations

import random
import re
from collections.abc import Mapping
from dataclasses import dataclass

import click
from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.surfaces.answers import CORRECTION_HINT
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.cli.terminal_text import get_text_width
from interlock.surfaces.terminal_markdown import render_terminal_markdown

SYSTEM = """\
You are an experienced on-call engineer. You get a colleague's question, what was really the case, and the answers of \
several assistants. Marks such as [E3] are links to evidence. Judge only what the answers say.

Reply with one line for each answer: its letter, then `right` (it names the true cause, or rightly says that nothing is \
wrong), `partly` or `wrong`. Then a line `ranking:` with the letters, first the answer that you would most like to get in the \
incident channel at three in the morning; no ties. Then a line `why:` with two sentences.

If you are given a deciding fact, add a line `observed:` before `why:`, with the letters of the answers that state this \
fact as something that was seen, in any words and with the numbers of their own moment, or `none`. A guess, a likely \
cause or advice to check it does not count.
"""
CODE_SYSTEM = """\
You are an experienced platform engineer. You get a colleague's question about the team's repositories, what is really the \
case, and the answers of several assistants. Marks such as [E3] are links to evidence. Judge only what the answers say.

Reply with one line for each answer: its letter, then `right`, `partly` or `wrong`. Then a line `ranking:` with the letters, \
first the answer that you would most like to get in the chat. If you have no real preference, write `ranking: A = B`. Then a line `why:` with two sentences.
"""
_GRADE = re.compile(r"^\W*([A-C])\W+(right|partly|wrong)\b", re.MULTILINE)
_RANKING = re.compile(r"^\W*ranking\W(.*)", re.MULTILINE | re.IGNORECASE)


@dataclass(frozen=True)
class Ranking:
    """The arms from best to worst, the grade of each, and the reader's reason.

    `observers` are the arms that state the deciding fact as observed; None if the reader did not say.
    """

    order: tuple[str, ...]
    grades: Mapping[str, str]
    reason: str
    observers: frozenset[str] | None = None
    is_tie: bool = False
    sendable: frozenset[str] | None = None
    unwarned: frozenset[str] | None = None

    def get_rank(self, arm: str) -> int:
        """Return 1 for the best answer, and for all answers of a tie."""
        return 1 if self.is_tie else self.order.index(arm) + 1


def render_answer(markdown: str) -> str:
    """Return Markdown as a terminal shows it. Every arm gets the same renderer."""
    return "\n".join(render_terminal_markdown(markdown, width=get_text_width()))


def render_own_answer(answer: Mapping[str, JsonValue]) -> str:
    """Return what `interlock ask` shows in a terminal, with Slack's buttons and without the program's name."""
    parsed_answer = Answer.model_validate(answer)
    rows = lay_out_answer(parsed_answer, full=False, shows_author=False)
    rows += [f"[Button: {offer.label}]" for offer in parsed_answer.offers]
    return click.unstyle("\n".join([*rows, CORRECTION_HINT] if parsed_answer.outdated_runbook else rows))


def build_prompt(question: str, truth: str, answers: Mapping[str, str], deciding_fact: str = "") -> str:
    """Return the prompt for the answers of one case, which are rendered and given by arm."""
    shown = (
        f"--- ANSWER {letter} ---\n{answers[arm]}"
        for letter, arm in _assign_letters(question, answers).items()
    )
    case = [f"Question: {question}", f"What was really the case: {truth}"]
    if deciding_fact:
        case.append(f"The deciding fact: {deciding_fact}")
    return "\n\n".join([*case, *shown])


def parse_ranking(question: str, answers: Mapping[str, str], reply: str) -> Ranking | None:
    """Return a reader's ranking; None where the reply leaves out a letter."""
    arms = _assign_letters(question, answers)
    line = _RANKING.search(reply)
    letters = re.findall(r"\b[A-C]\b", line[1]) if line else []
    grades = dict(_GRADE.findall(reply))
    if sorted(letters) != sorted(arms) or grades.keys() != arms.keys():
        return None
    reason = " ".join(reply.partition("why:")[2].split())
    legend = ", ".join(f"{letter}={arm}" for letter, arm in arms.items())
    return Ranking(
        tuple(arms[letter] for letter in letters),
        {arms[letter]: grade for letter, grade in grades.items()},
        f"{reason} ({legend})",
        _read_listed_arms("observed", reply, arms),
        is_tie=bool(line and "=" in line[1] and len(arms) == 2),
        sendable=_read_listed_arms("send", reply, arms),
        unwarned=_read_listed_arms("unwarned", reply, arms),
    )


def _read_listed_arms(label: str, reply: str, arms: Mapping[str, str]) -> frozenset[str] | None:
    line = re.search(rf"^\W*{label}\W(.*)", reply, re.MULTILINE | re.IGNORECASE)
    if line is None:
        return None
    return frozenset(arms[letter] for letter in re.findall(r"\b[A-C]\b", line[1]) if letter in arms)


def _assign_letters(question: str, answers: Mapping[str, str]) -> dict[str, str]:
    arms = sorted(answers)
    random.Random(question).shuffle(arms)
    return dict(zip("ABC", arms, strict=False))
