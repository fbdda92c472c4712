"""Whether something crashed or restarted lately, though it may be well now."""

from __future__ import annotations

from datetime import timedelta

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects.changed import window
from interlock.agent.builtin.facts.restarts import last_restart
from interlock.agent.builtin.facts.went_back import TakenBack, taken_back
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import bygone, situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.revisions import RESTARTED
from interlock.core.wording import moment, when

_MINUTES = 2 * 24 * 60
"""What `lately` and a question without a time mean."""


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Yes or no for the time that is asked about, with the last restart; then how it is now."""
    current = situation(inquiry)
    item = inquiry.workload
    if back := _taken_back(inquiry, item):
        return BuiltinReply(
            brief=(*back.sentences(inquiry, "It seems so: "), *(current.reply.brief[:1] if item else ())),
            about=(str(back.item),),
        )
    if current.troubles and not (item and item.kind in ROLLED_OUT and inquiry.has(r"re-?start\w*")):
        return current.answering(bad=True)
    if item is None or item.kind not in ROLLED_OUT:
        past = [bygone(trouble, inquiry.calls.now) for trouble in current.past[:2]]
        return BuiltinReply(
            brief=(*past, *current.reply.brief[:1]),
            sections=current.reply.sections,
            about=current.reply.about,
        )
    workload = WorkloadFacts(inquiry, item)
    if by_hand := _restarted(inquiry, workload):
        return BuiltinReply(brief=(by_hand, *current.reply.brief[:1]), about=(str(item),))
    last, now = last_restart(inquiry, workload), inquiry.calls.now
    if last is None:
        said = ReplySentence(f"No: no pod of {item.name} has restarted.", workload.listed)
        return BuiltinReply(brief=(said, *current.reply.brief[:1]), about=(str(item),))
    fine = inquiry.has(r"ok|okay|fine|healthy|alright|working")
    if current.well and (fine or inquiry.has(r"problems?|worry|issues?|bad|wrong|care|fall over|about to")):
        state = current.answering(bad=asks_whether_bad(inquiry.plain) is not False or not fine).brief[:1]
        return BuiltinReply(brief=(*state, last.sentence(now, len(workload.pods))), about=(str(item),))
    within = now - last.at <= timedelta(minutes=window(inquiry.plain) or _MINUTES)
    restart = last.sentence(now, len(workload.pods))
    head = "Yes: " if within else "Not lately: "
    first = ReplySentence(
        f"{head}{restart.text[:1].lower()}{restart.text[1:]}", restart.facts, restart.counts
    )
    return BuiltinReply(
        brief=(first, *current.reply.brief[:1]),
        sections=(Section("Last restart", last.facts), *current.reply.sections),
        about=(str(item),),
    )


def _taken_back(inquiry: Inquiry, item: ObjectRef | None) -> TakenBack | None:
    """The release that was taken back within the time that is asked about, where somebody asks for an outage."""
    space = item.namespace if item else inquiry.namespace
    if not space or not inquiry.has("down|broken|out|offline|unavailable|dead"):
        return None
    return taken_back(inquiry, space, item.name if item else "", window(inquiry.plain) or _MINUTES)


def _restarted(inquiry: Inquiry, workload: WorkloadFacts) -> ReplySentence | None:
    """That somebody had all pods restarted within the time that is asked about, as `kubectl rollout restart` writes it down."""
    asked = workload.template.text("metadata", "annotations", RESTARTED)
    at, now = moment(asked), inquiry.calls.now
    if at is None or now - at > timedelta(minutes=window(inquiry.plain) or _MINUTES):
        return None
    facts = [fact for line in workload.call.lines if asked in line and (fact := workload.call.fact(line))]
    return ReplySentence(f"Yes: somebody restarted {workload.named.name} at {when(at, now)}.", tuple(facts))


ASPECT = Aspect(
    name="crashed",
    offers="whether it crashed or restarted lately",
    cues=cues(
        r"""
        7 (?:has|have|had|shows?|with|saw|see) (?:already )?(?:\d+|several|many|some|a few) restarts
        5 (?:did|has|have|was|were) (?:\w+ ){1,5}(?:crash\w*|restart\w*|die[ds]?|go down|been down|oom\w*)(?: \w+)? (?:last night|lately|recently|today|yesterday|this (?:morning|week)|overnight)
        """
    ),
    examples=lines(
        """
        did it crash last night
        has it restarted recently
        was it down yesterday
        """
    ),
    reply=reply,
)
