"""Stores incoming messages (deliveries) before they are acknowledged, so that any worker can process them.

Guarantees: each key is accepted only once, however often it is delivered. A worker leases a row. If the
worker dies, its lease expires and another worker takes over, so processing may start twice and must tolerate
that. Rows with the same `lane` value form a queue and are processed one at a time, in order. An urgent
row passes those that wait, but none that a worker has.

Rows of different lanes start in the order of `turn_at`. Each open question of an asker moves their next one back.

The body is cleared when the work is done. The key is stored for as long as the sender may deliver it again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache
from typing import Any, NamedTuple

from pydantic import JsonValue
from sqlalchemy import (
    ColumnElement,
    Connection,
    Row,
    Select,
    Update,
    bindparam,
    case,
    func,
    insert,
    or_,
    select,
    update,
)
from sqlalchemy.exc import IntegrityError

from interlock.core.cancellation import Stopped
from interlock.core.clock import Clock, format_stored_time
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.store import Store
from interlock.core.store.tables import inbox

DEFAULT_LEASE_DURATION = timedelta(seconds=30)
MAX_PLACE = 200
_TURN_LENGTH = timedelta(minutes=2)
_OVERDUE_AGE = timedelta(minutes=10)
_NOTICE_DELAY = timedelta(seconds=0.5)
"""Until then, a replica with a free slot may not have seen the row."""
_URGENT_DUE_AT = "1970-01-01T00:00:00.000000+00:00"
"""This due time marks a delivery as urgent, until a worker releases it."""


class QueueFull(InterlockError):
    """A question is refused because `MAX_PLACE` others would start before it."""

    def __init__(self) -> None:
        super().__init__(
            f"too many questions are waiting: the limit is {MAX_PLACE}", hint="ask again in a few minutes"
        )


class QueueEntry(NamedTuple):
    """The state of an unfinished delivery, as one worker sees it."""

    id: int
    key: str
    lane: str
    kind: str
    is_ready: bool
    is_running: bool
    is_behind: bool
    is_urgent: bool
    is_stopped: bool
    is_home: bool
    is_throttled: bool
    is_overdue: bool
    has_expired_lease: bool
    needs_notice: bool


@dataclass(frozen=True)
class NewDelivery:
    """A delivery to add to the inbox.

    Deliveries in the same lane are processed in order. A delivery without a lane waits for no other delivery.
    """

    key: str
    kind: str
    body: Mapping[str, JsonValue]
    lane: str = ""
    asker: str = ""
    head_start: timedelta = timedelta()
    may_be_correction: bool = True


@dataclass(frozen=True)
class Delivery:
    """A leased delivery to process. `attempts` is the number of times that processing was started before."""

    id: int
    key: str
    lane: str
    kind: str
    body: Mapping[str, JsonValue]
    attempts: int
    age: timedelta = timedelta()
    follows_crash: bool = False
    """The worker of the last attempt died."""


def add_delivery(connection: Connection, delivery: NewDelivery, now: datetime) -> str:
    """Insert a delivery in the caller's transaction, and return its `turn_at`. Its key must be new."""
    turn_at = format_stored_time(_find_next_turn(connection, delivery, now))
    connection.execute(
        insert(inbox).values(
            key=delivery.key,
            lane=delivery.lane or delivery.key,
            kind=delivery.kind,
            body=dict(delivery.body),
            asker=delivery.asker or None,
            turn_at=turn_at,
            attempts=0,
            received_at=format_stored_time(now),
            due_at=format_stored_time(now),
        )
    )
    return turn_at


def _find_next_turn(connection: Connection, delivery: NewDelivery, now: datetime) -> datetime:
    """A further message in the asker's lane is not moved back, if it may correct their question."""
    if not delivery.asker:
        return now - delivery.head_start
    is_open = inbox.c.finished_at.is_(None) & (inbox.c.asker == delivery.asker)
    query = select(func.max(inbox.c.turn_at)).where(is_open)
    if delivery.may_be_correction:
        query = query.where(inbox.c.lane != delivery.lane)
    last_turn_at = connection.execute(query).scalar()
    return max(now, datetime.fromisoformat(last_turn_at) + _TURN_LENGTH) if last_turn_at else now


