"""A cut list keeps its true count and ends with its group. Each of Grafana's rules keeps its name."""

import random

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import UNCONFIRMED_END_NOTE
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.alerts.payloads import parse_webhook_alerts
from interlock.surfaces.incidents import format_incident_headline
from tests.agent.incidents.conftest import alert, webhook
from tests.support.incidents import BEGAN, OVER, SENDER, make_due, receive_alert

MAX_ALERTS = 3


@pytest.fixture
def client(runtime):
    return IncidentClient(runtime)


def send_group(client, hosts, times=BEGAN, **fields):
    alerts = [alert("Down", labels={"instance": f"host-{host}"}, **times) for host in hosts]
    body = webhook(*alerts[:MAX_ALERTS]) | {"truncatedAlerts": len(alerts[MAX_ALERTS:]), **fields}
    client.receive_alerts(parse_webhook_alerts(body), SENDER)
    (summary,) = client.incidents.list()
    return client.incidents.get(summary.id)


@pytest.mark.parametrize("seed", range(3))
def test_a_growing_group_keeps_its_count_and_ends_whichever_alerts_are_listed(client, seed):
    generator = random.Random(seed)
    for count in (2, 4, 4, 9, 40, 40):
        hosts = generator.sample(range(count), count)
        assert send_group(client, hosts).firing == count
    incident = send_group(client, hosts, OVER, notification_reason="all alerts resolved")
    assert (incident.state, incident.alert_count) == ("resolved", 40)
    assert UNCONFIRMED_END_NOTE not in format_incident_headline(incident)
    assert "__group__" not in str(incident.to_detailed_json())
    assert send_group(client, hosts).state == "resolved"


@pytest.mark.parametrize("fields", [{"status": "firing"}, {"notification_reason": "some alerts resolved"}])
def test_the_incident_outlasts_its_listed_alerts(client, fields):
    send_group(client, range(5))
    incident = send_group(client, range(5), OVER, **fields)
    assert (incident.state, incident.firing) == ("firing", 2)
    assert send_group(client, [3, 4]).firing == 2
    assert send_group(client, [3, 4], OVER).state == "resolved"


def test_an_end_that_the_sender_cannot_confirm_says_so(client):
    send_group(client, range(9))
    assert UNCONFIRMED_END_NOTE in format_incident_headline(send_group(client, range(9), OVER))
    assert send_group(client, range(3, 9)).firing == 6


def test_an_alert_with_an_unconfirmed_end_fires_again_when_it_is_listed(client):
    send_group(client, [3, 4])
    send_group(client, range(5))
    assert send_group(client, range(5), OVER).state == "resolved"
    incident = send_group(client, [3, 4])
    assert (incident.state, incident.firing) == ("firing", 2)
    assert send_group(client, [3, 4], OVER).state == "resolved"


def test_neither_a_late_end_nor_that_of_another_group_ends_a_group(client):
    send_group(client, range(9), {"startsAt": "2026-11-19T02:58:00Z"})
    assert send_group(client, range(9), OVER).firing == 9
    later_end = OVER | {"endsAt": "2026-11-19T03:00:00Z"}
    assert send_group(client, range(10, 19), later_end, groupKey="other").firing == 9


def build_no_data_alert(rule_name, times=BEGAN):
    return alert("DatasourceNoData", labels={"rulename": rule_name}, **times)


@pytest.mark.system
def test_each_grafana_rule_is_named_and_triaged(runtime, client):
    worker = create_incident_worker(runtime, client)
    for number, rule_name in enumerate(("BackupAge", "GpuHeat"), 1):
        incident_id = receive_alert(client, build_no_data_alert(rule_name))
        make_due(client)
        assert worker.run_next_due_job()
        incident = client.incidents.get(incident_id)
        assert incident.triages == number
        assert rule_name in format_incident_headline(incident)


def test_another_grafana_rule_reopens_no_incident(client):
    incident_id = receive_alert(client, build_no_data_alert("BackupAge"))
    receive_alert(client, build_no_data_alert("BackupAge", OVER))
    assert receive_alert(client, build_no_data_alert("GpuHeat")) != incident_id
