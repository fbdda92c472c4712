"""Carrying out: once, as approved, and what becomes of it when something breaks in between."""

from __future__ import annotations

import threading
from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.execution.executor import Credentials, create_http_mutator
from interlock.approvals.gate.execution.journal import SqlStepJournal
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.execution.recorder import MAX_IN_FLIGHT_TIME
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.core.clusters.relations import ManagedBy
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import PolicyDenied
from tests.support.gate.runs import WEB, Died, died, drained, outcome, ripen
from tests.support.gate.world import World


def recovered(world: World) -> str:
    """What a fresh executor makes of what the last one left, once its claim lapsed and the loss is ripe."""
    ripen(world)
    other = world.another()
    other.recover_abandoned_changes()
    ripen(world)
    other.recover_abandoned_changes()
    return world.change_client.list_visible_changes(world.who("ana"))[0].state


def test_what_is_not_approved_is_not_run_and_left_as_it_is(world: World) -> None:
    asked = world.scale("ana")
    with pytest.raises(TransitionNotAllowed, match="PROPOSED"):
        world.executor.execute_change(asked.id)
    assert world.state(asked) == "PROPOSED"


def test_the_credentials_of_a_cluster_make_the_client_that_changes_it() -> None:
    made = create_http_mutator(Credentials(Endpoint("http://127.0.0.1:1"), Endpoint("http://127.0.0.1:1")))
    assert isinstance(made, HttpMutator)
    with pytest.raises(NotSent, match="no connection"):  # and not for want of an Alertmanager
        made.expire_silence("0" * 8 + "-0000-0000-0000-" + "0" * 12)
    made.close()


@pytest.mark.parametrize("fault", ["not sent", "answered"])
def test_a_write_that_changed_nothing_has_failed_and_is_not_sent_again(fault: Any, world: World) -> None:
    change = world.approved("ana")
    world.board.fault = fault
    assert world.executor.execute_change(change.id) == "FAILED"
    assert outcome(world, change)["changed"] is False
    assert outcome(world, change)["inverse"] is None
    assert world.board.written == []


def test_a_lost_answer_is_unknown_until_the_stamp_is_found(world: World) -> None:
    change = world.approved("ana")
    world.board.fault = "lost after"
    assert world.executor.execute_change(change.id) == "OUTCOME_UNKNOWN"
    assert world.executor.recover_abandoned_changes() == 1
    assert world.state(change) == "SUCCEEDED"
    assert world.board.written == [change.digest]


def test_a_request_that_never_arrived_is_settled_only_when_it_cannot_arrive_any_more(world: World) -> None:
    change = world.approved("ana")
    world.board.fault = "lost before"
    assert world.executor.execute_change(change.id) == "OUTCOME_UNKNOWN"
    assert world.executor.recover_abandoned_changes() == 0
    assert world.state(change) == "OUTCOME_UNKNOWN"
    world.clock.pass_by(seconds=MAX_IN_FLIGHT_TIME.total_seconds() + 1)
    assert world.executor.recover_abandoned_changes() == 1
    assert world.state(change) == "FAILED"
    assert outcome(world, change)["changed"] is False


def test_a_cluster_that_cannot_be_read_settles_nothing(world: World) -> None:
    change = world.approved("ana")
    world.board.fault = "lost after"
    world.executor.execute_change(change.id)
    world.board.down = True
    assert world.executor.recover_abandoned_changes() == 0
    assert "not settled" in world.change_client.get_redacted_change(change.id).note
    world.board.down = False
    world.executor.recover_abandoned_changes()
    assert world.state(change) == "SUCCEEDED"


def test_an_executor_that_died_before_it_meant_anything_changed_nothing(world: World) -> None:
    change = world.approved("ana")
    with pytest.raises(Died):
        world.another(credentials=lambda _: died()).execute_change(change.id)
    assert world.state(change) == "CLAIMED"
    assert world.another().recover_abandoned_changes() == 0
    assert recovered(world) == "FAILED"
    assert world.board.written == []


def test_an_executor_that_died_before_the_call_is_settled_by_reading(world: World) -> None:
    change = world.approved("ana")
    world.board.at_write = died
    with pytest.raises(Died):
        world.executor.execute_change(change.id)
    world.board.at_write = lambda: None
    assert recovered(world) == "FAILED"
    assert world.board.written == []


