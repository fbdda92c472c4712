"""Defines a report before it is checked: its opening statements, its parts, and the sections of its full form."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from interlock.agent.answers.offers import Command
from interlock.agent.answers.parts import Part
from interlock.agent.investigation.calls import Fact
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.diagnose.sentences import MAX_BRIEF_CHARACTERS, MAX_BRIEF_SENTENCES


@dataclass(frozen=True)
class Statement:
    """A sentence and the facts that it expresses. A statement without facts claims nothing about the cluster.

    `derived_values` holds the numbers, times and names that were computed from the data of the facts.
    """

    text: str
    facts: tuple[Fact, ...] = ()
    derived_values: tuple[int | datetime | str, ...] = ()


@dataclass(frozen=True)
class Section:
    """A group of facts under a short heading, shown when the user asks for details."""

    title: str
    facts: tuple[Fact, ...]
    quoted_markdown: str = ""
    """The passage of a runbook that the facts quote. Its commands may need a warning."""
    quoted_path: str = ""
    is_team_page: bool = False


@dataclass(frozen=True)
class Paragraph:
    """Statements under a heading. They become a part of the answer, and are checked like the brief."""

    title: str
    statements: tuple[Statement, ...]


@dataclass(frozen=True)
class Reply:
    """A report. The first statements that fit form the brief, the short summary at the top of the answer."""

    statements: tuple[Statement, ...]
    parts: tuple[Part | Paragraph, ...] = ()
    sections: tuple[Section, ...] = ()
    subjects: tuple[ObjectRef, ...] = ()
    """The objects that a follow-up question refers to."""
    diagnosis_id: str = ""
    """Display id of the diagnosis whose verdict goes with this reply, or '' if there is none."""
    commands: tuple[Command, ...] = ()
    """The fix that the user typed."""
    suggested_actions: tuple[Command, ...] = ()
    """The actions that would undo the suspect change."""
    shows_charts: bool = True
    has_problems: bool = False
    """Whether the reply names an ongoing problem of its subject. Only then are the fixes of a diagnosis offered."""


def drop_none_statements(*statements: Statement | None) -> tuple[Statement, ...]:
    return tuple(filter(None, statements))


def select_brief(reply: Reply) -> tuple[Statement, ...]:
    """Return the first statements that fit. The first is cut if necessary, and a later one is left out whole."""
    brief: list[Statement] = []
    remaining_characters = MAX_BRIEF_CHARACTERS
    for statement in dict.fromkeys(reply.statements):
        text = statement.text if brief else shorten_with_ellipsis(statement.text, MAX_BRIEF_CHARACTERS)
        if len(brief) < MAX_BRIEF_SENTENCES and len(text) <= remaining_characters:
            brief.append(replace(statement, text=text))
            remaining_characters -= len(text) + 1
    return tuple(brief)


def prefix_reply_with_cluster(reply: Reply, cluster: str) -> Reply:
    """Begin the first statement with the name of the cluster."""
    first, *others = reply.statements
    text = first.text
    if text.startswith(("No ", "The ")):
        text = text[0].lower() + text[1:]
    text = f"In cluster {cluster}, {text}"
    first = Statement(text, first.facts, (*first.derived_values, cluster))
    return replace(reply, statements=(first, *others))
