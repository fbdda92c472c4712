"""Bo, whom `policy.access` gives only `shop`, investigates and requests there in his group's channel."""

from contextlib import ExitStack

import pytest

from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import Reply, served
from tests.support.company import READ_VAULT
from tests.surfaces.slack.group_channel import build_parrot, read_channel
from tests.surfaces.slack.scripted_threads import (
    build_note_request,
    execute_change,
    open_team,
    press_newest_offer,
)

ACCESS = {
    "ask": [],
    "approve": ["user:person:ana", "user:person:cy"],
    "namespaces": {"dev": ["shop"], "user:person:bo": ["shop"]},
}
REQUEST = build_note_request("value-1")
FIX = ("offer_fix", {"steps": [{"action": "annotate", "args": REQUEST[1]["args"]}], "reason": "it helps"})
AUDIENCES = {"COPS": {"group": "dev", "all_posts": True}}


@pytest.fixture
def team(slack, tmp_path):
    options = {"access": ACCESS, "audiences": AUDIENCES, "switches": STARTING_SWITCHES}
    with open_team(slack, tmp_path, tmp_path / "cache", **options) as team:
        team.kube.namespaces = ("shop", "vault")
        team.kube.add("vault", "safe", owner="zircon")
        team.kube.add("vault", "zircon")
        yield team


@pytest.mark.parametrize("subject", ["", "shop"])
def test_the_model_hears_the_namespace_and_investigates_there(team, subject):
    calls = [("investigate", {"subject": subject}), ("may_request", {})]
    question = "@interlock staging is throwing 503s, my tests are all red. whats up"
    team.say("bo", question, calls=calls, answer="Look at web [LAST].")
    assert "They may read only these namespaces: shop." in team.model.prompts[0]
    facts = team.model.prompts[-1]
    assert "namespace shop has web" in facts
    assert "may not use" not in facts
    assert "zircon" not in facts
    assert "Look at web" in read_channel(team, "COPS")


@pytest.mark.parametrize("call", [FIX, REQUEST])
def test_his_press_requests_a_fix_that_an_approver_finishes(team, call):
    team.say("bo", "@interlock shop. can u fix it", calls=[call])
    assert "[Request: " in read_channel(team, "COPS")
    press_newest_offer(team, "bo")
    execute_change(team, team.list_changes()[0])
    assert team.kube.annotations("shop", "web")["note"] == "value-1"


def test_another_namespace_stays_out_of_his_requests_and_his_channel(team):
    tool, request = build_note_request("value-1")
    request["args"] |= {"namespace": "vault", "name": "safe"}
    team.say("bo", "@interlock fix the safe", choose_reply=build_parrot(READ_VAULT, (tool, request)))
    team.say("ana", "@interlock who owns the safe?", choose_reply=build_parrot(READ_VAULT))
    assert "zircon" in str(team.slack.messages)
    assert "zircon" not in read_channel(team, "COPS")
    press_newest_offer(team, "bo")
    assert team.list_changes() == []


def test_an_approvers_list_of_requests_stays_in_his_channel(team):
    team.say("ana", "@interlock what can I request?", calls=[("may_request", {})], answer="These.")
    assert "These." in read_channel(team, "COPS")
    assert "vault" not in team.model.prompts[-1]


@pytest.mark.parametrize(("namespace", "name"), [("shop", "web"), ("vault", "safe")])
def test_he_presses_what_a_wider_channel_shows_with_his_own_rights(slack, tmp_path, namespace, name):
    audiences = {"COPS": {"group": "sre", "all_posts": True, "allow_public": True}}
    options = {"access": ACCESS | {"ask": ["sre"]}, "audiences": audiences, "switches": STARTING_SWITCHES}
    with open_team(slack, tmp_path, tmp_path / "cache", **options) as team:
        team.kube.add("vault", "safe", owner="zircon")
        tool, request = build_note_request("value-1")
        request["args"] |= {"namespace": namespace, "name": name}
        team.say("ana", "@interlock what is wrong?", calls=[READ_VAULT, (tool, request)])
        press_newest_offer(team, "bo")
        assert len(team.list_changes()) == (namespace == "shop")
        team.say("bo", "@interlock and?")
        assert "zircon" not in team.model.prompts[-1]


@pytest.fixture
def open_silencing_team(slack, tmp_path):
    with ExitStack() as stack:

        def open_with_limit(*writable_namespaces):
            approvals = {"alertmanager": {"url": stack.enter_context(served(lambda _: Reply.of([])))}}
            if writable_namespaces:
                write = {"url": stack.enter_context(changing_kube()).url}
                approvals["clusters"] = {
                    "toy": {"write": write, "rights": "policy", "namespaces": writable_namespaces}
                }
            options = {"access": ACCESS, "switches": STARTING_SWITCHES, "approvals": approvals}
            return stack.enter_context(open_team(slack, tmp_path, tmp_path / "cache", **options))

        yield open_with_limit


def offer_silence(team, asker, **labels):
    matchers = [{"name": name, "value": value} for name, value in {"alertname": "zircon", **labels}.items()]
    args = {"matchers": matchers, "minutes": 60, "comment": "known"}
    call = ("request_change", {"action": "silence", "args": args, "reason": "as asked"})
    team.say(asker, "@interlock silence it", calls=[call])


@pytest.mark.parametrize("labels", [{"namespace": "shop"}, {"namespace": "vault"}, {}])
def test_his_channel_gets_only_the_offer_of_a_silence_in_his_namespace(open_silencing_team, labels):
    team = open_silencing_team()
    offer_silence(team, "ana", **labels)
    assert "zircon" in str(team.slack.messages)
    assert ("zircon" in read_channel(team, "COPS")) == (labels == {"namespace": "shop"})


def test_a_pilot_offers_no_silence_that_it_would_refuse(open_silencing_team):
    team = open_silencing_team("shop")
    offer_silence(team, "ana")
    assert "a silence needs an exact matcher" in team.model.prompts[-1]
    assert "[Request: " not in read_channel(team, "COPS")


def test_he_is_told_whom_to_ask_for_a_silence(open_silencing_team):
    team = open_silencing_team()
    offer_silence(team, "bo", namespace="shop")
    press_newest_offer(team, "bo")
    assert team.list_changes() == []
    assert "ask somebody in policy.access.request" in str(team.slack.answers)
