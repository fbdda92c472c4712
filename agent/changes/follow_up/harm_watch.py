"""Watches the pods of a change from chat that should end no symptom. Such a change gets no verdict.

The watch lasts for the grace period and the watch period together, which is 20 minutes by default.
"""

from __future__ import annotations

from datetime import datetime

from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.agent.changes.follow_up.thread_fix import (
    ThreadChanges,
    is_restart,
    list_step_targets,
    overwrites_change,
)
from interlock.approvals.record.follow_ups import Progress

_QUIET_END = (
    "The watch has ended. The pods that run now show no new failure; I did not measure their requests."
)


def end_watch_if_replaced(progress: Progress, thread: ThreadChanges, now: datetime) -> Progress | None:
    """End the watch of a change that is no longer in effect, because its pods would be those of another."""
    change = thread.change
    if change.ending and change.ending.state == "returned":
        return progress.copy_with_waiting_text("")
    for other in thread.list_effective_changes():
        shares_target = bool({*list_step_targets(change)} & {*list_step_targets(other)} - {None})
        is_replaced = shares_target if is_restart(change) else overwrites_change(other, change)
        if other.requested_at > change.requested_at and is_replaced:
            text = f"I no longer watch it: {other.id} has replaced it."
            progress = progress.copy_with_milestone(progress.stage or "applied", now, text)
            return progress.model_copy(update={"replaced_by": other.id})
    return None


def compute_watch_end(progress: Progress, timeouts: SymptomTimeouts, now: datetime) -> datetime:
    return (progress.changed_at or now) + timeouts.grace_period + timeouts.watch_period


def record_harm_check(
    progress: Progress, observation: SymptomObservation, timeouts: SymptomTimeouts, now: datetime
) -> Progress:
    """Return the progress after one check of the touched workloads. Without `waiting`, the watch has ended.

    As after a fix, pods get the grace period to start. A failure then counts at its second check in a row.
    """
    grace_ends_at = (progress.changed_at or now) + timeouts.grace_period
    ends_at = compute_watch_end(progress, timeouts, now)
    if observation.state != "unread":
        has_gap = now - (progress.sampled_at or now) > timeouts.max_check_gap
        clean_since = now if has_gap else progress.clean_since or now
        progress = progress.model_copy(update={"sampled_at": now, "clean_since": clean_since})
    is_failing = observation.state == "there"
    if is_failing and progress.last_state == "there" and now >= grace_ends_at:
        progress = progress.copy_with_milestone("unknown", now, f"Possible harm: {observation.description}.")
        return progress.model_copy(update={"has_failing_workload": True})
    progress = progress.model_copy(update={"last_state": observation.state})
    if is_failing:
        return progress.copy_with_waiting_text(f"I keep watching: {observation.description}.")
    if now < ends_at:
        return progress.copy_with_waiting_text(
            f"Until {ends_at:%H:%M} UTC, I watch its pods, but not their requests."
        )
    text = observation.description or _QUIET_END
    if observation.state == "unread":
        text = f"I cannot tell whether it did harm: {observation.description}."
    elif (
        not observation.description and (progress.clean_since or now) > grace_ends_at + timeouts.max_check_gap
    ):
        text = "I cannot tell whether it did harm: my watch had a gap. Its pods show no failure now."
    return progress.copy_with_milestone(progress.stage or "applied", now, text)
