"""Who did something that is no rollout: created, started, scaled, cordoned or suspended it."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import changed
from interlock.agent.builtin.facts.disruption import autoscaler
from interlock.agent.builtin.facts.edits import edits
from interlock.agent.builtin.facts.notes import note, person
from interlock.agent.builtin.facts.scaled import by_itself, last_scaled, newest_scaled
from interlock.agent.builtin.facts.started_jobs import job_before
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT, parse_ref
from interlock.agent.builtin.question.topic import speaker_of
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.situation import situation, troubles_of
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, when

_DEEDS = r"took|take|re-?start\w*|delet\w*|kill\w*|start\w*|creat\w*|appl(?:y|ied)|scal\w*|cordon\w*|suspend\w*|paus\w*|trigger\w*|install\w*|add\w*|drain\w*|switch\w*|stop\w*|disabl\w*|turn\w*|launch\w*|submit\w*|kick\w*|book\w*|reserv\w*|ran|run|wrote|made|set"

_OF_A_DEED = re.compile(
    r"scal|->|→|stop|switch|off\b|\bset\b|paus|cordon|clos|suspend|restart|start|chang|mov|until|since|by [A-Z]|, [A-Z]\w+|\. [A-Z]\w+ [A-Z]",
)
"""A note on what somebody did, and no description."""
_SIGNED = re.compile(r"[.,] [A-Z][\w'-]+ [A-Z][\w'-]+\W*$|\b(?:by|from) [A-Z]|\bby [a-z]+[.@][a-z]")
"""A note with the name of who wrote it."""
_KEY = re.compile(r"\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b")
"""A setting as it is written: GEO_CACHE_HOURS set to 0 is no workload that was scaled to 0."""
_MOST = 20
"""Nodes that are looked at."""
_RESTS = r"(?:scale\w*|turn\w*|switch\w*|took|take\w*) (?:\w+ ){0,2}(?:down|off)|to (?:0|zero)|stopp\w*|paus\w*|disabl\w*"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Who set a value that is named as it is written; else who did something to an object."""
    key = _KEY.search(inquiry.text)
    edited = changed.of_setting(replace(inquiry, text=f"who changed {key[0]}")) if key else None
    return edited or _of_an_object(inquiry)


def _of_an_object(inquiry: Inquiry) -> BuiltinReply:
    """The person whom its annotations name; else that the cluster does not record it."""
    found = situation(inquiry).reply
    spoken_of = None if inquiry.named or inquiry.follows else speaker_of(inquiry)
    item = spoken_of or inquiry.subject or next(filter(None, map(parse_ref, found.about)), None)
    rests, scaling = inquiry.has(_RESTS), inquiry.has(r"scal\w*")
    if not (rests or scaling) and (edited := changed.of_setting(inquiry, only_edited=True)):
        return edited
    if (
        inquiry.has(r"nodes?|server|machine")
        and not any(o.kind == "Node" for o in inquiry.named)
        and (node := _closed_node(inquiry))
    ):
        return reply(replace(inquiry, text=f"{inquiry.text} {node}"))
    if edited := changed.of_named_key(inquiry):
        return edited
    if item and not inquiry.named and not scaling and (named := changed.of_named_object(inquiry, item)):
        return named
    if item is None:
        return changed.reply(inquiry)
    item = newest_scaled(inquiry, item) if scaling and not inquiry.named else _asleep(inquiry, item)
    item = _started(inquiry) or _scaler(inquiry, item) or item
    held = WorkloadFacts(inquiry, item)
    said = person(held, inquiry.plain.split())
    if rests and held.wanted and held.well:
        return _runs(held, found)
    first = said or _pausing(inquiry, held) or _without_a_name(inquiry, held)
    why = note(held, _SIGNED)
    said_there = why is not None and said is None and _OF_A_DEED.search(why.text) is not None
    dated = (
        [first]
        if held.paused and item.kind == "CronJob" and why and not _SIGNED.search(why.text.rstrip("”"))
        else []
    )
    brief = (why, *dated) if said_there else (first, *filter(None, [why]))
    return BuiltinReply(brief=tuple(filter(None, brief)), sections=found.sections, about=(str(item),))


