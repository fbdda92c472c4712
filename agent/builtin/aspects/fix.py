"""What to do: the next step, the change that can be asked for, the steps of the runbook."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.changed_settings import changed_setting
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.notes import BACK_AGAIN, note
from interlock.agent.builtin.facts.pages import runbook_steps
from interlock.agent.builtin.facts.podlog import quotation, read_log, speaker, spoken
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.nearby import concerns, related
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import HOLDERS, parse_ref
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.sentences import condition
from interlock.agent.builtin.situation import situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import capital

_TELLS = re.compile(
    r"\brun [`'\"“][^`'\"”]{3,60}[`'\"”]|\b(?:with|run|try|execute|by running):? [`'\"]?[a-z][\w./]*-?[\w./-]+ (?:--?)?[a-z][\w-]+[`'\"]?\W*$",
    re.IGNORECASE,
)
"""A line that ends with a command."""
_RUNS = " still runs"
_AGAIN = ReplySentence("If it hangs, stop this run and start the job again.")
_NAMED = re.compile(r"\b(Secret|ConfigMap|NetworkPolicy|PersistentVolumeClaim) ([\w.-]*\w)")


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The advice first, then what it is for."""
    current = situation(inquiry)
    active, found = current.troubles, current.reply
    steps = runbook_steps(inquiry, active[0] if active else None)
    subject = inquiry.subject or next(map(parse_ref, found.about), None)
    own = any(trouble.subject == subject for trouble in active)
    change = changed_setting(inquiry, subject) if subject and not own else None
    if change:
        return replace(found, brief=(change.advice(), *found.brief)).with_sections(steps)
    wrote = note(WorkloadFacts(inquiry, subject)) if subject and not active else None
    if wrote and BACK_AGAIN.search(wrote.text):
        return replace(found, brief=(wrote, *found.brief)).with_sections(steps)
    other = related(inquiry, subject) if not active and subject and inquiry.subjects else None
    if other and subject and current.well and found.brief and not concerns(inquiry, other, subject):
        if _RUNS in found.brief[0].text:
            return replace(found, brief=(_AGAIN, *found.brief))
        nothing = replace(found.brief[0], text=f"Nothing now: {found.brief[0].text}")
        return replace(found, brief=(nothing, *found.brief[1:]))
    if other and other.next:
        said = (
            ReplySentence(capital(other.advice().removeprefix("Next: "))),
            condition(other, inquiry.calls.now),
        )
        return replace(found, brief=said, about=(str(other.subject),)).with_sections(steps)
    if not active or not active[0].next:
        return found.with_sections(steps)
    first = ReplySentence(capital(active[0].advice().removeprefix("Next: ")))
    ask = (
        ReplySentence("Such a change can be asked for with `interlock request`; people approve it.")
        if "request_change" in inquiry.tools
        else None
    )
    command, wrote = _told_by_log(inquiry, active[0]), _note_on_named(inquiry, active[0])
    rest = (s for s in found.brief if not s.text.startswith("Next:"))
    brief = tuple(s for s in (command, first, wrote, *rest, ask) if s)
    return replace(found, brief=brief).with_sections(steps)


def _told_by_log(inquiry: Inquiry, trouble: ClaimedTrouble) -> ReplySentence | None:
    """What the program itself says to run: `release the lock with: permit-admin unlock`."""
    pod = speaker(inquiry, trouble.subject) if trouble.subject.kind in HOLDERS and not trouble.ready else None
    result = read_log(inquiry, pod) if pod else None
    line = next((line for line in reversed(spoken(result)) if _TELLS.search(line)), "") if result else ""
    return quotation(result, [line]) if result and line else None


def _note_on_named(inquiry: Inquiry, trouble: ClaimedTrouble) -> ReplySentence | None:
    """What people wrote on the object that the next step names: how a certificate is renewed, whom to ask."""
    named = _NAMED.search(trouble.next)
    if named is None:
        return None
    item = ObjectRef(named[1], trouble.subject.namespace, named[2])
    return note(WorkloadFacts(inquiry, item), lead=f"A note on {named[2]} says")


ASPECT = Aspect(
    name="fix",
    offers="what to do next",
    cues=cues(
        r"""
        4 fix\w*|repair|solve|resolve|workaround|next steps?|recommend(?:ations?)?|mitigate|remedy|get (?:\w+ ){1,5}(?:going|working|running|back|up) again|do i have to do
        4 what (?:should|can|shall) (?:i|we|one)(?: do)?|what do (?:i|we|one) (?:do|need|have)|what now|what to do|left to do|how do (?:i|we) (?:get|stop|solve|recover|bring)
        6 what (?:do|must|should|would) (?:i|we) (?:have to |need to )?(?:change|set|edit|add)\b.*\b(?:again|works?|working|fix\w*)
        6 (?:set|put|change|turn) (?:it|that|them) back\b.*\bhow|how (?:do|can) (?:i|we) (?:set|put|change|turn) (?:it|that|them) back
        2 help
        """
    ),
    examples=lines(
        """
        how do i fix this
        what should I do now
        how can we get it working again
        next steps?
        what is the quickest way to repair it
        is there a workaround
        do i have to do something right now
        """
    ),
    reply=reply,
    certain=re.compile(r"\b(?:fastest|quickest|easiest|best) (?:way|fix)\b"),
)
