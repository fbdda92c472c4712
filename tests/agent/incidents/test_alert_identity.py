"""A cut list keeps its true count and ends with its group. Each of Grafana's rules keeps its name."""

import random
from datetime import timedelta

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import UNCONFIRMED_END_NOTE
from interlock.agent.incidents.jobs import GROUP_END_JOB_KIND
from interlock.core.clock import FixedClock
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


def pass_hours(runtime, client, hours):
    client.incidents.clock = FixedClock(client.incidents.clock.now() + timedelta(hours=hours))
    create_incident_worker(runtime, client).run_next_due_job(GROUP_END_JOB_KIND)
    (summary,) = client.incidents.list()
    return client.incidents.get(summary.id)


@pytest.mark.parametrize("seed", range(3))
def test_a_cut_list_gives_no_better_news_and_no_other_start(client, seed):
    generator = random.Random(seed)
    hosts = list(range(13))
    while len(hosts) > MAX_ALERTS:
        generator.shuffle(hosts)
        send_group(client, hosts)
        generator.shuffle(hosts)
        incident = send_group(client, hosts, OVER)
        hosts = hosts[MAX_ALERTS:]
        assert (incident.state, incident.firing, incident.ended_at) == ("firing", len(hosts), None)
        assert "resolved" not in {event.kind for event in incident.events}
        assert UNCONFIRMED_END_NOTE in format_incident_headline(incident)
        assert len({member.starts_at for member in incident.alerts}) == 1
    incident = send_group(client, hosts, OVER)
    assert incident.state == "resolved"
    assert UNCONFIRMED_END_NOTE not in format_incident_headline(incident)


def test_a_repeated_webhook_cancels_an_unconfirmed_end(runtime, client):
    send_group(client, range(9))
    send_group(client, range(9), OVER)
    send_group(client, range(3, 9))
    incident = pass_hours(runtime, client, 26)
    assert (incident.state, incident.firing) == ("firing", 6)
    assert UNCONFIRMED_END_NOTE not in format_incident_headline(incident)


def test_silence_ends_a_group_until_it_is_listed_again(runtime, client):
    send_group(client, [3, 4])
    send_group(client, range(5))
    send_group(client, range(5), OVER)
    send_group(client, range(5))  # a late copy
    assert pass_hours(runtime, client, 24).state == "firing"
    incident = pass_hours(runtime, client, 2)
    assert (incident.state, incident.firing) == ("resolved", 0)
    assert UNCONFIRMED_END_NOTE in format_incident_headline(incident)
    assert incident.events[-1].text == "closed because the sender is silent; the end is not confirmed"
    assert "incident.expired" in {record.kind for record in runtime.audit.tail()}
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
