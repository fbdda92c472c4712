"""Collects the clues that may answer a question: troubles, recent changes, log lines, settings, annotations and events.

Similar log lines and events are merged. The `ranking` module decides which clues are relevant.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from typing import Literal, get_args

from interlock.agent.builtin.facts.calls import MONTH_MINUTES, Fact
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.edits import RECENT
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.statements import TopicStatement, everything_said
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import HOLDERS, parse_ref
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import moment
from interlock.tools.kubernetes.relevance import stems
from interlock.tools.logs.message import details, plainly

Kind = Literal[
    "trouble", "past", "rollout", "edit", "scaling", "creation", "log", "setting", "note", "reason", "event"
]
KINDS: tuple[Kind, ...] = get_args(Kind)
CHANGES: tuple[Kind, ...] = ("rollout", "edit", "scaling", "creation")
_MOST_CHANGES, _MOST_TROUBLES, _LINES_OF_ONE = 40, 20, 30
_COMPARED_LETTERS = 170
_CHANGE = re.compile(r"^(?P<at>\S+) (?P<object>[A-Z]\w+ \S+) (?P<what>.+)$")
_CHANGED: tuple[tuple[str, Kind], ...] = (
    ("rolled out", "rollout"),
    ("went back", "rollout"),
    ("edited by", "edit"),
    ("scaled to", "scaling"),
    ("created", "creation"),
)
_OF_MACHINES = re.compile(
    r"annotation (?:meta\.helm\.sh|argocd\.argoproj\.io/tracking|checksum|deprecated\.|prometheus\.io)"
    r"|(?:Pulled|Pulling|Created|Started|Scheduled|SuccessfulCreate|SuccessfulDelete|SawCompletedJob|Completed|ScalingReplicaSet): "
)
"""Notes that programs write, and events of every start."""
_SAME = 0.6
"""The share of their words that two lines have in common where they say the same."""
_PATHS = re.compile(r"spec\.containers\[[^\]]*\]\.|\S+/(?=[\w.-]+:)|\.value\b|\benv\b")
"""What the description of every rollout holds."""
_NOISE = re.compile(r"\b(?=[\w-]*\d)[\w-]{9,}\b|\b\d+(?:\.\d+){3}\b|\[\d\d/\w{3}/[^\]]*\]|\"Mozilla.*")
"""An id, an address, a time stamp, a browser: many tokens and no meaning."""


@dataclass(frozen=True)
class Clue:
    """One observation from the cluster that may answer a question.

    Attributes:
        kind: The type of observation. `past` is a recovered trouble; `reason` is a change-cause annotation.
        owner: The workload that the clue concerns, or the object itself if it has no workload.
        text: The words that are compared with the question.
        source: The record from which the sentence and its evidence are built.
        at: When the clue was last seen; for a trouble, when it began.
        first: When the clue was first seen.
        times: The number of occurrences.
        bad: The severity: 0 for neutral, 1 for a warning, 2 for an error.
    """

    kind: Kind
    owner: ObjectRef
    text: str
    source: ClaimedTrouble | TopicStatement | Fact
    at: datetime | None = None
    first: datetime | None = None
    times: int = 1
    bad: int = 0

    @cached_property
    def stems(self) -> frozenset[str]:
        """The word stems of `text`."""
        return frozenset(stems(self.text))

    @cached_property
    def _wording(self) -> frozenset[str]:
        return frozenset(word for word in stems(_NOISE.sub("", self.text)) if word.isalpha())

    def repeats(self, other: Clue) -> bool:
        """Return whether `other` has the same kind and severity and mostly the same words, ignoring ids and numbers."""
        mine, others = self._wording, other._wording
        return (self.kind, self.bad) == (other.kind, other.bad) and len(mine & others) >= _SAME * len(
            mine | others
        )

    @property
    def compared(self) -> str:
        """The text to embed: the owner's name and the start of `text`, without ids, addresses and timestamps."""
        return f"{self.owner.name}: {' '.join(_NOISE.sub('', self.text).split())[:_COMPARED_LETTERS]}"


