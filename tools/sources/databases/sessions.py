"""Describes the sessions of an SQL server: who blocks whom, and which work has been open for long."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta

from pydantic import BaseModel

from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.sources.shared.clients import Client, ClientDirectory
from interlock.tools.sources.shared.digest import Observation, format_seconds, group_by, limit_observations

ACTIVE, IDLE, IDLE_IN_TRANSACTION = "active", "idle", "idle in transaction"
_LONG_TRANSACTION_SECONDS, _LONG_STATEMENT_SECONDS = 10, 5
_MAX_BLOCKERS, _MAX_WAITING_GROUPS, _MAX_OPEN_GROUPS = 3, 3, 4


class Session(BaseModel):
    """One session. `statement` is its running or last statement, without values.

    `state_seconds` is how long that statement has run, or how long the session has been idle.
    """

    id: int
    client: Client
    is_client: bool = True
    connected_at: datetime | None = None
    state: str
    state_seconds: float = 0
    transaction_seconds: float | None = None
    statement: str = ""
    wait_event: str = ""
    blocked_by: list[int] = []
    wanted_lock: str = ""
    held_locks: list[str] = []
    task_parameters: dict[str, str] = {}


def describe_lock_waits(
    sessions: Sequence[Session], clients: ClientDirectory, now: datetime
) -> Iterator[Observation]:
    """Describe each session at the head of a lock queue, followed by the sessions that wait for it."""
    waiters = [session for session in sessions if session.blocked_by]
    if not waiters:
        yield Observation("no session waits for a lock")
        return
    waiters_by_blocker: dict[int, list[Session]] = defaultdict(list)
    for waiter in waiters:
        for blocker_id in waiter.blocked_by:
            waiters_by_blocker[blocker_id].append(waiter)
    heads = [session for session in sessions if session.id in waiters_by_blocker and not session.blocked_by]
    heads.sort(key=lambda head: (-len(waiters_by_blocker[head.id]), -(head.transaction_seconds or 0)))
    described_ids: set[int] = set()
    for head in heads[:_MAX_BLOCKERS]:
        queue = _list_transitive_waiters(head, waiters_by_blocker)
        locks = f", holds {format_name_list(head.held_locks)}" if head.held_locks else ""
        yield Observation(
            f"session {head.id} of {clients.describe_client(head.client)} blocks "
            f"{format_count(len(queue), 'session')}{locks}, and {_describe_activity(head, now)}",
            True,
        )
        yield from _describe_waiters([waiter for waiter in queue if waiter.id not in described_ids], clients)
        described_ids.update(waiter.id for waiter in queue)
    if omitted_heads := heads[_MAX_BLOCKERS:]:
        yield Observation(f"other blocking sessions not shown: {len(omitted_heads)}", True)
    # These wait in a deadlock, for a session that has ended since, or for a head that is not shown.
    yield from _describe_waiters([waiter for waiter in waiters if waiter.id not in described_ids], clients)


def describe_open_work(
    sessions: Sequence[Session], clients: ClientDirectory, now: datetime
) -> Iterator[Observation]:
    """Describe the running statements and open transactions that have no part in a lock queue."""
    blocker_ids = {blocker_id for session in sessions for blocker_id in session.blocked_by}
    busy_sessions = [
        session
        for session in sessions
        if session.is_client
        and session.state != IDLE
        and not session.blocked_by
        and session.id not in blocker_ids
    ]
    groups = group_by(
        sorted(busy_sessions, key=lambda session: -_get_open_seconds(session)),
        lambda session: (clients.describe_client(session.client), session.state, session.statement),
    )
    observations = []
    for (label, _, _), group in sorted(groups.items(), key=lambda entry: -_get_open_seconds(entry[1][0])):
        oldest = group[0]
        subject = f"session {oldest.id} of {label}"
        if len(group) > 1:
            subject += f", the oldest of {len(group)} alike,"
        is_long = _get_open_seconds(oldest) >= _LONG_TRANSACTION_SECONDS or (
            oldest.state == ACTIVE and oldest.state_seconds >= _LONG_STATEMENT_SECONDS
        )
        observations.append(Observation(f"{subject} {_describe_activity(oldest, now)}", is_long))
    yield from limit_observations(observations, _MAX_OPEN_GROUPS, "other running statements")


def _get_open_seconds(session: Session) -> float:
    return max(session.transaction_seconds or 0, session.state_seconds)


def _list_transitive_waiters(head: Session, waiters_by_blocker: dict[int, list[Session]]) -> list[Session]:
    """Return the sessions that wait for `head`, those that wait directly first."""
    queue, seen_ids = [head], {head.id}
    for blocker in queue:
        for waiter in waiters_by_blocker.get(blocker.id, ()):
            if waiter.id not in seen_ids:
                seen_ids.add(waiter.id)
                queue.append(waiter)
    return queue[1:]


def _describe_waiters(waiters: Sequence[Session], clients: ClientDirectory) -> Iterator[Observation]:
    groups = group_items(waiters, lambda waiter: (clients.describe_client(waiter.client), waiter.statement))
    observations = []
    for (label, statement), group in groups.items():
        first = group[0]
        connection = _describe_connection(first) if len(group) == 1 else ""
        subject = (
            f"session {first.id} of {label} waits"
            if len(group) == 1
            else f"{len(group)} sessions of {label} wait"
        )
        blockers = format_name_list([str(blocker_id) for blocker_id in first.blocked_by])
        longest_wait = format_seconds(max(waiter.state_seconds for waiter in group))
        observations.append(
            Observation(
                f"{subject} behind session {blockers} for {first.wanted_lock or 'a lock'}, "
                f"for up to {longest_wait}{connection}, in: {statement}",
                True,
            )
        )
    yield from limit_observations(observations, _MAX_WAITING_GROUPS, "other waiting statements")


def _describe_connection(session: Session) -> str:
    """Return what a task needs, beside the id, to recognise the session. MySQL reports no time."""
    text = ""
    if session.connected_at:
        text = f"; it connected at {session.connected_at.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}"
    elif session.is_client and session.client.login:
        text = f"; it connected as {session.client.login}"
    if session.is_client and session.task_parameters:
        pairs = [f"{name}={value}" for name, value in session.task_parameters.items()]
        text += f" (for a task: {' '.join(pairs)})"
    return text


def _describe_activity(session: Session, now: datetime) -> str:
    activity = f"has been {session.state} for {format_seconds(session.state_seconds)}"
    if session.wait_event and session.state == ACTIVE:
        activity += f" (wait event {session.wait_event})"
    if session.transaction_seconds is not None:
        start = now - timedelta(seconds=session.transaction_seconds)
        activity += f"; its transaction began at {start:%H:%M:%S} UTC, {format_seconds(session.transaction_seconds)} ago"
    activity += _describe_connection(session)
    if session.statement:
        activity += (
            f"; {'it runs' if session.state == ACTIVE else 'its last statement was'}: {session.statement}"
        )
    return activity