def _without_a_name(inquiry: Inquiry, held: WorkloadFacts) -> ReplySentence:
    """What is recorded where no person is: when it was scaled or created."""
    item = held.named
    scaled = last_scaled(inquiry, item) if item.kind in ROLLED_OUT else None
    if scaled and held.wanted == scaled.to:
        with_ = f" with {scaled.by}" if scaled.by else ""
        text = f"It was scaled to {scaled.to} at {when(scaled.at, inquiry.calls.now)}{with_}; who did it is not recorded."
        return by_itself(inquiry, item, scaled.at) or ReplySentence(text, (scaled.fact,))
    created = held.object.created
    at = f"; it was created at {when(created, inquiry.calls.now)}" if created else ""
    return ReplySentence(
        f"The cluster does not record who did it{at}.", held.facts("metadata.creationTimestamp")
    )


def _pausing(inquiry: Inquiry, held: WorkloadFacts) -> ReplySentence | None:
    """When and with which program a CronJob was suspended."""
    every = edits(inquiry, held.named) if held.paused and held.named.kind == "CronJob" else []
    edit = next((edit for edit in every if "suspend" in edit.keys), None)
    if edit is None:
        return None
    tool = f" with {edit.by}" if edit.by else ""
    said = f"It was suspended at {when(edit.at, inquiry.calls.now)}{tool}; who did it is not recorded."
    return ReplySentence(said, (edit.fact,))


def _scaler(inquiry: Inquiry, item: ObjectRef) -> ObjectRef | None:
    """The autoscaler with a signed note, where somebody asks who set how far a workload scales."""
    if item.kind not in ROLLED_OUT or not inquiry.has(r"set|rais\w*|lower\w*|max\w*"):
        return None
    scaler = autoscaler(inquiry, item)
    wrote = note(scaler, _SIGNED) if scaler else None
    return scaler.named if scaler and wrote and _SIGNED.search(wrote.text.rstrip("”")) else None


def _started(inquiry: Inquiry) -> ObjectRef | None:
    """The job that made a database wait, where somebody asks who started `it`."""
    if inquiry.named or not inquiry.has(r"start\w*|launch\w*|kick\w*|ran|run"):
        return None
    held = next(filter(None, (job_before(inquiry, t) for t in troubles_of(inquiry)[:1])), None)
    return held.named if held else None


def _asleep(inquiry: Inquiry, item: ObjectRef) -> ObjectRef:
    """The suspended job that is meant where the thing that was spoken of is none: the only one that there is."""
    if not inquiry.has(r"suspend\w*|paused") or inquiry.named or WorkloadFacts(inquiry, item).paused:
        return item
    rows = inquiry.calls.read("kubernetes_list", kind="cronjobs", limit=1000).rows
    asleep = [
        ObjectRef("CronJob", row.text("namespace"), row.text("name")) for row in rows if row.flag("suspend")
    ]
    return asleep[0] if len(asleep) == 1 else item


def _closed_node(inquiry: Inquiry) -> str:
    """The only node that takes no pods: `who took the node out?`"""
    nodes = [o for o in inquiry.names.objects if o.kind == "Node"]
    closed = [o.name for o in nodes[:_MOST] if WorkloadFacts(inquiry, o).paused]
    return closed[0] if len(closed) == 1 else ""


def _runs(held: WorkloadFacts, found: BuiltinReply) -> BuiltinReply:
    """That nobody did it: the thing runs."""
    said = f"Nobody did: {held.named.name} runs, {held.ready} of {counted(held.wanted or 0, 'pod')} ready."
    first = ReplySentence(said, held.readiness())
    return BuiltinReply(brief=(first,), sections=found.sections, about=(str(held.named),))


ASPECT = Aspect(
    name="who",
    offers="who did something",
    cues=cues(
        rf"""
        6 (?:who|whom|which person|by whom)(?: has| have| had)? (?:{_DEEDS})|(?:{_DEEDS}) by (?:whom|who)
        """
    ),
    examples=lines(
        """
        who started it
        who created it
        who scaled it down
        who cordoned it
        who suspended it
        who submitted the training job
        """
    ),
    reply=reply,
    only=re.compile(r"\b(?:who\w*|by|person|somebody|someone|anybody|anyone|name)\b"),
)
