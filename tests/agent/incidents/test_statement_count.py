"""A storm's rows are written with few statements, so that its locks are held briefly."""

from sqlalchemy import event, func, select

from interlock.agent.incidents.intake import AlertDelivery, AlertIntake
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore, update_alert_rows
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.core.clock import SystemClock
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store.tables import firing_alert, incident_alert
from tests.agent.incidents.conftest import alert

ALERT_COUNT = 700


def test_a_large_delivery_and_its_causes_need_few_statements(either_store):
    incidents = IncidentStore(either_store, SystemClock())
    intake = AlertIntake(
        incidents, JobQueue(either_store, SystemClock(), "a"), AlertsSettings(), lambda _: ""
    )
    payloads = [alert(labels={"pod": f"api-{n}"}, fingerprint=f"{n:016x}") for n in range(ALERT_COUNT)]
    delivery = AlertDelivery(extract_alerts(payloads), is_authenticated=True)
    statement_counts = []

    @event.listens_for(either_store.engine, "before_cursor_execute", named=True)
    def count_statements(parameters, executemany, **_):
        statement_counts.append(len(parameters) if executemany else 1)

    with incidents.lock_alerts() as connection:
        [summary] = intake.ingest_deliveries(connection, [delivery])
        alerts = incidents.load(connection, summary.incidents[0]).alerts
        update_alert_rows(connection, alerts[1:], place="moved")
        assert connection.scalar(select(func.count()).select_from(firing_alert)) == ALERT_COUNT
        places = list(connection.scalars(select(incident_alert.c.place)))

    assert len(places) == ALERT_COUNT
    assert places.count("moved") == len(alerts) - 1
    assert sum(statement_counts) < 40