@cache
def _build_entry_conditions() -> dict[str, ColumnElement[bool]]:
    """Return the flags of a `QueueEntry` in SQL. Building them costs more than running them."""
    is_unleased = or_(inbox.c.leased_until.is_(None), inbox.c.leased_until <= bindparam("now"))
    earlier = inbox.alias("before")
    is_urgent = inbox.c.due_at == _URGENT_DUE_AT
    is_other_urgent = earlier.c.due_at == _URGENT_DUE_AT
    passes_other = is_urgent & earlier.c.owner.is_(None) & (~is_other_urgent | inbox.c.owner.is_not(None))
    is_passed = is_other_urgent & inbox.c.owner.is_(None) & (~is_urgent | earlier.c.owner.is_not(None))
    is_behind = ((earlier.c.id < inbox.c.id) & ~passes_other) | is_passed
    earlier_in_lane = select(earlier.c.id).where(
        earlier.c.lane == inbox.c.lane, earlier.c.finished_at.is_(None), is_behind
    )
    is_home = inbox.c.home.is_not_distinct_from(bindparam("worker")) & inbox.c.owner.is_(None)
    is_stopped = inbox.c.stop_asked_by.is_not(None)
    is_running = inbox.c.owner.is_not(None) & ~is_unleased & (inbox.c.attempts > 0)
    # A delivery that was never put off is due, even if it arrived before the clock was set back.
    is_due = (inbox.c.due_at <= bindparam("now")) | (inbox.c.due_at == inbox.c.received_at)
    is_new = is_unleased & (inbox.c.attempts == 0) & inbox.c.announced_at.is_(None) & ~is_stopped
    return {
        "is_ready": is_due & (is_unleased | is_home) & (is_stopped | ~earlier_in_lane.exists()),
        "is_running": is_running,
        "is_behind": earlier_in_lane.exists(),
        "is_urgent": is_urgent,
        "is_stopped": is_stopped,
        "is_home": is_home,
        "is_throttled": is_running & (func.coalesce(inbox.c.throttled_until, "") > bindparam("now")),
        "is_overdue": inbox.c.received_at <= bindparam("overdue_before"),
        "has_expired_lease": inbox.c.leased_until.is_not(None) & is_unleased,
        "needs_notice": is_new & (inbox.c.received_at <= bindparam("notice_before")),
    }


@cache
def _build_entries_query() -> Select[*tuple[Any, ...]]:
    conditions = _build_entry_conditions()
    columns = {**dict(inbox.c.items()), **conditions}
    return (
        select(*(columns[name].label(name) for name in QueueEntry._fields))
        .where(inbox.c.finished_at.is_(None))
        .order_by(
            conditions["is_urgent"].desc(), func.coalesce(inbox.c.turn_at, inbox.c.received_at), inbox.c.id
        )
    )


def _convert_row_to_delivery(row: Row[Any], now: datetime) -> Delivery:
    age = now - datetime.fromisoformat(row.received_at)
    return Delivery(row.id, row.key, row.lane, row.kind, row.body, row.attempts, age, row.owner is not None)