def clues(inquiry: Inquiry) -> list[Clue]:
    """Read the cluster and return the clues for `inquiry`, unranked.

    Troubles come from the objects that the question names with certainty, or else from the inquiry's namespace.
    """
    statements = everything_said(inquiry)
    workloads = {f"{o.namespace}/{o.name}": o for o in inquiry.names.objects if o.kind in HOLDERS}
    users = {s.holder: s.workload for s in statements if s.workload}

    def owner(item: ObjectRef) -> ObjectRef:
        named = workloads.get(f"{item.namespace}/{item.name}")
        return users.get(str(item)) or named or inquiry.names.owner(item)

    named = inquiry.surely_named
    diagnosis = diagnose(inquiry, named) if named else diagnose(inquiry, namespace=inquiry.namespace)
    troubles = diagnosis.troubles[:_MOST_TROUBLES]
    return [
        *(_of_trouble(trouble, owner(trouble.subject)) for trouble in troubles),
        *(Clue(kind, owner(item), text, fact, at, at) for kind, item, text, fact, at in _changes(inquiry)),
        *_without_repeats(_of_statements(statements, owner), frozenset(stems(inquiry.text))),
    ]


def _of_trouble(trouble: ClaimedTrouble, owner: ObjectRef) -> Clue:
    """Return the clue for a diagnosed trouble. A recovered trouble, or one that only reports log lines, has severity 1."""
    over = trouble.state == "recovered"
    text = " ".join([trouble.what, trouble.change, trouble.who, *trouble.affects])
    sure = 1 if over or trouble.what.startswith("logs ") else 2
    return Clue("past" if over else "trouble", owner, text, trouble, trouble.start, trouble.start, bad=sure)


def _changes(inquiry: Inquiry) -> Iterator[tuple[Kind, ObjectRef, str, Fact, datetime | None]]:
    """Yield (kind, object, text, fact, time) for up to `_MOST_CHANGES` changes of the last month."""
    recent = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES)
    left = _MOST_CHANGES
    for line in recent.data.names("lines")[1:]:
        match = _CHANGE.match(line)
        item = parse_ref(match["object"]) if match else None
        kind = next((k for words, k in _CHANGED if match and match["what"].startswith(words)), None)
        if match and item and kind and left:
            left -= 1
            place = "" if item.kind in HOLDERS else f"{item.kind} {item.name} "
            yield kind, item, place + _PATHS.sub("", match["what"]), recent.fact(line), moment(match["at"])


def _of_statements(
    statements: Sequence[TopicStatement], owner: Callable[[ObjectRef], ObjectRef]
) -> Iterator[Clue]:
    """Yield a clue for each statement, except labels, images, generated annotations and routine events."""
    for said in statements:
        held = said.workload or parse_ref(said.holder)
        if held and said.about not in ("label", "image") and not _OF_MACHINES.match(said.text):
            yield _of_statement(said, said.workload or owner(held))


def _of_statement(said: TopicStatement, owner: ObjectRef) -> Clue:
    """Convert a log line, annotation, event or setting into a clue about `owner`."""
    if said.about == "log":
        line = said.text.removeprefix("logged “").removesuffix("”")
        text = " ".join([plainly(line), *map(" ".join, details(line))])
        return Clue("log", owner, text, said, said.at, said.first or said.at, said.times, badness(line))
    if said.about == "annotation":
        key, _, value = said.text.removeprefix("annotation ").partition(" = ")
        kind: Kind = "reason" if key.endswith("change-cause") else "note"
        return Clue(kind, owner, f"{key.rpartition('/')[2]}: {value}", said)
    if said.about == "event":
        return Clue("event", owner, said.text, said, said.at, said.at, bad=badness(said.text))
    return Clue("setting", owner, said.text, said)


def _without_repeats(every: Iterable[Clue], asked: frozenset[str]) -> Iterator[Clue]:
    """Yield the clues with similar log lines and events merged. `asked` holds the word stems of the question.

    Each owner retains at most `_LINES_OF_ONE` log lines and events, warnings and errors first.
    """
    groups: dict[ObjectRef, list[list[Clue]]] = {}
    for clue in every:
        if clue.kind not in ("log", "event"):
            yield clue
            continue
        own = groups.setdefault(clue.owner, [])
        if group := next((group for group in own if clue.repeats(group[0])), None):
            group.append(clue)
        else:
            own.append([clue])
    for own in groups.values():
        yield from sorted((_for_all(group, asked) for group in own), key=lambda c: not c.bad)[:_LINES_OF_ONE]


def _for_all(group: Sequence[Clue], asked: frozenset[str]) -> Clue:
    """Merge similar clues into one that has their total count and earliest time.

    The clue with the most stems from `asked` represents the group. The newest clue wins a tie.
    """
    chosen = max(group, key=lambda clue: (len(asked & clue.stems), str(clue.at or "")))
    first = min((clue.first for clue in group if clue.first), default=None)
    return replace(chosen, first=first, times=sum(clue.times for clue in group))
