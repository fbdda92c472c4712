"""Regroups firing alerts by their cause, before an incident is triaged and whenever alerts join it.

The webhook groups alerts by their labels, because it must answer at once. This step diagnoses the namespaces
of the alerts, merges incidents that have one cause, and moves alerts of another cause into their own incident.

Guarantees: an incident is never merged away during or after its triage, or once somebody has asked in its thread.
Alerts move only to an incident that has the channel of their rule.

Incidents of different clusters are never merged. The message of a merged incident shrinks to one line that
names the remaining one.
"""

from __future__ import annotations

import threading
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from itertools import chain, zip_longest

from sqlalchemy import Connection

from interlock.agent.incidents.answers import IncidentServices
from interlock.agent.incidents.cause_finder import CauseFinder, have_one_subject
from interlock.agent.incidents.causes import (
    collect_roots,
    group_alerts_by_cause,
)
from interlock.agent.incidents.grouping import JOIN_WINDOW
from interlock.agent.incidents.incident import Incident, IncidentAlert
from interlock.agent.incidents.jobs import (
    INCIDENT_JOB_KIND,
    POST_JOB_KIND,
    SPLIT_JOB_KIND,
    THREAD_UPDATE_DELAY,
    compute_triage_due_time,
)
from interlock.agent.incidents.regrouping import AlertMover
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.triage import LeaseLost
from interlock.core.errors import NotFound
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import Job, JobQueue
from interlock.core.processor_turn import take_turns_separately

MAX_NEW_INCIDENTS = 5
"""Limit for one regrouping. The alerts of further causes stay until the next."""
_MAX_COMPARED_INCIDENTS = 50


