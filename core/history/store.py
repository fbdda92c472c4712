"""Stores the history of one cluster in Interlock's database, within limits of age and size."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any

from sqlalchemy import ColumnElement, Connection, Row, delete, func, or_, select, update

from interlock.core.clock import format_stored_time, parse_time
from interlock.core.clusters.history_records import (
    EVENTS,
    JOBS,
    POD_LOGS,
    VERSIONED_RESOURCES,
    HistoryRecord,
    Period,
    RecordedPeriod,
)
from interlock.core.store import Store
from interlock.core.store.retention import ALL_SUBJECTS
from interlock.core.store.tables import history_period, history_record, hold

if TYPE_CHECKING:
    from interlock.core.history.settings import HistorySettings

MAX_VERSIONS_PER_OBJECT = 100
ROW_OVERHEAD_BYTES = 400
"""An estimate of the space that a row's other columns and its index entries take."""
_VERSION_SHARE = 0.3
_SIZE_SHARES = {POD_LOGS: 0.35, EVENTS: 0.3}
"""Each type of record has its own share of the size limit, so that a flood of events evicts no version."""
_SPARE_SHARE = 0.05
"""The share of the size limit that may be written before the limits must be enforced again."""
_NEVER = "9999"
"""The `ended_at` of an object's current version. It sorts after every time."""
_ID_BATCH_SIZE = 500
_record = history_record.c


@dataclass(frozen=True)
class HistoryUsage:
    """The number and the size of stored records."""

    records: int
    size_bytes: int


