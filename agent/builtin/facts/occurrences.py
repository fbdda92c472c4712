"""How often a workload logged lines of one kind, and from when to when: the answer where no line tells the number itself."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.facts.calls import MONTH_MINUTES
from interlock.agent.builtin.facts.statements import TopicStatement
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import ReplySentence
from interlock.agent.citations.sentences import quoted_line
from interlock.core.wording import clock, moment, shortened
from interlock.tools.logs.message import message

SEARCH = "log_search"
_OWN_NUMBER = re.compile(
    r"(?<![\w.:/#-])\d[\d,.]*\s+(?!ms\b|s\b|seconds?\b|minutes?\b|min\b|h\b|hours?\b|of\b)[a-z]{3,}"
    r"|(?:count|total|sent|failed|waiting|pending|size|queue\w*|backlog|depth|rows|orders|charged|declined|bounced|skipped|deleted)[=: ]+\d",
    re.IGNORECASE,
)
"""A line that counts: `1274 labels waiting`, `sent=48702`."""
_LEAST, _QUOTED = 6, 90


def tells_a_number(statement: TopicStatement) -> bool:
    """Whether the statement itself says how many."""
    return statement.about != "log" or bool(_OWN_NUMBER.search(message(_line(statement))))


def occurrences(inquiry: Inquiry, statement: TopicStatement) -> ReplySentence | None:
    """How many lines like this one there are; None where they cannot be counted."""
    item, common = statement.workload, _common(message(_line(statement)))
    if item is None or len(common) < _LEAST:
        return None
    search = inquiry.calls.read(
        SEARCH,
        namespace=item.namespace,
        workload=item.name,
        text=common,
        since_minutes=MONTH_MINUTES,
        patterns=True,
    )
    count = search.data.number("total") or 0
    patterns = search.data.nodes("patterns")
    first = min(filter(None, (moment(p.text("first")) for p in patterns)), default=None)
    last = max(filter(None, (moment(p.text("last")) for p in patterns)), default=None)
    if not count or first is None or last is None:
        return None
    now = inquiry.calls.now
    times = "once" if count == 1 else f"{count} times"
    span = f"at {clock(last, now)}" if count == 1 else f"from {clock(first, now)} to {clock(last, now)}"
    said = f"{item.name} logged “{shortened(common, _QUOTED)}” {times}, {span}."
    return ReplySentence(
        said, (*(search.fact(line) for line in search.lines[:3]), statement.fact), (count, first, last)
    )


def newest_like(inquiry: Inquiry, statement: TopicStatement) -> TopicStatement:
    """The newest line of the same kind: a number that was logged an hour ago is an old one."""
    item, common = statement.workload, _common(message(_line(statement)))
    if statement.about != "log" or item is None or len(common) < _LEAST:
        return statement
    search = inquiry.calls.read(
        SEARCH,
        namespace=item.namespace,
        workload=item.name,
        text=common,
        since_minutes=MONTH_MINUTES,
        limit=1,
    )
    newest = next(iter(search.data.nodes("lines")), None)
    at, text = (moment(newest.text("at")), search.data.text("text")) if newest else (None, "")
    if at is None or not text or (statement.at and at <= statement.at):
        return statement
    return replace(statement, text=f"logged “{text}”", at=at, fact=search.fact(quoted_line(search.lines[0])))


def _line(statement: TopicStatement) -> str:
    return statement.text.removeprefix("logged “").removesuffix("”")


def _common(line: str) -> str:
    """The longest part without a digit: what lines of one kind share."""
    runs: list[list[str]] = [[]]
    for word in line.split():
        if any(letter.isdigit() for letter in word):
            runs.append([])
        else:
            runs[-1].append(word)
    return max((" ".join(run) for run in runs), key=len)
