"""Processes incidents in the background: runs the triages that are due and updates the chat threads.

Each incident is one job. A process leases the job for a short time and renews the lease. If the process dies,
another process takes over the job within half a minute. Everything that the first process stored or posted
remains.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from datetime import timedelta

from interlock.agent.incidents.correlation import AlertCorrelator
from interlock.agent.incidents.intake import INCIDENT_JOB_KIND
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.thread import IncidentThread
from interlock.agent.incidents.triage import IncidentTriage, LeaseLost
from interlock.core.cancellation import Stop, get_current_stop_signal
from interlock.core.errors import InterlockError, NotFound, StoreFailed, Unreachable
from interlock.core.messaging.leased_jobs import Job, JobQueue
from interlock.core.messaging.work_kinds import TriageKind
from interlock.core.messaging.work_queue import MeasureQuestion, WorkQueue
from interlock.core.slots import WorkSlots

WORK_SLOTS = 2
MAX_WAITING_TRIAGES = 10
"""A triage gives up its slot while it waits for a model, so that a slow model delays no other incident."""
LEASE_DURATION = timedelta(seconds=30)
MAX_ATTEMPTS = 6
PROGRESS_NOTICE_SECONDS = 10.0
"""Seconds after which the thread is told that a triage is in progress. A faster triage posts only its result.
"""


class IncidentWorker:
    """Leases and runs incident jobs.

    Other processes on the same database share these jobs.
    """

    def __init__(
        self,
        incidents: IncidentStore,
        triage: IncidentTriage,
        thread: IncidentThread | None,
        *,
        correlator: AlertCorrelator | None = None,
        progress_notice_seconds: float = PROGRESS_NOTICE_SECONDS,
    ) -> None:
        self._incidents = incidents
        self._triage = triage
        self._thread = thread
        self._correlator = correlator
        self._progress_notice_seconds = progress_notice_seconds
        self._measure_question: MeasureQuestion = nullcontext

    def join_queue(self, queue: WorkQueue) -> None:
        """Let the queue start the jobs that are due."""
        self._measure_question = queue.measure_question
        slots = WorkSlots(WORK_SLOTS, MAX_WAITING_TRIAGES)
        queue.register_triage(TriageKind(INCIDENT_JOB_KIND, self.run_next_due_job, slots))

    def run_next_due_job(self, worker_name: str = "once") -> bool:
        """Process one incident that is due. Return whether there was one."""
        jobs = JobQueue(self._incidents.store, self._incidents.clock, worker_name)
        job = jobs.lease_next_job(lease_duration=LEASE_DURATION, kinds=(INCIDENT_JOB_KIND,))
        if job is None:
            return False

        def run_incident_job() -> None:
            # another process took over, or the incident was merged or removed by retention.
            with suppress(LeaseLost, NotFound):
                self._process_incident_job(job, jobs)

        jobs.run_leased_job(job, run_incident_job, LEASE_DURATION, get_current_stop_signal() or Stop())
        return True

    def _process_incident_job(self, job: Job, jobs: JobQueue) -> None:
        incident_id = job.name.partition(":")[2]
        if self._correlator and job.attempts < MAX_ATTEMPTS:
            self._correlator.regroup_incident(self._incidents.get(incident_id), jobs, job)
        incident = self._incidents.get(incident_id)
        # A further triage waits until it is known whether the new alerts have the cause that was found.
        is_waiting = incident.triages and self._correlator and self._correlator.has_pending_alerts(incident)
        if self._triage.is_triage_due(incident) and not is_waiting and job.attempts < MAX_ATTEMPTS:
            try:
                with self._measure_question("triage"), self._announce_slow_triage(incident_id):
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

    @contextmanager
    def _announce_slow_triage(self, incident_id: str) -> Iterator[None]:
        """Begin the chat thread if the block takes long. A timer does it, because a model may send nothing."""

        def post_notice() -> None:
            # The notice is optional: the triage continues while the chat is down.
            with suppress(InterlockError):
                self._update_chat_thread(incident_id)

        timer = threading.Timer(self._progress_notice_seconds, post_notice)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()

    def _update_chat_thread(self, incident_id: str) -> None:
        if self._thread:
            self._thread.update_chat_thread(incident_id)
