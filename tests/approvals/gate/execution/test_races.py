"""Somebody else was there between the look and the deed: whoever comes second leaves alone what the first one did."""

from __future__ import annotations

import threading
import traceback
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import event as hooks
from sqlalchemy import insert, update

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.execution.executor import Executor
from interlock.approvals.gate.execution.journal import LEASE_DURATION
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.worker import Worker
from interlock.core.clock import format_stored_time
from interlock.core.errors import NotFound
from interlock.core.store.tables import change as changes
from interlock.core.store.tables import execution
from tests.support.gate.board import Writes
from tests.support.gate.forging import Intruder
from tests.support.gate.runs import Waiting, drained, ripen, take_over
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import World
from tests.support.processes import wait_for


def before_the_claim(world: World, step: Callable[[], object]) -> Executor:
    """An executor that something happens to after its last look at the rules, right before it claims."""
    looks = [0]

    def rules() -> EffectivePolicy:
        looks[0] += 1
        if looks[0] == 2:
            step()
        return world.rules()

    return world.another(rules=rules)


def after_the_next_read(world: World, step: Callable[[], object], reads: int = 1) -> None:
    """Something happens once, as soon as the store has been read so many times and given back."""
    left = [step, *[lambda: None] * (reads - 1)]

    def read(*_: Any) -> None:
        if left:
            left.pop()()

    hooks.listen(world.store.engine, "checkin", read)


def test_a_proposal_that_is_swapped_right_before_the_claim_is_not_what_is_made(
    world: World, tmp_path: Path
) -> None:
    agreed, intruder = world.approved("ana"), Intruder(world, tmp_path)
    swapped = replace(intruder.proposal(agreed), nonce="0" * 32)
    executor = before_the_claim(world, lambda: intruder.repropose(agreed, swapped))
    assert executor.execute_change(agreed.id) == "REVOKED"
    assert "another proposal now" in world.change_client.get_redacted_change(agreed.id).note
    assert world.board.written == []


def test_a_halt_right_before_the_claim_holds_the_change_back(world: World) -> None:
    agreed = world.approved("ana")
    executor = before_the_claim(world, lambda: world.change_store.halt_all_changes("odd", actor="oidc:dan"))
    with pytest.raises(RetryLater, match="halted"):
        executor.execute_change(agreed.id)
    assert world.state(agreed) == "APPROVED"
    assert world.board.written == []


def test_a_digest_that_the_store_says_was_executed_is_not_executed_whatever_the_record_says(
    world: World,
) -> None:
    agreed = world.approved("ana")
    row = {"digest": agreed.digest, "change": agreed.id, "cluster": "prod", "at": "2026-11-23T12:00:00Z"}
    with world.store.write() as connection:
        connection.execute(insert(execution).values(**row))
    assert world.executor.execute_change(agreed.id) == "REVOKED"
    assert "executed before" in world.change_client.get_redacted_change(agreed.id).note
    assert world.board.written == []


def test_an_executor_that_slept_through_its_claim_sends_nothing_and_leaves_the_end_to_the_next(
    world: World,
) -> None:
    agreed = world.approved("ana")

    def slept(_: str) -> Any:
        take_over(world)

    assert world.another(credentials=slept).execute_change(agreed.id) == "FAILED"
    assert "died before anything was sent" in world.change_client.get_redacted_change(agreed.id).note
    assert world.board.written == []


def test_a_run_that_breaks_off_after_its_claim_was_taken_over_does_not_overwrite_what_is_known(
    world: World,
) -> None:
    class Cut(Writes):
        def patch(self, *args: Any, **more: Any) -> Mapping[str, Any]:
            take_over(world)
            world.board.down = True
            raise NotSent("no connection")

    agreed = drained(world)
    executor = world.another(mutator=lambda _: Cut(world.board))
    assert executor.execute_change(agreed.id) == "OUTCOME_UNKNOWN"
    assert "its executor died" in world.change_client.get_redacted_change(agreed.id).note
    world.board.down = False
    ripen(world)
    world.executor.recover_abandoned_changes()
    assert world.state(agreed) == "SUCCEEDED"


def test_a_process_that_ends_does_not_let_go_of_what_another_one_holds_by_now(world: World) -> None:
    later = world.clock.now() + timedelta(hours=1)

    def taken_up() -> bool:
        with world.change_store.open_transaction(agreed.id) as transaction:
            transaction.apply_transition("lose", actor="executor-b")
            transaction.apply_transition(
                "resume", actor="executor-b", owner="executor-b", lease_until=format_stored_time(later)
            )
        return True

    agreed = world.approved("ana")
    world.board.slow = True
    executor = world.another(stop=Waiting(taken_up), verify_within=timedelta(hours=1))
    assert executor.execute_change(agreed.id) == "CLAIMED"
    kept, _ = world.change_store.get(agreed.id)
    assert (kept.owner, kept.lease_until) == ("executor-b", later)


def test_a_long_look_at_an_effect_holds_the_claim(world: World) -> None:
    moved: list[int] = []

    def meanwhile() -> bool:
        world.clock.pass_by(seconds=LEASE_DURATION.total_seconds() * 0.6)
        moved.append(world.another().recover_abandoned_changes())
        return len(moved) == 3

    agreed = world.approved("ana")
    world.board.slow = True
    looking = world.another(stop=Waiting(meanwhile), verify_within=timedelta(hours=1))
    assert looking.execute_change(agreed.id) == "CLAIMED"
    assert moved == [0, 0, 0]


