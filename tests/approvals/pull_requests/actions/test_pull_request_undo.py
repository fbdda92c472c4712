"""Taking a pull request back: closed while it is open, reversed once it is merged."""

from __future__ import annotations

from dataclasses import replace

import pytest

from interlock.approvals.clusters.access_review import Access
from interlock.approvals.record.changes import Change
from tests.fakes.forges import KINDS, Forge
from tests.fakes.http_service import Reply
from tests.support.gate.git_world import FILE, MANIFEST, GitWorld

pytestmark = pytest.mark.system

on_each_forge = pytest.mark.parametrize("kind", KINDS)


def undo(world: GitWorld, change: Change) -> Change:
    return world.change_client.request_undo(world.who("ana"), change.id, reason="it did not help")


@on_each_forge
def test_our_open_pull_request_is_closed_and_not_a_later_one_from_its_branch(
    world: GitWorld, forge: Forge
) -> None:
    opened = world.carry_out(world.ask())
    forge.pulls.append(replace(forge.pulls[0], number=2, base="staging"))
    world.rights.asked.clear()
    closing = undo(world, opened)
    assert world.rights.asked == [("oidc:ana", (Access("get", "deployments.apps", "shop", "web"),))]
    assert world.carry_out(closing).state == "SUCCEEDED"
    assert [pull.state for pull in forge.pulls] == ["closed", "open"]
    assert "is closed already" in undo(world, opened).note


@on_each_forge
def test_a_merged_pull_request_gets_the_reverse_one(world: GitWorld, forge: Forge) -> None:
    opened = world.carry_out(world.ask())
    forge.merge(1)
    assert "is merged: wait for its sync" in undo(world, opened).note
    world.sync(forge.files()[FILE])
    outcome = world.carry_out(undo(world, opened)).outcome
    assert outcome and outcome.pull_request and outcome.pull_request.number == 2
    assert forge.files(outcome.pull_request.branch)[FILE] == MANIFEST.encode()


def test_a_closing_whose_answer_was_lost_before_a_halt_is_reported_as_made(
    world: GitWorld, forge: Forge
) -> None:
    closing = undo(world, world.carry_out(world.ask()))
    forge.around = lambda _, write: replace(write(), status=502)
    assert world.carry_out(closing).state == "OUTCOME_UNKNOWN"
    world.workflow.halt_all_changes(world.who("ana"), "stop")
    world.clock.pass_by(minutes=2)
    world.another().recover_abandoned_changes()
    outcome = world.change_client.get_redacted_change(closing.id).outcome
    assert outcome and outcome.changed


def test_who_signed_a_closing_has_not_signed_the_reverse_request(world: GitWorld, forge: Forge) -> None:
    closing = undo(world, world.carry_out(world.ask()))
    forge.merge(1)
    world.sync(forge.files()[FILE])
    assert (world.carry_out(closing).state, len(forge.pulls)) == ("STALE", 1)


def test_a_pull_request_is_not_closed_under_the_name_of_another_object_or_once_it_is_gone(
    world: GitWorld, forge: Forge
) -> None:
    opened = world.carry_out(world.ask())
    outcome = opened.outcome
    assert outcome and outcome.inverse
    args = dict(outcome.inverse["args"])  # type: ignore[arg-type]
    args["arguments"] = {**args["arguments"], "namespace": "mine"}
    change = world.change_client.request_change(
        world.who("ana"), "pull-request-undo", args, reason="not mine"
    )
    assert "is not titled as a change of deployments.apps mine/web" in change.note
    forge.pulls.clear()
    assert "release/gitops has no pull request from interlock/" in undo(world, opened).note


def test_a_closing_whose_answer_was_lost_is_not_sent_again(world: GitWorld, forge: Forge) -> None:
    closing = undo(world, world.carry_out(world.ask()))
    forge.around = lambda _, write: replace(write(), status=502)
    assert world.carry_out(closing).state == "OUTCOME_UNKNOWN"
    world.clock.pass_by(minutes=2)
    world.another().recover_abandoned_changes()
    assert (world.state(closing), len(forge.writes)) == ("SUCCEEDED", 4)


def test_a_closing_that_never_arrived_ends_when_the_request_is_merged(world: GitWorld, forge: Forge) -> None:
    closing = undo(world, world.carry_out(world.ask()))
    forge.around = lambda *_: Reply(502)
    assert world.carry_out(closing).state == "OUTCOME_UNKNOWN"
    forge.merge(1)
    world.clock.pass_by(minutes=2)
    world.another().recover_abandoned_changes()
    ended = world.change_client.get_redacted_change(closing.id)
    assert ended.outcome and (ended.state, ended.outcome.changed, len(forge.writes)) == ("STALE", False, 4)
    assert "was merged or removed meanwhile" in ended.note
