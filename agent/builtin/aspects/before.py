"""What something was before it changed: a setting, a field of the rollout, the number of pods."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import changed
from interlock.agent.builtin.facts.edits import Edit, edit_right_before, edits
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.scaled import last_scaled
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import HOLDERS
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import troubles_of
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, when
from interlock.tools.kubernetes.relevance import stem, stems

_UNKNOWN = "The cluster keeps no earlier value."
_PODS = r"replicas?|pods?|instances?|copies|scaled"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The value before the last change, as far as the cluster keeps it."""
    item = inquiry.subject
    if item and item.kind == "CronJob" and inquiry.has("(?:day|night|run) before"):
        return last_run(inquiry, item)
    scaling = inquiry.earlier is not None and "scal" in inquiry.earlier.text.lower()
    if item and (inquiry.has(_PODS) or (scaling and inquiry.has("how many"))):
        return _pods(inquiry, item)
    edit = _edit(inquiry, item)
    step = edit.step if edit else None
    if edit is None or step is None:
        change = changed.reply(inquiry)
        bare = len(change.brief) == 1 and " changed at " in change.brief[0].text
        return replace(change, brief=(*change.brief, ReplySentence(_UNKNOWN))) if bare else change
    said = f"{step.key} was {step.old} until {when(edit.at, inquiry.calls.now)}; now it is {step.new} ({edit.place})."
    return BuiltinReply(
        brief=(ReplySentence(said, (edit.fact, step.fact)),),
        sections=(Section("What changed", (edit.fact,)),),
        about=(str(edit.held.named),),
    )


def _edit(inquiry: Inquiry, item: ObjectRef | None) -> Edit | None:
    """The edit that is meant: of a setting that the question names, else the newest one of the subject, else of its trouble."""
    if item and "quota" in f"{inquiry.plain} {inquiry.earlier.text.lower() if inquiry.earlier else ''}":
        rows = inquiry.calls.read(
            "kubernetes_list", kind="resourcequotas", namespace=item.namespace, limit=100
        ).rows
        quotas = [ObjectRef("ResourceQuota", item.namespace, row.text("name")) for row in rows]
        return next((edit for quota in quotas for edit in edits(inquiry, quota) if edit.step), None)
    own = edits(inquiry, item) if item and item.kind in (*HOLDERS, "ConfigMap", "ResourceQuota") else []
    known = [edit for edit in own if edit.step]
    asked = {stem(word.lower()) for word in inquiry.words}
    named = [edit for edit in known if edit.step and asked & set(stems(edit.step.key))]
    if named or known:
        return (named or known)[0]
    begun = (trouble.since for trouble in troubles_of(inquiry))
    return next(filter(None, (edit_right_before(inquiry, at) for at in begun)), None)


def _pods(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply:
    """How many pods it had before it was scaled last, where anything keeps that number."""
    scaled = last_scaled(inquiry, item)
    if scaled is None or scaled.was is None:
        at = f" It was scaled to {scaled.to} at {when(scaled.at, inquiry.calls.now)}." if scaled else ""
        said = f"That is not recorded: the cluster keeps the present number alone, the manifest in Git has the usual one.{at}"
        facts = (scaled.fact,) if scaled else ()
    else:
        until = f"{item.name} had {counted(scaled.was, 'pod')} until {when(scaled.at, inquiry.calls.now)}"
        said, facts = f"{until}; then it was scaled to {scaled.to}.", (scaled.fact,)
    return BuiltinReply(brief=(ReplySentence(said, facts),), about=(str(item),))


ASPECT = Aspect(
    name="before",
    offers="what it was before",
    cues=cues(
        r"""
        6 what (?:was|were) (?:it|that|this|the \w+) (?:\w+ )?before|before that|used to be|old (?:value|limit|setting)
        """
    ),
    examples=lines(
        """
        what was it before
        how many pods did it have before
        which value was there before the change
        """
    ),
    reply=reply,
    certain=re.compile(r"\bwas (?:it|that|this) always\b|\b(?:has|have) (?:it|that|this) always been\b"),
)
