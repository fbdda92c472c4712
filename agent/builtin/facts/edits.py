"""ConfigMaps and Secrets of a workload that somebody edited in place: a change that no revision shows."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.builtin.facts.calls import MONTH_MINUTES, CompletedCall, Fact
from interlock.agent.builtin.facts.notes import note, person
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import HOLDERS
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import JsonView, ObjectRef
from interlock.core.wording import listed, moment, when
from interlock.tools.kubernetes.texts import configs_named

RECENT = "recent_changes"
_LINE = re.compile(
    r"^(?P<at>\S+) (?P<kind>[A-Z]\w+) (?P<space>[^/\s]+)/(?P<name>\S+) edited by (?P<by>[^:;]+)(?:: (?P<keys>.+?))?(?:; last applied: (?P<applied>.+))?$"
)
SHORTLY = timedelta(hours=24)
_SHORT = 60
"""Letters of an old and a new value together that a sentence can hold."""
_RIGHT_BEFORE = timedelta(minutes=20)


@dataclass(frozen=True)
class SettingStep:
    """A setting that went from one value to another."""

    key: str
    old: str
    new: str
    fact: Fact


@dataclass(frozen=True)
class Edit:
    """One edit, with the keys that were written."""

    held: WorkloadFacts
    at: datetime
    by: str
    keys: tuple[str, ...]
    fact: Fact
    applied: str = ""
    """`KEY=VALUE; KEY=VALUE` as it was last applied."""

    @property
    def place(self) -> str:
        """The object that was edited."""
        return f"{self.held.named.kind} {self.held.named.name}"

    @property
    def step(self) -> SettingStep | None:
        """From which value to which, where one setting was changed and both are known."""
        key = self.keys[0] if len(self.keys) == 1 else ""
        old = self.applied.removeprefix(f"{key}=") if key and self.applied.startswith(f"{key}=") else ""
        fact = next((self.held.fact(f"{group}.{key}") for group in ("data", "spec")), None) if old else None
        new = fact.text.rpartition(f"{key}: ")[2].strip('"') if fact else ""
        fits = fact is not None and new and old != new and len(f"{old}{new}") <= _SHORT
        return SettingStep(key, old, new, fact) if fits and fact else None

    def sentences(self, now: datetime) -> tuple[ReplySentence, ...]:
        """When it was edited and how, and what a note says of it."""
        keys = f"{listed(self.keys)} in " if self.keys else ""
        step = self.step
        values = f" from {step.old} to {step.new}" if step else ""
        facts = (self.fact, *([step.fact] if step else []))
        verb = "were" if len(self.keys) > 1 else "was"
        said = f"{keys}{self.place} {verb} changed{values} at {when(self.at, now)} with {self.by}."
        return tuple(filter(None, (ReplySentence(said, facts), note(self.held))))

    @property
    def undo(self) -> str:
        """How to put it back, where the value before is known; else ''."""
        step = self.step
        return f"set {step.key} in {self.place} back to {step.old}" if step else ""

    def by_whom(self, now: datetime) -> tuple[ReplySentence, ...]:
        """The same for who asks for a person: a program's name is none."""
        said, named = self.sentences(now), person(self.held, self.keys)
        if named:
            return (*said[:1], named, *said[1:])
        unread = "Notes on a Secret are not read here, and nothing else tells who did it."
        nobody = unread if self.held.named.kind == "Secret" else "Who did it is not recorded."
        return said if len(said) > 1 else (*said, ReplySentence(nobody))


def edits(inquiry: Inquiry, item: ObjectRef) -> list[Edit]:
    """The edits of an object, or of what a workload's pod template names, newest first."""
    names = {(item.kind, item.name)}
    if item.kind in HOLDERS:
        names.update(_named(WorkloadFacts(inquiry, item).template))
    found = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, namespace=item.namespace, what=["edit"])
    every = (edit_in(inquiry, found, line) for line in found.lines)
    return [edit for edit in every if edit and (edit.held.named.kind, edit.held.named.name) in names]


def edit_in(inquiry: Inquiry, result: CompletedCall, line: str) -> Edit | None:
    """The edit that a line of `recent_changes` tells of."""
    match = _LINE.match(line)
    at = moment(match["at"]) if match else None
    if match is None or at is None:
        return None
    held = WorkloadFacts(inquiry, ObjectRef(match["kind"], match["space"], match["name"]))
    keys = tuple(match["keys"].split(", ")) if match["keys"] else ()
    return Edit(held, at, match["by"], keys, result.fact(line), match["applied"] or "")


def edit_before(inquiry: Inquiry, item: ObjectRef, start: datetime | None) -> Edit | None:
    """The last edit within the day before a trouble began."""
    if start is None:
        return None
    return next((edit for edit in edits(inquiry, item) if edit.at <= start <= edit.at + SHORTLY), None)


def edit_elsewhere(inquiry: Inquiry, changed_then: Sequence[str], start: datetime | None) -> Edit | None:
    """The edit of another workload's settings which that workload took up when a trouble began."""
    named = {said.partition(" ")[0] for said in changed_then}
    others = [o for o in inquiry.names.objects if o.name in named and o.kind in HOLDERS] if named else []
    return next(filter(None, (edit_before(inquiry, other, start) for other in others)), None)


def edit_right_before(inquiry: Inquiry, start: datetime | None) -> Edit | None:
    """The last edit by hand anywhere in the minutes before a trouble began: programs that read settings anew need no restart."""
    if start is None:
        return None
    found = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, what=["edit"])
    every = (edit_in(inquiry, found, line) for line in found.lines)
    return next((e for e in every if e and e.at <= start <= e.at + _RIGHT_BEFORE and "kubectl" in e.by), None)


def _named(template: JsonView) -> Iterator[tuple[str, str]]:
    yield from (("ConfigMap", name) for name in configs_named(template) if name)
    spec = template.node("spec")
    yield from (("Secret", volume.text("secret", "secretName")) for volume in spec.nodes("volumes"))
    for container in (*spec.nodes("initContainers"), *spec.nodes("containers")):
        yield from (("Secret", entry.text("secretRef", "name")) for entry in container.nodes("envFrom"))
        yield from (
            ("Secret", entry.text("valueFrom", "secretKeyRef", "name")) for entry in container.nodes("env")
        )
