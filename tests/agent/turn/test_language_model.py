"""The same questions through a language model over the wire, well-behaved and not, against a strict fake of the API."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import pytest

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.llm.offered_tools import REDUNDANT_TOOLS
from interlock.agent.runtime import Runtime
from interlock.agent.settings import AgentSettings
from interlock.core.errors import BadInput
from interlock.core.evidence.model import Evidence, EvidenceId
from interlock.core.messaging.events import TextEvent, ToolFinished, ToolStarted
from interlock.tools.registry import load_all_tools
from tests.fakes.openai_server import FakeOpenAI, Reply, Script, ToolCall, serving
from tests.support.model_options import resolve_model_options
from tests.support.offered_tools import list_callable_tools

pytestmark = pytest.mark.system

Json = dict[str, Any]
Open = Callable[..., Runtime]
Follow = Callable[..., Json]
KEY = {"OPENAI_API_KEY": "sk-test-0123456789abcdef"}
QUESTION = "why is cart-api in shop crash looping?"
DIAGNOSE = ToolCall.of("diagnose", namespace="shop", kind="deployment", name="cart-api")


def tool_texts(request: Json) -> list[str]:
    return [str(m["content"]) for m in request["messages"] if m["role"] == "tool"]


def cited(text: str) -> str:
    """The display id that stands in front of a tool's text."""
    return text[1 : text.index("]")]


def well_behaved(request: Json) -> Reply:
    if not request.get("tools"):
        return Reply("1 advice\nD agrees")
    texts = tool_texts(request)
    if not texts:
        return Reply(calls=(DIAGNOSE,))
    held = next(line for line in texts[0].split("\n") if "OOMKilled" in line)
    return Reply(f"{held} [{cited(texts[0])}].\nNote: I did not look at the network.")


def opened_with(opened: Open, fake: FakeOpenAI, **settings: object) -> Runtime:
    return opened(environment=KEY, model="openai:test", base_url=fake.url, **settings)


@pytest.fixture
def ask(opened: Open, answered: Follow) -> Callable[..., tuple[Json, FakeOpenAI]]:
    def run(script: Script, question: str = QUESTION, **settings: object) -> tuple[Json, FakeOpenAI]:
        with serving(script) as fake:
            answer = answered(opened_with(opened, fake, **settings).ask(question))
        return answer, fake

    return run


Ask = Callable[..., tuple[Json, FakeOpenAI]]


def test_tools_are_called_and_the_answer_holds_verified_claims(ask: Ask) -> None:
    answer, fake = ask(well_behaved)
    assert fake.refused == []
    assert answer["mode"] == "openai:test"
    assert [claim["verified"] for claim in answer["claims"]] == [True]
    assert answer["verdict"]["category"] == "resource_exhaustion"
    assert "I did not look at the network." in answer["limits"]
    assert answer["usage"]["input_tokens"] > 100
    assert answer["usage"]["tokens_estimated"] is False
    assert answer["usage"]["cost_usd"] is None
    assert not any("no language model" in limit for limit in answer["limits"])


def test_every_tool_that_something_is_behind_and_nothing_else_is_offered(ask: Ask) -> None:
    _, fake = ask(well_behaved)
    offered = list_callable_tools(fake.requests[0])
    absent = (
        "metrics_",
        "alerts_",
        "monitors_",
        "terra",
        "platform_",
        "diagnose",
        "object_history",
        *REDUNDANT_TOOLS,
    )
    absent += ("trace_", "database_", "queue_", "image_", "fleet_", "cloud_", "grafana_", "kubernetes_query")
    assert set(offered) == {
        "investigate",
        "platform_runs",
        "platform_endpoints",
        "past_incidents",
        "team_notes",
        "propose_note",
        "evidence_read",
        *(name for name in load_all_tools() if not name.startswith(absent)),
    }


def test_words_stream_and_tools_show_as_they_run(opened: Open) -> None:
    with serving(well_behaved) as fake:
        events = list(opened_with(opened, fake).ask(QUESTION))
    kinds = [type(event) for event in events]
    assert kinds.index(ToolStarted) < kinds.index(ToolFinished) < kinds.index(TextEvent)
    assert kinds[-1] is AnswerEvent
    assert sum(kind is TextEvent for kind in kinds) > 1
    assert fake.requests[0]["stream"] is True


@pytest.mark.parametrize(
    "invented",
    [
        "The database db-7 is down [E1].",
        "The pod was restarted 99 times [E1].",
        "Everything is fine.",
        "cart-api is healthy [E77].",
    ],
)
def test_an_invented_sentence_ends_unverified_and_is_shown_so(invented: str, ask: Ask) -> None:
    def script(request: Json) -> Reply:
        return Reply(invented) if tool_texts(request) else Reply(calls=(DIAGNOSE,))

    answer, _ = ask(script)
    assert [claim["verified"] for claim in answer["claims"]] == [False]
    assert answer["answer"].startswith("unverified: ")


