"""Split mode: what the chat side's own database role can do to a change is ask for it, and stop everything."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from sqlalchemy import create_engine, insert, text, update
from sqlalchemy.exc import ProgrammingError

from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.record.withdrawals import record_withdrawal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Inbox, NewDelivery
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import Store, open_store
from interlock.core.store import tables as t
from tests.support.database.postgres import Postgres
from tests.support.gate.world import World


@dataclass
class Split:
    """Two processes' views of one database."""

    chat: World
    approvals: World


def as_role(url: str, role: str) -> Store:
    """The store as one of the two roles."""
    return Store(create_engine(url, connect_args={"options": f"-c role={role}"}))


@pytest.fixture
def split(postgres: Postgres, postgres_url: str, repo_root: Path, tmp_path: Path) -> Iterator[Split]:
    """A database with both roles; the approvals side started first."""
    owner = open_store(postgres_url)
    with owner.engine.begin() as connection:
        connection.exec_driver_sql(
            (repo_root / "deploy" / "postgres-roles.sql").read_text().replace("%", "%%")
        )
    chat, approvals = (as_role(postgres_url, f"interlock_{name}") for name in ("chat", "approvals"))
    second = World(approvals, tmp_path)
    second.board.workload()
    second.rules()
    first = World(chat, tmp_path)
    first.board = second.board
    yield Split(first, second)
    for store in (owner, chat, approvals):
        store.close()


def test_a_change_asked_for_by_the_chat_side_is_decided_and_made_by_the_other(split: Split) -> None:
    split.chat.waits = True
    asked = split.chat.scale("ana")
    assert asked.state == "REQUESTED"
    assert split.approvals.workflow.list_pending_request_ids() == [asked.id]
    split.approvals.workflow.create_proposal(asked.id)
    split.approvals.say("ben", asked)
    assert split.approvals.executor.execute_change(asked.id) == "SUCCEEDED"
    assert split.chat.state(asked) == "SUCCEEDED"
    assert split.chat.audit.verify().intact


@pytest.mark.parametrize(
    "what",
    [
        "approve its row",
        "decide",
        "claim",
        "forget an execution",
        "lift a halt",
        "bring in a policy",
        "edit the record",
    ],
)
def test_the_chat_side_cannot(what: str, split: Split) -> None:
    asked = split.approvals.scale("ana")
    split.approvals.workflow.halt_all_changes(split.approvals.who("ana"), "a test")
    statement = {
        "approve its row": update(t.change).values(state="APPROVED"),
        "decide": insert(t.decision).values(
            change=asked.id, digest=asked.digest, principal="oidc:ben", body=b"{}", signature="00"
        ),
        "claim": insert(t.execution).values(digest="0" * 64, change=asked.id, cluster="prod", at=""),
        "forget an execution": text("DELETE FROM execution"),
        "lift a halt": update(t.halt).values(lifted_at="now"),
        "bring in a policy": insert(t.policy_version).values(digest="0" * 64, at="", body={}),
        "edit the record": text("UPDATE audit SET kind = 'x'"),
    }[what]
    with (
        split.chat.store.engine.begin() as connection,
        pytest.raises(ProgrammingError, match="permission denied"),
    ):
        connection.execute(statement)


def test_the_chat_side_may_halt_everything(split: Split) -> None:
    change = split.approvals.approved("ana")
    split.chat.change_store.halt_all_changes("something is odd", actor="oidc:ana")
    assert split.approvals.change_store.read_halt_reason() == "something is odd"
    with pytest.raises(Exception, match="halted"):
        split.approvals.executor.execute_change(change.id)
    assert split.approvals.board.written == []


@pytest.mark.parametrize("is_executor_first", [True, False])
def test_the_chat_side_may_withdraw_an_approved_change(split: Split, is_executor_first: bool) -> None:
    change = split.approvals.approved("ana")
    record_withdrawal(split.chat.change_store, change.id, actor="oidc:ana", note="not wanted")
    if is_executor_first:
        split.approvals.executor.execute_change(change.id)
    else:
        split.approvals.workflow.close_invalid_changes()
    assert split.chat.state(change) == "REVOKED"
    assert split.approvals.board.written == []
    assert split.chat.audit.verify().intact


def test_the_chat_side_holds_a_change_and_releases_it(split: Split) -> None:
    chat = split.chat
    change = split.approvals.approved("ana", conversation="c1", alias_ids=["slack:T1/ANA"])
    ThreadStore(chat.store, chat.clock).get_or_create_conversation(Thread("C", "1"), "c1")
    message = NewDelivery("key", "slack.question", {"channel": "C", "root": "1", "user": "ANA"})
    inbox = Inbox(chat.store, chat.clock, "chat")
    inbox.store_new_deliveries([message])
    with pytest.raises(RetryLater, match="held"):
        split.approvals.executor.execute_change(change.id)
    row, _ = chat.change_store.get(change.id)
    chat.change_store.announce_change(row)
    assert chat.change_client.release_hold("slack:T1/ANA", change.id)
    assert split.approvals.executor.execute_change(change.id) == "SUCCEEDED"
