"""Stores incoming messages (deliveries) before they are acknowledged, so that any worker can process them.

Guarantees: each key is accepted only once, however often it is delivered. A worker leases a row. If the
worker dies, its lease expires and another worker takes over, so processing may start twice and must tolerate
that. Rows with the same `lane` value form a queue and are processed one at a time, in order. An urgent
row passes those that wait, but none that a worker has.

The body is cleared when the work is done. The key is stored for as long as the sender may deliver it again.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache
from typing import Any

from pydantic import JsonValue
from sqlalchemy import (
    ColumnElement,
    Connection,
    Row,
    Select,
    Update,
    bindparam,
    insert,
    or_,
    select,
    update,
)
from sqlalchemy.exc import IntegrityError

from interlock.core.cancellation import Stopped
from interlock.core.clock import Clock, format_stored_time
from interlock.core.errors import StoreFailed
from interlock.core.store import Store
from interlock.core.store.tables import inbox

DEFAULT_LEASE_DURATION = timedelta(seconds=30)
_URGENT_DUE_AT = "1970-01-01T00:00:00.000000+00:00"
"""This due time marks a delivery as urgent, until a worker releases it."""


@dataclass(frozen=True)
class NewDelivery:
    """A delivery to add to the inbox.

    Deliveries in the same lane are processed in order. A delivery without a lane waits for no other delivery.
    """

    key: str
    kind: str
    body: Mapping[str, JsonValue]
    lane: str = ""


@dataclass(frozen=True)
class Delivery:
    """A leased delivery to process. `attempts` is the number of times that processing was started before."""

    id: int
    key: str
    lane: str
    kind: str
    body: Mapping[str, JsonValue]
    attempts: int


def add_delivery(connection: Connection, delivery: NewDelivery, now: datetime) -> None:
    """Insert a delivery in the caller's transaction. Its key must be new."""
    connection.execute(
        insert(inbox).values(
            key=delivery.key,
            lane=delivery.lane or delivery.key,
            kind=delivery.kind,
            body=dict(delivery.body),
            attempts=0,
            received_at=format_stored_time(now),
            due_at=format_stored_time(now),
        )
    )


@cache
def _build_next_delivery_query() -> Select[*tuple[Any, ...]]:
    """Idle workers run this query every second, and building it costs more than running it."""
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
    return (
        select(inbox)
        .where(inbox.c.finished_at.is_(None), inbox.c.kind.in_(bindparam("kinds", expanding=True)))
        .where(inbox.c.id.not_in(bindparam("running_ids", expanding=True)))
        .where(inbox.c.due_at <= bindparam("now"), is_unleased, ~earlier_in_lane.exists())
        .order_by(is_urgent.desc(), inbox.c.id)
        .limit(1)
    )


def _convert_row_to_delivery(row: Row[Any]) -> Delivery:
    return Delivery(row.id, row.key, row.lane, row.kind, row.body, row.attempts)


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

    def lease_next_delivery(
        self, kinds: Collection[str], running_ids: Collection[int] = ()
    ) -> Delivery | None:
        """Lease the oldest unfinished delivery of these kinds that is due and not leased.

        A delivery is skipped while an earlier one with the same `lane` is unfinished. Return None if there is
        none to lease. The caller still works on `running_ids`, even if it renewed their leases too late.
        """
        next_delivery_query = _build_next_delivery_query()
        parameters = {
            "now": format_stored_time(self._clock.now()),
            "kinds": list(kinds),
            "running_ids": list(running_ids),
        }
        with self._store.read() as connection:
            # Check with a read first. On SQLite a write would make every idle worker wait for the others.
            if connection.execute(next_delivery_query, parameters).first() is None:
                return None
        with self._store.write() as connection:
            row = connection.execute(
                next_delivery_query.with_for_update(skip_locked=True), parameters
            ).first()
            if row is None:
                return None
            connection.execute(
                update(inbox)
                .where(inbox.c.id == row.id)
                .values(
                    owner=self._worker_id,
                    leased_until=format_stored_time(self._clock.now() + self._lease_duration),
                    attempts=row.attempts + 1,
                )
            )
        return _convert_row_to_delivery(row)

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
        lease_end = format_stored_time(self._clock.now() + self._lease_duration)
        ownership_conditions = (
            inbox.c.id.in_(delivery_ids),
            inbox.c.owner == self._worker_id,
            inbox.c.finished_at.is_(None),
        )
        with self._store.write() as connection:
            connection.execute(update(inbox).where(*ownership_conditions).values(leased_until=lease_end))
            return frozenset(connection.execute(select(inbox.c.id).where(*ownership_conditions)).scalars())

    def list_delivery_ids_to_stop(self) -> frozenset[int]:
        """Return the ids of this worker's deliveries for which someone requested a stop."""
        ownership_conditions = inbox.c.owner == self._worker_id, inbox.c.finished_at.is_(None)
        with self._store.read() as connection:
            query = select(inbox.c.id).where(*ownership_conditions, inbox.c.stop_asked_by.is_not(None))
            return frozenset(connection.execute(query).scalars())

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
            return [_convert_row_to_delivery(row) for row in connection.execute(query)]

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

    def release_delivery(self, delivery: Delivery, *, retry_delay: timedelta = timedelta()) -> None:
        """Release the lease, so that any worker can process the delivery again after `retry_delay`."""
        with self._store.write() as connection:
            connection.execute(
                update(inbox)
                .where(*self._build_ownership_conditions(delivery))
                .values(
                    due_at=format_stored_time(self._clock.now() + retry_delay), leased_until=None, owner=None
                )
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

    def _build_finish_statement(self) -> Update:
        now = format_stored_time(self._clock.now())
        return update(inbox).values(
            finished_at=now, leased_until=None, owner=None, stop_asked_by=None, body={}
        )

    def _build_ownership_conditions(self, delivery: Delivery) -> tuple[ColumnElement[bool], ...]:
        return inbox.c.id == delivery.id, inbox.c.owner == self._worker_id, inbox.c.finished_at.is_(None)
