"""Posts an incident when its first alert arrives, without reading a cluster or waiting for a slot.

An incident that may belong to an earlier one waits a moment, so that a storm begins few threads. Every write to
a thread holds the lease of the incident's post job, so an older text never replaces a newer one.

If it is merged by then, it gets no message. Once a channel has its share of new threads in a minute, further
incidents wait for their finding or for a quieter minute.
"""

from __future__ import annotations

import secrets
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.incidents.grouping import JOIN_WINDOW, STORM_WINDOW
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.jobs import LEASE_DURATION, POST_JOB_KIND
from interlock.agent.incidents.rules import rank_severity
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.thread import IncidentThread
from interlock.core.errors import ChatAway
from interlock.core.messaging.leased_jobs import JobQueue

GROUPING_DELAY = timedelta(seconds=4)
MAX_CRITICAL_POSTS = 10
MAX_OTHER_POSTS = 3
"""With this many new threads in a channel's last minute, an incident without a finding waits."""
_FULL_CHANNEL_DELAY = timedelta(seconds=10)


@dataclass(frozen=True)
class IncidentAnnouncer:
    """Decides when an incident's thread is written, and by which process."""

    incidents: IncidentStore
    thread: IncidentThread
    settings: AlertsSettings

    def process_post_job(self, incident_id: str, jobs: JobQueue) -> None:
        """Bring the thread up to date, or put its first message off. The caller holds the job's lease."""
        target_id = self.incidents.resolve_merged_id(incident_id)
        if target_id != incident_id:
            self.thread.close_merged_thread(incident_id, target_id)
        elif due_at := self._find_later_post_time(self.incidents.get(incident_id)):
            with self.incidents.store.write() as connection:
                jobs.schedule_job(connection, f"{POST_JOB_KIND}:{incident_id}", due_at)
        else:
            self.thread.update_chat_thread(incident_id)

    def update_chat_thread(self, incident_id: str) -> None:
        """Update the thread now. If another worker is writing to it, that worker's job runs once more instead."""
        jobs = JobQueue(self.incidents.store, self.incidents.clock, secrets.token_hex(8))
        job_name = f"{POST_JOB_KIND}:{incident_id}"
        with self.incidents.store.write() as connection:
            jobs.schedule_job(connection, job_name, self.incidents.clock.now())
        job = jobs.lease_next_job(lease_duration=LEASE_DURATION, kinds=(job_name,))
        if job is None:
            return
        try:
            with jobs.keep_lease_alive(job, LEASE_DURATION):
                self.thread.update_chat_thread(incident_id)
        except ChatAway as outage:  # The post job waits for the chat, and the caller's work is not repeated.
            jobs.reschedule_failed_job(job, outage.message, outage=outage)
        finally:
            jobs.complete_job(job)  # after another failure, the caller's own job is retried

    def _find_later_post_time(self, incident: Incident) -> datetime | None:
        if incident.message or incident.brief or incident.problem or not self.settings.group_by_cause:
            return None
        now = self.incidents.clock.now()
        if not self._has_earlier_neighbour(incident, now):
            return None
        first_alert_at = min((alert.joined_at for alert in incident.alerts), default=incident.opened_at)
        if now < first_alert_at + GROUPING_DELAY:
            return first_alert_at + GROUPING_DELAY
        max_posts = MAX_CRITICAL_POSTS if rank_severity(incident.severity) == 0 else MAX_OTHER_POSTS
        post_count = self.incidents.count_threads_since(incident.channel, now - STORM_WINDOW)
        return now + _FULL_CHANNEL_DELAY if post_count >= max_posts else None

    def _has_earlier_neighbour(self, incident: Incident, now: datetime) -> bool:
        with self.incidents.store.read() as connection:
            oldest_ids = self.incidents.list_firing_ids(connection, incident.cluster, now - JOIN_WINDOW, 1)
        return any(oldest_id != incident.id for oldest_id in oldest_ids)
