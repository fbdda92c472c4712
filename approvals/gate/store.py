"""Stores changes in the database.

Each state transition is one transaction that also writes the audit record, the history entry and the message
to the conversation.

Guarantees: a change moves only from the state in which it was read, because its row is locked and the update
is conditional. A primary key ensures that a digest is claimed only once. No transition happens without its
audit record.

The workflow and the executor decide which transitions are permitted.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import islice

from pydantic import JsonValue, TypeAdapter
from sqlalchemy import Connection, Row, Select, bindparam, insert, select, update
from sqlalchemy.exc import IntegrityError

from interlock.approvals.contract.model import WriteIntent
from interlock.approvals.gate.decisions import Decision, SignedDecision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.proposal import (
    ChangeRequest,
    Proposal,
    convert_dataclass_to_json,
    parse_and_verify_proposal,
)
from interlock.approvals.gate.states import Event, State, TransitionNotAllowed, get_next_state
from interlock.core.audit import AuditLog, Record
from interlock.core.audit.reasons import build_reason_fields
from interlock.core.clock import Clock, format_stored_time, parse_time
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.events import ProposalEvent
from interlock.core.policy.changes import CountedChanges
from interlock.core.policy.halt import (
    HALT_RULE,
    insert_halt,
    lift_halts,
    read_halt_reason,
    read_halt_reason_in_transaction,
    read_latest_halt_id,
)
from interlock.core.store import Store
from interlock.core.store.tables import change, change_event, decision, execution, outbox
from interlock.core.strict_model import defer_type_adapter

WITHDRAW_EVENT = "withdraw"
LEAVE_EVENT = "leave"
_PAGE_SIZE = 1_000
_MAX_CONVERSATION_ID_LENGTH = 64

# Building a statement costs more than running it, so the frequent ones are built once.
_CHANGE_ID = bindparam("change_id", type_=change.c.id.type)
_SELECT_CHANGE = select(change).where(change.c.id == _CHANGE_ID)
_LOCK_CHANGE = _SELECT_CHANGE.with_for_update()
_SELECT_PAGE = (
    select(change)
    .order_by(change.c.requested_at.desc(), change.c.id)
    .limit(_PAGE_SIZE)
    .offset(bindparam("offset"))
)
_SELECT_PAGE_IN_STATES = _SELECT_PAGE.where(change.c.state.in_(bindparam("states", expanding=True)))
_SELECT_ENDING = select(change).where(change.c.ending_due_at.is_not(None)).order_by(change.c.ending_due_at)
_SELECT_DUE = _SELECT_ENDING.where(change.c.ending_due_at <= bindparam("due_by"))
_SELECT_DECISIONS = select(decision).where(decision.c.change == _CHANGE_ID).order_by(decision.c.id)
_SELECT_HISTORY = select(change_event).where(change_event.c.change == _CHANGE_ID).order_by(change_event.c.id)
_SELECT_EVENT_ID = select(change_event.c.id).where(
    change_event.c.change == _CHANGE_ID, change_event.c.event == bindparam("event")
)
_SELECT_OTHER_EXECUTIONS = (
    select(execution.c.at, execution.c.digest, change.c.proposal)
    .outerjoin(change, change.c.id == execution.c.change)
    .where(
        execution.c.cluster == bindparam("cluster"),
        execution.c.at > bindparam("since"),
        execution.c.digest != bindparam("own_digest"),
    )
)
_UPDATE_CHANGE = update(change).where(change.c.id == _CHANGE_ID)
_UPDATE_CHANGE_IN_STATE = _UPDATE_CHANGE.where(change.c.state == bindparam("expected_state"))
_INSERT_CHANGE = insert(change)
_INSERT_DECISION = insert(decision)
_INSERT_EVENT = insert(change_event)
_INSERT_EXECUTION = insert(execution)
_INSERT_OUTBOX_EVENT = insert(outbox)


@dataclass(frozen=True)
class ChangeRow:
    """The database row of a change. Do not trust its content until it has been verified."""

    id: str
    state: State
    cluster: str
    namespace: str
    conversation: str
    requested_at: datetime
    expires_at: datetime
    request: Mapping[str, JsonValue]
    digest: str
    proposal: bytes = field(repr=False)
    card: Mapping[str, JsonValue] | None
    intent: Mapping[str, JsonValue] | None
    plan: Mapping[str, JsonValue] | None
    outcome: Mapping[str, JsonValue] | None
    note: str
    owner: str
    lease_until: datetime | None
    cancelled_by: str
    ending: Ending | None = None

    def load_proposal(self) -> Proposal:
        """Return the proposal with the people who joined it. Raises PolicyDenied if it does not match the digest."""
        proposal = parse_and_verify_proposal(self.proposal, self.digest)
        card = JsonView(self.card if isinstance(self.card, dict) else {})
        joiners = [name for name in card.get_string_list("requesters") if name not in proposal.requesters]
        return replace(proposal, joiners=tuple(joiners)) if joiners else proposal

    @property
    def request_fields(self) -> JsonView:
        """The stored request. Anyone who can insert rows can store any content."""
        return JsonView(self.request if isinstance(self.request, dict) else {})

    @property
    def joined_id(self) -> str:
        """The id of the change that this request joined, or ''."""
        return self.request_fields.get_text("joined_change") if self.state == "REVOKED" else ""


@dataclass(frozen=True)
class ChangeEvent:
    """One entry in the history of a change."""

    at: str
    event: str
    state: str
    principal: str
    note: str


class ChangeTransaction:
    """A database transaction on one change. It holds the current row of that change."""

    def __init__(self, connection: Connection, change_store: ChangeStore, row: ChangeRow) -> None:
        self.connection = connection
        self._change_store = change_store
        self.row = row
        self.records: list[Record] = []

    def apply_transition(
        self,
        event: Event,
        *,
        actor: str,
        note: str = "",
        message: str = "",
        audit_fields: Mapping[str, JsonValue] | None = None,
        **columns: JsonValue | bytes,
    ) -> None:
        """Move the change to the state that follows `event`.

        `columns` are further columns to update. `audit_fields` are added to the audit record. `message` is
        sent to the conversation and defaults to `note`.

        Raises TransitionNotAllowed if the event is not allowed in the current state.
        """
        next_state = get_next_state(self.row.state, event)
        condition = {"change_id": self.row.id, "expected_state": self.row.state}
        update_result = self.connection.execute(
            _UPDATE_CHANGE_IN_STATE, {**columns, "state": next_state, "note": note, **condition}
        )
        if update_result.rowcount != 1:
            raise TransitionNotAllowed(self.row.state, event)
        self._write_audit_and_history(event, next_state, actor, note, audit_fields or {})
        self.notify_conversations(next_state, message or note)
        self.row = _parse_change_row(self._change_store.lock_change_row(self.connection, self.row.id))

    def record_event(
        self, event: str, *, actor: str, note: str, audit_fields: Mapping[str, JsonValue]
    ) -> None:
        """Record an event that leaves the state as it is, in the audit log, the history and the conversation."""
        self._write_audit_and_history(event, self.row.state, actor, note, audit_fields)
        self.notify_conversations(self.row.state, note)

    def include_change(self, change_id: str) -> ChangeTransaction:
        """Lock a second change in this transaction. Call it before anything is written to the audit log."""
        row = _parse_change_row(self._change_store.lock_change_row(self.connection, change_id))
        transaction = ChangeTransaction(self.connection, self._change_store, row)
        transaction.records = self.records
        return transaction

    def end_as_joined(self, other_row: ChangeRow, request: ChangeRequest) -> None:
        """End this request, whose id then leads to the other change. That change tells the conversation."""
        if self.row.state != "REQUESTED":
            raise TransitionNotAllowed(self.row.state, "propose")
        self.row = replace(self.row, conversation="")
        self.apply_transition(
            "revoke",
            actor=request.requester,
            note=f"joined {other_row.id}, which asks for the same",
            audit_fields={"joined": other_row.id},
            request=replace(request, joined_change=other_row.id).to_json(),
        )

    def has_event(self, event: str) -> bool:
        """Return whether the change's history has this event."""
        parameters = {"change_id": self.row.id, "event": event}
        return self.connection.execute(_SELECT_EVENT_ID, parameters).first() is not None

    def ensure_notifiers_are_told(self) -> None:
        """Add an event for a change without a conversation, because what has just happened concerns others too."""
        if not self.row.conversation:
            self._insert_outbox_event("", ProposalEvent(change=self.row.id, state=self.row.state, text=""))

    def update_note(self, note: str) -> None:
        """Replace the note that says what the change waits for, and tell the conversation if it is new."""
        if note != self.row.note:
            self.update_columns(note=note)
            self.notify_conversations(self.row.state, note)

    def update_columns(self, **columns: JsonValue) -> None:
        """Update columns of the change without a state transition."""
        self.connection.execute(_UPDATE_CHANGE, {**columns, "change_id": self.row.id})
        if isinstance(request := columns.get("request"), dict):
            self.row = replace(self.row, request=request)

    def store_ending(self, ending: Ending | None, *, due_at: datetime | None) -> None:
        """Store where the change's end stands, and when to look at it again."""
        self.update_columns(
            ending=ending.model_dump(mode="json") if ending else None,
            ending_due_at=format_stored_time(due_at) if due_at else None,
        )

    def add_related_request(self, change_id: str, request: ChangeRequest, *, expires_at: datetime) -> None:
        """Store Interlock's own request about this change. A halt does not refuse it, but revokes it."""
        record = self._change_store.insert_request(
            self.connection,
            change_id,
            request,
            cluster=self.row.cluster,
            namespace=self.row.namespace,
            conversation="",
            expires_at=expires_at,
        )
        self.records.append(record)

    def append_audit_record(self, kind: str, audit_fields: Mapping[str, JsonValue]) -> None:
        """Append a record to the audit log in this transaction, without a state transition."""
        self.records.append(self._change_store.audit.append_in(self.connection, kind, audit_fields))

    def store_decision(self, new_decision: Decision, signed_decision: SignedDecision) -> dict[str, JsonValue]:
        """Store a signed decision on the change. Return the fields by which its audit record covers its reason.

        Raises PolicyDenied if this person has already decided.
        """
        key_columns = {
            "change": new_decision.change,
            "digest": new_decision.digest,
            "principal": new_decision.principal,
        }
        try:
            # Use a savepoint, because PostgreSQL aborts the whole transaction at its first error.
            with self.connection.begin_nested():
                self.connection.execute(
                    _INSERT_DECISION,
                    {**key_columns, "body": signed_decision.body, "signature": signed_decision.signature},
                )
        except IntegrityError:
            raise PolicyDenied(
                f"{new_decision.principal} has decided on this already", rule="one-decision-each"
            ) from None
        return build_reason_fields(new_decision.reason, signed_decision.signature)

    def list_decisions(self) -> list[SignedDecision]:
        """Return the signed decisions on the change, oldest first."""
        return read_signed_decisions(self.connection, self.row.id)

    def claim_execution(
        self, *, owner: str, lease_until: datetime, audit_fields: Mapping[str, JsonValue]
    ) -> None:
        """Claim the single execution that the change's digest allows.

        Raises TransitionNotAllowed if the change is not approved, or no longer approved. Raises PolicyDenied
        if this digest was claimed before, according to its primary key or the audit log.
        """
        timestamp = format_stored_time(self._change_store.clock.now())
        # Write the audit record first. On PostgreSQL its lock serializes claims, so that caps are counted
        # correctly.
        self.apply_transition(
            "claim",
            actor=owner,
            owner=owner,
            lease_until=format_stored_time(lease_until),
            audit_fields=audit_fields,
        )
        if self.has_event(WITHDRAW_EVENT):
            raise PolicyDenied("a requester withdrew it", rule="withdrawn")
        try:
            with self.connection.begin_nested():
                self.connection.execute(
                    _INSERT_EXECUTION,
                    {
                        "digest": self.row.digest,
                        "change": self.row.id,
                        "cluster": self.row.cluster,
                        "at": timestamp,
                    },
                )
        except IntegrityError:
            raise PolicyDenied("this proposal was executed before", rule="single-use") from None
        self.ensure_notifiers_are_told()

    def list_execution_times_since(self, since: datetime, *, counted: CountedChanges) -> list[datetime]:
        """Return the times after `since` at which other changes of this cluster and group were claimed."""
        return _list_execution_times(self.connection, self.row.cluster, self.row.digest, since, counted)

    def read_halt_reason(self) -> str:
        """Return the reason why all changes are halted, or an empty string if they are not."""
        return read_halt_reason_in_transaction(self.connection)

    def _write_audit_and_history(
        self, event: str, state: State, actor: str, note: str, audit_fields: Mapping[str, JsonValue]
    ) -> None:
        row, timestamp = self.row, format_stored_time(self._change_store.clock.now())
        self.append_audit_record(
            f"change.{event}",
            {
                "change": row.id,
                "state": state,
                "by": actor,
                "digest": row.digest,
                "note": note,
                **audit_fields,
            },
        )
        self.connection.execute(
            _INSERT_EVENT,
            {
                "change": row.id,
                "at": timestamp,
                "event": event,
                "state": state,
                "principal": actor,
                "note": note,
            },
        )

    def notify_conversations(self, state: State, text: str) -> None:
        if self.row.conversation:
            request = self.row.request  # Anyone who can insert rows can store any content.
            hides_details = not isinstance(request, dict) or request.get("hides_details")
            event = ProposalEvent(change=self.row.id, state=state, text="" if hides_details else text)
            self._insert_outbox_event(self.row.conversation, event)
        for conversation, request_id in self.row.request_fields.get_string_map(
            "joined_conversations"
        ).items():
            event = ProposalEvent(change=request_id, state=state, text=text)
            self._insert_outbox_event(conversation[:_MAX_CONVERSATION_ID_LENGTH], event)

    def _insert_outbox_event(self, conversation: str, event: ProposalEvent) -> None:
        self.connection.execute(
            _INSERT_OUTBOX_EVENT,
            {
                "conversation": conversation,
                "at": format_stored_time(self._change_store.clock.now()),
                "event": event.model_dump(mode="json"),
            },
        )


