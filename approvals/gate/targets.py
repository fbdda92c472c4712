"""Reads the record of a target: the other changes of an object or a call that wait, were denied or ran.

Nothing is stored twice. The record follows from the proposals, their decisions and their executions. The chat
service can write neither a decision nor an execution.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any, Literal

from sqlalchemy import Connection, Row, bindparam, select

from interlock.approvals.clusters.actions.exec import ExecArgs
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.contract.model import ActionArgs, Target
from interlock.approvals.gate.decisions import Decision, parse_unverified_decision
from interlock.approvals.gate.proposal import Proposal, parse_and_verify_proposal
from interlock.approvals.gate.states import State, has_ended_without_write
from interlock.approvals.gate.store import WITHDRAW_EVENT, ChangeStore, read_signed_decisions
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SequenceArgs, parse_steps
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.json_view import JsonView
from interlock.core.store.tables import change, change_event, execution

RECORD_PERIOD = timedelta(hours=24)
TASK_KIND = "tasks"
_UNFINISHED_STATES: tuple[State, ...] = ("PROPOSED", "APPROVED", "CLAIMED", "OUTCOME_UNKNOWN")

_SELECT_CANDIDATES = (
    select(*change.c["id", "state", "digest", "proposal", "card", "outcome", "cancelled_by"], execution.c.at)
    .outerjoin(execution, execution.c.digest == change.c.digest)
    .where(
        change.c.cluster == bindparam("cluster"),
        change.c.namespace.in_(bindparam("namespaces", expanding=True)),
        change.c.id != bindparam("change_id"),
    )
)
_IS_RECENT_END = change.c.state.in_(("DENIED", "REVOKED")) & (change.c.expires_at >= bindparam("start"))
_RECORD_QUERIES = (
    _SELECT_CANDIDATES.where(
        execution.c.cluster == bindparam("cluster"), execution.c.at >= bindparam("start")
    ),
    _SELECT_CANDIDATES.where(change.c.state.in_(_UNFINISHED_STATES) | _IS_RECENT_END),
)
_SELECT_CANCELLATION_EVENTS = (
    select(change_event)
    .where(
        change_event.c.change == bindparam("change_id"),
        change_event.c.event.in_(("claim", "revoke", WITHDRAW_EVENT)),
    )
    .order_by(change_event.c.id)
)


@dataclass(frozen=True)
class Operation:
    """A change, or one of its steps. A task's target is one call: the task with its parameters."""

    action: str
    target: Target
    container: str = ""
    command: tuple[str, ...] = ()
    """With `container`, what tells two runs of `exec` in one pod apart."""

    @property
    def starts_program(self) -> bool:
        """Whether it starts a Job or a command. No precondition then shows that an equal operation has run."""
        return self.action in ("run-task", "cronjob-run", "rerun-job", EXEC_ACTION)


@dataclass(frozen=True)
class Objection:
    """A denial, or a cancellation by another person than the one who asked."""

    person_id: str
    at: datetime
    verb: Literal["denied", "cancelled"]


@dataclass(frozen=True)
class RecordEntry:
    """Another change of the same target. `ran_at` is set if it wrote something, or may have."""

    proposal: Proposal
    state: State
    operations: tuple[Operation, ...]
    decisions: tuple[Decision, ...]
    need: JsonView
    """The approvals that its card asked for."""
    ran_at: datetime | None
    objection: Objection | None

    @property
    def happened_at(self) -> datetime:
        if self.objection and not self.ran_at:
            return self.objection.at
        return self.ran_at or self.proposal.made_at


def list_operations(proposal: Proposal) -> tuple[Operation, ...]:
    """Return one operation for each step. Raises BadInput if this version does not know the action."""
    return list_requested_operations(proposal.action, find_action(proposal.action).parse_args(proposal.args))


def list_requested_operations(action_name: str, args: ActionArgs) -> tuple[Operation, ...]:
    if isinstance(args, SequenceArgs):
        return tuple(_build_operation(step.action.name, step.args) for step in parse_steps(args))
    return (_build_operation(action_name, args),)


