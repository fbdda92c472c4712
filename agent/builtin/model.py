"""Defines the data types of the built-in model, which takes a parsed question and produces a reply."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Literal

from interlock.agent.answers.offers import Command
from interlock.agent.answers.parts import Part
from interlock.agent.context.calls import CompletedCall, Fact
from interlock.agent.context.comparison import EarlierComparison
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.text.wording import capitalize_sentence, shorten_with_ellipsis

Verdict = Literal["yes", "no", "unknown"]
Role = Literal["state", "cause", "since", "next", "quote", "aside", "harmless", "unknown"]
_MAX_GAP_CHARS = 250
"""A gap of this length fits into the brief, after the sentence that it qualifies."""


@dataclass(frozen=True)
class PreviousAnswer:
    """The objects that the previous answer in the same conversation was about."""

    subjects: tuple[ObjectRef, ...]
    comparison: EarlierComparison | None = None


@dataclass(frozen=True)
class ParsedQuestion:
    """A parsed question: its label, its subjects and the clause that a yes or no would answer."""

    text: str = ""
    """The question in English, without courtesy phrases and filler."""
    label: str = "state"
    """The type of the question, such as `since` or `release`.

    `route.INTENT_BY_LABEL` maps it to the function that answers it.
    """
    tokens: tuple[str, ...] = ()
    """The words of the question, with each name replaced by `it`."""
    subjects: tuple[ObjectRef, ...] = ()
    """The objects that the question names in full. For a follow-up, the subjects of the previous answer."""
    ambiguous_subjects: tuple[ObjectRef, ...] = ()
    """The objects that share the mentioned name across several namespaces, if the question names no
    namespace.
    """
    partial_matches: tuple[ObjectRef, ...] = ()
    """The objects whose name the question mentions only in part, most likely first."""
    unknown_names: tuple[str, ...] = ()
    namespace: str = ""
    is_namespace_certain: bool = False
    """Whether the word that matched `namespace` can only mean the namespace.

    This is true for `in orders` but not for `orders are slow`.
    """
    implied_namespace: str = ""
    """The only namespace with workloads named after a word of a symptom report, as in `wallets are slow`."""
    content_words: tuple[str, ...] = ()
    """The meaningful words of the question, without complete object names."""
    topic_words: tuple[str, ...] = ()
    """The `content_words` that remain after generic question vocabulary is removed."""
    lookback_minutes: int | None = None
    """The time window of the question in minutes, or None if it states none."""
    yes_no_words: tuple[str, ...] = ()
    """The words of the clause that asks a yes/no question about the subject.

    Empty if there is no such clause.
    """
    mentions_problem: bool = False
    reports_symptom: bool = False
    """Whether the question states that something is going wrong, or asks why.

    `what is wrong in shop?` does neither.
    """
    seeks_reassurance: bool = False
    """Whether the user tells of a change or a worry, or asks if anything is wrong."""
    symptom_words: tuple[str, ...] = ()
    """The topic words of a symptom report, including those of the clauses that `text` omits."""
    label_is_guess: bool = False
    """Whether `state` is used as the default label because no label fits."""
    is_follow_up: bool = False
    previous_subjects: tuple[ObjectRef, ...] = ()

    def contains_any_phrase(self, *phrases: str) -> bool:
        """Return whether the question contains one of these words or phrases."""
        text = f" {' '.join(self.tokens)} "
        return any(f" {phrase} " in text for phrase in phrases)

    def choose_yes_no_verdict(self, is_true: bool) -> Verdict | None:
        """Return "yes" or "no" for a yes/no question, and None for any other question."""
        if not self.yes_no_words:
            return None
        return "yes" if is_true else "no"


@dataclass(frozen=True)
class Statement:
    """A sentence and the facts that it expresses. A statement without facts claims nothing about the cluster.

    For the role `next`, the text is a clause. `derived_values` holds the numbers, times and names that were
    computed from the data of the facts.
    """

    text: str
    facts: tuple[Fact, ...] = ()
    role: Role = "state"
    derived_values: tuple[int | datetime | str, ...] = ()


@dataclass(frozen=True)
class Section:
    """A group of facts under a short heading, shown when the user asks for details."""

    title: str
    facts: tuple[Fact, ...]
    quoted_markdown: str = ""
    """The passage of a runbook that the facts quote. Its commands may need a warning."""


@dataclass(frozen=True)
class Reply:
    """The built-in model's answer to a question, before it is checked and rendered.

    The first statements that fit the length limit form the brief, the short summary at the top of the answer.
    """

    statements: tuple[Statement, ...]
    verdict: Verdict | None = None
    parts: tuple[Part, ...] = ()
    sections: tuple[Section, ...] = ()
    subjects: tuple[ObjectRef, ...] = ()
    """The objects that a follow-up question refers to."""
    diagnosis_id: str = ""
    """Display id of the diagnosis whose verdict goes with this reply, or '' if there is none."""
    limits: tuple[str, ...] = ()
    commands: tuple[Command, ...] = ()
    """The commands that the question requests."""
    suggested_actions: tuple[Command, ...] = ()
    """The actions that would undo the suspect change."""
    leads_with_finding: bool = False
    """Whether the cause is unknown, but the reply starts with what is known instead of "I cannot tell"."""
    missing_source: str = ""
    """The platform or cluster that the question needs and that is not connected, if the reply names it."""


def drop_none_statements(*statements: Statement | None) -> tuple[Statement, ...]:
    """Return the statements that are not None."""
    return tuple(statement for statement in statements if statement)


def qualify_none_found(reply: Reply, call: CompletedCall) -> Reply:
    """Add the read that `call` missed, if any, to a reply that says that nothing was found."""
    news = conclude_good_news("none found", call.evidence.gaps if call.evidence else ())
    if isinstance(news, GoodNews):
        return reply
    gap_text = shorten_with_ellipsis(news.gap.limit.rstrip("."), _MAX_GAP_CHARS)
    return replace(reply, statements=(*reply.statements, Statement(f"{capitalize_sentence(gap_text)}.")))


def build_cannot_tell_reply(
    reason: str, *extra_statements: Statement | None, subjects: Iterable[ObjectRef] = ()
) -> Reply:
    """Build an "I cannot tell" reply. `reason` is a clause that says which information is missing."""
    return Reply(
        drop_none_statements(
            Statement(reason if reason.endswith((".", "?")) else f"{reason}."), *extra_statements
        ),
        "unknown",
        subjects=tuple(subjects),
    )


def build_needs_model_reply(subject: str = "that question") -> Reply:
    """Build the one line that says that only a language model can answer, and how to get one."""
    return build_cannot_tell_reply(
        f"{subject} needs a language model; add --model PROVIDER:NAME or set agent.model"
    )
