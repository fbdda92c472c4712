"""Turns the checks of a symptom into the stage of its change. A stage describes the symptom, and not the change.

The functions are pure, and know no other change. The caller runs the checks and stores the result.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.approvals.record.follow_ups import Progress
from interlock.core.text.wording import capitalize_sentence, format_duration, format_time_of_day

_FIRST_CHECK_TEXT = "The first check finds no problem; I check again within two minutes."
_MIN_CHECK_GAP = timedelta(seconds=45)
_MAX_CHECK_GAP = timedelta(minutes=4)
_MAX_CONFIRMATION_TIME = timedelta(minutes=2)


@dataclass(frozen=True)
class SymptomTimeouts:
    """A symptom may continue for `grace_period` after the change. It must then stay gone for `watch_period`."""

    grace_period: timedelta
    watch_period: timedelta

    @property
    def max_check_gap(self) -> timedelta:
        """The longest time without a successful check that still counts as watched."""
        return min(max(self.watch_period / 3, _MIN_CHECK_GAP), _MAX_CHECK_GAP)


def evaluate_change_outcome(
    progress: Progress,
    observation: SymptomObservation,
    other_problem: str,
    recovery_text: str,
    timeouts: SymptomTimeouts,
    now: datetime,
) -> Progress:
    """Return the progress of a change after one more check of its symptom.

    `progress` must have reached `applied` or `synced`. `observation` is the result of the check at the
    time `now`. `other_problem` is a clause about a firing alert or a workload that newly fails, or is empty.
    `recovery_text` describes the state in which the symptom is gone. `timeouts` limits how long to wait.
    """
    progress = _record_observation(progress, observation, other_problem)
    if observation.state == "gone" and not other_problem:
        return _record_healthy_check(progress, recovery_text, timeouts.watch_period, now)
    is_symptom_unreported = progress.stage == "unknown" or (
        progress.stage == "not_helped" and progress.is_bad_verdict_clean
    )
    if is_symptom_unreported and observation.state in ("there", "better"):
        return _record_bad_verdict(progress, _describe_status(observation, other_problem), now)
    if progress.has_bad_verdict:
        return progress.copy_with_waiting_text("")
    deadline = (progress.judged_since or now) + timeouts.grace_period
    gone_at = progress.gone_at
    if observation.is_early and not gone_at and now < deadline + _MAX_CONFIRMATION_TIME:
        return progress.copy_with_waiting_text(_FIRST_CHECK_TEXT)
    is_unclear = observation.state in ("unread", "better")
    if gone_at and is_unclear and now < gone_at + timeouts.watch_period + timeouts.grace_period:
        return progress.copy_with_waiting_text(
            f"{capitalize_sentence(observation.description)} just now; I look again."
        )
    status_text = _describe_status(observation, other_problem)
    if now < deadline and not gone_at:
        return progress.copy_with_waiting_text(
            f"Not over yet: {status_text}. I look until {format_time_of_day(deadline, now)}."
        )
    return _record_bad_verdict(progress, status_text, now)


def record_return(progress: Progress, now: datetime) -> Progress:
    """End the follow-up of a change that went back. From then on, the symptom is that of the earlier state."""
    if progress.stage == "gone":
        return progress.copy_with_milestone("gone", now, "The change went back, so I stopped watching.")
    if progress.has_bad_verdict:
        return progress.copy_with_waiting_text("")
    text = "The symptom was not measured to its end: the change went back first."
    return progress.copy_with_milestone("unknown", now, text)


def record_missed_recovery(progress: Progress, now: datetime) -> Progress:
    """Record a recovery that only the series shows, because the symptom was back before two checks saw it."""
    return progress.copy_with_milestone("gone", now, "The symptom was gone for a while.")


def restart_watch_after_gap(
    progress: Progress, last_read_at: datetime | None, timeouts: SymptomTimeouts, now: datetime
) -> Progress:
    """Begin the watch again if the symptom was last read too long ago, because it may have been back."""
    if progress.stage != "gone" or (last_read_at and now - last_read_at <= timeouts.max_check_gap):
        return progress
    return progress.model_copy(update={"clean_since": now})


def _describe_status(observation: SymptomObservation, other_problem: str) -> str:
    if observation.state == "there":
        return f"the {observation.method} finds {observation.description}"
    if observation.state == "gone":
        return f"the {observation.method} finds no problem, but {other_problem}"
    return f"{observation.description}, and {other_problem}" if other_problem else observation.description


def _record_bad_verdict(progress: Progress, status_text: str, now: datetime) -> Progress:
    progress = progress.model_copy(update={"is_bad_verdict_clean": progress.last_state == "gone"})
    if progress.last_state == "unread":
        opening = (
            "I could not measure whether it stayed gone"
            if progress.gone_at
            else "I could not measure the symptom"
        )
        return progress.copy_with_milestone("unknown", now, f"{opening}: {status_text}.")
    if progress.last_state == "gone":
        undo_note = (
            " I suggest no undo, because the symptom could return." if progress.has_failing_workload else ""
        )
        return progress.copy_with_milestone(
            "not_helped", now, f"{capitalize_sentence(status_text)}.{undo_note}"
        )
    opening = "The symptom came back" if progress.gone_at else "The symptom still shows"
    return progress.copy_with_milestone("not_helped", now, f"{opening}: {status_text}.")


def _record_observation(progress: Progress, observation: SymptomObservation, other_problem: str) -> Progress:
    updates: dict[str, object] = {
        "last_state": observation.state,
        "is_last_check_clean": observation.state == "gone",
    }
    # One failed read does not interrupt the watch; a gap does.
    is_missed_check = observation.state == "unread" and progress.stage == "gone"
    if (observation.state != "gone" and not is_missed_check) or other_problem:
        updates["clean_since"] = None
    if observation.state in ("there", "better") or other_problem:
        updates["is_symptom_gone"] = False
    return progress.model_copy(update=updates)


def _record_healthy_check(
    progress: Progress, recovery_text: str, watch_period: timedelta, now: datetime
) -> Progress:
    """Return the progress after a check that found no problem.

    The symptom counts as gone only after two such checks in a row, because a crashing pod looks healthy for a
    moment after each start. One that was gone before must stay away for a whole watch period first, so that a
    symptom that comes and goes does not get a verdict each time.
    """
    gone_at = None if progress.has_bad_verdict else progress.gone_at
    if gone_at is None:
        if progress.clean_since is None:
            first_check_progress = progress.copy_with_waiting_text(_FIRST_CHECK_TEXT)
            return first_check_progress.model_copy(update={"clean_since": now})
        confirmation_time = progress.clean_since + watch_period
        if progress.gone_at and now < confirmation_time:
            return progress.copy_with_waiting_text(
                f"I call it gone again if no check finds it until {format_time_of_day(confirmation_time, now)}."
            )
        progress = progress.copy_with_milestone("gone", now, f"The symptom is gone: {recovery_text}.")
        gone_at = now
    clean_since = progress.clean_since or now
    progress = progress.model_copy(update={"is_symptom_gone": True, "clean_since": clean_since})
    watch_start = _get_watch_start(progress, gone_at)
    if now >= watch_start + watch_period:
        text = f"It has stayed gone for {format_duration(now - watch_start)}."
        return progress.copy_with_milestone("held", now, text)
    text = f"I watch until {format_time_of_day(watch_start + watch_period, now)} that it stays so."
    if watch_start > gone_at:
        text = f"The watch was interrupted, so it began again. {text}"
    return progress.copy_with_waiting_text(text)


def _get_watch_start(progress: Progress, gone_at: datetime) -> datetime:
    return max(gone_at, progress.clean_since or gone_at)
