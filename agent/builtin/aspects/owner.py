"""Who is responsible: the team on labels and annotations, and the code that defines the object."""

from __future__ import annotations

import re

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.beginnings import quota_behind
from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation, troubles_of
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import listed

OWNER = "iac_owner"
_QUOTA = r"who (?:can|may|could) (?:raise|change|increase|lift)|more quota"
_HOURS = re.compile(r"\d:\d\d")
"""Times in somebody's own words are quoted."""
_ON_CALL = re.compile(r"on-?call|pager|escalat", re.IGNORECASE)


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The team first, then the code."""
    active = troubles_of(inquiry) if inquiry.subject is None else ()
    space = ObjectRef("Namespace", "", inquiry.namespace) if inquiry.namespace else None
    quota = (
        next(filter(None, map(quota_behind, diagnose(inquiry).active)), None)
        if inquiry.has(_QUOTA) and not any(o.kind == "ResourceQuota" for o in inquiry.named)
        else None
    )
    item = quota or inquiry.subject or space or (active[0].subject if active else None)
    if item is None:
        return situation(inquiry).reply
    wrote = note(WorkloadFacts(inquiry, item)) if item.kind == "ResourceQuota" else None
    people, facts = _people(inquiry, item)
    code = inquiry.calls.read(OWNER, kind=item.kind.lower(), name=item.name, namespace=item.namespace)
    owned = [
        code.fact(s.text("text"))
        for s in code.data.nodes("statements")
        if s.text("about") in ("owner", "unsure", "candidate")
    ]
    said = [wrote] if wrote else []
    if people:
        # The facts may be of its namespace alone; one of its own bears its name.
        named = WorkloadFacts(inquiry, item).facts("metadata.creationTimestamp")
        said.append(ReplySentence(f"{item.name} belongs to {listed(people)}.", (*facts, *named)))
    if owned:
        said.append(ReplySentence(f"Its code: {owned[0].text}.", (owned[0],)))
    if not people:
        said.insert(
            0, ReplySentence(f"No label of {item.name} or of its namespace {item.namespace} names a team.")
        )
    if not any(_ON_CALL.search(line) for line in people):
        duty = _on_duty(inquiry, item)
        said.append(duty or ReplySentence("Who is on call is not known here."))
    return BuiltinReply(brief=tuple(said), sections=(Section("Code", tuple(owned)),), about=(str(item),))


def _on_duty(inquiry: Inquiry, item: ObjectRef) -> ReplySentence | None:
    """Who is on call for its namespace, where the object itself names only its team."""
    space = WorkloadFacts(inquiry, ObjectRef("Namespace", "", item.namespace)) if item.namespace else None
    named = space.told("oncall", "on-call", "on_call", "pager") if space else {}
    if space is None or not named:
        return None
    key, value = next(iter(named.items()))
    fact = next((line for line in space.call.lines if f"{key}: " in line), "")
    return ReplySentence(
        f"On call: {f'“{value}”' if _HOURS.search(value) else value} (namespace {item.namespace}).",
        (space.call.fact(f"{space.named}: {fact}"),),
    )


def _people(inquiry: Inquiry, item: ObjectRef) -> tuple[list[str], tuple[Fact, ...]]:
    """What the object and its namespace say of a team."""
    holders = [item, *([ObjectRef("Namespace", "", item.namespace)] if item.namespace else [])]
    for holder in holders:
        workload = WorkloadFacts(inquiry, holder)
        team = workload.team()
        if team:
            facts = [
                line
                for line in workload.call.lines
                if any(f"{key}: {value}" in line for key, value in team.items())
            ]
            of = f" of namespace {holder.name}" if holder != item else ""
            said = [f"{value} ({key.rpartition('/')[2]}{of})" for key, value in _each_once(team).items()]
            return said[:3], tuple(workload.call.fact(f"{holder}: {line}") for line in facts)
    return [], ()


def _each_once(team: dict[str, str]) -> dict[str, str]:
    """Without what another value says already: `planning` beside `planning (p.keller)`."""
    return {
        key: value
        for key, value in team.items()
        if not any(value != other and value in other for other in team.values())
    }


ASPECT = Aspect(
    name="owner",
    offers="who is responsible",
    cues=cues(
        r"""
        8 who (?:can|may|could) (?:raise|change|increase|lift)
        8 who (?:do|should|can|must) (?:i|we) (?:ask|call|talk to|ping|tell)
        5 (?<!its )(?<!their )(?<!his )(?<!her )owns?|owner|responsible|on.?call|contact|whom|whose(?! (?:cert|key|token|image))|maintain\w*|wake|who do i ask|looks? after|who (?:can|do|should) i (?:call|ask|wake|page|ping|talk)
        3 which team|team|who can help
        """
    ),
    examples=lines(
        """
        who owns it
        which team is responsible
        who is on call
        whom should I contact about it
        who maintains it
        who do i wake up for this
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^who (?:can|may|could) (?:raise|change|increase|lift|get|order|give|renew|rotate|replace|fix|approve|help|look|restart|sort)\b|^(?:and |so )?who (?:renews|fixes|handles|maintains|looks after)\b"
    ),
)