def test_what_arrived_late_and_was_taken_up_meanwhile_is_not_said_to_have_never_arrived(
    world: World,
) -> None:
    agreed = world.approved("ana")
    world.board.fault = "late"
    world.board.slow = True
    assert world.executor.execute_change(agreed.id) == "OUTCOME_UNKNOWN"
    ripen(world)
    looking = world.another(stop=Waiting(lambda: True), verify_within=timedelta(hours=1))
    reads = [0]

    def read(_: str) -> None:
        reads[0] += 1
        if reads[0] == 3:  # the object was read, its stamp was not there
            world.board.late.pop()()
            assert looking.recover_abandoned_changes() == 1

    world.board.reached = read
    assert world.executor.recover_abandoned_changes() == 0
    assert world.state(agreed) == "CLAIMED"
    assert world.change_store.get(agreed.id)[0].owner == looking.owner
    assert world.board.written == [agreed.digest]


def test_what_a_person_settled_while_it_was_being_read_stays_settled(world: World) -> None:
    agreed = world.approved("ana")
    world.board.fault = "lost before"
    world.executor.execute_change(agreed.id)
    ripen(world)

    def settled(_: str) -> None:
        world.board.reached = lambda _: None
        world.workflow.resolve_outcome_manually(
            world.decider("ben"), agreed.id, applied=True, reason="I looked"
        )

    world.board.reached = settled
    assert world.executor.recover_abandoned_changes() == 0
    assert world.state(agreed) == "SUCCEEDED"
    assert world.change_client.get_redacted_change(agreed.id).note == "settled by hand: I looked"


def test_two_that_take_up_the_same_dead_run_take_it_up_once(world: World) -> None:
    agreed = world.approved("ana")
    with world.change_store.open_transaction(agreed.id) as transaction:
        transaction.claim_execution(owner="executor-dead", lease_until=world.clock.now(), audit_fields={})
    other = world.another()
    after_the_next_read(world, other.recover_abandoned_changes)
    assert world.executor.recover_abandoned_changes() == 0
    assert [each.state for each in world.change_store.read_history(agreed.id)][-2:] == ["CLAIMED", "FAILED"]


def test_what_was_approved_while_the_sweep_looked_is_not_ended_by_what_it_saw(world: World) -> None:
    asked = world.scale("ana")
    world.clock.pass_by(minutes=61)

    def revoked() -> None:
        world.workflow.revoke_change(world.decider("ana").principal, asked.id, "mine")

    # The sweep first asks whether everything is halted.
    after_the_next_read(world, revoked, reads=2)
    assert world.workflow.close_invalid_changes() == 0
    assert world.state(asked) == "REVOKED"
    assert world.change_client.get_redacted_change(asked.id).note == "revoked: mine"


def test_a_row_that_moved_under_a_turn_is_not_moved_from_where_it_was(world: World) -> None:
    asked = world.scale("ana")
    with world.change_store.open_transaction(asked.id) as transaction:
        transaction.connection.execute(update(changes).where(changes.c.id == asked.id).values(state="DENIED"))
        with pytest.raises(TransitionNotAllowed):
            transaction.apply_transition("approve", actor="oidc:ben")
    assert world.state(asked) == "DENIED"
    assert [each.event for each in world.change_store.read_history(asked.id)] == ["request", "propose"]


def test_a_change_that_does_not_exist_is_not_taken_back(world: World) -> None:
    with pytest.raises(NotFound, match="no change chg-none") as absent:
        world.workflow.revoke_change(world.decider("ben").principal, "chg-none", "x")
    assert absent.value.hint == "interlock proposals lists them"


# The worker, beside others.


def test_a_worker_that_is_ending_begins_no_run(world: World) -> None:
    agreed, stop = world.approved("ana"), threading.Event()
    worker = Worker(
        world.change_store,
        world.workflow,
        world.executor,
        poll_seconds=60,
        stop_event=stop,
        wake_event=threading.Event(),
    )
    stop.set()
    worker.run_single_pass()
    assert world.state(agreed) == "APPROVED"
    assert world.board.written == []


def test_what_may_not_run_now_is_no_problem_of_the_worker(world: World) -> None:
    agreed, worker = world.approved("ana"), world.worker()
    world.board.down = True
    worker.run_single_pass()
    assert worker.problem == ""
    assert world.change_client.get_redacted_change(agreed.id).note.startswith("waits: ")
    assert world.state(agreed) == "APPROVED"


def test_a_look_that_takes_long_is_not_begun_again_by_the_next_pass(world: World) -> None:
    agreed = world.approved("ana")
    world.board.fault = "lost before"
    world.executor.execute_change(agreed.id)
    reached, go_on, readers = threading.Event(), threading.Event(), set[str]()

    def read(point: str) -> None:
        name = threading.current_thread().name
        is_recovery = any(frame.name == "recover_abandoned_changes" for frame in traceback.extract_stack())
        if point == "read" and is_recovery:
            readers.add(name)
            reached.set()
            assert go_on.wait(60)

    world.board.reached = read
    wake = threading.Event()
    worker = Worker(
        world.change_store,
        world.workflow,
        world.executor,
        poll_seconds=60,
        stop_event=threading.Event(),
        wake_event=wake,
    )
    worker.start()
    assert reached.wait(30)
    world.waits = True
    for replicas in (7, 8):  # The second preview shows that a whole pass has gone by.
        request = world.scale("ana", replicas=replicas)
        wake.set()
        wait_for(lambda request=request: world.state(request) == "PROPOSED")
    go_on.set()
    worker.stop()
    assert len(readers) == 1
    assert worker.problem == ""
