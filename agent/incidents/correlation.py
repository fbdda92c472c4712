"""Regroups firing alerts by their cause, before an incident is triaged or gets a thread.

The webhook groups alerts by their labels, because it must answer at once. This step diagnoses the namespaces
of the alerts, merges incidents that have one cause, and moves alerts of another cause into their own incident.

Guarantees: a job moves alerts only out of the incident whose lease it holds. An incident that has a thread or a
triage is never merged away, and alerts move only to an incident that has the channel of their rule.
"""

from __future__ import annotations

import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import chain, zip_longest
from typing import TYPE_CHECKING

from sqlalchemy import Connection

from interlock.agent.incidents.cause_finder import CauseFinder
from interlock.agent.incidents.causes import (
    collect_roots,
    group_alerts_by_cause,
)
from interlock.agent.incidents.grouping import JOIN_WINDOW
from interlock.agent.incidents.incident import Incident, IncidentAlert
from interlock.agent.incidents.intake import INCIDENT_JOB_KIND
from interlock.agent.incidents.regrouping import AlertMover
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.triage import LeaseLost
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import Job, JobQueue

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices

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
        return (
            self._can_regroup(incident)
            and incident.firing > 1
            and any(alert.cause is None for alert in _list_firing_alerts(incident))
        )

    def regroup_incident(self, incident: Incident, jobs: JobQueue, job: Job) -> None:
        """Move the incident's alerts to where their cause is. Afterwards the incident may be merged away.

        Raises LeaseLost if another process has taken over the job.
        """
        if not self._can_regroup(incident):
            return
        # One at a time, so that the incidents of a storm share their diagnoses.
        with self._lock:
            with self.incidents.store.read() as connection:
                neighbours = self._load_recent_incidents(connection, incident)
            if sum(neighbour.firing for neighbour in neighbours) < 2:
                return
            has_unexamined_alerts = self._examine_alerts(
                self.runtime.clusters.resolve_alias(incident.cluster), neighbours
            )
            with self.incidents.lock_alerts() as connection:
                if not jobs.has_lease(connection, job):
                    raise LeaseLost(f"another process handles {incident.id}")
                changed_ids = self._move_alerts(connection, incident)
                for incident_id in (*changed_ids, *([incident.id] if has_unexamined_alerts else [])):
                    jobs.schedule_job(
                        connection, f"{INCIDENT_JOB_KIND}:{incident_id}", self.incidents.clock.now()
                    )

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
        return [
            self.incidents.load(connection, incident_id)
            for incident_id in dict.fromkeys((incident.id, *other_ids))
        ]

    def _examine_alerts(self, cluster: str, incidents: Sequence[Incident]) -> bool:
        """Store the cause of each alert that has none yet. Return whether time ran out before the last one."""
        # The incidents take turns, so that each has a cause even if time runs out.
        queues = (
            [alert for alert in _list_firing_alerts(incident) if alert.cause is None]
            for incident in incidents
        )
        alerts = [*filter(None, chain.from_iterable(zip_longest(*queues)))]
        runner = self.runtime.calls(self.principal, "", cluster=cluster)
        causes = self._finders.setdefault(cluster, CauseFinder()).find_causes(
            runner, alerts, self.incidents.clock.now()
        )
        self.incidents.save_alert_causes(causes)
        return len(causes) < len(alerts)

    def _move_alerts(self, connection: Connection, stale_incident: Incident) -> list[str]:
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
        if target and not _is_announced(incident) and _rank_incident(target) < _rank_incident(incident):
            mover.merge_incident(incident, target)
            changed_ids.append(target.id)
        return changed_ids


def _list_firing_alerts(incident: Incident) -> list[IncidentAlert]:
    return sorted(
        (alert for alert in incident.alerts if alert.status == "firing"), key=lambda alert: alert.joined_at
    )


def _is_announced(incident: Incident) -> bool:
    return bool(incident.message or incident.conversation)


def _rank_incident(incident: Incident) -> tuple[bool, datetime, str]:
    """Return a key by which, of two incidents with one cause, the one that stays sorts first."""
    return not _is_announced(incident), incident.opened_at, incident.id
