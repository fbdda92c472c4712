"""Checks a rule-based reply against the ranked clues, and corrects or extends the reply.

Rules know how to answer each aspect (type of question), but can pick the wrong workload or change. If the ranking clearly
prefers another one, this module rebuilds the reply. `brief.py` then replaces weak sentences with clues.
Guarantee: every statement about the cluster comes from a rule, or quotes a clue with its evidence.
"""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import SURE, Aspect
from interlock.agent.builtin.aspect_scores import scores
from interlock.agent.builtin.clues.brief import DOUBT, EMPTY, NOT_FOUND, WELL, Brief
from interlock.agent.builtin.clues.clue import CHANGES
from interlock.agent.builtin.clues.ranking import Ranking, ranking
from interlock.agent.builtin.clues.telling import by_whom
from interlock.agent.builtin.facts.explained import with_reasons
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import parse_ref
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, fitted
from interlock.agent.builtin.situation import of_object
from interlock.agent.builtin.situation_model import continued

_OF_NO_CLUE = frozenset(
    {
        "owner",
        "where",
        "count",
        "version",
        "gpus",
        "runbook",
        "code",
        "events",
        "monitors",
        "act",
        "others",
        "outside",
    }
)
"""Aspects that the fields of objects and pages answer."""
_OF_A_SUBJECT = frozenset(
    {"safe", "fix", "since", "scaling", "schedule", "lastrun", "release", "reload", "logs", "crashed"}
)
"""Aspects that have more to say of another workload than how it is."""
_OF_TWO = frozenset({"affected", "same"})
"""Aspects whose subject is another workload than the one in trouble."""
_OF_A_DEED = frozenset({"who", "changed"})
_OF_A_VALUE = frozenset(
    {"setting", "amount", "topic", "schedule", "lastrun", "version", "before", "expiry", "usage"}
)
"""Aspects that no state answers."""
_LISTED = 6
"""From this weight on a list is asked for, and no clue is one."""
_UNREAD = "I cannot tell:"
"""What was refused or did not answer is not replaced by what else could be read."""
_DOUBTFUL, _PLAINLY = 0.25, 0.6
"""The share of a trouble's workload below which it may not be what is complained of, and is no value that is asked for."""
_SWAYS_A_FOLLOW_UP = ((0.6, 4.0),)
_LEAST_DEED, _RATHER = 0.05, 2.0
_BY_DEFAULT = re.compile(r"(?:^Revision | was created at ).*\(\d+ days ago\)")
"""What a workload tells as its last change, however long ago."""


