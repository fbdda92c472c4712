"""Keeps the table of the alerts that count for the night rule.

Threat: a person makes up an alert, or keeps an ended one alive, to approve their own change.
Mechanism: only an authenticated sender's delivery adds or renews a row, with the place that this delivery names.
Anybody's resolution removes it.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from sqlalchemy import Connection, delete, or_, select

from interlock.agent.incidents.rules import NAMESPACE_LABEL
from interlock.agent.intake.alerts.alert import Alert
from interlock.core.clock import format_stored_time
from interlock.core.policy.change_rules import MAX_NIGHT_ALERT_AGE
from interlock.core.store.bulk import insert_rows, iter_chunks
from interlock.core.store.tables import firing_alert, incident_alert


def update_firing_alerts(
    connection: Connection, vouched_alerts: Mapping[str, tuple[Alert, str]], now: datetime
) -> None:
    """Renew the alerts of a delivery that is already stored, and remove those that ended or are too old.

    `vouched_alerts` maps a fingerprint to a firing alert and its cluster. It is empty for any other sender.
    """
    columns = firing_alert.c
    rows = [
        {
            "fingerprint": fingerprint,
            "cluster": cluster,
            "namespace": alert.label(NAMESPACE_LABEL),
            "name": alert.name,
            "received_at": format_stored_time(now),
        }
        for fingerprint, (alert, cluster) in vouched_alerts.items()
    ]
    for fingerprints in iter_chunks(list(vouched_alerts)):
        connection.execute(delete(firing_alert).where(columns.fingerprint.in_(fingerprints)))
    insert_rows(connection, firing_alert, rows)
    # The intake knows whether a delivery came after its resolution.
    firing_rows = select(incident_alert.c.fingerprint).where(
        incident_alert.c.fingerprint == columns.fingerprint, incident_alert.c.status == "firing"
    )
    is_too_old = columns.received_at < format_stored_time(now - MAX_NIGHT_ALERT_AGE)
    connection.execute(delete(firing_alert).where(or_(~firing_rows.exists(), is_too_old)))
