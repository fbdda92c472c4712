"""Stores a receipt for each accepted question, by which its asker finds the result on any replica.

A receipt holds neither the question nor the answer. Its id is the key of the delivery and of the stored turn.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from sqlalchemy import Connection, insert, select, update
from sqlalchemy.exc import IntegrityError

from interlock.core.clock import SystemClock, format_stored_time
from interlock.core.errors import InterlockError, NotFound, StoreFailed
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.tables import inbox, receipt, turn
from interlock.surfaces.error_responses import StatusError, get_http_status

QuestionState = Literal["waiting", "running", "answered", "failed", "stopped"]
_STOPPED_STATUS = 410


@dataclass(frozen=True)
class Receipt:
    """`groups` are the asker's at the time. `digest` is empty if the stop arrived before the question."""

    id: str
    conversation: str
    digest: str
    groups: frozenset[str]
    state: QuestionState
    error: StatusError | None

    @property
    def is_open(self) -> bool:
        return self.state in ("waiting", "running")


def build_stopped_error() -> StatusError:
    return StatusError("this question was stopped", hint="ask again, with a new key", status=_STOPPED_STATUS)


def add_receipt(
    connection: Connection, question_id: str, asker: Principal, *, conversation: str, digest: str
) -> None:
    statement = insert(receipt).values(
        id=question_id,
        principal=asker.id,
        groups=list(asker.groups),
        conversation=conversation,
        digest=digest,
        at=format_stored_time(SystemClock().now()),
    )
    connection.execute(statement)


@dataclass(frozen=True)
class Receipts:
    """Reads and writes the receipts."""

    store: Store

    def block_id(self, question_id: str, asker: Principal) -> None:
        """Keep a question that has not arrived from being accepted."""
        try:
            with self.store.write() as connection:
                add_receipt(connection, question_id, asker, conversation="", digest="")
        except StoreFailed as error:
            if not isinstance(error.__cause__, IntegrityError):
                raise

    def record_error(self, question_id: str, error: InterlockError) -> None:
        """Store why the question has no answer. The first reason stays."""
        fields = {"message": error.message, "hint": error.hint, "status": get_http_status(error)}
        statement = update(receipt).where(receipt.c.id == question_id, receipt.c.error.is_(None))
        with self.store.write() as connection:
            connection.execute(statement.values(error=fields))

    def get(self, question_id: str, asker: Principal) -> Receipt:
        """Raises NotFound, also for another person's question."""
        if own_receipt := self.find(question_id, asker):
            return own_receipt
        raise NotFound("you have no such question", hint="it may have passed its retention")

    def find(self, question_id: str, asker: Principal) -> Receipt | None:
        query = (
            select(receipt, inbox.c.owner, inbox.c.finished_at, turn.c.id.label("turn"))
            .outerjoin(inbox, inbox.c.key == receipt.c.id)
            .outerjoin(turn, turn.c.key == receipt.c.id)
            .where(receipt.c.id == question_id, receipt.c.principal == asker.id)
        )
        with self.store.read() as connection:
            row = connection.execute(query).first()
        if row is None:
            return None
        state: QuestionState = "running" if row.owner else "waiting"
        error = None
        if row.turn:
            state = "answered"
        elif row.error:
            error = StatusError(**row.error)
            state = "stopped" if error.status == _STOPPED_STATUS else "failed"
        elif row.finished_at:
            error = StatusError("the answer is not stored", hint="ask again, with a new key", status=500)
            state = "failed"
        groups = frozenset(row.groups)
        return Receipt(row.id, row.conversation, row.digest, groups, state=state, error=error)