def read_recent_record(
    change_store: ChangeStore, change_id: str, operations: tuple[Operation, ...]
) -> list[RecordEntry]:
    """Read the record of the last day, outside a transaction."""
    since = change_store.clock.now() - RECORD_PERIOD
    with change_store.store.read() as connection:
        return read_target_record(connection, change_id, operations, since=since)


def read_target_record(
    connection: Connection, change_id: str, operations: tuple[Operation, ...], *, since: datetime
) -> list[RecordEntry]:
    """Return the other changes of these targets, newest first. Unfinished ones count however old they are."""
    targets = {operation.target for operation in operations}
    namespaces = {"", *(target.namespace for target in targets)}  # Steps in several namespaces have none.
    parameters = {
        "cluster": operations[0].target.cluster,
        "namespaces": list(namespaces),
        "change_id": change_id,
        "start": format_stored_time(since),
    }
    rows = {row.id: row for query in _RECORD_QUERIES for row in connection.execute(query, parameters)}
    entries = []
    for row in rows.values():
        # Anyone who can insert rows can store any content.
        with suppress(PolicyDenied, BadInput, ValueError):
            entry = _read_entry(connection, row, targets)
            if entry and _belongs_to_record(entry, since):
                entries.append(entry)
    return sorted(entries, key=lambda entry: (entry.happened_at, entry.proposal.record), reverse=True)


def _build_operation(action_name: str, args: ActionArgs) -> Operation:
    target = find_action(action_name).resolve_target(args)
    if isinstance(args, ExecArgs):
        return Operation(action_name, target, container=args.container, command=tuple(args.command))
    if target.kind == TASK_KIND:
        parameters = args.model_dump()["parameters"]
        call_digest = compute_json_digest({name: str(value) for name, value in parameters.items()})
        target = replace(target, name=f"{target.name} {call_digest}")
    return Operation(action_name, target)


def _read_entry(
    connection: Connection, row: Row[*tuple[Any, ...]], targets: set[Target]
) -> RecordEntry | None:
    proposal = parse_and_verify_proposal(bytes(row.proposal or b""), row.digest)
    operations = list_operations(proposal)
    if proposal.id != row.id or targets.isdisjoint(operation.target for operation in operations):
        return None
    decisions = tuple(map(parse_unverified_decision, read_signed_decisions(connection, row.id)))
    has_run = row.at and not has_ended_without_write(row.state, row.outcome)
    return RecordEntry(
        proposal=proposal,
        state=row.state,
        operations=operations,
        decisions=decisions,
        objection=_find_denial(decisions) or _find_cancellation(connection, row, proposal),
        need=JsonView({"card": row.card}).get_child("card", "need"),
        ran_at=parse_time(row.at) if has_run else None,
    )


def _find_denial(decisions: tuple[Decision, ...]) -> Objection | None:
    for decision in decisions:
        if decision.verdict == "deny":
            return Objection(decision.alias or decision.principal, decision.at, "denied")
    return None


def _find_cancellation(
    connection: Connection, row: Row[*tuple[Any, ...]], proposal: Proposal
) -> Objection | None:
    """A withdrawal counts from its event, because the change's state follows later."""
    events = connection.execute(_SELECT_CANCELLATION_EVENTS, {"change_id": row.id}).all()
    person_ids = [row.cancelled_by, *(entry.principal for entry in events if entry.event == WITHDRAW_EVENT)]
    colleague_ids = [person_id for person_id in person_ids if person_id not in (None, proposal.requesters[0])]
    if not colleague_ids:
        return None
    cancelled_at = proposal.made_at
    for entry in events:
        with suppress(
            ValueError
        ):  # The chat service can add events, and must not hide an objection with one.
            cancelled_at = max(cancelled_at, parse_time(entry.at))
    return Objection(colleague_ids[0], cancelled_at, "cancelled")


def _belongs_to_record(entry: RecordEntry, since: datetime) -> bool:
    if entry.state in _UNFINISHED_STATES:
        return True
    return bool(entry.objection or entry.ran_at) and entry.happened_at >= since
