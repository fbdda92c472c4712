"""People learn what they may request, by the policy, and nothing that they may not see."""

from __future__ import annotations

from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.intake.model import Question
from interlock.core.identity import Principal
from tests.fakes.changing import BO, CY, DEE
from tests.support.declared_requests import open_harness
from tests.support.demo_runtime import ask, opened, settings_in

__all__ = ["open_harness"]

QUESTION = "What can I ask for?"
CY_READS_NO_RUNS = f"""@id("no-runs") forbid(principal == Interlock::Person::"{CY}", action, resource)
when {{ context has tool && context.tool == "platform_runs" }};"""
NAMESPACE_RULES = f"""
@id("dee-scales") permit(principal == Interlock::Person::"{DEE}", action == Interlock::Action::"request", resource)
when {{ context.action == "scale" && context has namespace && ["checkout", "ml-platform"].contains(context.namespace) }};
@id("dee-hidden") forbid(principal == Interlock::Person::"{DEE}", action == Interlock::Action::"read", resource)
when {{ context has namespace && context.namespace == "ml-platform" }};"""


def read_answer(runtime, person):
    *_, event = runtime.ask(Question(QUESTION, Principal(person)))
    return event.answer.answer


def add_owner_and_drafts(settings):
    settings["approvals"]["tasks"]["retry"]["owner"] = "ml"
    editable = [{"repository": "acme/gitops", "paths": ["apps"], "cluster": "toy"}]
    forge = {"kind": "gitea", "url": "http://127.0.0.1:1", "token_variable": "READER", "editable": editable}
    settings["approvals"]["forges"] = {"git": forge | {"repositories": ["acme/gitops"]}}


def test_the_list_follows_the_rights_of_the_asker_and_of_other_readers(open_harness):
    desk = open_harness(add_owner_and_drafts, extra_policy=CY_READS_NO_RUNS)
    answer = ask(desk.runtime, QUESTION).answer
    assert (
        "| request | retry | ops-tasks | dag: training; run: your value; task: your value | ml |"
        in answer.answer
    )
    assert "| draft | acme/gitops |  | paths: apps |" in answer.answer
    assert "rollout-undo" in answer.answer and "patch-object" not in answer.answer
    assert can_see_answer(desk.runtime, Principal(BO), answer)
    assert not can_see_answer(desk.runtime, Principal(CY), answer)
    assert "training" not in read_answer(desk.runtime, CY)
    assert read_answer(desk.runtime, DEE) == f"I found nothing that you may request here. You asked as {DEE}."
    assert "what can I ask for?" in ask(desk.runtime, "help").answer.answer
    assert desk.airflow.requests == []


def test_an_action_is_listed_with_the_namespaces_that_the_asker_may_change_and_see(tmp_path, cache):
    with opened(tmp_path, cache, settings_in(tmp_path, NAMESPACE_RULES)) as runtime:
        assert read_answer(runtime, DEE).endswith("In checkout: scale.")
        assert not can_see_answer(runtime, Principal(DEE), ask(runtime, QUESTION).answer)


def test_the_list_has_no_action_that_lacks_its_settings(open_harness):
    answer = read_answer(open_harness(add_owner_and_drafts).runtime, BO)
    assert "pull-request" in answer
    assert "silence" not in answer and "pull-request-page" not in answer


def test_a_model_can_call_the_list(open_harness):
    calls = [("may_request", {})]
    model_inputs = []

    def reply(messages, tools):
        model_inputs.extend(message.text for message in messages)
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Note: done.")

    desk = open_harness(model=lambda: ScriptedModel(script=reply))
    ask(desk.runtime, "how do I get things done without credentials?")
    assert "request retry; namespace: ops-tasks" in str(model_inputs)
