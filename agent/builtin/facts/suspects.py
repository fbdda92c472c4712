"""What may have brought a trouble about elsewhere: a change of another workload right before it began. No proof."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.edits import edit_right_before, edits
from interlock.agent.builtin.facts.podlog import read_log, speaker, spoken
from interlock.agent.builtin.facts.rollouts import in_words, revisions
from interlock.agent.builtin.facts.statements import all_said
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import when
from interlock.tools.kubernetes.relevance import stems

_MINUTES = timedelta(minutes=15)
_LOGS, _OLD = "logs ", "has old data"
SLOW = r"slow\w*|latency|laggy|hangs?|so long"
_BY_EVENTS = ("cannot create pods", "cannot be scheduled")
"""What events alone tell, which are kept for an hour: it may have begun long before."""
_STEPS = 3
_HOUR = re.compile(r"\b([01]\d|2[0-3]):([0-5]\d)\b")
_COUNTED = "failed in the last"
"""A count over some minutes tells nothing of when it began."""
_EVERY = 10
"""Minutes between the last good data and what broke after them."""
_STUCK = "has a rollout that does not progress"
_VAGUE = (_LOGS, "answers ", "cannot reach a peer", "takes longer", _OLD)
"""What is felt, and not why: a line of a log, requests that fail."""
_SOON, _CLOCKS = timedelta(minutes=90), timedelta(minutes=2)
"""An old value may live on in a cache or a pool for so long after a change; clocks differ by some seconds."""


@dataclass(frozen=True)
class LastChange:
    """The newest change of a workload: its rollout, or an edit of its settings."""

    at: datetime
    said: str
    facts: tuple[Fact, ...]


def last_change(inquiry: Inquiry, item: ObjectRef) -> LastChange | None:
    """The newest change of a workload that has a time."""
    if item.kind not in ROLLED_OUT:
        return None
    now = inquiry.calls.now
    edited = next(iter(edits(inquiry, item)), None)
    rollout = next((r for r in reversed(revisions(inquiry, item)) if r.at and r.changes), None)
    if rollout and rollout.at and (edited is None or rollout.at >= edited.at):
        changes = [c for c in rollout.changes if c.path != "change-cause"] or rollout.changes
        said = f"revision {rollout.number} of {item.name} {in_words(changes[:2])} at {when(rollout.at, now)}"
        return LastChange(rollout.at, said, rollout.facts)
    if edited is None:
        return None
    said = edited.sentences(now)[0].text.rstrip(".")
    return LastChange(edited.at, said, (edited.fact,))


def blamed(inquiry: Inquiry, item: ObjectRef, trouble: ClaimedTrouble) -> ReplySentence | None:
    """Whether a workload's last change may have caused a trouble, by the order of the two; None where a time is unknown."""
    change, begun = last_change(inquiry, item), trouble.start
    if change is None or begun is None:
        return None
    began = f"it began at {when(begun, inquiry.calls.now)}"
    if change.at > begun + _CLOCKS:
        said = f"No: {began}, before {change.said}."
    elif begun - change.at <= _SOON:
        said = f"Quite possibly: {change.said}, and {began}."
    else:
        said = f"Probably not: {change.said}, long before {began}."
    return ReplySentence(said, (*change.facts, *trouble.facts))


def behind(inquiry: Inquiry, trouble: ClaimedTrouble) -> ClaimedTrouble | None:
    """The trouble with a known cause that began shortly before a log began to complain, the nearest one first.

    A line such as `order on hold: not verified yet` says what is felt; what broke is found elsewhere.
    """
    if inquiry.has(SLOW) and (short := _short_of_pods(inquiry, trouble)):
        return short
    if trouble.what.startswith(_STUCK) and (awaited := _awaited(inquiry, trouble)):
        return awaited
    if trouble.what.startswith("cannot reach a peer") and (awaited := _awaited(inquiry, trouble)):
        return awaited
    vague = trouble.what.startswith(_VAGUE) and "probably because" not in trouble.what
    if not vague or trouble.since is None or trouble.change:
        return None
    own = _relied_on(inquiry, trouble.subject) | _spoken_of(inquiry, trouble)
    # Of a job that fails every hour only the last run is told; its data grew old before.
    is_old = trouble.what.startswith(_OLD)
    known = [
        other
        for other in diagnose(inquiry).active
        if other.subject != trouble.subject
        and not other.what.startswith(_LOGS)
        and other.start is not None
        and (
            _in_time(trouble.since, other.start)
            or _names_the_time(trouble, other)
            or (_COUNTED in trouble.what and other.subject.name in own)
            or (is_old and other.subject.kind in ("Job", "CronJob"))
            or (other.subject.name in own and other.what.startswith(_BY_EVENTS))
        )
    ]
    near = edit_right_before(inquiry, trouble.since)
    known = [
        other
        for other in known
        if (
            own & {other.subject.name, other.subject.namespace}
            or other.subject.namespace == trouble.subject.namespace
            or _at_once(other, trouble)
            or _names_the_time(trouble, other)
        )
        # Of two things that came before, the later one is the likelier reason.
        and not (near and other.start and near.at > other.start)
    ]
    known.sort(
        key=lambda other: (
            other.subject.name not in own,
            other.subject.namespace != trouble.subject.namespace,
            -(other.start or trouble.since or inquiry.calls.now).timestamp(),
        )
    )
    return next(iter(known), None)


