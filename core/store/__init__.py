"""Interlock's own database, for evidence, the audit chain, the outbox and conversations.

It is SQLite by default, or PostgreSQL if a URL is configured. Other modules interpret the stored data, such
as `evidence`, `conversations`, `core.audit` and `core.messaging.outbox`.

Guarantees: the database is opened at the schema that this code knows. A write is durable before it returns
(WAL and synchronous=FULL on SQLite).
"""

from __future__ import annotations

import sqlite3
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from contextvars import ContextVar
from functools import cached_property
from pathlib import Path

from sqlalchemy import URL, Connection, Engine, column, create_engine, event, make_url, select, table
from sqlalchemy.exc import ArgumentError, DBAPIError, OperationalError, ProgrammingError, SQLAlchemyError

from interlock.core.errors import BadInput, InterlockError, NotFound, StoreAway, StoreFailed
from interlock.core.extensions.extras import build_missing_extra_error
from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.settings import Settings
from interlock.core.store.earlier_revision import dismiss_upgrade_notes, record_earlier_revision
from interlock.core.store.postgres import (
    create_postgres_engine,
    find_own_schema,
    is_in_read_only_transaction,
    lock_until_commit,
)
from interlock.core.store.settings import StoreSettings
from interlock.core.store.tables import HEAD_REVISION

MIGRATIONS_DIR = Path(__file__).parent / "migrations"
MIGRATION_LOCK_KEY = 0x696E7466  # the advisory lock that lets only one process at a time migrate PostgreSQL
_POSTGRES_SCHEMES = ("postgresql", "postgres")
_WRITER_QUEUE_SECONDS = 10
_EXCLUSIVE_QUEUE_SECONDS = 60
_RETRY_DELAY_SECONDS = 0.25
_DOCTOR_HINT = "see `interlock doctor`"
_READ_ONLY_HINT = "check that store.url leads to the primary server, and that its disk has room"

SQLITE_FILE = "interlock.db"
FAILS_FAST = ContextVar("fails_fast", default=False)
"""Set for work that reports an outage, and so must not wait for its end."""


