"""What a team with one namespace, and a person who may not ask, get from incidents and shared conversations."""

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.fix import build_fix_from_changes, describe_fix
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.core.errors import PolicyDenied
from interlock.core.messaging.leased_jobs import JobQueue
from tests.fakes.slack_rules import shown
from tests.support.served_company import PEOPLE, build_alert, serve_company
from tests.surfaces.slack.scripted_threads import READ_WEB, Script
from tests.system.two_worlds.company_story import (
    READ_SAFE,
    ask_about_file,
    build_scaling,
    share_conversation,
)

pytestmark = pytest.mark.system


@pytest.fixture
def company(tmp_path):
    with serve_company(tmp_path) as company:
        company.kube.deploy("vault", "safe")
        company.model.scripts[""] = Script(answer="The pool is small [LAST].", calls=[READ_WEB])
        yield company


def read_posts(company, channel):
    return "\n".join(shown(message) for message in company.slack.messages if message["channel"] == channel)


def request_scaling(company, namespace, name):
    args = build_scaling(namespace, name, 3)["args"] | {"cluster": "prod"}
    return company.runtime.approvals.change_client.request_change(PEOPLE["ana"], "scale", args, reason="load")


def store_fix(company, incident_id, fix):
    incidents = IncidentClient(company.runtime).incidents
    with company.runtime.store.write() as connection:
        incidents.update_fields(connection, incident_id, fix=fix)
        jobs = JobQueue(company.runtime.store, incidents.clock, "")
        jobs.schedule_job(connection, f"{POST_JOB_KIND}:{incident_id}", incidents.clock.now())
    company.settle()


def test_a_shared_table_of_an_attached_file_needs_the_right_to_ask(company):
    rows = "".join(f"team{number},{number}\n" for number in range(1200))
    query = ("sql_query", {"query": "SELECT * FROM file('costs.csv')"})
    turn = ask_about_file(company, "costs", f"team,cost\n{rows}", query)
    share_conversation(company, turn)
    evidence = turn.answer_json["evidence"][-1]
    answer_path = f"/conversations/costs/{turn.number}"
    download_path = f"{answer_path}/csv/{evidence['ref']}"
    paths = ["/conversations/costs", download_path, f"{answer_path}/evidence/{evidence['id']}"]
    paths += [f"{answer_path}/{part}" for part in ("markdown", "incident")]
    for name, status in (("cy", 200), ("bo", 200), ("eve", 403)):
        assert {company.clients[name].get(path).status_code for path in paths} == {status}, name
    assert len(company.clients["cy"].get(download_path).text.splitlines()) == 1201


def test_a_team_sees_its_incident_without_a_finding_that_read_another_namespace(company):
    company.model.scripts[""] = Script(answer="The safe is locked [LAST].", calls=[READ_SAFE])
    incident_id = company.send_alerts(build_alert("WebDown", "shop"))
    path = f"/incidents/{incident_id}"
    for page_path in ("/incidents", path, f"/api/v1{path}", f"/api/v1{path}/postmortem"):
        page = company.clients["bo"].get(page_path).raise_for_status().text
        assert "WebDown in shop" in page and "something that you may not read" in page, page_path
        assert "safe is locked" not in page and "vault" not in page, page_path
        assert "safe is locked" in company.clients["cy"].get(page_path).text
    assert company.clients["eve"].get(path).status_code == 403
    with pytest.raises(PolicyDenied, match="everything"):
        IncidentClient(company.runtime).record_fix(PEOPLE["bo"], incident_id, "restarted it")


def test_a_finding_that_was_asked_about_a_foreign_alert_is_hidden_even_if_it_read_nothing_there(company):
    alerts = [build_alert("DiskFull", namespace) for namespace in ("shop", "vault")]
    company.model.scripts[""] = Script(answer="The deployment is web [LAST].", calls=[READ_WEB])
    incident_id = company.send_alerts(*alerts)
    client = IncidentClient(company.runtime)
    assert client.get(PEOPLE["cy"], incident_id).brief
    view = client.get(PEOPLE["bo"], incident_id)
    assert (view.brief, view.namespaces, view.firing) == ("", ("shop",), 1)
    company.resolve_alerts(alerts[0])
    for name, states in (("bo", ["resolved"]), ("cy", ["firing"])):
        listed_states = [
            state for state in ("firing", "resolved") if client.list(PEOPLE[name], states=[state])
        ]
        assert listed_states == states