def _short_of_pods(inquiry: Inquiry, trouble: ClaimedTrouble) -> ClaimedTrouble | None:
    """Where something is slow, what it relies on and what has fewer pods than it should."""
    if not trouble.what.startswith(_VAGUE):
        return None
    own = _relied_on(inquiry, trouble.subject)
    short = [t for t in diagnose(inquiry).active if t.ready and t.wanted and t.ready < t.wanted]
    return next((t for t in short if own & {t.subject.name, t.subject.namespace}), None)


def _awaited(inquiry: Inquiry, trouble: ClaimedTrouble) -> ClaimedTrouble | None:
    """The trouble of what a pod says that it waits for: `waiting for 0042 (job migrate-7)`."""
    pod = speaker(inquiry, trouble.subject)
    logged = " ".join(spoken(read_log(inquiry, pod))) if pod else ""
    others = (t for t in diagnose(inquiry).active if t.subject != trouble.subject)
    return next((t for t in others if _is_awaited(t.subject, trouble.subject, logged)), None)


def _is_awaited(other: ObjectRef, waiting: ObjectRef, logged: str) -> bool:
    """Whether the log names it, or says that it waits and the other one is a Job of its own: `plans-migrate-7`."""
    if re.search(rf"\b{re.escape(other.name)}\b", logged):
        return True
    beside = other.kind == "Job" and other.namespace == waiting.namespace
    return beside and other.name.startswith(f"{waiting.name}-") and "waiting" in logged.lower()


def _in_time(felt: datetime, start: datetime) -> bool:
    return -_CLOCKS <= felt - start <= _SOON


def _names_the_time(felt: ClaimedTrouble, other: ClaimedTrouble) -> bool:
    """Whether a line says that its data are as old as the other trouble: `the newest reading is from 03:41`."""
    start = other.start
    if start is None:
        return False
    hours = (int(match[1]) * 60 + int(match[2]) for match in _HOUR.finditer(felt.what))
    return any(0 <= start.hour * 60 + start.minute - said <= _EVERY for said in hours)


def _at_once(one: ClaimedTrouble, other: ClaimedTrouble) -> bool:
    """Whether two troubles began within some minutes, as those of workloads that nothing links have to."""
    return one.start is not None and other.since is not None and other.since - one.start <= _MINUTES


def _spoken_of(inquiry: Inquiry, trouble: ClaimedTrouble) -> set[str]:
    """Its neighbours whose name shares a word with what it says: `no free session server` and game-session."""
    words = {word for word in stems(trouble.what) if len(word) > _STEPS}
    near = (t.subject for t in diagnose(inquiry).active if t.subject.namespace == trouble.subject.namespace)
    return {item.name for item in near if item != trouble.subject and words & set(stems(item.name))}


def _relied_on(inquiry: Inquiry, item: ObjectRef) -> set[str]:
    """What its settings name, and what the settings of those name: a gateway stands before many a model."""
    first = named_in_settings(inquiry, item)
    between = [o for o in inquiry.names.objects if o.name in first and o.kind in ROLLED_OUT][:_STEPS]
    return first.union(*(named_in_settings(inquiry, other) for other in between))


def named_in_settings(inquiry: Inquiry, item: ObjectRef) -> set[str]:
    """The workloads that the settings of this one name."""
    said = " ".join(s.text for s in all_said(inquiry, item) if s.key)
    return {
        o.name for o in inquiry.names.objects if o != item and re.search(rf"\b{re.escape(o.name)}\b", said)
    }


def suspected_of(inquiry: Inquiry, item: ObjectRef, active: Sequence[ClaimedTrouble]) -> ReplySentence | None:
    """That another workload's trouble began soon after the last change of this one, which is well itself."""
    others = [t for t in active if t.subject != item and not t.change and t.since]
    change = last_change(inquiry, item) if others else None
    for trouble in others if change else ():
        if change and trouble.since and -_CLOCKS <= trouble.since - change.at <= _SOON:
            began = f"the trouble of {trouble.subject.name} began at {when(trouble.since, inquiry.calls.now)}"
            return ReplySentence(f"It may help: {change.said}, and {began}.", (*change.facts, *trouble.facts))
    return None
