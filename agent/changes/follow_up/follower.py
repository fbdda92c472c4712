"""Runs one follow-up step for a change: notifies the approvers, tracks the pull request, or checks the
symptom.

Every read runs as the requester, with the permissions that the requester has at that moment.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Protocol

from interlock.agent.changes.follow_up.alert_series import measure_alert
from interlock.agent.changes.follow_up.credit import CreditCheck
from interlock.agent.changes.follow_up.harm_watch import (
    compute_watch_end,
    end_watch_if_replaced,
    record_harm_check,
)
from interlock.agent.changes.follow_up.helm_release import list_rolled_back_workloads
from interlock.agent.changes.follow_up.incident_link import describe_firing_alert, list_fix_alerts
from interlock.agent.changes.follow_up.job_end import list_started_jobs, poll_job_ends
from interlock.agent.changes.follow_up.job_log import store_job_log
from interlock.agent.changes.follow_up.lesson import propose_note_about_fix
from interlock.agent.changes.follow_up.outcome import (
    NO_DOUBT,
    SymptomTimeouts,
    evaluate_change_outcome,
    record_check_after_verdict,
    record_missed_recovery,
    record_return,
    restart_watch_after_gap,
)
from interlock.agent.changes.follow_up.past_failures import counts_only_past_failures, drop_failed_runs
from interlock.agent.changes.follow_up.presence import (
    check_before_change,
    compute_check_interval,
    record_presence_after_change,
)
from interlock.agent.changes.follow_up.present_state import (
    build_measured_state,
    has_measured_symptom_ended,
    record_present_state,
)
from interlock.agent.changes.follow_up.pull_request import poll_pull_request_progress
from interlock.agent.changes.follow_up.recovery import (
    add_sample,
    observe_samples,
)
from interlock.agent.changes.follow_up.reminder import compute_reminder_time
from interlock.agent.changes.follow_up.replaced_pods import list_symptom_objects
from interlock.agent.changes.follow_up.report import REPORTED_STAGES, RecoveryReport, store_recovery_report
from interlock.agent.changes.follow_up.side_effects import can_touch_workloads, check_touched_workloads
from interlock.agent.changes.follow_up.stopped_workloads import find_stop_doubt
from interlock.agent.changes.follow_up.symptom import (
    SymptomObservation,
    check_symptom,
    describe_symptom_recovery,
    diagnose_current_symptom,
    is_same_fault,
)
from interlock.agent.changes.follow_up.thread_fix import (
    ThreadChanges,
    is_known_as_made,
    join_later_changes,
    list_step_targets,
)
from interlock.agent.changes.follow_up.traffic import describe_missing_traffic
from interlock.agent.incidents.store import IncidentStore
from interlock.approvals.record.follow_ups import FollowUpStore, PresentState, Progress, SymptomToEnd
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import suppress_read_errors
from interlock.core.identity import Principal, PrincipalKind
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.policy.active_policy import build_scim_directory

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.second_look import RecoveryServices
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.symptoms import MeasuredSymptom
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
"""In this time, a later change can complete the fix, and a recovery withdraws the suggested undo."""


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
        self._follow_ups = FollowUpStore(runtime.store, clock)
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
        targets = filter(None, list_step_targets(change))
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
        fix_objects = [*list_symptom_objects(symptom), *filter(None, list_step_targets(change))]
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
            return self._judge_fix(change, progress, symptom, now)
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
        return self._judge_fix(change, progress, symptom, now)

    def _watch_for_harm(self, change: Change, progress: Progress, now: datetime) -> StepResult:
        tool_runner = self._build_requester_tool_runner(change)
        settings = self._runtime.settings.get_section(ApprovalsSettings)
        is_watched = change.conversation and is_known_as_made(change) and not progress.has_bad_verdict
        if not is_watched or not can_touch_workloads(tool_runner, change, settings):
            return StepResult(progress.copy_with_waiting_text(""), None)
        if not progress.changed_at:
            progress = _record_execution_result(change, progress, now)
        thread = self._load_thread_changes(change, self.resolve_requester_principal(change))
        if last_progress := end_watch_if_replaced(progress, thread, now):
            return StepResult(last_progress, None)
        is_ending = now >= compute_watch_end(progress, self._timeouts, now)
        restarts_since = progress.changed_at if is_ending else None
        observation = check_touched_workloads(tool_runner, [change], settings, restarts_since=restarts_since)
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
        has_created_job = change.state == "FAILED" and change.action != "steps" and is_known_as_made(change)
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

    def _judge_fix(
        self, change: Change, progress: Progress, symptom: SymptomToEnd, now: datetime
    ) -> StepResult:
        previous_stage = progress.stage
        if not progress.judged_since:
            progress = _record_execution_result(change, progress, now)
        if change.ending and change.ending.state == "returning":
            return StepResult(progress, _DECISION_POLL_INTERVAL)
        if change.ending and change.ending.state == "returned":
            return StepResult(record_return(progress, now), None)
        requester = self.resolve_requester_principal(change)
        thread = self._load_thread_changes(change, requester)
        evidence: list[Evidence] = []
        cluster = symptom.measured.cluster if symptom.measured else change.cluster
        tool_runner = self._runtime.calls(requester, change.conversation, evidence.append, cluster=cluster)
        window = timedelta(seconds=symptom.measured.window_seconds if symptom.measured else 0)
        timeouts = replace(self._timeouts, grace_period=self._timeouts.grace_period + window)
        check = CreditCheck(
            self._client,
            requester,
            tool_runner,
            thread,
            progress=progress,
            symptom=symptom,
            timeouts=timeouts,
            now=now,
        )
        if progress.known_change_ids is None:
            progress = progress.model_copy(
                update={"known_change_ids": self._list_earlier_ids(thread, progress)}
            )
        progress = join_later_changes(progress, thread, check.was_there_at, check.had_recovered_before, now)
        if _has_follow_up_ended(progress, now):
            return StepResult(progress, None)
        if thread.find_running_change() and not progress.gone_at:
            # That change may be ending the symptom now, and it joins the fix only when it has finished.
            return StepResult(progress, _DECISION_POLL_INTERVAL)
        last_read_at = (
            progress.samples[-1].at if symptom.measured and progress.samples else progress.sampled_at
        )
        progress = restart_watch_after_gap(progress, last_read_at, self._timeouts, now)
        if symptom.measured:
            progress = add_sample(progress, symptom.measured, tool_runner, now)
            observation = _discount_past_failures(
                observe_samples(progress, symptom.measured, now), symptom.measured, progress
            )
        else:
            observation = check_symptom(tool_runner, symptom, change.namespace, progress.judged_since or now)
            progress = record_presence_after_change(progress, symptom, observation, now)
        sample_evidence = evidence[-1] if progress.samples and progress.samples[-1].at == now else None
        check = replace(check, progress=progress)
        progress = self._evaluate_observation(check, check.confirm_by_series(observation))
        partners = thread.list_partners(progress)
        has_news = progress.stage != previous_stage and not self._has_later_reporter(
            change, symptom, partners
        )
        if has_news and progress.stage in REPORTED_STAGES:
            self._report_values(check, progress, sample_evidence)
        if progress.stage == "held":
            recovery_text = _describe_recovery(change, symptom, observation)
            propose_note_about_fix(
                self._runtime, requester, change, symptom, recovery_text, evidence, partners
            )
        return StepResult(
            progress,
            _compute_check_pause(progress, thread, self._timeouts, now),
            needs_second_look=has_news and progress.stage == "not_helped",
        )

    def _list_earlier_ids(self, thread: ThreadChanges, progress: Progress) -> tuple[str, ...]:
        """Return the changes that ran before this one. A later one may have finished before the first check."""

        def find_order(change: Change) -> tuple[datetime, datetime]:
            follow_up = progress if change is thread.change else change.follow_up
            synced_at = follow_up.find_stage_time("synced") if follow_up else None
            written_at = synced_at or self._follow_ups.find_write_time(change.id)
            return written_at or change.requested_at, change.requested_at

        own_order = find_order(thread.change)
        return tuple(other.id for other in thread.list_effective_changes() if find_order(other) < own_order)

    def _report_values(
        self, check: CreditCheck, progress: Progress, sample_evidence: Evidence | None
    ) -> None:
        measured = check.symptom.measured or progress.alert_series
        series = check.series if check.series and check.series.before else None
        if series and not check.symptom.measured and not series.find_sample(check.now):
            return  # the alert's series ended with the alert
        evidence = series.evidence if series else sample_evidence
        if measured and evidence:
            report = RecoveryReport(check.thread.change, progress, measured, evidence, series)
            store_recovery_report(self._runtime, check.requester, report)

    def _load_thread_changes(self, change: Change, requester: Principal) -> ThreadChanges:
        if not change.conversation:
            return ThreadChanges(change)
        changes = self._client.list_visible_changes(requester, conversation=change.conversation)
        others = [other for other in changes if other.id != change.id and other.cluster == change.cluster]
        return ThreadChanges(change, others[::-1])

    def _evaluate_observation(self, check: CreditCheck, observation: SymptomObservation) -> Progress:
        thread = check.thread
        progress = check.progress
        symptom = check.symptom
        fix_objects = [*list_symptom_objects(symptom), *thread.list_fix_targets(progress)]
        firing_alert = describe_firing_alert(self._incidents, thread.change, fix_objects)
        other_problem = ""
        if firing_alert:
            other_problem = f"{firing_alert} {'fires again' if progress.gone_at else 'still fires'}"
        older_failure = ""
        has_failing_workload = False
        if observation.state == "gone":
            side_effect = self._check_side_effects(thread, progress)
            if side_effect.state == "there":
                other_problem = side_effect.description
                has_failing_workload = True
            elif side_effect.state == "unread":
                observation = side_effect
            else:
                older_failure = side_effect.description
        progress = progress.model_copy(update={"has_failing_workload": has_failing_workload})
        awaits_verdict = not (progress.gone_at or progress.has_bad_verdict)
        if awaits_verdict and observation.state == "there" and (recovered_at := check.find_recovery_time()):
            progress = record_missed_recovery(progress, recovered_at, check.find_doubt(), check.now)
        if progress.has_bad_verdict:
            return record_check_after_verdict(progress, observation, other_problem, check.now)
        doubt = NO_DOUBT
        if observation.state == "gone" and (progress.clean_since or progress.gone_at):
            doubt = check.find_doubt()
            end_sentence = ""
            if not progress.gone_at:
                end_sentence = check.end.format_sentence()
                progress = progress.model_copy(update={"symptom_ended_at": check.end.at})
            doubt = replace(doubt, caveat=" ".join(filter(None, [end_sentence, older_failure, doubt.caveat])))
        open_change = thread.find_open_change()
        return evaluate_change_outcome(
            progress,
            observation,
            other_problem,
            _describe_recovery(thread.change, symptom, observation),
            check.timeouts,
            check.now,
            doubt=doubt,
            awaited_change_id=open_change.id if open_change else "",
        )

    def _check_side_effects(self, thread: ThreadChanges, progress: Progress) -> SymptomObservation:
        tool_runner = self._build_requester_tool_runner(thread.change)
        fix_changes = [thread.change, *thread.list_partners(progress)]
        settings = self._runtime.settings.get_section(ApprovalsSettings)
        return check_touched_workloads(tool_runner, fix_changes, settings)

    def _has_later_reporter(self, change: Change, symptom: SymptomToEnd, partners: Sequence[Change]) -> bool:
        """Return whether a later change of the fix follows the same symptom, and so reports for both."""
        for partner in partners:
            _, partner_symptom = self._follow_ups.get(partner.id)
            is_later = partner.requested_at > change.requested_at
            if is_later and partner_symptom and is_same_fault(symptom, partner_symptom):
                return True
        return False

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
            has_ended = has_measured_symptom_ended(sampler, measured, progress, now)
            has_ended = has_ended and not describe_missing_traffic(
                sampler,
                measured,
                {change.namespace} - {""},
                written_at=measured.baseline.at,
                ended_at=now,
                now=now,
            )
        tool_runner = self._build_requester_tool_runner(change)
        has_value = bool(progress.samples) and progress.samples[-1].at == now
        if symptom.measured is None:
            progress, is_diagnosis_clean = check_before_change(
                progress, symptom, change.namespace, tool_runner, self._clock
            )
            has_ended = is_diagnosis_clean and (has_ended or not has_value)
        targets = list(filter(None, list_step_targets(change)))
        if has_ended and (
            describe_firing_alert(self._incidents, change, [*list_symptom_objects(symptom), *targets])
            or find_stop_doubt(tool_runner, symptom, targets, change.namespace).reason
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


def _record_execution_result(change: Change, progress: Progress, now: datetime) -> Progress:
    if change.state == "FAILED" and change.action == "steps":
        return progress.copy_with_milestone("not_helped", now, "It did not help: one of its steps failed.")
    if change.state == "FAILED":
        text = "It did not help: the change was made, and its effect did not come or did not last."
        return progress.copy_with_milestone("not_helped", now, text)
    return progress.copy_with_milestone("applied", now, "Made, and read back from the cluster.")


def _discount_past_failures(
    observation: SymptomObservation, measured: MeasuredSymptom, progress: Progress
) -> SymptomObservation:
    if observation.state != "there" or not counts_only_past_failures(measured, progress):
        return observation
    description = "the measurement counts earlier failures, which stay on record"
    return replace(observation, state="unread", description=description)


def _describe_recovery(change: Change, symptom: SymptomToEnd, observation: SymptomObservation) -> str:
    if symptom.measured:
        return f"“{symptom.measured.probe.title}” is healthy"
    recovery_text = describe_symptom_recovery(symptom, change.namespace)
    if observation.state == "gone" and observation.description:
        return f"{recovery_text} ({observation.description})"
    return recovery_text


def _has_follow_up_ended(progress: Progress, now: datetime) -> bool:
    if not progress.has_bad_verdict:
        return progress.stage in ("closed", "held")
    if progress.is_symptom_gone or progress.replaced_by or not progress.judged_since:
        return True
    return now - progress.milestones[-1].at > _WATCH_AFTER_BAD_VERDICT


def _compute_execution_pause(change: Change, now: datetime) -> timedelta:
    if change.state == "OUTCOME_UNKNOWN":
        return compute_check_interval(change, now)
    if change.is_open and change.lifetime_days > 0:
        last_event_at = max([change.requested_at, *(decision.at for decision in change.decisions)])
        return min(max((now - last_event_at) / 10, _DECISION_POLL_INTERVAL), _MAX_POLL_INTERVAL)
    return _DECISION_POLL_INTERVAL


def _compute_check_pause(
    progress: Progress, thread: ThreadChanges, timeouts: SymptomTimeouts, now: datetime
) -> timedelta | None:
    if _has_follow_up_ended(progress, now):
        return None
    if thread.find_open_change():
        return _SYMPTOM_POLL_INTERVAL
    pause = _compute_poll_interval(progress, now, _SYMPTOM_POLL_INTERVAL)
    if progress.stage == "gone":
        return min(pause, timeouts.max_check_gap / 3)  # one failed read must not make a gap
    return pause


def _compute_poll_interval(progress: Progress, now: datetime, min_interval: timedelta) -> timedelta:
    """Return a poll interval that grows while nothing happens.

    It is a tenth of the time since the last milestone, between `min_interval` and `_MAX_POLL_INTERVAL`.
    """
    idle_time = now - progress.milestones[-1].at if progress.milestones else timedelta()
    return min(max(idle_time / 10, min_interval), _MAX_POLL_INTERVAL)
