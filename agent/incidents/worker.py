"""Processes incidents in the background: runs the triages that are due and updates the chat threads.

`jobs` lists the kinds. A process leases a job for a short time and renews the lease. If the process dies,
another process takes over the job within half a minute. Everything that the first process stored or posted
remains.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext, suppress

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
from interlock.core.cancellation import Stop, get_current_stop_signal
from interlock.core.errors import InterlockError, NotFound, StoreFailed, Unreachable
from interlock.core.messaging.leased_jobs import Job, JobLoop, JobQueue
from interlock.core.messaging.work_kinds import TriageKind
from interlock.core.messaging.work_queue import MeasureQuestion, WorkQueue
from interlock.core.slots import WorkSlots

WORK_SLOTS = 2
MAX_WAITING_TRIAGES = 10
"""A triage gives up its slot while it waits for a model, so that a slow model delays no other incident."""
MAX_ATTEMPTS = 6
_POLL_SECONDS = 1.0


class IncidentWorker:
    """Leases and runs incident jobs.

    Other processes on the same database share these jobs.
    """

    def __init__(
        self,
        incidents: IncidentStore,
        triage: IncidentTriage,
        announcer: IncidentAnnouncer | None,
        *,
        correlator: AlertCorrelator | None = None,
        end_silent_group: Callable[[str, Job, JobQueue], None] = lambda *_: None,
    ) -> None:
        self._incidents = incidents
        self._triage = triage
        self._announcer = announcer
        self._correlator = correlator
        self._end_silent_group = end_silent_group
        self._end_loop = JobLoop("group-ends", self.run_next_group_end_job, thread_count=1, pause_seconds=60)
        self._post_loop = JobLoop(
            "posts", self.run_next_post_job, thread_count=2, pause_seconds=_POLL_SECONDS
        )
        self._split_loop = JobLoop(
            "splits", self.run_next_split_job, thread_count=1, pause_seconds=_POLL_SECONDS
        )
        self._measure_question: MeasureQuestion = nullcontext

    def join_queue(self, queue: WorkQueue) -> None:
        """Let the queue start the jobs that are due."""
        self._measure_question = queue.measure_question
        slots = WorkSlots(WORK_SLOTS, MAX_WAITING_TRIAGES)
        queue.register_triage(TriageKind(INCIDENT_JOB_KIND, self.run_next_due_job, slots))

    def start(self) -> None:
        """Start the threads for posts, splits and group ends, which never wait in the queue."""
        self._post_loop.start()
        self._split_loop.start()
        self._end_loop.start()

    def stop(self) -> None:
        """Stop those threads. A job in progress is released for another process."""
        self._end_loop.stop()
        self._split_loop.stop()
        self._post_loop.stop()

    def run_next_due_job(self, worker_name: str = "once") -> bool:
        """Process one incident that is due. Return whether there was one."""
        stop = get_current_stop_signal() or Stop()
        return self._run_next_job(INCIDENT_JOB_KIND, self._process_incident_job, worker_name, stop)

    def run_next_post_job(self, worker_name: str = "once") -> bool:
        return self._run_next_job(
            POST_JOB_KIND, self._process_post_job, worker_name, self._post_loop.stop_signal
        )

    def run_next_split_job(self, worker_name: str = "once") -> bool:
        return self._run_next_job(
            SPLIT_JOB_KIND, self._process_split_job, worker_name, self._split_loop.stop_signal
        )

    def run_next_group_end_job(self, worker_name: str = "once") -> bool:
        stop = self._end_loop.stop_signal
        return self._run_next_job(GROUP_END_JOB_KIND, self._end_silent_group, worker_name, stop)

    def _run_next_job(
        self, kind: str, process_job: Callable[[str, Job, JobQueue], None], worker_name: str, stop: Stop
    ) -> bool:
        jobs = JobQueue(self._incidents.store, self._incidents.clock, worker_name)
        job = jobs.lease_next_job(lease_duration=LEASE_DURATION, kinds=(kind,))
        if job is None:
            return False

        def run_incident_job() -> None:
            # another process took over, or the incident was merged or removed by retention.
            with suppress(LeaseLost, NotFound):
                process_job(job.name.partition(":")[2], job, jobs)

        jobs.run_leased_job(job, run_incident_job, LEASE_DURATION, stop)
        return True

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
            except (LeaseLost, StoreFailed):
                raise
            except InterlockError:
                pass  # the reason is stored on the incident, and a retry would fail the same way
        elif incident.state == "resolved" and incident.conversation:
            self._triage.find_and_store_fix(incident, lambda connection: jobs.has_lease(connection, job))
        self._update_chat_thread(incident_id)

    def _update_chat_thread(self, incident_id: str) -> None:
        if self._announcer:
            self._announcer.update_chat_thread(incident_id)