def test_each_reader_gets_the_changes_of_a_fix_that_they_may_read(company):
    alert = build_alert("DevWebDown", "shop")
    incident_id = company.send_alerts(alert)
    changes = [request_scaling(company, "vault", "safe"), request_scaling(company, "shop", "cart")]
    fix = build_fix_from_changes(changes).to_json()
    store_fix(company, incident_id, fix)
    client = IncidentClient(company.runtime)
    own_text = f"changed before it ended: scale cart to 3 ({changes[1].id})"
    assert client.get(PEOPLE["cy"], incident_id).fix == fix
    assert describe_fix(client.get(PEOPLE["bo"], incident_id).fix) == own_text
    assert "scale cart" in read_posts(company, "CDEV") and "safe" not in read_posts(company, "CDEV")

    company.resolve_alerts(alert)
    company.send_alerts(build_alert("DevWebDown", "shop"))
    for name, text in (("cy", describe_fix(fix)), ("bo", own_text)):
        events = client.get(PEOPLE[name], incident_id).events
        assert [event.text for event in events if event.kind == "earlier_fix"] == [text]


def test_a_fix_without_change_ids_keeps_its_text_for_whoever_may_read_the_whole_incident(company):
    incident_id = company.send_alerts(build_alert("DiskFull", "shop"))
    fix = {"text": "scale cart to 3 (chg-0123456789ab)", "source": "change", "principal": "oidc:ana"}
    store_fix(company, incident_id, fix)
    client = IncidentClient(company.runtime)
    assert client.get(PEOPLE["bo"], incident_id).fix == fix
    assert company.send_alerts(build_alert("DiskFull", "vault")) == incident_id
    assert client.get(PEOPLE["bo"], incident_id).fix is None
    assert client.get(PEOPLE["cy"], incident_id).fix == fix


@pytest.mark.parametrize("is_triaged", [True, False])
def test_a_recurrence_of_only_foreign_alerts_changes_nothing_for_a_team(company, is_triaged):
    own_alert = build_alert("Hot", "shop")
    incident_id = company.send_alerts(own_alert)
    foreign_alert = build_alert("Hot", "vault")
    company.send_alerts(foreign_alert)
    company.resolve_alerts(own_alert, foreign_alert)
    fix = build_fix_from_changes([request_scaling(company, "shop", "cart")])
    store_fix(company, incident_id, fix.to_json())
    client = IncidentClient(company.runtime)
    earlier_view = client.get(PEOPLE["bo"], incident_id)
    assert earlier_view.fix and earlier_view.brief
    if is_triaged:
        company.send_alerts(build_alert("Hot", "vault"))
    else:
        client.store_own_alert(parse_alert_document(build_alert("Hot", "vault")), "prod", PEOPLE["cy"])
    assert client.get(PEOPLE["cy"], incident_id).state == "firing"
    assert client.get(PEOPLE["bo"], incident_id).to_detailed_json() == earlier_view.to_detailed_json()
    own_alert = build_alert("Hot", "shop")
    company.send_alerts(own_alert)
    company.resolve_alerts(own_alert)
    assert client.get(PEOPLE["bo"], incident_id).fix is None


def test_a_team_keeps_each_alert_that_it_may_read_when_the_triage_reads_another_namespace(company):
    company.model.scripts[""] = Script(answer="The safe is locked [LAST].", calls=[READ_SAFE])
    for name, labels in (
        ("Slow", {"k8s_namespace_name": "shop"}),
        ("Cold", {"namespace_name": "shop"}),
        ("NodeDown", {"node": "n1"}),
    ):
        path = f"/api/v1/incidents/{company.send_alerts(build_alert(name, '', **labels))}"
        page = company.clients["bo"].get(path).raise_for_status().text
        assert name in page and "safe is locked" not in page and "vault" not in page
        assert company.clients["eve"].get(path).status_code == 403


