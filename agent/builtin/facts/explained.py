"""A trouble with what explains it: the diagnosis, what changed, the runbook's steps and the code behind it."""

from __future__ import annotations

from interlock.agent.builtin.facts.diagnosis import DIAGNOSE
from interlock.agent.builtin.facts.pages import code_block, runbook_steps
from interlock.agent.builtin.facts.rollouts import revisions
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import BuiltinReply, Section
from interlock.agent.builtin.situation import situation
from interlock.agent.builtin.situation_model import Situation

_HISTORIES, _CHANGES = 3, 12
_LINKED = " runbook_url: "
"""An alert that links to its page gets it also where no trouble is found."""


def explained(inquiry: Inquiry) -> BuiltinReply:
    """The situation, and for an active trouble what its diagnosis suggests to look up."""
    return with_reasons(inquiry, situation(inquiry))


def with_reasons(inquiry: Inquiry, situation: Situation) -> BuiltinReply:
    """The reply of a situation with changes, runbook and code."""
    if not situation.troubles:
        linked = _suggested(inquiry)[0] if inquiry.alert is not None else ""
        return situation.reply.with_sections(
            *([runbook_steps(inquiry, query=linked)] if _LINKED in linked else [])
        )
    subjects = [t.subject for t in situation.troubles if t.subject.kind in ROLLED_OUT][:_HISTORIES]
    changes = [
        fact for item in subjects for r in revisions(inquiry, item) for fact in r.facts if " -> " in fact.text
    ]
    pages, code = _suggested(inquiry)
    return situation.reply.with_sections(
        Section("What changed", tuple(changes[:_CHANGES])),
        runbook_steps(inquiry, query=pages) if pages else Section("Runbook", ()),
        code_block(inquiry, code) if code else Section("Code", ()),
    )


def _suggested(inquiry: Inquiry) -> tuple[str, str]:
    """What the last diagnosis would look up in runbooks and in code."""
    calls = [call for call in inquiry.calls if call.call.tool == DIAGNOSE and call.evidence]
    suggested = calls[-1].data.node("suggested") if calls else None
    return (suggested.text("runbook_query"), suggested.text("iac_query")) if suggested else ("", "")
