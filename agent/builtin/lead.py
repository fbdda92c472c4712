"""What stands first in a reply: a plain yes or no, or the statement of the cluster that is most like the question.

People ask in the words of their business. Where these are no names, the log line or setting whose meaning is nearest to
the question often is the answer.
"""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import SURE
from interlock.agent.builtin.aspect_scores import scores
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.statements import ANSWERS, OF_NUMBERS, TopicStatement, nearest, quoted
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.question.stopwords import ASKED, KIND_WORDS
from interlock.agent.builtin.reply import VERDICT, BuiltinReply
from interlock.agent.builtin.situation_model import opened
from interlock.tools.kubernetes.relevance import stem, stems
from interlock.tools.logs.message import message

_YES_OR_NO = re.compile(r"(?:Yes|No)\b")
_HAVE_TO = r"(?:do|must|should|have) (?:i|we) (?:have to|need to|must|do|worry)|need to do (?:any|some)thing|(?:do|does|will) (?:\w+ ){1,3}(?:have|need) to"
"""A yes or no to it is no yes or no to how something is."""
_CHANGED = re.compile(r" (?:was|were) changed at ")
_COUNTED = re.compile(r"^\S+ has \d+ pods?\b")
_OF_A_VALUE = r"^(?:\w+ )?(?:how (?:many|much|long|late|early|far)|until (?:when|what time)|from (?:when|what)|at what|when (?:do|does)|what(?:'?s| is| are)?) .*"
_OF_PODS = r"mem|ram|us(?:e|es|ing)|pods?|replicas?|copies|instances|memory|cpu|disk|version|wrong|going on|up with|changed|failed|error\w*|restart\w*|node|why"
"""What no setting tells: how things are."""
_OF_A_QUEUE = r"waiting|waits?|queued|stuck|left|open|pending|right now|now"
_WRONG = r"going on|wrong|why|broken|complain\w*|say|no|not|never|dont|cant|missing"
_ALIKE = 20
"""Letters by which two lines are told apart."""
_CLOSE = 0.05
"""Two settings of one workload that are as like a question are both told."""
_PLAIN = 0.6
"""How like a question for a value a setting or line has to be to go before what a named workload is otherwise told of."""
_OF_FACTS = frozenset({"state", "cause", "count", "usage", "setting", "logs", "release", "affected"})
"""Aspects of a question that a single line or setting may answer."""


