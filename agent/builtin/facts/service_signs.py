"""What the newest log lines tell of the service that a question speaks of: that it is given, or refused."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.occurrences import newest_like
from interlock.agent.builtin.facts.statements import ANSWERS, nearest, quoted, said_of
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.stopwords import ASKED
from interlock.agent.builtin.reply import ReplySentence

_LATELY, _COMPARED = timedelta(minutes=30), 2
_TOLD_APART = 4


def served(inquiry: Inquiry) -> ReplySentence | None:
    """The newest line that tells in the words of the question that it went well: `can people still top up?`"""
    if inquiry.surely_named:
        return None
    now = inquiry.calls.now
    item = inquiry.workload
    every = [*nearest(inquiry), *(nearest(inquiry, item) if item else [])]
    logged = [s for s in every if s.about == "log" and s.score >= ANSWERS]
    newest = (newest_like(inquiry, s) for s in logged[:_COMPARED] if not badness(s.text))
    done = next((s for s in newest if s.at and now - s.at <= _LATELY), None)
    said = quoted(done, now) if done else None
    return replace(said, text=f"It seems so: {said.text}") if said else None


def spared(inquiry: Inquiry, trouble: ClaimedTrouble) -> ReplySentence | None:
    """That a part which the question tells apart works while the rest fails: `do Brevio parcels get labels at least?`"""
    item, now = trouble.subject, inquiry.calls.now
    no_part = {*ASKED, *item.name.split("-")}  # a word of its name stands for the whole
    words = [
        word
        for word in inquiry.topic
        if word.isalpha() and len(word) >= _TOLD_APART and word.lower() not in no_part
    ]
    said = said_of(inquiry, words, name=item.name, namespace=item.namespace, most=80) if words else []
    logged = [s for s in said if s.about == "log" and s.at]
    for word in words:
        holding = [s for s in logged if word.lower() in s.text.lower()]
        fresh = next((s for s in holding if s.at and now - s.at <= _LATELY), None)
        if fresh and word.lower() not in trouble.what.lower() and not any(badness(s.text) for s in holding):
            line = quoted(fresh, now)
            return replace(line, text=f"It seems so: {line.text}")
    return None


def refused(inquiry: Inquiry) -> ReplySentence | None:
    """The newest failure that is told in the words of the question: `can customers still order scenes?`"""
    if inquiry.surely_named:
        return None
    now = inquiry.calls.now
    failed = (
        s for s in nearest(inquiry) if s.about == "log" and badness(s.text) and s.at and now - s.at <= _LATELY
    )
    newest = next(failed, None)
    return quoted(newest, now) if newest else None