class Inbox:
    """One worker's access to the stored deliveries."""

    def __init__(
        self,
        store: Store,
        clock: Clock,
        worker_id: str,
        *,
        lease_duration: timedelta = DEFAULT_LEASE_DURATION,
    ) -> None:
        self._store = store
        self._clock = clock
        self._worker_id = worker_id
        self._lease_duration = lease_duration

    def store_new_deliveries(self, deliveries: Sequence[NewDelivery]) -> int:
        """Store a batch of deliveries in one transaction, and return how many of them were new.

        Raises StoreFailed if it is not certain that they were stored. The caller must then acknowledge none
        of them.
        """
        new_deliveries = {delivery.key: delivery for delivery in deliveries}
        known_keys_query = select(inbox.c.key).where(inbox.c.key.in_(new_deliveries))
        try:
            with self._store.write() as connection:
                for key in connection.execute(known_keys_query).scalars():
                    del new_deliveries[key]
                for delivery in new_deliveries.values():
                    add_delivery(connection, delivery, self._clock.now())
        except StoreFailed as error:
            if not isinstance(error.__cause__, IntegrityError):
                raise
            # another process stored one of them meanwhile; the retry skips it.
            return self.store_new_deliveries(deliveries)
        return len(new_deliveries)

    def admit_delivery(
        self,
        delivery: NewDelivery,
        rival_kinds: Collection[str],
        *,
        is_home: bool,
        beside: Callable[[Connection], object],
    ) -> bool:
        """Store a delivery unless its key is known. Raises QueueFull if too many of `rival_kinds` come before it.

        With `is_home`, the row has a lease but no owner while it waits, so that only this worker can start it.
        """
        is_own_row = inbox.c.key == delivery.key
        is_rival = inbox.c.finished_at.is_(None) & inbox.c.owner.is_(None) & inbox.c.kind.in_(rival_kinds)
        try:
            with self._store.write() as connection:
                turn_at = add_delivery(connection, delivery, self._clock.now())
                place_query = select(func.count()).where(is_rival, inbox.c.turn_at <= turn_at)
                if connection.execute(place_query).scalar_one() > MAX_PLACE:
                    raise QueueFull
                if is_home:
                    own_update = update(inbox).where(is_own_row)
                    connection.execute(
                        own_update.values(home=self._worker_id, leased_until=self._format_lease_end())
                    )
                beside(connection)
        except StoreFailed as error:
            if not isinstance(error.__cause__, IntegrityError):
                raise
            return False
        return True

    def list_queue_entries(self, connection: Connection) -> list[QueueEntry]:
        """Return the unfinished deliveries in the order in which they should start."""
        rows = connection.execute(_build_entries_query(), self._build_entry_parameters())
        return [QueueEntry(*row) for row in rows]

    def lease_delivery(self, delivery_id: int, *, to_announce: bool = False) -> Delivery | None:
        """Lease a delivery, or return None if it is no longer ready. An announcement counts as no attempt."""
        condition = _build_entry_conditions()["needs_notice" if to_announce else "is_ready"]
        query = select(inbox).where(inbox.c.id == delivery_id, inbox.c.finished_at.is_(None), condition)
        with self._store.write() as connection:
            row = connection.execute(
                query.with_for_update(skip_locked=True), self._build_entry_parameters()
            ).first()
            if row is None:
                return None
            connection.execute(
                update(inbox)
                .where(inbox.c.id == row.id)
                .values(
                    owner=self._worker_id,
                    leased_until=self._format_lease_end(),
                    attempts=row.attempts if to_announce else row.attempts + 1,
                    announced_at=format_stored_time(self._clock.now()),
                )
            )
        return _convert_row_to_delivery(row, self._clock.now())

    def read_last_arrival(self, lane: str) -> datetime | None:
        query = select(func.max(inbox.c.received_at)).where(inbox.c.lane == lane)
        with self._store.read() as connection:
            received_at = connection.execute(query).scalar()
        return datetime.fromisoformat(received_at) if received_at else None

    def end_announcement(self, delivery: Delivery) -> None:
        self._update_owned_delivery(delivery, owner=None, leased_until=None)

    def mark_delivery_throttled(self, delivery: Delivery, until: str) -> None:
        self._update_owned_delivery(delivery, throttled_until=until)

    def release_home_deliveries(self) -> None:
        """Let any worker start the deliveries that waited for this one."""
        with self._store.write() as connection:
            connection.execute(self._build_home_update().values(home=None, leased_until=None))

    def mark_deliveries_urgent(self, delivery_ids: Collection[int]) -> None:
        """Let these deliveries go first. One that waits for a retry keeps its delay."""
        now = format_stored_time(self._clock.now())
        is_waiting = inbox.c.owner.is_(None) & (inbox.c.due_at <= now) & (inbox.c.due_at != _URGENT_DUE_AT)
        statement = update(inbox).where(inbox.c.id.in_(delivery_ids), is_waiting)
        with self._store.write() as connection:
            connection.execute(statement.values(due_at=_URGENT_DUE_AT))

    def renew_leases(self, delivery_ids: Collection[int]) -> frozenset[int]:
        """Extend the leases of the given deliveries, and return the ids of those that this worker still owns.

        A delivery that the worker silently abandoned is not in `delivery_ids`. Its lease expires and it is
        processed again.
        """
        lease_end = self._format_lease_end()
        ownership_conditions = (
            inbox.c.id.in_(delivery_ids),
            inbox.c.owner == self._worker_id,
            inbox.c.finished_at.is_(None),
        )
        with self._store.write() as connection:
            connection.execute(update(inbox).where(*ownership_conditions).values(leased_until=lease_end))
            connection.execute(self._build_home_update().values(leased_until=lease_end))
            return frozenset(connection.execute(select(inbox.c.id).where(*ownership_conditions)).scalars())

    def finish_delivery(self, delivery: Delivery) -> None:
        """Mark a delivery as done and clear its body. Its key stays stored."""
        statement = self._build_finish_statement().where(*self._build_ownership_conditions(delivery))
        with self._store.write() as connection:
            connection.execute(statement)

    def list_unfinished_deliveries(self, lane_prefix: str) -> list[Delivery]:
        """Return the running and waiting deliveries of these lanes, oldest first, without leasing them."""
        is_in_lane = inbox.c.lane.startswith(lane_prefix, autoescape=True)
        query = select(inbox).where(inbox.c.finished_at.is_(None), is_in_lane).order_by(inbox.c.id)
        with self._store.read() as connection:
            return [_convert_row_to_delivery(row, self._clock.now()) for row in connection.execute(query)]

    def list_later_keys(self, delivery: Delivery, kind: str) -> list[str]:
        """Return the keys of this kind that arrived after the delivery, finished or not."""
        query = select(inbox.c.key).where(inbox.c.id > delivery.id, inbox.c.kind == kind)
        with self._store.read() as connection:
            return list(connection.scalars(query))

    def rewrite_delivery(self, delivery: Delivery, *, absorbed: Delivery | None = None) -> None:
        """Store a leased delivery's new lane and body, and finish `absorbed` in the same transaction.

        A delivery that absorbs another is new work, so its attempts start again. Raises Stopped if the lease is lost.
        """
        own_update = update(inbox).where(*self._build_ownership_conditions(delivery))
        with self._store.write() as connection:
            if not connection.execute(
                own_update.values(lane=delivery.lane, body=dict(delivery.body))
            ).rowcount:
                raise Stopped
            if absorbed:
                now = format_stored_time(self._clock.now())
                connection.execute(own_update.values(attempts=0, received_at=now))
                connection.execute(self._build_finish_statement().where(inbox.c.id == absorbed.id))

    def release_delivery(
        self, delivery: Delivery, *, retry_delay: timedelta = timedelta(), counts_attempt: bool = True
    ) -> None:
        """Release the lease, so that the delivery is processed again after `retry_delay`."""
        earlier_attempts = case((inbox.c.attempts > 0, inbox.c.attempts - 1), else_=0)
        self._update_owned_delivery(
            delivery,
            due_at=format_stored_time(self._clock.now() + retry_delay),
            leased_until=case((inbox.c.home == self._worker_id, self._format_lease_end())),
            owner=None,
            attempts=inbox.c.attempts if counts_attempt else earlier_attempts,
        )

    def request_delivery_stop(self, key: str, requester: str) -> bool:
        """Request that the processing of a delivery stops.

        Return False if no unfinished delivery has this key.
        """
        with self._store.write() as connection:
            statement = update(inbox).where(inbox.c.key == key, inbox.c.finished_at.is_(None))
            return connection.execute(statement.values(stop_asked_by=requester)).rowcount == 1

    def read_stop_requester(self, delivery: Delivery) -> str:
        """Return the id of the person who requested a stop of this delivery, or an empty string if nobody
        did.
        """
        with self._store.read() as connection:
            rows = connection.execute(select(inbox.c.stop_asked_by).where(inbox.c.id == delivery.id))
            return rows.scalar() or ""

    def count_unfinished_deliveries(self) -> int:
        with self._store.read() as connection:
            rows = connection.execute(select(inbox.c.id).where(inbox.c.finished_at.is_(None))).all()
        return len(rows)

    def _format_lease_end(self) -> str:
        return format_stored_time(self._clock.now() + self._lease_duration)

    def _build_entry_parameters(self) -> dict[str, str]:
        now = self._clock.now()
        return {
            "now": format_stored_time(now),
            "notice_before": format_stored_time(now - _NOTICE_DELAY),
            "overdue_before": format_stored_time(now - _OVERDUE_AGE),
            "worker": self._worker_id,
        }

    def _build_home_update(self) -> Update:
        is_waiting = inbox.c.finished_at.is_(None) & inbox.c.owner.is_(None)
        return update(inbox).where(is_waiting, inbox.c.home == self._worker_id)

    def _update_owned_delivery(self, delivery: Delivery, **values: object) -> None:
        with self._store.write() as connection:
            connection.execute(
                update(inbox).where(*self._build_ownership_conditions(delivery)).values(**values)
            )

    def _build_finish_statement(self) -> Update:
        now = format_stored_time(self._clock.now())
        return update(inbox).values(
            finished_at=now, leased_until=None, owner=None, stop_asked_by=None, asker=None, body={}
        )

    def _build_ownership_conditions(self, delivery: Delivery) -> tuple[ColumnElement[bool], ...]:
        return inbox.c.id == delivery.id, inbox.c.owner == self._worker_id, inbox.c.finished_at.is_(None)
