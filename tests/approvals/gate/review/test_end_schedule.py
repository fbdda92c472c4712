"""Each step of an end: when it is due, what is stored, and who is told."""

from dataclasses import FrozenInstanceError, replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from interlock.approvals.gate.review.returns import TOO_LATE
from interlock.core.errors import Unreachable
from tests.approvals.tasks.gate import build_edit_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import APPLICATIONS, PAUSE, build_scale, build_steps, open_end_gate

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 3)
TWO_STEPS = build_steps(SCALE_UP, build_scale("web", 25))
END = {"at": "2026-11-23T14:00:00Z"}
UNWRITTEN = {"changed": False}


def advance_end(gate, change, time, schedule=None, **columns):
    """Look at the change at this time of its day. Return its end's state, the next look, and whether it is news."""
    hour, minute = map(int, time.split(":"))
    gate.clock.at = gate.clock.at.replace(hour=hour, minute=minute)
    gate.edit_row(change, ending_due_at="2026-11-23T00:00:00", **columns)
    notice_count = len(gate.list_notices(change))
    (schedule or gate.workflow.end_schedule).advance_due_ends()
    ending, due_time = read_ending(gate, change), gate.read_due_time(change)
    return ending and ending.state, due_time and due_time[:5], len(gate.list_notices(change)) > notice_count


def read_ending(gate, change):
    return gate.change_store.get(change.id)[0].ending


def test_people_are_reminded_once_and_then_the_return_is_requested(gate):
    change = gate.make_until(SCALE_UP)
    assert advance_end(gate, change, "13:39") == ("pending", "13:40", False)
    assert (read_ending(gate, change).announced_at, gate.list_outbox_events()[1:]) == (None, [])
    event_count = len(gate.list_outbox_events())
    assert advance_end(gate, change, "13:40") == ("pending", "14:00", True)
    assert len(gate.list_outbox_events()) == event_count + 1
    assert gate.list_notices(change) == ["It goes back by itself at 2026-11-23 14:00 UTC."]
    assert {"ending": "pending", "return": ""}.items() <= gate.audit.tail(1)[0].body.items()
    assert advance_end(gate, change, "13:59") == ("pending", "14:00", False)
    assert advance_end(gate, change, "14:00") == ("returning", "14:00", False)
    ending = read_ending(gate, change)
    row = gate.change_store.get(ending.by)[0]
    assert (ending.attempt_count, row.expires_at - ending.at) == (1, timedelta(hours=1))
    assert row.request["args"] == {"cluster": "prod", "change": change.id, "namespaces": ["shop"]}
    fields = [row.request[key] for key in ("action", "requesters", "reason", "surface", "automated")]
    assert fields == ["end-change", ["oidc:ana"], f"{change.id} has reached its end", "schedule", True]
    with pytest.raises(FrozenInstanceError):
        gate.workflow.end_schedule.signer = None


@pytest.mark.parametrize(
    ("until", "due_time"), [("2026-11-23T18:00:00Z", "17:00"), ("6h", "17:06"), ("2d", "10:06")]
)
def test_the_reminder_leads_by_a_sixth_and_at_most_two_hours(gate, until, due_time):
    change = gate.request_until(SCALE_UP, until)
    gate.clock.pass_by(minutes=6)
    assert advance_end(gate, gate.run_change(change), "12:30") == ("pending", due_time, False)
    gate.edit_row(change, ending=END | {"state": "kept"})
    gate.workflow.end_schedule.advance_due_ends()
    assert gate.read_due_time(change) == f"{due_time}:00"


def test_the_state_of_the_change_decides_whether_its_end_waits_or_is_dropped(gate):
    change = gate.make_until(SCALE_UP)
    for state, reason in (("CLAIMED", TOO_LATE), ("OUTCOME_UNKNOWN", "it is not known whether it was made")):
        assert advance_end(gate, change, "14:59", state=state, ending=END) == ("pending", "00:00", False)
        assert advance_end(gate, change, "15:00") == ("skipped", None, True)
        ending = read_ending(gate, change)
        assert (ending.reason, ending.is_paused, ending.is_partial, ending.has_foreign_values) == (
            reason,
            False,
            False,
            False,
        )
    assert advance_end(gate, change, "15:00", ending=END | {"state": "kept"}) == ("kept", None, False)
    assert advance_end(gate, change, "15:00", ending=None) == (None, None, False)
    assert advance_end(gate, change, "15:00", ending=END, state="FAILED", outcome=UNWRITTEN) == (
        None,
        None,
        False,
    )


def test_a_forged_change_is_skipped_and_an_outer_end_waits_for_the_inner(gate):
    outer, inner = gate.make_until(SCALE_UP), gate.make_until(build_scale("ranker", 4))
    gate.edit_row(inner, ending_due_at="2026-11-24T00:00:00")
    assert advance_end(gate, outer, "14:00") == ("pending", "00:00", False)
    gate.edit_row(inner, ending={"at": "2026-11-23T14:30:00Z"})
    assert advance_end(gate, outer, "14:00")[0] == "returning"
    assert advance_end(gate, outer, "14:00", card={"seal": "00"}) == ("skipped", None, True)
    gate.edit_row(inner, ending_due_at="2026-11-23T01:00:00")
    assert advance_end(gate, outer, "14:00", ending=None) == (None, None, False)
    assert read_ending(gate, inner).state == "returning"


def judge_attempt(gate, change, attempt, time, state, outcome=None, attempt_count=1, schedule=None):
    gate.edit_row(attempt, state=state, outcome=outcome, note="its note")
    ending = END | {"state": "returning", "by": attempt.id, "attempt_count": attempt_count}
    result = advance_end(gate, change, time, schedule, ending=ending)
    ending = read_ending(gate, change)
    assert result[1:] == {"returning": ("00:00", False), "pending": (time, False)}.get(
        ending.state, (None, True)
    )
    assert ending.by == ("" if ending.state == "pending" else attempt.id)
    return ending.state, ending.reason


