"""Whether somebody has to act now, or it can wait."""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import datetime

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.expected import note_on
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.restarts import last_restart
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.situation import situation
from interlock.agent.builtin.situation_model import continued

_OF_TIME = re.compile(
    r"\b(?:wait|urgent|wake|nights?|morning|office|working hours|ignore|harmless|known|expected|call|page|escalat\w*|nobody|no one|not needed)\b",
    re.IGNORECASE,
)
"""A note that says when somebody has to act."""
_WAITS = r"wait|leave|later"
_BY_HOUR = re.compile(r"\b(?:by|before|until|till|not later than) (\d{1,2}:\d\d)\b", re.IGNORECASE)
_HOUR = re.compile(r"\b(\d{1,2}:\d\d)\b")
_UNTIL = re.compile(r"\b(?:till?|until|to) (\d{1,2})(?::(\d\d))?\b(?! ?%)")
_WAKE = re.compile(r"\b(?:wake|get|call) (?:\w+ ){0,2}up\b")
"""Words in which `up` says nothing of a workload."""


def reply(inquiry: Inquiry) -> BuiltinReply:
    """No where nothing is wrong or a note explains it; else what is wrong, and what a note says of it."""
    current = situation(inquiry)
    if current.well is None or not current.reply.brief:
        return current.reply
    in_time = inquiry.has("tomorrow|today|tonight|wait|later")
    if asks_whether_bad(_WAKE.sub("wake", inquiry.plain)) is False and not in_time:
        return current.answering(bad=False)  # `is it coping?` is no question of when to act
    first, *rest = current.reply.brief
    if current.well:
        item = inquiry.workload
        spoken = note_on(inquiry, item, inquiry.topic) if item else None
        held = WorkloadFacts(inquiry, item) if item and inquiry.has(r"restart\w*") else None
        last = last_restart(inquiry, held) if held else None
        restart = last.sentence(inquiry.calls.now, len(held.pods)) if last and held else None
        more = [s for s in (restart, spoken, *rest) if s and s.text != first.text]
        return replace(current.reply, brief=(_leading("No", first), *more))
    trouble = current.troubles[0] if current.troubles else None
    held = WorkloadFacts(inquiry, trouble.subject) if trouble else None
    said = note(held) if held else None
    if trouble and trouble.ready and trouble.what.startswith("logs ") and said is None:
        # A line that no check knows says too little to wake anybody, or to let them sleep.
        return current.answering(bad=True)
    if held and said and _has_a_deadline(said.text, inquiry.calls.now, _asked_hour(inquiry.plain)):
        until = note(held, lead="Not longer than its note says")
        return replace(current.reply, brief=(*filter(None, [until]), first, *rest))
    if trouble and trouble.revision and trouble.ready:
        head = _leading("It can wait, the old pods still serve", first)
    elif said and _OF_TIME.search(said.text):
        return replace(current.reply, brief=(said, first, *rest))
    elif inquiry.has(_WAITS):
        head = _leading("Better not", first) if trouble and not trouble.ready else first
    else:
        head = _leading("Yes", first)
    return replace(current.reply, brief=(head, *filter(None, [said]), *rest))


def _has_a_deadline(note_text: str, now: datetime, asked: str) -> bool:
    """Whether a note names an hour of today by which something has to be done, or one before the hour that is asked about."""
    hours = [match[1].zfill(5) for match in (_HOUR if asked else _BY_HOUR).finditer(note_text)]
    return any(f"{now:%H:%M}" < hour < (asked or "99") for hour in hours)


def _asked_hour(plain: str) -> str:
    """The hour until which it is to wait; '' where none is named."""
    match = _UNTIL.search(plain)
    return f"{int(match[1]):02}:{match[2] or '00'}" if match else ""


def _leading(head: str, sentence: ReplySentence) -> ReplySentence:
    said = sentence.text.removeprefix("Yes: ").removeprefix("No: ")
    return replace(sentence, text=f"{head}: {continued(said)}")


ASPECT = Aspect(
    name="urgent",
    offers="whether it can wait",
    cues=cues(
        r"""
        9 (?:does|do|did) (?:it|this|that|they) (?:really )?have to (?:be|happen) (?:done )?(?:today|now|tonight|right now).*
        9 (?:is|would) (?:mon|tues|wednes|thurs|fri|satur|sun)day (?:be )?(?:ok|okay|fine|(?:soon|early) enough).*
        9 (?<!who )(?<!whom )(?:do|should|must) (?:i|we) (?:really )?(?:have to |need to )?(?:care|worry|wake|get up|panic|escalate|page|call)\b.*|have to (?:wake|call|page) (?:some|any)(?:one|body)
        9 (?:do|must|should) (?:i|we) (?:need to |have to )?do (?:something|anything|smth|sth)\b.*
        9 (?:do|must|should) (?:i|we) (?:need to |have to )?(?:look into|check|act|react|intervene|change|replace|renew|fix) (?:it|this|that|them)\b.*
        9 (?:does|do) .{3,40} have to (?:run|happen|be \w+) (?:now|today|tonight)|is tomorrow (?:ok|fine|early enough)|tomorrow (?:ok|fine) too
        9 (?:can|could) (?:the )?(?:it|this|that) wait|urgent|(?:an|real) emergency|wait (?:until|till) (?:tomorrow|monday|the morning|morning)
        9 (?:does|do|must|should) (?:it|this|that|they) (?:have to |need to )?be (?:fixed|done|solved|handled) (?:now|tonight|today|right away|immediately)
        """
    ),
    examples=lines(
        """
        can it wait until tomorrow
        do i have to wake somebody for this
        is this urgent
        does it have to be fixed tonight
        do we need to worry about it
        """
    ),
    reply=reply,
)
