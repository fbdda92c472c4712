"""Stores the index of a source in PostgreSQL, where the replicas of a service share it.

There is one writer at a time.

Guarantees: the writer holds an advisory lock in a transaction of its own, and the server releases the lock when
the process dies. One row names the serving index (the one that answers searches), so every replica sees
either the whole old index or the whole new one.
"""

from __future__ import annotations

import hashlib
import secrets
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from datetime import timedelta
from typing import TYPE_CHECKING

from sqlalchemy import text
from sqlalchemy.exc import SQLAlchemyError

from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.messaging.leased_jobs import Job, JobQueue
from interlock.core.store import Store
from interlock.index.store.index_db import Damaged
from interlock.index.store.lock import Busy
from interlock.index.store.schema import Identity
from interlock.index.store.shared_db import SCHEMA, SharedIndexDb, summarize_database_error

if TYPE_CHECKING:
    from sqlalchemy import Connection, Engine

_POLL_SECONDS = 0.25
_LEADER_JOB = "index-leader"
"""The replica that leases this job maintains all sources."""
_LEADER_LEASE_DURATION = timedelta(seconds=30)
_FETCH_MARKER_SOURCE = "fetched"
_LOCK_HOLDER_SQL = """
SELECT coalesce(host(client_addr), 'this machine') || ' process ' || pid FROM pg_stat_activity JOIN pg_locks USING (pid)
WHERE locktype = 'advisory' AND objsubid = 1 AND granted AND (classid::bigint << 32) + objid::bigint = :key
"""


class SharedIndexes:
    """The indexes of a team, stored in the database at `store.url`."""

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self._store = Store(engine)
        self._jobs = JobQueue(self._store, SystemClock(), secrets.token_hex(8))
        self._leader_job: Job | None = None
        self._leadership = ExitStack()
        self._lock = threading.Lock()

    def get_index_location(self, source_id: str) -> SharedDirectory:
        """Return the storage location of a source's index."""
        return SharedDirectory(self._engine, source_id)

    @property
    def fetched(self) -> str:
        """A marker that changes whenever a replica fetches the wikis and repositories again.

        It is empty before the first fetch.
        """
        return self.get_index_location(_FETCH_MARKER_SOURCE).serving_index_name

    def publish_fetch_marker(self) -> str:
        """Store a new fetch marker and return it.

        The marker signals to the other replicas that the sources may have changed.
        """
        location = self.get_index_location(_FETCH_MARKER_SOURCE)
        location.prepare_storage()
        location.switch_serving_index(location.generate_index_name())
        return location.serving_index_name

    def try_acquire_leadership(self) -> bool:
        """Try to become or remain the leader, the one replica that maintains the sources.

        Return whether this replica is the leader. The first replica that calls this leads until it stops or
        loses its lease. Return False if the database is unreachable.
        """
        with self._lock, suppress(StoreFailed):
            return self._has_leader_lease() or self._take_leader_lease()
        return False

    def close(self) -> None:
        """Release the lease, so that another replica can maintain the sources."""
        with self._lock, suppress(StoreFailed):
            self._leadership.close()

    def _has_leader_lease(self) -> bool:
        if self._leader_job is None:
            return False
        with self._store.write() as connection:
            return self._jobs.has_lease(connection, self._leader_job)

    def _take_leader_lease(self) -> bool:
        self._leadership.close()
        self._jobs.ensure_job_exists(_LEADER_JOB)
        self._leader_job = self._jobs.lease_next_job(
            lease_duration=_LEADER_LEASE_DURATION, kinds=[_LEADER_JOB]
        )
        if self._leader_job is None:
            return False
        self._leadership.enter_context(closing(self._store.reserved))
        self._leadership.callback(self._jobs.release_job, self._leader_job)
        self._leadership.enter_context(self._jobs.keep_lease_alive(self._leader_job, _LEADER_LEASE_DURATION))
        return True


