"""A language model gets the person's words whole on every surface, and decides itself what is read."""

import json
import random
import re
from contextlib import ExitStack
from types import SimpleNamespace

import anyio
import httpx
import pytest
from click.testing import CliRunner
from mcp import Client

from interlock.agent.intake.model import Question, read_stored_question
from interlock.core.errors import UnknownName
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.cli.main import cli
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.server import build_server
from interlock.surfaces.mcp.settings import McpSettings
from tests.fakes.memory_kube import MemoryKube, ask, open_runtime_with, write_policy_bundle
from tests.fakes.openai_server import Reply, ToolCall, serving
from tests.fakes.slack_server import running_slack
from tests.fakes.small_cluster import SmallCluster, crashing
from tests.support.browser.served import serving as serving_pages
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import Served, furnished, served_at

pytestmark = pytest.mark.system
PHRASES = (
    "restart api everywhere except in prod-eu", "api works in staging but fails in prod-eu, why?",
    "why did the Databricks cluster etl-nightly fail?", "is the cluster over-provisioned?", "in prod-ue",
    "limits:\n  cpu: 2\nrequests:\n  cpu: 1", "and draft a status update", "catch me up", "Thanks!", "help",
    "warum läuft api nicht?", "staging: what differs between staging and prod-eu ?", "should I ping @UBO",
    "every morning at 8 tell me what is broken anywhere", "plot it", "what is a PodDisruptionBudget?",
)  # fmt: skip


@pytest.fixture(scope="module")
def company():
    """Two clusters, and a model that makes `company.calls` and then says `company.text`."""

    def reply(request):
        if not request.get("tools"):
            return Reply("1 holds" if company.calls else "1 advice")
        company.prompts.append(request["messages"][-1]["content"])
        company.questions = [each["content"] for each in request["messages"] if each["role"] == "user"]
        if company.calls and request["messages"][-1]["role"] == "user":
            return Reply(calls=company.calls)
        return Reply(company.text, status=company.status)

    company = SimpleNamespace()
    dumps = {
        "staging": SmallCluster().workload("api", "shop", 1),
        "prod-eu": SmallCluster().workload("api", "shop", 2, **crashing(minutes=21)),
    }
    with ExitStack() as stack:
        company.clusters = {name: stack.enter_context(MemoryKube(dump)) for name, dump in dumps.items()}
        named = {name: {"url": server.url} for name, server in company.clusters.items()}
        company.settings = {
            "clusters": {"named": named, "default": "staging", "cache": False},
            "agent": {
                "model": "openai:t",
                "base_url": stack.enter_context(serving(reply)).url,
                "repair": False,
            },
            "team": {"instructions": {"shop": {"text": "Tell the till team first.", "namespaces": ["shop"]}}},
        }
        yield company


@pytest.fixture(autouse=True)
def reset_model(company):
    vars(company).update(prompts=[], calls=(), text="Note: that is all.", status=200)


@pytest.fixture(scope="module")
def runtime(company, tmp_path_factory):
    with open_runtime_with(tmp_path_factory.mktemp("words"), company.settings) as runtime:
        yield runtime


async def ask_over_mcp(runtime, text):
    server = build_server(lambda: runtime, McpSettings(), identify=lambda _: McpCaller(runtime.principal))
    async with Client(server) as client:
        await client.call_tool("ask", {"question": text})


@pytest.fixture(scope="module")
def surfaces(company, runtime, tmp_path_factory):
    folder = tmp_path_factory.mktemp("surfaces")
    (folder / "settings.yaml").write_text(json.dumps(company.settings))
    environment = {
        "INTERLOCK_STATE_DIR": str(migrated(folder / "terminal")),
        "INTERLOCK_CONFIG": str(folder / "settings.yaml"),
    }
    with (
        running_slack() as slack,
        served_at(
            furnished(slack), folder / "slack", folder / "cache", replay=None, **company.settings
        ) as chat,
        serving_pages(folder, company.settings, replay=None) as (url, _),
        httpx.Client(base_url=url, headers={"origin": url}, timeout=120) as client,
    ):
        yield {
            "slack": lambda text: Served(slack, *chat).ask(text.replace("@UBO", "<@UBO>")),
            "terminal": lambda text: CliRunner().invoke(cli, ["ask", text], env=environment),
            "api": lambda text: client.post("/api/v1/ask", json={"question": text}),
            "page": lambda text: client.post("/ask", data={"question": text}),
            "mcp": lambda text: anyio.run(ask_over_mcp, runtime, text),
        }


@pytest.mark.parametrize("seed", range(4))
def test_the_model_gets_the_typed_text_on_every_surface(company, surfaces, seed):
    rng = random.Random(seed)
    for surface, send_text in surfaces.items():
        text = rng.choice([" ", ", ", "\n"]).join(rng.sample(PHRASES, 4))
        company.prompts.clear()
        send_text(text)
        speaker = "From person:ana:\n" if surface == "slack" else ""
        assert [prompt.partition("\n\nIt is ")[0] for prompt in company.prompts] == [speaker + text], surface


def test_in_a_thread_the_model_is_told_who_wrote_each_question(company, runtime):
    ThreadStore(runtime.store, runtime.clock).get_or_create_conversation(Thread("C1", "1.0"), "cv_speakers")
    for name in ("cy", "ben"):
        list(runtime.ask(Question("it is merged", Principal(f"local:{name}"), "cv_speakers", shared=True)))
    assert [question.partition("\n")[0] for question in company.questions] == [
        "From local:cy:",
        "From local:ben:",
    ]


