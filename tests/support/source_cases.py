"""A stand-in of each kind of source, with its settings and one call."""

from __future__ import annotations

import json
import time
from dataclasses import dataclass
from datetime import UTC, datetime

import yaml

from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.tools.sources.mcp.acceptance import accept_reviewed_tools, compare_tools_with_accepted
from interlock.tools.sources.mcp.servers import McpServers
from interlock.tools.sources.mcp.settings import McpServersSettings
from tests.agent.setup.sources.services import build_flags, build_prometheus, build_tickets
from tests.fakes import azure, platforms
from tests.fakes.grafana import Grafana
from tests.fakes.http_service import Reply
from tests.fakes.loki_server import Loki
from tests.fakes.small_cluster import SmallCluster
from tests.support.scripted_product import ANA, BO, SECRET, forbid_reading

ACCESS = {"readers": ["sre"], "secret_variable": "TOKEN"}


@dataclass
class Case:
    """A source that Ana and Cy may read and Bo may not, a call, and a word of its result."""

    sections: dict
    call: tuple
    word: str
    label: str
    doctor: str = ""
    rules: tuple = ()
    has_secret: bool = True
    egress_key: str = "source"


def build_clusters(fixture):
    folder = SmallCluster().workload("ledger", "vault").write(fixture("tmp_path") / "cluster")
    server = create_replay_server(Replay.load(folder))
    url = server.__enter__().url
    fixture("request").addfinalizer(lambda: server.__exit__(None, None, None))
    rule = forbid_reading(BO, 'resource == Interlock::Cluster::"prod"')
    sections = {"clusters": {"named": {"dev": {"url": url}, "prod": {"url": url}}, "default": "dev"}}
    call = ("kubernetes_list", {"kind": "pods", "namespace": "vault", "cluster": "prod"})
    return Case(sections, call, "ledger", "prod", "cluster", (rule,), has_secret=False, egress_key="cluster")


def build_logs(fixture):
    loki = Loki()
    loki.push(time.time_ns() - 10**9, "ledger is slow", namespace="vault")
    store = {"kind": "loki", "url": fixture("serve_http")(loki), **ACCESS}
    return Case({"logs": {"sources": {"loki": store}}}, ("log_search", {}), "ledger", "logs:loki", "logs")


def build_metrics(fixture):
    store = {"url": fixture("serve_http")(build_prometheus()), **ACCESS}
    return Case(
        {"metrics": {"sources": {"prom": store}}},
        ("monitors_list", {}),
        "LedgerDown",
        "metrics:prom",
        "metrics",
    )


def build_grafana(fixture):
    dashboard = {"title": "ledger", "panels": [{"targets": [{"expr": "up"}]}]}
    url = fixture("serve_http")(Grafana({"abc": dashboard}, token=SECRET))
    sections = {"grafana": {"sources": {"main": {"url": url, **ACCESS}}}}
    return Case(
        sections, ("grafana_dashboard", {"link": f"{url}/d/abc"}), "ledger", "grafana:main", "grafana"
    )


def build_platforms(fixture):
    platform = {"kind": "airflow", "url": fixture("serve_http")(platforms.airflow(1)), **ACCESS}
    return Case(
        {"platforms": {"sources": {"ml": platform}}},
        ("platform_runs", {}),
        "nightly_training",
        "platform:ml",
        "platforms",
    )


def build_knowledge(fixture):
    (folder := fixture("tmp_path") / "pages").mkdir()
    (folder / "ledger.md").write_text("# Ledger\n\nDrain the outbox first.\n")
    section = {"sources": [{"path": str(folder), "readers": ["sre"]}], "use_shipped_runbooks": False}
    return Case(
        {"knowledge": section},
        ("runbook_read", {"path": "ledger.md"}),
        "outbox",
        str(folder),
        "knowledge",
        has_secret=False,
    )


def build_terraform(fixture):
    change = {
        "address": "null_resource.ledger",
        "mode": "managed",
        "type": "null_resource",
        "name": "ledger",
        "change": {"actions": ["delete"], "before": {}, "after": None},
    }
    plan = fixture("tmp_path") / "plan.json"
    plan.write_text(
        json.dumps(
            {
                "format_version": "1.2",
                "terraform_version": "1.9.0",
                "planned_values": {},
                "resource_changes": [change],
            }
        )
    )
    rule = forbid_reading(BO, 'resource == Interlock::Workspace::"pay"')
    sections = {"terraform": {"workspaces": {"pay": {"plan": str(plan)}}}}
    return Case(
        sections, ("terraform_review", {}), "ledger", "terraform:pay", rules=(rule,), has_secret=False
    )