def second_look(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """Return `reply` corrected or extended with the clues for `inquiry`.

    The reply stays unchanged if it is exact, if the question asks for a list, if the data could not be read,
    or if no ranking is available.
    """
    if reply.exact or not reply.brief or not (inquiry.topic or _is_of_a_node(inquiry)):
        return reply
    read = scores(inquiry)
    if read.exact >= _LISTED or reply.brief[0].text.startswith(_UNREAD):
        return reply
    aspect = next((aspect for weight, aspect in read.ranked[:1] if weight >= SURE), None)
    name = aspect.name if aspect else ""
    ranked = ranking(inquiry) if name not in _OF_NO_CLUE or EMPTY.match(reply.brief[0].text) else None
    if ranked is None:
        return reply
    brief = Brief(inquiry, ranked, name)
    if name in _OF_A_DEED and (deed := _of_another_deed(inquiry, reply, ranked)):
        return brief.completed(deed)
    if name not in _OF_TWO and _is_astray(inquiry, reply, ranked):
        anew = brief.completed(_anew(inquiry, reply, ranked, aspect if name in _OF_A_SUBJECT else None))
        if anew.brief and not WELL.match(anew.brief[0].text):
            return anew
    reply = brief.completed(_doubted(inquiry, reply, ranked, name))
    unanswered = name in _OF_A_VALUE and WELL.match(reply.brief[0].text)
    return reply.leading(ReplySentence(f"{NOT_FOUND}.") if unanswered else None)


def _is_of_a_node(inquiry: Inquiry) -> bool:
    """Return whether the question asks what happened to a node, why, or who did it.

    Only annotations and events hold the answer, and no check reads them once the node is Ready again.
    """
    return (
        inquiry.subject is not None
        and inquiry.subject.kind == "Node"
        and inquiry.has("why|who|what happened")
    )


def _doubted(inquiry: Inquiry, reply: BuiltinReply, ranked: Ranking, aspect: str) -> BuiltinReply:
    """Return `reply`, marked "perhaps unrelated" if it begins with a trouble that barely matches the question."""
    first, *rest = reply.brief
    troubled = ranked.troubled(first)
    if not troubled or inquiry.surely_named or inquiry.follows or first.text.startswith(("Yes", "No")):
        return reply
    share = ranked.of(*troubled)
    doubt = replace(first, text=f"{DOUBT}{continued(first.text)}")
    if aspect in _OF_A_VALUE and share < _PLAINLY:
        return replace(reply, brief=(doubt,))
    felt = aspect in ("cause", "over", "") and len(inquiry.topic) > 1
    loose = felt and share < _DOUBTFUL and not ranked.touches(troubled[0])
    return (
        replace(reply, brief=(doubt, *(s for s in rest if not s.text.startswith("Next:"))))
        if loose
        else reply
    )


def _is_astray(inquiry: Inquiry, reply: BuiltinReply, ranked: Ranking) -> bool:
    """Return whether the ranking clearly prefers another workload to those that `reply` begins with."""
    first = reply.brief[0].text
    if ranked.owner.name in first or inquiry.surely_named:
        return False
    about = [item for item in map(parse_ref, reply.about) if item]
    begun = [item for item in about if item.name in first] or about[:1]
    if inquiry.follows:
        return ranked.sways(begun, _SWAYS_A_FOLLOW_UP)
    return ranked.sways(begun) and ranked.touches(ranked.owner)


def _anew(inquiry: Inquiry, reply: BuiltinReply, ranked: Ranking, aspect: Aspect | None) -> BuiltinReply:
    """Build a reply about the top-ranked workload: the answer of `aspect` if given, otherwise the workload's state.

    If that workload has no trouble, prefer a sentence of `reply` about a trouble that is still relevant.
    """
    owner = ranked.owner
    if aspect:
        return aspect.reply(replace(inquiry, meant=owner))
    state = of_object(replace(inquiry, text=owner.name, earlier=None), owner)
    if state.troubles:
        return with_reasons(inquiry, state)
    behind = [s for s in fitted(reply.brief) if ranked.of(*ranked.troubled(s)) > ranked.ASIDE]
    if behind:
        return replace(reply, brief=tuple(behind[:1]), about=tuple(dict.fromkeys((*reply.about, str(owner)))))
    return state.reply


def _of_another_deed(inquiry: Inquiry, reply: BuiltinReply, ranked: Ranking) -> BuiltinReply | None:
    """Return a reply about the top-ranked change for a follow-up that asks who made a change, or None.

    This applies only if `reply` begins with a change that is days old and ranks much lower.
    """
    if not inquiry.follows or not inquiry.has("who|whom") or not _BY_DEFAULT.search(reply.brief[0].text):
        return None
    changes = [(share, clue) for share, clue in ranked.clues if clue.kind in CHANGES]
    reply_share = sum(share for share, clue in ranked.told_by(reply.brief[0]) if clue.kind in CHANGES)
    if not changes or changes[0][0] < max(_LEAST_DEED, _RATHER * reply_share):
        return None
    clue = changes[0][1]
    said = by_whom(inquiry, clue)
    return (
        BuiltinReply(brief=said, about=tuple(dict.fromkeys((str(clue.owner), *reply.about))))
        if said
        else None
    )
