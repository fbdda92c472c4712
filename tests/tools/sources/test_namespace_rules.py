"""Traces and database sessions obey namespace rules, and `readers` knows the groups of the policy."""

from __future__ import annotations

import json
import time
from contextlib import suppress

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.evidence.provenance import CallRecord, SourceRead
from interlock.core.identity import Principal
from interlock.replay.manifest import Replay
from interlock.tools.sources.traces.otlp import format_otlp_document
from tests.fakes.http_service import Reply
from tests.fakes.small_cluster import SmallCluster
from tests.support.scripted_product import ANA, BO, PERMIT_ALL, forbid_reading
from tests.tools.sources.traces.shop_traces import SECOND, build_period, build_traces

VAULT_RULE = 'context.namespace == "vault"'


def build_database(name, service):
    sessions = [
        {"id": 1, "client": {"address": "10.0.0.2", "name": "sealer", "login": "sealer"}, "state": "active",
         "statement": "UPDATE sealed_keys", "held_locks": ["a lock on sealed_keys"]},
        {"id": 2, "client": {"address": "10.0.0.1", "login": "shop"}, "state": "active",
         "statement": "UPDATE orders", "blocked_by": [1]},
    ]  # fmt: skip
    cost = {"calls": 9, "total_seconds": 9, "rows": 1, "work": 1, "work_unit": "pages"}
    statements = [
        {**cost, "login": login, "statement": f"SELECT {login}_total"} for login in ("sealer", "shop")
    ]
    snapshot = {
        "product": "PostgreSQL",
        "max_connections": 100,
        "sessions": sessions,
        "statements": statements,
    }
    return {"name": name, "kind": "postgres", "services": [service], "snapshot": snapshot}


@pytest.fixture(
    params=[VAULT_RULE, f"{VAULT_RULE} && resource is Interlock::Cluster"], ids=["any", "cluster"]
)
def runtime(request, open_product, tmp_path):
    """The service `prices` and the client `sealer` run in `vault`, which BO may not read."""
    cluster = SmallCluster()
    for name, namespace, address in (("checkout", "shop", "10.0.0.1"), ("sealer", "vault", "10.0.0.2")):
        cluster.add("Namespace", "namespaces", namespace, "", {})
        cluster.pod(f"{name}-5c9f7d8b64-abcde", namespace, name, "5c9f7d8b64", status={"podIP": address})
    folder = cluster.write(tmp_path / "replay")
    now = Replay.load(folder).now
    end = int((now.timestamp() if now else time.time()) * SECOND)
    traces = build_traces(build_period(end, 9, tags={"k8s.namespace.name": "vault"}, error="seal is broken"))
    (folder / "traces.json").write_text(json.dumps(format_otlp_document(traces)))
    servers = [build_database("orders", "shop/db"), build_database("inner", "vault/db")]
    (folder / "databases.json").write_text(json.dumps({"servers": servers}))
    with (folder / "replay.yaml").open("a") as manifest:
        manifest.write("traces: traces.json\ndatabases: databases.json\n")
    return open_product(forbid_reading(BO, request.param), replay=folder).runtime


@pytest.mark.parametrize(
    ("tool", "args", "hidden_texts", "visible_texts"),
    [
        ("trace_digest", {"service": "typo"}, ["prices", "/quote", "seal is"], ["checkout", "any spans of"]),
        (
            "database_status",
            {},
            ["sealer", "sealed_keys", "inner"],
            ["a hidden client blocks 1 session", "shop/checkout", "UPDATE orders", "shop_total"],
        ),
    ],
)
def test_a_forbidden_namespace_is_neither_shown_nor_shared(runtime, tool, args, hidden_texts, visible_texts):
    full_evidence = runtime.calls(ANA, "").call_tool(tool, args)
    evidence = runtime.calls(BO, "").call_tool(tool, args)
    assert [text for text in hidden_texts if text not in full_evidence.text] == []
    assert [text for text in hidden_texts if text in f"{evidence.text} {evidence.data}"] == []
    assert [text for text in visible_texts if text not in evidence.text] == []
    assert not can_all_see_call_results(runtime, [BO], full_evidence.list_call_records())
    assert can_all_see_call_results(runtime, [ANA, BO], evidence.list_call_records())


def test_one_trace_is_filtered_too(runtime):
    trace_id = runtime.calls(ANA, "").call_tool("trace_digest", {}).data["calls"][0]["example_trace"]
    text = runtime.calls(BO, "").call_tool("trace_digest", {"trace_id": trace_id}).text
    assert "checkout" in text and "prices" not in text


def test_an_older_answer_without_namespaces_is_shared_only_with_who_may_read_all(runtime):
    calls = [CallRecord("trace_digest", reads=(SourceRead("traces:recording"),))]
    assert can_all_see_call_results(runtime, [ANA], calls)
    assert not can_all_see_call_results(runtime, [BO], calls)


def test_the_doctor_warns_of_a_store_without_readers(open_product, serve_http):
    store = {"kind": "jaeger", "url": serve_http(lambda _: Reply(status=404))}
    stores = {"open": store, "closed": {**store, "readers": ["sre"]}}
    runtime = open_product(forbid_reading(BO, VAULT_RULE), traces={"sources": stores}).runtime
    hints = [finding.hint for finding in runtime.doctor() if "cannot filter" in finding.detail]
    assert hints == ["set traces.sources.open.readers"]


@pytest.mark.parametrize(
    ("section", "settings", "tool", "args"),
    [
        ("traces", {"kind": "jaeger"}, "trace_digest", {}),
        ("logs", {"kind": "loki"}, "log_search", {}),
        ("metrics", {}, "metrics_query", {"query": "up"}),
        ("platforms", {"kind": "mlflow"}, "platform_runs", {}),
    ],
)
def test_a_group_of_the_policy_counts_as_reader(
    open_product, serve_http, tmp_path, section, settings, tool, args
):
    bundle = tmp_path / "bundle"
    bundle.mkdir()
    (bundle / "policy.yaml").write_text(
        "version: 1\nname: t\nsecond_signature: 'off'\ngroups: {sre: ['local:bo']}\n"
    )
    (bundle / "main.cedar").write_text(PERMIT_ALL)
    requests = []
    url = serve_http(lambda request: requests.append(request) or Reply(status=404))
    sources = {"sources": {"main": {**settings, "url": url, "readers": ["sre"]}}}
    runtime = open_product(policy={"bundle": str(bundle)}, **{section: sources}).runtime
    with pytest.raises(PolicyDenied):
        runtime.calls(Principal("local:eve"), "").call_tool(tool, {**args, "source": "main"})
    assert not requests
    with suppress(InterlockError):
        runtime.calls(BO, "").call_tool(tool, {**args, "source": "main"})
    assert requests
