"""Adds the alerts of a webhook delivery to incidents in one transaction, so that a restart afterwards loses
nothing.

An alert is identified by its fingerprint and start time, so a repeated, duplicated or late delivery changes
no incident. A resolution that arrives before its alert is stored for a day without an incident. One process
writes at a time, for all deliveries that wait in it. Each changed incident gets its background jobs.
"""

from __future__ import annotations

import json
import secrets
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

from pydantic import JsonValue
from sqlalchemy import ColumnElement, Connection, Row, delete, func, insert, or_, select, update

from interlock.agent.incidents.cut_groups import CutGroups, GroupListing, compute_group_id
from interlock.agent.incidents.firing_alerts import update_firing_alerts
from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.grouping import (
    JOIN_WINDOW,
    STORM_LABELS,
    OpenIncident,
    build_alert_group_key,
    compute_alert_fingerprint,
    extract_storm_labels,
    find_incident_for_alert,
)
from interlock.agent.incidents.incident import STORED_GROUP_KEY, STORED_PAYLOAD_KEY, list_fix_change_ids
from interlock.agent.incidents.jobs import (
    INCIDENT_JOB_KIND,
    POST_JOB_KIND,
    SPLIT_JOB_KIND,
    THREAD_UPDATE_DELAY,
    compute_triage_due_time,
)
from interlock.agent.incidents.rules import (
    NAMESPACE_LABEL,
    SEVERITY_LABEL,
    choose_incident_channel,
    find_matching_triage_rule,
    rank_severity,
)
from interlock.agent.incidents.settings import AlertsSettings, TriageRule
from interlock.agent.incidents.store import (
    IncidentStore,
    parse_stored_time,
)
from interlock.agent.intake.alerts.alert import Alert
from interlock.core.clock import format_stored_time
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store.bulk import insert_rows, iter_chunks
from interlock.core.store.tables import incident, incident_alert
from interlock.core.text.wording import format_count, join_first_names

END_NOTE = "every alert is resolved"
_EARLY_RESOLUTION_RETENTION = timedelta(days=1)


@dataclass(frozen=True)
class IntakeSummary:
    """The result of one delivery: the ids of the incidents that it changed, and the number of alerts with
    each outcome.
    """

    incidents: tuple[str, ...]
    begun: int
    resolved: int
    repeated: int
    dropped: int


@dataclass(frozen=True)
class AlertDelivery:
    """The redacted alerts of one webhook call. With `is_authenticated`, they count for the night rule."""

    alerts: Sequence[Alert]
    sender: str = ""
    is_authenticated: bool = False


class AlertIntake:
    """The entry point for incoming alerts. `resolve_cluster` returns the cluster that an alert is about."""

    def __init__(
        self,
        incidents: IncidentStore,
        jobs: JobQueue,
        settings: AlertsSettings,
        resolve_cluster: Callable[[Alert], str],
    ) -> None:
        self._incidents = incidents
        self._jobs = jobs
        self._settings = settings
        self._resolve_cluster = resolve_cluster

    def ingest_deliveries(
        self, connection: Connection, deliveries: Sequence[AlertDelivery]
    ) -> list[IntakeSummary]:
        """Store the alerts and assign them to incidents, in a transaction of `IncidentStore.lock_alerts`."""
        summaries: list[IntakeSummary] = []
        for batch_deliveries in _split_into_batches(deliveries):
            now = self._incidents.clock.now()
            batch = _Batch(self._incidents, connection, self._settings, now)
            batch.load_known_alerts_and_incidents(
                [alert for delivery in batch_deliveries for alert in delivery.alerts]
            )
            vouched_alerts: list[Alert] = []
            for delivery in batch_deliveries:
                summaries.append(batch.process_alerts(delivery.alerts, self._resolve_cluster))
                vouched_alerts += delivery.alerts if delivery.is_authenticated else ()
            batch.save_and_schedule_incidents(self._jobs)
            update_firing_alerts(connection, self._map_vouched_alerts(vouched_alerts), now)
        return summaries

    def end_silent_group(self, connection: Connection, group_id: str) -> set[str]:
        """Return the ids of the changed incidents. This needs the same lock as a delivery."""
        incident_ids = CutGroups(self._incidents, connection, {}, self._jobs).end_group(group_id, None)
        batch = _Batch(self._incidents, connection, self._settings, self._incidents.clock.now())
        batch.save_and_schedule_incidents(self._jobs, incident_ids)
        return incident_ids

    def _map_vouched_alerts(self, alerts: Sequence[Alert]) -> dict[str, tuple[Alert, str]]:
        vouched_alerts = {}
        for alert in alerts:
            cluster = self._resolve_cluster(alert)
            rule = find_matching_triage_rule(alert, cluster, self._settings.rules)
            if alert.status == "firing" and rule.care != "drop":
                vouched_alerts[compute_alert_fingerprint(alert)] = (alert, cluster)
        return vouched_alerts


