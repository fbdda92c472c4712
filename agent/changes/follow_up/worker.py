"""Follows changes in the background. Each change is one job, which only one process leases at a time.

A step is stored only while the lease is held, together with the event that updates the conversation. If a
process dies, another process continues from the stored step within half a minute.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.follower import ApproverNotifier, ChangeFollower, StepResult
from interlock.agent.changes.follow_up.incident_link import (
    IncidentFix,
    list_incident_fixes,
    record_incident_fix,
    schedule_incident_update,
)
from interlock.agent.changes.follow_up.jobs import FOLLOW_UP_JOB_KIND, start_change_follow_up
from interlock.agent.changes.follow_up.presence import may_come_from_rollout
from interlock.agent.changes.follow_up.second_look import (
    SECOND_LOOK_JOB_KIND,
    RecoveryServices,
    investigate_again,
)
from interlock.agent.incidents.store import IncidentStore
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.follow_ups import FollowUpStore, Progress, SymptomToEnd
from interlock.core.errors import BadInput, ChatAway, NotFound, Unreachable
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.leased_jobs import CRASHES_REASON, Job, JobKind, JobQueue, run_next_job

if TYPE_CHECKING:
    from sqlalchemy import Connection

    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.clock import Clock
    from interlock.core.messaging.work_queue import WorkQueue

SEARCH_INTERVAL = timedelta(seconds=1)
LEASE_DURATION = timedelta(seconds=20)
_ANNOUNCEMENT_RETRY_INTERVAL = timedelta(seconds=30)


class FollowUpWorker:
    """The handlers of the follow-up jobs, which all processes on a database share."""

    def __init__(
        self,
        runtime: RecoveryServices,
        client: ChangeClient,
        clock: Clock,
        approvers: ApproverNotifier | None = None,
        update_approvers: Callable[[Change], None] | None = None,
    ) -> None:
        self._update_approvers = update_approvers
        self._runtime, self._client, self._clock = runtime, client, clock
        self._follower = ChangeFollower(runtime, client, clock, approvers)
        self._follow_ups = FollowUpStore(runtime.store, clock)
        self._incidents = IncidentStore(runtime.store, clock)
        self._step_kind = JobKind(
            FOLLOW_UP_JOB_KIND, self._run_follow_up_step, LEASE_DURATION, at_once=2, give_up=self._give_up
        )
        # An investigation takes minutes, and must not delay a notification to approvers.
        self._second_look_kind = JobKind(
            SECOND_LOOK_JOB_KIND,
            self._take_second_look,
            LEASE_DURATION,
            calls_model=True,
            give_up=self._give_up,
        )

    def join_queue(self, queue: WorkQueue) -> None:
        queue.jobs.register_kind(self._step_kind)
        queue.jobs.register_kind(self._second_look_kind)
        queue.jobs.register_routine(self._start_follow_ups, SEARCH_INTERVAL)

    def run_next_due_job(self) -> bool:
        """Start follow-ups for new changes, then run one step in this thread. Return whether a step was due."""
        self._start_follow_ups()
        return run_next_job(self._step_kind, self._runtime.store, self._clock)

    def end_follow_up(self, change: Change, progress: Progress) -> None:
        """Store the last progress of a change that is not checked, and tell its conversation."""
        with self._runtime.store.write() as connection:
            self._follow_ups.create_follow_up(connection, change.id)
            self._follow_ups.save(connection, change.id, progress, ended=True)
            if change.conversation:
                self._publish_change(connection, replace(change, follow_up=progress.to_follow_up()))

    def _start_follow_ups(self) -> None:
        for change_id in self._follow_ups.list_changes_without_follow_up():
            start_change_follow_up(self._runtime.store, change_id, clock=self._clock)

    def _give_up(self, job: Job, _jobs: JobQueue) -> None:
        progress, _ = self._follow_ups.get(job.subject)
        with suppress(NotFound, BadInput):
            change = self._client.get_redacted_change(job.subject)
            self.end_follow_up(
                change, progress.copy_with_waiting_text(f"I stopped following it: {CRASHES_REASON}.")
            )

    def _take_second_look(self, job: Job, _jobs: JobQueue) -> None:
        change = self._client.get_redacted_change(job.subject)
        investigate_again(self._runtime, self._follower.resolve_requester_principal(change), change)
        with self._runtime.store.write() as connection:
            self._publish_change(connection, change)

    def _publish_change(self, connection: Connection, change: Change) -> None:
        text = render_change_text(change, self._client.build_approval_page_url(change))
        event = ProposalEvent(change=change.id, state=change.state, text=text)
        self._follow_ups.publish_proposal_event(connection, change.conversation, event)

    def _run_follow_up_step(self, job: Job, jobs: JobQueue) -> None:
        change_id = job.subject
        previous_progress, symptom = self._follow_ups.get(change_id)
        try:
            change = self._client.get_redacted_change(change_id)
        except NotFound, BadInput:
            change = None
        if change is None or change.id != change_id:  # A joined change has its own follow-up.
            with self._runtime.store.write() as connection:
                self._follow_ups.save(connection, change_id, previous_progress, ended=True)
            return
        progress = previous_progress
        is_chat_away = False
        try:
            progress = self._follower.notify_approvers(change, progress)
        except Unreachable as error:  # retried at the next step; the follow-up continues without the chat
            is_chat_away = isinstance(error, ChatAway)
        if symptom is None and change.is_open:
            symptom = self._diagnose_and_store_symptom(change)
        symptom = symptom or SymptomToEnd(seen_at=change.requested_at)
        step = self._follower.advance_follow_up(change, progress, symptom)
        if is_chat_away or (step.pause is None and self._follower.owes_night_announcement(change, progress)):
            step = replace(step, pause=min(step.pause or timedelta.max, _ANNOUNCEMENT_RETRY_INTERVAL))
        self._store_step_result(job, jobs, change, previous_progress, step)
        if self._update_approvers and _has_new_state(change, previous_progress, step.progress):
            with suppress(Unreachable):  # the next new state edits the messages again
                self._update_approvers(change)

    def _diagnose_and_store_symptom(self, change: Change) -> SymptomToEnd:
        symptom = self._follower.diagnose_target_symptom(change)
        if (
            symptom
            and may_come_from_rollout(symptom)
            and not self._client.get_redacted_change(change.id).is_open
        ):
            symptom = None  # The change began during the diagnosis, which may have seen its own rollout.
        symptom = symptom or SymptomToEnd(seen_at=change.requested_at)
        with self._runtime.store.write() as connection:
            self._follow_ups.save_symptom(connection, change.id, symptom, replace=False)
        return symptom

    def _find_outdated_incident(
        self, change: Change, previous_progress: Progress, step: StepResult
    ) -> str | None:
        """Return the incident whose first message may still offer a change that has just been made."""
        is_first_news = not previous_progress.milestones and (step.progress.milestones or step.pause is None)
        if is_first_news and change.conversation and change.outcome and change.outcome.changed:
            return self._incidents.find_id_by_conversation(change.conversation)
        return None

    def _store_step_result(
        self, job: Job, jobs: JobQueue, change: Change, previous_progress: Progress, step: StepResult
    ) -> None:
        progress, ended = step.progress, step.pause is None
        new_milestones = progress.milestones[len(previous_progress.milestones) :]
        change = replace(change, follow_up=progress.to_follow_up())
        incident_fixes: list[IncidentFix] = []
        if new_milestones and (progress.is_symptom_gone or progress.has_bad_verdict):
            requester = self._follower.resolve_requester_principal(change)
            incident_fixes = list_incident_fixes(self._runtime, self._incidents, change, requester)
        outdated_incident_id = self._find_outdated_incident(change, previous_progress, step)
        has_new_state = _has_new_state(change, previous_progress, progress)
        with self._runtime.store.write() as connection:
            if not jobs.has_lease(connection, job):
                return
            if progress != previous_progress or ended:
                self._follow_ups.save(connection, change.id, progress, ended=ended)
            if has_new_state or progress.to_follow_up() != previous_progress.to_follow_up():
                self._publish_change(connection, change)
                if step.needs_second_look and self._runtime.has_language_model:
                    jobs.schedule_job(connection, f"{SECOND_LOOK_JOB_KIND}:{change.id}", self._clock.now())
            for incident_fix in incident_fixes:
                record_incident_fix(connection, self._incidents, incident_fix)
            if outdated_incident_id:
                schedule_incident_update(connection, self._incidents, outdated_incident_id)
            if step.pause is not None:
                jobs.schedule_job(connection, job.name, self._clock.now() + step.pause)
        for milestone in new_milestones:
            self._runtime.audit.note("change.followed", {"change": change.id, "stage": milestone.stage})


def _has_new_state(change: Change, previous_progress: Progress, progress: Progress) -> bool:
    return change.is_open and progress.present_state != previous_progress.present_state
