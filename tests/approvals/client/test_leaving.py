"""Leaving a joined request changes nothing for the others, and frees nobody to sign."""

import random

import pytest

from interlock.approvals.record.view import build_change_view
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.sqlite_only import on_each_store, store_kind  # noqa: F401 - a fixture

NAMES = ("ana", "ben", "cho", "dan")
CANCELS = {
    "approvals": lambda world, name, id: world.workflow.revoke_change(
        world.decider(name).principal, id, "no"
    ),
    "chat": lambda world, name, id: world.change_client.cancel_change(world.who(name), id, note="no"),
}


def play_steps(world, steps, *, with_leaving):
    """Return what happened to a request of Ana's after each step, and cancel it."""
    change = world.scale("ana", 0)
    joiners, trace = set(), []
    for step, name, route in steps:
        refusal = ""
        try:
            if step == "join" and world.scale(name, 0).id == change.id:
                joiners.add(name)
            elif step == "approve":
                world.say(name, change)
            elif step == "leave" and with_leaving and name in joiners - {"ana"}:
                assert f"oidc:{name}" in CANCELS[route](world, name, change.id).left_by
        except InterlockError as error:
            refusal = error.message
        shown = world.change_client.get(world.who("ana"), change.id)
        voters = [decision.principal for decision in shown.decisions]
        trace.append((refusal, shown.state, shown.card.requesters, voters, shown.approvers))
    assert CANCELS[steps[0][2]](world, "ana", change.id).state == "REVOKED"
    return trace


@pytest.mark.parametrize("seed", range(6))
def test_the_same_people_must_sign_whoever_leaves_and_the_first_requester_ends_it_for_all(world, seed):
    rng = random.Random(seed)
    activate_signed_bundle(world, {"requester_may_sign": bool(seed % 2)})
    steps = [(step, "ben", rng.choice([*CANCELS])) for step in ("join", "leave", "approve")]
    for _ in range(7):
        step = rng.choice(("join", "leave", "approve", "approve"))
        steps.insert(rng.randint(0, len(steps)), (step, rng.choice(NAMES), rng.choice([*CANCELS])))
    assert play_steps(world, steps, with_leaving=True) == play_steps(world, steps, with_leaving=False)
    assert world.audit.verify().intact


@pytest.mark.parametrize("route", CANCELS)
@on_each_store
def test_a_joiner_who_cancels_twice_leaves_once_and_can_still_stop_an_approved_change(world, route):
    change = world.approved("ana", "cho")
    world.scale("ben")
    for _ in range(2):
        assert CANCELS[route](world, "ben", change.id).state == "APPROVED"
    assert [entry.event for entry in world.change_store.read_history(change.id)].count("leave") == 1
    assert world.scale("ben").left_by == ()
    CANCELS[route](world, "ben", change.id)
    assert world.change_client.withdraw_change(world.who("ben"), change.id, note="stop").state == "REVOKED"


def test_nobody_leaves_a_change_that_they_began_or_never_joined(world):
    change = world.scale("ana")
    world.scale("ana")
    for name in ("ana", "ben"):
        with pytest.raises(PolicyDenied, match="that you joined"):
            world.change_client.leave_change(world.who(name), change.id, note="no")


@on_each_store
def test_a_reason_is_stored_whole_or_refused(world):
    change = world.scale()
    with pytest.raises(BadInput, match="2,001 characters"):
        world.workflow.submit_decision(world.decider("ben"), change.id, change.digest, "deny", "a" * 2_001)
    reason = "word " * 399 + "end"
    denial = world.workflow.submit_decision(world.decider("ben"), change.id, change.digest, "deny", reason)
    assert denial.decisions[0].reason == reason


@on_each_store
def test_only_the_exact_undo_is_linked_with_its_change_over_any_route(world):
    client, ana = world.change_client, world.who("ana")
    change = world.approved()
    world.executor.execute_change(change.id)
    inverse = client.get(ana, change.id).outcome.inverse
    other_args = {**inverse["args"], "replicas": 9}
    assert client.request_change(ana, "scale", other_args, reason=f"undoes {change.id}").undoes == ""
    undo = client.request_change(ana, inverse["action"], inverse["args"], reason="typed by hand")
    assert undo.undoes == change.id and client.get(ana, change.id).can_request_undo
    world.executor.execute_change(world.say("ben", undo).id)
    original = client.get(ana, change.id)
    assert original.undone_by == undo.id and not original.can_request_undo
    inverse = client.get(ana, undo.id).outcome.inverse
    redo = client.request_change(ana, inverse["action"], inverse["args"], reason="it was right")
    world.executor.execute_change(world.say("ben", redo).id)
    original, undo = client.get(ana, change.id), client.get(ana, undo.id)
    assert (original.undone_by, original.redone_by, undo.undone_by) == ("", redo.id, redo.id)
    assert not original.can_request_undo and client.get(ana, redo.id).can_request_undo
    assert build_change_view(original).label == "Applied"
    assert build_change_view(original).explanation == "It was taken back, and then made again."
    assert build_change_view(redo).title.startswith("undo of the undo “scale")