class Store:
    """An open database.

    During the first `wait_seconds` of an outage or a switchover, new transactions wait instead of failing.
    Only the start of a transaction is tried again, never a statement or a commit.
    """

    wait_seconds = 0.0
    _unreachable_since: float | None = None
    _unwritable_since: float | None = None

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self._writer_lock = threading.RLock()
        self._exclusive_locks: dict[int, threading.Lock] = {}

    @contextmanager
    def write(self) -> Iterator[Connection]:
        """Open one write transaction. On SQLite, it holds the write lock from its start.

        Raises StoreFailed if the write fails. Nothing from the transaction is then stored, unless the
        connection broke during the commit: after StoreAway, the outcome can be unknown.
        """
        # SQLite's writers poll with growing pauses, so one can starve. Those of this process queue here.
        has_lock = not self.is_shared and self._writer_lock.acquire(timeout=_WRITER_QUEUE_SECONDS)
        try:
            with self._begin_with_retries() as connection:
                yield connection
                connection.commit()
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error
        finally:
            if has_lock:
                self._writer_lock.release()

    @contextmanager
    def write_exclusively(self, lock_key: int) -> Iterator[Connection]:
        """Open a write transaction that no other with this key overlaps, in any process.

        The writers of this process queue before they take a connection, so they leave the pool to others.
        """
        lock = self._exclusive_locks.setdefault(lock_key, threading.Lock())
        if not lock.acquire(timeout=_EXCLUSIVE_QUEUE_SECONDS):
            raise StoreFailed("our own database is too slow: a write did not get its turn", hint=_DOCTOR_HINT)
        try:
            with self.write() as connection:
                lock_until_commit(connection, lock_key)
                yield connection
        finally:
            lock.release()

    @contextmanager
    def read(self, *, streams_rows: bool = False) -> Iterator[Connection]:
        """Open a connection for reading. Raises StoreFailed if connecting or a query fails.

        On PostgreSQL each query has its own snapshot anyway, so only a cursor is worth a transaction's round trips.
        """
        try:
            with self._connect_with_retries(self.wait_seconds).execution_options(reading=True) as connection:
                if self.is_shared and not streams_rows:
                    connection.execution_options(isolation_level="AUTOCOMMIT")
                yield connection
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error

    @property
    def is_shared(self) -> bool:
        """Whether the database is on a server, which several replicas may use."""
        return hasattr(self, "engine") and self.engine.dialect.name != "sqlite"

    @cached_property
    def reserved(self) -> Store:
        """The same database with a pool of its own, for leases. SQLite has one writer anyway."""
        if not self.is_shared:
            return self
        return Store(_create_database_engine(self.engine.url.render_as_string(hide_password=False)))

    def ping(self, wait_seconds: float = 0) -> None:
        """Check that the database server is reachable, retrying for up to `wait_seconds`.

        Raises StoreFailed if it is not. Does nothing for SQLite.
        """
        try:
            if self.is_shared:
                self._connect_with_retries(wait_seconds).close()  # The pool tests its connections.
        except SQLAlchemyError as error:
            raise _convert_to_store_error(error) from error

    def close(self) -> None:
        """Close the pooled connections."""
        self.engine.dispose()
        if "reserved" in vars(self):
            self.reserved.engine.dispose()

    def _begin_with_retries(self) -> Connection:
        while True:
            for _ in range(2):  # The first connection may be an untested one to a former primary.
                connection = self._connect_with_retries(self.wait_seconds)
                if _try_begin_writing(connection):
                    self._unwritable_since = None
                    return connection
            refusal_start = self._unwritable_since = self._unwritable_since or time.monotonic()
            if time.monotonic() - refusal_start >= self.wait_seconds:
                raise StoreFailed("our own database is read-only, or is being switched", hint=_READ_ONLY_HINT)
            time.sleep(_RETRY_DELAY_SECONDS)

    def _connect_with_retries(self, wait_seconds: float) -> Connection:
        while True:
            try:
                connection = self.engine.connect()
            except OperationalError as error:
                if not self.is_shared:
                    raise
                outage_start = self._unreachable_since = self._unreachable_since or time.monotonic()
                if time.monotonic() - outage_start >= wait_seconds or FAILS_FAST.get():
                    raise StoreAway(_convert_to_store_error(error).message, hint=_DOCTOR_HINT) from error
                time.sleep(_RETRY_DELAY_SECONDS)
            else:
                self._unreachable_since = None
                return connection


def connect_to_database(url: URL, *, wait_seconds: float = 0) -> Store:
    """Connect to a database without reading or migrating its schema. Raises StoreFailed if that fails."""
    store = Store(_create_database_engine(url.render_as_string(hide_password=False)))
    store.ping(wait_seconds)
    return store


def open_store(url: str, *, wait_seconds: float = 0) -> Store:
    """Open the database at the SQLAlchemy `url` and migrate it to the schema that this code knows.

    Waits up to `wait_seconds` for a server that does not answer yet. Raises StoreFailed if the database
    cannot be reached or was written by a newer Interlock.
    """
    engine = _create_database_engine(url)
    store = Store(engine)
    store.ping(wait_seconds)
    try:
        revision = _read_schema_revision(engine)
        earlier_revision = revision or HEAD_REVISION
        is_new = revision is None
        if is_new and engine.dialect.name == "sqlite":
            _create_sqlite_baseline(engine)
            revision = _read_schema_revision(engine)
        if revision != HEAD_REVISION:
            _migrate_to_latest_schema(engine, earlier_revision)
        if is_new:
            with store.write() as connection:
                lock_until_commit(connection, MIGRATION_LOCK_KEY)
                dismiss_upgrade_notes(connection)
    except SQLAlchemyError as error:
        store.close()
        raise _convert_to_store_error(error) from error
    except StoreFailed:
        store.close()
        raise
    return store


