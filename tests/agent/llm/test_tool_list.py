"""Property: a tool that is called by name behaves as in a direct call. The list that allows this stays small."""

import json
import os
import re
from contextlib import contextmanager

import pytest
from sqlalchemy import select

from interlock.core.messaging.events import ToolFinished, ToolStarted
from interlock.core.settings.load import resolve_cache_dir
from interlock.core.store import tables
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.tools.summaries import load_tool_summaries
from tests.fakes.openai_server import Reply, ToolCall, serving
from tests.support.model_conversation import VALUES_FILE
from tests.support.offered_tools import list_callable_tools
from tests.system.two_worlds.company_views import AGENT_TOOL_CASES, mask_chance

MAX_PREFIX_BYTES = 17_000
WORKLOAD = {"kind": "Deployment", "namespace": "wisteria", "name": "acquirer"}
SCALING = {"action": "scale", "args": {**WORKLOAD, "replicas": 3}}
VALUE_BY_ARGUMENT = WORKLOAD | {
    "pod": "acquirer",
    "query": "acquirer",
    "kinds": ["deployments"],
    "names": ["acquirer"],
    "path": VALUES_FILE,
    "paths": [VALUES_FILE],
}
ARGUMENTS_BY_TOOL = {
    **{
        name: {
            key: value for key, value in VALUE_BY_ARGUMENT.items() if key in tool.schema.get("required", ())
        }
        for name, tool in load_tool_summaries().items()
    },
    **{name: cases[0] for name, cases in AGENT_TOOL_CASES.items() if name not in ("watch", "channel_read")},
    "investigate": {"subject": "acquirer in wisteria"},
    "sql_query": {"query": "SELECT count(*) FROM pods"},
    "iac_draft": {"title": "Describe limits", "add": [{"path": "runbooks/limits.md", "text": "# Limits\n"}]},
    "request_change": {**SCALING, "reason": "more load"},
    "offer_fix": {"steps": [{"action": "rollout-restart", "args": WORKLOAD}], "reason": "it hangs"},
}


def call_by_name(name, arguments):
    return ToolCall.of("call_tool", name=name, arguments=arguments)


def call_directly(name, arguments):
    return ToolCall.of(name, **arguments)


@contextmanager
def play_round(folder, calls, **model_settings):
    """Let a model make one round of calls in the demo. Yield the runtime, its events and the model's requests."""

    def choose_reply(request):
        is_first = request.get("tools") and request["messages"][-1]["role"] == "user"
        return Reply(calls=tuple(calls)) if is_first and calls else Reply("Note: done.")

    environment = {
        "INTERLOCK_STATE_DIR": str(folder),
        "INTERLOCK_CACHE_DIR": str(resolve_cache_dir(os.environ)),
        "PATH": os.environ["PATH"],
    }
    with serving(choose_reply) as model:
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url, **model_settings}}}
        agent |= {"max_tool_calls": 100, "max_tokens": 1_000_000}
        with open_demo_runtime({"agent": agent}, environment=environment) as runtime:
            yield runtime, list(runtime.ask("thanks")), model.requests


def list_results(requests):
    return [message["content"] for message in requests[1]["messages"] if message["role"] == "tool"]


def observe_all_tools(folder, build_call):
    calls = [build_call(name, arguments) for name, arguments in ARGUMENTS_BY_TOOL.items()]
    with (
        play_round(folder, calls) as (runtime, events, requests),
        runtime.store.engine.connect() as connection,
    ):
        audit_rows = connection.execute(select(tables.audit.c.kind, tables.audit.c.body)).all()
    answer = events[-1].answer.model_dump(mode="json")

    def mask(value):
        return mask_chance(json.dumps(value, default=str).replace(str(folder), ""))

    return {
        "results": [mask(text.partition("\nIts definition: ")[0]) for text in list_results(requests)],
        "events": sorted(mask(event) for event in events if isinstance(event, ToolStarted | ToolFinished)),
        "audit": sorted(
            mask([row.kind, json.loads(row.body)["body"]]) for row in audit_rows if row.kind != "model.call"
        ),
        **{field: mask(answer[field]) for field in ("evidence", "offers", "draft", "limits")},
    }


