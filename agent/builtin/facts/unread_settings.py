"""A setting that somebody changed, and that the running pods have not read: environment variables are read at the start alone."""

from __future__ import annotations

from interlock.agent.builtin.facts.edits import RECENT, Edit, edit_in
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import JsonView, ObjectRef

_DAYS = 3 * 24 * 60
SOMEBODY_SET = r"config ?maps?|i (?:\w+ )?(?:put|set|changed|raised|lowered|updated|added|switched|turned)"
"""Who says so expects that it counts."""


def unread(inquiry: Inquiry) -> tuple[ReplySentence, ...]:
    """The newest edit of a ConfigMap that is younger than the pods which take it as variables, and what to do."""
    changes = inquiry.calls.read(RECENT, minutes=_DAYS, what=["edit"])
    edits = (edit_in(inquiry, changes, line) for line in changes.lines)
    return next((said for edit in edits if edit and (said := not_read(inquiry, edit))), ())


def not_read(inquiry: Inquiry, edit: Edit) -> tuple[ReplySentence, ...]:
    """That an edit is younger than the pods which take it as variables, and what to do; nothing where it is not."""
    item = _older(inquiry, edit) if edit.held.named.kind == "ConfigMap" else None
    if item is None:
        return ()
    changed = edit.sentences(inquiry.calls.now)[0]
    said = f"{changed.text.rstrip('.')}, and {item.name} reads it only when it starts: its pods are older."
    return (
        ReplySentence(said, (*changed.facts, *WorkloadFacts(inquiry, item).readiness())),
        ReplySentence(f"Next: restart {item.name}."),
    )


def _older(inquiry: Inquiry, edit: Edit) -> ObjectRef | None:
    """The workload that takes the ConfigMap as variables, and whose pods started before the edit."""
    held = edit.held.named
    for item in inquiry.names.objects:
        if item.kind not in ROLLED_OUT or item.namespace != held.namespace:
            continue
        workload = WorkloadFacts(inquiry, item)
        if held.name in _as_variables(workload.template) and (at := workload.started) and at < edit.at:
            return item
    return None


def _as_variables(template: JsonView) -> set[str]:
    containers = template.nodes("spec", "containers")
    whole = {g.text("configMapRef", "name") for c in containers for g in c.nodes("envFrom")}
    return whole | {
        v.text("valueFrom", "configMapKeyRef", "name") for c in containers for v in c.nodes("env")
    }
