"""The Azure provider in a subscription with forty other teams."""

from __future__ import annotations

import pytest
import yaml
from click.testing import CliRunner

from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.core.errors import NotFound
from interlock.core.http.service_reader import ServiceRefused
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.cli.commands.replay import replay as replay_command
from interlock.tools.sources.cloud.kinds.azure.client import ResourceManagerClient
from interlock.tools.sources.cloud.settings import CloudSettings
from tests.fakes import azure
from tests.support.scripted_product import BO, SECRET
from tests.tools.sources.cloud.conftest import call_tool, list_missing
from tests.tools.sources.cloud.incidents import DELETE_RULE, FIREWALL_RULE, build_cluster, write_code

pytestmark = pytest.mark.system

WRITE_SERVER = f"{azure.POSTGRES_TYPE}/write"


@pytest.fixture
def read_cloud(open_product, account):
    product = open_product(cloud={"sources": {"prod": account}})
    return lambda **args: call_tool(product, "cloud_resources", **args)


def test_a_host_name_leads_to_state_changes_health_alerts_and_metrics(subscription, read_cloud):
    subscription.throttle_every = 3
    subscription.add_operation(FIREWALL_RULE, DELETE_RULE, 20, azure.MARA)
    subscription.add_operation(f"{FIREWALL_RULE}2", DELETE_RULE.replace("delete", "write"), 30, azure.PIPELINE, body={"startIpAddress": "198.51.100.9", "password": azure.PLANTED_SECRET})  # fmt: skip
    changes = {"sku.name": ("Standard_D4ds_v5", "Standard_B1ms"), "properties.administratorLoginPassword": ("a", azure.PLANTED_SECRET)}  # fmt: skip
    subscription.add_operation(azure.DATABASE, WRITE_SERVER, 40, azure.MARA, changes=changes)
    subscription.add_operation(
        azure.DATABASE, f"{azure.POSTGRES_TYPE}/stop/action", 50, azure.MARA, error="ServerBusy"
    )
    subscription.add_operation(azure.DATABASE, "Microsoft.Authorization/policies/audit/action", 55, azure.PIPELINE, category="Policy")  # fmt: skip
    subscription.add_operation(azure.DATABASE, WRITE_SERVER, 200, {"caller": "too.early@example.org"})
    subscription.add_operation(
        f"{azure.DATABASE}-replica", WRITE_SERVER, 10, {"caller": "other.server@example.org"}
    )
    subscription.add_health(azure.DATABASE, "Unavailable", 39, "The server restarts")
    subscription.add_health(azure.DATABASE, "Available", 35)
    subscription.add_alert(azure.DATABASE, "storage-full", 3_000)
    subscription.add_alert(azure.DATABASE, "long-over", 3_000, "Resolved")
    subscription.add_outage("Azure Database for PostgreSQL", "West Europe", 90)
    subscription.add_outage("Storage", "Japan East", 90)

    evidence = read_cloud(name=f"{azure.DATABASE_HOST},api.example.com")

    assert not list_missing(
        evidence.text,
        "prod (Azure), from ",
        "PostgreSQL flexible server pg-orders (group rg-shop, westeurope), state Ready",
        "Mara Ito deleted the firewall rule allow-aks of pg-orders",
        "the application 9a8b7c6d-1111-4222-8333-444455556666 changed the firewall rule allow-aks2",
        "startIpAddress set to 198.51.100.9",
        "with Azure Portal; sku.name changed from Standard_D4ds_v5 to Standard_B1ms",
        "failed: ServerBusy",
        "health of pg-orders is Unavailable until ",
        "Azure Database for PostgreSQL in West Europe",
        "alert storage-full (Sev1) on pg-orders is firing",
        "metric connections_failed of pg-orders (Count, total of each step): first 0, lowest 0, median 0, highest 40",
        "last 40 at",
    ), evidence.text
    unwanted = ("team", "too.early", "other.server", "audit", "long-over", "Japan", azure.PLANTED_SECRET, "mara.ito", "203.0.113.7")  # fmt: skip
    assert [word for word in unwanted if word in f"{evidence.text} {evidence.data}"] == []
    assert evidence.limits == ()
    assert not any(b"example.com" in request.body for request in subscription.requests)


def test_a_busy_group_is_read_by_provider_or_the_unread_period_is_named(subscription, read_cloud):
    subscription.add_operation(FIREWALL_RULE, DELETE_RULE, 150, azure.MARA)
    storage = azure.build_resource_id("rg-shop", "Microsoft.Storage/storageAccounts", "images")
    for number in range(1_100):
        subscription.add_operation(storage, "Microsoft.Storage/storageAccounts/listKeys/action", 1 + number / 20, azure.PIPELINE)  # fmt: skip

    by_name, by_group = (
        read_cloud(name="pg-orders", what=["changes"]),
        read_cloud(group="rg-shop", what=["changes"]),
    )

    assert "Mara Ito deleted" in by_name.text and by_name.limits == ()
    assert "the Activity Log of rg-shop before " in by_group.limits[0]
    assert "changes in this period: 0" not in by_group.text


def test_a_refused_part_has_azures_own_error_and_is_not_empty(subscription, read_cloud):
    subscription.refusals["AlertsManagement"] = azure.refuse(
        403, "AuthorizationFailed", "The client may not read alerts"
    )
    evidence = read_cloud(name=azure.DATABASE, metrics="nonsense")
    assert not list_missing(" ".join(evidence.limits), "AuthorizationFailed: The client may not read alerts", "Valid metrics: cpu_percent")  # fmt: skip
    assert "changes in this period: 0" in evidence.text and "alerts in this period" not in evidence.text


