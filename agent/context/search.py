"""What searches return, as data: passages of the cluster, and pieces of runbooks and code."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from interlock.agent.citations.sentences import quoted_line
from interlock.agent.context.calls import CompletedCall, Fact
from interlock.agent.context.names import parse_ref
from interlock.agent.context.words import synonyms
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.kubernetes.relevance import stems
from interlock.tools.kubernetes.search import search_line

_PREFIX = 4


@dataclass(frozen=True)
class Passage:
    """A setting, label, annotation, event or log line. `workload` is what its `holder` belongs to, if that is known."""

    kind: str
    holder: ObjectRef
    workload: ObjectRef | None
    key: str
    value: str
    at: datetime | None
    fact: Fact

    @property
    def owner(self) -> ObjectRef:
        """The workload, else the object that holds the passage."""
        return self.workload or self.holder

    @cached_property
    def stems(self) -> frozenset[str]:
        """The stems of key and value."""
        return frozenset(stems(f"{self.key} {self.value}"))


@dataclass(frozen=True)
class FileLine:
    """A line of a runbook or of code."""

    path: str
    number: int
    text: str
    display: str

    @property
    def fact(self) -> Fact:
        """The line as a quotation behind its place."""
        return Fact(quoted_line(f"{self.path}:{self.number} {self.text}"), (self.display,))


@dataclass(frozen=True)
class Piece:
    """Consecutive lines of a file. `weak`: the search itself doubts the match."""

    path: str
    folder: str
    title: str
    lines: tuple[FileLine, ...]
    weak: bool = False
    anchored_to: int | None = None
    """The last line of the section, where a link named one."""


def holds(word: str, text_stems: frozenset[str]) -> bool:
    """Return whether a text holds a word or a synonym, also as the beginning of a longer word."""
    return any(
        parts and all(_holds_stem(part, text_stems) for part in parts) for parts in map(stems, synonyms(word))
    )


def _holds_stem(stem: str, text_stems: frozenset[str]) -> bool:
    """An ending may double the last letter of a word: `quizzes`, `stopped`."""
    if stem in text_stems:
        return True
    return (
        len(stem) >= _PREFIX
        and stem.isalpha()
        and any(other.startswith(stem) or other == stem[:-1] == stem[:-2] + stem[-1] for other in text_stems)
    )


def passages_of(call: CompletedCall) -> list[Passage]:
    """Return the result of `kubernetes_search`, the best passage first."""
    return [
        Passage(
            node.text("about"),
            parse_ref(node.text("holder")) or ObjectRef("", "", node.text("holder")),
            parse_ref(node.text("workload")),
            node.text("label"),
            node.text("content") or node.text("text"),
            node.time("at"),
            call.fact(search_line(node)),
        )
        for node in call.data.nodes("texts")
    ]


def pieces_of(call: CompletedCall) -> list[Piece]:
    """Return the result of `runbook_search`, `runbook_read` or `iac_search`, the best piece first."""
    return [
        Piece(
            node.text("path"),
            node.text("folder"),
            node.text("title"),
            tuple(
                FileLine(node.text("path"), number, text, call.display)
                for number, text in enumerate(node.text("text").split("\n"), node.number("start") or 1)
            ),
            bool(node.flag("weak")),
            node.number("anchored_to"),
        )
        for node in call.data.nodes("pieces")
    ]