class ChangeStore:
    """Reads and writes changes, their decisions and their history in the database."""

    def __init__(
        self,
        store: Store,
        audit: AuditLog,
        clock: Clock,
        *,
        has_outdated_settings: Callable[[], bool] = lambda: False,
    ) -> None:
        self.store = store
        self.audit = audit
        self.clock = clock
        self._has_outdated_settings = has_outdated_settings

    def add_restart_advice(self, note: str) -> str:
        """Return the note of a refusal, with advice if this process started before its settings file changed.

        Every process on the database may judge a change, also one that a terminal requested under newer settings.
        """
        if not self._has_outdated_settings():
            return note
        return (
            f"{note}. The process that decided this started before its settings file was last changed:"
            " restart `interlock serve` or `interlock approvals`, and request the change again."
        )

    def add_request(
        self,
        change_id: str,
        request: ChangeRequest,
        *,
        cluster: str,
        namespace: str,
        conversation: str,
        expires_at: datetime,
    ) -> None:
        """Store a new change request.

        Raises StoreFailed if the request or its audit record could not be written. Raises PolicyDenied while
        all changes are halted.
        """
        with self.store.write() as connection:
            if halt_reason := read_halt_reason_in_transaction(connection):
                raise PolicyDenied(
                    f"changes are halted: {halt_reason}", rule=HALT_RULE, hint="interlock resume"
                )
            record = self.insert_request(
                connection,
                change_id,
                request,
                cluster=cluster,
                namespace=namespace,
                conversation=conversation,
                expires_at=expires_at,
            )
        self.audit.written(record)

    def insert_request(
        self,
        connection: Connection,
        change_id: str,
        request: ChangeRequest,
        *,
        cluster: str,
        namespace: str,
        conversation: str,
        expires_at: datetime,
    ) -> Record:
        """Insert a request with its first event, and return its audit record."""
        timestamp = format_stored_time(self.clock.now())
        audit_fields: dict[str, JsonValue] = {
            "change": change_id,
            "action": request.action,
            "cluster": cluster,
            "namespace": namespace,
            "requesters": list(request.requesters),
            "surface": request.surface,
            "automated": request.automated,
            "break_glass": request.break_glass,
        }
        connection.execute(
            _INSERT_CHANGE,
            {
                "id": change_id,
                "state": "REQUESTED",
                "cluster": cluster,
                "namespace": namespace,
                "conversation": conversation,
                "requested_at": timestamp,
                "expires_at": format_stored_time(expires_at),
                "request": convert_dataclass_to_json(request),
                "note": "",
            },
        )
        connection.execute(
            _INSERT_EVENT,
            {
                "change": change_id,
                "at": timestamp,
                "event": "request",
                "state": "REQUESTED",
                "principal": request.requester,
                "note": "",
            },
        )
        return self.audit.append_in(connection, "change.request", audit_fields)

    @contextmanager
    def open_transaction(self, change_id: str) -> Iterator[ChangeTransaction]:
        """Open a database transaction on one change.

        Raises NotFound if the change does not exist. Raises StoreFailed if the transaction could not be
        written; nothing of it is stored then.
        """
        with self.store.write() as connection:
            transaction = ChangeTransaction(
                connection, self, _parse_change_row(self.lock_change_row(connection, change_id))
            )
            yield transaction
        for record in transaction.records:
            self.audit.written(record)

    def lock_change_row(self, connection: Connection, change_id: str) -> Row[tuple[object, ...]]:
        """Lock and return the database row of a change. Raises NotFound if the change does not exist."""
        return _fetch_change_row(connection, _LOCK_CHANGE, change_id)

    def read_row(self, change_id: str) -> ChangeRow:
        """Return a change without its decisions. Raises NotFound if the change does not exist."""
        with self.store.read() as connection:
            return _parse_change_row(_fetch_change_row(connection, _SELECT_CHANGE, change_id))

    def get(self, change_id: str) -> tuple[ChangeRow, list[SignedDecision]]:
        """Return a change and its signed decisions, oldest decision first.

        Raises NotFound if the change does not exist.
        """
        with self.store.read() as connection:
            change_row = _fetch_change_row(connection, _SELECT_CHANGE, change_id)
            return _parse_change_row(change_row), read_signed_decisions(connection, change_id)

    def follow_join(self, change_id: str) -> tuple[ChangeRow, list[SignedDecision]]:
        """Return the change that a request joined, or else the request's own, as `get` does."""
        row, decisions = self.get(change_id)
        return self.get(row.joined_id) if row.joined_id else (row, decisions)

    def map_decisions(self, change_ids: Sequence[str]) -> dict[str, list[SignedDecision]]:
        """Return the decisions of many changes from few queries. They are not verified."""
        decisions_by_id: dict[str, list[SignedDecision]] = {change_id: [] for change_id in change_ids}
        with self.store.read() as connection:
            for start in range(0, len(change_ids), _PAGE_SIZE):
                query = select(decision).where(decision.c.change.in_(change_ids[start : start + _PAGE_SIZE]))
                for row in connection.execute(query.order_by(decision.c.id)):
                    decisions_by_id[row.change].append(SignedDecision(bytes(row.body), row.signature))
        return decisions_by_id

    def list_changes_in_states(
        self,
        states: Collection[State],
        *,
        limit: int | None = 1_000,
        accept: Callable[[ChangeRow], bool] = lambda _: True,
        conversation: str = "",
        before: str = "",
    ) -> list[ChangeRow]:
        """Return the changes that are in one of `states`, newest first, from after the change `before`.

        An empty `states` selects all changes. Rows that cannot be parsed, or that `accept` rejects, are
        skipped and do not count toward the limit.
        """
        query = _SELECT_PAGE_IN_STATES if states else _SELECT_PAGE
        query = query.where(change.c.conversation == conversation) if conversation else query
        if before:
            last_time = (
                select(change.c.requested_at).where(change.c.id == before).correlate(None).scalar_subquery()
            )
            is_later_id = (change.c.requested_at == last_time) & (change.c.id > before)
            query = query.where((change.c.requested_at < last_time) | is_later_id)
        with self.store.read() as connection:
            # Read page by page, because invalid rows must not count toward the limit. Anyone who can insert
            # rows can add any number of them.
            rows = filter(None, map(_try_parse_change_row, _iter_rows_by_page(connection, query, states)))
            return list(islice(filter(accept, rows), limit))

    def list_ending_changes(self, *, due_by: datetime | None = None) -> list[ChangeRow]:
        """Return the changes whose end still needs looking after."""
        with self.store.read() as connection:
            if due_by:
                rows = connection.execute(_SELECT_DUE, {"due_by": format_stored_time(due_by)})
            else:
                rows = connection.execute(_SELECT_ENDING)
            return list(filter(None, map(_try_parse_change_row, rows)))

    def list_other_execution_times(
        self, cluster: str, digest: str, *, since: datetime, counted: CountedChanges
    ) -> list[datetime]:
        """Return the times that a claim of the change would count against the caps. Nothing is locked."""
        with self.store.read() as connection:
            return _list_execution_times(connection, cluster, digest, since, counted)

    def announce_change(self, row: ChangeRow) -> None:
        """Make the change's conversations show it again. The chat's role may do this."""
        with self.store.write() as connection:
            ChangeTransaction(connection, self, row).notify_conversations(row.state, "")

    def read_history(self, change_id: str) -> list[ChangeEvent]:
        """Return the history of a change, oldest event first."""
        with self.store.read() as connection:
            return [
                ChangeEvent(row.at, row.event, row.state, row.principal, row.note)
                for row in connection.execute(_SELECT_HISTORY, {"change_id": change_id})
            ]

    def read_halt_reason(self) -> str:
        """Return the reason why all changes are halted, or an empty string if they are not."""
        return read_halt_reason(self.store)

    def halt_all_changes(self, reason: str, *, actor: str) -> None:
        """Halt all changes and write the halt to the audit log."""
        with self.store.write() as connection:
            # The audit log's lock makes halts commit in the order of their ids, so a resume lifts none unseen.
            record = self.audit.append_in(connection, "changes.halt", {"by": actor, "reason": reason})
            insert_halt(connection, reason, by=actor, at=format_stored_time(self.clock.now()))
        self.audit.written(record)

    def read_latest_halt_id(self) -> int:
        """Return the id of the most recent halt."""
        with self.store.read() as connection:
            return read_latest_halt_id(connection)

    def lift_halts(self, reason: str, *, actor: str, last_halt_id: int) -> None:
        """Lift all halts up to `last_halt_id`, and write this to the audit log."""
        with self.store.write() as connection:
            lift_halts(
                connection, by=actor, at=format_stored_time(self.clock.now()), last_halt_id=last_halt_id
            )
            record = self.audit.append_in(connection, "changes.resume", {"by": actor, "reason": reason})
        self.audit.written(record)


