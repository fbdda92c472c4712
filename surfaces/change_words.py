"""Names the people around a change. Its page and a postmortem share these sentences."""

from __future__ import annotations

from interlock.approvals.record.changes import Change
from interlock.core.identity.display_names import DisplayNames
from interlock.core.text.wording import format_count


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


def describe_missing_signers(change: Change, names: DisplayNames) -> str:
    """Say who must still sign a change that waits for approval, or return '' if that is not known."""
    approvers = change.approvers
    if approvers is None:
        return ""
    sentences = [f"Somebody of {group} must still approve." for group in approvers.missing_groups]
    if approvers.known_ids:
        sentences.append(f"Can still approve: {approvers.format_names(names)}.")
    return " ".join(sentences)


def describe_uncounted_approvals(change: Change) -> str:
    if not (change.approvers and change.approvers.uncounted_count):
        return ""
    approvals = format_count(change.approvers.uncounted_count, "approval")
    return f"Not counted: {approvals} by somebody who has joined the requesters or may no longer approve."