def build_mcp_servers(fixture):
    server = {
        "url": fixture("rack").url,
        "tools": ["disk_usage"],
        "readers": ["sre"],
        "headers": {"X-Key": SECRET},
    }
    sections = {"mcp_servers": {"servers": {"rack": server}}}
    runtime = fixture("open_product")(**sections).runtime
    servers = McpServers(runtime.settings.get_section(McpServersSettings), runtime.store, runtime.redactor)
    new = [
        tool for tool in compare_tools_with_accepted(servers, runtime.store, "rack") if tool.state == "new"
    ]
    accept_reviewed_tools(servers, runtime.store, runtime.audit, "rack", new, principal=ANA.id)
    return Case(sections, ("mcp_rack_disk_usage", {"host": "a"}), "sda", "mcp:rack", "mcp servers")


def build_example_package(fixture):
    fixture("example_package")
    entry = {"kind": "tickets", "project": "ops", "url": fixture("serve_http")(build_tickets()), **ACCESS}
    return Case(
        {"connectors": {"sources": {"desk": entry}}},
        ("tickets_search", {}),
        "ledger",
        "connector:desk",
        "connectors",
    )


def build_example_yaml(fixture):
    sections = yaml.safe_load((fixture("repo_root") / "examples" / "flags.yaml").read_text())
    sections["connectors"]["sources"]["flags"]["url"] = fixture("serve_http")(build_flags())
    return Case(sections, ("flags_list", {"project": "shop"}), "new-cart", "connector:flags", "connectors")


def build_spans(fixture):
    span = {"traceID": "a1", "spanID": "1", "processID": "p", "startTime": int(time.time() - 60) * 10**6}
    trace = {"spans": [span], "processes": {"p": {"serviceName": "ledger"}}}
    url = fixture("serve_http")(
        lambda request: Reply.of({"data": ["ledger"] if "services" in request.path else [trace]})
    )
    sections = {"traces": {"sources": {"jaeger": {"kind": "jaeger", "url": url, **ACCESS}}}}
    return Case(sections, ("trace_digest", {}), "ledger", "traces:jaeger", "traces")


def build_traces(fixture):
    url = fixture("serve_http")(
        lambda request: Reply.of({"data": ["ledger"] if "services" in request.path else []})
    )
    sections = {"traces": {"sources": {"jaeger": {"kind": "jaeger", "url": url, **ACCESS}}}}
    return Case(sections, ("trace_digest", {"service": "other"}), "ledger", "traces:jaeger", "traces")


def build_databases(fixture):
    entry = {
        "kind": "postgres",
        "host": "127.0.0.1",
        "port": fixture("postgres").port,
        "user": "interlock",
        **ACCESS,
    }
    sections = {"databases": {"sources": {"orders": entry}}}
    return Case(sections, ("database_status", {}), "max_connections", "database:orders", "databases")


def build_registries(fixture):
    labels = {"org.opencontainers.image.revision": "ledger"}
    document = {"schemaVersion": 2, "config": {"digest": "sha256:" + "a" * 64, "Labels": labels}}
    url = fixture("serve_http")(lambda _: Reply.of(document))
    sections = {"registries": {"sources": {"main": {"url": url, **ACCESS}}}}
    call = ("image_status", {"image": f"{url.removeprefix('http://')}/api:1"})
    return Case(sections, call, "ledger", "registry:main", "registries")


def build_queues(fixture):
    url = fixture("serve_http")(lambda _: Reply.of({"items": [{"name": "ledger"}]}))
    sections = {"queues": {"sources": {"broker": {"kind": "rabbitmq", "url": url, **ACCESS}}}}
    return Case(sections, ("queue_status", {}), "ledger", "queue:broker", "queues")


def build_cloud(fixture):
    subscription = azure.ResourceManager(datetime.now(UTC), SECRET, teams=0)
    entry = {
        "kind": "azure",
        "subscription": azure.SUBSCRIPTION,
        "url": fixture("serve_http")(subscription),
        **ACCESS,
    }
    return Case(
        {"cloud": {"sources": {"prod": entry}}}, ("cloud_resources", {}), "pg-orders", "cloud:prod", "cloud"
    )
