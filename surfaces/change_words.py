"""The words for what has become of a change. Its page, the list of changes and a postmortem share them."""

from __future__ import annotations

from interlock.approvals.record.changes import Change
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_summary import describe_requested_action

STEP_BY_OPEN_STATE = {"REQUESTED": 1, "PROPOSED": 2, "APPROVED": 3, "CLAIMED": 3}
_WAITING_LABELS = {1: "Previewing", 2: "Needs approval", 3: "Applying"}
_END_LABELS = {
    "DENIED": "Denied",
    "EXPIRED": "Expired",
    "REVOKED": "Cancelled",
    "STALE": "Outdated",
    "FAILED": "Failed",
    "OUTCOME_UNKNOWN": "Outcome unknown",
}
STATE_LABELS = (*_WAITING_LABELS.values(), "Applied", "Undone", "Refused", *_END_LABELS.values())
_DESCRIPTION_BY_STATE = {
    "REQUESTED": "requested, not previewed yet",
    "PROPOSED": "waits for a decision",
    "APPROVED": "approved, and waits to be made",
    "CLAIMED": "being made now",
    "OUTCOME_UNKNOWN": "somebody must look at the object",
    "EXPIRED": "it was not approved and made in time",
    "STALE": "the object is no longer what was previewed",
}


def get_state_label(change: Change) -> str:
    if change.undone_by:
        return "Undone"
    if change.state == "DENIED" and not change.decisions:
        return "Refused"
    if change.state in STEP_BY_OPEN_STATE:
        return _WAITING_LABELS[STEP_BY_OPEN_STATE[change.state]]
    return _END_LABELS.get(change.state, "Applied")


def describe_participants(change: Change, names: DisplayNames) -> list[str]:
    people = [
        f"{'Approved' if decision.verdict == 'approve' else 'Denied'} by {names.format_name(decision.principal)}."
        for decision in change.decisions
    ]
    if change.stopped_by:
        people.append(f"Stopped by {names.format_name(change.stopped_by)}.")
    if change.cancelled_by:
        people.append(f"Cancelled by {names.format_name(change.cancelled_by)}.")
    if change.left_by and change.state != "REVOKED":
        people.append(f"{names.format_names(change.left_by)} left the request.")
    return people


def format_undo_title(change: Change, original: Change | None) -> str:
    """Return the title of a change that takes another back, or ''."""
    if not change.undoes and change.action != "end-change":
        return ""
    subject = f"“{describe_requested_action(original)}”" if original else "an earlier change"
    if original and original.undoes:
        subject = f"the undo of {subject}"
    return f"{'Undo' if change.undoes else 'Return'} of {subject}"


def describe_change_state(change: Change) -> str:
    """Return what the state's label leaves unsaid, or ''. "Failed" alone would hide that a change is in place."""
    if change.has_lost_job:
        return "made, and its result is not known"
    if change.undone_by:
        return "made, and then taken back"
    if change.redone_by:
        return "taken back, and then made again"
    return (
        "made and not working"
        if change.cause == "not_working"
        else _DESCRIPTION_BY_STATE.get(change.state, "")
    )
