"""How something is: well, in trouble, or well again."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects.amount import waiting
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.nearby import lacked, near_by
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.situation import in_part, situation

_OUTSIDE = "vendor|provider|supplier|partner|third party"
"""Whether these are down, the cluster does not tell."""
_QUEUE = re.compile(r"\b(?:queue|backlog)\b", re.IGNORECASE)
_DOWN, _UP = "down|offline|unreachable", "up|online|reachable|alive"


def _is_down(trouble: ClaimedTrouble) -> bool:
    """Whether something that serves has no ready pod, or a node is lost."""
    return trouble.subject.kind == "Node" or (trouble.ready == 0 and bool(trouble.wanted))


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Yes or no where that is asked, then the state."""
    current = situation(inquiry)
    if other := lacked(inquiry, current):
        return other
    if current.well and _QUEUE.search(inquiry.text) and (count := waiting(inquiry)):
        return replace(current.reply, brief=(*count.brief, *current.reply.brief))
    asks = inquiry.plain.endswith("?") or inquiry.has(r"^(?:is|are|was|were|does|do|did|has|any)")
    up = bool(current.troubles) and all(t.ready for t in current.troubles)
    serving = up and all(t.revision for t in current.troubles)
    if inquiry.subjects and up and inquiry.has(_DOWN) and asks and not inquiry.has("why|since"):
        first, *rest = current.reply.brief
        lead = replace(
            first, text=f"No, {'the old pods still serve' if serving else 'it is up'}, but {first.text}"
        )
        return replace(current.reply, brief=(lead, *rest))
    if (
        inquiry.has(f"{_DOWN}|{_UP}")
        and not inquiry.only_tells
        and not inquiry.has(_OUTSIDE)
        and not inquiry.subjects
        and current.troubles
        and not any(map(_is_down, current.troubles))
    ):
        first, *rest = current.reply.brief
        lead = ReplySentence(
            f"{'No' if inquiry.has(_DOWN) else 'Yes'}, nothing is down, but "
            f"{'one thing is wrong' if len(current.troubles) == 1 else 'there is trouble'}.",
            first.facts,
        )
        return replace(current.reply, brief=(lead, first, *rest))
    if asks and not inquiry.has(rf"what|whats|which|how|who|or (?:not|ok|fine|{_DOWN}|{_UP})"):
        bad = asks_whether_bad(inquiry.plain)
        if bad is False and (part := in_part(inquiry, current)):
            return part
        return current.answering(bad=False if bad is None and inquiry.has("still") else bad)
    if current.well and not current.past and (other := near_by(inquiry, current)):
        return other
    return current.reply


ASPECT = Aspect(
    name="state",
    offers="how a workload, a namespace or the cluster is",
    cues=cues(
        r"""
        6 (?<!when )(?<!why )(?<!long )is (?:it|that|this) (?:broken|down|(?:ok|okay)(?! to\b)|normal|bad|a problem|an issue)
        7 short of (?:pods|replicas|instances)
        5 can (?:i|we|one) (?:\w+ ){0,3}(?:deploy|release|ship|merge)
        2 ok|okay|healthy|health|status|alright|fine|alive|up|on fire|everything|anything (?:broken|wrong|down)|attention|overview|summary|situation
        4 what(?:'?s| is)? (?:with|up with|the matter with|going on with)
        2 what(?:'?s| is| are)? (?:down|broken|wrong|up|going on|happening|failing|red)
        2 (?:has|have|having|had) (?:\w+ )?(?:problems?|issues?|troubles?)
        1 down|broken|wrong|running|works?|working|fails?|failing|worry|problems?|issues?|trouble|bad|state|is broken|stuck|errors
        1 did i miss|look (?:at|around|into)|check|how is|hows|got paged|paged
        """
    ),
    examples=lines(
        """
        is it up?
        how is it doing
        is everything ok in the cluster
        any problems right now?
        what is on fire
        what needs my attention first
        did it recover
        give me a quick health check
        got paged, what is going on
        are card payments still working
        give me an overview of the cluster
        summarise namespace it
        summary of it
        overview of namespace it
        what does this cluster look like
        what is in the cluster
        give me a quick picture of it
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?:so |and |ok |hey |hi |morning |please )*(?:what(?:'?s| is| all is)?|is (?:any|some) ?thing|any ?thing) (?:\w+ )?(?:broken|on fire|down|wrong|failing|burning|red)"
        r"(?: (?:right now|now|today|tonight|this morning|at the moment|currently|here))?\W*$"
        r"|[.!] is (?:there )?(?:any|some) ?thing (?:actually |really )?wrong(?: with it)?\W*$"
    ),
)
