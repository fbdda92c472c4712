"""A row that an earlier release stored opens with the same typed fields as one of today."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from interlock.approvals.clusters.job_endings import EndedJob, JobEnding
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.card_restriction import parse_card_restriction
from interlock.approvals.record.earlier_rows import add_followed_jobs, parse_diff_lines
from interlock.approvals.record.follow_ups import FollowUp, Milestone
from interlock.approvals.record.withdrawals import find_replacing_id, record_withdrawal
from tests.approvals.tasks.gate import build_scale_step, build_step, build_task_step
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import CLUSTER_REQUESTS, FurnishedGate
from tests.support.gate.forging import Intruder
from tests.support.gate.world import START

STEPS = [build_scale_step(5), build_step("cronjob-run", name="nightly")]
REQUESTS = {
    **{
        name: CLUSTER_REQUESTS[name]
        for name in ("set-image", "delete-object", "silence", "run-task", "rerun-job")
    },
    "with an end": build_scale_step(5, until="2h"),
    "steps": {"action": "steps", "args": {"steps": STEPS}},
}


@pytest.fixture
def gate():
    with open_store() as place:
        yield FurnishedGate(*place)


def store_card_as_lines(gate, change):
    card = gate.signer.seal_card(change.id, change.digest, change.card.to_json())
    Intruder(gate, gate.folder).put(change, card=card)


def store_outcome_as_sentences(gate, change):
    rows = Intruder(gate, gate.folder)
    rows.put(change, outcome=change.outcome.to_json())
    rows.forget(change, "change_step")


@pytest.mark.parametrize("case", REQUESTS)
@pytest.mark.parametrize("job_condition", ["Complete", "Failed"])
def test_an_earlier_row_can_be_signed_and_reads_like_one_of_today(gate, case, job_condition):
    gate.board.job_condition = job_condition
    proposed = gate.request_action(REQUESTS[case])
    store_card_as_lines(gate, proposed)
    change = gate.run_change(proposed)
    assert change.card == proposed.card
    store_outcome_as_sentences(gate, change)
    earlier = gate.change_client.get_redacted_change(change.id)
    assert (earlier.cause, earlier.outcome, earlier.written_at) == (
        change.cause,
        change.outcome,
        change.written_at,
    )


def test_the_parameters_of_a_task_among_steps_are_told_from_its_job(gate):
    proposed = gate.request_steps(build_task_step(), build_scale_step(5))
    kinds = [(difference.step, difference.kind) for difference in proposed.card.differences]
    assert kinds == [(1, "heading"), (1, "parameter"), (1, "task"), (2, "heading"), (2, "field")]
    store_card_as_lines(gate, proposed)
    assert gate.change_client.get_redacted_change(proposed.id).card == proposed.card


@pytest.mark.parametrize(
    ("state", "note", "cause"),
    [
        ("REVOKED", "halted: an incident", "halted"),
        ("REVOKED", "changes are halted: an incident", "halted"),
        ("REVOKED", "replaced by chg-0123456789ab", "replaced"),
        ("REVOKED", "revoked: halted: by me", "other"),
        ("FAILED", "made and not working", "not_working"),
        ("FAILED", "The Job shop/a is gone, and how it ended is not known", "job_ended"),
        ("DENIED", "made and not working", "other"),
    ],
)
def test_the_cause_of_an_earlier_row_comes_from_its_note(gate, state, note, cause):
    change = gate.scale()
    Intruder(gate, gate.folder).put(change, state=state, note=note)
    assert gate.change_client.get_redacted_change(change.id).cause == cause


def test_an_earlier_withdrawal_still_leads_to_its_correction(gate):
    change = gate.scale()
    record_withdrawal(gate.change_store, change.id, actor="oidc:ana", note="replaced by chg-0123456789ab")
    assert find_replacing_id(gate.change_store, change.id) == "chg-0123456789ab"


def test_an_earlier_follow_up_tells_how_each_job_ended():
    text = "The Job failed-payments/a completed. The Job shop/completed failed: DeadlineExceeded."
    milestones = (Milestone(stage="not_helped", at=START, text=text),)
    assert add_followed_jobs(FollowUp(milestones=milestones, request_outcome="failed")).ended_jobs == (
        EndedJob("failed-payments", "a", JobEnding("succeeded")),
        EndedJob("shop", "completed", JobEnding("failed", "DeadlineExceeded")),
    )


def test_an_earlier_restriction_hides_the_values_in_every_field(gate):
    card = gate.scale(replicas=77).card
    restriction = parse_card_restriction({"restriction": {"sources": [], "public_diff": ["a: 1 -> 2"]}})
    view = restriction.select_view(card, is_reader=False, shows_addresses=False)
    assert view.diff == ("a: 1 -> 2",)
    assert "77" not in repr(view.differences)


@given(st.lists(st.lists(st.sampled_from(["a", ": ", " -> ", '"', "(nothing)", "1", " "])).map("".join)))
def test_every_earlier_line_is_shown_exactly_as_it_was_signed(lines):
    assert [difference.line for difference in parse_diff_lines(lines, lines[:1])] == lines


def test_an_earlier_card_tells_what_was_not_read_and_its_rule_without_the_night(gate):
    card = parse_stored_card(
        gate.scale().card.to_json()
        | {
            "radius": ["3 pods", "services: are not held here, so nothing is known of them"],
            "owner": "nothing that the cluster names; no code was looked at",
            "quorum": "2 people; or the requester alone, under the night rule, while the alert fires",
        }
    )
    assert card.unread_radius_indexes == (1,)
    assert card.is_manager_unchecked
    assert card.quorum_without_night == "2 people"
    assert parse_stored_card(card.to_stored_json()) == card
