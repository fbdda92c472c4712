"""Every tool works through MCP, and its result is small, fenced and the same in both forms."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import anyio
import pytest
from mcp import Client
from mcp_types import Implementation

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.plans import PlanReview
from interlock.surfaces.mcp.result_size import _shorten_fields, shorten_text
from interlock.surfaces.mcp.results import Reply, measure_json_bytes
from interlock.surfaces.mcp.server import build_server
from interlock.surfaces.mcp.settings import McpSettings
from tests.compat.release import fixtures
from tests.fakes.small_cluster import SmallCluster
from tests.support.database.migrated import migrated
from tests.support.scripted_product import ANA, open_product, serve_http  # noqa: F401 - fixtures
from tests.surfaces.mcp.conftest import DEMO
from tests.surfaces.mcp.connected_tools import CONNECTED_TOOLS, RECORDED_CALLS, connect_services
from tests.surfaces.mcp.sample_workspace import create_workspace
from tests.tools.sources.metrics.conftest import prometheus  # noqa: F401 - a fixture

CODING_AGENT = Implementation(name="claude-code", version="1")
WORKLOAD = {"namespace": "checkout", "name": "checkout-api"}
DEPLOYMENT = {"kind": "deployment", **WORKLOAD}
ARGS: dict[str, dict[str, Any]] = {
    **dict.fromkeys(("compare", "dependencies", "kubernetes_facts", "rollout_history"), WORKLOAD),
    **dict.fromkeys(("iac_owner", "kubernetes_get", "kubernetes_related", "object_history"), DEPLOYMENT),
    "ask": {"question": "how many pods are in checkout?"},
    "triage": {"alert": {"labels": {"alertname": "Errors", "namespace": "checkout"}}, "cluster": "east"},
    "feedback": {"rating": "up"},
    "fleet_diff": {"clusters": ["east", "west"], **WORKLOAD},
    "fleet_find": {"names": ["checkout-api"]},
    "iac_draft": {"title": "Remove the page", "delete": ["ledger-lag.md"]},
    "iac_drift": DEPLOYMENT,
    "iac_grep": {"pattern": "engine"},
    "iac_read": {"paths": ["infra/main.tf"]},
    "iac_references": {"name": "orders"},
    "iac_search": {"query": "orders"},
    "kubernetes_fields": {"kinds": ["pods"]},
    "kubernetes_list": {"kind": "pods"},
    "sql_query": {"query": "SELECT count(*) FROM pods"},
    "team_knowledge": {"workload": "checkout-api"},
    "kubernetes_query": {"kind": "pods"},
    "kubernetes_search": {"words": ["checkout"]},
    "kubernetes_uses": {"kind": "configmap", **WORKLOAD},
    "log_search": {"namespace": "checkout"},
    "metrics_measure": {"question": "memory"},
    "grafana_dashboard": {"link": "https://grafana.example/d/abc"},
    "metrics_query": {"query": "up"},
    "metrics_rank": {"namespace": "checkout"},
    "pod_logs": {"namespace": "checkout", "pod": "checkout-api"},
    "runbook_read": {"path": "ledger-lag.md"},
    "runbook_search": {"query": "ledger"},
}


def assert_forms_agree(result: dict[str, Any]) -> None:
    text = result["content"][0]["text"]
    fields = result["structuredContent"]
    assert max(len(text.encode()), measure_json_bytes(fields)) <= 10_000
    fenced_text = text.split(fields[min(fields)])[1].split(fields[max(fields)])[0]
    assert fields[min(fields)].startswith("BEGIN DATA") and fields[max(fields)].startswith("END DATA")
    facts = [fields.get(name, "") for name in ("text", "answer", "cluster", "conversation", "subject")]
    assert all(fact in fenced_text for fact in [*facts, *fields.get("limits", ())])


@pytest.mark.system
def test_every_tool_answers_or_says_what_to_set_up(tmp_path: Path, cache: Path, repo_root: Path) -> None:
    user = Principal("local:tester")
    plan = (repo_root / "tests/tools/iac/terraform/plans/shop/plan.json").read_text()
    args = {**ARGS, "plan_review": {"plan": plan}}
    workspace = create_workspace(tmp_path / "shop")
    shutil.copy(DEMO / "iac/kubernetes/checkout/checkout-api.yaml", workspace)
    results: dict[str, Any] = {}

    async def call_all_tools() -> None:
        server = build_server(
            lambda: runtime,
            McpSettings(toolsets=("all",)),
            identify=lambda _: McpCaller(user),
            extra_default_tools=[PlanReview()],
        )
        async with Client(server, client_info=CODING_AGENT) as client:
            for tool in (await client.list_tools()).tools:
                result = await client.call_tool(tool.name, args.get(tool.name, {}))
                results[tool.name] = result.model_dump(by_alias=True, mode="json")
                if next_page := (result.structured_content or {}).get("next"):
                    args["more"] = next_page

    with create_replay_server(Replay.load(DEMO)) as cluster:
        settings = Settings(
            {
                "clusters": {
                    "default": "east",
                    "named": {name: {"url": cluster.url} for name in ("east", "west")},
                }
            }
        )
        with open_runtime(
            settings,
            principal=user,
            knowledge=[workspace],
            state_dir=migrated(tmp_path / "state"),
            cache_dir=cache,
            environment={},
        ) as runtime:
            anyio.run(call_all_tools)
            assert "resource_changes" not in str([record.body for record in runtime.audit.tail(5000)])
    errors = {name: result["content"][0]["text"] for name, result in results.items() if result["isError"]}
    assert errors.keys() <= CONNECTED_TOOLS
    assert [text for text in errors.values() if "`interlock " not in text] == []
    assert [text for text in errors.values() if "hint: " not in text or "failed inside" in text] == []
    assert "`interlock init --terraform`" in errors["terraform_plan"]
    assert "`interlock init`" in errors["metrics_query"]
    for name in results.keys() - errors.keys() - {"feedback"}:
        assert_forms_agree(results[name])
    for name, clusters in {"triage": "east", "log_search": "east", "fleet_health": "east, west"}.items():
        assert results[name]["structuredContent"]["cluster"] == clusters


async def assert_calls_return_facts(runtime: Any, calls: dict[str, Any]) -> None:
    server = build_server(lambda: runtime, McpSettings(toolsets=("all",)), identify=lambda _: McpCaller(ANA))
    failures = {}

    async def ignore_progress(*_: object) -> None:
        """Asking for progress makes the server send it from the tool's threads."""

    async with Client(server, client_info=CODING_AGENT) as client:
        for tool, (args, fact) in calls.items():
            result = await client.call_tool(tool, args, progress_callback=ignore_progress)
            if result.is_error or fact not in result.structured_content["text"]:
                failures[tool] = result.content[0].text
            else:
                assert_forms_agree(result.model_dump(by_alias=True, mode="json"))
    assert not failures, json.dumps(failures, indent=1)


