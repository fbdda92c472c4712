"""Stores watches and adds each due run exactly once to the inbox, the database queue of pending work.

One conditional update claims a run, in the same transaction that adds the run to the inbox. After that, the
inbox's lease lets the run survive a crash. Runs that were missed while no process was running are merged into
one.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from sqlalchemy import Row, delete, func, insert, select, update

from interlock.agent.intake.watches import Watch
from interlock.agent.watches.schedule import compute_next_run_time
from interlock.core.clock import Clock, SystemClock
from interlock.core.errors import PolicyDenied
from interlock.core.messaging.inbox import NewDelivery, add_delivery
from interlock.core.store import Store
from interlock.core.store.tables import inbox, watch

WATCH_RUN_KIND = "watch.run"
"""The kind of the inbox deliveries that run a watch."""
_ENQUEUE_BATCH_SIZE = 100


@dataclass(frozen=True)
class StoredWatch:
    """A watch with the time of its next run.

    `finding_digests` holds the digests of the last run's findings, one list per question.
    """

    watch: Watch
    due_at: datetime
    finding_digests: Sequence[Sequence[str]]


class WatchStore:
    """Reads and writes watches in the database."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store, self._clock = store, clock

    def add(self, new_watch: Watch) -> StoredWatch:
        """Store a new watch. If a watch with the same id exists, return that watch unchanged.

        Raises PolicyDenied if the owner already has the maximum number of watches.
        """
        due_at, max_watches = compute_next_run_time(new_watch, self._clock.now()), new_watch.subscriber.most
        with self._store.write() as connection:
            if row := connection.execute(select(watch).where(watch.c.id == new_watch.id)).first():
                return _parse_watch_row(row)
            count_query = select(func.count()).select_from(watch).where(watch.c.principal == new_watch.owner)
            if not new_watch.is_team_watch and connection.execute(count_query).scalar_one() >= max_watches:
                hint = 'say "my watches" in a direct message, and stop one'
                raise PolicyDenied(
                    f"you may have {max_watches} watches", rule="slack.watches_per_person", hint=hint
                )
            body = new_watch.model_dump(mode="json")
            connection.execute(
                insert(watch).values(
                    id=new_watch.id,
                    principal=new_watch.owner,
                    due_at=_format_utc_timestamp(due_at),
                    body=body,
                    seen=[],
                )
            )
        return StoredWatch(new_watch, due_at, ())

    def get(self, watch_id: str) -> StoredWatch | None:
        """Return the watch with this id, or None if it was stopped."""
        with self._store.read() as connection:
            row = connection.execute(select(watch).where(watch.c.id == watch_id)).first()
        return _parse_watch_row(row) if row else None

    def list_watches_by_owner(self, owner: str | None) -> list[StoredWatch]:
        """Return one person's watches, or all watches if `owner` is None.

        The watch that is due next comes first.
        """
        query = select(watch).order_by(watch.c.due_at, watch.c.id)
        with self._store.read() as connection:
            rows = connection.execute(query if owner is None else query.where(watch.c.principal == owner))
            return [_parse_watch_row(row) for row in rows]

    def remove(self, watch_id: str) -> bool:
        """Delete a watch and return whether it existed."""
        with self._store.write() as connection:
            return connection.execute(delete(watch).where(watch.c.id == watch_id)).rowcount == 1

    def save_finding_digests(self, watch_id: str, finding_digests: Sequence[Sequence[str]]) -> None:
        """Store the digests of a run's findings."""
        with self._store.write() as connection:
            connection.execute(
                update(watch).where(watch.c.id == watch_id).values(seen=[*map(list, finding_digests)])
            )

    def save_progress(self, changed_watch: Watch) -> None:
        """Store what a run has learned. A watch that was stopped meanwhile stays stopped."""
        body = changed_watch.model_dump(mode="json")
        due_at = _format_utc_timestamp(compute_next_run_time(changed_watch, self._clock.now()))
        with self._store.write() as connection:
            connection.execute(
                update(watch).where(watch.c.id == changed_watch.id).values(body=body, due_at=due_at)
            )

    def enqueue_due_runs(self) -> int:
        """Add up to `_ENQUEUE_BATCH_SIZE` due runs to the inbox queue and return their number.

        A watch whose last run is unfinished is skipped until that run ends.
        """
        now = self._clock.now()
        unfinished_runs = select(inbox.c.id).where(inbox.c.lane == watch.c.id, inbox.c.finished_at.is_(None))
        due_query = (
            select(watch)
            .where(watch.c.due_at <= _format_utc_timestamp(now), ~unfinished_runs.exists())
            .order_by(watch.c.due_at)
        )
        with self._store.read() as connection:
            rows = connection.execute(due_query.limit(_ENQUEUE_BATCH_SIZE)).all()
        return sum(self._claim_and_enqueue_run(row, now) for row in rows)

    def _claim_and_enqueue_run(self, row: Row[Any], now: datetime) -> bool:
        due_watch = _parse_watch_row(row).watch
        conditional_update = update(watch).where(watch.c.id == row.id, watch.c.due_at == row.due_at)
        with self._store.write() as connection:
            if (
                connection.execute(
                    conditional_update.values(
                        due_at=_format_utc_timestamp(compute_next_run_time(due_watch, now))
                    )
                ).rowcount
                != 1
            ):
                return False
            body = {"watch": due_watch.id, "user": due_watch.subscriber.user}
            delivery = NewDelivery(f"watch:{due_watch.id}:{row.due_at}", WATCH_RUN_KIND, body, due_watch.id)
            add_delivery(connection, delivery, SystemClock().now())
        return True


def _parse_watch_row(row: Row[Any]) -> StoredWatch:
    return StoredWatch(Watch.model_validate(row.body), datetime.fromisoformat(row.due_at), row.seen)


def _format_utc_timestamp(moment: datetime) -> str:
    return moment.astimezone(UTC).isoformat(timespec="seconds")
