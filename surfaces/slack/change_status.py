"""Words what a change waits for, and the setbacks and outcomes that deserve a notification of their own."""

from __future__ import annotations

import re

from interlock.agent.changes.follow_up.job_end import list_started_jobs
from interlock.approvals.clusters.job_endings import GONE_PHRASE, JOB_SENTENCE_START
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import VERB_BY_REQUEST_OUTCOME, FollowUp
from interlock.approvals.record.view import format_approval_count, get_state_phrase
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.text.wording import format_time_of_day, shorten_with_ellipsis

CARD_KEY_PREFIX = "change:"
HOLD_LINE = "Held until I have read a requester's message. Its writer can release the hold."
_MAX_NOTE_LENGTH = 400
_MAX_OUTPUT_LINES = 5
_STEP_LINE = re.compile(r"step \d+, .*: done$|\((?P<number>\d+)\) ")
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
    """Of steps that succeeded, keep a task's output, a skipped step, and what cannot be undone."""
    lines = change.format_outcome_lines()
    if change.state != "SUCCEEDED" or change.action != "steps":
        return lines
    steps = list_request_steps(change.action, change.args)
    task_numbers = {str(number) for number, (action, _) in enumerate(steps, 1) if action == "run-task"}
    return [
        line for line in lines if not (match := _STEP_LINE.match(line)) or match["number"] in task_numbers
    ]


def describe_setback(change: Change, *, hidden: bool) -> str:
    """Return the text of a reply about a change that went wrong, or ''. It names no object."""
    setback = get_state_phrase(change.state) if change.state in _SETBACK_STATES else ""
    if change.stopped_by and not hidden:
        setback = "was stopped, and did not finish"
    if describe_request_outcome(change, hidden=hidden):
        setback = ""
    if not setback and change.follow_up:
        setback = _describe_bad_verdict(change.follow_up)
    return f"The change {change.id} {setback}.{_point_to_details(hidden=hidden)}" if setback else ""


def describe_request_outcome(change: Change, *, hidden: bool) -> str:
    """Return the text of a reply about the final outcome of a Job or a declared request, or ''.

    With `hidden`, it names no object.
    """
    job_ending = _describe_job_ending(change)
    if job_ending and not hidden:
        return f"{change.id}: {job_ending}"
    if job_ending:
        phrases = ("failed", GONE_PHRASE, "completed")
        phrase = next(phrase for phrase in phrases if f" {phrase}" in job_ending.partition("\n")[0])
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


def _describe_job_ending(change: Change) -> str:
    """The follow-up has the last word on a Job that the executor did not see fail."""
    is_followed = bool(list_started_jobs(change))
    for milestone in change.follow_up.milestones if change.follow_up and is_followed else ():
        if milestone.text.startswith(JOB_SENTENCE_START):
            return milestone.text
    if not change.outcome or not change.note.startswith(JOB_SENTENCE_START):
        return ""
    if change.state != "FAILED":
        return "" if is_followed else f"{change.note}."
    output_lines = change.outcome.evidence.splitlines()[1:][-_MAX_OUTPUT_LINES:]  # Only a task has any.
    return "\n".join(
        [f"{change.note}.", *(shorten_with_ellipsis(line, _MAX_NOTE_LENGTH) for line in output_lines)]
    )


def _point_to_details(*, hidden: bool) -> str:
    return " Its page says more." if hidden else ""


def _describe_bad_verdict(follow_up: FollowUp) -> str:
    if follow_up.request_outcome not in ("", "succeeded"):  # The reply about the outcome tells it.
        return ""
    if follow_up.stage == "not_helped":
        return "helped, but the symptom is back" if follow_up.gone_at else "did not help"
    if follow_up.stage == "unknown" and follow_up.has_failing_workload:
        return "was followed by the failure of a workload that it touched"
    if follow_up.stage == "unknown" and not follow_up.is_symptom_gone and not follow_up.replaced_by:
        return "is not known to have helped"
    return ""


def _format_approved_status(change: Change, note: str) -> str:
    if change.cap_delay:
        return f"Approved, but it waits: {change.cap_delay.text}."
    if note:
        return f"Approved; {note}."
    return "Approved, and not started yet."
