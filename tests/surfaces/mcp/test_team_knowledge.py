"""A coding agent learns what the team knows, and nothing that its user may not see."""

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import extract_alerts
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.changing import ANA, BO, DEE
from tests.support.incidents import SENDER
from tests.support.team_records import build_raise, forbid_reads, forbid_tools, mask_ids_and_times, open_team

pytestmark = pytest.mark.system
INSTRUCTIONS = {
    "shop": {"text": "Deploy shop only before noon.", "namespaces": ["shop"]},
    "vault": {"text": "Ask the auditor first.", "namespaces": ["vault"]},
}


def read_knowledge(team, **arguments):
    return team.call_tool(ANA, "team_knowledge", **arguments)


@pytest.fixture(scope="module")
def busy_team(tmp_path_factory):
    with open_team(tmp_path_factory.mktemp("team"), team={"instructions": INSTRUCTIONS}) as team:
        team.raise_memory("shop")
        team.raise_memory("shop", "cart", title="CartDown")
        team.save_note("never restart prices in shop")
        team.send_alert("shop", "prices", "SlowQuotes")
        team.request_change("set-resources", {**build_raise("shop", "prices"), "limits": {"memory": "256Mi"}})
        yield team


def test_one_read_has_every_part_with_its_author_and_age(busy_team):
    text = read_knowledge(busy_team, workload="prices", namespace="shop")
    for expected in (
        "the database of the service at https://interlock.example",
        "Deploy shop only before noon.",
        "by person:cy on 20",
        "never restart prices in shop",
        "OPEN NOW: inc_",
        "finding, by Interlock's triage",
        'limits: {"memory": "192Mi"}',
        "is PROPOSED",
        'limits: {"memory": "256Mi"}',
        "requested by person:cy at",
    ):
        assert expected in text
    assert text.index("SlowQuotes") < text.index("OutOfMemory")
    assert "CartDown" not in text and "auditor" not in text and "not read" not in text


def test_an_incident_leads_to_the_records_of_its_workload(busy_team):
    (incident,) = IncidentClient(busy_team.runtime).incidents.list(states=["firing"])
    text = read_knowledge(busy_team, incident=incident.id)
    assert incident.id in text and "OutOfMemory" in text and "never restart prices" in text


def test_a_read_joins_no_conversation(busy_team):
    read_knowledge(busy_team, workload="prices")
    assert not busy_team.runtime.continue_last()


def test_a_wrong_or_missing_name_gives_no_all_clear(busy_team):
    text = read_knowledge(busy_team, workload="pricse")
    assert text.count("This is no all-clear") == 2
    assert "this exact name" in text and "give `namespace`" in text
    assert read_knowledge(busy_team, workload="prices", cluster="tyo").startswith("error:")
    assert "either `workload` or `incident`" in read_knowledge(busy_team)


def test_each_part_needs_its_own_right(tmp_path):
    rules = forbid_tools({ANA: "team_notes", BO: "past_incidents", DEE: "list_changes"})
    with open_team(tmp_path, rules) as team:
        team.raise_memory("shop")
        team.save_note("never restart prices in shop")
        for person, part, hidden_text in (
            (ANA, "notes", "never restart"),
            (BO, "incidents", "OutOfMemory"),
            (DEE, "changes", "is SUCCEEDED"),
        ):
            text = team.call_tool(person, "team_knowledge", workload="prices", namespace="shop")
            assert f"not read: the {part}" in text and text.count("not read") == 1
            assert hidden_text not in text


def read_world(folder, hidden_count):
    rules = forbid_reads(ANA, 'context.namespace == "vault"')
    with open_team(folder, rules, team={"instructions": INSTRUCTIONS}) as team:
        team.raise_memory("shop")
        team.save_note("never restart prices in shop")
        incident_id = "inc_00000000"
        if hidden_count:
            incident_id = team.raise_memory("vault")[0].id
            team.save_note("prices in vault holds the heron key")
        for number in range(hidden_count):
            team.send_alert("vault", "prices", f"Heron{number}")
            team.send_alert("vault", "prices", f"Heron{number}", "resolved")
        texts = [read_knowledge(team, workload="prices", namespace=name) for name in ("", "shop", "vault")]
        assert "OutOfMemory" in texts[0]
        texts.append(read_knowledge(team, incident=incident_id))
        return [mask_ids_and_times(text) for text in texts]


def test_two_worlds_that_differ_in_hidden_records_read_the_same(tmp_path):
    assert read_world(tmp_path / "quiet", 0) == read_world(tmp_path / "busy", 7)


@pytest.mark.parametrize(
    ("label", "name"),
    [("pod", "mailer-6b8f7c9d5-q7w2z"), ("pod", "mailer-3-k9p2d"), ("job_name", "mailer-29348160")],
)
def test_an_alert_that_names_only_a_pod_belongs_to_its_workload(tmp_path, label, name):
    with open_team(tmp_path) as team:
        labels = {"namespace": "shop", label: name}
        (group,) = extract_alerts(webhook(alert("Restarts", labels=labels)))
        (incident_id,) = IncidentClient(team.runtime).receive_alerts(group.members, SENDER).incidents
        team.save_note("never restart mailer")
        text = read_knowledge(team, workload="mailer")
        assert f"OPEN NOW: {incident_id}" in text and f"alerts name: {name}" in text
        assert incident_id not in read_knowledge(team, workload="mail")
        if "6b8f" in name:
            assert "never restart mailer" in read_knowledge(team, incident=incident_id)


@pytest.mark.parametrize(
    ("condition", "namespace"),
    [('context.namespace == "vault"', "vault"), ('context.tool == "kubernetes_get"', "vault"), ("true", "")],
)
def test_a_forbidden_place_is_not_read(tmp_path, condition, namespace):
    with open_team(tmp_path, forbid_reads(ANA, condition)) as team:
        text = read_knowledge(team, workload="prices", namespace=namespace)
    assert "not read: the incidents" in text and "not read: the changes" in text
    assert "No kept incident" not in text


def test_an_old_note_stays_among_many_newer_ones(tmp_path):
    with open_team(tmp_path) as team:
        team.save_note("never scale prices to zero")
        for number in range(12):
            team.save_note(f"prices has a dashboard for region {number}")
        text = read_knowledge(team, workload="prices")
    assert text.count("prices has a dashboard") == 12 and "never scale prices" in text