@dataclass
class AlertCorrelator:
    """Finds the causes of alerts as `principal`, and regroups incidents by them."""

    runtime: IncidentServices
    incidents: IncidentStore
    settings: AlertsSettings
    principal: Principal
    _lock: threading.Lock = field(default_factory=threading.Lock)
    _finders: dict[str, CauseFinder] = field(default_factory=dict)

    def has_pending_alerts(self, incident: Incident) -> bool:
        """Return whether the incident has alerts whose cause its next job will look for."""
        return self._can_regroup(incident) and incident.firing > 1 and bool(_list_unexamined_alerts(incident))

    def regroup_incident(self, incident: Incident, jobs: JobQueue, job: Job) -> None:
        """Move the incident's alerts to where their cause is. Afterwards the incident may be merged away.

        Raises LeaseLost if another process has taken over the job.
        """
        self._regroup_alerts(incident, jobs, job, can_merge=not _is_settled(incident))

    def split_incident(self, incident: Incident, jobs: JobQueue, job: Job) -> None:
        """Move only the alerts of other causes. This is safe while the incident's triage runs."""
        self._regroup_alerts(incident, jobs, job, can_merge=False)
        # A further triage may have waited for these causes.
        with self.incidents.store.write() as connection:
            jobs.schedule_job(
                connection,
                f"{INCIDENT_JOB_KIND}:{incident.id}",
                self.incidents.clock.now() + THREAD_UPDATE_DELAY,
            )

    def _regroup_alerts(self, incident: Incident, jobs: JobQueue, job: Job, *, can_merge: bool) -> None:
        if not self._can_regroup(incident):
            return
        earlier_incidents = self._load_earlier_incidents(incident) if can_merge else []
        if incident.firing < 2 and not earlier_incidents:
            return
        if can_merge and not earlier_incidents and have_one_subject(incident.alerts):
            return  # there is nothing to merge or split, so the first triage need not wait
        own_incidents = [] if self._defer_examination(incident, jobs, job) else [incident]
        is_unfinished = self._examine_incidents([*own_incidents, *filter(_lacks_cause, earlier_incidents)])
        incident = self.incidents.get(incident.id)
        has_foreign_alerts = len(group_alerts_by_cause(_list_firing_alerts(incident))) > 1
        if not (has_foreign_alerts or earlier_incidents or is_unfinished):
            return
        if has_foreign_alerts:
            self._examine_incidents([*filter(_lacks_cause, self._load_earlier_incidents(incident))])
        with self.incidents.lock_alerts() as connection:
            if not jobs.has_lease(connection, job):
                raise LeaseLost(f"another process handles {incident.id}")
            for target_id in self._move_alerts(connection, incident, jobs, can_merge=can_merge):
                self._schedule_target_jobs(connection, self.incidents.load(connection, target_id), jobs)
            if is_unfinished:
                jobs.schedule_job(connection, job.name, self.incidents.clock.now())

    def _defer_examination(self, incident: Incident, jobs: JobQueue, job: Job) -> bool:
        """Leave further alerts to the split job, if waiting for the finder would delay a triage or hold its slot."""
        split_job_name = f"{SPLIT_JOB_KIND}:{incident.id}"
        if job.name == split_job_name or not self._lock.locked() or not self.has_pending_alerts(incident):
            return False
        if _lacks_cause(incident) and not _is_settled(incident):
            return False
        with self.incidents.store.write() as connection:
            jobs.schedule_job(connection, split_job_name, self.incidents.clock.now())
        return True

    def _schedule_target_jobs(self, connection: Connection, target: Incident, jobs: JobQueue) -> None:
        now = self.incidents.clock.now()
        due_at = compute_triage_due_time(target.severity, now)
        if _is_settled(target):
            due_at = now + THREAD_UPDATE_DELAY
        jobs.schedule_job(connection, f"{INCIDENT_JOB_KIND}:{target.id}", due_at)
        if not target.message:
            jobs.schedule_job(connection, f"{POST_JOB_KIND}:{target.id}", now)

    def _load_earlier_incidents(self, incident: Incident) -> list[Incident]:
        """Load the incidents that this one could be merged into."""
        with self.incidents.store.read() as connection:
            _, *others = self._load_recent_incidents(connection, incident)
        return [other for other in others if _rank_incident(other) < _rank_incident(incident)]

    def _examine_incidents(self, stale_incidents: Sequence[Incident]) -> bool:
        """Find the causes that are still missing. Return whether some need another turn."""
        pending_ids = [incident.id for incident in stale_incidents if _list_unexamined_alerts(incident)]
        if not pending_ids:
            return False
        # One at a time, so that the incidents of a storm share their diagnoses.
        with self._lock:
            incidents = []
            for incident_id in pending_ids:
                with suppress(NotFound):  # it was merged during the wait
                    incidents.append(self.incidents.get(incident_id))
            cluster = self.runtime.clusters.resolve_alias(stale_incidents[0].cluster)
            return self._examine_alerts(cluster, incidents)

    def _can_regroup(self, incident: Incident) -> bool:
        is_cluster_known = bool(self.runtime.clusters.resolve_alias(incident.cluster))
        return (
            self.settings.group_by_cause
            and is_cluster_known
            and incident.state == "firing"
            and incident.care == "triage"
        )

    def _load_recent_incidents(self, connection: Connection, incident: Incident) -> list[Incident]:
        """Load the incident, followed by the other firing incidents of its cluster that still accept alerts."""
        since = self.incidents.clock.now() - JOIN_WINDOW
        other_ids = self.incidents.list_firing_ids(
            connection, incident.cluster, since, _MAX_COMPARED_INCIDENTS
        )
        incidents = [self.incidents.load(connection, incident.id)]
        for other_id in other_ids:
            if other_id != incident.id:
                with suppress(NotFound):  # it was merged just now
                    incidents.append(self.incidents.load(connection, other_id))
        return incidents

    def _examine_alerts(self, cluster: str, incidents: Sequence[Incident]) -> bool:
        """Store the cause of each alert that has none yet. Return whether some need another turn."""
        # The incidents take turns, so that each has a cause after the first turn.
        queues = map(_list_unexamined_alerts, incidents)
        alerts = [*filter(None, chain.from_iterable(zip_longest(*queues)))]
        if not alerts:
            return False
        runner = self.runtime.calls(self.principal, "", cluster=cluster)
        finder = self._finders.setdefault(cluster, CauseFinder())
        with take_turns_separately():  # A second cause's post must not wait for people's questions.
            causes = finder.find_causes(runner, alerts, self.incidents.clock.now())
        self.incidents.save_alert_causes(causes)
        return len(causes) < len(alerts)

    def _move_alerts(
        self, connection: Connection, stale_incident: Incident, jobs: JobQueue, *, can_merge: bool
    ) -> list[str]:
        """Move each group of alerts whose cause belongs elsewhere. Return the ids of the incidents that got some."""
        incident, *others = self._load_recent_incidents(connection, stale_incident)
        mover = AlertMover(self.incidents, connection, self.settings)
        roots_by_id = {
            other.id: collect_roots(group_alerts_by_cause(_list_firing_alerts(other))[0]) for other in others
        }
        others.sort(key=_rank_incident)

        def find_incident_with_cause(alerts: Sequence[IncidentAlert]) -> Incident | None:
            roots, channel = collect_roots(alerts), mover.choose_channel(alerts, incident.cluster)
            return next(
                (other for other in others if roots & roots_by_id[other.id] and other.channel == channel),
                None,
            )

        own_alerts, *foreign_groups = group_alerts_by_cause(_list_firing_alerts(incident))
        changed_ids, new_count = [], 0
        for alerts in sorted(foreign_groups, key=len, reverse=True):
            target = find_incident_with_cause(alerts)
            new_count += target is None
            if target or new_count <= MAX_NEW_INCIDENTS:
                changed_ids.append(mover.move_alerts(alerts, incident, target))
        target = find_incident_with_cause(own_alerts)
        # A person's "stop" or correction reaches only the requests of its own thread.
        can_merge = can_merge and not self.incidents.has_questions(connection, incident)
        if target and can_merge and _rank_incident(target) < _rank_incident(incident):
            mover.merge_incident(incident, target)
            changed_ids.append(target.id)
            jobs.schedule_job(connection, f"{POST_JOB_KIND}:{incident.id}", self.incidents.clock.now())
        return changed_ids


def _list_firing_alerts(incident: Incident) -> list[IncidentAlert]:
    return sorted(
        (alert for alert in incident.alerts if alert.status == "firing"), key=lambda alert: alert.joined_at
    )


def _list_unexamined_alerts(incident: Incident) -> list[IncidentAlert]:
    return [alert for alert in _list_firing_alerts(incident) if alert.cause is None]


def _lacks_cause(incident: Incident) -> bool:
    return not collect_roots(_list_firing_alerts(incident))


def _is_settled(incident: Incident) -> bool:
    """Return whether the incident has a triage, or a thread that says why it has none."""
    return bool(incident.conversation or (incident.message and incident.problem))


def _rank_incident(incident: Incident) -> tuple[bool, datetime, str]:
    """Return a key by which, of two incidents with one cause, the one that stays sorts first."""
    return not _is_settled(incident), incident.opened_at, incident.id