def _split_into_batches(deliveries: Sequence[AlertDelivery]) -> list[list[AlertDelivery]]:
    """Keep the order, and begin a new batch wherever a delivery depends on the stored result of an earlier one."""
    batches: list[list[AlertDelivery]] = []
    batch_fingerprints: set[str] = set()
    batch_statuses: set[str] = set()
    for delivery in deliveries:
        fingerprints = set(map(compute_alert_fingerprint, delivery.alerts))
        statuses = {alert.status for alert in delivery.alerts}
        if not batches or fingerprints & batch_fingerprints or len(statuses | batch_statuses) > 1:
            batches.append([])
            batch_fingerprints, batch_statuses = set(), set()
        batches[-1].append(delivery)
        batch_fingerprints |= fingerprints
        batch_statuses |= statuses
    return batches


@dataclass
class _IncidentUpdate:
    """The changes that one batch made to one incident."""

    begun: list[Alert] = field(default_factory=list)
    rules: list[TriageRule] = field(default_factory=list)
    end_note: str = END_NOTE

    def find_worst_severity(self, old_severity: str) -> str:
        new_severities = [alert.labels.get(SEVERITY_LABEL, "")[:64] for alert in self.begun]
        return min([old_severity, *new_severities], key=rank_severity)


class _Batch:
    """Processes deliveries that share no alert, with one set of queries."""

    def __init__(
        self, incidents: IncidentStore, connection: Connection, settings: AlertsSettings, now: datetime
    ) -> None:
        self._incidents = incidents
        self._connection = connection
        self._settings = settings
        self._now = now
        self._known_alerts: dict[str, Row[Any]] = {}
        self._early_resolutions: dict[str, Row[Any]] = {}
        self._open_incidents: dict[str, OpenIncident] = {}
        self._updates_by_incident: defaultdict[str, _IncidentUpdate] = defaultdict(_IncidentUpdate)
        self._new_alert_rows: list[dict[str, JsonValue]] = []
        self._group_listings: list[GroupListing] = []
        self._seen_fingerprints: set[str] = set()
        self._repeated_incidents: set[str] = set()
        self._delivery_counts = Counter[str]()
        self._delivery_incidents: list[str] = []

    def load_known_alerts_and_incidents(self, alerts: Sequence[Alert]) -> None:
        """Load the newest stored row of each of these alerts, and the incidents that still accept alerts."""
        fingerprints = [compute_alert_fingerprint(alert) for alert in alerts]
        columns = incident_alert.c
        for chunk in iter_chunks(fingerprints):
            alerts_query = select(incident_alert).where(columns.fingerprint.in_(chunk))
            for row in self._connection.execute(alerts_query.order_by(columns.starts_at)):
                (self._known_alerts if row.incident else self._early_resolutions)[row.fingerprint] = row
        since = format_stored_time(self._now - JOIN_WINDOW)
        accepts_alerts = or_(incident.c.joined_at >= since, incident.c.resolved_at >= since)
        rows = self._connection.execute(select(incident).where(accepts_alerts)).all()
        group_keys = defaultdict(set)
        storm_labels: defaultdict[str, set[tuple[str, str]]] = defaultdict(set)
        storm_label_columns = (columns.labels[label].as_string().label(label) for label in STORM_LABELS)
        labels_query = select(columns.incident, columns.place, *storm_label_columns).where(
            columns.incident.in_([row.id for row in rows])
        )
        for incident_id, group_key, *label_values in self._connection.execute(labels_query.distinct()):
            group_keys[incident_id].add(group_key)
            storm_labels[incident_id].update(zip(STORM_LABELS, label_values, strict=True))
        self._open_incidents = {
            row.id: OpenIncident(
                row.id,
                row.cluster,
                frozenset(group_keys[row.id]),
                parse_stored_time(row.joined_at),
                parse_stored_time(row.resolved_at) if row.resolved_at else None,
                frozenset(storm_labels[row.id]),
                row.channel,
            )
            for row in rows
        }

    def process_alerts(
        self, alerts: Sequence[Alert], resolve_cluster: Callable[[Alert], str]
    ) -> IntakeSummary:
        """Process one delivery, the most severe alerts first."""
        counts = self._delivery_counts = Counter[str]()
        self._delivery_incidents = []
        listings: dict[str, GroupListing] = {}
        for alert in sorted(alerts, key=lambda alert: rank_severity(alert.labels.get(SEVERITY_LABEL, ""))):
            cluster = resolve_cluster(alert)
            annotations = dict(alert.annotations)
            if group := alert.sender_group:
                group_id = annotations[STORED_GROUP_KEY] = compute_group_id(group, cluster)
                listings.setdefault(group_id, GroupListing(group_id, group, [])).alerts.append(alert)
            self._process_alert(replace(alert, annotations=annotations), cluster)
        self._group_listings += listings.values()
        incident_ids = tuple(dict.fromkeys(self._delivery_incidents))
        return IntakeSummary(
            incident_ids, counts["begun"], counts["resolved"], counts["repeated"], counts["dropped"]
        )

    def _process_alert(self, alert: Alert, cluster: str) -> None:
        """Process one alert. A second alert with the same fingerprint in one delivery counts as a repeat."""
        fingerprint, columns = compute_alert_fingerprint(alert), incident_alert.c
        known_alert = self._known_alerts.get(fingerprint)
        starts_at = format_stored_time(alert.starts_at) if alert.starts_at else ""
        if fingerprint in self._seen_fingerprints:
            self._delivery_counts["repeated"] += 1
            return
        self._seen_fingerprints.add(fingerprint)
        if alert.status == "resolved":
            self._process_resolved_alert(alert, known_alert, starts_at)
        elif known_alert and (known_alert.status, known_alert.starts_at, known_alert.ends_at) == (
            "resolved",
            starts_at,
            None,
        ):
            self._undo_unconfirmed_end(known_alert)
        elif known_alert and (
            starts_at <= known_alert.starts_at if starts_at else known_alert.status == "firing"
        ):
            self._delivery_counts["repeated"] += 1
            self._repeated_incidents.add(known_alert.incident)
        else:
            early_resolution = self._early_resolutions.get(fingerprint)
            if early_resolution:
                self._delete_early_resolutions(
                    (columns.fingerprint == fingerprint)
                    & (columns.starts_at == (starts_at or format_stored_time(self._now)))
                )
            ends_at = (
                early_resolution.ends_at
                if early_resolution and starts_at and starts_at < early_resolution.ends_at
                else None
            )
            self._assign_new_alert_to_incident(
                alert, known_alert, starts_at or format_stored_time(self._now), cluster, ends_at
            )

    def save_and_schedule_incidents(self, jobs: JobQueue, silent_ids: Iterable[str] = ()) -> None:
        """Insert the new alerts, update their incidents, and schedule a job for each changed incident."""
        insert_rows(self._connection, incident_alert, self._new_alert_rows)
        cut_groups = CutGroups(self._incidents, self._connection, self._known_alerts, jobs)
        for incident_id in silent_ids:
            end_note = "closed because the sender is silent; the end is not confirmed"
            self._updates_by_incident[incident_id] = _IncidentUpdate(end_note=end_note)
        for incident_id in cut_groups.update_groups(self._group_listings):
            self._updates_by_incident.setdefault(incident_id, _IncidentUpdate())
        for incident_id, incident_update in self._updates_by_incident.items():
            old_row = self._connection.execute(select(incident).where(incident.c.id == incident_id)).one()
            for kind, due_at in self._update_incident_and_plan_jobs(old_row, incident_update).items():
                jobs.schedule_job(self._connection, f"{kind}:{incident_id}", due_at)
        self._schedule_missing_posts(jobs)

    def _schedule_missing_posts(self, jobs: JobQueue) -> None:
        """A repeated alert tries again to post an incident that its channel refused."""
        for chunk in iter_chunks(sorted(self._repeated_incidents)):
            firing_query = select(incident).filter_by(state="firing", care="triage")
            for row in self._connection.execute(firing_query.where(incident.c.id.in_(chunk))).all():
                if row.channel and row.message is None:
                    jobs.schedule_job(self._connection, f"{POST_JOB_KIND}:{row.id}", self._now)

    def _process_resolved_alert(self, alert: Alert, known_alert: Row[Any] | None, starts_at: str) -> None:
        ends_at = format_stored_time(alert.ends_at or self._now)
        if (
            known_alert
            and known_alert.status == "firing"
            and not (starts_at and starts_at < known_alert.starts_at)
        ):
            self._mark_alert_resolved(known_alert, ends_at)
        else:
            self._delivery_counts["repeated"] += 1
        # The firing alert may still arrive later. If the alert is already known, a timestamp that we chose
        # ourselves is too weak to show a new one.
        newest_start = max(
            (
                row.starts_at
                for row in (known_alert, self._early_resolutions.get(compute_alert_fingerprint(alert)))
                if row
            ),
            default="",
        )
        if (starts_at or ends_at) > newest_start and (starts_at or alert.ends_at or known_alert is None):
            self._delete_early_resolutions(
                incident_alert.c.joined_at < format_stored_time(self._now - _EARLY_RESOLUTION_RETENTION)
            )
            self._new_alert_rows.append(self._build_alert_row(alert, starts_at or ends_at, "", "", ends_at))

    def _delete_early_resolutions(self, condition: ColumnElement[bool]) -> None:
        """Delete the matching resolutions that are still waiting for their firing alert."""
        self._connection.execute(delete(incident_alert).where(incident_alert.c.incident == "", condition))

    def _undo_unconfirmed_end(self, known_alert: Row[Any]) -> None:
        row_update = update(incident_alert).filter_by(
            fingerprint=known_alert.fingerprint, starts_at=known_alert.starts_at
        )
        self._connection.execute(row_update.values(status="firing"))
        self._updates_by_incident.setdefault(known_alert.incident, _IncidentUpdate())
        self._delivery_counts["begun"] += 1
        self._delivery_incidents.append(known_alert.incident)

    def _mark_alert_resolved(self, known_alert: Row[Any], ends_at: str) -> None:
        columns = incident_alert.c
        condition = (columns.fingerprint == known_alert.fingerprint) & (
            columns.starts_at == known_alert.starts_at
        )
        self._connection.execute(
            update(incident_alert).where(condition).values(status="resolved", ends_at=ends_at)
        )
        self._updates_by_incident.setdefault(known_alert.incident, _IncidentUpdate())
        self._delivery_counts["resolved"] += 1
        self._delivery_incidents.append(known_alert.incident)

    def _assign_new_alert_to_incident(
        self,
        alert: Alert,
        known_alert: Row[Any] | None,
        starts_at: str,
        cluster: str,
        ends_at: str | None = None,
    ) -> None:
        rule = find_matching_triage_rule(alert, cluster, self._settings.rules)
        if rule.care == "drop":
            self._delivery_counts["dropped"] += 1
            return
        group_key = build_alert_group_key(alert, self._settings)
        # No resolution arrived: some senders never send one.
        if known_alert and known_alert.status == "firing":
            self._mark_alert_resolved(known_alert, starts_at)
        channel = rule.channel or self._settings.channel
        # An incident has one thread, so an alert that joined another channel's would never reach its own.
        candidates = [other for other in self._open_incidents.values() if other.channel == channel]
        incident_id = find_incident_for_alert(
            group_key, cluster, candidates, self._now, extract_storm_labels(alert)
        )
        open_incident = (
            self._open_incidents[incident_id] if incident_id else self._open_new_incident(alert, cluster)
        )
        self._open_incidents[open_incident.id] = replace(
            open_incident,
            group_keys=open_incident.group_keys | {group_key},
            storm_labels=open_incident.storm_labels | extract_storm_labels(alert),
            channel=channel,
            joined_at=self._now,
            resolved_at=open_incident.resolved_at if ends_at else None,
        )
        self._updates_by_incident[open_incident.id].begun.append(alert)
        self._updates_by_incident[open_incident.id].rules.append(rule)
        self._delivery_counts["begun"] += 1
        self._delivery_incidents.append(open_incident.id)
        self._new_alert_rows.append(
            self._build_alert_row(alert, starts_at, open_incident.id, group_key, ends_at)
        )

    def _build_alert_row(
        self, alert: Alert, starts_at: str, incident_id: str, group_key: str, ends_at: str | None
    ) -> dict[str, JsonValue]:
        payload_entry = {STORED_PAYLOAD_KEY: json.dumps(alert.payload)} if alert.payload else {}
        return {
            "fingerprint": compute_alert_fingerprint(alert),
            "starts_at": starts_at,
            "incident": incident_id,
            "place": group_key,
            "status": "resolved" if ends_at else "firing",
            "severity": alert.labels.get(SEVERITY_LABEL, "")[:64],
            "joined_at": format_stored_time(self._now),
            "ends_at": ends_at,
            "labels": dict(alert.labels),
            "annotations": {**alert.annotations, **payload_entry},
        }

    def _open_new_incident(self, alert: Alert, cluster: str) -> OpenIncident:
        incident_id = insert_incident(self._incidents, self._connection, alert, cluster, self._now)
        return OpenIncident(incident_id, cluster, frozenset(), self._now, None)

    def _update_incident_and_plan_jobs(
        self, old_row: Row[Any], incident_update: _IncidentUpdate
    ) -> dict[str, datetime]:
        """Return the due time of each kind of job that the incident needs."""
        is_urgent = self._update_incident_state(old_row, incident_update)
        severity = incident_update.find_worst_severity(old_row.severity)
        due_times = {INCIDENT_JOB_KIND: self._now + THREAD_UPDATE_DELAY}
        if is_urgent or severity != old_row.severity:
            due_times[INCIDENT_JOB_KIND] = compute_triage_due_time(severity, self._now)
        if any(rule.care == "triage" for rule in incident_update.rules):
            needs_post_now = old_row.message is None or old_row.state == "resolved"
            due_times[POST_JOB_KIND] = self._now if needs_post_now else self._now + THREAD_UPDATE_DELAY
            if self._settings.group_by_cause and not is_urgent:
                due_times[SPLIT_JOB_KIND] = self._now
        return due_times

    def _update_incident_state(self, row: Row[Any], incident_update: _IncidentUpdate) -> bool:
        """Update the incident's row.

        Return whether it needs attention at once, because it is new or its state changed.
        """
        incident_id = row.id
        firing_count = self._connection.execute(
            select(func.count())
            .select_from(incident_alert)
            .where(incident_alert.c.incident == incident_id, incident_alert.c.status == "firing")
        ).scalar_one()
        is_new = row.opened_at == format_stored_time(self._now)
        if incident_update.begun:
            self._merge_alerts_into_incident(row, incident_update, is_new=is_new)
        if firing_count and row.state == "resolved":
            self._reopen_incident(row)
        elif not firing_count and row.state == "firing":
            resolved_at = format_stored_time(self._now)
            self._incidents.update_fields(
                self._connection, incident_id, state="resolved", resolved_at=resolved_at
            )
            self._incidents.add_timeline_event(
                self._connection, incident_id, "resolved", incident_update.end_note
            )
        return is_new or (firing_count > 0) == (str(row.state) == "resolved")

    def _reopen_incident(self, row: Row[Any]) -> None:
        """Leave the cause and the fix to the timeline, because this recurrence may have others."""
        if row.fix and "note" not in row.fix:  # a note's words must go when the note goes
            self._incidents.add_timeline_event(
                self._connection,
                row.id,
                "earlier_fix",
                describe_fix(row.fix),
                row.fix.get("principal", ""),
                list_fix_change_ids(row.fix),
            )
        self._incidents.update_fields(
            self._connection, row.id, state="firing", resolved_at=None, fix=None, brief="", problem=""
        )
        self._incidents.add_timeline_event(self._connection, row.id, "again", "it fires again")

    def _merge_alerts_into_incident(
        self, row: Row[Any], incident_update: _IncidentUpdate, *, is_new: bool
    ) -> None:
        namespaces = [*row.namespaces, *(alert.label(NAMESPACE_LABEL) for alert in incident_update.begun)]
        cares = {row.care, *(rule.care for rule in incident_update.rules)}
        self._incidents.update_fields(
            self._connection,
            row.id,
            joined_at=format_stored_time(self._now),
            severity=incident_update.find_worst_severity(row.severity),
            care="triage" if "triage" in cares else "list",
            channel=row.channel
            or choose_incident_channel(incident_update.begun, row.cluster, self._settings),
            namespaces=[*dict.fromkeys(filter(None, namespaces))],
        )
        joined_alerts = incident_update.begun[1:] if is_new else incident_update.begun
        if joined_alerts:
            event_text = format_joined_alerts([alert.title for alert in joined_alerts])
            self._incidents.add_timeline_event(self._connection, row.id, "joined", event_text)


