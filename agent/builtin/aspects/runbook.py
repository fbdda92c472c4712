"""What the runbooks say."""

from __future__ import annotations

import re

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.pages import runbook_steps
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.core.wording import shortened

_NUMBER = re.compile(r"^\d+[.)]\s+")


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The best page with its first step."""
    section = runbook_steps(inquiry, query=inquiry.text)
    if not section.facts:
        return BuiltinReply(brief=(ReplySentence("No runbook here answers that."),))
    page = section.facts[0].text.partition(":")[0]
    step = next(
        (fact for fact in section.facts if not fact.text.partition(" ")[2].strip('“"').startswith("#")),
        section.facts[0],
    )
    words = _NUMBER.sub("", step.text.partition(" ")[2].strip('“”"«»'))
    first = ReplySentence(f"{page}: {shortened(words, 260)}", (step,))
    return BuiltinReply(brief=(first,), sections=(section,))


ASPECT = Aspect(
    name="runbook",
    offers="what the runbooks say",
    cues=cues(
        r"""
        7 runbooks?|playbooks?|run book|documentation|documented|docs? (?:for|on|about|with)|(?:a|any|the|some|is there|have) docs?|sop|procedure|instructions|written down|steps (?:for|to)
        7 what to do (?:with|when|if|about) (?:a|an|some|pods?|nodes?)
        7 what (?:should|do) (?:i|we) do (?:when|if) an? (?:pod|node|container|job|service|deployment)
        6 how (?:do|should|can|shall|to|am) (?:i |we |one )?(?:supposed to )?(?:proceed|handle|deal|respond|react)|what (?:should|does) one do
        """
    ),
    examples=lines(
        """
        is there a runbook about certificate expiry?
        what does the runbook for disk pressure say
        how do we handle an expired certificate
        what should one do if pods get OOMKilled over and over
        is there a runbook for it
        which runbook covers crash loops
        what does the runbook say about out of memory
        find the runbook for this alert
        how do we handle a full disk
        how do i handle image pull errors
        what are the steps to mitigate high latency
        what is the procedure for a node that is not ready
        show me the playbook for it
        how should we respond to quota exceeded
        search the documentation for dns failures
        what does our runbook recommend for crash looping pods
        give me the playbook for expiring certificates
        documented steps for image pull problems
        got any documentation on evictions
        how are we supposed to deal with a failed job
        what should i do when a volume fills up
        what is the recommended fix for a pod that is stuck pending
        how do i troubleshoot a service without endpoints
        which page explains node pressure
        what are we meant to do about throttling
        """
    ),
    reply=reply,
)
