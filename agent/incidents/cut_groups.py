"""Follows a group whose sender lists only a part of its alerts, as Alertmanager does with `max_alerts`.

One row stands for the unlisted alerts. It holds their count, and keeps its incident open until the group ends.
An incident of another namespace or channel gets such a row too, counted as one, because the unlisted alerts may be its own.
The group's end also ends the alerts that were listed earlier, because the sender may have cut their resolution.
An end that the sender cannot confirm counts only after `SILENCE_HOURS` without news of the group.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from hashlib import sha256
from typing import Any

from sqlalchemy import ColumnElement, Connection, Row, Text, cast, delete, insert, select, update

from interlock.agent.incidents.grouping import compute_alert_fingerprint
from interlock.agent.incidents.incident import (
    SILENCE_HOURS,
    STORED_NAMESPACE_KEY,
    UNCONFIRMED_END_NOTE,
    UNLISTED,
)
from interlock.agent.incidents.jobs import GROUP_END_JOB_KIND
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import RULE_LABEL, Alert, SenderGroup
from interlock.core.clock import format_stored_time
from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store.tables import incident, incident_alert, job

_COLUMNS = incident_alert.c
_IS_FIRING = _COLUMNS.status == "firing"
UNLISTED_SUMMARY = "The sender did not list all alerts of this group. Some of them may be yours."
KEPT_LABELS = ("alertname", RULE_LABEL, "namespace", "exported_namespace", "severity")


def compute_group_id(group: SenderGroup, cluster: str) -> str:
    """The Alertmanagers of two clusters can use the same key."""
    return sha256(ascii((group.key, cluster)).encode()).hexdigest()[:32]


@dataclass(frozen=True)
class GroupListing:
    """The alerts that one delivery lists of one group in one cluster."""

    id: str
    group: SenderGroup
    alerts: list[Alert]


@dataclass(frozen=True)
class CutGroups:
    """Works after the listed alerts are stored. `earlier_rows` are their rows from before, by fingerprint."""

    incidents: IncidentStore
    connection: Connection
    earlier_rows: Mapping[str, Row[Any]]
    jobs: JobQueue

    def update_groups(self, listings: Sequence[GroupListing]) -> set[str]:
        """Return the ids of the incidents that may have changed."""
        if not listings:
            return set()
        is_listed = _COLUMNS.fingerprint.in_({listing.id for listing in listings})
        cut_ids = set(self.connection.scalars(select(_COLUMNS.fingerprint).where(is_listed, _IS_FIRING)))
        cut_ids.update(listing.id for listing in listings if listing.group.unlisted_count)
        incident_ids: set[str] = set()
        for listing in listings:
            if listing.id in cut_ids:
                incident_ids |= self._update_group(listing)
        return incident_ids

    def end_group(self, group_id: str, ends_at: str | None) -> set[str]:
        """A row without an end time fires again if the sender lists it again."""
        is_in_group = _build_member_condition(group_id) | _COLUMNS.fingerprint.startswith(group_id)
        return self._update_firing_rows(is_in_group, status="resolved", ends_at=ends_at)

    def _update_group(self, listing: GroupListing) -> set[str]:
        now = self.incidents.clock.now()
        end_times = (alert.ends_at for alert in listing.alerts if alert.ends_at)
        ends_at = format_stored_time(max(end_times, default=now))
        query = select(incident_alert).where(_IS_FIRING, _build_member_condition(listing.id))
        members = list(self.connection.execute(query.order_by(_COLUMNS.joined_at)))
        if self._is_late_copy(listing, members, ends_at):
            return set()
        job_name = f"{GROUP_END_JOB_KIND}:{listing.id}"
        self.connection.execute(delete(job).filter_by(name=job_name))
        if listing.group.status == "resolved":
            return self.end_group(listing.id, ends_at)
        incident_ids = self._count_unlisted(listing, members)
        if listing.group.status == "unknown":
            self.jobs.schedule_job(self.connection, job_name, now + timedelta(hours=SILENCE_HOURS))
            for incident_id in incident_ids:
                self.incidents.add_timeline_event(
                    self.connection, incident_id, "unconfirmed_end", UNCONFIRMED_END_NOTE
                )
        return incident_ids

    def _is_late_copy(self, listing: GroupListing, members: list[Row[Any]], ends_at: str) -> bool:
        """An end is late if an alert began after it. A firing list is late if all its alerts have ended."""
        if listing.group.status != "firing":
            return listing.group.status == "resolved" and any(row.starts_at > ends_at for row in members)
        ended_fingerprints = {key for key, row in self.earlier_rows.items() if row.status == "resolved"}
        ended_fingerprints -= {row.fingerprint for row in members}
        return ended_fingerprints.issuperset(map(compute_alert_fingerprint, listing.alerts))

    def _count_unlisted(self, listing: GroupListing, members: list[Row[Any]]) -> set[str]:
        fingerprints = list(map(compute_alert_fingerprint, listing.alerts))
        formerly_listed_count = len({row.fingerprint for row in members}.difference(fingerprints))
        count = max(listing.group.unlisted_count - formerly_listed_count, 0)
        annotations = {
            UNLISTED: count,
            STORED_NAMESPACE_KEY: listing.group.namespace,
            "summary": f"Alerts of this group that the sender did not list: {count}",
            "description": UNCONFIRMED_END_NOTE if listing.group.status == "unknown" else "",
        }
        self._update_firing_rows(_COLUMNS.fingerprint == listing.id, annotations=annotations)
        query = select(_COLUMNS.incident).where(_IS_FIRING, _COLUMNS.fingerprint.startswith(listing.id))
        incident_ids = set(self.connection.scalars(query))
        members += [row for row in map(self.earlier_rows.get, fingerprints) if row and row.status == "firing"]
        if members and not incident_ids:
            self._insert_unlisted_row(listing.id, members, annotations)
            incident_ids.add(members[0].incident)
        is_member = incident.c.id.in_({row.incident for row in members})
        channels = dict(
            self.connection.execute(select(incident.c.id, incident.c.channel).where(is_member)).all()
        )

        def get_owner(row: Row[Any]) -> tuple[str, str | None]:
            return read_namespace_label(row.labels), channels.get(row.incident)

        owners = {get_owner(row) for row in members if row.incident in incident_ids}
        for member in members:
            if member.incident not in incident_ids and get_owner(member) not in owners:
                further_annotations = annotations | {UNLISTED: 1, "summary": UNLISTED_SUMMARY}
                self._insert_unlisted_row(f"{listing.id}:{member.incident}", [member], further_annotations)
                incident_ids.add(member.incident)
        return incident_ids

    def _insert_unlisted_row(
        self, fingerprint: str, members: Sequence[Row[Any]], annotations: Mapping[str, object]
    ) -> None:
        labels = {
            name: value
            for name, value in members[0].labels.items()
            if name in KEPT_LABELS or all(row.labels.get(name) == value for row in members)
        }
        new_row = {**members[0]._mapping, "fingerprint": fingerprint, "place": UNLISTED}
        new_row |= {"labels": labels, "annotations": annotations, "cause": {"roots": [], "signature": ""}}
        deletion = delete(incident_alert).filter_by(fingerprint=fingerprint, starts_at=members[0].starts_at)
        self.connection.execute(deletion)
        self.connection.execute(insert(incident_alert), new_row)

    def _update_firing_rows(self, condition: ColumnElement[bool], **values: object) -> set[str]:
        incident_ids = set(self.connection.scalars(select(_COLUMNS.incident).where(_IS_FIRING, condition)))
        self.connection.execute(update(incident_alert).where(_IS_FIRING, condition).values(**values))
        return incident_ids


def _build_member_condition(group_id: str) -> ColumnElement[bool]:
    """Search the text, because PostgreSQL reads no key of a document that has a null character."""
    return cast(_COLUMNS.annotations, Text).contains(group_id)
