"""Asking for a change, and what asking alone can do: nothing."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.approvals.client.change_client import MAX_OPEN_CHANGES, ChangeClient
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.core.errors import BadInput, NotFound, PolicyDenied, UnknownName
from interlock.core.identity import Principal
from interlock.core.messaging.outbox import Outbox
from tests.support.gate.world import HEADER, RULES, World

# A test that depends on the database has a marker of its own, which keeps both.
pytestmark = pytest.mark.matrix("store_kind", always={"store_kind": "sqlite"})

ARGS = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web", "replicas": 2}


def test_an_action_that_does_not_exist_is_named_with_what_is_near(world: World) -> None:
    with pytest.raises(UnknownName, match="scael"):
        world.change_client.request_change(world.who("ana"), "scael", ARGS, reason="x")


def test_an_unknown_argument_is_refused(world: World) -> None:
    with pytest.raises(BadInput, match="command"):
        world.change_client.request_change(world.who("ana"), "scale", {**ARGS, "command": "rm"}, reason="x")


def test_a_change_needs_a_reason(world: World) -> None:
    with pytest.raises(BadInput, match="reason"):
        world.change_client.request_change(world.who("ana"), "scale", ARGS, reason="  ")


def test_nobody_and_strangers_ask_for_nothing(world: World) -> None:
    with pytest.raises(PolicyDenied, match="nobody asks"):
        world.change_client.request_change(Principal(""), "scale", ARGS, reason="x")
    with pytest.raises(PolicyDenied, match="may not request"):
        world.change_client.request_change(world.who("eve"), "scale", ARGS, reason="x")
    assert world.change_client.list_visible_changes(world.who("ana")) == []


def test_who_has_too_much_open_waits(world: World) -> None:
    for number in range(MAX_OPEN_CHANGES):
        world.scale("ana", replicas=number + 10)
    with pytest.raises(PolicyDenied, match="open"):
        world.scale("ana")
    assert world.scale("ben").state == "PROPOSED"


def test_what_is_read_is_what_the_reader_may_see(world: World) -> None:
    change = world.scale("ana")
    assert [each.id for each in world.change_client.list_visible_changes(world.who("ben"))] == [change.id]
    assert world.change_client.list_visible_changes(world.who("eve")) == []
    with pytest.raises(PolicyDenied):
        world.change_client.get(world.who("eve"), change.id)
    with pytest.raises(PolicyDenied):
        world.change_client.get_change_history(world.who("eve"), change.id)
    with pytest.raises(NotFound):
        world.change_client.get(world.who("ana"), "chg-none")


@pytest.mark.parametrize("action", ["keep-change", "end-change"])
def test_a_refusal_does_not_name_the_namespace_of_a_hidden_change(world: World, action: str) -> None:
    change = world.scale("ana")
    with pytest.raises(PolicyDenied) as refusal:
        world.change_client.request_change(world.who("eve"), action, {"change": change.id}, reason="x")
    assert change.namespace not in f"{refusal.value.message} {refusal.value.hint}"


def test_a_secret_in_a_reason_or_an_argument_is_not_shown(world: World) -> None:
    secret = "gh" + "p_" + "a1B2c3D4e5F6g7H8i9J0k1L2m3N4o5P6q7R8"
    given = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web"}
    change = world.change_client.request_change(
        world.who("ana"), "label", {**given, "labels": {"team": secret}}, reason=f"for {secret}"
    )
    assert secret not in str(change.to_json())
    assert secret not in str([record.body for record in world.audit.since()])
    world.say("ben", change)
    world.executor.execute_change(change.id)
    assert world.board.objects["deployments.apps", "shop", "web"]["metadata"]["labels"]["team"] == secret


def test_what_was_made_can_be_asked_to_be_undone(world: World) -> None:
    change = world.approved("ana")
    with pytest.raises(BadInput, match="nothing to undo"):
        world.change_client.request_undo(world.who("ben"), change.id, reason="too small")
    world.executor.execute_change(change.id)
    back = world.change_client.request_undo(world.who("ben"), change.id, reason="too small")
    assert (back.state, back.args["replicas"], back.requesters) == ("PROPOSED", 3, ("oidc:ben",))
    world.say("ana", back)
    assert world.executor.execute_change(back.id) == "SUCCEEDED"
    assert world.board.objects["deployments.apps", "shop", "web"]["spec"]["replicas"] == 3


def test_a_deleted_pod_is_not_asked_back(world: World) -> None:
    owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True, "uid": "u"}
    world.board.put("pods", "shop", "web-1", kind="Pod", metadata={"ownerReferences": [owner]}, status={})
    args = {"cluster": "prod", "namespace": "shop", "name": "web-1"}
    change = world.change_client.request_change(world.who("ana"), "delete-pod", args, reason="stuck")
    for decider in ("ben", "cho"):
        world.say(decider, change)
    world.executor.execute_change(change.id)
    with pytest.raises(BadInput, match="nothing undoes"):
        world.change_client.request_undo(world.who("ben"), change.id, reason="back")


def test_everybody_who_fed_the_conversation_is_a_requester(world: World) -> None:
    change = world.scale("ana", co_requester_ids=["slack:T1/BEN", "oidc:cho", "", "oidc:ana"])
    assert change.requesters == ("oidc:ana", "oidc:ben", "oidc:cho")
    for fed in ("ben", "cho"):
        with pytest.raises(PolicyDenied, match="own-request"):
            world.say(fed, change)
    assert world.say("dan", change).state == "APPROVED"


def test_what_a_service_asks_for_needs_two_people(world: World) -> None:
    bot = Principal("service:bot", "service")
    change = world.change_client.request_change(bot, "scale", ARGS, reason="an alert fired")
    assert change.automated
    assert world.say("ana", change).state == "PROPOSED"
    assert world.change_client.get_redacted_change(change.id).note
    assert world.say("ben", change).state == "APPROVED"
    assert world.executor.execute_change(change.id) == "SUCCEEDED"


def test_the_link_is_the_page_of_the_change(world: World) -> None:
    change_client = ChangeClient(world.change_store, world.rules, world.redactor, url="https://gate.example/")
    change = world.scale("ana")
    assert change_client.build_approval_page_url(change) == f"https://gate.example/changes/{change.id}"
    assert world.change_client.build_approval_page_url(change) == ""


def test_a_secret_that_a_change_would_replace_is_on_no_card_record_or_message(world: World) -> None:
    secret = "gh" + "p_" + "z9Y8x7W6v5U4t3S2r1Q0p9O8n7M6l5K4j3I2"
    world.board.edit(
        "deployments.apps", "shop", "web", {"metadata": {"annotations": {"example.com/key": secret}}}
    )
    given = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web"}
    args = {**given, "annotations": {"example.com/key": "rotated"}}
    change = world.change_client.request_change(
        world.who("ana"), "annotate", args, reason="rotate", conversation="c1"
    )
    world.say("ben", change)
    assert world.executor.execute_change(change.id) == "SUCCEEDED"
    ended = world.change_client.get_redacted_change(change.id)
    assert ended.card is not None
    told = [event.model_dump_json() for event in Outbox(world.store).list_conversation_events("c1")]
    records = [record.body for record in world.audit.since()]
    history = world.change_client.get_change_history(world.who("ana"), change.id)
    assert "rotated" in ended.card.render_text()
    assert secret not in "".join(
        map(str, (ended.to_json(), ended.card.render_text(), told, records, history))
    )
    back = world.change_client.request_undo(world.who("ben"), change.id, reason="the old one")
    world.say("ana", back)
    world.executor.execute_change(back.id)
    held = world.board.objects["deployments.apps", "shop", "web"]["metadata"]["annotations"]
    assert held["example.com/key"] == secret


@pytest.mark.matrix
def test_a_character_that_nobody_sees_is_seen_on_the_card(world: World) -> None:
    given = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web"}
    args = {**given, "annotations": {"example.com/note": "safe\u202e\u200bevil"}}
    change = world.change_client.request_change(world.who("ana"), "annotate", args, reason="x")
    assert change.card is not None
    assert any("safe\\u202e\\u200bevil" in line for line in change.card.diff)
    assert "safe\\u202e\\u200bevil" in " ".join(change.card.args)


def test_a_worker_that_is_faster_than_who_asked_makes_no_error(world: World) -> None:
    def asked(id: str) -> Change:
        world.workflow.create_proposal(id)
        return world.workflow.create_proposal(id)

    change_client = ChangeClient(world.change_store, world.rules, world.redactor, preview=asked)
    args = {**ARGS, "replicas": 5}
    change = change_client.request_change(world.who("ana"), "scale", args, reason="x")
    assert change.state == "PROPOSED"
    assert [each["event"] for each in change_client.get_change_history(world.who("ana"), change.id)] == [
        "request",
        "propose",
    ]


def test_only_those_who_may_decide_and_have_had_no_part_are_worth_asking(world: World) -> None:
    def worth_asking(change: Change) -> list[str]:
        names = ("ana", "ben", "cho", "dan", "eve")
        return [each for each in names if world.change_client.is_eligible_approver(world.who(each), change)]

    change = world.scale("ana", co_requester_ids=["slack:T1/BEN"])
    assert worth_asking(change) == ["cho", "dan"]
    assert worth_asking(world.say("cho", change)) == ["dan"]
    world.waits = True
    assert worth_asking(world.scale("ana")) == []


def test_a_change_by_hand_is_allowed_only_where_readable_rules_say_so(world: World) -> None:
    allows = world.change_client.can_bypass_gitops
    assert not allows("prod")
    world.changes(gitops_owned=["live"])
    assert (allows("prod"), allows("staging")) == (True, False)
    (world.folder / "policy" / "rules.cedar").write_text("permit (")
    assert not allows("prod")


@pytest.mark.matrix
def test_a_hidden_change_does_not_push_a_visible_one_off_the_list(world: World) -> None:
    visible_change = world.scale("ana")
    world.clock.at += timedelta(seconds=1)
    world.board.workload(namespace="vault")
    world.change_client.request_change(world.who("ana"), "scale", {**ARGS, "namespace": "vault"}, reason="x")
    forbid_vault = '@id("not-vault") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "vault" };'
    world.bundle(HEADER, RULES + forbid_vault)
    changes = world.change_client.list_visible_changes(world.who("ben"), limit=1)
    assert [change.id for change in changes] == [visible_change.id]


def test_a_change_that_is_being_executed_is_not_described_as_over(world: World) -> None:
    change = world.scale("ana")
    assert render_change_text(replace(change, state="CLAIMED"), "").endswith("it is being executed")
    assert render_change_text(replace(change, state="DENIED"), "").endswith("nothing will happen")
