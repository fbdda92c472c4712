"""Whether a question that reads like an exact one, for a list or a field, asks for something else."""

from __future__ import annotations

import re

from interlock.agent.builtin.exact.answer import NEAR
from interlock.agent.builtin.exact.plans import FACTS, QUERY, Plan
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.statements import said_of
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.polarity import COMPLAINS

_SHARED_OUT = re.compile(r"\b(?:per|by|(?:for|in) each)\s+(?:ns|namespaces?|nodes?|status|state)\b")
TROUBLED = re.compile(r"\bwhat(?:'?s| is)? (?:up |wrong |the matter |going on )?with\b", re.IGNORECASE)
_WHY = re.compile(r"\bwhy\b")
LIVE = re.compile(
    r"\b(?:is|did|has|was)\b.*\b\d+\.\d[\w.]*\b.*\b(?:live|out|up|through|released|deployed)\b|\b\d+\.\d[\w.]*\b.*\bdid (?:it|that|this)\b|\b(?:and|n) (?:what|who|why|which version)\b",
    re.IGNORECASE,
)
"""Whether a version serves, or two questions: a list of objects answers neither."""
_AGAINST = re.compile(
    r"\b(?:vs|versus|against|close to|near|and|of)(?: what(?:'?s| is))? (?:the |its )?limit", re.IGNORECASE
)
DO_I = re.compile(
    r"\b(?:do|must|should) (?:i|we) (?:need to|have to|worry|care|do (?:something|anything|smth|sth))\b|\b(?:am i|are we) allowed\b",
    re.IGNORECASE,
)
"""Whether somebody has to act: no field of an object says so."""
_WAS = re.compile(r"\bhow many\b.*\bbefore\b", re.IGNORECASE)
"""How many there were: the fields say how many there are."""
WHO = re.compile(
    r"\bwho (?:has |have )?(?:re-?start|delet|kill|scal|creat|stopp|drain|cordon|suspend|set|chang|rais|lower|increas|reduc|renam)\w*",
    re.IGNORECASE,
)
"""A person is asked for, whom no field of an object names."""
_SERVES = re.compile(
    r"\bversion\b.*\b(?:runs?|running|live|serv\w+|production|prod)\b|\b(?:running|live) version\b",
    re.IGNORECASE,
)
WOULD = re.compile(
    r"\b(?:will|would|does|should|can|could|may) (?:an? |i |we |you |it |just |that )*(?:restart|rollback|roll back|reboot|redeploy)",
    re.IGNORECASE,
)
"""What an action would do: no list of what was done answers that."""
_LOG = re.compile(r"\blogs? (?:of|for|from)\b", re.IGNORECASE)
"""The log itself is asked for, and no list of the pods."""
_WAITS = re.compile(r"\bpending\b|\bContainerCreating\b", re.IGNORECASE)
_EVERYWHERE = frozenset({"production", "prod", "live", "cluster"})
"""Where everything runs, unless a namespace has that name."""
STORY = 10
"""Words from which on a text tells before it asks."""
_ASKS_FIRST = re.compile(r"\W*(?:how many|how much|which|list|show|count|number of)\b", re.IGNORECASE)


def is_misread(inquiry: Inquiry, exact: Plan) -> bool:
    """Whether the exact reading of a question misses what it asks."""
    text = inquiry.text
    return (
        exact.why
        or any(words.search(text) for words in (LIVE, TROUBLED, _AGAINST, DO_I, WOULD))
        or _WHY.search(in_english(text.lower())) is not None
        or (exact.use.tool == QUERY and _LOG.search(text) is not None)
        or (exact.use.tool == FACTS and (WHO.search(text) or _WAS.search(text)) is not None)
        or _undivided(text, exact)
        or names_nothing(inquiry, exact)
        or _between_versions(inquiry, exact)
    )


def names_nothing(inquiry: Inquiry, exact: Plan) -> bool:
    """Whether what an exact reading looks for is no object's name: a part of one, a word, or something in a log."""
    return _half_named(inquiry, exact) or _only_logged(inquiry, exact) or _misread(inquiry, exact)


def tells_of_waiting(text: str) -> bool:
    """Whether pods that wait are spoken of, and no list or count of them is asked for."""
    return _WAITS.search(text) is not None and not _ASKS_FIRST.match(text)


def tells_of_a_trouble(inquiry: Inquiry) -> bool:
    """Whether a text tells at length what fails with a workload that is in trouble: then its cause is wanted, whatever is asked last."""
    complains = COMPLAINS.search(inquiry.text) or _WAITS.search(inquiry.text)
    if len(inquiry.text.split()) < STORY or not complains or inquiry.follows:
        return False
    if _ASKS_FIRST.match(inquiry.text):  # no story, and a diagnosis costs many requests
        return False
    named = {item.name for item in inquiry.subjects}
    return any(
        trouble.subject in inquiry.subjects or any(name in trouble.subject.name for name in named)
        for trouble in diagnose(inquiry).active
    )


def _only_logged(inquiry: Inquiry, exact: Plan) -> bool:
    """Whether the name that is asked for is no object's, and some log speaks of it: a machine, a customer."""
    if not exact.name or inquiry.calls.make(exact.use).data.number("found") != 0 or inquiry.mentions:
        return False
    return any(exact.name.lower() in s.text.lower() for s in said_of(inquiry, [exact.name]))


def _misread(inquiry: Inquiry, plan: Plan) -> bool:
    """Whether an ordinary word was read as an image or a place (`shame on them`): nothing is so called."""
    if tells_of_a_trouble(inquiry):
        return True
    if plan.namespace in _EVERYWHERE and plan.namespace not in {o.namespace for o in inquiry.names.objects}:
        return True
    where = plan.use.args.get("where")
    held = [c for c in where if isinstance(c, dict)] if isinstance(where, list) else []
    images = [str(c.get("value")) for c in held if c.get("attribute") == "image"]
    if not any(word and word.isalpha() for word in (plan.namespace, plan.node)) and not images:
        return False
    call = inquiry.calls.make(plan.use)
    near = any(line.startswith(NEAR) or line.endswith("has that name") for line in call.lines)
    return not (near or call.error or call.data.number("count") or call.data.number("found"))


def _between_versions(inquiry: Inquiry, plan: Plan) -> bool:
    """Whether the version of a workload is asked for whose rollout is not done: its object names the new one alone."""
    item = inquiry.rolled_out if plan.use.tool == FACTS and _SERVES.search(inquiry.text) else None
    return item is not None and not WorkloadFacts(inquiry, item).rolled_out


def _half_named(inquiry: Inquiry, plan: Plan) -> bool:
    """Whether a part of a name was read as a whole one: `the retention job` is readings-retention."""
    if not plan.name or inquiry.calls.make(plan.use).data.number("found") != 0 or not inquiry.mentions:
        return False
    typed = plan.name.lower()
    return not any(o.name == typed for o in inquiry.names.objects) and any(
        typed in o.name.split("-") or typed == f"{o.name}s"
        for mention in inquiry.mentions
        for o in mention.objects
    )


def _undivided(text: str, plan: Plan) -> bool:
    """Whether a count for each of something was asked for in a short form, and read as one count."""
    return bool(plan.use.args.get("only_count")) and bool(_SHARED_OUT.search(text.lower()))