def test_an_executor_whose_claim_lapsed_sends_nothing(world: World) -> None:
    change = world.approved("ana")
    journal = SqlStepJournal(world.change_store, change.id, "somebody", world.signer)
    with pytest.raises(PolicyDenied, match="lapsed"):
        journal.renew_lease()


@pytest.mark.parametrize(
    ("between", "state"),
    [
        ({"spec": {"replicas": 5}}, "STALE"),
        ({"metadata": {"uid": "another"}}, "STALE"),
        ({"spec": {"replicas": 2}}, "STALE"),
        ({"metadata": {"annotations": {"argocd.argoproj.io/tracking-id": "app:x"}}}, "REVOKED"),
    ],
)
def test_an_object_that_is_not_what_was_approved_is_left_alone(
    between: dict[str, Any], state: str, world: World
) -> None:
    change = world.approved("ana")
    world.board.edit(*WEB, between)
    assert world.executor.execute_change(change.id) == state
    assert world.board.written == []


def test_a_status_that_moves_every_second_voids_nothing(world: World) -> None:
    change = world.approved("ana")
    for _ in range(5):
        world.board.churn(*WEB)
    assert world.executor.execute_change(change.id) == "SUCCEEDED"


def test_what_gitops_keeps_is_refused_unless_the_rules_allow_it(world: World) -> None:
    world.around.owned["web"] = ManagedBy("argocd", "shop", "Application shop", reverts=True)
    assert "would undo" in world.scale("ana").note
    world.changes(gitops_owned=["live"])
    change = world.approved("ana")
    assert world.change_client.get_redacted_change(change.id).card.owner  # type: ignore[union-attr]
    assert world.executor.execute_change(change.id) == "SUCCEEDED"


def test_a_requester_who_lost_their_rights_in_the_cluster_gets_nothing_made(world: World) -> None:
    change = world.approved("ana")
    world.rights.refused.add("oidc:ana")
    assert world.executor.execute_change(change.id) == "REVOKED"
    assert "does not let" in world.change_client.get_redacted_change(change.id).note
    assert world.scale("ana").state == "DENIED"


def test_a_cluster_that_does_not_answer_is_waited_for(world: World) -> None:
    change = world.approved("ana")
    world.board.down = True
    with pytest.raises(RetryLater):
        world.executor.execute_change(change.id)
    assert world.state(change) == "APPROVED"
    world.board.down = False
    assert world.executor.execute_change(change.id) == "SUCCEEDED"


def test_no_more_is_made_in_an_hour_than_the_cap_says(world: World) -> None:
    world.changes(defaults={"executions_per_hour": 1})
    first, second = world.approved("ana", "ben"), world.approved("ana", "ben", replicas=4)
    world.executor.execute_change(first.id)
    third = world.approved("ana", "ben", replicas=6)
    with pytest.raises(RetryLater):
        world.executor.execute_change(third.id)
    world.clock.pass_by(minutes=61)
    assert world.executor.execute_change(second.id) in ("EXPIRED", "STALE")
    fourth = world.approved("ana", "ben", replicas=7)
    assert world.executor.execute_change(fourth.id) == "SUCCEEDED"


def test_what_expired_while_it_waited_is_not_made(world: World) -> None:
    change = world.approved("ana")
    world.clock.pass_by(hours=2)
    assert world.executor.execute_change(change.id) == "EXPIRED"


def test_an_effect_that_does_not_come_is_told_with_what_would_undo_it(world: World) -> None:
    change = world.approved("ana")
    world.board.slow = True
    assert world.executor.execute_change(change.id) == "FAILED"
    found = outcome(world, change)
    assert (found["changed"], found["verified"]) == (True, False)
    assert found["inverse"]["action"] == "scale"
    assert found["inverse"]["args"]["replicas"] == 3


def test_a_drain_is_made_step_by_step(world: World) -> None:
    change = drained(world)
    assert world.executor.execute_change(change.id) == "SUCCEEDED"
    assert world.board.verbs == ["patch", "evict", "evict", "evict"]
    steps = [record.body["step"] for record in world.audit.since() if record.kind == "change.step"]
    assert len(steps) == 8
    assert outcome(world, change)["inverse"]["action"] == "uncordon"


def test_a_drain_whose_executor_died_is_gone_on_with_and_evicts_nobody_twice(world: World) -> None:
    change = drained(world)
    left = [3]

    def dies() -> None:
        left[0] -= 1
        if left[0] == 0:
            died()

    world.board.at_write = dies
    with pytest.raises(Died):
        world.executor.execute_change(change.id)
    assert world.board.verbs == ["patch", "evict"]
    assert recovered(world) == "SUCCEEDED"
    assert world.board.verbs == ["patch", "evict", "evict", "evict"]
    assert world.audit.verify().intact


