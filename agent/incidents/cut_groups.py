"""Follows a group whose sender lists only a part of its alerts, as Alertmanager does with `max_alerts`.

One row stands for the unlisted alerts. It holds their count, and keeps its incident open until the group ends.
That end also ends the alerts that were listed earlier, because the sender may have cut their resolution.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import Any

from sqlalchemy import ColumnElement, Connection, Row, Text, cast, delete, insert, select, update

from interlock.agent.alerts.alert import RULE_LABEL, Alert, SenderGroup
from interlock.agent.incidents.grouping import compute_alert_fingerprint
from interlock.agent.incidents.incident import UNCONFIRMED_END_NOTE, UNLISTED
from interlock.agent.incidents.store import IncidentStore
from interlock.core.clock import format_stored_time
from interlock.core.store.tables import incident_alert

_COLUMNS = incident_alert.c
_IS_FIRING = _COLUMNS.status == "firing"
_KEPT_LABELS = ("alertname", RULE_LABEL, "namespace", "exported_namespace", "severity")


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
    now: str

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
                update_group = self._count_unlisted if listing.group.status == "firing" else self._end_group
                incident_ids |= update_group(listing)
        return incident_ids

    def _count_unlisted(self, listing: GroupListing) -> set[str]:
        fingerprints = list(map(compute_alert_fingerprint, listing.alerts))
        members = self._list_firing_members(listing)
        formerly_listed_count = len({row.fingerprint for row in members}.difference(fingerprints))
        count = max(listing.group.unlisted_count - formerly_listed_count, 0)
        annotations = {
            UNLISTED: count,
            "summary": f"Alerts of this group that the sender did not list: {count}",
        }
        if incident_ids := self._update_firing_rows(
            _COLUMNS.fingerprint == listing.id, annotations=annotations
        ):
            return incident_ids
        members += [row for row in map(self.earlier_rows.get, fingerprints) if row and row.status == "firing"]
        if not members:  # A rule drops the alerts, or the delivery came after their end.
            return set()
        labels = {
            name: value
            for name, value in members[0].labels.items()
            if name in _KEPT_LABELS or all(row.labels.get(name) == value for row in members)
        }
        new_row = {**members[0]._mapping, "fingerprint": listing.id, "starts_at": self.now, "place": UNLISTED}
        new_row |= {"labels": labels, "annotations": annotations, "cause": {"roots": [], "signature": ""}}
        self.connection.execute(delete(incident_alert).filter_by(fingerprint=listing.id, starts_at=self.now))
        self.connection.execute(insert(incident_alert), new_row)
        return {members[0].incident}

    def _end_group(self, listing: GroupListing) -> set[str]:
        """A late copy of an end leaves alone the alerts that began after it."""
        end_times = (format_stored_time(alert.ends_at) for alert in listing.alerts if alert.ends_at)
        ends_at = max(end_times, default=self.now)
        if any(row.starts_at > ends_at for row in self._list_firing_members(listing)):
            return set()
        is_in_group = _build_member_condition(listing) | (_COLUMNS.fingerprint == listing.id)
        # A row without an end time fires again if the sender lists it again.
        confirmed_end = ends_at if listing.group.status == "resolved" else None
        incident_ids = self._update_firing_rows(is_in_group, status="resolved", ends_at=confirmed_end)
        if (
            listing.group.status == "unknown"
        ):  # To wait would be for ever: a group that ended sends nothing more.
            for incident_id in incident_ids:
                self.incidents.add_timeline_event(
                    self.connection, incident_id, "unconfirmed_end", UNCONFIRMED_END_NOTE
                )
        return incident_ids

    def _list_firing_members(self, listing: GroupListing) -> list[Row[Any]]:
        query = select(incident_alert).where(_IS_FIRING, _build_member_condition(listing))
        return list(self.connection.execute(query.order_by(_COLUMNS.joined_at)))

    def _update_firing_rows(self, condition: ColumnElement[bool], **values: object) -> set[str]:
        incident_ids = set(self.connection.scalars(select(_COLUMNS.incident).where(_IS_FIRING, condition)))
        self.connection.execute(update(incident_alert).where(_IS_FIRING, condition).values(**values))
        return incident_ids


def _build_member_condition(listing: GroupListing) -> ColumnElement[bool]:
    """Search the text, because PostgreSQL reads no key of a document that has a null character."""
    return cast(_COLUMNS.annotations, Text).contains(listing.id)