@pytest.mark.sandbox
def test_the_tools_of_connected_services_return_their_facts(request: Any, open_product: Any) -> None:  # noqa: F811
    folder = (
        SmallCluster().workload("checkout-api", "shop").write(request.getfixturevalue("tmp_path") / "cluster")
    )
    with create_replay_server(Replay.load(folder)) as cluster:
        sections, calls = connect_services(request.getfixturevalue, cluster.url)
        anyio.run(assert_calls_return_facts, open_product(**sections).runtime, calls)


@pytest.mark.system
def test_the_tools_of_recorded_sources_return_their_facts(open_product: Any) -> None:  # noqa: F811
    product = open_product(replay=fixtures("140b97ea") / "recorded-sources")
    anyio.run(assert_calls_return_facts, product.runtime, RECORDED_CALLS)


@pytest.mark.system
def test_an_answer_above_the_users_limit_keeps_its_fields_and_more_returns_the_rest(
    serve: Any, wire: Any
) -> None:
    with serve(mcp={"max_result_bytes": 10_000}) as service, service.client() as client:
        result = wire.call(client, "ask", {"question": "why does checkout fail?"})
        fields = result["structuredContent"]
        rest = wire.call(client, "more", fields["next"])["structuredContent"]["text"]
    assert_forms_agree(result)
    assert fields["shortened"] == ["verdict"]
    verdict = json.loads(rest.rpartition("\nverdict: ")[2])
    assert verdict.keys() == fields["verdict"].keys() and verdict["timeline"]
    assert verdict["summary"].startswith(fields["verdict"]["summary"])


def test_a_patch_that_does_not_fit_is_left_out_whole() -> None:
    fields: dict[str, Any] = {"draft": {"title": "Add", "patch": "+a: 1\n" * 2_000}}
    _shorten_fields(fields, ["draft"], 10_000)
    assert fields == {"draft": {"title": "Add", "patch": ""}}


@pytest.mark.parametrize("unit", ["a", '"\\\n', "\x01", "語\n"])
@pytest.mark.parametrize("keeps_end", [False, True])
def test_text_that_grows_in_json_still_fits(unit: str, keeps_end: bool) -> None:
    reply = shorten_text(Reply(unit * 20_000, {}), 10_000, keeps_end=keeps_end)
    assert 9_000 < reply.measure_bytes() <= 10_000
