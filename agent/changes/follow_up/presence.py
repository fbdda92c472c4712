"""Notes when a diagnosis last found a symptom, and when it first did not. Its end lies between the two."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.agent.changes.follow_up.symptom import SymptomObservation, check_symptom
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.core.clock import Clock
from interlock.tools.analysis.diagnose.problem import Symptom
from interlock.tools.registry import ToolRunner

_MIN_CHECK_INTERVAL = timedelta(seconds=15)
_MAX_INTERVAL_BEFORE_APPROVAL = timedelta(minutes=2)
_MAX_INTERVAL_IN_LONG_WAIT = timedelta(minutes=15)
_LOG_ERROR_LOOKBACK = timedelta(days=1)
"""Before a change, every log error that the diagnosis calls ongoing counts."""
_ROLLOUT_SYMPTOMS = (Symptom.STARTING, Symptom.NOT_READY)
"""A change causes these itself when it replaces pods."""


def compute_check_interval(change: Change, moment: datetime) -> timedelta:
    """Return the pause between two checks of a waiting change. It grows with the wait."""
    is_pull_request = bool(change.outcome and change.outcome.pull_request)
    is_long_wait = is_pull_request or change.lifetime_days > 0
    max_interval = _MAX_INTERVAL_IN_LONG_WAIT if is_long_wait else _MAX_INTERVAL_BEFORE_APPROVAL
    return min(max((moment - change.requested_at) / 10, _MIN_CHECK_INTERVAL), max_interval)


def check_before_change(
    progress: Progress, symptom: SymptomToEnd, namespace: str, tool_runner: ToolRunner, clock: Clock
) -> tuple[Progress, bool]:
    """Diagnose once more while the change waits. Also return whether this confirms that the symptom is gone."""
    began_at = clock.now()
    observation = check_symptom(tool_runner, symptom, namespace, began_at - _LOG_ERROR_LOOKBACK)
    progress = progress.model_copy(update={"sampled_at": began_at})
    if observation.state == "there" or observation.is_on_record:
        return _record_presence(progress, began_at), False
    if observation.state == "gone" and progress.absent_since is None:
        # The end of the check counts, because the change may have begun during it.
        return progress.model_copy(update={"absent_since": clock.now()}), False
    return progress, observation.state == "gone"


def record_presence_after_change(
    progress: Progress, symptom: SymptomToEnd, observation: SymptomObservation, now: datetime
) -> Progress:
    """Note the time of a successful check after the change, and whether it finds the original symptom."""
    if observation.state != "unread":
        progress = progress.model_copy(update={"sampled_at": now, "last_logged": observation.last_logged})
    is_original = observation.state == "there" and observation.kind == symptom.kind
    if is_original and observation.kind not in _ROLLOUT_SYMPTOMS:
        return _record_presence(progress, now)
    if observation.state == "there" and observation.kind not in _ROLLOUT_SYMPTOMS:
        return progress.model_copy(update={"absent_since": None})
    return progress


def may_come_from_rollout(symptom: SymptomToEnd) -> bool:
    """Return whether a change shows this symptom by itself, while it replaces pods."""
    return symptom.kind in (*_ROLLOUT_SYMPTOMS, Symptom.ROLLOUT_STUCK)


def get_last_seen_time(progress: Progress, symptom: SymptomToEnd) -> datetime | None:
    """Return the time of the last diagnosis or sample that showed the symptom."""
    if symptom.measured is None:
        return progress.seen_at or symptom.seen_at
    probe = symptom.measured.probe
    unhealthy_times = [sample.at for sample in progress.samples if probe.compute_excess(sample.value)]
    return max(unhealthy_times, default=symptom.measured.baseline.at)


def _record_presence(progress: Progress, seen_at: datetime) -> Progress:
    return progress.model_copy(update={"seen_at": seen_at, "absent_since": None})