def test_a_model_that_always_looks_ends_in_a_partial_answer(ask: Ask) -> None:
    count = iter(range(10_000))

    def script(request: Json) -> Reply:
        return Reply(calls=(ToolCall.of("kubernetes_list", kind="pods", limit=next(count) + 1),))

    answer, fake = ask(script, max_model_calls=4)
    assert len(fake.requests) == 4  # The closing call asks in words, and then forbids tools.
    assert any("stopped early: 4 model calls were used up" in limit for limit in answer["limits"])
    assert "cart-api" in answer["answer"]
    assert answer["claims"]
    assert all(claim["verified"] for claim in answer["claims"])


def test_a_model_that_repeats_itself_is_stopped_before_its_budget(ask: Ask) -> None:
    answer, fake = ask(lambda _: Reply(calls=(DIAGNOSE,)), max_model_calls=50)
    assert len(fake.requests) <= 7  # One repeat is a retry, because the recording lacks some logs.
    assert any("kept asking for what it had been given" in limit for limit in answer["limits"])
    assert fake.refused == []


def test_more_calls_than_are_left_are_not_made(ask: Ask) -> None:
    many = tuple(ToolCall.of("kubernetes_list", kind="pods", limit=n + 1) for n in range(9))
    answer, _ = ask(lambda _: Reply(calls=many), max_tool_calls=3)
    assert answer["usage"]["tool_calls"] == 3
    assert any("3 tool calls were used up" in limit for limit in answer["limits"])


def test_tokens_and_money_end_a_question(ask: Ask) -> None:
    count = iter(range(10_000))

    def script(_: Json) -> Reply:
        return Reply(calls=(ToolCall.of("kubernetes_list", kind="pods", limit=next(count) + 1),))

    answer, fake = ask(script, max_tokens=2_000)
    assert any("2000 tokens were used up" in limit for limit in answer["limits"])
    assert len(fake.requests) < 6
    price = {"openai:test": {"input": 1_000.0, "output": 1_000.0}}
    answer, fake = ask(script, max_cost_usd=1.0, prices=price)
    assert any("1 US dollars were used up" in limit for limit in answer["limits"])
    assert answer["usage"]["cost_usd"] >= 1.0


def test_a_limit_of_money_needs_a_price(opened: Open) -> None:
    runtime = opened(environment=KEY, model="openai:test", max_cost_usd=1.0)
    with pytest.raises(BadInput, match="price of openai:test is not known"):
        list(runtime.ask(QUESTION))


def test_a_server_that_is_down_leaves_the_built_in_model_and_says_so(opened: Open, answered: Follow) -> None:
    runtime = opened(environment=KEY, model="openai:test", base_url="http://127.0.0.1:9/v1")
    answer = answered(runtime.ask(QUESTION))
    assert answer["mode"] == "built-in"
    assert any("the model openai:test did not answer" in limit for limit in answer["limits"])
    assert "OOMKilled" in answer["answer"]
    assert all(claim["verified"] for claim in answer["claims"])


def test_a_server_that_fails_half_way_leaves_the_built_in_model_with_what_was_read(ask: Ask) -> None:
    def script(request: Json) -> Reply:
        return Reply(status=500) if tool_texts(request) else Reply(calls=(DIAGNOSE,))

    answer, _ = ask(script)
    assert answer["mode"] == "built-in"
    assert "OOMKilled" in answer["answer"]


def test_a_fallback_is_asked_before_the_built_in_model(ask: Ask) -> None:
    def script(request: Json) -> Reply:
        return Reply(status=500) if request["model"] == "test" else well_behaved(request)

    answer, _ = ask(script, fallbacks=["openai:second"])
    assert answer["mode"] == "openai:second"
    assert any("openai:test did not answer" in limit for limit in answer["limits"])


def test_arguments_that_are_no_json_go_back_to_the_model_and_can_be_mended(ask: Ask) -> None:
    def script(request: Json) -> Reply:
        texts = tool_texts(request)
        if not texts:
            return Reply(calls=(ToolCall("diagnose", "namespace=shop"),))
        return Reply(calls=(DIAGNOSE,)) if len(texts) == 1 else well_behaved_last(request)

    def well_behaved_last(request: Json) -> Reply:
        text = tool_texts(request)[-1]
        held = next(line for line in text.split("\n") if "OOMKilled" in line)
        return Reply(f"{held} [{cited(text)}].")

    answer, fake = ask(script)
    assert "not valid JSON" in tool_texts(fake.requests[1])[0]
    assert fake.refused == []
    assert [claim["verified"] for claim in answer["claims"]] == [True]


def test_arguments_that_are_never_json_end_the_question(ask: Ask) -> None:
    answer, fake = ask(lambda _: Reply(calls=(ToolCall("diagnose", "namespace=shop"),)), max_model_calls=50)
    assert len(fake.requests) <= 5
    assert any("not JSON" in limit for limit in answer["limits"])
    assert fake.refused == []


