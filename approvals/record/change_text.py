"""Renders a change as plain text, for a coding agent and for the turns that are stored about it."""

from __future__ import annotations

from interlock.approvals.record.changes import Change
from interlock.approvals.record.view import build_change_view


def render_change_text(change: Change, decision_url: str, *, is_demo: bool = False) -> str:
    """Render its view, its card, its outcome or where people decide on it, and its follow-up.

    `decision_url` is empty if no approval page is known.
    """
    view = build_change_view(change)
    lines = [
        f"{change.id} is {change.state}: {change.action} {change.target}",
        f"{view.title} ({view.origin}): {view.summary}",
        *list_relation_lines(change),
        f"stopped by {change.stopped_by}" if change.stopped_by else "",
        *(f"{person_id} left the request, and still counts as a requester" for person_id in change.left_by),
        change.note,
        change.night_approval.format_status() if change.night_approval else "",
        change.card.render_text() if change.card else "",
        change.approvers.shortage if change.approvers else "",
        change.owner_notice,
        change.format_cap_warning(),
        *_list_closing_lines(change, decision_url, is_demo=is_demo),
    ]
    lines += change.follow_up.format_lines(change.requested_at) if change.follow_up else []
    return "\n".join(line for line in lines if line)


def list_relation_lines(change: Change) -> list[str]:
    lines = [f"{name.replace('_', ' ')} {change_id}" for name, change_id in change.list_relations().items()]
    lines += [f"reruns the Job of {rerun.change}" for rerun in change.reruns if rerun.change]
    return lines + [f"rerun by {change_id}" for change_id in change.rerun_by]


def _list_closing_lines(change: Change, decision_url: str, *, is_demo: bool) -> list[str]:
    outcome = change.outcome
    if outcome and (outcome.changed or (change.action == "run-task" and outcome.evidence)):
        return outcome.format_lines(is_demo=is_demo, with_undo=not change.is_undo_outdated)
    if change.is_open:
        show_command = f"interlock show --demo {change.id}" if is_demo else f"interlock show {change.id}"
        return [f"people decide at {decision_url or show_command}"]
    return ["it is being executed" if change.is_running else "nothing will happen"]
