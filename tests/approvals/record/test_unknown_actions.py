"""A change that was signed under another version holds nobody else up, is shown, and can be ended."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.record.changes import Change
from interlock.core.errors import PolicyDenied
from tests.support.gate.forging import Intruder
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import World


def signed_elsewhere(
    world: World, folder: Path, change: Change, action: str, args: dict[str, Any] | None = None, **row: Any
) -> None:
    """Let an approved change be what another version signed, with the same key."""
    rows = Intruder(world, folder)
    rows.signer = world.signer
    proposal = rows.proposal(change)
    made = replace(proposal, action=action, args=args or proposal.args)
    shown = {key: each for key, each in rows.column(change, "card").items() if key != "seal"}
    card = world.signer.seal_card(change.id, made.digest, {**shown, "digest": made.digest})
    request = {**rows.column(change, "request"), "action": action, "args": dict(made.args)}
    rows.forget(change, "decision")
    rows.put(change, proposal=made.to_canonical_json(), digest=made.digest, card=card, request=request, **row)
    rows.approve(change, "oidc:ben")


def test_an_unknown_action_waits_shows_its_card_and_expires(world: World, tmp_path: Path) -> None:
    change = world.approved()
    signed_elsewhere(world, tmp_path, change, "defragment")
    with pytest.raises(RetryLater, match="this version cannot make it: unknown action 'defragment'"):
        world.executor.execute_change(change.id)
    shown = world.change_client.get_redacted_change(change.id)
    assert (shown.action, shown.state) == ("defragment", "APPROVED")
    assert shown.target == "deployments.apps shop/web in prod"
    assert shown.note == "waits: this version cannot make it: unknown action 'defragment'"
    world.clock.pass_by(days=2)
    world.workflow.close_invalid_changes()
    assert world.state(change) == "EXPIRED"


def test_a_request_for_an_unknown_action_is_refused_and_named(world: World, tmp_path: Path) -> None:
    world.waits = True
    change = world.scale()
    rows = Intruder(world, tmp_path)
    rows.put(change, request={**rows.column(change, "request"), "action": "defragment"})
    assert world.change_client.get_redacted_change(change.id).target == "what this version does not know"
    assert world.workflow.create_proposal(change.id).state == "DENIED"


def test_an_unknown_action_is_taken_back_by_its_requester_or_by_who_may_decide_at_high_risk(
    world: World, tmp_path: Path
) -> None:
    for who, ends in (("ana", "REVOKED"), ("cho", "REVOKED"), ("eve", "APPROVED")):
        change = world.approved()
        signed_elsewhere(world, tmp_path, change, "defragment")
        person = world.people.resolve_principal(world.who(who))
        if ends == "REVOKED":
            world.workflow.revoke_change(person, change.id, "we went back a version")
        else:
            with pytest.raises(PolicyDenied):
                world.workflow.revoke_change(person, change.id, "mine now")
        assert world.state(change) == ends


def test_a_run_whose_arguments_this_version_refuses_keeps_no_other_from_being_taken_up(
    world: World, tmp_path: Path
) -> None:
    lost = []
    for number in range(3):
        change = world.approved()
        with pytest.raises(KeyboardInterrupt):
            world.another(mutator=lambda _: Dying()).execute_change(change.id)
        lost.append(change)
        world.clock.pass_by(minutes=5)  # Until then, its write may still arrive.
        if number == 1:
            steps = {"plan": {"steps": []}, "state": "OUTCOME_UNKNOWN", "lease_until": None}
            args = {"cluster": "prod", "name": "n1", "depth": 3}
            signed_elsewhere(world, tmp_path, change, "drain", args, **steps)
    world.clock.pass_by(minutes=10)
    world.executor.recover_abandoned_changes()
    world.clock.pass_by(minutes=10)
    world.executor.recover_abandoned_changes()
    assert [world.state(each) for each in lost] == ["FAILED", "OUTCOME_UNKNOWN", "FAILED"]
    assert (
        "this version cannot make it: drain: depth"
        in world.change_client.get_redacted_change(lost[1].id).note
    )


class Dying:
    """A mutator in whose hands the process dies."""

    def __getattr__(self, name: str) -> Any:
        if name == "close":
            return lambda: None
        raise KeyboardInterrupt