def insert_incident(
    incidents: IncidentStore, connection: Connection, alert: Alert, cluster: str, now: datetime
) -> str:
    """Insert an incident that is named after `alert` and has no alerts yet. Return its id."""
    incident_id, opened_at = f"inc_{secrets.token_hex(4)}", format_stored_time(now)
    connection.execute(
        insert(incident).values(
            id=incident_id, state="firing", opened_at=opened_at, joined_at=opened_at, cluster=cluster, title=format_incident_title(alert),
            severity=alert.labels.get(SEVERITY_LABEL, "")[:64], care="list", channel="", triages=0, conversation="",
            brief="", problem="", namespaces=[], replies=0,
        )
    )  # fmt: skip
    incidents.add_timeline_event(connection, incident_id, "opened", f"{format_incident_title(alert)} fires")
    return incident_id


def format_joined_alerts(names: Sequence[str]) -> str:
    return f"{format_count(len(names), 'more alert')}: {format_alert_names(names)}"


def format_alert_names(names: Iterable[str]) -> str:
    """Join the unique names with commas. Names beyond the third are shown only as a count."""
    return join_first_names(list(dict.fromkeys(names)))


def format_incident_title(alert: Alert) -> str:
    namespace = alert.label(NAMESPACE_LABEL)
    return f"{alert.title} in {namespace}" if namespace else alert.title
