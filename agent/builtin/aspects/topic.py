"""A question about the business that runs here: the statement whose meaning is nearest, if one is near enough."""

from __future__ import annotations

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.felt import felt
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.statements import nearest, quoted
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import COMPLAINS
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import of_object, situation

_SHOWN = 2
_NOTHING, _WHICH = "Nothing here tells that.", "Which workload or namespace do you mean?"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """What settings, notes and logs say that is most like the question, then how its subject is."""
    said = nearest(inquiry, most=_SHOWN)
    failing = said[0].workload if said and badness(said[0].text) else None
    own = of_object(inquiry, failing) if failing else None
    state = own.reply if own and own.troubles else situation(inquiry).reply
    if not said:
        if inquiry.subjects:
            return state
        of_a_trouble = (
            inquiry.follows or COMPLAINS.search(inquiry.text) or felt(inquiry, diagnose(inquiry).active)
        )
        return (
            state.leading(ReplySentence(_NOTHING))
            if of_a_trouble
            else BuiltinReply(brief=(ReplySentence(f"{_NOTHING} {_WHICH}"),))
        )
    quotations = tuple(quoted(s, inquiry.calls.now, numbers=True) for s in said[:1])
    return BuiltinReply(
        brief=(*quotations, *state.brief[:1]),
        sections=(Section("What speaks of it", tuple(s.fact for s in said)), *state.sections),
        about=(*(str(s.workload) for s in said[:1] if s.workload), *state.about),
    )


ASPECT = Aspect(
    name="topic",
    offers="what settings, notes and logs say of a topic",
    cues=cues(r"3 what happens (?:to|with) (?!it\b)\w+"),
    examples=lines(
        """
        what happens to cancelled orders
        can customers still use the old one
        is the price with tax
        """
    ),
    reply=reply,
)