def led(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """The reply with what answers the question in its first sentence."""
    reply = _ordered(inquiry, reply)
    if reply.brief and _CHANGED.search(reply.brief[0].text):
        return reply  # what somebody changed tells more than a line that is worded alike
    if reply.brief and _COUNTED.search(reply.brief[0].text):
        return reply
    if value := _value(inquiry, reply):
        return value
    least = ANSWERS if _is_unsure(inquiry) else _PLAIN if _asks_a_value(inquiry) else None
    first = next(iter(nearest(inquiry, most=1)), None) if least else None
    if (
        first is None
        or not least
        or first.score < least
        or any(first.fact in s.facts for s in reply.brief[:1])
    ):
        return reply
    if first.about == "log" and _tells_of(reply, first):
        said = quoted(first, inquiry.calls.now)
        words = message(first.text.removeprefix("logged “"))[:_ALIKE]
        more = badness(first.text) and words not in reply.brief[0].text
        return replace(reply, brief=(reply.brief[0], said, *reply.brief[1:])) if more else reply
    if inquiry.has(_WRONG) and _in_trouble(reply):
        return reply  # what is wrong was found, and this line is another's
    if first.about == "annotation" and (first.score < _PLAIN or "change-cause" in first.text):
        return reply
    if (
        first.about == "log"
        and (inquiry.only_tells or (asks_whether_bad(inquiry.plain) and inquiry.whether))
        and not badness(first.text)
    ):
        return reply  # a line of everyday work says nothing of a trouble
    said = quoted(first, inquiry.calls.now, numbers=inquiry.has(OF_NUMBERS))
    if reply.brief and _YES_OR_NO.match(reply.brief[0].text):
        return replace(reply, brief=(reply.brief[0], said, *reply.brief[1:]))
    about = (*([str(first.workload)] if first.workload else []), *reply.about)
    return replace(reply, brief=(said, *reply.brief), about=tuple(dict.fromkeys(about)))


def _tells_of(reply: BuiltinReply, said: TopicStatement) -> bool:
    """Whether the reply begins with a trouble of the very workload that wrote a line: what is wrong says more than a line of it."""
    return _in_trouble(reply) and said.workload is not None and str(said.workload) in reply.about


def _in_trouble(reply: BuiltinReply) -> bool:
    return any(section.title in ("Cause", "Symptoms") for section in reply.sections)


def _value(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply | None:
    """The setting that answers a question for a value: `how many hours before a class can people still cancel`.

    A question for two values is answered by two settings of one place.
    """
    if not inquiry.has(_OF_A_VALUE) or inquiry.has(f"{_OF_PODS}|{_OF_A_QUEUE}") or inquiry.follows:
        return None
    aspects = scores(inquiry).ranked
    if aspects and aspects[0][0] >= SURE and aspects[0][1].name not in _OF_FACTS:
        return None
    sure = any(mention.sure and mention.objects[0].kind != "Namespace" for mention in inquiry.mentions)
    item = inquiry.workload if sure else None
    settings = [s for s in nearest(inquiry, item) if s.key and s.score >= ANSWERS]
    asked = {stem(word.lower()) for word in inquiry.words}
    settings = [s for s in settings if asked & set(stems(s.key)) or s.score >= _PLAIN or item]
    if not settings:
        return None
    best = settings[0]
    second = (
        s
        for s in settings[1:]
        if s.holder == best.holder and asked & (set(stems(s.key)) - set(stems(best.key)))
    )
    near = (s for s in settings[1:] if item and best.score - s.score <= _CLOSE and s.holder == best.holder)
    more = [next(second, None) if inquiry.has("and") else next(near, None)]
    said = tuple(quoted(s, inquiry.calls.now) for s in (best, *more) if s)
    return replace(reply, brief=said, about=(str(best.workload),) if best.workload else reply.about)


def _ordered(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """A plain yes or no goes first; of when, which or what has to be done it would answer another question."""
    aspects = scores(inquiry).ranked
    of_deeds = inquiry.has(_HAVE_TO) and not (aspects and aspects[0][1].name in ("urgent", "reload"))
    if of_deeds or not inquiry.whether:
        said = (replace(s, text=opened(VERDICT.sub("", s.text))) for s in reply.brief)
        return replace(reply, brief=tuple(said))
    answers = sorted(reply.brief, key=lambda s: not _YES_OR_NO.match(s.text))
    rest = (replace(s, text=opened(VERDICT.sub("", s.text))) for s in answers[1:])
    return replace(reply, brief=(*answers[:1], *rest))


def _asks_a_value(inquiry: Inquiry) -> bool:
    """Whether something is asked that no aspect is about: `max_connections of portal db?`, `the price per minute at night`."""
    if inquiry.follows or inquiry.has(r"why|wrong|going on|happen\w*"):
        return False
    if inquiry.has(r"^(?:is|are|was|can|could|do|does|did|has|have|should|may|will) .*"):
        return False
    aspects = scores(inquiry).ranked
    return not aspects or (aspects[0][0] < SURE and inquiry.has(r"how (?:big|long|full|far|large)"))


def _is_unsure(inquiry: Inquiry) -> bool:
    """Whether nothing is named by its whole name, and the words say more than the aspect takes."""
    if inquiry.follows or any(m.sure and m.objects[0].kind != "Namespace" for m in inquiry.mentions):
        return False
    if inquiry.has(r"restart\w*|pods?|replicas"):
        return False
    aspects = scores(inquiry).ranked
    name = aspects[0][1].name if aspects else "state"
    rest = [w for w in inquiry.words if w.lower() not in ASKED and w.lower() not in KIND_WORDS]
    parts = {stem(part) for item in inquiry.named for part in item.name.split("-")}
    told = [word for word in rest if stem(word.lower()) not in parts]
    return name in _OF_FACTS and (bool(told) or (name in ("count", "usage") and bool(rest)))
