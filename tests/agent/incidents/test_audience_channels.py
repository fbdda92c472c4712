"""Property: a declared audience gets no incident with a namespace that no rule sends there."""

from itertools import permutations

import pytest

from interlock.agent.incidents.intake import AlertDelivery, AlertIntake
from interlock.agent.incidents.regrouping import AlertMover
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.core.clock import SystemClock
from interlock.core.messaging.leased_jobs import JobQueue
from tests.agent.incidents.conftest import alert

ALERTS = (("DevDown", "shop"), ("WebSlow", "shop"), ("SafeDown", "vault"))


@pytest.mark.parametrize("default_channel", [{}, {"channel": "CALL"}, {"channel": "COPS"}])
@pytest.mark.parametrize("is_one_delivery", [True, False])
def test_no_order_of_a_storm_carries_an_alert_to_another_group(runtime, default_channel, is_one_delivery):
    audiences = {"CDEV": {"group": "dev"}, "COPS": {"group": "sre"}}
    rules = [{"name": ["Dev*"], "channel": "CDEV"}]
    settings = AlertsSettings.model_validate({"audiences": audiences, "rules": rules, **default_channel})
    incidents = IncidentStore(runtime.store, SystemClock())
    jobs = JobQueue(runtime.store, incidents.clock, "")
    intake = AlertIntake(incidents, jobs, settings, lambda member: member.labels["cluster"])
    for number, order in enumerate([*permutations(ALERTS), *permutations(ALERTS, 2)]):
        labels = {"node": "n1", "cluster": f"c{number}"}
        alerts = [
            parse_alert_document(alert(name, labels={"namespace": namespace, **labels}))
            for name, namespace in order
        ]
        for delivered_alerts in [alerts] if is_one_delivery else [[member] for member in alerts]:
            with incidents.lock_alerts() as connection:
                intake.ingest_deliveries(connection, [AlertDelivery(delivered_alerts)])
    summaries = incidents.list()
    assert {summary.namespaces for summary in summaries if summary.channel == "CDEV"} == {("shop",)}
    with runtime.store.read() as connection:
        mover = AlertMover(incidents, connection, settings)
        for summary in summaries:
            split_channel = mover.choose_channel(incidents.load(connection, summary.id).alerts, "")
            assert split_channel != "CDEV" or summary.namespaces == ("shop",)
