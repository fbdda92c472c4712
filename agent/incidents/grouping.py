"""Decides which incident an alert belongs to.

The functions are pure: they use only the open incidents, the settings and the time.

One problem causes many alerts. Alerts with the same group key (`alerts.group_by`) join one incident while it
still accepts alerts. After its end, it accepts only an alert with a name and group key that it had.
Alerts from the same rule or node that arrive close together also join one incident,
whatever their group key, so that an alert storm creates one thread. Closeness in time alone never groups
alerts. `correlation` later corrects this grouping by cause.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.alerts.alert import RULE_LABEL, Alert

JOIN_WINDOW = timedelta(minutes=30)
"""How long an incident accepts more alerts with one of its group keys, counted from its last alert or from
its end.
"""
STORM_WINDOW = timedelta(minutes=1)
"""Alerts of one cluster join one incident if they share a label in `STORM_LABELS` and arrive less than this
time apart.
"""
_NAME_LABELS = ("alertname", RULE_LABEL)
STORM_LABELS = (*_NAME_LABELS, "node")
StormLabel = tuple[str, str]


@dataclass(frozen=True)
class OpenIncident:
    """The fields of an incident that decide whether it accepts another alert.

    `resolved_at` is None while it is firing.
    """

    id: str
    cluster: str
    group_keys: frozenset[str]
    joined_at: datetime
    resolved_at: datetime | None
    storm_labels: frozenset[StormLabel] = frozenset()
    channel: str = ""


def build_alert_group_key(alert: Alert, settings: AlertsSettings) -> str:
    """Return the group key of an alert: the values of its `group_by` labels as one string.

    An alert that has none of these labels is grouped by its name.
    """
    label_values = [alert.label(label) for label in settings.group_by]
    return json.dumps(label_values if any(label_values) or not label_values else [*label_values, alert.title])


def extract_storm_labels(alert: Alert) -> frozenset[StormLabel]:
    """Return the label pairs that can link an alert to an alert storm."""
    return frozenset((label, alert.labels[label]) for label in STORM_LABELS if alert.labels.get(label))


def compute_alert_fingerprint(alert: Alert) -> str:
    """Return an identifier that stays the same while an alert fires and resolves.

    It is the sender's fingerprint, or else the alert's labels. A value longer than 64 characters is hashed.
    """
    fingerprint = alert.fingerprint or json.dumps(alert.labels, sort_keys=True)
    return fingerprint if len(fingerprint) <= 64 else hashlib.sha256(fingerprint.encode()).hexdigest()


def find_incident_for_alert(
    group_key: str,
    cluster: str,
    incidents: Iterable[OpenIncident],
    now: datetime,
    storm_labels: frozenset[StormLabel] = frozenset(),
) -> str:
    """Return the id of the incident that a new alert belongs to, or '' if the alert starts a new incident."""
    cluster_incidents = sorted(
        (incident for incident in incidents if incident.cluster == cluster),
        key=lambda incident: incident.joined_at,
        reverse=True,
    )
    alert_names = {label for label in storm_labels if label[0] in _NAME_LABELS}
    same_group = [
        incident
        for incident in cluster_incidents
        if group_key in incident.group_keys
        and now - (incident.resolved_at or incident.joined_at) <= JOIN_WINDOW
    ]
    same_alert = (incident for incident in same_group if alert_names <= incident.storm_labels)
    still_firing = (incident for incident in same_group if incident.resolved_at is None)
    same_storm = (
        incident
        for incident in cluster_incidents
        if incident.resolved_at is None
        and now - incident.joined_at < STORM_WINDOW
        and storm_labels & incident.storm_labels
    )
    return next((incident.id for incident in (*same_alert, *still_firing, *same_storm)), "")