@pytest.mark.parametrize("text", PHRASES)
def test_a_question_is_stored_whole_and_reads_no_cluster(company, runtime, text):
    for server in company.clusters.values():
        server.requests.clear()
    assert ask(runtime, text)["answer"] == company.text
    turn = runtime.continue_last()[-1]
    assert (turn.question, read_stored_question(turn).text) == (text, text)
    assert [server.requests for server in company.clusters.values()] == [[], []]


def test_an_investigation_finds_the_cluster_and_the_follow_up_keeps_it(company, runtime):
    company.calls = (ToolCall.of("investigate", subject="api"),)
    list(runtime.ask("why does the api fail?"))
    assert "staging (the default); prod-eu." in company.prompts[0]
    assert "from cluster prod-eu" in company.prompts[1]
    assert ["till team" in prompt for prompt in company.prompts] == [False, True]
    diagnosis_id = re.search(r"known errors only.*?\[(E\d+)", company.prompts[1], re.DOTALL)[1]
    company.text = f"api crashes [{diagnosis_id}]."
    assert ask(runtime, "why does the api fail?")["verdict"]["state"] == "active"
    company.calls = (ToolCall.of("kubernetes_list", kind="pods", namespace="shop"),)
    list(runtime.ask("and its pods?", continued=True))
    assert "in cluster prod-eu" in company.prompts[-1]
    assert "till team" in company.prompts[-1]


@pytest.mark.parametrize(
    "text", ["how do I restart api in prod-eu?", "_prod-eu_ hangs", "a PROD-EU-only bug"]
)
def test_a_command_does_not_get_the_default_cluster_if_the_question_names_another(company, runtime, text):
    company.text = "```sh\nkubectl rollout restart deploy/api -n shop\n```"
    assert "--context CHOOSE_A_CLUSTER" in ask(runtime, text)["answer"]


@pytest.mark.parametrize(
    "text", ["why does api fail?", "is api ok in prod-eu?", "what is broken anywhere?", "help"]
)
def test_the_fallback_answers_as_the_built_in_model_does_alone(company, runtime, text):
    company.status = 401
    own_answer = list(runtime.ask(Question(text, runtime.principal, model="built-in")))[-1].answer.model_dump(
        mode="json"
    )
    assert ask(runtime, text)["brief"] == own_answer["brief"]


def test_the_fallback_refuses_an_unknown_cluster(company, runtime):
    company.status = 401
    with pytest.raises(UnknownName):
        ask(runtime, "is api ok in cluster prod-ue?")


@pytest.mark.parametrize("barred_cluster", ["staging", "prod-eu"])
def test_a_question_that_names_a_barred_cluster_is_kept_from_the_model(company, tmp_path, barred_cluster):
    rule = (
        '@id("local") forbid(principal, action == Interlock::Action::"send", resource) '
        f'when {{ context.cluster == "{barred_cluster}" }};'
    )
    settings = company.settings | {"policy": write_policy_bundle(tmp_path / "policy", rule)}
    with open_runtime_with(tmp_path, settings) as runtime:
        for cluster in company.clusters:
            assert (ask(runtime, f"is api ok in {cluster}?")["mode"] == "built-in") == (
                cluster == barred_cluster
            )


def test_a_cluster_that_was_named_but_not_read_still_counts_in_the_follow_up(company, runtime):
    ask(runtime, "switch to prod-eu")
    company.text = "```sh\nkubectl delete ns shop\n```"
    *_, event = runtime.ask("and delete its namespace?", continued=True)
    assert "--context CHOOSE_A_CLUSTER" in event.answer.answer
    company.status = 401
    *_, event = runtime.ask("is it healthy?", continued=True)
    assert "In cluster prod-eu" in event.answer.brief


def test_a_healthy_cluster_gives_no_all_clear_beside_a_broken_one(company, runtime):
    company.calls = tuple(
        ToolCall.of("investigate", subject="api", cluster=name) for name in company.clusters
    )
    events = [event for event in runtime.ask("where does api fail?") if event.type == "tool_finished"]
    healthy_id, broken_id = (event.evidence for event in events if event.tool == "diagnose")
    company.text = f"api works in staging [{healthy_id}] but not in prod-eu [{broken_id}]."
    assert ask(runtime, "where does api fail?")["verdict"]["state"] == "active"


def test_a_change_needs_its_cluster_and_the_instructions_for_its_namespace(company, tmp_path):
    args = {"kind": "Deployment", "namespace": "shop", "name": "api", "replicas": 2}
    settings = company.settings | {"approvals": {"enabled": True, "solo": True}}
    with open_runtime_with(tmp_path, settings) as runtime:
        for cluster, reply in (("", "needs its `cluster`"), ("prod-eu", "Tell the till team first.")):
            company.calls = (
                ToolCall.of("request_change", action="scale", args=args, reason="asked", cluster=cluster),
            )
            assert "offers" not in ask(runtime, "scale api to 2 in prod-eu")
            assert reply in company.prompts[-1]
        company.calls = (ToolCall.of("kubernetes_list", kind="pods", namespace="shop"), *company.calls)
        assert "offers" not in ask(runtime, "scale api to 2 in prod-eu")


def test_a_kind_is_called_absent_only_after_the_cluster_was_asked_again(company, runtime):
    company.calls = (ToolCall.of("kubernetes_list", kind="certificates"),)
    requests = company.clusters["staging"].requests
    for _ in range(2):
        requests.clear()
        ask(runtime, "is cert-manager installed now?")
        assert "Not found in cluster staging" in company.prompts[-1]
        assert "/apis" in dict(requests)
