"""A program that uses the official client gets its project's cluster, its tools and whole results."""

from __future__ import annotations

import json
from contextlib import ExitStack

import anyio
import pytest
from mcp import Client
from mcp.client.stdio import stdio_client
from mcp_types import Implementation

from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.mcp.results import measure_json_bytes
from tests.compat.release import load_promises
from tests.fakes.small_cluster import SmallCluster
from tests.support.git_files import commit_files

pytestmark = pytest.mark.system
PROJECT_FILES = {
    "interlock.yaml": """
clusters: {named: {staging: {context: staging}}}
mcp: {toolsets: [all]}
knowledge: {sources: [{path: runbooks, exclude: [private.md]}]}
logs: {sources: {app: {kind: files, paths: [logs/*.log]}}}
""",
    "runbooks/public.md": "# Ledger lag\n\nDrain the queue.\n",
    "runbooks/private.md": "# Ledger lag\n\nCall the auditor.\n",
    "logs/app.log": "2026-03-02T10:00:00Z ERROR ledger is late\n",
}
LIST_PODS = ("kubernetes_list", {"kind": "pods"})
ASK_FOR_CAUSE = ("ask", {"question": "why does checkout-api fail?"})


@pytest.fixture
def child(speak, tmp_path):
    """Describe `interlock mcp` in a clone, for a user whose current context is prod."""
    kubeconfig = {"current-context": "prod", "clusters": [], "contexts": []}
    with ExitStack() as servers:
        for name in ("prod", "staging"):
            recording = SmallCluster().workload(f"{name}-web", "shop").write(tmp_path / name)
            server = servers.enter_context(create_replay_server(Replay.load(recording)))
            kubeconfig["clusters"].append({"name": name, "cluster": {"server": server.url}})
            kubeconfig["contexts"].append({"name": name, "context": {"cluster": name}})
        (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))
        parameters = speak.child(HOME=str(tmp_path / "home"), KUBECONFIG=str(tmp_path / "kubeconfig"))
        parameters.args = ["mcp"]
        parameters.cwd = tmp_path / "shop"
        commit_files(parameters.cwd, PROJECT_FILES)
        yield parameters


def call_tools(child, calls, client_name="nightly-report"):
    """Return the names of the listed tools, and the result of each call."""

    async def run_client():
        client_info = Implementation(name=client_name, version="1")
        async with Client(stdio_client(child, errlog=None), mode="legacy", client_info=client_info) as client:
            names = {tool.name for tool in (await client.list_tools()).tools}
            return names, [await client.call_tool(*call) for call in calls]

    return anyio.run(run_client)


def test_a_client_in_an_untrusted_clone_reads_its_cluster_with_all_released_tools(child):
    calls = [
        LIST_PODS,
        ("rollout_history", {"cluster": "staging", "namespace": "shop", "name": "staging-web"}),
        ("runbook_search", {"query": "ledger lag"}),
        ("log_search", {"source": "app", "since_minutes": None}),
    ]
    names, results = call_tools(child, calls)
    surface = load_promises("surface")
    released_names = {key.removeprefix("tool ") for key in surface["mcp"] if key.startswith("tool ")}
    released_names.discard("request_change")
    assert len(released_names) == 63
    assert released_names <= names
    pods, history, pages, logs = (result.structured_content["text"] for result in results)
    assert "staging-web" in pods and "staging-web" in history
    assert "Drain the queue" in pages and "auditor" not in pages
    assert "ledger is late" in logs


def test_a_call_that_needs_trust_fails_and_no_other_source_answers(child):
    settings = {
        "clusters": {"named": {"own": {"kubeconfig": "kubeconfig"}, "staging": {"context": "staging"}}},
        "knowledge": {"folders": [".."]},
        "logs": {"sources": {"app": {"kind": "files", "paths": ["../*.log"]}}},
        "terraform": {"workspaces": {"prod": {"path": "."}}},
    }
    commit_files(child.cwd, {"interlock.yaml": json.dumps(settings)})
    calls = [
        LIST_PODS,
        ("runbook_search", {"query": "ledger lag"}),
        ("log_search", {"namespace": "shop"}),
        ("terraform_plan", {}),
        ("diagnose", {"namespace": "shop"}),
        ("ask", {"question": "how many pods are in shop?"}),
        ("diagnose", {"cluster": "staging", "namespace": "shop"}),
    ]
    _, (*refusals, diagnosis) = call_tools(child, calls)
    for refusal in refusals:
        assert refusal.is_error, refusal.content[0].text
        assert "interlock config trust" in refusal.content[0].text
    assert not diagnosis.is_error


def test_a_change_cannot_hide_its_files_from_the_review_of_a_coding_agent(child):
    database = 'resource "aws_db_instance" "orders" {\n  allocated_storage = 100\n}\n'
    commit_files(child.cwd, {"interlock.yaml": "knowledge: {folders: [.]}", "infra/main.tf": database})
    (child.cwd / "infra/main.tf").write_text(database.replace("100", "10"))
    (child.cwd / "interlock.yaml").write_text("knowledge: {sources: [{path: ., exclude: ['infra/**']}]}")
    _, [review] = call_tools(child, [("iac_review", {})])
    assert "storage cannot shrink" in review.content[0].text
    assert "edits the settings of its own review" in review.content[0].text


def test_a_program_gets_the_whole_cause_chain_and_the_released_length_of_text(speak):
    _, (answer, search) = call_tools(speak.child(), [ASK_FOR_CAUSE, ("log_search", {"limit": 500})])
    assert len(answer.structured_content["verdict"]["cause_chain"]) == 16
    assert answer.structured_content["truncated"] is False
    assert 0 < search.structured_content["next"]["offset"] < 15_000 < len(search.structured_content["text"])
    for result in (answer, search):
        assert len(result.content[0].text.encode()) <= 10_000


def test_a_coding_agent_gets_both_forms_small(speak):
    _, [answer] = call_tools(speak.child(), [ASK_FOR_CAUSE], "codex-mcp-client")
    assert measure_json_bytes(answer.structured_content) <= 10_000
    assert len(answer.content[0].text.encode()) <= 10_000