class HistoryStore:
    """The stored history of one cluster. It is a `HistoryArchive`, and the recorder's way to write."""

    def __init__(self, store: Store, cluster: str) -> None:
        self._store, self.cluster = store, cluster
        self._bytes_since_enforcement = 0
        self._is_own_record = _record.cluster == cluster
        self._is_own_period = history_period.c.cluster == cluster

    def list_periods(self, resource: str) -> list[RecordedPeriod]:
        query = select(history_period).where(self._is_own_period, history_period.c.resource == resource)
        with self._store.read() as connection:
            return [
                RecordedPeriod(
                    resource, row.namespace, Period(parse_time(row.started_at), parse_time(row.ended_at))
                )
                for row in connection.execute(query)
            ]

    def list_namespaces(self, resource: str) -> list[str]:
        query = select(_record.namespace).where(self._is_own_record, _record.resource == resource).distinct()
        with self._store.read() as connection:
            return list(connection.execute(query).scalars())

    def list_records(
        self, resource: str, namespaces: Collection[str] | None, name: str, since: datetime | None, limit: int
    ) -> list[HistoryRecord]:
        query = select(history_record).where(self._is_own_record, _record.resource == resource)
        if namespaces is not None:
            query = query.where(_record.namespace.in_(namespaces))
        if name:
            query = query.where(or_(_record.name == name, _record.owner == name))
        if since:
            query = query.where(_record.at >= format_stored_time(since))
        with self._store.read() as connection:
            rows = connection.execute(query.order_by(_record.at.desc(), _record.id).limit(limit))
            return [_parse_record_row(row) for row in rows]

    def list_current_versions(self, resource: str, namespace: str, name: str = "") -> list[HistoryRecord]:
        """Return the newest version of each object that existed when it was last seen. Empty filters match all."""
        query = select(history_record).where(
            self._is_own_record, _record.resource == resource, _record.ended_at == _NEVER
        )
        if namespace:
            query = query.where(_record.namespace == namespace)
        if name:
            query = query.where(_record.name == name)
        with self._store.read() as connection:
            return [_parse_record_row(row) for row in connection.execute(query)]

    def find_record_times(self, record_ids: Sequence[str]) -> dict[str, datetime]:
        """Return the time of each of these records that is stored."""
        times: dict[str, datetime] = {}
        with self._store.read() as connection:
            for start in range(0, len(record_ids), _ID_BATCH_SIZE):
                query = select(_record.id, _record.at).where(
                    _record.id.in_(record_ids[start : start + _ID_BATCH_SIZE])
                )
                times |= {row.id: parse_time(row.at) for row in connection.execute(query)}
        return times

    def save_version(
        self, connection: Connection, record: HistoryRecord, previous_id: str, *, is_deletion: bool
    ) -> None:
        """Store a version. The age of the previous version counts from now on, however long it was in use."""
        at = format_stored_time(record.at)
        if previous_id:
            connection.execute(update(history_record).where(_record.id == previous_id).values(ended_at=at))
        self._upsert_rows(connection, [self._build_record_row(record, at if is_deletion else _NEVER)])

    def save_records(self, connection: Connection, records: Iterable[HistoryRecord]) -> None:
        """Store events or logs. A record replaces the one with its id, unless that one is newer."""
        newest_by_id = {record.id: record for record in sorted(records, key=lambda record: record.at)}
        rows = [
            self._build_record_row(record, format_stored_time(record.at)) for record in newest_by_id.values()
        ]
        if rows:
            self._upsert_rows(connection, rows)

    def start_period(self, connection: Connection, resource: str, namespace: str, at: datetime) -> int:
        """Start a recorded period and return its id."""
        stored_time = format_stored_time(at)
        statement = history_period.insert().values(
            cluster=self.cluster,
            resource=resource,
            namespace=namespace,
            started_at=stored_time,
            ended_at=stored_time,
        )
        period_id: int = connection.execute(statement.returning(history_period.c.id)).scalar_one()
        return period_id

    def extend_periods(self, connection: Connection, period_ids: Collection[int], until: datetime) -> None:
        statement = update(history_period).where(history_period.c.id.in_(period_ids))
        connection.execute(statement.values(ended_at=format_stored_time(until)))

    def measure_usage(self) -> HistoryUsage:
        query = select(func.count(), func.coalesce(func.sum(_record.size), 0)).where(self._is_own_record)
        with self._store.read() as connection:
            return HistoryUsage(*map(int, connection.execute(query).one()))

    def has_used_spare_size(self, settings: HistorySettings) -> bool:
        """Return whether so much was written that the limits must be enforced now."""
        return self._bytes_since_enforcement > _SPARE_SHARE * settings.max_megabytes * 1_000_000

    def enforce_limits(self, now: datetime, settings: HistorySettings) -> bool:
        """Delete the records beyond the limits, oldest first, and shorten the recorded periods to match.

        Return whether the history is within its size limit. A legal hold on everything prevents all deletion.
        """
        max_age, max_bytes = timedelta(days=settings.max_days), settings.max_megabytes * 1_000_000
        self._bytes_since_enforcement = 0
        with self._store.write() as connection:
            is_held = connection.execute(
                select(hold.c.id).where(hold.c.subject == ALL_SUBJECTS, hold.c.released_at.is_(None))
            ).first()
            if not is_held:
                self._delete_all_if_abandoned(connection, format_stored_time(now - max_age))
                self._delete_surplus_versions(connection)
                for resource, share in _SIZE_SHARES.items():
                    self._trim_resources(connection, [resource], now - max_age, int(share * max_bytes))
                free_bytes = int(_VERSION_SHARE * max_bytes)
                for resources in self._rank_versioned_resources(connection):
                    self._trim_resources(connection, resources, now - max_age, free_bytes)
                    free_bytes -= self._measure_size(connection, resources)
        return not is_held or self.measure_usage().size_bytes <= max_bytes

    def _rank_versioned_resources(self, connection: Connection) -> list[list[str]]:
        """Each group gets the space that the earlier ones leave, because programs create the later ones in bulk."""
        query = select(_record.resource).where(self._is_own_record).distinct()
        period_query = select(history_period.c.resource).where(self._is_own_period)
        stored_resources = set(connection.scalars(query.union(period_query)))
        custom_resources = stored_resources - {*VERSIONED_RESOURCES, *_SIZE_SHARES}
        return [sorted({*VERSIONED_RESOURCES} - {JOBS}), sorted(custom_resources), [JOBS]]

    def _trim_resources(
        self, connection: Connection, resources: Sequence[str], oldest_time: datetime, max_bytes: int
    ) -> None:
        self._delete_ended_before(connection, resources, format_stored_time(oldest_time))
        self._delete_beyond_size(connection, resources, max_bytes)

    def _measure_size(self, connection: Connection, resources: Sequence[str]) -> int:
        return connection.scalar(select(func.sum(_record.size)).where(self._select_resources(resources))) or 0

    def _delete_all_if_abandoned(self, connection: Connection, cutoff: str) -> None:
        """Delete even the current versions if the cluster was last watched before `cutoff`."""
        last_watched = connection.execute(
            select(func.max(history_period.c.ended_at)).where(self._is_own_period)
        ).scalar()
        if last_watched and last_watched < cutoff:
            connection.execute(delete(history_record).where(self._is_own_record))
            connection.execute(delete(history_period).where(self._is_own_period))

    def _delete_surplus_versions(self, connection: Connection) -> None:
        """The Jobs of one CronJob count as one object. A Job that still exists keeps its current version."""
        family = func.coalesce(func.nullif(_record.owner, ""), _record.name)
        position = func.row_number().over(
            partition_by=(_record.resource, _record.namespace, family), order_by=_record.at.desc()
        )
        is_version = self._is_own_record & _record.resource.not_in(list(_SIZE_SHARES))
        versions = select(_record.id, position.label("position")).where(is_version).subquery()
        surplus_ids = select(versions.c.id).where(versions.c.position > MAX_VERSIONS_PER_OBJECT)
        connection.execute(
            delete(history_record).where(_record.id.in_(surplus_ids), _record.ended_at != _NEVER)
        )

    def _delete_ended_before(self, connection: Connection, resources: Sequence[str], cutoff: str) -> None:
        connection.execute(
            delete(history_record).where(self._select_resources(resources), _record.ended_at < cutoff)
        )
        is_earlier_period = (
            self._is_own_period
            & history_period.c.resource.in_(resources)
            & (history_period.c.started_at < cutoff)
        )
        # A period that ended recently may still be extended, so it is emptied and not deleted.
        long_ago = format_stored_time(parse_time(cutoff) - timedelta(days=1))
        connection.execute(
            delete(history_period).where(is_earlier_period, history_period.c.ended_at < long_ago)
        )
        connection.execute(
            update(history_period)
            .where(is_earlier_period, history_period.c.ended_at >= cutoff)
            .values(started_at=cutoff)
        )
        connection.execute(
            update(history_period)
            .where(is_earlier_period)
            .where(history_period.c.ended_at < cutoff)
            .values(started_at=history_period.c.ended_at)
        )

    def _delete_beyond_size(self, connection: Connection, resources: Sequence[str], max_bytes: int) -> None:
        is_selected = self._select_resources(resources)
        excess_bytes = self._measure_size(connection, resources) - max_bytes
        while excess_bytes > 0:
            oldest_rows = connection.execute(
                select(_record.id, _record.size, _record.ended_at)
                .where(is_selected)
                .order_by(_record.ended_at)
                .limit(10 * _ID_BATCH_SIZE)
            ).all()
            evicted_rows = []
            for row in oldest_rows:
                if excess_bytes > 0:
                    evicted_rows.append(row)
                    excess_bytes -= row.size
            if not evicted_rows:
                return
            connection.execute(delete(history_record).where(_record.id.in_([row.id for row in evicted_rows])))
            if end_times := [row.ended_at for row in evicted_rows if row.ended_at != _NEVER]:
                self._delete_ended_before(connection, resources, max(end_times))

    def _select_resources(self, resources: Sequence[str]) -> ColumnElement[bool]:
        return self._is_own_record & _record.resource.in_(resources)

    def _build_record_row(self, record: HistoryRecord, ended_at: str) -> dict[str, Any]:
        return {
            "id": record.id,
            "cluster": self.cluster,
            "resource": record.resource,
            "namespace": record.namespace,
            # Whoever creates an event chooses its object's name, and PostgreSQL refuses NUL in a text.
            "name": record.name.replace("\0", "")[:253],
            "owner": record.owner[:253],
            "at": format_stored_time(record.at),
            "ended_at": ended_at,
            "size": len(record.compressed_body) + ROW_OVERHEAD_BYTES,
            "body": record.compressed_body,
        }

    def _upsert_rows(self, connection: Connection, rows: list[dict[str, Any]]) -> None:
        from sqlalchemy.dialects import postgresql, sqlite  # the first is slow to import

        self._bytes_since_enforcement += sum(row["size"] for row in rows)
        statement = (
            postgresql.insert(history_record) if self._store.is_shared else sqlite.insert(history_record)
        )
        new_values = {column: statement.excluded[column] for column in ("at", "ended_at", "size", "body")}
        connection.execute(
            statement.on_conflict_do_update(
                index_elements=["id"], set_=new_values, where=_record.at <= statement.excluded.at
            ),
            rows,
        )


def list_recorded_clusters(store: Store) -> list[str]:
    """Return the clusters that have a history in this database."""
    with store.read() as connection:
        return list(connection.execute(select(history_period.c.cluster).distinct()).scalars())


def _parse_record_row(row: Row[Any]) -> HistoryRecord:
    return HistoryRecord(
        row.id, row.resource, row.namespace, row.name, row.owner, parse_time(row.at), row.body
    )
