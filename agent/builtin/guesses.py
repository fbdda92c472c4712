"""Keeps a yes or no true to the question where the asker offers a guess or two alternatives."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import VERDICT, BuiltinReply
from interlock.agent.builtin.situation import situation
from interlock.agent.builtin.situation_model import continued, opened

_ALTERNATIVES = re.compile(
    r"\b(?:is|was) (?:it|that|this) (?:on )?(?:(?:us|our \w+) or\b|(?:\S+ ){1,3}or (?:is it |was it )?(?:on )?(?:us|our \w+)\b)",
    re.IGNORECASE,
)
_GUESS = re.compile(
    r"(?:^|[.,;!?] +)(?:(?:is|was|are|were|did) (?:it|we|that|this|they) )?(?:the |an? |(?:r[au]n(?:ning)? )?out of )?"
    r"(?P<guess>memory|ram|oom|gpus?|disk(?: space)?|cpu|quota|bug(?: in (?:[\w-]+ ?){1,4})?)(?: again| maybe)?\?\s*$",
    re.IGNORECASE,
)
"""A last question that only names a resource or a bug: `it keeps restarting. Out of memory?`"""
_SIGNS = {
    "mem": ("memory", "heap", "evict"),
    "ram": ("memory", "heap", "evict"),
    "oom": ("memory", "heap", "evict"),
    "gpu": ("gpu", "cuda"),
    "dis": ("disk", "volume", "storage", "space"),
    "bug": ("own code",),
    "cpu": ("cpu",),
    "quo": ("quota",),
}
"""Words of a trouble that bear a guess out, by the first three letters of the guess."""
_EXPLAINED = re.compile(
    r"taints keep|probe before it is up|cannot pull|does not exist|another processor|configuration error|is cordoned"
    r"|is refused|NetworkPolicy|expired|killed for memory|full disk|quota \S+ of|no node has enough"
)
"""Troubles whose cause is known well enough to rule out another one."""


def true_to_the_guess(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """No yes or no to `is it us or the bank?`; to a guessed resource a yes or no by the cause that was found."""
    if not reply.brief:
        return reply
    first, *rest = reply.brief
    if _ALTERNATIVES.search(inquiry.text):
        return replace(reply, brief=(replace(first, text=opened(VERDICT.sub("", first.text))), *rest))
    guess = _GUESS.search(inquiry.text)
    return _judged(inquiry, reply, guess["guess"]) if guess and guess.start() else reply


def _judged(inquiry: Inquiry, reply: BuiltinReply, guess: str) -> BuiltinReply:
    """The cause first, with whether it is the guessed one; the reply as it is where no cause is known."""
    current = situation(inquiry)
    cause = next((t.what for t in current.troubles[:1] if _EXPLAINED.search(t.what)), "")
    candidates = (reply, current.reply) if inquiry.surely_named else (reply,)
    telling = next((each for each in candidates if cause and cause in each.brief[0].text), None)
    if telling is None:
        return reply
    first, *rest = telling.brief
    right = any(sign in cause.lower() for sign in _SIGNS[guess[:3].lower()])
    said = f"{'Yes' if right else 'No'}: {continued(VERDICT.sub('', first.text))}"
    return replace(telling, brief=(replace(first, text=said), *rest))
