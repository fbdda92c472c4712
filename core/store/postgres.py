"""Configures connections to PostgreSQL, so that they work behind a transaction pool and through a switchover.

Nothing depends on a session: there is no prepared statement, and each setting ends with its transaction.
A connection that cannot write is replaced before its next use, because its server may be a former primary.
A test costs a round trip, so a connection that has just passed one is trusted while its server sends nothing.

A replica has three pools of 15, for its work, its leases and Slack, and one connection for a shared index.
The approvals service has one pool. PgBouncer's `server_login_retry` adds up to 15 seconds to an outage.
"""

from __future__ import annotations

import select
import time

from sqlalchemy import URL, Connection, Engine, create_engine, event, text
from sqlalchemy.engine.interfaces import DBAPIConnection
from sqlalchemy.exc import InvalidatePoolError
from sqlalchemy.pool import ConnectionPoolEntry

from interlock.core.formats.json_view import parse_json_or_none
from interlock.core.store.token_login import enable_token_login

SET_IDLE_TIMEOUT_SQL = "SET LOCAL idle_in_transaction_session_timeout = '60s'"
"""A process that hangs inside a transaction may hold the audit log's lock, and every writer would wait for it."""
_TIMEOUTS = {
    "connect_timeout": "5",
    "tcp_user_timeout": "15000",
    "keepalives_idle": "5",
    "keepalives_interval": "2",
    "keepalives_count": "5",
}
"""A server that has vanished is noticed after 15 seconds. Only keepalives notice one that had accepted the query."""
_TRUSTED_SECONDS = 0.25
"""Short, because a transaction pool keeps its socket quiet when its server has gone."""
_SHOW_READ_ONLY_SQL = "SHOW transaction_read_only"
_FIND_OWN_SCHEMA_SQL = """SELECT coalesce(
    (SELECT nspname FROM pg_namespace JOIN pg_class ON relnamespace = pg_namespace.oid
     WHERE pg_class.oid = to_regclass('turn_conversation')),
    current_schema())"""


def create_postgres_engine(url: URL) -> Engine:
    """Raises ImportError if the driver is missing."""
    engine = create_engine(
        _add_default_parameters(url),
        json_deserializer=parse_json_or_none,
        # A transaction that waited for a lock must see the lock holder's writes. A stricter default would hide them.
        isolation_level="READ COMMITTED",
        connect_args={"prepare_threshold": None} if url.get_driver_name() == "psycopg" else {},
    )
    enable_token_login(engine)
    tester = _ConnectionTester()
    event.listen(engine, "checkout", tester.check_connection)
    event.listen(engine, "begin", tester.begin_transaction)
    return engine


def is_in_read_only_transaction(connection: Connection) -> bool:
    return bool(connection.info.get("is_read_only"))


def lock_until_commit(connection: Connection, key: int) -> None:
    """Wait until no other transaction holds the key. SQLite has one writer anyway."""
    if connection.dialect.name == "postgresql":
        connection.execute(text("SELECT pg_advisory_xact_lock(:key)"), {"key": key})


def find_own_schema(connection: Connection) -> str | None:
    """Return the schema that has Interlock's tables, or that will get them. SQLite has none.

    Another application on the search path can have an `alembic_version` too, so one of our first indexes decides.
    """
    if connection.dialect.name != "postgresql":
        return None
    schema: str | None = connection.scalar(text(_FIND_OWN_SCHEMA_SQL))
    return schema


def _add_default_parameters(url: URL) -> URL:
    parameters = {**_TIMEOUTS, **url.query}
    hosts = url.normalized_query.get("host") or (url.host or "",)
    if len(hosts) > 1 or "," in hosts[0]:  # libpq would take the first that answers
        parameters.setdefault("target_session_attrs", "primary")
    if parameters.get("sslrootcert") == "system" and parameters.get("sslmode") in (None, "verify-full"):
        from interlock.core.http.ca_trust import find_system_ca_bundle

        parameters |= {"sslmode": "verify-full", "sslrootcert": find_system_ca_bundle()}
    return url.update_query_dict(parameters)


class _ConnectionTester:
    """Tests the connections of one engine. Once one is read-only, none is trusted without a new test."""

    _read_only_at = 0.0

    def check_connection(self, connection: DBAPIConnection, entry: ConnectionPoolEntry, _: object) -> None:
        """Have the pool replace a used connection that is broken or read-only. A new one may still serve reads."""
        now = time.monotonic()
        is_trusted = entry.info.get("passed_at", 0.0) > max(now - _TRUSTED_SECONDS, self._read_only_at)
        if is_trusted and _is_socket_quiet(connection):
            return
        is_used = entry.info.get("is_used")
        entry.info["is_used"] = True
        try:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(_SHOW_READ_ONLY_SQL)
            is_read_only = cursor.fetchone() == ("on",)
            if is_read_only and is_used:
                # A transaction pool drops its own connection to the server only if we leave inside a transaction.
                cursor.execute("BEGIN")
                raise InvalidatePoolError("the connection is read-only")
            connection.autocommit = False
        except connection.Error as error:
            if is_used:
                raise InvalidatePoolError("the connection is broken") from error
            raise
        if not is_read_only:
            entry.info["passed_at"] = now

    def begin_transaction(self, connection: Connection) -> None:
        """Behind a transaction pool, this can be another server than the one that `check_connection` asked."""
        if connection.get_execution_options().get("isolation_level") == "AUTOCOMMIT":
            return
        result = connection.exec_driver_sql(
            f"{_SHOW_READ_ONLY_SQL}; {SET_IDLE_TIMEOUT_SQL}",
            execution_options={"stream_results": False, "yield_per": None},
        )
        connection.info["is_read_only"] = result.returns_rows and result.scalar() == "on"
        if is_in_read_only_transaction(connection):
            self._read_only_at = time.monotonic()


def _is_socket_quiet(connection: DBAPIConnection) -> bool:
    """A server that hangs up makes the socket readable."""
    if connection.closed:
        return False
    poller = select.poll()
    poller.register(connection.fileno(), select.POLLIN)
    return not poller.poll(0)
