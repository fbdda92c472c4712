"""What happened at a time: a dated sentence rests on the one occurrence that bears its time.

Threat: a sentence whose time, count and words all stand in the evidence, each in another event. Mechanism: the record of
each time is cut out (a condition, an end, a run, an event, a log line) and the sentence's other facts have to stand there.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from interlock.agent.citations.model import CitedText

_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?=[.Z+-])")
_PATH = re.compile(r"^(?P<path>\S+): (?P<value>.*)$")
_TRANSITION = re.compile(
    r"^(?:(?P<before>\S+Z) )?Condition (?P<type>\w+) of (?P<whom>[A-Z]\w+ \S+) changed to (?P<status>\w+)(?: at (?P<after>\S+Z))?\.?$"
)
_QUOTED = re.compile(r"“([^”]+)”|\"([^\"]+)\"")
_FACTS = re.compile(r"\b\d+ of \d+\b|(?<![\w./-])\d+(?![\w/-])|\b[A-Z][a-z]+[A-Z]\w+\b")
"""Ratios, plain numbers and reasons. Names of objects are left out: the object that is cited names itself."""
_KIND = re.compile(r"\b[A-Z]\w+ (?=[\w.-]+/[\w.-]+)")
"""The kind before a name: `CronJob shop/report` tells no reason."""
_CLAUSES = re.compile(r", | and (?=(?:is|was|has|had)\b)")


@dataclass(frozen=True)
class Occurrence:
    """One thing that happened, with all that its record says."""

    at: str
    words: str


def occurrences(source: CitedText) -> Iterator[Occurrence]:
    """Everything a source dates."""
    if source.kind != "object":
        for line in source.text.splitlines():
            for at in dict.fromkeys(_TIME.findall(line)):
                yield Occurrence(at, line)
        return
    fields = [match for line in source.text.splitlines() if (match := _PATH.match(line))]
    for field in fields:
        for at in _TIME.findall(field["value"]):
            parent = field["path"].rpartition(".")[0]
            beside = (other[0] for other in fields if other["path"].startswith(f"{parent}."))
            yield Occurrence(at, "\n".join(beside) if parent.count(".") else field[0])


def one_occurrence(text: str, cited: Iterable[CitedText]) -> bool:
    """Whether the facts said together with a time stand in one occurrence at that time; true where none is cited."""
    dated = [each for source in cited for each in occurrences(source)]
    leading = re.match(r"^(\S+Z) ", text)
    for clause in [text] if leading else _CLAUSES.split(text):
        for at in _TIME.findall(clause):
            at_that_time = [each for each in dated if each.at == at]
            if at_that_time and not any(_bears(each, clause) for each in at_that_time):
                return False
    return True


def _bears(occurrence: Occurrence, clause: str) -> bool:
    rest = re.sub(r"\S*\d{4}-\d\d-\d\dT\S+", " ", clause)
    flat = " ".join(occurrence.words.split())
    spans = (" ".join((a or b).split()) for a, b in _QUOTED.findall(rest))
    facts = _FACTS.findall(_KIND.sub(" ", _QUOTED.sub(" ", rest)))
    return all(span in flat for span in spans) and all(
        re.search(rf"(?<![\w.]){re.escape(fact)}(?!\w)", flat) for fact in facts
    )


def transition(text: str, cited: Iterable[CitedText]) -> bool | None:
    """Whether an object holds `Condition C of Kind ns/name changed to S` at its time; None for any other sentence."""
    said = _TRANSITION.match(text)
    if not said:
        return None
    at = said["before"] or said["after"]
    head = rf"^status\.conditions\[{said['type']}\]\."
    wanted = [rf"{head}status: {said['status']}$", rf"{head}lastTransitionTime: {re.escape(at or '')}"]
    return any(
        source.kind == "object"
        and (source.subject or "").endswith(said["whom"])
        and all(re.search(line, source.text, re.MULTILINE) for line in wanted)
        for source in cited
    )
