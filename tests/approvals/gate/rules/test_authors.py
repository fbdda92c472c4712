"""Those who typed, pressed or joined a request can stop and hold it, and approve no repetition of it."""

import threading

import pytest

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.record.change_text import render_change_text
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Inbox, NewDelivery
from interlock.core.messaging.thread_store import ThreadStore
from tests.approvals.tasks.gate import TaskGate, build_edit_step, build_scale_step, build_step

ANA_IN_SLACK = "slack:T1/ANA"
TWO_STEPS = {"action": "steps", "args": {"steps": [build_edit_step("new"), build_scale_step(5)]}}
RESTART = build_step("rollout-restart", kind="Deployment", name="web")


@pytest.fixture
def gate(either_store, tmp_path):
    return TaskGate(either_store, tmp_path)


def request_as(gate, name, step, **options):
    args = {"cluster": "prod", **step["args"]}
    return gate.change_client.request_change(gate.who(name), step["action"], args, reason="a fix", **options)


def approve_in_thread(gate, step):
    ThreadStore(gate.store, gate.clock).get_or_create_conversation(Thread("C", "1"), "c1")
    change = request_as(gate, "ana", step, conversation="c1", alias_ids=[ANA_IN_SLACK])
    return gate.approve_change(change)


def write_message(gate, user="ANA", root="1"):
    gate.clock.pass_by(seconds=1)
    body = {"channel": "C", "root": root, "user": user}
    delivery = NewDelivery(str(gate.clock.now()), "slack.question", body)
    Inbox(gate.store, gate.clock, "chat").store_new_deliveries([delivery])


@pytest.mark.matrix("either_store")
@pytest.mark.parametrize(
    ("earlier_step", "step", "hours", "is_barred"),
    [
        (RESTART, RESTART, 23, True),
        (RESTART, RESTART, 25, False),
        (build_scale_step(5), TWO_STEPS, 1, True),
        (TWO_STEPS, build_scale_step(5), 1, True),
        (build_scale_step(4), build_scale_step(5), 1, False),
    ],
)
def test_whoever_requested_an_equal_change_that_day_cannot_approve(
    gate, earlier_step, step, hours, is_barred
):
    gate.say("dan", request_as(gate, "ben", earlier_step, co_requester_ids=["oidc:cho"]), "deny")
    gate.clock.pass_by(hours=hours)
    change = request_as(gate, "ana", step)
    assert bool(gate.workflow.find_approval_blocker(gate.decider("ben"), change.id)) is is_barred
    assert gate.change_client.is_eligible_approver(gate.who("ben"), change) is not is_barred
    assert gate.workflow.find_approval_blocker(gate.decider("cho"), change.id) is None


def test_a_person_who_only_fed_the_conversation_withdraws_only_after_joining(gate):
    change = request_as(gate, "ana", RESTART, co_requester_ids=["oidc:ben"])
    with pytest.raises(PolicyDenied):
        gate.change_client.withdraw_change(gate.who("ben"), change.id, note="stop")
    request_as(gate, "ben", RESTART)
    assert gate.change_client.withdraw_change(gate.who("ben"), change.id, note="stop").state == "REVOKED"


def test_only_an_authors_message_in_the_thread_holds_until_that_author_releases_it(gate):
    change = approve_in_thread(gate, build_scale_step(5))
    for _ in range(2):
        write_message(gate)
        assert not gate.change_client.release_hold("slack:T1/BEN", change.id)
        with pytest.raises(RetryLater, match="held"):
            gate.executor.execute_change(change.id)
        assert gate.change_client.release_hold(ANA_IN_SLACK, change.id)
    write_message(gate, user="BEN")
    write_message(gate, root="2")
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"


def test_a_message_during_the_first_step_holds_the_second_until_it_is_withdrawn(gate):
    change = approve_in_thread(gate, TWO_STEPS)

    class WithdrawingWait(threading.Event):
        def wait(self, timeout=None):
            gate.change_client.withdraw_change(gate.who("ana"), change.id, note="stop", stops_run=True)
            return False

    gate.board.at_write = lambda: write_message(gate)
    assert gate.another(stop=WithdrawingWait()).execute_change(change.id) == "FAILED"
    assert len(gate.board.written) == 1
    assert "stopped by oidc:ana" in render_change_text(gate.change_client.get_redacted_change(change.id), "")


def test_a_stale_change_is_requested_again_and_needs_new_votes(gate):
    resizing = gate.approve_change(
        gate.request_action(
            build_step(
                "set-resources", kind="Deployment", name="web", container="app", limits={"memory": "1Gi"}
            )
        )
    )
    restart = gate.approve_change(gate.request_action(RESTART))
    with pytest.raises(BadInput):
        gate.change_client.request_again(gate.who("dan"), restart.id)
    assert [gate.executor.execute_change(change.id) for change in (resizing, restart)] == [
        "SUCCEEDED",
        "STALE",
    ]
    change = gate.change_client.request_again(gate.who("dan"), restart.id)
    assert (change.state, change.decisions) == ("PROPOSED", ())
    assert change.reason.endswith(restart.reason)
    assert set(change.requesters) == {"oidc:dan"}
    assert gate.run_change(change).state == "SUCCEEDED"