def test_a_whole_subscription_says_what_it_leaves_out(read_cloud):
    limits = " ".join(read_cloud(what=["alarms"]).limits)
    assert not list_missing(
        limits, "more than the 1000 resources that were read", "960 more resources are not listed"
    )


@pytest.mark.parametrize(
    "text", ['x") or name != ("', "x' or resourceGroupName eq 'rg-team1", "a\n| union resources"]
)
def test_a_name_or_group_never_changes_a_query(subscription, read_cloud, text):
    for name in (text, f"{azure.ROOT}/resourceGroups/{text}", f"{text}.postgres.database.azure.com"):
        assert read_cloud(name=name).text == "no resource of prod has such a name or address"
    with pytest.raises(NotFound):
        read_cloud(group=text)
    assert {request.method for request in subscription.requests} == {"POST"}


def test_an_entry_shows_only_its_groups_to_its_readers(open_product, account):
    sources = {"shop": {**account, "resource_groups": ["RG-Shop"]}, "all": {**account, "readers": ["sre"]}}
    product = open_product(cloud={"sources": sources})
    overview = call_tool(product, "cloud_resources", BO).text
    assert "pg-orders" in overview and "team" not in overview
    assert "pg-team1" not in call_tool(product, "cloud_resources", BO, name="pg-team1").text
    for group in ("rg-team1", "rg-absent"):
        with pytest.raises(NotFound, match="no resource group that you may read"):
            call_tool(product, "cloud_resources", BO, group=group)
    assert "pg-team1" in call_tool(product, "cloud_resources", group="rg-team1").text
    assert "changes in this period: 0" in call_tool(product, "cloud_resources", group="rg-empty").text


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("POST", f"{azure.DATABASE}/listKeys"),
        ("GET", azure.DATABASE),
        ("DELETE", FIREWALL_RULE),
        ("GET", "/subscriptions/another/providers/Microsoft.AlertsManagement/alerts"),
        ("GET", f"{azure.ROOT}/../another/providers/Microsoft.AlertsManagement/alerts"),
    ],
)
def test_only_the_listed_reads_are_sent(method, path):
    settings = CloudSettings(kind="azure", subscription=azure.SUBSCRIPTION, url="http://127.0.0.1:9", secret_variable="TOKEN")  # fmt: skip
    with pytest.raises(ServiceRefused, match="it was not sent"):
        ResourceManagerClient("prod", settings, {"TOKEN": SECRET}).reader.fetch_body(method, path)


def test_the_triage_of_a_resource_names_its_last_change(subscription, open_product, account):
    subscription.add_operation(FIREWALL_RULE, DELETE_RULE, 20, azure.MARA)
    product = open_product(cloud={"sources": {"prod": account}}, has_model=False)
    alert = parse_alert_document({"labels": {"alertname": "DatabaseCpu", "cloud_resource": azure.DATABASE}})
    answer = product.ask_question("", alert=alert).answer
    assert "Mara Ito deleted the firewall rule allow-aks of pg-orders" in answer.brief
    assert all(claim.verified for claim in answer.claims)


def test_the_map_has_the_database_and_the_node_pool_with_their_code_and_a_recording_keeps_them(subscription, open_product, account, tmp_path):  # fmt: skip
    subscription.add_operation(FIREWALL_RULE, DELETE_RULE, 20, azure.MARA)
    subscription.add_operation(f"{azure.AKS}/agentPools/general", f"{azure.AKS_TYPE}/agentPools/write", 9, azure.MARA, body={"count": 1})  # fmt: skip
    sections = {"cloud": {"sources": {"prod": account}}}
    knowledge = {"sources": [{"path": str(write_code(tmp_path / "code"))}], "use_shipped_runbooks": False}
    (tmp_path / "settings.yaml").write_text(yaml.safe_dump(sections))
    with create_replay_server(Replay.load(build_cluster().write(tmp_path / "cluster"))) as cluster:
        product = open_product(
            clusters={"named": {"dev": {"url": cluster.url}}}, knowledge=knowledge, **sections
        )
        live = call_tool(product, "dependencies", namespace="shop", name="orders")
        options = ["--cluster-url", cluster.url, "--config", str(tmp_path / "settings.yaml")]
        environment = {
            "TOKEN": SECRET,
            "XDG_STATE_HOME": str(tmp_path / "recorder"),
            "KUBECONFIG": "/dev/null",
        }
        outcome = CliRunner().invoke(replay_command, ["record", str(tmp_path / "recording"), *options], env=environment, catch_exceptions=False)  # fmt: skip
    assert outcome.exit_code == 0, outcome.output
    replayed = call_tool(
        open_product(replay=tmp_path / "recording"), "dependencies", namespace="shop", name="orders"
    )

    facts = (
        f"{azure.DATABASE_HOST} (served by CloudResource pg-orders) is used by shop/orders",
        "CloudResource aks-prod/general is used by shop/orders",
        "Mara Ito deleted the firewall rule allow-aks",
        "Mara Ito changed aks-prod/general",
        "count set to 1",
    )
    assert not list_missing(
        live.text, *facts, "defined in shop/database.tf:1-7", "defined in platform/aks.tf:10-14"
    ), live.text
    assert not list_missing(replayed.text, *facts)
    assert {edge["kind"] for edge in live.data["edges"]} == {"calls", "served_by", "runs_on"}
    assert "team" not in (tmp_path / "recording" / "cloud.json").read_text()
