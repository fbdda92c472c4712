"""What is kept of a change: each move with its history, its record and its word, all of it or nothing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from sqlalchemy import insert, select, text, update

from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.decisions import Decision, SignedDecision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.execution.audit_lookup import (
    count_sent_steps,
    has_claim_record,
    has_final_event_record,
    has_write_intent_record,
)
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore, parse_write_intent, serialize_write_intent
from interlock.core.audit import AuditLog, Record
from interlock.core.audit.chain import GENESIS, link
from interlock.core.audit.checkpoint import Checkpoint, Sealer
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clock import format_stored_time
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.formats.canonical_json import Digest
from interlock.core.policy.changes import CountedChanges
from interlock.core.store import Store
from interlock.core.store.tables import audit, change, change_event, execution, halt, outbox
from tests.support.gate.policy_values import proposal
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import MovableClock

NOW = "2026-11-23T12:00:00.000000+00:00"
REQUEST = ChangeRequest("scale", {"replicas": 2}, ("oidc:ana", "oidc:ben"), "load is low", "web", True, True)
OTHER_CHANGES = CountedChanges("others", is_built_in=True)
SECOND = timedelta(seconds=1)


class MemoryCheckpoints:
    """A place that keeps what was sealed."""

    name = "memory"

    def __init__(self) -> None:
        self.sizes: list[int] = []

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        self.sizes.append(checkpoint.size)

    def all(self) -> list[Checkpoint]:
        return []


@pytest.fixture
def clock() -> MovableClock:
    return MovableClock()


@pytest.fixture
def checkpoint_store() -> MemoryCheckpoints:
    return MemoryCheckpoints()


@pytest.fixture
def change_store(
    either_store: Store, clock: MovableClock, checkpoint_store: MemoryCheckpoints, tmp_path: Any
) -> ChangeStore:
    sealer = Sealer(
        load_or_create_signing_key(tmp_path / "seal.key"), [checkpoint_store], clock, records_per_checkpoint=1
    )
    return ChangeStore(either_store, AuditLog(either_store, clock, sealer=sealer), clock)


def add(change_store: ChangeStore, id: str = "chg-1", **values: Any) -> None:
    given: dict[str, Any] = {"cluster": "prod", "namespace": "shop", "conversation": "c1"}
    until = change_store.clock.now() + timedelta(minutes=15)
    change_store.add_request(id, values.pop("request", REQUEST), **{**given, "expires_at": until, **values})


def put(change_store: ChangeStore, id: str = "chg-1", **values: Any) -> None:
    with change_store.store.write() as connection:
        connection.execute(update(change).where(change.c.id == id).values(**values))


def rows(change_store: ChangeStore, table: Any) -> list[dict[str, Any]]:
    with change_store.store.read() as connection:
        return [dict(row._mapping) for row in connection.execute(select(table))]


def records(change_store: ChangeStore) -> list[Record]:
    return list(change_store.audit.since())


def newest(change_store: ChangeStore) -> tuple[str, dict[str, Any]]:
    """The newest record, its pseudonyms read as the people that they stand for."""
    record, names = records(change_store)[-1], change_store.audit.names()

    def named(value: Any) -> Any:
        if isinstance(value, list):
            return [named(each) for each in value]
        return names.get(value, value) if isinstance(value, str) else value

    return record.kind, {key: named(value) for key, value in record.body.items()}


# Asked for.


def test_a_request_is_kept_with_its_history_and_its_record(
    change_store: ChangeStore, checkpoint_store: MemoryCheckpoints
) -> None:
    add(change_store)
    kept, signed = change_store.get("chg-1")
    assert kept == ChangeRow(
        id="chg-1", state="REQUESTED", cluster="prod", namespace="shop", conversation="c1",
        requested_at=change_store.clock.now(), expires_at=change_store.clock.now() + timedelta(minutes=15),
        request=REQUEST.to_json(), digest="", proposal=b"", card=None, intent=None, plan=None, outcome=None,
        note="", owner="", lease_until=None, cancelled_by="",
    )  # fmt: skip
    assert signed == []
    assert [vars(each) for each in change_store.read_history("chg-1")] == [
        {"at": NOW, "event": "request", "state": "REQUESTED", "principal": "oidc:ana", "note": ""}
    ]
    assert newest(change_store) == (
        "change.request",
        {
            "change": "chg-1", "action": "scale", "cluster": "prod", "namespace": "shop",
            "requesters": ["oidc:ana", "oidc:ben"], "surface": "web", "automated": True, "break_glass": True,
        },
    )  # fmt: skip
    assert checkpoint_store.sizes == [1]


def test_nothing_is_asked_for_while_everything_is_halted(change_store: ChangeStore) -> None:
    change_store.halt_all_changes("odd", actor="oidc:eve")
    with pytest.raises(PolicyDenied, match="changes are halted: odd") as refused:
        add(change_store)
    assert (refused.value.rule, refused.value.hint) == ("halt", "interlock resume")
    assert rows(change_store, change) == rows(change_store, change_event) == []


def test_a_column_is_told_as_it_is(change_store: ChangeStore) -> None:
    add(change_store)
    later = change_store.clock.now() + timedelta(hours=1)
    columns: dict[str, Any] = {
        "digest": "d" * 64, "proposal": b"bytes", "card": {"a": 1}, "intent": {"b": 2}, "plan": {"c": 3},
        "outcome": {"d": 4}, "note": "n", "owner": "e1", "cancelled_by": "oidc:dan",
    }  # fmt: skip
    put(change_store, **columns, lease_until=format_stored_time(later))
    kept, _ = change_store.get("chg-1")
    assert {name: getattr(kept, name) for name in columns} == columns
    assert kept.lease_until == later
    assert "bytes" not in repr(kept)


@pytest.mark.parametrize(
    "look",
    [
        lambda change_store: change_store.get("chg-0"),
        lambda change_store: change_store.open_transaction("chg-0").__enter__(),
    ],
)
def test_what_was_never_asked_for_is_not_found(
    look: Callable[[ChangeStore], Any], change_store: ChangeStore
) -> None:
    with pytest.raises(NotFound, match="there is no change chg-0") as missing:
        look(change_store)
    assert missing.value.hint == "interlock proposals lists them"


# Moved.


def proposed(change_store: ChangeStore, id: str = "chg-1", **values: Any) -> None:
    add(change_store, id, **values)
    with change_store.open_transaction(id) as transaction:
        transaction.apply_transition("propose", actor="interlock", digest=id.ljust(64, "0"), proposal=b"{}")


def test_a_move_is_state_history_record_and_word_in_one(
    change_store: ChangeStore, checkpoint_store: MemoryCheckpoints
) -> None:
    add(change_store)
    change_store.clock.pass_by(seconds=5)  # type: ignore[attr-defined]
    with change_store.open_transaction("chg-1") as transaction:
        transaction.apply_transition(
            "propose",
            actor="x",
            note="n",
            message="the card",
            audit_fields={"risk": "low"},
            digest="d" * 64,
            owner="o",
        )
        assert (transaction.row.state, transaction.row.note, transaction.row.digest, transaction.row.owner) == (
            "PROPOSED", "n", "d" * 64, "o",
        )  # fmt: skip
        assert checkpoint_store.sizes == [1]
    assert checkpoint_store.sizes == [1, 2]
    later = "2026-11-23T12:00:05.000000+00:00"
    assert vars(change_store.read_history("chg-1")[-1]) == {
        "at": later, "event": "propose", "state": "PROPOSED", "principal": "x", "note": "n",
    }  # fmt: skip
    # The record names the digest that the change had before: a claim is of what was approved.
    assert newest(change_store) == (
        "change.propose",
        {"change": "chg-1", "state": "PROPOSED", "by": "x", "digest": "", "note": "n", "risk": "low"},
    )
    (word,) = rows(change_store, outbox)
    assert (word["conversation"], word["at"]) == ("c1", later)
    said = {"type": "proposal", "change": "chg-1", "state": "PROPOSED", "text": "the card"}
    assert word["event"].items() >= said.items()


def test_a_move_without_words_of_its_own_tells_its_note_and_says_nothing_more(
    change_store: ChangeStore,
) -> None:
    add(change_store)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.apply_transition("revoke", actor="x", note="a mistake")
    assert rows(change_store, outbox)[0]["event"]["text"] == "a mistake"
    add(change_store, "chg-2", conversation="")
    with change_store.open_transaction("chg-2") as transaction:
        transaction.apply_transition("revoke", actor="x")
    assert len(rows(change_store, outbox)) == 1
    assert change_store.get("chg-2")[0].note == ""
    said = {"change": "chg-2", "state": "REVOKED", "by": "x", "digest": "", "note": ""}
    assert newest(change_store) == ("change.revoke", said)


@pytest.mark.parametrize("stored_request", [{**REQUEST.to_json(), "hides_details": True}, ["no request"]])
def test_the_conversation_of_a_requester_who_may_not_read_gets_only_the_state(change_store, stored_request):
    add(change_store)
    put(change_store, request=stored_request)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.apply_transition("refuse", actor="x", note="it has 2 replicas already")
    event = rows(change_store, outbox)[-1]["event"]
    assert (event["state"], event["text"]) == ("DENIED", "")


def test_what_cannot_happen_in_a_state_leaves_nothing_behind(change_store: ChangeStore) -> None:
    add(change_store)

    def halfway() -> None:
        with change_store.open_transaction("chg-1") as transaction:
            transaction.update_columns(note="half done")
            transaction.apply_transition("claim", actor="x")

    with pytest.raises(TransitionNotAllowed, match="it cannot be executed now"):
        halfway()
    assert change_store.get("chg-1")[0].note == ""
    assert len(change_store.read_history("chg-1")) == len(records(change_store)) == 1


def test_a_change_that_moved_under_our_hands_is_not_moved_again(
    change_store: ChangeStore, checkpoint_store: MemoryCheckpoints
) -> None:
    add(change_store)

    def overtaken() -> None:
        with change_store.open_transaction("chg-1") as transaction:
            transaction.connection.execute(update(change).values(state="REVOKED"))
            transaction.apply_transition("propose", actor="x")

    with pytest.raises(TransitionNotAllowed, match="the change is REQUESTED: it cannot be proposed"):
        overtaken()
    assert change_store.get("chg-1")[0].state == "REQUESTED"
    assert (len(records(change_store)), checkpoint_store.sizes) == (1, [1])


def test_a_move_is_of_one_change_alone(change_store: ChangeStore) -> None:
    add(change_store)
    add(change_store, "chg-2")
    with change_store.open_transaction("chg-1") as transaction:
        transaction.apply_transition("propose", actor="x")
        transaction.update_columns(owner="me")
    other, _ = change_store.get("chg-2")
    assert (other.state, other.owner) == ("REQUESTED", "")
    assert change_store.get("chg-1")[0].owner == "me"


def test_what_is_no_move_goes_on_record_with_the_rest_or_not_at_all(
    change_store: ChangeStore, checkpoint_store: MemoryCheckpoints
) -> None:
    add(change_store)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.append_audit_record("change.cancel", {"change": "chg-1"})
    assert newest(change_store) == ("change.cancel", {"change": "chg-1"})
    assert checkpoint_store.sizes == [1, 2]

    def broken() -> None:
        with change_store.open_transaction("chg-1") as transaction:
            transaction.append_audit_record("change.cancel", {"change": "chg-1"})
            raise RuntimeError

    with pytest.raises(RuntimeError):
        broken()
    assert (len(records(change_store)), checkpoint_store.sizes) == (2, [1, 2])


# Decided.


def said(change_store: ChangeStore, who: str, id: str = "chg-1") -> tuple[Decision, SignedDecision]:
    now = change_store.clock.now()
    made = Decision(id, id.ljust(64, "0"), who, "approve", "r", now, "web", now, "")
    return made, SignedDecision(made.to_canonical_json(), f"sig-{who}")


def test_decisions_are_kept_one_each_oldest_first(change_store: ChangeStore) -> None:
    proposed(change_store)
    proposed(change_store, "chg-2")
    for who in ("oidc:cho", "oidc:ben"):
        with change_store.open_transaction("chg-1") as transaction:
            transaction.store_decision(*said(change_store, who))
    with change_store.open_transaction("chg-1") as transaction:
        with pytest.raises(PolicyDenied, match="oidc:ben has decided on this already") as refused:
            transaction.store_decision(*said(change_store, "oidc:ben"))
        assert refused.value.rule == "one-decision-each"
        transaction.apply_transition("vote", actor="x")  # the transaction goes on
        assert transaction.list_decisions() == [
            said(change_store, who)[1] for who in ("oidc:cho", "oidc:ben")
        ]
    with change_store.open_transaction("chg-2") as transaction:
        transaction.store_decision(*said(change_store, "oidc:ben", "chg-2"))
    kept, signed = change_store.get("chg-1")
    assert (len(signed), kept.state) == (2, "PROPOSED")
    assert len(change_store.get("chg-2")[1]) == 1


# Claimed.


def claim(change_store: ChangeStore, id: str = "chg-1", **values: Any) -> None:
    proposed(change_store, id, **values)
    with change_store.open_transaction(id) as transaction:
        transaction.apply_transition("approve", actor="x")
        transaction.claim_execution(
            owner="e1",
            lease_until=change_store.clock.now() + timedelta(minutes=3),
            audit_fields={"policy": "v1"},
        )


def test_a_claim_is_owned_for_a_while_and_counted(change_store: ChangeStore) -> None:
    claim(change_store)
    kept, _ = change_store.get("chg-1")
    assert (kept.state, kept.owner) == ("CLAIMED", "e1")
    assert kept.lease_until == change_store.clock.now() + timedelta(minutes=3)
    digest = "chg-1".ljust(64, "0")
    assert rows(change_store, execution) == [
        {"digest": digest, "change": "chg-1", "cluster": "prod", "at": NOW}
    ]
    assert newest(change_store) == (
        "change.claim",
        {"change": "chg-1", "state": "CLAIMED", "by": "e1", "digest": digest, "note": "", "policy": "v1"},
    )


def test_a_digest_is_claimed_once_whatever_the_row_says(change_store: ChangeStore) -> None:
    claim(change_store)
    put(change_store, state="APPROVED", owner=None, lease_until=None)
    with (
        pytest.raises(PolicyDenied, match="this proposal was executed before") as refused,
        change_store.open_transaction("chg-1") as transaction,
    ):
        transaction.claim_execution(owner="e2", lease_until=change_store.clock.now(), audit_fields={})
    assert refused.value.rule == "single-use"
    assert change_store.get("chg-1")[0].state == "APPROVED"
    assert len(rows(change_store, execution)) == 1


def test_what_is_not_approved_is_not_claimed(change_store: ChangeStore) -> None:
    proposed(change_store)
    with pytest.raises(TransitionNotAllowed), change_store.open_transaction("chg-1") as transaction:
        transaction.claim_execution(owner="e1", lease_until=change_store.clock.now(), audit_fields={})
    assert rows(change_store, execution) == []


def test_what_was_claimed_in_this_cluster_since_then_is_counted_and_this_one_is_not(
    change_store: ChangeStore,
) -> None:
    start = change_store.clock.now()
    for number, cluster in ((1, "prod"), (2, "lab"), (3, "prod"), (4, "prod")):
        claim(change_store, f"chg-{number}", cluster=cluster)
        change_store.clock.pass_by(seconds=1)  # type: ignore[attr-defined]
    with change_store.open_transaction("chg-4") as transaction:
        assert transaction.list_execution_times_since(start - SECOND, counted=OTHER_CHANGES) == [
            start,
            start + 2 * SECOND,
        ]
        assert transaction.list_execution_times_since(start, counted=OTHER_CHANGES) == [start + 2 * SECOND]
        assert transaction.list_execution_times_since(start + 2 * SECOND, counted=OTHER_CHANGES) == []
    with change_store.open_transaction("chg-2") as transaction:
        assert transaction.list_execution_times_since(start - SECOND, counted=OTHER_CHANGES) == []


def test_each_signed_step_counts_and_a_removed_proposal_counts_once(change_store: ChangeStore) -> None:
    sequence = proposal(step_count=3)
    claim(change_store)
    put(change_store, proposal=sequence.to_canonical_json())
    with change_store.store.write() as connection:
        connection.execute(update(execution).values(digest=sequence.digest))
    proposed(change_store, "chg-2")
    now = change_store.clock.now()
    with change_store.open_transaction("chg-2") as transaction:
        assert transaction.list_execution_times_since(now - SECOND, counted=OTHER_CHANGES) == [now, now, now]
    put(change_store, proposal=None)
    with change_store.open_transaction("chg-2") as transaction:
        assert transaction.list_execution_times_since(now - SECOND, counted=OTHER_CHANGES) == [now]


def test_a_write_intent_is_read_as_it_was_stored(change_store: ChangeStore) -> None:
    intent = WriteIntent(
        target=Target("prod", "nodes", "", "n1"),
        digest=Digest("d" * 64),
        verb="patch",
        version="7",
        marks={"unschedulable": True},
        inverse=UndoRequest("uncordon", {"name": "n1"}),
    )
    add(change_store)
    put(change_store, intent=serialize_write_intent(intent))
    change_row, _ = change_store.get("chg-1")
    assert parse_write_intent(change_row.intent) == intent


# Looked through.


def test_a_conversation_lists_only_its_own_changes(change_store: ChangeStore) -> None:
    add(change_store, "chg-1", conversation="c1")
    add(change_store, "chg-2", conversation="c2")
    change_rows = change_store.list_changes_in_states((), conversation="c2")
    assert [change_row.id for change_row in change_rows] == ["chg-2"]


def test_a_list_longer_than_one_page_holds_each_change_once(change_store: ChangeStore) -> None:
    change_ids = [f"chg-{number:04}" for number in range(1_010)]
    add(change_store, change_ids[0])
    (first_row,) = rows(change_store, change)
    copied_rows = [{**first_row, "id": change_id} for change_id in change_ids[1:]]
    with change_store.store.write() as connection:
        connection.execute(insert(change), copied_rows)
    change_rows = change_store.list_changes_in_states((), limit=2_000)
    assert [change_row.id for change_row in change_rows] == change_ids


def test_changes_are_listed_newest_first_by_state_and_no_more_than_asked_for(
    change_store: ChangeStore,
) -> None:
    for id in ("chg-b", "chg-a"):
        add(change_store, id)
    change_store.clock.pass_by(seconds=1)  # type: ignore[attr-defined]
    proposed(change_store, "chg-c")

    def listed(*states: Any, **more: Any) -> list[str]:
        return [kept.id for kept in change_store.list_changes_in_states(states, **more)]

    assert listed() == ["chg-c", "chg-a", "chg-b"]
    assert listed("REQUESTED") == ["chg-a", "chg-b"]
    assert listed("REQUESTED", "PROPOSED") == ["chg-c", "chg-a", "chg-b"]
    assert listed("DENIED") == []
    assert listed(limit=2) == ["chg-c", "chg-a"]


@pytest.mark.parametrize(
    "broken", [{"request": []}, {"requested_at": "x"}, {"expires_at": "x"}, {"lease_until": "x"}]
)
def test_a_row_that_makes_no_sense_is_left_out_and_hides_no_other(
    broken: dict[str, Any], change_store: ChangeStore
) -> None:
    for id in ("chg-1", "chg-2", "chg-3"):
        add(change_store, id)
    put(change_store, "chg-2", **broken)
    assert [kept.id for kept in change_store.list_changes_in_states(())] == ["chg-1", "chg-3"]


@pytest.mark.parametrize("written", ["[" * 3_000 + "]" * 3_000, "{", "null", ""])
def test_what_cannot_even_be_read_is_left_out_and_hides_no_other(
    written: str, change_store: ChangeStore
) -> None:
    """The chat side of a split gate may add rows, and may be compromised."""
    for id in ("chg-1", "chg-2", "chg-3"):
        add(change_store, id)
    with change_store.store.write() as connection:
        held = text("UPDATE change SET request = :written WHERE id = 'chg-2'")
        connection.execute(held, {"written": written})
    assert [kept.id for kept in change_store.list_changes_in_states(())] == ["chg-1", "chg-3"]


def test_the_history_of_a_change_is_its_own_from_the_oldest_on(change_store: ChangeStore) -> None:
    add(change_store, "chg-2")
    proposed(change_store)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.apply_transition("deny", actor="oidc:ben", note="no")
    assert [(each.event, each.principal) for each in change_store.read_history("chg-1")] == [
        ("request", "oidc:ana"), ("propose", "interlock"), ("deny", "oidc:ben"),
    ]  # fmt: skip


# Halted.


def test_a_halt_and_its_end_are_kept_and_on_record(
    change_store: ChangeStore, checkpoint_store: MemoryCheckpoints
) -> None:
    add(change_store)
    assert change_store.read_halt_reason() == ""
    change_store.halt_all_changes("odd", actor="oidc:eve")
    assert newest(change_store) == ("changes.halt", {"by": "oidc:eve", "reason": "odd"})
    assert change_store.read_halt_reason() == "odd"
    with change_store.open_transaction("chg-1") as transaction:
        assert transaction.read_halt_reason() == "odd"
    change_store.clock.pass_by(seconds=5)  # type: ignore[attr-defined]
    change_store.lift_halts("found it", actor="oidc:ben", last_halt_id=change_store.read_latest_halt_id())
    assert newest(change_store) == ("changes.resume", {"by": "oidc:ben", "reason": "found it"})
    assert change_store.read_halt_reason() == ""
    with change_store.open_transaction("chg-1") as transaction:
        assert transaction.read_halt_reason() == ""
    (kept,) = rows(change_store, halt)
    assert (kept["at"], kept["principal"], kept["reason"]) == (NOW, "oidc:eve", "odd")
    assert (kept["lifted_at"], kept["lifted_by"]) == ("2026-11-23T12:00:05.000000+00:00", "oidc:ben")
    assert checkpoint_store.sizes == [1, 2, 3]


# On record.


def test_a_claim_counts_from_the_record_on_that_the_proposal_was_made_at(change_store: ChangeStore) -> None:
    log = change_store.audit
    assert not has_claim_record(log, "d1", 0)
    at = log.append("change.claim", {"digest": "d1"}).seq
    assert has_claim_record(log, "d1", at - 1)
    assert not has_claim_record(log, "d1", at)
    assert not has_claim_record(log, "d2", 0)
    assert not has_final_event_record(log, "d1", 0)


def test_what_was_about_to_be_sent_is_known_from_the_very_first_record_on(change_store: ChangeStore) -> None:
    assert not has_write_intent_record(change_store.audit, "d1")
    change_store.audit.append("change.intend", {"digest": "d1"})
    assert has_write_intent_record(change_store.audit, "d1") is True
    assert has_write_intent_record(change_store.audit, "d2") is False


def test_the_sent_steps_are_the_highest_step_of_a_digest_after_a_record(change_store: ChangeStore) -> None:
    audit_log = change_store.audit
    audit_log.append("change.intend", {"digest": "d1", "step": 1})
    second_step = audit_log.append("change.intend", {"digest": "d1", "step": 2})
    audit_log.append("change.intend", {"digest": "d2", "step": 5})
    audit_log.append("change.intend", {"digest": "d3"})
    assert count_sent_steps(audit_log, "d1", after=0) == 2
    assert count_sent_steps(audit_log, "d1", after=second_step.seq) == 0
    assert count_sent_steps(audit_log, "d3", after=0) == 0


@pytest.mark.parametrize("body", [b"[" * 3_000, b"{", b'{"digest": 1}', b"\xff"])
def test_a_record_that_nobody_can_read_is_no_claim_and_hides_none(
    body: bytes, change_store: ChangeStore
) -> None:
    """The chat side of a split gate may add records, and may be compromised."""
    row = {"seq": 1, "at": NOW, "kind": "change.claim", "body": body, "previous": "", "hash": "h"}
    with change_store.store.write() as connection:
        connection.execute(insert(audit).values(**row))
    assert not has_claim_record(change_store.audit, "d1", 0)
    change_store.audit.append("change.claim", {"digest": "d1"})
    assert has_claim_record(change_store.audit, "d1", 0)


def test_a_record_nested_too_deep_to_be_read_is_said_to_be_none(change_store: ChangeStore) -> None:
    body = b"[" * 3_000
    row = {"seq": 1, "at": NOW, "kind": "x", "body": body, "previous": GENESIS, "hash": link(GENESIS, body)}
    with change_store.store.write() as connection:
        connection.execute(insert(audit).values(**row))
    found = change_store.audit.verify()
    assert not found.intact
    assert found.problem == "record 1 is no record"


ENDS = ("succeed", "fail", "deny", "expire", "revoke", "stale")


@pytest.mark.parametrize(
    "event", [*ENDS, "propose", "vote", "approve", "claim", "lose", "resume", "intend", "step"]
)
def test_what_ended_on_record_has_ended_and_nothing_else_has(event: str, change_store: ChangeStore) -> None:
    at = change_store.audit.append(f"change.{event}", {"digest": "d1"}).seq
    assert has_final_event_record(change_store.audit, "d1", at - 1) is (event in ENDS)
    assert not has_final_event_record(change_store.audit, "d1", at)
    assert not has_final_event_record(change_store.audit, "d2", 0)
    assert has_claim_record(change_store.audit, "d1", 0) is (event == "claim")


def list_outbox_texts(change_store):
    return [row["event"]["text"] for row in rows(change_store, outbox)]


def test_an_event_without_a_transition_is_recorded_for_its_own_change(change_store):
    add(change_store)
    add(change_store, "chg-2")
    with change_store.open_transaction("chg-1") as transaction:
        assert not transaction.has_event("review")
        transaction.record_event("review", actor="oidc:cho", note="agreed", audit_fields={})
        assert transaction.has_event("review")
    with change_store.open_transaction("chg-2") as transaction:
        assert not transaction.has_event("review")
    assert records(change_store)[-1].kind == "change.review"
    assert list_outbox_texts(change_store)[-1] == "agreed"


def test_a_repeated_note_reaches_the_conversation_once(change_store):
    add(change_store)
    for _ in range(2):
        with change_store.open_transaction("chg-1") as transaction:
            transaction.update_note("waits for a cap")
    assert list_outbox_texts(change_store).count("waits for a cap") == 1


@pytest.mark.parametrize("conversation", ["", "c1"])
def test_a_claim_is_announced_once_and_counts_for_other_changes(conversation, change_store, clock):
    add(change_store, conversation=conversation)
    add(change_store, "chg-2")
    put(change_store, state="APPROVED", digest=proposal().digest, proposal=proposal().to_canonical_json())
    earlier_texts = list_outbox_texts(change_store)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.claim_execution(owner="executor", lease_until=clock.now(), audit_fields={})
    assert list_outbox_texts(change_store) == [*earlier_texts, ""]
    other_row, _ = change_store.get("chg-2")
    assert change_store.list_other_execution_times(
        other_row.cluster, other_row.digest, since=clock.now() - SECOND, counted=OTHER_CHANGES
    ) == [clock.now()]


def test_only_a_process_with_outdated_settings_advises_a_restart(change_store, clock):
    outdated_store = ChangeStore(
        change_store.store, change_store.audit, clock, has_outdated_settings=lambda: True
    )
    assert change_store.add_restart_advice("refused") == "refused"
    assert outdated_store.add_restart_advice("refused").startswith("refused. The process that decided this")


# Joined and withdrawn.


def list_told_events(change_store):
    return [
        (row["conversation"], row["event"]["change"], row["event"]["state"], row["event"]["text"])
        for row in rows(change_store, outbox)
    ]


@pytest.mark.parametrize(
    ("card", "joiners"),
    [({"requesters": ["ana", "cho"]}, ("cho",)), ({"requesters": ["ana"]}, ()), (["ana"], ())],
)
def test_the_joiners_of_a_proposal_are_the_further_requesters_on_its_card(change_store, card, joiners):
    add(change_store)
    put(change_store, proposal=proposal().to_canonical_json(), digest=proposal().digest, card=card)
    row, _ = change_store.get("chg-1")
    assert row.load_proposal() == proposal(joiners=joiners)


def test_a_joined_request_ends_silently_and_leads_to_the_other_change(change_store, checkpoint_store):
    add(change_store)
    add(change_store, "chg-2", conversation="c2")
    with change_store.open_transaction("chg-1") as transaction:
        transaction.include_change("chg-2").end_as_joined(transaction.row, REQUEST)
    assert change_store.follow_join("chg-2") == change_store.follow_join("chg-1") == change_store.get("chg-1")
    note = "joined chg-1, which asks for the same"
    assert newest(change_store) == (
        "change.revoke",
        {
            "change": "chg-2",
            "state": "REVOKED",
            "by": "oidc:ana",
            "digest": "",
            "note": note,
            "joined": "chg-1",
        },
    )
    assert checkpoint_store.sizes == [1, 2, 3]
    assert list_told_events(change_store) == []


@pytest.mark.parametrize(("state", "joined_change"), [("REQUESTED", "chg-1"), ("REVOKED", "")])
def test_a_request_that_did_not_end_by_joining_leads_nowhere_else(change_store, state, joined_change):
    add(change_store)
    add(change_store, "chg-2", request=replace(REQUEST, joined_change=joined_change))
    put(change_store, "chg-2", state=state)
    assert change_store.follow_join("chg-2") == change_store.get("chg-2")


def test_a_proposed_change_cannot_join_another(change_store):
    add(change_store)
    put(change_store, state="PROPOSED")
    with change_store.open_transaction("chg-1") as transaction, pytest.raises(TransitionNotAllowed):
        transaction.end_as_joined(transaction.row, REQUEST)


def test_a_conversation_that_joins_is_told_at_once_under_the_id_of_its_request(change_store):
    add(change_store)
    joined_request = replace(REQUEST, joined_conversations={"c" * 65: "chg-2"})
    with change_store.open_transaction("chg-1") as transaction:
        transaction.update_columns(request=joined_request.to_json())
        transaction.notify_conversations("PROPOSED", "it waits")
    assert list_told_events(change_store) == [
        ("c1", "chg-1", "PROPOSED", "it waits"),
        ("c" * 64, "chg-2", "PROPOSED", "it waits"),
    ]


def test_an_announcement_and_an_event_for_the_notifiers_have_no_text(change_store):
    add(change_store)
    add(change_store, "chg-2", conversation="")
    change_store.announce_change(change_store.get("chg-1")[0])
    with change_store.open_transaction("chg-2") as transaction:
        transaction.ensure_notifiers_are_told()
    assert list_told_events(change_store) == [
        ("c1", "chg-1", "REQUESTED", ""),
        ("", "chg-2", "REQUESTED", ""),
    ]


def test_a_change_with_a_withdrawal_in_its_history_cannot_be_claimed(change_store):
    add(change_store)
    put(change_store, state="APPROVED", digest="d" * 64)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.record_event("withdraw", actor="oidc:ana", note="", audit_fields={})
    with pytest.raises(PolicyDenied, match="withdrew"), change_store.open_transaction("chg-1") as transaction:
        transaction.claim_execution(owner="executor", lease_until=change_store.clock.now(), audit_fields={})
    assert rows(change_store, execution) == []


@pytest.mark.parametrize(
    ("fields", "counts"),
    [({}, [1, 0, 1]), ({"confined_to": ("shop",)}, [1, 1, 0]), ({"returns": "chg-0"}, [0, 0, 0])],
)
def test_what_one_person_may_sign_can_be_counted_apart_and_a_return_never_counts(
    change_store, fields, counts
):
    signed = proposal(**fields)
    claim(change_store)
    put(change_store, proposal=signed.to_canonical_json())
    with change_store.store.write() as connection:
        connection.execute(update(execution).values(digest=signed.digest))
    since = change_store.clock.now() - SECOND
    assert counts == [
        len(
            change_store.list_other_execution_times(
                "prod", "", since=since, counted=CountedChanges(counted, is_built_in=True)
            )
        )
        for counted in ("all", "confined", "others")
    ]


def test_an_end_is_listed_from_when_it_is_due_until_it_is_cleared(change_store, clock):
    add(change_store)
    add(change_store, "chg-2")
    ending = Ending(at=clock.now())
    with change_store.open_transaction("chg-1") as transaction:
        transaction.store_ending(ending, due_at=clock.now())
    assert [row.ending for row in change_store.list_ending_changes()] == [ending]
    assert len(change_store.list_ending_changes(due_by=clock.now())) == 1
    assert change_store.list_ending_changes(due_by=clock.now() - SECOND) == []
    with change_store.open_transaction("chg-1") as transaction:
        transaction.store_ending(None, due_at=None)
    assert change_store.list_ending_changes() == [] and change_store.get("chg-1")[0].ending is None


def test_a_related_request_has_the_place_of_its_change_and_is_sealed(change_store, checkpoint_store, clock):
    add(change_store)
    with change_store.open_transaction("chg-1") as transaction:
        transaction.add_related_request("chg-2", REQUEST, expires_at=clock.now())
    row = change_store.get("chg-2")[0]
    assert (row.cluster, row.namespace, row.conversation, row.expires_at) == ("prod", "shop", "", clock.now())
    assert checkpoint_store.sizes == [1, 2]


def test_a_stored_decision_returns_what_covers_its_reason(change_store, clock):
    add(change_store)
    decision = Decision("chg-1", "d", "ben", "approve", "why", clock.now(), "web", None, "")
    with change_store.open_transaction("chg-1") as transaction:
        assert transaction.store_decision(decision, SignedDecision(b"body", "00"))
