"""The model hears only of the changes that the settings allow, and an answer has only its own button."""

from __future__ import annotations

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.offers.action_list import describe_enabled_actions
from interlock.agent.changes.offers.fix_tool import build_fix_args_model
from interlock.agent.intake.model import Question
from interlock.agent.llm.prompts import build_system_prompt
from interlock.approvals.clusters.edits.manifests import build_starting_section
from interlock.approvals.settings import ApprovalsSettings
from tests.support.demo_runtime import ask, opened, settings_in
from tests.support.measured_fixes import Shop

FORGE = {
    "kind": "gitea",
    "url": "https://forge.invalid",
    "repositories": ["acme/gitops"],
    "token_variable": "FORGE_TOKEN",
}

RESTART = {
    "action": "rollout-restart",
    "args": {"kind": "Deployment", "namespace": "checkout", "name": "ledger-api"},
}


@pytest.mark.parametrize("allows_steps", [False, True])
def test_several_steps_are_named_only_where_they_are_allowed(allows_steps):
    prompt = build_system_prompt(can_request_changes=True, allows_steps=allows_steps)
    schema = build_fix_args_model(allows_steps=allows_steps, has_forge=False).model_json_schema()
    assert ("every step" in prompt) is allows_steps
    assert (schema["properties"]["steps"]["maxItems"] > 1) is allows_steps
    assert "draft" not in schema["properties"]["steps"]["description"]


def test_pull_requests_are_not_listed_without_a_forge():
    assert "pull-request" not in describe_enabled_actions(ApprovalsSettings())


@pytest.mark.system
def test_a_later_answer_does_not_repeat_the_button_of_an_earlier_one(tmp_path, cache):
    calls = [("offer_fix", {"steps": [RESTART], "reason": "it hangs"})]

    def reply(messages, tools):
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Press the button.")

    with opened(tmp_path, cache, settings_in(tmp_path), model=lambda: ScriptedModel(script=reply)) as runtime:
        first_turn = ask(runtime, "how do I restart ledger-api?")
        list(runtime.ask(Question("thanks, who owns it?", runtime.principal, first_turn.conversation)))
        second_turn = runtime.continue_last()[-1]
    assert first_turn.answer_json["offers"][0]["label"] == "Restart ledger-api"
    assert second_turn.number != first_turn.number
    assert "offers" not in second_turn.answer_json


def test_the_model_is_told_the_values_that_an_argument_allows():
    assert "kind*=Deployment|StatefulSet," in describe_enabled_actions(ApprovalsSettings())


@pytest.mark.system
def test_a_pull_request_is_offered_only_if_it_replaces_values(tmp_path, cache, in_git):
    shop = Shop()
    workload = {"kind": "Deployment", "namespace": "ml-platform", "name": "feature-store"}
    settings = settings_in(tmp_path, approvals={"enabled": True, "forges": {"git": FORGE}})

    def offer_limits(limits):
        step = {
            "action": "set-resources",
            "args": {**workload, "container": "feature-store", "limits": limits},
        }
        return shop.offer_fix(steps=[step], symptom=None).answer_json

    with opened(tmp_path, cache, settings, in_git, lambda: ScriptedModel(script=shop.reply)) as shop.runtime:
        assert "offers" not in offer_limits({"memory": None})
        assert "limits.memory would have to be added to or removed from" in shop.tool_results[-1]
        assert "iac_draft" in shop.tool_results[-1]
        assert offer_limits({"memory": "1Gi"})["offers"][0]["action"] == "pull-request"
        assert "The fix passed" in shop.tool_results[-1]
        assert "number of approvals is not known" in shop.tool_results[-1]


@pytest.mark.system
@pytest.mark.parametrize("prefixes", [[], ["registry.example.com/"]])
def test_a_command_for_a_new_image_gets_a_button_only_if_a_prefix_allows_it(tmp_path, cache, prefixes):
    command = (
        "kubectl -n ml-platform set image deployment/feature-store feature-store=registry.example.com/store:9"
    )
    arguments = {"kind": "deployment", "namespace": "ml-platform", "name": "feature-store"}
    calls = [("kubernetes_get", arguments)]

    def reply(messages, tools):
        return Says(calls=(calls.pop(),)) if tools and calls else Says(f"Run this.\n\n```sh\n{command}\n```")

    edits = {**build_starting_section(), "image_prefixes": prefixes}
    settings = settings_in(tmp_path, approvals={"enabled": True, "edits": edits})
    with opened(tmp_path, cache, settings, model=lambda: ScriptedModel(script=reply)) as runtime:
        turn = ask(runtime, "how do I ship staging's image of feature-store?")
    assert [offer.action for offer in turn.answer.offers] == ["patch-object"] * len(prefixes)
    assert ("approvals.edits.image_prefixes" in str(turn.answer_json)) is not bool(prefixes)


def test_actions_with_the_same_arguments_share_a_line():
    assert "- cordon|uncordon(name*)" in describe_enabled_actions(ApprovalsSettings()).split("\n")
