"""Runs the built-in model: reads in one thread of its own, so that progress is seen while it works, and checks the reply.

Threat: a sentence of the brief that says more than its facts. Mechanism: each fact is checked against the evidence that it
cites; each number, name, time and quotation of a sentence must stand in its facts or in the evidence that they cite, and a
time of day or a span (`22 minutes ago`) must belong to a time that stands there. Guarantee: a sentence with any other value
is shown as unverified.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextvars import copy_context
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from queue import SimpleQueue
from typing import Generic, TypeVar

from pydantic import JsonValue

from interlock.agent.answer import UNVERIFIED, CheckedReply, ClaimOut
from interlock.agent.answer_parts import as_markdown
from interlock.agent.builtin.facts.calls import CompletedCall, Fact
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section, fitted
from interlock.agent.citations.sentences import quoted_line
from interlock.agent.cited import check_cited
from interlock.agent.evidence_list import EvidenceList
from interlock.core.clock import format_time
from interlock.core.events import Event
from interlock.core.wording import ago, clock, moment
from interlock.tools.tool import ToolCall

DIAGNOSE = "diagnose"
LINES = 8
_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)")
_SAID_TIME = re.compile(r"\d\d:\d\d UTC(?: on \d{1,2} [A-Z][a-z]{2})?")
_SAID_AGO = re.compile(r"\d+ (?:seconds?|minutes?|hours?|days?) ago")
_MORE = re.compile(r"and \d+ more")
_QUOTED = re.compile(r"“([^”]+)”")
_PLAINLY_QUOTED = re.compile(r'"([^"]{12,})"')
_VALUE = re.compile(
    r"(?<![\w.-])(?:\d+(?:\.\d+)*(?:[A-Za-z%]{0,3}\b)?|[\w.:/-]*[-_/.:][\w.:/-]*\w|[a-z]+\d+|[A-Z]{2,}[A-Z_]*)(?![\w-])"
)
_ORDINARY = frozenset({"UTC", "DNS", "CPU", "HTTP", "API", "TLS", "OK", "GPU", "ID", "JSON", "URL"})


Told = TypeVar("Told")


@dataclass(frozen=True)
class Done(Generic[Told]):
    """What the work came to."""

    result: Told


class Feed(Generic[Told]):
    """Events from the thread that works to the one that tells them."""

    def __init__(self) -> None:
        self._queue: SimpleQueue[Event | BaseException | Done[Told]] = SimpleQueue()

    def emit(self, event: Event) -> None:
        """Tell an event."""
        self._queue.put(event)

    def follow(self, work: Callable[[], Told]) -> Iterator[Event | Done[Told]]:
        """Do the work in a thread and yield its events as they come; what it came to is the last thing yielded."""

        def run() -> None:
            try:
                self._queue.put(Done(work()))
            except BaseException as error:
                self._queue.put(error)

        # Whoever waits may stop waiting: the thread has to see that too.
        context = copy_context()
        threading.Thread(target=context.run, args=(run,), name="built-in", daemon=True).start()
        while True:
            item = self._queue.get()
            if isinstance(item, BaseException):
                raise item
            yield item
            if isinstance(item, Done):
                return


def finished(reply: BuiltinReply, evidence: EvidenceList, now: datetime) -> CheckedReply:
    """The reply with everything checked."""
    told: dict[str, ClaimOut] = {}
    brief = [_checked(sentence, evidence, now) for sentence in fitted(reply.brief)]
    for sentence in reply.brief:
        _claims(sentence.facts, evidence, told)
    for section in reply.sections:
        _claims(section.facts, evidence, told)
    first = " ".join(_cited(sentence.text, sentence.evidence) for sentence in brief)
    sections = [_section(section, told) for section in _once(reply.sections)]
    return CheckedReply(
        brief=" ".join(sentence.text for sentence in brief),
        text="\n\n".join(part for part in (first, *map(as_markdown, reply.parts), *sections) if part),
        claims=list(told.values()),
        limits=reply.limits,
        about=reply.about,
        parts=reply.parts,
    )


def _checked(sentence: ReplySentence, evidence: EvidenceList, now: datetime) -> ReplySentence:
    """The sentence, marked where it holds a value that its facts do not."""
    if not sentence.facts:
        return sentence
    items = [item for name in sentence.evidence if (item := evidence.find(name))]
    sources = [*(fact.text for fact in sentence.facts), *(f"{item.subject} {item.whole}" for item in items)]
    spoken = (words for item in items for words in _strings(item.data))
    if grounded(sentence.text, [*sources, *map(_computed, sentence.counts)], now, spoken):
        return sentence
    return ReplySentence(f"{UNVERIFIED}{sentence.text}", sentence.facts)


def _claims(facts: Sequence[Fact], evidence: EvidenceList, told: dict[str, ClaimOut]) -> None:
    for fact in facts:
        if fact.text not in told:
            cited = [(name, item) for name in fact.evidence if (item := evidence.find(name))]
            told[fact.text] = ClaimOut(
                text=fact.text,
                evidence=list(fact.evidence),
                verified=bool(cited) and check_cited(fact.text, cited),
            )


def _once(sections: Sequence[Section]) -> list[Section]:
    """Sections without the statements that an earlier one holds; those of one title together."""
    seen: set[str] = set()
    merged: dict[str, list[Fact]] = {}
    for section in sections:
        for fact in section.facts:
            if fact.text not in seen:
                seen.add(fact.text)
                merged.setdefault(section.title, []).append(fact)
    return [Section(title, tuple(facts)) for title, facts in merged.items()]


def _section(section: Section, told: dict[str, ClaimOut]) -> str:
    lines = [
        f"- {'' if told[fact.text].verified else UNVERIFIED}{_cited(fact.text, fact.evidence)}"
        for fact in section.facts
    ]
    return "\n".join([f"{section.title}:", *lines])


def _cited(text: str, names: Sequence[str]) -> str:
    return f"{text} [{', '.join(names)}]" if names else text


def partial(evidence: EvidenceList, why: str) -> BuiltinReply:
    """The best of what was read until then."""
    stopped = ReplySentence(f"I stopped early: {why}.")
    for display, item in reversed(evidence.items()):
        if item.tool == DIAGNOSE:
            call = CompletedCall(ToolCall(item.tool, item.args), display, item, names=evidence.names())
            facts = tuple(call.claimed(claim) for claim in call.data.nodes("claims"))
            sentence = ReplySentence(call.data.text("verdict", "summary")[:380], facts[:6])
            return BuiltinReply(brief=(sentence, stopped), sections=(Section("What was found", facts),))
    sections = [
        Section(
            f"{item.tool} [{display}]",
            tuple(Fact(quoted_line(line), (display,)) for line in _first(item.text)),
        )
        for display, item in evidence.items()
    ]
    return BuiltinReply(
        brief=(stopped, ReplySentence("What was read until then follows, unjudged.")),
        sections=tuple(sections),
    )


def _first(text: str) -> list[str]:
    return [line for line in text.split("\n") if line.strip()][:LINES]


def _computed(value: int | datetime) -> str:
    return format_time(value) if isinstance(value, datetime) else str(value)


def _strings(data: JsonValue) -> Iterator[str]:
    """Every text of a structured result."""
    if isinstance(data, str):
        yield data
    elif isinstance(data, dict | list):
        for value in data.values() if isinstance(data, dict) else data:
            yield from _strings(value)


def grounded(text: str, sources: Iterable[str], now: datetime, spoken: Iterable[str] = ()) -> bool:
    """Whether every value of `text` stands in the sources; what it quotes may stand in `spoken`, a text apart."""
    blob = " ".join(" ".join(source.split()) for source in sources)
    low = blob.lower().replace('\\"', '"')  # as a log in JSON writes quotation marks
    apart = cache(lambda: [" ".join(words.split()).lower() for words in spoken])

    def stands(quotation: str) -> bool:
        said = " ".join(quotation.rstrip("…").split()).lower()
        return said in low or any(said in words for words in apart())

    if not all(map(stands, _QUOTED.findall(text))):
        return False
    # What a quotation says of times and numbers is its speaker's.
    own = _PLAINLY_QUOTED.sub(lambda match: " " if stands(match[1]) else match[0], _QUOTED.sub(" ", text))
    times = [at for said in set(_TIME.findall(blob)) if (at := moment(said))]
    if not _timely(own, times, now):
        return False
    plain = _MORE.sub(" ", _SAID_AGO.sub(" ", _SAID_TIME.sub(" ", own)))
    return all(_stands(value, low) for value in _VALUE.findall(plain) if value not in _ORDINARY)


def _timely(text: str, times: list[datetime], now: datetime) -> bool:
    clocks, spans = {clock(at, now) for at in times}, {ago(at, now) for at in times}
    return set(_SAID_TIME.findall(text)) <= clocks and set(_SAID_AGO.findall(text)) <= spans


def _stands(value: str, low: str) -> bool:
    parts = [part for part in re.split(r"[/=]", value.strip(".:-").lower()) if part]
    return all(
        re.search(rf"(?<![\w.]){re.escape(part)}(?!\w)", low) is not None
        or (part in low and not part.isdigit())
        for part in parts
    )