def _fetch_change_row(
    connection: Connection, query: Select[tuple[object, ...]], change_id: str
) -> Row[tuple[object, ...]]:
    change_row = connection.execute(query, {"change_id": change_id}).first()
    if change_row is None:
        raise NotFound(f"there is no change {change_id}", hint="interlock proposals lists them")
    return change_row


def _iter_rows_by_page(
    connection: Connection, query: Select[tuple[object, ...]], states: Collection[State]
) -> Iterator[Row[tuple[object, ...]]]:
    offset = 0
    while True:
        rows = connection.execute(query, {"states": list(states), "offset": offset}).all()
        yield from rows
        if len(rows) < _PAGE_SIZE:
            return
        offset += _PAGE_SIZE


def _try_parse_change_row(row: Row[tuple[object, ...]]) -> ChangeRow | None:
    """Parse the row of a change, or return None if the row is invalid.

    Anyone who can insert rows can store any content, so one invalid row must not block the others.
    """
    try:
        return _parse_change_row(row) if isinstance(row.request, dict) else None
    except ValueError:
        return None


def read_signed_decisions(connection: Connection, change_id: str) -> list[SignedDecision]:
    rows = connection.execute(_SELECT_DECISIONS, {"change_id": change_id})
    return [SignedDecision(bytes(row.body), row.signature) for row in rows]


