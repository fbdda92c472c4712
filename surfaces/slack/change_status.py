"""Words what a change waits for, and the setbacks and outcomes that deserve a notification of their own."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.changes.follow_up.job_end import list_final_jobs
from interlock.approvals.clusters.job_endings import EndedJob, select_worst_ending
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import VERB_BY_REQUEST_OUTCOME
from interlock.approvals.record.view import format_approval_count, get_state_phrase
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import format_time_of_day, shorten_with_ellipsis

CARD_KEY_PREFIX = "change:"
HOLD_LINE = "Held until I have read a requester's message. Its writer can release the hold."
_MAX_NOTE_LENGTH = 400
_MAX_OUTPUT_LINES = 5
_SETBACK_STATES = ("FAILED", "OUTCOME_UNKNOWN", "STALE", "EXPIRED", "DENIED", "REVOKED")


def format_waiting_lines(change: Change) -> list[str]:
    """Say what an unfinished change waits for, and until when."""
    expiry_time = format_time_of_day(change.expires_at, change.requested_at)
    note = shorten_with_ellipsis(" ".join(change.note.split()), _MAX_NOTE_LENGTH)
    hold_lines = [HOLD_LINE] if change.is_held else []
    if change.state == "REQUESTED":
        return [f"Waits for its preview until {expiry_time}."]
    if change.state == "PROPOSED":
        approval_line = f"Waits for approval until {expiry_time}{format_approval_count(change, ' ({})')}."
        cap_line = change.format_cap_warning()
        return [line for line in (approval_line, cap_line, *hold_lines) if line]
    if hold_lines:
        return hold_lines
    if change.state == "APPROVED":
        return [_format_approved_status(change, note)]
    if change.state == "CLAIMED":
        return [f"Running: {note}." if note else "Running now."]
    return []


def list_notable_outcome_lines(change: Change) -> list[str]:
    """Of steps that succeeded, keep a task's output, and what cannot be undone."""
    outcome = change.outcome
    if change.state != "SUCCEEDED" or outcome is None or not outcome.steps:
        return change.format_outcome_lines()
    task_steps = [step for step in outcome.steps if step.action == "run-task"]
    lines = [line for step in task_steps for line in step.format_evidence_lines()]
    undo_limits = view_json(outcome.inverse).get_text("reason") if outcome.can_be_undone else ""
    return [*lines, *undo_limits.splitlines()]


def describe_setback(change: Change, *, hidden: bool) -> str:
    """Return the text of a reply about a change that went wrong, or ''. It names no object."""
    setback = get_state_phrase(change.state) if change.state in _SETBACK_STATES else ""
    if change.stopped_by and not hidden:
        setback = "was stopped, and did not finish"
    if describe_request_outcome(change, hidden=hidden):
        setback = ""
    if setback:
        return f"The change {change.id} {setback}.{_point_to_details(hidden=hidden)}"
    follow_up = change.follow_up
    # A reply about the outcome tells of work that failed, and then there is no label.
    if follow_up and follow_up.has_bad_verdict and follow_up.verdict_label and not follow_up.is_recovering:
        return f"Follow-up of the change {change.id}: {follow_up.verdict_label.lower()}.{_point_to_details(hidden=hidden)}"
    return ""


def describe_request_outcome(change: Change, *, hidden: bool) -> str:
    """Return the text of a reply about the final outcome of a Job, a command or a declared request, or ''.

    With `hidden`, it names no object.
    """
    if change.has_command_output:
        return f"The command of {change.id} was run." if hidden else f"{change.id}: {change.note}."
    jobs = list_final_jobs(change)
    if jobs and not hidden:
        return f"{change.id}: {_describe_ended_jobs(change, jobs)}"
    if jobs:
        phrase = select_worst_ending(jobs).phrase
        return f"The Job that {change.id} started {phrase}.{_point_to_details(hidden=True)}"
    if change.follow_up is None or change.state == "FAILED":  # an approver has said that no call was made
        return ""
    if verb := VERB_BY_REQUEST_OUTCOME.get(change.follow_up.request_outcome):
        outcome = f"The outcome of {change.id} was read: it {verb}."
        if change.follow_up.is_later_attempt:
            outcome = (
                f"The result of the attempt that {change.id} started was not read. A later attempt {verb}."
            )
        return f"{outcome}{_point_to_details(hidden=hidden)}"
    if change.follow_up.request_outcome == "unknown":
        return (
            f"I cannot tell the outcome of {change.id}, and no longer look.{_point_to_details(hidden=hidden)}"
        )
    return ""


def _describe_ended_jobs(change: Change, jobs: Sequence[EndedJob]) -> str:
    lines = [" ".join(f"{job.format_sentence()}." for job in jobs)]
    if change.state == "FAILED" and change.cause == "job_ended" and change.outcome:
        output_lines = change.outcome.evidence.splitlines()[1:][-_MAX_OUTPUT_LINES:]  # Only a task has any.
        lines += [shorten_with_ellipsis(line, _MAX_NOTE_LENGTH) for line in output_lines]
    return "\n".join(lines)


def _point_to_details(*, hidden: bool) -> str:
    return " Its page says more." if hidden else ""


def _format_approved_status(change: Change, note: str) -> str:
    if change.cap_delay:
        return f"Approved, but it waits: {change.cap_delay.text}."
    if note:
        return f"Approved; {note}."
    return "Approved, and not started yet."