def test_a_return_that_left_something_due_is_tried_again_only_if_it_was_early_or_cut_off(gate):
    change = gate.make_until(SCALE_UP)
    attempt = gate.request_other_end("end-change", change)
    unknown_reason = f"the outcome of {attempt.id} is not known"
    for arguments, result in (
        (("13:00", "APPROVED"), ("returning", "")),
        (("12:59", "OUTCOME_UNKNOWN"), ("returning", "")),
        (("13:00", "OUTCOME_UNKNOWN"), ("skipped", unknown_reason)),
        (("13:59", "DENIED"), ("pending", "")),
        (("13:59", "FAILED"), ("pending", "its note")),
        (("14:00", "DENIED"), ("skipped", "its note")),
        (("14:00", "EXPIRED"), ("pending", "")),
        (("15:00", "EXPIRED"), ("skipped", TOO_LATE)),
        *((("14:00", state, None, 4), ("pending", "its note")) for state in ("SUCCEEDED", "FAILED", "STALE")),
    ):
        assert judge_attempt(gate, change, attempt, *arguments) == result, arguments
    advance_end(gate, change, "14:00", ending=END | {"state": "returning", "by": "chg-0"})
    assert read_ending(gate, change).reason == "the record of its return is gone"
    gate.board.down = True
    assert judge_attempt(gate, change, attempt, "14:00", "FAILED") == ("pending", "its note")
    assert judge_attempt(gate, change, attempt, "14:00", "DENIED") == ("skipped", "its note")
    gate.board.down = False
    gate.set_replicas_by_hand("ranker", 7)
    assert judge_attempt(gate, change, attempt, "14:00", "FAILED")[1].startswith("somebody else")
    assert read_ending(gate, change).has_foreign_values
    gate.set_replicas_by_hand("ranker", 2)
    assert judge_attempt(gate, change, attempt, "14:00", "FAILED") == ("returned", "")


@pytest.mark.parametrize("has_failed", [False, True])
def test_a_finished_return_says_what_was_not_seen_to_work(gate, has_failed):
    def open_only_once(cluster):
        if not connections:
            raise Unreachable(f"{cluster} does not answer")
        return connections.pop()

    change = gate.make_until(build_steps(build_edit_step("debug"), CLUSTER_REQUESTS["rollout-restart"]))
    attempt = gate.request_other_end("end-change", change)
    gate.executor.execute_change(attempt.id)
    if has_failed:
        gate.audit.note("change.step", {"digest": attempt.digest, "step": 2, "state": "failed"})
    gate.get_workload("web")["spec"]["paused"] = True
    assert judge_attempt(gate, change, attempt, "14:00", "FAILED") == ("returned", "its note" * has_failed)
    assert "is paused" in read_ending(gate, change).held_rollouts
    connections = [gate.open_connection("prod")]
    schedule = replace(gate.workflow.end_schedule, connector=SimpleNamespace(open_connection=open_only_once))
    reason = judge_attempt(gate, change, attempt, "14:00", "FAILED", schedule=schedule)[1]
    assert reason == ("its note" if has_failed else "its workloads could not be read afterwards")
    assert read_ending(gate, change).held_rollouts == ""


@pytest.mark.parametrize("is_readable", [False, True])
def test_the_undo_of_a_skipped_return_leaves_out_what_is_back(gate, is_readable):
    change = gate.make_until(TWO_STEPS)
    gate.audit.note("change.claim", {"digest": "a", "returns": change.id, "reversals": "2 1"})
    if is_readable:
        gate.set_replicas_by_hand("web", 24)
    else:
        gate.audit.note("change.step", {"digest": "a", "step": 1, "state": "done"})
        gate.board.down = True
    assert advance_end(gate, change, "15:00") == ("skipped", None, True)
    change = gate.reload(change)
    assert [step["args"]["name"] for step in change.outcome.inverse["args"]["steps"]] == ["ranker"]
    assert change.ending.is_partial is not is_readable
    assert advance_end(gate, change, "15:00", ending=END, plan={"progress": "forged"})[0] == "skipped"


def test_a_pause_that_outlives_its_end_is_checked_often_and_announced_daily(gate):
    change = gate.make_until(build_steps(PAUSE, SCALE_UP))
    gate.get_workload("ranker")["spec"]["suspend"] = True
    assert advance_end(gate, change, "15:00") == ("skipped", "15:05", True)
    gate.clock.pass_by(days=1)
    assert advance_end(gate, change, "14:59") == ("skipped", "15:04", False)
    gate.board.down = True
    assert advance_end(gate, change, "15:00") == ("skipped", "15:05", True)
    gate.board.down = False
    paused_ending = END | {"state": "skipped", "is_paused": True}
    assert advance_end(gate, change, "15:00", ending=paused_ending | {"is_paused": False})[1] is None
    assert advance_end(gate, change, "15:00", ending=paused_ending) == ("skipped", "15:05", False)
    gate.add_application("mail")
    assert advance_end(gate, change, "15:00") == ("skipped", None, False)
    assert not read_ending(gate, change).is_paused
    del gate.board.objects[APPLICATIONS, "argocd", "mail"]
    assert advance_end(gate, change, "15:00", ending=paused_ending) == ("skipped", None, False)


def test_a_step_that_another_process_took_meanwhile_is_not_stored(gate):
    change = gate.make_until(SCALE_UP)
    gate.board.reached = lambda _: gate.edit_row(change, ending=END | {"state": "kept"})
    assert advance_end(gate, change, "15:00") == ("kept", "00:00", False)