class SharedDirectory:
    """The PostgreSQL storage for the index of one source. It is the counterpart of `IndexDirectory`."""

    def __init__(self, engine: Engine, source: str) -> None:
        digest = hashlib.sha256(source.encode("utf-8", "surrogatepass")).digest()
        self._engine = engine
        self._source_hash = f"i{digest.hex()[:16]}"
        self._lock_key = int.from_bytes(digest[:8], "big") >> 1  # advisory lock keys are signed

    def prepare_storage(self) -> None:
        """Create the schema and the table of serving indexes if they do not exist.

        Raises StoreFailed if the database refuses.
        """
        if self._query_scalar("SELECT to_regclass(:name)::text", name=f"{SCHEMA}.current"):
            return
        if not self._query_scalar("SELECT nspname FROM pg_namespace WHERE nspname = :name", name=SCHEMA):
            self._execute_statement(f"CREATE SCHEMA IF NOT EXISTS {SCHEMA}")
        self._execute_statement(
            f"CREATE TABLE IF NOT EXISTS {SCHEMA}.current (source TEXT PRIMARY KEY, name TEXT NOT NULL)"
        )

    @contextmanager
    def hold_writer_lock(
        self, *, wait_seconds: float = 0.0, on_wait: Callable[[str], None] = lambda _: None
    ) -> Iterator[None]:
        """Hold the exclusive writer lock for the duration of the block.

        Raises `lock.Busy` if another replica still holds it after `wait_seconds`.
        """
        deadline, has_notified = time.monotonic() + wait_seconds, False
        while (lock_connection := self._try_acquire_writer_lock()) is None:
            if time.monotonic() >= deadline:
                raise Busy(self.current_writer or "another replica")
            if not has_notified:
                on_wait(self.current_writer)
                has_notified = True
            time.sleep(_POLL_SECONDS)
        try:
            yield
        finally:
            _release_advisory_lock(lock_connection)

    @property
    def current_writer(self) -> str:
        """A description of the process that holds the writer lock, or an empty string if the lock is free."""
        return self._query_scalar(_LOCK_HOLDER_SQL, key=self._lock_key)

    @property
    def serving_index_name(self) -> str:
        """The name of the serving index. It is empty if there is none or the database is unreachable."""
        with suppress(StoreFailed):
            return self._query_scalar(
                f"SELECT name FROM {SCHEMA}.current WHERE source = :id",  # noqa: S608 - no input
                id=self._source_hash,
            )
        return ""

    def locate_index(self, name: str) -> str:
        """Return the prefix of the index's table names, which is the name of the index."""
        return name

    def create_index(self, name: str, identity: Identity) -> SharedIndexDb:
        """Create the tables of an empty index."""
        return SharedIndexDb.create_tables(self._engine, name, identity)

    def open_index(self, name: str) -> SharedIndexDb:
        """Open an existing index. Raises Damaged if it does not exist."""
        return SharedIndexDb.open_existing(self._engine, name)

    def open_serving_index(self) -> tuple[str, SharedIndexDb] | None:
        """Open the serving index, and return its name and the open index.

        Return None if there is no readable serving index.
        """
        name = self.serving_index_name
        with suppress(Damaged):
            return (name, self.open_index(name)) if name else None
        return None

    def generate_index_name(self) -> str:
        """Generate a random name for a new index."""
        return f"{self._source_hash}_{secrets.token_hex(4)}"

    def switch_serving_index(self, name: str) -> None:
        """Make the named index the serving index, and delete the others.

        Only the writer may call this. Raises StoreFailed if the database refuses.
        """
        self._execute_statement(
            f"INSERT INTO {SCHEMA}.current VALUES (:id, :name) ON CONFLICT (source) DO UPDATE SET name = :name",  # noqa: S608 - no input
            id=self._source_hash,
            name=name,
        )
        self.delete_unused_indexes()

    def unset_serving_index(self) -> None:
        """Stop serving the current index. The next writer rebuilds it."""
        with suppress(StoreFailed):
            self._execute_statement(f"DELETE FROM {SCHEMA}.current WHERE source = :id", id=self._source_hash)  # noqa: S608 - no input

    def delete_unused_indexes(self) -> None:
        """Delete this source's indexes except the serving one, such as one whose writer was killed.

        Only the writer may call this.
        """
        serving_name = self.serving_index_name
        for table in self._list_index_tables():
            if not serving_name or not table.startswith(f"{serving_name}_"):
                with suppress(StoreFailed):
                    self._execute_statement(f"DROP TABLE IF EXISTS {SCHEMA}.{table} CASCADE")

    def measure_disk_usage(self) -> int:
        """Return the total size of the index tables in bytes."""
        size_sql = "SELECT pg_total_relation_size(to_regclass(:name))::text"
        return sum(
            int(self._query_scalar(size_sql, name=f"{SCHEMA}.{table}") or 0)
            for table in self._list_index_tables()
        )

    def _list_index_tables(self) -> list[str]:
        list_tables_sql = "SELECT string_agg(tablename, ' ') FROM pg_tables WHERE schemaname = :schema AND starts_with(tablename, :id)"
        return self._query_scalar(list_tables_sql, schema=SCHEMA, id=f"{self._source_hash}_").split()

    def _try_acquire_writer_lock(self) -> Connection | None:
        try:
            return _try_acquire_advisory_lock(self._engine, self._lock_key)
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error

    def _query_scalar(self, sql: str, **values: str | int) -> str:
        try:
            with self._engine.connect() as connection:
                return str(connection.execute(text(sql), values).scalar() or "")
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error

    def _execute_statement(self, sql: str, **values: str) -> None:
        try:
            with self._engine.begin() as connection:
                connection.execute(text(sql), values)
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error


def _try_acquire_advisory_lock(engine: Engine, key: int) -> Connection | None:
    """Try to take an advisory lock.

    Return the connection that holds it, or None if another connection holds it.
    """
    connection = engine.connect()
    try:
        if connection.execute(text("SELECT pg_try_advisory_xact_lock(:key)"), {"key": key}).scalar():
            # The transaction idles while the index is built. It holds no row and no snapshot.
            connection.exec_driver_sql("SET LOCAL idle_in_transaction_session_timeout = 0")
            return connection
    except SQLAlchemyError:
        connection.invalidate()
        raise
    connection.close()
    return None


def _release_advisory_lock(connection: Connection) -> None:
    try:
        connection.rollback()
    except SQLAlchemyError:  # the server has already released the lock
        connection.invalidate()
    finally:
        connection.close()


def _convert_to_store_error(error: SQLAlchemyError) -> StoreFailed:
    return StoreFailed(
        f"the team's index cannot be used: {summarize_database_error(error)}",
        hint=f"see store.url; its role must be able to create tables in the schema {SCHEMA}",
    )
