"""Watches the pods of a change from chat that should end no symptom. Such a change gets no verdict.

The watch lasts for the grace period and the watch period together, which is 20 minutes by default.
"""

from __future__ import annotations

from datetime import datetime

from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.approvals.record.follow_ups import Progress

_QUIET_END = (
    "The watch has ended. The pods that run now show no new failure; I did not measure their requests."
)


def compute_watch_end(progress: Progress, timeouts: SymptomTimeouts, now: datetime) -> datetime:
    return (progress.judged_since or now) + timeouts.grace_period + timeouts.watch_period


def record_harm_check(
    progress: Progress, observation: SymptomObservation, timeouts: SymptomTimeouts, now: datetime
) -> Progress:
    """Return the progress after one check of the touched workloads. Without `waiting`, the watch has ended.

    As after a fix, pods get the grace period to start. A failure then counts at its second check in a row.
    """
    grace_ends_at = (progress.judged_since or now) + timeouts.grace_period
    ends_at = compute_watch_end(progress, timeouts, now)
    if observation.state != "unread":
        has_gap = now - (progress.sampled_at or now) > timeouts.max_check_gap
        clean_since = now if has_gap else progress.clean_since or now
        progress = progress.model_copy(update={"sampled_at": now, "clean_since": clean_since})
    is_failing = observation.state == "there"
    if is_failing and progress.last_state == "there" and now >= grace_ends_at:
        progress = progress.copy_with_milestone("not_helped", now, f"New failure: {observation.description}.")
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
        text = f"I could not watch its pods: {observation.description}."
    elif (
        not observation.description and (progress.clean_since or now) > grace_ends_at + timeouts.max_check_gap
    ):
        text = "My watch had a gap. Its pods show no failure now."
    return progress.copy_with_milestone(progress.stage or "applied", now, text)