def test_a_drain_that_is_cancelled_stops_between_two_steps(world: World) -> None:
    change = drained(world)
    count = [0]

    def cancels() -> None:
        count[0] += 1
        if count[0] == 2:
            world.workflow.revoke_change(world.decider("ana").principal, change.id, "wrong node")

    world.board.at_write = cancels
    assert world.executor.execute_change(change.id) == "FAILED"
    assert world.change_client.get_redacted_change(change.id).note == "cancelled"
    assert world.board.verbs == ["patch", "evict"]
    assert outcome(world, change)["changed"] is True
    assert outcome(world, change)["inverse"]["action"] == "uncordon"


def test_a_halt_stops_a_drain_between_two_steps(world: World) -> None:
    change = drained(world)
    world.board.at_write = lambda: world.change_store.halt_all_changes("odd", actor="oidc:dan")
    assert world.executor.execute_change(change.id) == "FAILED"
    assert world.change_client.get_redacted_change(change.id).note == "halted: odd"
    assert world.board.verbs == ["patch"]


def test_a_drain_that_people_no_longer_agree_on_is_not_gone_on_with(world: World) -> None:
    change = drained(world)
    world.board.at_write = lambda: died() if world.board.verbs else None
    with pytest.raises(Died):
        world.executor.execute_change(change.id)
    from tests.support.gate.world import HEADER

    world.bundle({**HEADER, "groups": {"sre": ["oidc:ana", "oidc:ben"]}})
    assert recovered(world) == "FAILED"
    assert "not gone on with" in world.change_client.get_redacted_change(change.id).note
    assert outcome(world, change)["changed"] is True


def test_an_interrupted_drain_is_not_resumed_after_its_approval_expired(world: World) -> None:
    change = drained(world)
    world.board.at_write = lambda: died() if world.board.verbs else None
    with pytest.raises(Died):
        world.executor.execute_change(change.id)
    writes_before = list(world.board.verbs)
    world.clock.pass_by(days=30)
    assert recovered(world) == "FAILED"
    assert "expired" in world.change_client.get_redacted_change(change.id).note
    assert world.board.verbs == writes_before
    assert outcome(world, change)["inverse"]["action"] == "uncordon"


def test_a_process_that_ends_leaves_a_drain_to_the_next(world: World) -> None:
    import threading

    stop = threading.Event()
    change = drained(world)
    world.board.at_write = stop.set
    assert world.another(stop=stop).execute_change(change.id) == "CLAIMED"
    assert world.board.verbs == ["patch"]
    world.board.at_write = lambda: None
    assert recovered(world) == "SUCCEEDED"
    assert world.board.verbs == ["patch", "evict", "evict", "evict"]


def test_a_drain_on_a_cluster_that_went_away_is_taken_up_when_it_is_back(world: World) -> None:
    change = drained(world)

    def goes() -> None:
        world.board.down = True

    world.board.at_write = goes
    assert world.executor.execute_change(change.id) == "OUTCOME_UNKNOWN"
    world.board.at_write = lambda: None
    world.board.down = False
    assert recovered(world) == "SUCCEEDED"
    assert world.board.verbs == ["patch", "evict", "evict", "evict"]


def test_a_drain_names_its_step_and_what_it_waits_for(world: World) -> None:
    change = drained(world, patience=600)
    deadline = world.clock.now() + timedelta(seconds=600)
    world.board.blocked = True
    notes = []

    def read_note() -> None:
        notes.append(world.change_client.get_redacted_change(change.id).note)

    class EndingBlock(threading.Event):
        def wait(self, timeout: float | None = None) -> bool:
            read_note()
            world.board.blocked = False
            return False

    world.board.at_write = read_note
    assert world.another(stop=EndingBlock()).execute_change(change.id) == "SUCCEEDED"
    cordon_note, waiting_note, _, next_note, last_note = notes
    assert cordon_note == "step 1 of 4 (cordon n1)"
    assert waiting_note.startswith("step 2 of 4 (evict shop/")
    assert f"waits until {deadline:%H:%M} UTC for the cluster to allow it: a budget" in waiting_note
    assert next_note.startswith("step 3 of 4") and last_note == next_note
