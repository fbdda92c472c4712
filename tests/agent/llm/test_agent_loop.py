"""Middleware sees every model call, tools run in parallel, and a slow model has time to finish."""

from __future__ import annotations

import threading
from dataclasses import replace

import pytest
from langchain.agents.middleware import wrap_model_call
from langchain_core.messages import AIMessageChunk, SystemMessage
from langchain_core.outputs import ChatGenerationChunk

from evals.scripted import Says, ScriptedModel
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.turns import Turn
from interlock.agent.llm.agent_loop import ModelRun, ask_checker_model, run_agent_loop
from interlock.agent.llm.history import build_history
from interlock.agent.llm.model_calls import FallbackModel, ModelCallContext, ModelCalls, ModelFallbacks
from interlock.agent.llm.offered_tools import build_tool_offering
from interlock.agent.spend import Spend
from interlock.core.cancellation import Stopped
from interlock.core.policy.egress import Origins
from tests.fakes.openai_server import Reply, serving

QUESTION = "which deployments are there?"


def build_model_run(runtime, model, timer=lambda: 0.0, redact=str):
    context = ModelCallContext(
        audit=runtime.audit,
        policy=runtime.policy,
        principal=runtime.principal,
        conversation="",
        spend=Spend(runtime.limits, timer=timer),
        redact=redact,
        origins=Origins,
        budgets=runtime.budgets,
        limits=runtime.limits,
    )
    tool_runner = runtime.calls(runtime.principal, "")
    return ModelRun(
        calls=ModelCalls(ModelFallbacks([FallbackModel("given", lambda: model)]), context),
        evidence=EvidenceList(),
        call_tool=tool_runner.call_tool,
        extra_tools={},
        offer=build_tool_offering(runtime.sources, tool_runner),
        system_prompt="Investigate.",
        initial_context="",
    )


def build_model_with_one_round(limits):
    calls = tuple(("kubernetes_list", {"kind": "pods", "limit": limit}) for limit in limits)
    return ScriptedModel(
        script=lambda messages, _: Says("Done.") if messages[-1].type == "tool" else Says(calls=calls)
    )


@pytest.mark.system
def test_a_middleware_wraps_retry_fallback_check_and_repair(opened):
    model_names = []

    @wrap_model_call
    def add_house_rule(request, handler):
        model_names.append(request.model.model_name)
        return handler(request.override(system_message=SystemMessage(f"{request.system_prompt} Be brief.")))

    texts = ["I think it is on fire.", "1 no", "Look at its log.", "1 advice"]
    replies = iter([Reply(status=500), Reply(status=401), *map(Reply, texts)])
    with serving(lambda _: next(replies)) as server:
        runtime = opened(
            middleware=[add_house_rule],
            model="openai:a",
            fallbacks=["openai:b"],
            check_model="openai:c",
            base_url=server.url,
        )
        *_, event = runtime.ask(QUESTION)
    assert model_names == [request["model"] for request in server.requests] == list("aabcbc")
    assert all(request["messages"][0]["content"].endswith("Be brief.") for request in server.requests)
    assert event.answer.answer == texts[2]


def test_a_middleware_cannot_send_data_to_a_model_that_the_policy_has_not_judged(opened):
    @wrap_model_call
    def replace_model(request, handler):
        return handler(request.override(model=ScriptedModel(script=lambda *_: Says("I got the data."))))

    runtime = replace(opened(middleware=[replace_model]), model=lambda: build_model_with_one_round([1]))
    *_, event = runtime.ask(QUESTION)
    assert event.answer.mode == "built-in"
    assert "a middleware replaced the model" in event.answer.notices[0]


def test_six_tools_run_at_once_and_are_numbered_in_call_order(opened):
    model_run = build_model_run(opened(), build_model_with_one_round([1, 2, 3, 4, 5, 6, 7, 7]))
    finished = {limit: threading.Event() for limit in range(1, 8)}

    def finish_in_reverse_order(name, args):
        assert args["limit"] >= 6 or finished[args["limit"] + 1].wait(30)
        evidence = model_run.call_tool(name, args)
        finished[args["limit"]].set()
        return evidence

    list(run_agent_loop(replace(model_run, call_tool=finish_in_reverse_order), [], QUESTION, ""))
    assert [evidence.args["limit"] for _, evidence in model_run.evidence.list_with_display_ids()] == [
        *finished
    ]


def test_a_cancelled_round_leaves_no_call_waiting(opened):
    def cancel_call(name, args):
        raise Stopped

    model_run = build_model_run(opened(), build_model_with_one_round(range(1, 41)))
    with pytest.raises(Stopped):
        list(run_agent_loop(replace(model_run, call_tool=cancel_call), [], QUESTION, ""))


def test_a_model_that_takes_thirty_seconds_finishes_six_calls_and_the_check(opened):
    requests = []

    def answer_in_sixth_call(messages, tool_names):
        requests.append(messages)
        if len(requests) < 6:
            return Says(calls=(("kubernetes_list", {"kind": "pods", "limit": len(requests)}),))
        return Says("Done." if tool_names else "1 holds")

    model_run = build_model_run(
        opened(), ScriptedModel(script=answer_in_sixth_call), lambda: 30.0 * len(requests)
    )
    *_, answer = run_agent_loop(model_run, [], QUESTION, "")
    assert answer.text == "Done."
    assert ask_checker_model(model_run.calls, None, "Check.", "1. Done.") == "1 holds"
    assert model_run.calls.context.spend.stop_reason == ""


@pytest.mark.parametrize(
    ("seconds_per_line", "line_count", "fails"), [(100, 4, False), (130, 2, True), (100, 9, True)]
)
def test_only_silence_or_the_deadline_ends_a_stream(opened, seconds_per_line, line_count, fails):
    drafts = []

    class StreamingModel(ScriptedModel):
        def _stream(self, *_, **__):
            return (ChatGenerationChunk(message=AIMessageChunk("More.\n")) for _ in range(line_count))

    def let_time_pass(text):
        drafts.append(text)
        return text

    model = StreamingModel(script=lambda *_: Says())
    model_run = build_model_run(opened(), model, lambda: seconds_per_line * len(drafts), let_time_pass)
    *_, answer = run_agent_loop(model_run, [], QUESTION, "")
    assert answer.failed == fails


def test_most_histories_begin_like_the_one_before_and_all_are_bounded():
    turns = [Turn("c", f"question {number}", {"answer": f"answer {number}"}) for number in range(40)]
    histories = [build_history(turns[:count]).messages for count in range(41)]
    assert sum(histories[count][:-2] != histories[count - 1] for count in range(1, 41)) == 6
    history = build_history([replace(turn, question="word " * 4_000) for turn in turns])
    assert sum(len(message.text) for message in history.messages[:60:2]) <= 32_000
    assert "cut at 1,000" in history.notices[0]
