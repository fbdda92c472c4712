"""Why a change ended is stored with it. What a person writes in a note does not decide that."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.job_endings import EndedJob, JobEnding
from interlock.approvals.gate.review.closing import revoke_open_changes_if_halted
from interlock.approvals.record.follow_ups import FollowUp
from interlock.approvals.record.withdrawals import find_replacing_id
from interlock.surfaces.slack.change_status import describe_request_outcome
from tests.support.change_routes import open_store
from tests.support.gate.world import World


@pytest.fixture
def world():
    with open_store() as place:
        world = World(*place)
        world.board.workload()
        yield world


def withdraw_change(world, change, **options):
    world.change_client.withdraw_change(world.who("ana"), change.id, **options)
    world.workflow.close_invalid_changes()
    return world.change_client.get_redacted_change(change.id)


def test_a_halted_change_can_be_requested_again(world):
    change = world.scale()
    world.change_store.halt_all_changes("an incident", actor="oidc:ben")
    revoke_open_changes_if_halted(world.change_store)
    change = world.change_client.get_redacted_change(change.id)
    assert (change.cause, change.outcome, change.can_be_requested_again) == ("halted", None, True)


def test_a_withdrawal_that_speaks_of_a_halt_is_no_halt(world):
    change = withdraw_change(world, world.scale(), note="halted: I changed my mind")
    assert (change.state, change.cause, change.can_be_requested_again) == ("REVOKED", "other", False)


def test_a_corrected_request_names_its_correction_whatever_its_note_says(world):
    change = withdraw_change(world, world.scale(), note="a better value", replaced_by="chg-0123456789ab")
    assert change.cause == "replaced"
    assert find_replacing_id(world.change_store, change.id) == "chg-0123456789ab"
    history = world.change_client.get_change_history(world.who("ana"), change.id)
    assert [entry["event"] for entry in history] == ["request", "propose", "withdraw", "revoke"]


@pytest.mark.parametrize(
    ("outcome", "reply"), [("succeeded", "started completed"), ("unknown", "I cannot tell")]
)
def test_a_completed_job_does_not_stand_for_one_that_was_not_read(world, outcome, reply):
    follow_up = FollowUp(request_outcome=outcome, ended_jobs=(EndedJob("shop", "a", JobEnding("succeeded")),))
    change = replace(world.scale(), state="SUCCEEDED", follow_up=follow_up)
    assert reply in describe_request_outcome(change, hidden=True)