def open_default_sqlite_store(directory: Path) -> Store:
    """Open the SQLite database in `directory`. A missing database is created, readable only by its owner."""
    path = directory / SQLITE_FILE
    try:
        directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        if not path.exists():
            path.touch(mode=0o600)
    except OSError as error:
        raise StoreFailed(
            f"cannot make the state directory {directory}: {error.strerror}",
            hint="set INTERLOCK_STATE_DIR to a folder that can be written",
        ) from error
    return open_store(f"sqlite:///{path}")


def open_configured_store(
    settings: Settings, directory: Path, *, wait_seconds: float = 0, must_exist: bool = False
) -> Store:
    """Open the store that `settings` names, or the default SQLite store in `directory`.

    With `must_exist`, raise NotFound instead of creating it.
    """
    store_settings = settings.get_section(StoreSettings)
    if must_exist:
        default_url = URL.create("sqlite", database=str(directory / SQLITE_FILE))
        _require_existing_database(build_database_url(store_settings) if store_settings.url else default_url)
    if not store_settings.url:
        return open_default_sqlite_store(directory)
    url = build_database_url(store_settings)
    return open_store(url.render_as_string(hide_password=False), wait_seconds=wait_seconds)


def format_database_name(url: URL) -> str:
    """Return the path of a SQLite file, or else the URL without its password and parameters."""
    if url.get_backend_name() == "sqlite":
        return str(Path(url.database or "").absolute())
    return url.set(query={}).render_as_string(hide_password=True)


def _require_existing_database(url: URL) -> None:
    if url.get_backend_name() != "sqlite" or Path(url.database or "").is_file():
        with closing(connect_to_database(url)) as store, store.read():
            if _read_schema_revision(store.engine):
                return
    raise NotFound(
        f"Interlock has no database at {format_database_name(url)}",
        hint="run this in the folder of your settings, or name them with --config. "
        "store.url or INTERLOCK_STATE_DIR says where the database is",
    )


def build_database_url(settings: StoreSettings) -> URL:
    """Return `store.url` with `store.password` in it. Raises BadInput if the URL is empty or invalid."""
    url = parse_database_url(settings.url)
    if settings.password:
        return url.set(password=settings.password.get_secret_value())
    return url


def parse_database_url(url: str) -> URL:
    """Parse a database URL. `postgresql://` and `postgres://` URLs get the driver that Interlock installs.

    Raises BadInput if the URL is invalid. The error does not repeat the URL, which may contain a password.
    """
    try:
        database_url = make_url(url)
    except ArgumentError, ValueError:
        raise BadInput(
            "a URL of the section store cannot be read", hint="postgresql://USER@HOST/DATABASE"
        ) from None
    return (
        database_url.set(drivername="postgresql+psycopg")
        if database_url.drivername in _POSTGRES_SCHEMES
        else database_url
    )


def _try_begin_writing(connection: Connection) -> bool:
    """Begin a transaction that can write, or else close the connection."""
    try:
        connection.begin()
    except DBAPIError as error:
        connection.close()
        if error.connection_invalidated:
            return False
        raise
    if is_in_read_only_transaction(connection):
        connection.invalidate()
        connection.close()
    return not connection.closed


def _create_database_engine(url: str) -> Engine:
    database_url = parse_database_url(url)
    try:
        if database_url.get_backend_name() == "postgresql":
            return create_postgres_engine(database_url)
        # An invalid JSON value becomes None, so that it does not hide all other rows.
        engine = create_engine(database_url, json_deserializer=parse_json_or_none)
    except ImportError as error:
        raise _build_missing_driver_error(url, error) from None
    if engine.dialect.name == "sqlite":
        event.listen(engine, "connect", _configure_sqlite_connection)
        event.listen(engine, "begin", _begin_sqlite_transaction)
    return engine


