"""What the chat side notes of a change after its execution: it is kept, shown with an ended change, and decides nothing."""

from __future__ import annotations

from typing import Any

import pytest
from sqlalchemy import update

from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUpStore, Progress, Stage, SymptomToEnd
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.outbox import Outbox
from interlock.core.store.tables import follow_up
from tests.support.gate.world import World

CRASH = SymptomToEnd(kind="crash", subjects=("Deployment shop/web",))


@pytest.fixture
def store_kind() -> str:
    """tests/core/store has the table on both databases."""
    return "sqlite"


@pytest.fixture
def follow_ups(world: World) -> FollowUpStore:
    return FollowUpStore(world.store, world.clock)


def followed(world: World, change: Change, progress: Progress) -> Change:
    follow_ups = FollowUpStore(world.store, world.clock)
    with world.store.write() as connection:
        follow_ups.create_follow_up(connection, change.id)
        follow_ups.save(connection, change.id, progress, ended=False)
    return world.change_client.get_redacted_change(change.id)


def executed(world: World) -> Change:
    change = world.approved("ana")
    assert world.executor.execute_change(change.id) == "SUCCEEDED"
    return change


def test_a_follow_up_is_shown_only_once_the_change_was_executed(world: World) -> None:
    progress = Progress(approvers="asked").copy_with_milestone("applied", world.clock.now(), "It was made.")
    change = world.approved("ana")
    assert followed(world, change, progress.copy_with_waiting_text("It waits for relief.")).follow_up is None
    world.executor.execute_change(change.id)
    shown = world.change_client.get_redacted_change(change.id)
    assert render_change_text(shown, "").endswith("12:00 UTC  It was made.\nIt waits for relief.")
    assert shown.follow_up and shown.follow_up.find_stage_time("gone", "applied") == world.clock.now()
    assert shown.to_json()["follow_up"] == {
        "milestones": [{"stage": "applied", "at": "2026-11-23T12:00:00Z", "text": "It was made."}],
        "waiting": "It waits for relief.",
    }


@pytest.mark.parametrize(("stage", "worth"), [("held", False), ("not_helped", True), ("unknown", True)])
def test_a_change_that_did_not_help_is_worth_undoing(world: World, stage: Stage, worth: bool) -> None:
    progress = Progress().copy_with_milestone(stage, world.clock.now(), "That is how it ended.")
    assert followed(world, executed(world), progress).should_offer_undo is worth


@pytest.mark.parametrize(
    "milestone", [{"stage": "no stage"}, {"text": "half a character: \ud83d"}], ids=["stage", "text"]
)
def test_a_follow_up_that_cannot_be_shown_is_left_out_and_its_change_is_not(
    world: World, milestone: dict[str, Any]
) -> None:
    change = followed(world, executed(world), Progress())
    odd = {"stage": "held", "at": world.clock.now().isoformat(), "text": "x"} | milestone
    with world.store.write() as connection:
        connection.execute(update(follow_up).values(progress={"milestones": [odd]}))
    assert world.change_client.list_visible_changes(world.who("ana")) == [change]


def test_changes_under_way_and_recent_ones_are_offered_until_somebody_follows_them(
    world: World, follow_ups: FollowUpStore
) -> None:
    ended, waiting = executed(world), world.scale(replicas=5)
    assert set(follow_ups.list_changes_without_follow_up()) == {ended.id, waiting.id}
    world.clock.pass_by(minutes=11)
    assert follow_ups.list_changes_without_follow_up() == [waiting.id]
    followed(world, waiting, Progress())
    assert follow_ups.list_changes_without_follow_up() == []


@pytest.mark.parametrize(("replace", "kept"), [(False, CRASH), (True, SymptomToEnd())])
def test_a_symptom_is_replaced_only_on_request(
    world: World, follow_ups: FollowUpStore, replace: bool, kept: SymptomToEnd
) -> None:
    change = world.scale()
    with world.store.write() as connection:
        follow_ups.create_follow_up(connection, change.id)
        follow_ups.save_symptom(connection, change.id, CRASH, replace=False)
        follow_ups.save_symptom(connection, change.id, SymptomToEnd(), replace=replace)
    assert follow_ups.get(change.id) == (Progress(), kept)


def test_news_reaches_the_conversation_through_the_outbox(world: World, follow_ups: FollowUpStore) -> None:
    event = ProposalEvent(change="chg-1", state="SUCCEEDED", text="The symptom is gone.")
    with world.store.write() as connection:
        follow_ups.publish_proposal_event(connection, "c1", event)
    assert [each[2:] for each in Outbox(world.store).list_undelivered_events()] == [("c1", event)]
