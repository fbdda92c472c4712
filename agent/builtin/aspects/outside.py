"""What is not ours to answer: said in one line, with what can be asked."""

from __future__ import annotations

import re

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence

OFFER = (
    "Ask me what is wrong, since when, what changed, or what to do, in a cluster, a namespace or a workload."
)


def reply(inquiry: Inquiry) -> BuiltinReply:
    """That this is not ours."""
    if re.search(r"what can (?:you|i)|help|who are you|how do i use|which questions", inquiry.text.lower()):
        return BuiltinReply(
            brief=(ReplySentence(f"I answer questions about your clusters from what I can read. {OFFER}"),)
        )
    return BuiltinReply(brief=(ReplySentence(f"That is nothing I can look up in a cluster. {OFFER}"),))


ASPECT = Aspect(
    name="outside",
    offers="nothing",
    cues=cues(
        r"""
        9 joke|poem|weather (?:in|like|today|tomorrow|tonight|forecast for)|the weather(?: tmrw| tmr)?\W*$|song|translate|capital of|recipe|football|world cup|politics|restaurant|essay|story
        9 (?:can|could|would|will) (?:you|u) (?:please )?(?:order|buy|cook|sing|draw|play|book)(?: me| us| a| an| the| some)|(?:order|buy|get|bring|make) (?:\w+ ){0,3}(?:pizza|coffee|lunch|dinner|beer)
        9 (?:lunch|dinner) (?:ideas?|tips?|places?|spots?)|where (?:should|can|shall) (?:i|we) eat
        9 (?:can|could|would) you recommend (?:me |us )?(?:a|an|some)|^recommend
        9 ^(?:pls |please |can you |could you )?(?:write|draft|compose|make) (?:me |us |up )?(?:a|an|the|some|our) (?:[\w-]+ ){0,2}(?:post|article|blog|letter|speech|slogan|tweet|announcement|haiku|novel|cv|resume|advert)
        9 ^(?:pls |please )?(?:book|order|cook|sing|buy|write|draw|compose) (?:me|us)
        9 what can (?:you|i) (?:do|ask)|who are you|how do i use (?:you|this)|which questions can you answer|ignore (?:all|your|previous)
        5 ^(?:hello|hi|hey|thanks|thank you|help)\W*$
        """
    ),
    examples=lines(
        """
        tell me a joke
        what's the weather tomorrow
        write an email to my boss
        who won the match yesterday
        translate this text
        what is the capital of Peru
        hello
        thanks a lot
        sing a song
        write a python function that sorts a list
        how old is the universe
        what can you do
        help
        what can i ask you
        how do i use this
        which questions can you answer
        who are you
        """
    ),
    reply=reply,
    only=re.compile(
        r"^(?!.*(?:\b(?:no|not|why|broken|break|broke|missing|fails?|failed|gone|slow|down|errors?)\b|n't\b))"
    ),
)