def test_unlisted_alerts_are_a_teams_only_if_the_sender_groups_by_their_namespace(company):
    client = IncidentClient(company.runtime)
    for name, group_labels, labels, firing_count in (
        ("Grouped", {"namespace": "shop"}, {"namespace": "shop"}, 40),
        ("Ungrouped", {}, {"namespace": "shop"}, 1),
        (
            "Exported",
            {"namespace": "monitoring"},
            {"namespace": "monitoring", "exported_namespace": "shop"},
            1,
        ),
        ("Nodes", {}, {"namespace": "", "node": "n1"}, 1),
    ):
        alert = build_alert(name, severity="info", **labels)
        cut = {"groupKey": name, "groupLabels": group_labels, "truncatedAlerts": 40}
        incident_id = company.send_alerts(alert, **cut)
        company.resolve_alerts(alert, status="firing", **cut)
        view = client.get(PEOPLE["bo"], incident_id)
        assert (view.state, view.firing, view.is_whole) == ("firing", firing_count, True), name
        assert client.get(PEOPLE["cy"], incident_id).firing == 40
        company.resolve_alerts(alert, notification_reason="all alerts resolved", **cut)
        assert client.get(PEOPLE["bo"], incident_id).state == "resolved"


@pytest.mark.parametrize("namespaces", [("vault", "shop"), ("", "")])
def test_a_cut_group_keeps_the_incident_of_each_team_firing(company, namespaces):
    client = IncidentClient(company.runtime)
    foreign_alert = build_alert("Oom", namespaces[0], service="pay")
    own_alert = build_alert("DevOom", namespaces[1], service="cart", severity="info")
    cut = {"groupKey": "all", "groupLabels": {}, "truncatedAlerts": 23}
    company.send_alerts(foreign_alert, own_alert, **cut)
    [incident] = client.list(PEOPLE["bo"])
    company.send_alerts(foreign_alert, own_alert | {"status": "resolved"}, status="firing", **cut)
    assert client.get(PEOPLE["bo"], incident.id).state == "firing"
    assert "Resolved" not in read_posts(company, "CDEV") and "vault" not in read_posts(company, "CDEV")
    company.resolve_alerts(foreign_alert, notification_reason="all alerts resolved", **cut)
    assert [incident.state for incident in client.list(PEOPLE["cy"])] == ["resolved"] * 2


@pytest.mark.parametrize("is_one_delivery", [True, False])
def test_each_channel_gets_its_alert_of_a_shared_namespace(company, is_one_delivery):
    alerts = [build_alert("DiskFull", "shop"), build_alert("DevOom", "shop")]
    for delivery in [alerts] if is_one_delivery else [alerts[:1], alerts[1:]]:
        company.send_alerts(*delivery)
    assert "DiskFull in shop" in read_posts(company, "COPS")
    assert "DevOom in shop" in read_posts(company, "CDEV")


def test_a_storm_carries_no_alert_into_the_channel_of_another_group(company):
    own_id = company.send_alerts(build_alert("DevWebDown", "shop", node="n1"))
    assert company.send_alerts(build_alert("SafeDown", "vault", node="n1")) != own_id
    assert "SafeDown" in read_posts(company, "COPS") and "SafeDown" not in read_posts(company, "CDEV")


@pytest.mark.parametrize(
    ("name", "labels", "is_shown"),
    [
        ("LedgerDown", {}, False),
        ("NodeDown", {"node": "n1"}, True),
        ("DevLedgerDown", {}, True),
        ("DbLag", {"node": "n1", "service": "safe"}, False),
        ("PodDown", {"node": "n1", "pod": "safe"}, False),
        ("Slow", {"k8s_namespace_name": "shop"}, True),
        ("DevSlow", {"k8s_namespace_name": "vault"}, False),
    ],
)
def test_a_team_gets_an_alert_without_a_namespace_only_for_a_node_or_its_own_channel(
    company, name, labels, is_shown
):
    alert = build_alert(name, "", severity="info", **labels)
    incident_id = company.send_alerts(alert)
    assert company.clients["bo"].get(f"/incidents/{incident_id}").is_success == is_shown
    assert company.clients["cy"].get(f"/incidents/{incident_id}").is_success
