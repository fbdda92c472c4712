"""When somebody set the number of a workload's pods by hand, and what it was before."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.builtin.facts.calls import MONTH_MINUTES, Fact
from interlock.agent.builtin.facts.disruption import autoscaler
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.question.polarity import COMPLAINS
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, moment, when

RECENT = "recent_changes"
_MINUTES, _DAY = timedelta(minutes=15), timedelta(days=1)
_STEPS = 50
_AT_ONCE = timedelta(minutes=2)
_BY_HAND = re.compile(
    r"^(?P<at>\S+) \w+ \S+/(?P<name>\S+) scaled to (?P<to>\d+) by (?P<by>[^;]+)(?:; last applied: replicas=(?P<was>\d+))?"
)
_BY_EVENT = re.compile(
    r"^(?P<at>\S+) Deployment \S+/(?P<name>\S+) ScalingReplicaSet: Scaled \w+ (?:replica set )?(?P<set>\S+).* to (?P<to>\d+) from (?P<was>\d+)"
)


@dataclass(frozen=True)
class Scaled:
    """One such change. `was` is None where nothing keeps the number before."""

    at: datetime
    to: int
    was: int | None
    by: str
    fact: Fact


def last_scaled(inquiry: Inquiry, item: ObjectRef) -> Scaled | None:
    """The newest one of a workload; None where nobody scaled it by hand within a month."""
    changes = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, namespace=item.namespace, what=["scaling"])
    rollouts = _rollouts(changes.lines, item.name)
    known = [
        Scaled(at, int(match["to"]), int(match["was"]) if match["was"] else None, by, changes.fact(line))
        for line in changes.lines
        for match, by in _matches(line)
        if match["name"] == item.name and (at := moment(match["at"])) and (by or at not in rollouts)
    ]
    first = next(iter(known), None)
    complete = next((one for one in known if one.was is not None and first and one.to == first.to), None)
    return complete or first


def _rollouts(lines: Sequence[str], name: str) -> set[datetime]:
    """When the number of its pods changed only because a rollout replaced one ReplicaSet by another."""
    steps = [
        (at, m["set"])
        for m in map(_BY_EVENT.match, lines)
        if m and m["name"] == name and (at := moment(m["at"]))
    ]
    return {
        at
        for place, (at, held) in enumerate(steps)
        if any(
            other != held and abs(then - at) <= _MINUTES
            for then, other in steps[max(0, place - _STEPS) : place + _STEPS]
        )
    }


def newest_scaled(inquiry: Inquiry, item: ObjectRef) -> ObjectRef:
    """What somebody scaled last, where the thing that was spoken of was not: its pods were not meant."""
    if item.kind in ROLLED_OUT and last_scaled(inquiry, item):
        return item
    changes = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, what=["scaling"])
    match = next(filter(None, map(_BY_HAND.match, changes.lines)), None)
    if match is None:
        return item
    kind, place = match[0].split(" ")[1:3]
    space, _, name = place.partition("/")
    return ObjectRef(kind, space, name)


def by_itself(inquiry: Inquiry, item: ObjectRef, at: datetime | None = None) -> ReplySentence | None:
    """That an autoscaler set the number of pods, and nobody else; `at` that time, where one is known."""
    scaler = autoscaler(inquiry, item)
    last = moment(scaler.object.text("status", "lastScaleTime")) if scaler else None
    if scaler is None or last is None or (at is not None and abs(last - at) > _AT_ONCE):
        return None
    held, wanted = scaler.object, WorkloadFacts(inquiry, item).wanted
    least, most = held.number("spec", "minReplicas") or 1, held.number("spec", "maxReplicas")
    said = f"Nobody: its autoscaler set {item.name} to {counted(wanted or 0, 'pod')} at {when(last, inquiry.calls.now)}, as it does between {least} and {most}."
    return ReplySentence(said, scaler.facts("spec.minReplicas", "spec.maxReplicas", "status.lastScaleTime"))


def resized(inquiry: Inquiry, item: ObjectRef) -> tuple[ReplySentence, ...]:
    """That the number of its pods changed within a day, for those who complain of a thing that is well."""
    if item.kind not in ROLLED_OUT or inquiry.follows or not COMPLAINS.search(inquiry.text):
        return ()
    scaled, now = last_scaled(inquiry, item), inquiry.calls.now
    if scaled is None or now - scaled.at > _DAY or scaled.was == scaled.to:
        return ()
    if itself := by_itself(inquiry, item, scaled.at):
        return (itself,)
    was = f" from {scaled.was}" if scaled.was is not None else ""
    by = f" with {scaled.by}" if scaled.by else ""
    said = f"It was scaled{was} to {scaled.to} at {when(scaled.at, now)}{by}."
    return (ReplySentence(said, (scaled.fact,)),)


def scaled_up_before(inquiry: Inquiry, at: datetime) -> ReplySentence | None:
    """The workload that got more pods in the minutes before: each of them opens connections of its own."""
    changes = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, what=["scaling"])
    for line in changes.lines:
        for match, by in _matches(line):
            then = moment(match["at"])
            if then and then <= at <= then + _MINUTES and by:
                said = f"Shortly before, {match['name']} was scaled to {match['to']} at {when(then, inquiry.calls.now)} with {by}."
                return ReplySentence(said, (changes.fact(line),))
    return None


def _matches(line: str) -> list[tuple[re.Match[str], str]]:
    if match := _BY_HAND.match(line):
        return [(match, match["by"])]
    match = _BY_EVENT.match(line)
    return [(match, "")] if match else []
