"""`Are all nodes healthy?`: a yes or no, and those that are not. A list of the ready ones would hide the answer."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.exact.answer import answered
from interlock.agent.builtin.exact.plans import plan
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import parse_ref
from interlock.agent.builtin.reply import BuiltinReply

_ASKED = re.compile(
    r"\W*(?:(?:are|is) )?(?:(?:all|every|the|our)(?: of)?(?: the| our)? nodes?|nodes)(?: all| still)? (?:healthy|ready|ok|okay|up|fine|good)\W*",
    re.IGNORECASE,
)
_LOST = re.compile(
    r"\W*(?:(?:did|have) we (?:just )?(?:lose|lost) (?:an?y?|some) nodes?"
    r"|(?:(?:is|are|did) (?:there )?)?(?:an?y?|some) nodes? (?:go |went )?(?:down|dead|lost|die|gone|missing))"
    r"(?: today| again| now| right now)?\W*",
    re.IGNORECASE,
)
"""The same question the other way round."""


def whether_all_are_ready(inquiry: Inquiry) -> BuiltinReply | None:
    """The reply; None where something else is asked, or the nodes cannot be read."""
    of_loss = _LOST.fullmatch(inquiry.text) is not None
    unready = plan("which nodes are not ready") if of_loss or _ASKED.fullmatch(inquiry.text) else None
    reply = answered(inquiry.calls, unready) if unready else None
    count = inquiry.calls.make(unready.use).data.number("count") if unready else None
    if reply is None or count is None:
        return None
    first, *rest = reply.brief
    said = replace(
        first, text=f"{'Yes' if bool(count) == of_loss else 'No'}: {first.text[:1].lower()}{first.text[1:]}"
    )
    nodes = (parse_ref(fact.text.partition(":")[0]) for sentence in rest for fact in sentence.facts)
    return replace(reply, brief=(said, *rest), about=tuple(str(node) for node in nodes if node))