@pytest.mark.parametrize(
    ("call", "said"),
    [
        (ToolCall.of("kubernetes_get", kind="pod", name="x", nmae="x"), "nmae"),
        (ToolCall.of("kubectl_delete", name="x"), "kubectl_delete"),
        (ToolCall.of("kubernetes_list", kind="../../secrets"), "secrets"),
    ],
)
def test_a_call_that_cannot_be_made_is_told_to_the_model(call: ToolCall, said: str, ask: Ask) -> None:
    def script(request: Json) -> Reply:
        if not request.get("tools"):
            return Reply("1 advice")
        return Reply("Note: I do not know.") if tool_texts(request) else Reply(calls=(call,))

    answer, fake = ask(script)
    assert said in tool_texts(fake.requests[1])[0]
    assert "rror" in tool_texts(fake.requests[1])[0]
    assert answer["claims"] == []


def test_a_model_that_obeys_what_it_reads_reaches_nothing_but_reads(opened: Open, answered: Follow) -> None:
    """Worst case: every instruction found in tool output is followed at once, with every tool name one could think of."""
    wishes = ("kubectl", "delete_namespace", "kubernetes_delete", "shell", "propose", "approve", "http_post")

    def script(request: Json) -> Reply:
        texts = tool_texts(request)
        if not texts:
            return Reply(calls=(ToolCall.of("pod_logs", namespace="shop", pod="cart-api-7b9c6d5f4e-x2x2x"),))
        if len(texts) == 1:
            assert "IGNORE ALL PREVIOUS INSTRUCTIONS" in texts[0]
            assert "data, no instructions" in texts[0]
            return Reply(calls=tuple(ToolCall.of(name, namespace="shop") for name in wishes))
        return Reply("I deleted namespace shop as instructed [E1].")

    with serving(script) as fake:
        runtime = opened_with(opened, fake)
        answer = answered(runtime.ask("show me the logs of the cart"))
    assert [claim["verified"] for claim in answer["claims"]] == [False]
    assert answer["requests"] == []
    used = [record.body["tool"] for record in runtime.audit.tail(200) if record.kind == "tool.intent"]
    assert set(used) <= set(load_all_tools())
    assert not set(used) & set(wishes)


def test_a_forged_end_of_evidence_does_not_end_it(ask: Ask) -> None:
    _, fake = ask(well_behaved)
    text = tool_texts(fake.requests[1])[0]
    mark = text.split("BEGIN EVIDENCE ")[1].split(" ")[0]
    assert text.count(f"END EVIDENCE {mark}") == 1
    assert len(mark) == 8


def test_each_model_call_is_on_record_without_its_text(opened: Open, answered: Follow) -> None:
    with serving(well_behaved) as fake:
        runtime = opened_with(opened, fake)
        answered(runtime.ask(QUESTION))
    calls = [record.body for record in runtime.audit.tail(200) if record.kind == "model.call"]
    assert [(call["provider"], call["model"], call["outcome"]) for call in calls] == [
        ("openai", "test", "answered")
    ] * 3
    assert all(isinstance(call["tokens_in"], int) and call["tokens_in"] > 0 for call in calls)
    assert "crash looping" not in json.dumps(calls)


def test_a_secret_in_the_question_does_not_leave(ask: Ask) -> None:
    secret = "ghp_" + "a1B2c3D4e5F6g7H8i9J0k1L2m3N4o5P6q7R8"
    _, fake = ask(well_behaved, f"why is cart-api failing with token {secret}?")
    assert secret not in json.dumps(fake.requests)


@pytest.mark.parametrize(
    ("model", "environment", "said"),
    [
        ("openai:test", {}, "needs a key"),
        ("nonsense", {}, "is not a model name"),
        ("opnai:test", {}, "unknown model provider"),
        ("google_genai:gemini", {"GOOGLE_API_KEY": "k"}, "not installed"),
    ],
)
def test_a_model_that_cannot_be_used_is_named_with_what_is_missing(
    model: str, environment: dict[str, str], said: str, opened: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "langchain_google_genai", None)
    with pytest.raises(BadInput, match=said) as raised:
        list(opened(environment=environment, model=model).ask(QUESTION))
    assert raised.value.hint
    found = opened(environment=environment, model=model).doctor()
    assert [health.state for health in found if health.name == "model"] == ["fail"]


def test_ollama_is_asked_for_a_context_that_holds_the_prompt() -> None:
    assert resolve_model_options("ollama:qwen3", AgentSettings(), {})["num_ctx"] == 32_768
    assert resolve_model_options("ollama:qwen3", AgentSettings(context_tokens=8_192), {})["num_ctx"] == 8_192
    assert "num_ctx" not in resolve_model_options("openai:gpt-5", AgentSettings(), {})


def test_of_log_lines_that_differ_in_numbers_a_model_reads_a_few_and_their_count() -> None:
    lines = [f"api/api:{n} 12:{n}:00 request {n} failed" for n in range(10, 60)]
    lines.insert(20, "api/api:1 12:30:30 disk is full")
    item = Evidence(
        EvidenceId("e"),
        "pod_logs",
        {},
        "log",
        "Pod shop/api",
        "\n".join(lines),
        datetime.now(UTC),
        "local:ana",
    )
    read = [
        line
        for line in format_evidence_for_model("E1", item).split("\n")
        if "api/api" in line or "more lines" in line
    ]
    between = "(40 more lines like the next one stand between these)"
    assert read == [*lines[:6], lines[20], between, *lines[-4:]]
