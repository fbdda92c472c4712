"""Tells the approvers of an open request how its symptom stands now. It never affects a decision.

It does not say that the trouble has ended while the alert fires, or if an unhealthy series has vanished.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_see_answer
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.restricted_text import can_all_askers_see
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.changes.follow_up.measurement import describe_value
from interlock.agent.changes.follow_up.report import ReportServices
from interlock.agent.changes.follow_up.series import read_series_since
from interlock.agent.changes.follow_up.traffic import TrafficReader
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUpStore, PresentState, Progress
from interlock.approvals.record.symptoms import SymptomProbe
from interlock.core.clock import SystemClock
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.errors import suppress_read_errors
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.tools.registry import ToolRunner

_MIN_REFRESH_INTERVAL = timedelta(minutes=1)
_MAX_REFRESH_INTERVAL = timedelta(minutes=10)


def load_present_state(
    runtime: ReportServices, readers: Sequence[Principal], change: Change
) -> PresentState | None:
    """Return the last check of an open change, if all readers may see its source."""
    if not change.is_open or not readers:
        return None
    progress, _ = FollowUpStore(runtime.store, SystemClock()).get(change.id)
    state = progress.present_state
    return (
        state
        if state and can_all_see_answer(runtime, readers, parse_stored_answer(state.call_records))
        else None
    )


def build_measured_state(
    runtime: VisibilityServices,
    probe: SymptomProbe,
    progress: Progress,
    evidence: Sequence[Evidence],
    now: datetime,
) -> PresentState:
    """Describe the sample that was just taken, or say that there is none."""
    calls = [call for result in evidence for call in result.list_call_records()]
    call_records = add_call_records({}, (), calls, ObjectNames(), runtime.sources)
    state = PresentState(
        at=now,
        reading=f"{probe.title}: not read",
        call_records=call_records,
        is_for_all_askers=can_all_askers_see(runtime, calls),
    )
    if not progress.samples or progress.samples[-1].at != now:
        return state
    value = progress.samples[-1].value
    return state.model_copy(update={"reading": describe_value(probe, value)})


def has_measured_symptom_ended(
    tool_runner: ToolRunner, traffic: TrafficReader, progress: Progress, now: datetime
) -> bool:
    """One healthy sample may be a dip or a vanished pod. The series, or else a second sample, must confirm it."""
    symptom = traffic.symptom
    samples = progress.samples
    bad_times = [sample.at for sample in samples if symptom.probe.compute_excess(sample.value)]
    if not samples or samples[-1].at != now or now in bad_times:
        return False
    seen_at = max(bad_times, default=symptom.baseline.at)
    # A log's requests count from the last failure. A series has its own tally, and needs only the present rate.
    if traffic.describe_missing_traffic(since=now if symptom.probe.query else seen_at, now=now):
        return False
    if progress.present_state and progress.present_state.has_ended:
        return True
    if not symptom.probe.query:
        return len(samples) > 1 and samples[-2].at not in bad_times
    series = read_series_since(tool_runner, symptom, seen_at, now)
    if series and series.is_healthy_at(now):
        with suppress_read_errors():
            return series.samples[-1].at not in traffic.read_request_gaps(series.evidence).early_times
    return False


def record_present_state(progress: Progress, state: PresentState | None) -> Progress:
    """Store a state that is worth an edit of every card: a turn at once, a new value once a minute."""
    shown_state = progress.present_state
    if state and shown_state and state.has_ended == shown_state.has_ended:
        interval = _MAX_REFRESH_INTERVAL if state.reading == shown_state.reading else _MIN_REFRESH_INTERVAL
        if state.at - shown_state.at < interval:
            return progress
    return progress.model_copy(update={"present_state": state})
