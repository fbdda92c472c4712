"""What is wrong near a thing that is well itself: whoever complains feels it there."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.facts.beginnings import edit_behind, reason
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.edits import edits
from interlock.agent.builtin.facts.felt import felt
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.statements import all_said
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import HOLDERS
from interlock.agent.builtin.question.polarity import COMPLAINS
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.sentences import advice, condition
from interlock.agent.builtin.situation_model import Situation
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.kubernetes.relevance import stem, stems

_LATELY = timedelta(days=7)
GET_ERRORS = re.compile(
    r"\b(?:gets?|getting|see|sees|seeing) (?:an? |only |lots of )?errors?\b", re.IGNORECASE
)
_HOUR, _NEAR = re.compile(r"\b([01]?\d|2[0-3]):([0-5]\d)\b"), 3
_DAY = timedelta(days=1)
LACKS = re.compile(
    r"n['’]t\b(?! (?:\w+ )?(?:ready|running|up|ok|healthy|working)\b)|\b(?:no|not(?! (?:ready|running|up|ok|healthy|working))|nothing|never|missing|empty|without|n't|(?:did|do|does|is|are|was|ca|wo|have|has)nt)\b",
    re.IGNORECASE,
)
"""Something that should come does not: the reason may lie in what brings it."""


def near_by(inquiry: Inquiry, situation: Situation) -> BuiltinReply | None:
    """What is wrong near the thing that was named, where that is well and still something is amiss."""
    item = inquiry.subject
    if situation.reply.brief and situation.reply.brief[0].text.startswith("The schedule `"):
        return None  # the hour is explained
    sure = any(m.sure and m.objects[0].kind != "Namespace" for m in inquiry.mentions)
    complains = LACKS.search(inquiry.text) or inquiry.only_tells
    if item is None or not item.namespace or (sure and not complains and not _at_that_hour(inquiry)):
        return None
    amiss = COMPLAINS.search(inquiry.text) is not None or inquiry.only_tells or not inquiry.whether
    active = diagnose(inquiry).active
    if active and not sure and GET_ERRORS.search(inquiry.text):
        other: ClaimedTrouble | None = felt(inquiry, active) or active[0]
    else:
        other = related(inquiry, item, beside=amiss)
    if other is None:
        return None
    wrong = (
        condition(other, inquiry.calls.now, near=item.namespace),
        reason(inquiry, other, edit_behind(inquiry, other)),
        advice(other),
    )
    # Of a thing that was named by a part of its name nobody may have asked; the trouble is what is felt.
    chance = (
        not GET_ERRORS.search(inquiry.text)
        and felt(inquiry, [other]) is None
        and other.subject.name not in _named_by(inquiry, item)
    )
    said: tuple[ReplySentence | None, ...]
    if other.subject == item:  # only who looks at its surroundings sees it
        said = wrong
    elif (sure or chance) and item.name not in other.what:
        said = (*situation.reply.brief[:1], *wrong)
    else:
        said = (*wrong, *(situation.reply.brief[:1] if situation.well is not None else ()))
    return replace(situation.reply, brief=tuple(filter(None, said)), about=(str(other.subject), str(item)))


def lacked(inquiry: Inquiry, situation: Situation) -> BuiltinReply | None:
    """What may keep something from coming, where what should bring it is well: an edit of its settings, a trouble beside it."""
    if not situation.well or not LACKS.search(inquiry.text):
        return None
    item = inquiry.subject
    edit = next(iter(edits(inquiry, item)), None) if item and item.kind in HOLDERS else None
    if edit and inquiry.calls.now - edit.at <= _LATELY and edit.held.named.kind == "ConfigMap":
        said = (*edit.sentences(inquiry.calls.now), *situation.reply.brief[:1])
        return replace(situation.reply, brief=said)
    return near_by(inquiry, situation)


def concerns(inquiry: Inquiry, trouble: ClaimedTrouble, item: ObjectRef) -> bool:
    """Whether a trouble has to do with a thing that was named in full: by its words, its name or the settings."""
    sure = inquiry.follows or any(mention.sure and item in mention.objects for mention in inquiry.mentions)
    return (
        not sure
        or item.name in f"{trouble.subject.name} {trouble.what} {trouble.peer}"
        or trouble.subject.name in _named_by(inquiry, item)
        or felt(inquiry, [trouble]) is not None
    )


def _named_by(inquiry: Inquiry, item: ObjectRef) -> str:
    """What its settings say: whom it calls."""
    return " ".join(s.text for s in all_said(inquiry, item) if s.key)


def _at_that_hour(inquiry: Inquiry) -> ClaimedTrouble | None:
    """The trouble that began at the hour which the question names: `the charts stop at 3:41`."""
    hours = [int(match[1]) * 60 + int(match[2]) for match in _HOUR.finditer(inquiry.text)]
    began = (
        ((t, t.start.hour * 60 + t.start.minute) for t in diagnose(inquiry).active if t.start)
        if hours
        else ()
    )
    return next((t for t, minute in began if any(abs(minute - hour) <= _NEAR for hour in hours)), None)


def related(inquiry: Inquiry, item: ObjectRef, *, beside: bool = True) -> ClaimedTrouble | None:
    """The trouble that may be felt in a workload: of what its settings name, of what speaks of it, else `beside` it in its namespace."""
    every = diagnose(inquiry).active
    if own := next((t for t in every if t.subject == item), None):
        return own
    active = [t for t in every if t.subject.name != item.name]
    named = _named_by(inquiry, item)
    relied = [
        t
        for t in active
        if re.search(rf"\b{re.escape(t.subject.name)}\b", named) or item.name in f"{t.what} {t.peer}"
    ]
    own_space = diagnose(inquiry, namespace=item.namespace).active if item.namespace else ()
    here = [
        t
        for t in own_space
        if beside and t.subject.namespace == item.namespace and t.subject.name != item.name
    ]
    if then := _at_that_hour(inquiry):
        return then
    sure = any(mention.sure and mention.objects[0].kind != "Namespace" for mention in inquiry.mentions)
    topic = {stem(word.lower()) for word in inquiry.topic}
    alike = (
        next((t for t in active if topic & set(stems(t.subject.name))), None)
        if sure
        else felt(inquiry, active)
    )
    clients = [t for t in here if re.search(rf"\b{re.escape(item.name)}\b", _named_by(inquiry, t.subject))]
    near = alike or next(iter([*relied, *clients, *here]), None) or felt(inquiry, active)
    return near or (None if inquiry.named else _only_one(inquiry, active))


def resting(inquiry: Inquiry, item: ObjectRef) -> tuple[ReplySentence, ...]:
    """That a job beside a thing which is well is suspended: whoever misses something may miss what it brings."""
    if not (COMPLAINS.search(inquiry.text) or inquiry.only_tells):
        return ()
    rows = inquiry.calls.read("kubernetes_list", kind="cronjobs", namespace=item.namespace, limit=1000).rows
    asleep = [ObjectRef("CronJob", item.namespace, row.text("name")) for row in rows if row.flag("suspend")]
    said = last_run(inquiry, asleep[0]).brief[:2] if len(asleep) == 1 else ()
    return tuple(replace(s, text=s.text.removeprefix("No: ")) for s in said)


def _only_one(inquiry: Inquiry, active: Sequence[ClaimedTrouble]) -> ClaimedTrouble | None:
    """Where people complain and one thing alone broke since yesterday, that is what they feel."""
    lately = [t for t in active if t.start and inquiry.calls.now - t.start <= _DAY]
    return lately[0] if len(lately) == 1 and COMPLAINS.search(inquiry.text) else None