@pytest.mark.sandbox
def test_every_tool_gives_the_same_result_record_evidence_and_buttons_by_name(tmp_path):
    direct = observe_all_tools(tmp_path / "direct", call_directly)
    indirect = observe_all_tools(tmp_path / "byname", call_by_name)
    for aspect, observation in direct.items():
        assert indirect[aspect] == observation, aspect
    assert sum(result.startswith('"[E') for result in direct["results"]) > 25
    assert "scale" in direct["offers"]
    assert "limits.md" in direct["draft"]


@pytest.mark.system
def test_instructions_and_tools_are_small_with_approvals_and_name_every_tool(tmp_path):
    with play_round(tmp_path, []) as (_, _, (request, *_)):
        tools_text = json.dumps(request["tools"], separators=(",", ":"))
    with play_round(tmp_path, [], max_tools=128) as (_, _, (long_request, *_)):
        all_names = {tool["function"]["name"] for tool in long_request["tools"]}
    assert len((tools_text + request["messages"][0]["content"]).encode()) <= MAX_PREFIX_BYTES
    assert "rollout-undo(" in tools_text
    assert list_callable_tools(request) == all_names


def test_a_wrong_argument_returns_the_definition_of_a_listed_tool_only(tmp_path):
    with play_round(tmp_path, [], max_tools=128) as (_, _, (long_request, *_)):
        definitions = [tool["function"] for tool in long_request["tools"]]
    calls = [call_by_name(definition["name"], {"misspelt": 1}) for definition in definitions]
    calls += [call_by_name("metrics_query", {"misspelt": 1}), call_by_name("metrics_query", None)]
    with play_round(tmp_path, calls) as (_, _, requests):
        *results, unlisted_error, unlisted_manual = list_results(requests)
    for definition, result in zip(definitions, results, strict=True):
        assert re.match(r"error: .*misspelt", result)
        assert definition["description"] in result
        schema = json.loads(result.rpartition("Send `arguments` as: ")[2])
        assert schema["properties"] == definition["parameters"]["properties"]
    assert "PromQL" not in unlisted_error + unlisted_manual


def test_the_reviewer_of_an_answer_reads_a_failed_call_without_the_definition(opened):
    def choose_reply(request):
        if request.get("tools") and request["messages"][-1]["role"] == "user":
            return Reply(calls=(call_by_name("pod_logs", {"misspelt": 1}),))
        return Reply("The log of the shop cannot be read." if request.get("tools") else "1 holds")

    with serving(choose_reply) as model:
        list(opened(model="openai:m", base_url=model.url, repair=False).ask("thanks"))
    review_text = model.requests[-1]["messages"][-1]["content"]
    assert "The call of pod_logs gave: error" in review_text
    assert "Send `arguments`" not in review_text


def test_a_small_model_keeps_its_twelve_tools(opened):
    with serving(lambda _: Reply("Note: done.")) as model:
        list(opened(model="openai:m", models={"openai:m": {"url": model.url, "max_tools": 12}}).ask("thanks"))
    names = [tool["function"]["name"] for tool in model.requests[0]["tools"]]
    assert (len(names), names[:3]) == (12, ["investigate", "runbook_search", "runbook_read"])


def test_a_call_of_a_named_tool_that_is_written_as_text_runs(opened):
    def choose_reply(request):
        is_first = request.get("tools") and request["messages"][-1]["role"] == "user"
        return Reply(
            '{"name": "kubernetes_list", "arguments": {"kind": "deployments"}}' if is_first else "Note: done."
        )

    with serving(choose_reply) as model:
        list(opened(model="openai:m", models={"openai:m": {"url": model.url, "max_tools": 2}}).ask("thanks"))
    assert "cart-api" in list_results(model.requests)[0]
