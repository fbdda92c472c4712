"""An Azure Monitor alert, failing pods, and a change to a managed database's firewall."""

from __future__ import annotations

import json

import pytest
from click.testing import CliRunner

from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.surfaces.cli.main import cli
from interlock.tools.analysis.diagnose.problem import parse_problems
from tests.fakes import azure
from tests.tools.analysis.diagnose.dump import NOW
from tests.tools.sources.cloud import incidents
from tests.tools.sources.cloud.conftest import call_tool, list_missing

pytestmark = pytest.mark.system

FACTS = ("Mara Ito deleted the firewall rule allow-aks of pg-orders", "shop/database.tf:9-14")


@pytest.fixture
def shipped(repo_root):
    return repo_root / "replay" / "incidents" / "firewall_closed"


def test_triage_names_the_change_who_made_it_and_the_terraform_file(shipped, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path), "NO_COLOR": "1"}
    arguments = ["triage", str(shipped / "alert.json"), "--replay", "firewall_closed", "--json"]
    brief = json.loads(CliRunner().invoke(cli, arguments, env=environment).stdout)["brief"]
    assert not list_missing(brief, "orders (shop) cannot reach", *FACTS) and "unverified" not in brief


def test_a_language_model_starts_with_the_same_facts(shipped, open_product):
    product = open_product(replay=shipped)
    for more in ({"alert": parse_alert_document(incidents.build_alert())}, {}):
        product.ask_question("why does orders fail?", **more)
        cloud_section = product.received.partition("Cloud resources:")[2].partition("\n\n")[0]
        assert not list_missing(
            cloud_section, *FACTS, "state Ready", "orders-db-failed-connections", "connections_failed of"
        )
        assert "cloud_resources" in product.offered


def test_the_timeline_marks_the_change_as_the_cause(shipped, open_product):
    lines = call_tool(open_product(replay=shipped), "recent_changes", name="orders").text.splitlines()
    assert not list_missing(lines[1], *FACTS, "(the cause, by the diagnosis)")
    assert "tags.owner changed" in lines[-1] and not any("the cause" in line for line in lines[2:])


def test_the_shipped_recording_is_what_the_provider_reads(shipped, tmp_path):
    assert (incidents.write_recording(tmp_path) / "cloud.json").read_text() == (
        shipped / "cloud.json"
    ).read_text()


def diagnose_orders(open_product, folder, cluster=None, subscription=None):
    product = open_product(replay=incidents.write_recording(folder, cluster, subscription))
    return parse_problems(call_tool(product, "diagnose", namespace="shop", name="orders").data)[0].cause


@pytest.mark.parametrize(
    ("deleted", "error"),
    [
        (300, incidents.CONNECT_ERROR),
        (5, incidents.CONNECT_ERROR),
        (20, "ERROR dial tcp api.bank.test:443: connect: connection refused"),
        (20, "ERROR KeyError: 'currency'"),
    ],
)
def test_a_change_at_another_time_or_without_a_link_is_no_cause(open_product, tmp_path, deleted, error):
    subscription = incidents.build_subscription(deleted=deleted, teams=0)
    cause = diagnose_orders(open_product, tmp_path / "replay", incidents.build_cluster(error), subscription)
    assert cause is None or cause.cloud is None


def test_an_outage_of_the_database_is_the_cause_if_nobody_changed_it(open_product, tmp_path):
    subscription = azure.ResourceManager(NOW, "token", teams=0)
    subscription.add_health(azure.DATABASE, "Unavailable", 19, "The host failed")
    cause = diagnose_orders(open_product, tmp_path / "replay", subscription=subscription)
    assert (
        cause.summary
        == "The cloud reports PostgreSQL flexible server pg-orders as Unavailable since 13:41 UTC."
    )


ROLE_ASSIGNMENT = f"{azure.DATABASE}/providers/Microsoft.Authorization/roleAssignments/reader"
ASSIGN_ROLE = "Microsoft.Authorization/roleAssignments/write"


def test_a_regional_outage_is_the_cause_and_no_person_is_blamed(open_product, tmp_path):
    subscription = azure.ResourceManager(NOW, "token", teams=0)
    subscription.add_outage("Azure Database for PostgreSQL flexible servers", "West Europe", 22)
    subscription.add_operation(ROLE_ASSIGNMENT, ASSIGN_ROLE, 60, azure.MARA)
    subscription.add_operation(azure.DATABASE, f"{azure.POSTGRES_TYPE}/write", 30, azure.MARA)
    cause = diagnose_orders(open_product, tmp_path / "replay", subscription=subscription)
    assert "pg-orders as affected by an outage" in cause.summary


def test_an_outage_of_another_service_is_mentioned_but_is_no_cause(open_product, tmp_path):
    subscription = azure.ResourceManager(NOW, "token", teams=0)
    subscription.add_outage("Azure Database for PostgreSQL", "Japan East", 20)
    subscription.add_outage("Azure Firewall", "West Europe", 20)
    subscription.add_operation(ROLE_ASSIGNMENT, ASSIGN_ROLE, 20, azure.MARA)
    product = open_product(replay=incidents.write_recording(tmp_path / "replay", None, subscription))
    evidence = call_tool(product, "diagnose", namespace="shop", name="orders")
    cause = parse_problems(evidence.data)[0].cause
    assert cause is None or cause.cloud is None
    assert "Azure Firewall in West Europe" in " ".join(evidence.limits)


@pytest.mark.parametrize(("part", "count"), [("backups", 1), ("backups", 70), ("configurations", 1)])
def test_a_nearer_harmless_write_does_not_displace_a_deleted_rule(open_product, tmp_path, part, count):
    subscription = incidents.build_subscription(teams=0)
    for number in range(count):
        subscription.add_operation(
            f"{azure.DATABASE}/{part}/n{number}", f"{azure.POSTGRES_TYPE}/{part}/write", 18.5, azure.PIPELINE
        )
    assert FACTS[0] in diagnose_orders(open_product, tmp_path / "replay", subscription=subscription).summary


def test_a_restart_is_the_cause_of_the_downtime_that_follows_it(open_product, tmp_path):
    subscription = azure.ResourceManager(NOW, "token", teams=0)
    subscription.add_operation(azure.DATABASE, f"{azure.POSTGRES_TYPE}/restart/action", 21, azure.MARA)
    subscription.add_health(azure.DATABASE, "Unavailable", 19)
    assert (
        "Mara Ito restarted"
        in diagnose_orders(open_product, tmp_path / "replay", subscription=subscription).summary
    )
