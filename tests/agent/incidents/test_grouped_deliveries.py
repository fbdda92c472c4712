"""Deliveries that share a transaction have the same result as deliveries that come one by one."""

import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import event, select

from interlock.agent.incidents.intake import AlertDelivery, AlertIntake
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import Alert
from interlock.core.clock import SystemClock
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.tables import firing_alert

START = datetime(2026, 3, 1, tzinfo=UTC)


def build_alert(number, status="firing", minute=0):
    labels = {
        "alertname": f"Down{number % 3}",
        "namespace": f"team-{number % 3}",
        "severity": ("warning", "critical")[number % 2],
    }
    starts_at = START + timedelta(minutes=minute)
    return Alert(
        name=labels["alertname"], status=status, labels=labels, fingerprint=str(number), starts_at=starts_at
    )


def store_groups(folder, groups):
    """Return what senders and readers see, without ids, and the number of statements."""
    store = open_default_sqlite_store(folder)
    incidents = IncidentStore(store, SystemClock())
    intake = AlertIntake(
        incidents, JobQueue(store, incidents.clock, "test"), AlertsSettings(), lambda _: "prod"
    )
    statements = []
    event.listen(store.engine, "before_execute", lambda *call: statements.append(call))
    summaries = []
    for group in groups:
        with incidents.lock_alerts() as connection:
            summaries += intake.ingest_deliveries(connection, group)
    statement_count = len(statements)
    state_by_id = {}
    for incident in incidents.list():
        alerts = sorted(
            (alert.fingerprint, alert.starts_at, alert.status) for alert in incidents.get(incident.id).alerts
        )
        state_by_id[incident.id] = incident.title, incident.state, incident.severity, alerts
    with store.read() as connection:
        vouched_fingerprints = set(connection.execute(select(firing_alert.c.fingerprint)).scalars())
    store.close()
    replies = [
        replace(summary, incidents=tuple(map(state_by_id.get, summary.incidents))) for summary in summaries
    ]
    return (replies, vouched_fingerprints), statement_count


@pytest.mark.parametrize("seed", range(8))
def test_grouping_changes_no_result(tmp_path, seed):
    generator = random.Random(seed)
    deliveries = []
    for _ in range(30):
        statuses = generator.choices(["firing", "resolved"], [4, 1], k=generator.randint(1, 2))
        alerts = [build_alert(generator.randrange(12), status, generator.randrange(3)) for status in statuses]
        deliveries.append(AlertDelivery(alerts, is_authenticated=generator.random() < 0.5))
    single_result, _ = store_groups(tmp_path / "single", [[delivery] for delivery in deliveries])
    assert store_groups(tmp_path / "grouped", [deliveries])[0] == single_result


def test_ten_times_the_deliveries_need_no_more_statements(tmp_path):
    deliveries = [AlertDelivery([build_alert(number)], is_authenticated=True) for number in range(60)]
    assert (
        store_groups(tmp_path / "many", [deliveries])[1]
        == store_groups(tmp_path / "few", [deliveries[:6]])[1]
    )
