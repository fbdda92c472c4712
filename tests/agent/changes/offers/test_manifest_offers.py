"""The model writes a manifest, and a press requests it."""

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.offers.action_list import describe_enabled_actions
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.changes.offers.steps import format_offer_steps
from interlock.approvals.settings import ApprovalsSettings
from tests.support.demo_runtime import ask, opened, settings_in

MANIFEST = """\
# only a comment
apiVersion: v1
kind: ConfigMap
metadata: {name: flags}
data: {cache: 'on'}
"""
STEP = {"action": "apply", "args": {"manifest": MANIFEST, "namespace": "checkout"}}
CREDENTIALS = {"prod": {"write": {"context": "prod"}}}


def ask_with_call(runtime_folder, cache, call):
    """Return the answer's offers, and the change that the press of the first one requests."""
    calls = [call]

    def reply(messages, tools):
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Press the button.")

    edits = {"kinds": {"configmaps": {"verbs": ["patch", "create"]}}}
    settings = settings_in(runtime_folder, approvals={"enabled": True, "edits": edits})
    with opened(runtime_folder, cache, settings, model=lambda: ScriptedModel(script=reply)) as runtime:
        turn = ask(runtime, "add the flags to checkout")
        if not turn.answer.offers:
            return [], None
        change, _ = request_offered_change(runtime, runtime.principal, turn.reference, 0)
    return turn.answer.offers, change


@pytest.mark.system
@pytest.mark.parametrize("call", [("offer_fix", {"steps": [STEP]}), ("request_change", STEP)])
def test_a_manifest_becomes_a_button_that_requests_its_objects(tmp_path, cache, call):
    tool, args = call
    [offer], change = ask_with_call(tmp_path, cache, (tool, {**args, "reason": "the cache is needed"}))
    assert offer.label == "Apply ConfigMap flags"
    assert "   |   cache: 'on'" in format_offer_steps(offer).splitlines()
    assert [object_diff.heading for object_diff in change.card.objects] == ["create ConfigMap checkout/flags"]
    assert change.matches_request(offer.action, offer.args)


@pytest.mark.system
def test_a_manifest_with_a_secret_gets_no_button(tmp_path, cache):
    args = {**STEP["args"], "manifest": MANIFEST.replace("ConfigMap", "Secret")}
    call = ("request_change", {"action": "apply", "args": args, "reason": "a login"})
    assert ask_with_call(tmp_path, cache, call) == ([], None)


def test_an_open_namespace_alone_enables_the_edits_and_is_named_to_those_who_may_see_it():
    assert "apply" not in describe_enabled_actions(ApprovalsSettings())
    edits = {"open": ["prod/shop", "prod/payments"]}
    settings = ApprovalsSettings.model_validate({"edits": edits, "clusters": CREDENTIALS})
    text = describe_enabled_actions(settings, lambda _, namespace: namespace == "shop")
    for action in ("apply", "patch-object", "create-object", "delete-object", "rerun-job"):
        assert action + "(" in text or action + "|" in text
    assert "prod/shop" in text
    assert "payments" not in text