def _configure_sqlite_connection(connection: sqlite3.Connection, _: object) -> None:
    # pysqlite would open transactions by itself, and too late for a read followed by a write.
    connection.isolation_level = None
    # Only some builds of SQLite overwrite deleted text by default.
    for pragma in ("busy_timeout=10000", "synchronous=FULL", "foreign_keys=ON", "secure_delete=ON"):
        connection.execute(f"PRAGMA {pragma}")
    _enable_write_ahead_log(connection)


def _enable_write_ahead_log(connection: sqlite3.Connection) -> None:
    """If two connections switch a new file at once, SQLite refuses one without waiting, to avoid a deadlock."""
    deadline = time.monotonic() + _WRITER_QUEUE_SECONDS
    while True:
        try:
            connection.execute("PRAGMA journal_mode=WAL")
        except sqlite3.OperationalError as error:
            if error.sqlite_errorcode != sqlite3.SQLITE_BUSY or time.monotonic() >= deadline:
                raise
            time.sleep(_RETRY_DELAY_SECONDS)
        else:
            return


def _begin_sqlite_transaction(connection: Connection) -> None:
    is_read_only = connection.get_execution_options().get("reading")
    connection.exec_driver_sql("BEGIN" if is_read_only else "BEGIN IMMEDIATE")


def _read_schema_revision(engine: Engine) -> str | None:
    with engine.connect().execution_options(reading=True) as connection:
        schema = find_own_schema(connection)
        if not engine.dialect.has_table(connection, "alembic_version", schema):
            return None
        versions = table("alembic_version", column("version_num"), schema=schema)
        return connection.execute(select(versions)).scalar()


def _create_sqlite_baseline(engine: Engine) -> None:
    """Create the schema in an empty database from a script, which is much faster than running Alembic."""
    with engine.begin() as connection:
        # Another process may have created the schema while this one waited for the write lock.
        if connection.exec_driver_sql("SELECT count(*) FROM sqlite_master").scalar():
            return
        for line in (MIGRATIONS_DIR / "sqlite_baseline.sql").read_text(encoding="utf-8").splitlines():
            if not line.startswith("--"):
                connection.exec_driver_sql(line)


def _migrate_to_latest_schema(engine: Engine, earlier_revision: str) -> None:
    from alembic import command
    from alembic.config import Config
    from alembic.util.exc import CommandError

    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS_DIR))
    try:
        with engine.begin() as connection:
            lock_until_commit(connection, MIGRATION_LOCK_KEY)
            config.attributes["connection"] = connection
            command.upgrade(config, "head")
            record_earlier_revision(connection, earlier_revision)
    except CommandError as error:
        raise StoreFailed(
            f"the database has a schema this version does not know: {error}", hint="upgrade Interlock"
        ) from error
    except ProgrammingError as error:
        hint = "the schema is older than this version; as the database's owner run: interlock store migrate"
        if "schema public" in str(error.orig) or "no schema has been selected" in str(error.orig):
            # On Azure, the owner of a database does not own its schema.
            hint = (
                "as the database's owner run: interlock store migrate. If the owner gets this error, the server's "
                "administrator must run in this database: GRANT ALL ON SCHEMA public TO OWNER WITH GRANT OPTION"
            )
        raise StoreFailed(_convert_to_store_error(error).message, hint=hint) from error


def _build_missing_driver_error(url: str, error: ImportError) -> InterlockError:
    missing_extra_error = build_missing_extra_error(error)
    return missing_extra_error or BadInput(
        f"store.url {url.partition(':')[0]} needs the Python package {error.name}"
    )


def _convert_to_store_error(error: SQLAlchemyError) -> StoreFailed:
    cause = str(getattr(error, "orig", None) or error).splitlines()[0]
    error_class = StoreAway if getattr(error, "connection_invalidated", False) else StoreFailed
    return error_class(f"our own database failed: {cause}", hint=_DOCTOR_HINT)
