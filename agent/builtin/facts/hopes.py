"""What an action may do against a trouble that no change is proven to have brought."""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.podlog import last_words
from interlock.agent.builtin.facts.scaled import last_scaled
from interlock.agent.builtin.facts.suspects import last_change
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.sentences import advice, condition
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import when

_OF_THE_PROGRAM = ("is killed for memory", "crashes", "fails in its own code", "restarts")
"""Troubles of a program that its last release may have brought, however long it took to show."""
_CROWDED = re.compile(r"too many (?:clients|connections)|connection slots|limited resource", re.IGNORECASE)
_BACK = re.compile(r"roll(?:ed)? ?back|any version|tables?|migrat|go(?:ing)? back", re.IGNORECASE)
_BEFORE = timedelta(minutes=15)


def of_a_rollback(inquiry: Inquiry, item: ObjectRef, trouble: ClaimedTrouble) -> tuple[ReplySentence, ...]:
    """That the last release may have brought it, and what a note says of going back; nothing where a setting did."""
    own = (
        trouble.what.startswith(_OF_THE_PROGRAM)
        and "setting" not in trouble.what
        and " over " not in trouble.what
    )
    change = last_change(inquiry, item) if own and not trouble.change and not trouble.culprit else None
    if change is None or " image " not in change.said:
        return ()
    said = f"It may help: {change.said}, and whether the version before had the trouble is not recorded."
    wrote = note(WorkloadFacts(inquiry, item), _BACK)
    return tuple(filter(None, (ReplySentence(said, change.facts), wrote)))


def of_fewer_pods(inquiry: Inquiry, item: ObjectRef, trouble: ClaimedTrouble) -> tuple[ReplySentence, ...]:
    """That a shared resource ran out right when the workload got more pods."""
    scaled = last_scaled(inquiry, item) if item.kind in ROLLED_OUT and _CROWDED.search(trouble.what) else None
    if scaled is None or trouble.since is None or not timedelta() <= trouble.since - scaled.at <= _BEFORE:
        return ()
    at = when(scaled.at, inquiry.calls.now)
    said = f"Yes, that should help: it began right after {item.name} was scaled to {scaled.to} at {at}."
    wrote = note(WorkloadFacts(inquiry, item), re.compile("pods?", re.IGNORECASE))
    return tuple(filter(None, (ReplySentence(said, (scaled.fact, *trouble.facts)), wrote)))


def of_ending_a_run(inquiry: Inquiry, job: ObjectRef) -> BuiltinReply | None:
    """That the next runs can start once the one that hangs is gone; None where no run holds them up."""
    blocked = next(
        (t for t in diagnose(inquiry).active if t.subject == job and " does not end" in t.what), None
    )
    if blocked is None:
        return None
    said = f"It would let the next runs start, and what this run has not saved is lost: {job.name} {blocked.what}."
    brief = (ReplySentence(said, blocked.facts), last_words(inquiry, job))
    return BuiltinReply(brief=tuple(filter(None, brief)), about=(str(job),))


def too_large_for(inquiry: Inquiry, node: ObjectRef) -> BuiltinReply | None:
    """That a node is no help to a workload which asks for more than the largest node has."""
    waiting = (
        t for t in diagnose(inquiry).active if t.subject in inquiry.subjects and "the largest node" in t.what
    )
    trouble = next(waiting, None)
    if trouble is None:
        return None
    said = condition(trouble)
    brief = (replace(said, text=f"No, {node.name} would not help: {said.text}"), advice(trouble))
    return BuiltinReply(brief=tuple(filter(None, brief)), about=(str(trouble.subject), str(node)))
