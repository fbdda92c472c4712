"""Runs one follow-up step for a change: notifies the approvers, tracks the pull request, or checks the
symptom.

Every read runs as the requester, with the permissions that the requester has at that moment.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Protocol

from interlock.agent.changes.follow_up.alert_series import measure_alert
from interlock.agent.changes.follow_up.harm_watch import (
    compute_watch_end,
    record_harm_check,
)
from interlock.agent.changes.follow_up.helm_release import list_rolled_back_workloads
from interlock.agent.changes.follow_up.incident_link import describe_firing_alert, list_fix_alerts
from interlock.agent.changes.follow_up.job_end import list_started_jobs, poll_job_ends
from interlock.agent.changes.follow_up.job_log import store_job_log
from interlock.agent.changes.follow_up.made_changes import find_overwriting_id, is_known_as_made, list_targets
from interlock.agent.changes.follow_up.outcome import SymptomTimeouts, record_return
from interlock.agent.changes.follow_up.past_failures import drop_failed_runs
from interlock.agent.changes.follow_up.presence import (
    check_before_change,
    compute_check_interval,
)
from interlock.agent.changes.follow_up.present_state import (
    build_measured_state,
    has_measured_symptom_ended,
    record_present_state,
)
from interlock.agent.changes.follow_up.pull_request import poll_pull_request_progress
from interlock.agent.changes.follow_up.recovery import (
    add_sample,
)
from interlock.agent.changes.follow_up.reminder import compute_reminder_time
from interlock.agent.changes.follow_up.side_effects import can_touch_workloads, check_touched_workloads
from interlock.agent.changes.follow_up.stopped_workloads import check_workloads_run
from interlock.agent.changes.follow_up.symptom import (
    describe_symptom_recovery,
    diagnose_current_symptom,
    list_symptom_objects,
)
from interlock.agent.changes.follow_up.symptom_step import SymptomStep
from interlock.agent.changes.follow_up.traffic import TrafficReader
from interlock.agent.incidents.store import IncidentStore
from interlock.approvals.record.follow_ups import PresentState, Progress, SymptomToEnd
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import suppress_read_errors
from interlock.core.identity import Principal, PrincipalKind
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.policy.active_policy import build_scim_directory

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.second_look import RecoveryServices
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.clock import Clock
    from interlock.core.evidence.model import Evidence
    from interlock.tools.registry import ToolRunner

MAX_FOLLOW_UP_DURATION = timedelta(days=14)
"""Maximum time for which a change is followed."""
_DECISION_POLL_INTERVAL, _SYMPTOM_POLL_INTERVAL, _MAX_POLL_INTERVAL = (
    timedelta(seconds=3),
    timedelta(seconds=15),
    timedelta(minutes=2),
)
_WATCH_AFTER_BAD_VERDICT = timedelta(hours=2)
"""An end within this time of the first bad verdict is still reported and watched."""


class ApproverNotifier(Protocol):
    """Sends notifications to the people who may approve a change. Each method is safe to call twice."""

    def request_approval(self, change: Change) -> None:
        """Show the change to its approvers and ask for a decision."""

    def send_expiry_reminder(self, change: Change) -> None:
        """Remind the approvers who have not decided that the change expires soon."""

    def close_approval_request(self, change: Change) -> None:
        """Tell the approvers that the change no longer needs their decision."""

    def announce_night_approval(self, change: Change) -> None:
        """Tell the team and the possible reviewers that the requester approved the change alone."""


@dataclass(frozen=True)
class StepResult:
    """The progress of a change after one follow-up step.

    `pause` is the time until the next step, or None if the follow-up has ended.
    """

    progress: Progress
    pause: timedelta | None
    needs_second_look: bool = False


class ChangeFollower:
    """Runs the follow-up steps of a change. The worker stores their results."""

    def __init__(
        self,
        runtime: RecoveryServices,
        client: ChangeClient,
        clock: Clock,
        approvers: ApproverNotifier | None = None,
    ) -> None:
        self._runtime, self._clock, self._approvers = runtime, clock, approvers
        self._client = client
        self._incidents = IncidentStore(runtime.store, clock)
        self._directory = build_scim_directory(runtime.settings, clock)
        settings = runtime.settings.get_section(ApprovalsSettings)
        self._timeouts = SymptomTimeouts(
            timedelta(seconds=settings.relief_seconds), timedelta(seconds=settings.watch_seconds)
        )

    def notify_approvers(self, change: Change, progress: Progress) -> Progress:
        """Send the approvers the notification that is due: the request, one reminder, or the notice that no
        decision is needed any more.

        Raises Unreachable if the chat service does not respond.
        """
        approvers, notification_state = self._approvers, progress.approvers
        if approvers is None:
            return progress
        if change.state == "PROPOSED" and not notification_state:
            approvers.request_approval(change)
            notification_state = "asked"
        elif (
            change.state == "PROPOSED"
            and notification_state == "asked"
            and self._is_change_expiring_soon(change)
        ):
            approvers.send_expiry_reminder(change)
            notification_state = "reminded"
        elif change.state not in ("REQUESTED", "PROPOSED") and notification_state != "released":
            # even if no request is stored: a process may have died while sending it.
            if change.night_approval:
                approvers.announce_night_approval(change)
            approvers.close_approval_request(change)
            notification_state = "released"
        return progress.model_copy(update={"approvers": notification_state})

    def owes_night_announcement(self, change: Change, progress: Progress) -> bool:
        """Return whether the team has yet to hear that the requester approved alone. The follow-up then goes on."""
        if self._approvers is None or not change.awaits_review or progress.approvers == "released":
            return False
        return self._clock.now() - change.requested_at <= MAX_FOLLOW_UP_DURATION

    def diagnose_target_symptom(self, change: Change) -> SymptomToEnd | None:
        """Diagnose the target of a direct request, or of a fix that names no symptom, and return its current symptom.

        The symptom is empty if the target is healthy or the change has no target to diagnose. Return None if
        the diagnosis could not be read.
        """
        tool_runner = self._build_requester_tool_runner(change)
        settings = self._runtime.settings.get_section(ApprovalsSettings)
        targets = list_targets(change)
        release_workloads = []
        with suppress_read_errors():
            release_workloads = list_rolled_back_workloads(tool_runner, change, settings)
        began_at = self._clock.now()
        symptom = diagnose_current_symptom(tool_runner, *targets, *release_workloads)
        return symptom.model_copy(update={"seen_at": began_at}) if symptom else None

    def advance_follow_up(self, change: Change, progress: Progress, symptom: SymptomToEnd) -> StepResult:
        """Check the event that the change is waiting for.

        Return the new progress and the pause before the next step.
        """
        now = self._clock.now()
        if now - change.requested_at > MAX_FOLLOW_UP_DURATION:
            return StepResult(
                progress.copy_with_waiting_text(
                    f"I stopped following it after {MAX_FOLLOW_UP_DURATION.days} days."
                ),
                None,
            )
        if symptom.measured and progress.alert_series:  # The offer's number arrived after the first check.
            cleared_fields = {"alert_series": None, "samples": (), "sampled_at": None, "present_state": None}
            progress = progress.model_copy(update=cleared_fields)
        if change.is_open or (is_known_as_made(change) and not progress.judged_since):
            progress = self._add_alert_series(change, progress, symptom)
        if progress.alert_series and symptom.seen_at and not symptom.is_checkable:
            symptom = SymptomToEnd(measured=progress.alert_series)
        awaits_merge = progress.find_stage_time("opened") and not progress.find_stage_time("merged", "synced")
        if symptom.is_checkable and (change.is_open or awaits_merge):
            progress = self._check_before_change(change, progress, symptom, now)
        request_step = self._follow_declared_request(change, progress, now)
        return request_step or self._follow_execution(change, progress, symptom, now)

    def _add_alert_series(self, change: Change, progress: Progress, symptom: SymptomToEnd) -> Progress:
        """Read the rule of the alert that the change answers. What is no fix has no `seen_at`, and answers none."""
        if progress.has_read_alert_rule or symptom.measured or symptom.seen_at is None:
            return progress
        fix_objects = [*list_symptom_objects(symptom), *list_targets(change)]
        alerts = [
            alert
            for alert in list_fix_alerts(self._incidents, change, fix_objects, is_fix=symptom.is_checkable)
            if alert.namespace in ("", change.namespace)
            if alert.status == "firing" or (alert.ends_at and alert.ends_at > symptom.seen_at)
        ]
        if not alerts:
            return progress
        alert_series = None
        with suppress_read_errors():
            alert_series = measure_alert(self._build_requester_tool_runner(change), alerts, change.cluster)
        return progress.model_copy(update={"alert_series": alert_series, "has_read_alert_rule": True})

    def _follow_execution(
        self, change: Change, progress: Progress, symptom: SymptomToEnd, now: datetime
    ) -> StepResult:
        if change.is_open or change.state in ("CLAIMED", "OUTCOME_UNKNOWN"):
            return StepResult(progress, _compute_execution_pause(change, now))
        if _has_follow_up_ended(progress, now):
            return StepResult(progress, None)
        if change.state == "FAILED" and is_known_as_made(change) and symptom.is_checkable:
            return self._check_after_change(change, progress, symptom, now)
        if change.state != "SUCCEEDED":
            return StepResult(progress, None)
        if change.outcome and change.outcome.pull_request and not progress.find_stage_time("synced"):
            progress, should_keep_waiting = poll_pull_request_progress(
                self._runtime, self.resolve_requester_principal(change), change, progress, now
            )
            if not progress.find_stage_time("synced"):
                return StepResult(
                    progress,
                    _compute_poll_interval(progress, now, _DECISION_POLL_INTERVAL)
                    if should_keep_waiting
                    else None,
                )
        symptom = drop_failed_runs(symptom, change)
        if not symptom.is_checkable:
            return self._watch_for_harm(change, progress, now)
        return self._check_after_change(change, progress, symptom, now)

    def _watch_for_harm(self, change: Change, progress: Progress, now: datetime) -> StepResult:
        tool_runner = self._build_requester_tool_runner(change)
        settings = self._runtime.settings.get_section(ApprovalsSettings)
        is_watched = change.conversation and is_known_as_made(change) and not progress.has_bad_verdict
        if not is_watched or not can_touch_workloads(tool_runner, change, settings):
            return StepResult(progress.copy_with_waiting_text(""), None)
        if change.ending and change.ending.state == "returned":
            return StepResult(progress.copy_with_waiting_text(""), None)
        progress = self._record_write(change, progress, now)
        is_ending = now >= compute_watch_end(progress, self._timeouts, now)
        restarts_since = progress.judged_since if is_ending else None
        observation = check_touched_workloads(
            tool_runner, change, settings, now=now, restarts_since=restarts_since
        )
        progress = record_harm_check(progress, observation, self._timeouts, now)
        pause = _compute_poll_interval(progress, now, _SYMPTOM_POLL_INTERVAL)
        pause = min(pause, self._timeouts.max_check_gap / 3)
        return StepResult(progress, pause if progress.waiting else None)

    def _follow_declared_request(
        self, change: Change, progress: Progress, now: datetime
    ) -> StepResult | None:
        """Read the outcome of a started Job, or of a call that may have been sent. After a success, a symptom is judged."""
        if change.state not in ("SUCCEEDED", "FAILED", "OUTCOME_UNKNOWN"):
            return None
        if progress.request_outcome == "succeeded" and change.state == "SUCCEEDED":
            return None
        if progress.request_outcome not in ("", "awaited"):
            return StepResult(progress, None)
        if change.outcome and change.outcome.changed is False:
            if not progress.request_outcome:
                return None
            progress = progress.copy_with_milestone("not_helped", now, "The call was not made.")
            return StepResult(progress.model_copy(update={"request_outcome": "failed"}), None)
        has_created_job = (
            change.state == "FAILED" and change.action not in ("steps", "apply") and is_known_as_made(change)
        )
        if (change.state == "SUCCEEDED" or has_created_job) and list_started_jobs(change):
            progress = poll_job_ends(
                change, progress, self._build_requester_tool_runner(change).call_tool, now
            )
            store_job_log(self._runtime, self.resolve_requester_principal(change), change, progress)
            pause = _compute_poll_interval(progress, now, _DECISION_POLL_INTERVAL)
            return StepResult(progress, pause, needs_second_look=progress.request_outcome == "failed")
        args = self._client.find_declared_request(change)
        if args is None:
            return None
        from interlock.agent.changes.follow_up.declared_request import SentRequest, poll_request_outcome

        sent_request = SentRequest(change, args, self.resolve_requester_principal(change))
        progress = poll_request_outcome(self._runtime, sent_request, progress, now)
        pause = _compute_poll_interval(progress, now, _DECISION_POLL_INTERVAL)
        return StepResult(progress, pause, needs_second_look=progress.request_outcome == "failed")

    def _check_after_change(
        self, change: Change, progress: Progress, symptom: SymptomToEnd, now: datetime
    ) -> StepResult:
        previous_stage = progress.stage
        progress = self._record_write(change, progress, now)
        if change.ending and change.ending.state == "returning":
            return StepResult(progress, _DECISION_POLL_INTERVAL)
        if change.ending and change.ending.state == "returned":
            return StepResult(record_return(progress, now), None)
        step = SymptomStep(
            self._runtime,
            self._client,
            self._clock,
            requester=self.resolve_requester_principal(change),
            change=change,
            symptom=symptom,
            timeouts=self._timeouts,
            now=now,
        )
        progress = step.run_check(progress)
        has_just_failed = change.state == "FAILED" and previous_stage is None
        has_bad_news = progress.stage == "not_helped" and previous_stage != "not_helped"
        return StepResult(
            progress,
            _compute_check_pause(progress, self._timeouts, now),
            needs_second_look=has_just_failed or has_bad_news,
        )

    def _record_write(self, change: Change, progress: Progress, now: datetime) -> Progress:
        """Note when the change was made, and whether a later one of its conversation has overwritten it."""
        if not progress.judged_since:
            # The executor's clock can be ahead of ours, as it is when the demo plays a recording.
            written_at = min(change.written_at or now, now)
            progress = progress.copy_with_milestone("applied", written_at, _describe_write(change))
            progress = progress.model_copy(update={"checked_since": now})
        if progress.replaced_by or not change.conversation:
            return progress
        requester = self.resolve_requester_principal(change)
        others = self._client.list_visible_changes(requester, conversation=change.conversation)
        replaced_by = find_overwriting_id(replace(change, follow_up=progress.to_follow_up()), others)
        return progress.model_copy(update={"replaced_by": replaced_by})

    def _check_before_change(
        self, change: Change, progress: Progress, symptom: SymptomToEnd, now: datetime
    ) -> Progress:
        """Check while the change waits, to notice if the symptom ends alone. Samples also draw that time."""
        measured = symptom.measured or progress.alert_series
        checked_at = progress.sampled_at if measured else progress.sampled_at or symptom.seen_at
        if checked_at and now - checked_at < compute_check_interval(change, now):
            return progress
        state = None
        has_ended = False
        if measured:
            evidence: list[Evidence] = []
            requester = self.resolve_requester_principal(change)
            sampler = self._runtime.calls(
                requester, change.conversation, evidence.append, cluster=measured.cluster
            )
            progress = add_sample(progress, measured, sampler, now)
            state = build_measured_state(self._runtime, measured.probe, progress, evidence, now)
            traffic = TrafficReader(
                sampler.call_tool,
                measured,
                {change.namespace} - {""},
                seen_at=measured.baseline.at,
                now=now,
            )
            has_ended = has_measured_symptom_ended(sampler, traffic, progress, now)
            has_ended = has_ended and not (symptom.measured and traffic.describe_uncounted_requests())
        tool_runner = self._build_requester_tool_runner(change)
        has_value = bool(progress.samples) and progress.samples[-1].at == now
        if symptom.measured is None:
            progress, is_diagnosis_clean = check_before_change(
                progress, symptom, change.namespace, tool_runner, self._clock
            )
            has_ended = is_diagnosis_clean and (has_ended or not has_value)
        targets = list_targets(change)
        if has_ended and (
            describe_firing_alert(self._incidents, change, [*list_symptom_objects(symptom), *targets])
            or check_workloads_run(tool_runner, symptom, targets, change.namespace).state != "gone"
        ):
            has_ended = False
        if has_ended and not has_value:
            reading = describe_symptom_recovery(symptom, change.namespace)
            state = PresentState(at=now, reading=reading, is_for_all_askers=True)
        if state:
            state = state.model_copy(update={"has_ended": has_ended})
        return record_present_state(progress, state)

    def _is_change_expiring_soon(self, change: Change) -> bool:
        return compute_reminder_time(change) <= self._clock.now() < change.expires_at

    def _build_requester_tool_runner(self, change: Change) -> ToolRunner:
        return self._runtime.calls(
            self.resolve_requester_principal(change), change.conversation, cluster=change.cluster
        )

    def resolve_requester_principal(self, change: Change) -> Principal:
        """Return the requester, with the groups that are known now."""
        requester_id = change.requesters[0]
        groups = LastSignIns(self._runtime.store, self._clock).get_last_known_groups(
            self._runtime.people.list_ids_of_person(requester_id)
        )
        groups |= self._directory.get_groups(requester_id) if self._directory else frozenset()
        kind: PrincipalKind = "service" if change.automated else "person"
        return Principal(requester_id, kind=kind, groups=tuple(sorted(groups)), surface=change.surface)


def _describe_write(change: Change) -> str:
    if change.state != "FAILED":
        return "Made, and read back from the cluster."
    if change.action in ("steps", "apply"):
        return "Made in part: one of its steps failed."
    return "Made, but its effect did not come or did not last."


def _has_follow_up_ended(progress: Progress, now: datetime) -> bool:
    if not progress.has_bad_verdict:
        return progress.stage in ("closed", "held")
    if not progress.judged_since:
        return True
    is_overdue = now - (progress.first_bad_verdict_at or now) > _WATCH_AFTER_BAD_VERDICT
    return is_overdue and not progress.is_recovering


def _compute_execution_pause(change: Change, now: datetime) -> timedelta:
    if change.state == "OUTCOME_UNKNOWN":
        return compute_check_interval(change, now)
    if change.is_open and change.lifetime_days > 0:
        last_event_at = max([change.requested_at, *(decision.at for decision in change.decisions)])
        return min(max((now - last_event_at) / 10, _DECISION_POLL_INTERVAL), _MAX_POLL_INTERVAL)
    return _DECISION_POLL_INTERVAL


def _compute_check_pause(progress: Progress, timeouts: SymptomTimeouts, now: datetime) -> timedelta | None:
    if _has_follow_up_ended(progress, now):
        return None
    pause = _compute_poll_interval(progress, now, _SYMPTOM_POLL_INTERVAL)
    if progress.stage == "gone":
        return min(pause, timeouts.max_check_gap / 3)  # one failed read must not make a gap
    return pause


def _compute_poll_interval(progress: Progress, now: datetime, min_interval: timedelta) -> timedelta:
    """Return a poll interval that grows while nothing happens.

    It is a tenth of the time since the last milestone, between `min_interval` and `_MAX_POLL_INTERVAL`.
    """
    last_event_at = progress.milestones[-1].at if progress.milestones else now
    idle_time = now - max(last_event_at, progress.checked_since or last_event_at)
    return min(max(idle_time / 10, min_interval), _MAX_POLL_INTERVAL)