def _parse_change_row(row: Row[tuple[object, ...]]) -> ChangeRow:
    return ChangeRow(
        id=row.id,
        state=row.state,
        cluster=row.cluster,
        namespace=row.namespace,
        conversation=row.conversation,
        requested_at=parse_time(row.requested_at),
        expires_at=parse_time(row.expires_at),
        request=row.request,
        digest=row.digest or "",
        proposal=bytes(row.proposal or b""),
        card=row.card,
        intent=row.intent,
        plan=row.plan,
        outcome=row.outcome,
        note=row.note,
        owner=row.owner or "",
        lease_until=parse_time(row.lease_until) if row.lease_until else None,
        cancelled_by=row.cancelled_by or "",
        ending=Ending.model_validate_json(json.dumps(row.ending)) if row.ending else None,
    )


_INTENT_ADAPTER: TypeAdapter[WriteIntent] = defer_type_adapter(WriteIntent)


def serialize_write_intent(intent: WriteIntent) -> JsonValue:
    """Return a write intent in the JSON form in which it is stored."""
    document: JsonValue = _INTENT_ADAPTER.dump_python(intent, mode="json")
    return document


def parse_write_intent(document: object) -> WriteIntent:
    """Parse a write intent from its stored JSON form."""
    return _INTENT_ADAPTER.validate_python(document)


def _list_execution_times(
    connection: Connection, cluster: str, own_digest: str, since: datetime, counted: CountedChanges
) -> list[datetime]:
    """Return a time for each step."""
    parameters = {"cluster": cluster, "since": format_stored_time(since), "own_digest": own_digest}
    rows = connection.execute(_SELECT_OTHER_EXECUTIONS, parameters)
    return [
        parse_time(row.at) for row in rows for _ in range(_count_steps(row.proposal, row.digest, counted))
    ]


def _count_steps(document: bytes | None, digest: str, counted: CountedChanges) -> int:
    try:
        proposal = parse_and_verify_proposal(document or b"", digest)
    except PolicyDenied:
        return 1  # An execution still counts after its proposal was removed or altered.
    if counted.group not in ("all", "confined" if proposal.confined_to else "others"):
        return 0
    return counted.count_steps(proposal.action, proposal.step_count) if proposal.is_capped else 0
