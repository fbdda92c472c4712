"""Checks the symptom of a made change once, and reports a new verdict. Every read runs as the requester."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import cached_property
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.end_report import add_earlier_ends, add_end_report, add_relapse_report
from interlock.agent.changes.follow_up.incident_link import describe_firing_alert
from interlock.agent.changes.follow_up.lesson import propose_note_about_changes
from interlock.agent.changes.follow_up.made_changes import list_targets
from interlock.agent.changes.follow_up.near_changes import NearChangeFinder
from interlock.agent.changes.follow_up.outcome import (
    SymptomTimeouts,
    evaluate_change_outcome,
    record_missed_recovery,
    restart_watch_after_gap,
)
from interlock.agent.changes.follow_up.past_failures import counts_only_past_failures
from interlock.agent.changes.follow_up.presence import record_presence_after_change
from interlock.agent.changes.follow_up.recovery import add_sample, observe_samples
from interlock.agent.changes.follow_up.report import REPORTED_STAGES, RecoveryReport, store_recovery_report
from interlock.agent.changes.follow_up.side_effects import check_touched_workloads
from interlock.agent.changes.follow_up.stopped_workloads import check_workloads_run
from interlock.agent.changes.follow_up.symptom import (
    SymptomObservation,
    check_symptom,
    describe_symptom_recovery,
)
from interlock.agent.changes.follow_up.symptom_reader import SymptomReader
from interlock.agent.incidents.store import IncidentStore
from interlock.approvals.record.follow_ups import FollowUpStore, Progress, SymptomToEnd
from interlock.approvals.settings import ApprovalsSettings

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.second_look import RecoveryServices
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.clock import Clock
    from interlock.core.evidence.model import Evidence
    from interlock.core.identity import Principal
    from interlock.tools.registry import ToolRunner

_MAX_MERGE_DETECTION_DELAY = timedelta(minutes=3)


@dataclass(frozen=True)
class SymptomStep:
    """One check at the time `now`. `evidence` collects what it reads of the symptom."""

    runtime: RecoveryServices
    client: ChangeClient
    clock: Clock
    requester: Principal
    change: Change
    symptom: SymptomToEnd
    timeouts: SymptomTimeouts
    now: datetime
    evidence: list[Evidence] = field(default_factory=list)

    def run_check(self, progress: Progress) -> Progress:
        previous_stage = progress.stage
        was_verdict_clean = progress.is_bad_verdict_clean
        progress, observation = self._observe_symptom(progress)
        sample_evidence = (
            self.evidence[-1] if progress.samples and progress.samples[-1].at == self.now else None
        )
        reader = self._build_reader(progress)
        observation = reader.confirm_by_series(observation)
        progress = self._evaluate_observation(reader, observation)
        is_new_verdict = (
            progress.stage != previous_stage or progress.is_bad_verdict_clean != was_verdict_clean
        )
        if is_new_verdict and progress.stage in REPORTED_STAGES:
            self._report_values(reader, progress, sample_evidence)
        # This follows the report, because a turn cannot mask the changes that one of its readers may not see.
        is_new_setback = is_new_verdict and progress.stage == "not_helped"
        if is_new_setback and progress.symptom_ended_at and not progress.is_last_check_clean:
            near_changes = self._build_change_finder(reader).find_changes(progress.symptom_ended_at, self.now)
            progress = add_relapse_report(progress, near_changes)
        if progress.stage == "held":
            change = replace(self.change, follow_up=progress.to_follow_up())
            recovery_text = self._describe_recovery(observation)
            propose_note_about_changes(
                self.runtime, self.requester, change, self.symptom, recovery_text, self.evidence
            )
        return progress

    @cached_property
    def _tool_runner(self) -> ToolRunner:
        cluster = self.symptom.measured.cluster if self.symptom.measured else self.change.cluster
        return self.runtime.calls(
            self.requester, self.change.conversation, self.evidence.append, cluster=cluster
        )

    @cached_property
    def _change_tool_runner(self) -> ToolRunner:
        """Reads the change's cluster, and adds nothing to the evidence of the symptom."""
        return self.runtime.calls(self.requester, self.change.conversation, cluster=self.change.cluster)

    @property
    def _follow_ups(self) -> FollowUpStore:
        return FollowUpStore(self.runtime.store, self.clock)

    def _observe_symptom(self, progress: Progress) -> tuple[Progress, SymptomObservation]:
        measured = self.symptom.measured
        last_read_at = progress.samples[-1].at if measured and progress.samples else progress.sampled_at
        progress = restart_watch_after_gap(progress, last_read_at, self.timeouts, self.now)
        if measured is None:
            since = progress.judged_since or self.now
            observation = check_symptom(self._tool_runner, self.symptom, self.change.namespace, since)
            return record_presence_after_change(progress, self.symptom, observation, self.now), observation
        progress = add_sample(progress, measured, self._tool_runner, self.now)
        observation = observe_samples(progress, measured, self.now)
        if observation.state in ("there", "better") and counts_only_past_failures(measured, progress):
            description = "the measurement counts earlier failures, which stay on record"
            observation = replace(observation, state="unread", description=description)
        return progress, observation

    def _build_reader(self, progress: Progress) -> SymptomReader:
        window = timedelta(seconds=self.symptom.measured.window_seconds if self.symptom.measured else 0)
        timeouts = replace(self.timeouts, grace_period=self.timeouts.grace_period + window)
        written_at = progress.changed_at or progress.judged_since or self.now
        finished_at = min(self._follow_ups.find_finish_time(self.change.id) or self.now, self.now)
        if synced_at := progress.find_stage_time("synced"):
            written_at = (progress.find_stage_time("merged") or synced_at) - _MAX_MERGE_DETECTION_DELAY
            finished_at = synced_at
        return SymptomReader(
            self._tool_runner,
            self.change,
            progress,
            self.symptom,
            timeouts=timeouts,
            written_at=written_at,
            deadline=max(finished_at, written_at) + timeouts.grace_period,
            now=self.now,
        )

    def _evaluate_observation(self, reader: SymptomReader, observation: SymptomObservation) -> Progress:
        progress = reader.progress
        other_problem = ""
        if firing_alert := describe_firing_alert(
            IncidentStore(self.runtime.store, self.clock), self.change, reader.objects
        ):
            other_problem = f"{firing_alert} {'fires again' if progress.gone_at else 'still fires'}"
        has_failing_workload = False
        caveats = []
        for workload_check in self._check_workloads() if observation.state == "gone" else ():
            if workload_check.state == "there":
                other_problem = workload_check.description
                has_failing_workload = True
            elif workload_check.state == "unread":
                observation = workload_check
            else:
                caveats.append(workload_check.description)
        progress = progress.model_copy(
            update={"has_failing_workload": has_failing_workload, "has_firing_alert": bool(firing_alert)}
        )
        awaits_verdict = not (progress.gone_at or progress.has_bad_verdict)
        if awaits_verdict and observation.state == "there" and reader.has_recovered_in_time():
            progress = record_missed_recovery(progress, self.now)
            progress = add_end_report(
                progress, reader, self._build_change_finder(reader).find_changes_near_end()
            )
        recovery_text = self._describe_recovery(observation)
        new_progress = evaluate_change_outcome(
            progress, observation, other_problem, recovery_text, reader.timeouts, self.now
        )
        if len(new_progress.milestones) == len(progress.milestones):
            return new_progress
        if new_progress.gone_at != progress.gone_at:
            near_changes = self._build_change_finder(reader).find_changes_near_end()
            return add_end_report(new_progress, reader, near_changes, *caveats, *reader.list_caveats())
        return add_earlier_ends(new_progress, reader)

    def _check_workloads(self) -> list[SymptomObservation]:
        """Check that the symptom's workloads run, and that those which the change touched have no new failure."""
        settings = self.runtime.settings.get_section(ApprovalsSettings)
        tool_runner = self._change_tool_runner
        return [
            check_workloads_run(tool_runner, self.symptom, list_targets(self.change), self.change.namespace),
            check_touched_workloads(tool_runner, self.change, settings, now=self.now),
        ]

    def _build_change_finder(self, reader: SymptomReader) -> NearChangeFinder:
        return NearChangeFinder(
            self.client, self._follow_ups, self.requester, self._change_tool_runner, reader
        )

    def _report_values(
        self, reader: SymptomReader, progress: Progress, sample_evidence: Evidence | None
    ) -> None:
        series = reader.series if reader.series and reader.series.samples else None
        if series and not self.symptom.measured and not series.find_sample(self.now):
            return  # the alert's series ended with the alert
        evidence = series.evidence if series else sample_evidence
        if not (
            self.change.conversation and reader.measured and reader.history and reader.traffic and evidence
        ):
            return
        read_count = len(self.evidence)
        since = (progress.symptom_ended_at if progress.stage == "gone" else None) or reader.written_at
        request_count = reader.traffic.describe_request_count(since=since, now=self.now)
        all_evidence = [evidence, *filter(None, [reader.history.evidence]), *self.evidence[read_count:][-1:]]
        report = RecoveryReport(
            self.change,
            progress,
            reader.measured,
            evidence=all_evidence,
            samples=reader.history.samples,
            request_count=request_count,
            series=series,
        )
        store_recovery_report(self.runtime, self.requester, report)

    def _describe_recovery(self, observation: SymptomObservation) -> str:
        if self.symptom.measured:
            return f"“{self.symptom.measured.probe.title}” is healthy"
        recovery_text = describe_symptom_recovery(self.symptom, self.change.namespace)
        if observation.state == "gone" and observation.description:
            return f"{recovery_text} ({observation.description})"
        return recovery_text
