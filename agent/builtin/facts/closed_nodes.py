"""A node that was taken out, and that pods wait for."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import ObjectRef

_CLOSED = re.compile(r"while ([\w.-]+)\b.* (?:is|are) cordoned")


def closed_node(inquiry: Inquiry) -> ObjectRef | None:
    """The node that was taken out, where that is what the trouble of the subject waits for; else what any trouble does."""
    active = diagnose(inquiry).active
    own = [trouble for trouble in active if trouble.subject in inquiry.subjects]
    named = (_CLOSED.search(t.what) for t in (active if inquiry.has("uncordon") else own))
    return next((ObjectRef("Node", "", match[1]) for match in named if match), None)


def note_on_node(inquiry: Inquiry) -> ReplySentence | None:
    """What people wrote on that node."""
    node = closed_node(inquiry)
    wrote = note(WorkloadFacts(inquiry, node)) if node else None
    if node is None or wrote is None:
        return None
    return replace(wrote, text=wrote.text.replace("A note on it", f"A note on {node.name}", 1))
