"""How many of the things that a business counts, which are no objects: orders, mails, messages in a queue."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects.lastrun import job_of
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.occurrences import newest_like, occurrences, tells_a_number
from interlock.agent.builtin.facts.statements import TopicStatement, all_said, nearest, quoted, said_of
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation
from interlock.core.wording import capital

_WAIT = r"stuck|waiting|pending|queue\w*|backlog|behind|held|left|unsent|piled"
_QUEUED = re.compile(
    r"\d[\d.,]* (?:[a-z]+ ){0,2}(?:waiting|pending|queued|stuck|held|unsent|left|behind)\b"
    r"|\b(?:waiting|pending|queued?|backlog|unsent|lag)(?: size| length)?[=: ]+\d[\d.,]*",
    re.IGNORECASE,
)
_SPENT = r"gone|used|spent|burned|consumed|left|so far"
_AS_GOOD = 0.06
_NUMBER = re.compile(r"\d+")
_UNKNOWN = "I found no such number here."


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The newest line or the setting that tells such a number; of a job what its last run said."""
    job = next((o for o in inquiry.named if o.kind in ("CronJob", "Job")), None)
    if job or (inquiry.follows and job_of(inquiry)):
        return last_run(inquiry, job or job_of(inquiry) or inquiry.subjects[0])
    if inquiry.has(_WAIT) and (count := waiting(inquiry)):
        return count
    spent = inquiry.has(_SPENT)
    item = inquiry.workload if spent or any(mention.sure for mention in inquiry.mentions) else None
    statements = [s for s in nearest(inquiry, item) if any(c.isdigit() for c in s.text)]
    if spent:  # what is spent stands in a log; a setting says how much may be
        statements = [s for s in statements if s.about == "log"] or statements
    if not statements:
        current = situation(inquiry).reply
        return current.leading(ReplySentence(_UNKNOWN))
    best = newest_like(inquiry, _newest_alike(statements))
    counted = None if tells_a_number(best) else occurrences(inquiry, best)
    return BuiltinReply(
        brief=(counted or quoted(best, inquiry.calls.now, numbers=True),),
        sections=(Section("What speaks of it", tuple(s.fact for s in statements)),),
        about=(str(best.workload),) if best.workload else (),
    )


def waiting(inquiry: Inquiry) -> BuiltinReply | None:
    """What the newest line of the workload that is spoken of says of a queue: `kept, 279 waiting`."""
    earlier = inquiry.earlier.about if inquiry.earlier and not inquiry.named else ()
    item = inquiry.workload or next(iter(earlier), None)
    every = [*all_said(inquiry, item), *said_of(inquiry, [item.name], most=40)] if item else []
    counting = [s for s in every if s.about == "log" and _QUEUED.search(s.text)]
    newest = max(counting, key=lambda s: str(s.at), default=None)
    newest = newest or next(
        (s for s in nearest(inquiry) if s.about == "log" and _QUEUED.search(s.text)), None
    )
    if newest is None:
        return None
    item = newest.workload or item
    newest = newest_like(inquiry, newest)
    match = _QUEUED.search(newest.text)
    said = quoted(newest, inquiry.calls.now)
    lead = replace(said, text=f"{capital(match[0].rstrip('.,'))}: {said.text}") if match else said
    # The conversation stays with the consumer: an exporter only tells of its queue.
    return BuiltinReply(brief=(lead,), about=tuple(dict.fromkeys(map(str, (*earlier, item)))))


def _newest_alike(statements: list[TopicStatement]) -> TopicStatement:
    """The newest of those lines that say the same with another number."""
    best = statements[0]
    form = _NUMBER.sub("", best.text)
    same = [s for s in statements if s.score >= best.score - _AS_GOOD and _NUMBER.sub("", s.text) == form]
    return max(same, key=lambda s: (s.at is not None, str(s.at)))


ASPECT = Aspect(
    name="amount",
    offers="a number that logs or settings tell",
    cues=cues(
        r"""
        8 how much (?:of )?(?:\w+ ){0,5}(?:gone|used up|spent|burned|consumed)(?: (?:already|so far|yet))?
        8 how(?:'?s| is| are) (?:the )?(?:\w+ )?(?:queue|backlog)
        4 how many (?!pods|replicas|restarts|instances|nodes|times)|backlog|queue length|how much (?:\w+ )?did (?:we|it|they)
        """
    ),
    examples=lines(
        """
        how many orders failed
        how many mails went out
        how big is the queue
        """
    ),
    reply=reply,
)
