"""Decides from symptom checks whether an applied change helped.

The functions are pure. The caller runs the checks and stores the result.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.approvals.record.follow_ups import Progress, Stage
from interlock.core.text.wording import (
    capitalize_sentence,
    format_duration,
    format_name_list,
    format_time_of_day,
)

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


@dataclass(frozen=True)
class Doubt:
    """Why the end of a symptom may not be due to the fix.

    A `reason` prevents a good verdict; if it `is_temporary`, a later check may remove it. A `caveat` is a
    sentence that dates or limits the verdict.
    """

    reason: str = ""
    is_temporary: bool = False
    caveat: str = ""


NO_DOUBT = Doubt()
ALREADY_ENDING = Doubt("it seems that it was already ending before the change")
ENDED_BEFORE_CHANGE = Doubt("it had ended before the change")


def evaluate_change_outcome(
    progress: Progress,
    observation: SymptomObservation,
    other_problem: str,
    recovery_text: str,
    timeouts: SymptomTimeouts,
    now: datetime,
    *,
    doubt: Doubt = NO_DOUBT,
    awaited_change_id: str = "",
) -> Progress:
    """Return the progress of a change after one more check of its symptom.

    `progress` must have reached `applied` or `synced`. `observation` is the result of the diagnosis at the
    time `now`. `other_problem` is a clause about a firing alert or a workload that the fix broke, or is empty.
    `recovery_text` describes the state in which the symptom is gone. `timeouts` limits how long to wait.
    `doubt` says why the end of the symptom may not be due to this change.
    `awaited_change_id` is a change of the same conversation that waits for its approval. It may complete the
    fix, so no bad verdict comes before it.
    """
    deadline = (progress.judged_since or now) + timeouts.grace_period
    gone_at = progress.gone_at
    progress = _record_observation(progress, observation, other_problem)
    if observation.state == "gone" and not other_problem:
        if gone_at:
            deadline = _get_watch_start(progress, gone_at) + timeouts.watch_period
        if doubt.is_temporary and now < deadline:
            return progress.copy_with_waiting_text(
                f"The symptom is gone, but {doubt.reason}. I try until {format_time_of_day(deadline, now)}."
            )
        if doubt.reason:
            return _record_end_without_credit(progress, doubt, now)
        return _record_healthy_check(progress, recovery_text, timeouts.watch_period, now, caveat=doubt.caveat)
    if observation.is_early and not gone_at and now < deadline + _MAX_CONFIRMATION_TIME:
        return progress.copy_with_waiting_text(_FIRST_CHECK_TEXT)
    if observation.state in ("unread", "better") and gone_at:
        if now < gone_at + timeouts.watch_period + timeouts.grace_period:
            return progress.copy_with_waiting_text(
                f"{capitalize_sentence(observation.description)} just now; I look again."
            )
        return progress.copy_with_milestone(
            "unknown", now, f"I cannot tell whether it stayed gone: {observation.description}."
        )
    status_text = {
        "there": f"the {observation.method} {'again' if gone_at else 'still'} finds {observation.description}",
        "unread": observation.description,
        "better": observation.description,
        "gone": f"the {observation.method} finds no problem, but {other_problem}",
    }[observation.state]
    if now < deadline and not gone_at:
        return progress.copy_with_waiting_text(
            f"Not over yet: {status_text}. I look until {format_time_of_day(deadline, now)}."
        )
    if awaited_change_id and not gone_at:
        return progress.copy_with_waiting_text(
            f"Not over yet: {status_text}. I wait for {awaited_change_id}."
        )
    return _record_bad_verdict(progress, status_text, other_problem, now)


def record_return(progress: Progress, now: datetime) -> Progress:
    """End the follow-up of a change that went back. What the symptom does afterwards says nothing about it."""
    if progress.stage == "gone":
        return progress.copy_with_milestone("gone", now, "The change went back, so I stopped watching.")
    if progress.has_bad_verdict:
        return progress
    return progress.copy_with_milestone(
        "unknown", now, "I cannot tell whether it helped: it went back before a verdict."
    )


def record_missed_recovery(
    progress: Progress, recovered_at: datetime, doubt: Doubt, now: datetime
) -> Progress:
    """Record a recovery that only the series shows, because the symptom was back before two checks saw it."""
    if doubt.is_temporary:
        return progress
    if not doubt.reason:
        text = f"It helped at first: the symptom ended at {format_time_of_day(recovered_at, now)}. {doubt.caveat}"
        return progress.copy_with_milestone("gone", now, text.strip())
    text = f"I cannot tell whether it helped: the symptom came back, and {doubt.reason}."
    if doubt.reason == ENDED_BEFORE_CHANGE.reason:
        text = f"The symptom came back, but {doubt.reason}. So this change was not the fix."
        progress = progress.model_copy(update={"ran_after_recovery": True})
    return progress.copy_with_milestone("unknown", now, text)


def _record_end_without_credit(progress: Progress, doubt: Doubt, now: datetime) -> Progress:
    text = f"I cannot tell whether it helped: the symptom is gone, but {doubt.reason}."
    if doubt.reason == ENDED_BEFORE_CHANGE.reason:
        text = f"The symptom is gone, but {doubt.reason}. So this change was not the fix."
        progress = progress.model_copy(update={"ran_after_recovery": True})
    return _record_symptom_end(progress, "unknown", f"{text} {doubt.caveat}".strip(), now)


def _record_bad_verdict(progress: Progress, status_text: str, other_problem: str, now: datetime) -> Progress:
    if progress.last_state == "there":
        text = f"It did not {'last' if progress.gone_at else 'help'}: {status_text}."
        return progress.copy_with_milestone("not_helped", now, text)
    if progress.has_failing_workload:
        text = (
            f"The symptom is gone, but {other_problem}. I suggest no undo, because the symptom could return."
        )
        return progress.copy_with_milestone("unknown", now, text)
    return progress.copy_with_milestone("unknown", now, f"I cannot tell whether it helped: {status_text}.")


def restart_watch_after_gap(
    progress: Progress, last_read_at: datetime | None, timeouts: SymptomTimeouts, now: datetime
) -> Progress:
    """Begin the watch again if the symptom was last read too long ago, because it may have been back."""
    if progress.stage != "gone" or (last_read_at and now - last_read_at <= timeouts.max_check_gap):
        return progress
    return progress.model_copy(update={"clean_since": now})


def record_check_after_verdict(
    progress: Progress, observation: SymptomObservation, other_problem: str, now: datetime
) -> Progress:
    """Return the progress of a change with a bad verdict after one more check. The verdict stays."""
    progress = _record_observation(progress, observation, other_problem)
    if observation.state != "gone" or other_problem:
        return progress
    if progress.clean_since is None:
        return progress.model_copy(update={"clean_since": now})
    text = "The symptom is gone now. I cannot tell what ended it."
    return _record_symptom_end(progress, progress.stage or "unknown", text, now)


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


def _record_symptom_end(progress: Progress, stage: Stage, text: str, now: datetime) -> Progress:
    return progress.copy_with_milestone(stage, now, text).model_copy(update={"is_symptom_gone": True})


def _record_healthy_check(
    progress: Progress, recovery_text: str, watch_period: timedelta, now: datetime, *, caveat: str
) -> Progress:
    """Return the progress after a check that found no problem.

    The symptom counts as gone only after two such checks in a row, because a crashing pod looks healthy for a
    moment after each start.
    """
    gone_at = progress.gone_at
    if gone_at is None and progress.clean_since is None:
        first_check_progress = progress.copy_with_waiting_text(_FIRST_CHECK_TEXT)
        return first_check_progress.model_copy(update={"clean_since": now})
    if gone_at is None:
        text = f"The symptom is gone: {recovery_text}."
        if progress.together_with:
            text += f" I judged this change together with {format_name_list(progress.together_with)}."
        if caveat:
            text += f" {caveat}"
        progress = progress.copy_with_milestone("gone", now, text)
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
