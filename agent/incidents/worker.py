"""Processes incidents in the background: runs the triages that are due and updates the chat threads.

`jobs` lists the kinds. A process leases a job for a short time and renews the lease. If the process dies,
another process takes over the job within half a minute. Everything that the first process stored or posted
remains. A job that keeps killing its process is given up, and its incident says so.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext, suppress
from dataclasses import replace
from functools import partial

from interlock.agent.incidents.announcer import IncidentAnnouncer
from interlock.agent.incidents.correlation import AlertCorrelator
from interlock.agent.incidents.jobs import (
    GROUP_END_JOB_KIND,
    INCIDENT_JOB_KIND,
    LEASE_DURATION,
    POST_JOB_KIND,
    SPLIT_JOB_KIND,
)
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.triage import IncidentTriage, LeaseLost
from interlock.core.clock import format_stored_time
from interlock.core.errors import InterlockError, NotFound, StoreFailed, Unreachable
from interlock.core.messaging.job_runner import MAX_WAITING_MODEL_JOBS, MODEL_JOBS_AT_ONCE
from interlock.core.messaging.leased_jobs import CRASHES_REASON, Job, JobKind, JobQueue, run_next_job
from interlock.core.messaging.work_queue import MeasureQuestion, WorkQueue

MAX_ATTEMPTS = 6
_JobHandler = Callable[[str, Job, JobQueue], None]


class IncidentWorker:
    """The handlers of the incident jobs, which all processes on a database share."""

    def __init__(
        self,
        incidents: IncidentStore,
        triage: IncidentTriage,
        announcer: IncidentAnnouncer | None,
        *,
        correlator: AlertCorrelator | None = None,
        end_silent_group: _JobHandler = lambda *_: None,
    ) -> None:
        self._incidents = incidents
        self._triage = triage
        self._announcer = announcer
        self._correlator = correlator
        self._measure_question: MeasureQuestion = nullcontext
        triage_kind = _build_kind(INCIDENT_JOB_KIND, self._process_incident_job, self._give_up_triage)
        self._kinds = (
            _build_kind(POST_JOB_KIND, self._process_post_job, self._note_given_up_job, at_once=4),
            _build_kind(SPLIT_JOB_KIND, self._process_split_job, self._note_given_up_job),
            _build_kind(GROUP_END_JOB_KIND, end_silent_group, lambda *_: None),
            replace(
                triage_kind, at_once=MODEL_JOBS_AT_ONCE, max_waiting=MAX_WAITING_MODEL_JOBS, calls_model=True
            ),
        )

    def join_queue(self, queue: WorkQueue) -> None:
        self._measure_question = queue.measure_question
        for kind in self._kinds:
            queue.jobs.register_kind(kind)

    def run_next_due_job(self, kind_name: str = INCIDENT_JOB_KIND) -> bool:
        """Run one job of a kind in this thread. Return whether one was due."""
        [kind] = (kind for kind in self._kinds if kind.name == kind_name)
        return run_next_job(kind, self._incidents.store, self._incidents.clock)

    def _process_post_job(self, incident_id: str, _job: Job, jobs: JobQueue) -> None:
        if self._announcer:
            self._announcer.process_post_job(incident_id, jobs)

    def _process_split_job(self, incident_id: str, job: Job, jobs: JobQueue) -> None:
        if self._correlator and job.attempts < MAX_ATTEMPTS:
            self._correlator.split_incident(self._incidents.get(incident_id), jobs, job)

    def _process_incident_job(self, incident_id: str, job: Job, jobs: JobQueue) -> None:
        if self._correlator and job.attempts < MAX_ATTEMPTS:
            self._correlator.regroup_incident(self._incidents.get(incident_id), jobs, job)
        incident = self._incidents.get(incident_id)
        # A further triage waits until it is known whether the new alerts have the cause that was found.
        is_waiting = incident.triages and self._correlator and self._correlator.has_pending_alerts(incident)
        if self._triage.is_triage_due(incident) and not is_waiting and job.attempts < MAX_ATTEMPTS:
            try:
                with self._measure_question("triage"):
                    self._triage.run(incident, lambda connection: jobs.has_lease(connection, job))
            except Unreachable:
                self._update_chat_thread(incident_id)
                raise
            except LeaseLost, StoreFailed:
                raise
            except InterlockError:
                pass  # the reason is stored on the incident, and a retry would fail the same way
        elif incident.state == "resolved" and incident.conversation:
            self._triage.find_and_store_fix(incident, lambda connection: jobs.has_lease(connection, job))
        self._update_chat_thread(incident_id)

    def _give_up_triage(self, incident_id: str, _job: Job, _jobs: JobQueue) -> None:
        """It counts as a triage, so that the same alerts do not start it again."""
        problem = f"The triage was given up: {CRASHES_REASON}."
        triaged_at = format_stored_time(self._incidents.clock.now())
        if self._incidents.get(incident_id).problem != problem:
            with self._incidents.lock_alerts() as connection:
                self._incidents.update_fields(connection, incident_id, problem=problem, triaged_at=triaged_at)
                self._incidents.add_timeline_event(connection, incident_id, "not_triaged", problem)
        self._update_chat_thread(incident_id)

    def _note_given_up_job(self, incident_id: str, job: Job, _jobs: JobQueue) -> None:
        text = f"the job {job.name} was given up: {CRASHES_REASON}"
        with self._incidents.store.write() as connection:
            self._incidents.add_timeline_event(connection, incident_id, "note", text)

    def _update_chat_thread(self, incident_id: str) -> None:
        if self._announcer:
            self._announcer.update_chat_thread(incident_id)


def _build_kind(name: str, process_job: _JobHandler, give_up: _JobHandler, *, at_once: int = 1) -> JobKind:
    def call_handler(handler: _JobHandler, job: Job, jobs: JobQueue) -> None:
        # Another process took over, or the incident was merged or removed by retention.
        with suppress(LeaseLost, NotFound):
            handler(job.subject, job, jobs)

    handle = partial(call_handler, process_job)
    return JobKind(name, handle, LEASE_DURATION, at_once, give_up=partial(call_handler, give_up))
