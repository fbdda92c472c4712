"""Reads the performance schema of MySQL 8.0.22 or later. Only `STATEMENTS` are sent, each with a time limit."""

from __future__ import annotations

import ssl
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import UTC
from typing import TYPE_CHECKING, Any

from interlock.core.cancellation import raise_if_stopped
from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import Unreachable
from interlock.core.extensions.extras import require_extra_for_import
from interlock.core.formats.mappings import group_items
from interlock.tools.sources.databases.sessions import ACTIVE, IDLE, IDLE_IN_TRANSACTION, Session
from interlock.tools.sources.databases.settings import DatabaseSettings
from interlock.tools.sources.databases.sql_snapshot import Replica, SqlSnapshot, StatementCost
from interlock.tools.sources.databases.task_parameters import build_task_parameters
from interlock.tools.sources.shared.clients import Client
from interlock.tools.sources.shared.entries import LoginCheck
from interlock.tools.sources.shared.servers import ServerKind
from interlock.tools.sources.shared.sql_text import strip_sql_values

if TYPE_CHECKING:
    from pymysql.cursors import DictCursor

Row = dict[str, Any]
GRANT = (
    "GRANT PROCESS, REPLICATION CLIENT ON *.* TO interlock; GRANT SELECT ON performance_schema.* TO interlock"
)
STATEMENTS = {
    "server": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ @@version AS version,
        @@max_connections AS max_connections, @@read_only OR @@innodb_read_only AS is_read_only,
        @@performance_schema AS has_statistics""",
    "sessions": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ processlist_id AS id, processlist_user AS login,
        COALESCE((SELECT MAX(NULLIF(ip, '')) FROM performance_schema.socket_instances AS sockets
          WHERE sockets.thread_id = threads.thread_id), processlist_host) AS address,
        processlist_command AS command, processlist_time AS seconds, processlist_db AS db,
        UTC_TIMESTAMP() - INTERVAL processlist_time SECOND AS command_start,
        processlist_state AS stage, LEFT(processlist_info, 4096) AS running,
        (SELECT MAX(digest_text) FROM performance_schema.events_statements_current AS statements
          WHERE statements.thread_id = threads.thread_id) AS latest,
        (SELECT MAX(attr_value) FROM performance_schema.session_connect_attrs AS attributes
          WHERE attributes.processlist_id = threads.processlist_id AND attr_name = 'program_name') AS program
        FROM performance_schema.threads
        WHERE name = 'thread/sql/one_connection' AND processlist_id <> CONNECTION_ID()""",
    # InnoDB gives the start in the zone of the host, whatever `time_zone` is.
    "transactions": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ trx_mysql_thread_id AS id,
        trx_id, CONVERT_TZ(trx_started, 'SYSTEM', '+00:00') AS started,
        TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')) AS seconds
        FROM information_schema.innodb_trx""",
    "row locks": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ waiter.processlist_id AS id, blocker.processlist_id AS blocker,
        CONCAT('a row lock in ', object_schema, '.', object_name) AS wanted
        FROM performance_schema.data_lock_waits
        JOIN performance_schema.data_locks ON engine_lock_id = requesting_engine_lock_id
        JOIN performance_schema.threads AS waiter ON waiter.thread_id = requesting_thread_id
        JOIN performance_schema.threads AS blocker ON blocker.thread_id = blocking_thread_id LIMIT 20000""",
    "metadata locks": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ processlist_id AS id, lock_type, lock_status,
        CONCAT(object_schema, '.', object_name) AS name FROM performance_schema.metadata_locks
        JOIN performance_schema.threads ON thread_id = owner_thread_id WHERE object_type = 'TABLE' LIMIT 20000""",
    "costliest statements": """SELECT /*+ MAX_EXECUTION_TIME(%(milliseconds)s) */ digest_text, count_star AS calls,
        sum_timer_wait AS picoseconds, sum_rows_sent + sum_rows_affected AS result_rows, sum_rows_examined AS examined_rows
        FROM performance_schema.events_statements_summary_by_digest
        WHERE schema_name IS NOT NULL AND digest_text IS NOT NULL ORDER BY sum_timer_wait DESC LIMIT 4""",
    "replication": "SHOW REPLICA STATUS",
    "grants": "SHOW GRANTS",
}
_READING_PRIVILEGES = frozenset(
    {"USAGE", "SELECT", "PROCESS", "REPLICATION CLIENT", "SHOW DATABASES", "SHOW VIEW"}
)
_FIRST_CLIENT_ERROR, _FIRST_LATER_SERVER_ERROR = 2000, 3000
_READ_LOCKS = frozenset({"SHARED", "SHARED_HIGH_PRIO", "SHARED_READ"})
_EXCLUSIVE_LOCKS = frozenset({"EXCLUSIVE", "SHARED_NO_READ_WRITE"})
_NO_WRITE_LOCKS = frozenset({"SHARED_READ_ONLY", "SHARED_NO_WRITE"})


class _StatisticsReader:
    """Runs the fixed statements on one connection, and notes in `not_read` those that the server refuses."""

    def __init__(self, cursor: DictCursor, seconds: float) -> None:
        self._cursor, self._limits = cursor, {"milliseconds": max(int(seconds * 1000), 1)}
        self.not_read: list[str] = []

    def fetch_rows(self, name: str) -> list[Row]:
        """Run a statement and return its rows."""
        raise_if_stopped()
        self._cursor.execute(STATEMENTS[name], self._limits)
        return list(self._cursor.fetchall())

    def fetch_optional_rows(self, name: str) -> list[Row] | None:
        """Like `fetch_rows`, but note an error of the server and return None."""
        import pymysql

        try:
            return self.fetch_rows(name)
        except pymysql.DatabaseError as error:
            if _FIRST_CLIENT_ERROR <= error.args[0] < _FIRST_LATER_SERVER_ERROR:
                raise
            self.not_read.append(f"{name} ({error.args[-1]})")
            return None


def read_snapshot(settings: DatabaseSettings, password: str) -> SqlSnapshot:
    """Read the state of the server. Raises Unreachable if it refuses the connection or does not answer."""
    with _open_reader(settings, password) as reader:
        server = reader.fetch_rows("server")[0]
        replicas = [_build_replica(row) for row in reader.fetch_optional_rows("replication") or ()]
        snapshot = SqlSnapshot(
            product=f"MySQL {server['version']}",
            max_connections=server["max_connections"],
            is_read_only=server["is_read_only"],
            is_replica=bool(replicas),
            replicas=replicas,
        )
        if server["has_statistics"]:
            snapshot.sessions = _read_sessions(reader)
            snapshot.statements = [
                StatementCost(
                    statement=strip_sql_values(row["digest_text"], "mysql"),
                    calls=row["calls"],
                    total_seconds=row["picoseconds"] / 1e12,
                    rows=row["result_rows"],
                    work=row["examined_rows"],
                    work_unit="rows examined",
                )
                for row in reader.fetch_optional_rows("costliest statements") or ()
            ]
        else:
            reader.not_read.append("sessions, locks and statements (performance_schema is off)")
        snapshot.not_read = reader.not_read
        return snapshot


def check_login(settings: DatabaseSettings, password: str) -> LoginCheck:
    """Check that the login can read the statistics and has no privilege that writes."""
    with _open_reader(settings, password) as reader:
        server = reader.fetch_rows("server")[0]
        grants = [str(grant) for row in reader.fetch_rows("grants") for grant in row.values()]
        for name in ("sessions", "transactions", "replication"):
            reader.fetch_optional_rows(name)
    privileges = {
        privilege.strip()
        for grant in grants
        if grant.startswith("GRANT ") and " ON " in grant
        for privilege in grant.removeprefix("GRANT ").partition(" ON ")[0].split(",")
    }
    warnings = [f"the login cannot read {gap}" for gap in reader.not_read]
    if not server["has_statistics"]:
        warnings.append("performance_schema is off, so sessions and locks cannot be read; turn it on")
    if other_privileges := sorted(privileges - _READING_PRIVILEGES):
        warnings.append(f"the login can write: it has {', '.join(other_privileges[:3])}")
    return LoginCheck(f"MySQL {server['version']} answers", tuple(warnings), GRANT)


@contextmanager
def _open_reader(settings: DatabaseSettings, password: str) -> Iterator[_StatisticsReader]:
    with require_extra_for_import("pymysql"):
        import pymysql
        from pymysql.cursors import DictCursor

    try:
        connection = pymysql.connect(
            host=settings.host,
            port=settings.effective_port,
            user=settings.user,
            password=password.encode(),
            program_name="interlock",
            ssl=_build_tls_context(settings),
            ssl_disabled=settings.tls_mode == "off",
            connect_timeout=settings.seconds,
            read_timeout=settings.seconds + 1,
            write_timeout=settings.seconds,
            autocommit=None,
        )
        with closing(connection):
            yield _StatisticsReader(connection.cursor(DictCursor), settings.seconds)
    except (pymysql.MySQLError, OSError) as error:
        raise Unreachable(f"connection failed: {error.args[-1] if error.args else 'closed'}") from None


def _build_tls_context(settings: DatabaseSettings) -> ssl.SSLContext | None:
    if settings.tls_mode == "off":
        return None
    return create_tls_context(settings.ca_file, verify=settings.tls_mode != "require")


def _read_sessions(reader: _StatisticsReader) -> list[Session] | None:
    """Return the sessions, or None if a part is missing: without it, a lock or a transaction would seem absent."""
    tables = {}
    for name in ("sessions", "transactions", "row locks", "metadata locks"):
        if (rows := reader.fetch_optional_rows(name)) is None:
            reader.not_read.append(f"locks and connections (they need the {name})")
            return None
        tables[name] = rows
    transactions = {row["id"]: row for row in tables["transactions"]}
    sessions = {row["id"]: _build_session(row, transactions.get(row["id"])) for row in tables["sessions"]}
    for wait in (*tables["row locks"], *_iter_metadata_lock_waits(tables["metadata locks"])):
        if (waiter := sessions.get(wait["id"])) and wait["blocker"] not in (None, *waiter.blocked_by):
            waiter.blocked_by.append(wait["blocker"])
            waiter.wanted_lock = wait["wanted"]
    return list(sessions.values())


def _build_session_task_parameters(row: Row, transaction: Row | None) -> dict[str, str]:
    command_start = row["command_start"].replace(tzinfo=UTC) if row["command_start"] else None
    is_sleeping = row["command"] == "Sleep"
    transaction_start = None if is_sleeping else command_start
    if transaction:
        transaction_start = transaction["started"].replace(tzinfo=UTC)
    return build_task_parameters(
        login=row["login"] or "",
        database=row["db"] or "",
        # A task's login sees only a statement that is running.
        statement=strip_sql_values(row["running"] or "", "mysql"),
        transaction_start=transaction_start,
        statement_start=None if is_sleeping and transaction else command_start,
        transaction_id=transaction["trx_id"] if transaction else None,
    )


def _build_session(row: Row, transaction: Row | None) -> Session:
    transaction_seconds = max(transaction["seconds"], 0) if transaction else None
    state = ACTIVE
    if row["command"] == "Sleep":
        state = IDLE if transaction_seconds is None else IDLE_IN_TRANSACTION
    return Session(
        id=row["id"],
        client=Client(address=row["address"] or "", name=row["program"] or "", login=row["login"] or ""),
        is_client=not (row["command"] or "").startswith("Binlog Dump"),
        state=state,
        state_seconds=max(row["seconds"] or 0, 0),
        transaction_seconds=transaction_seconds,
        statement=strip_sql_values(row["running"] or row["latest"] or "", "mysql"),
        wait_event=row["stage"] or "",
        task_parameters=_build_session_task_parameters(row, transaction),
    )


def _iter_metadata_lock_waits(locks: list[Row]) -> Iterator[Row]:
    """Yield who waits for whom on a table. The server lists these locks, but not their conflicts."""
    locks_by_table = group_items(locks, lambda lock: lock["name"])
    for pending_lock in (lock for lock in locks if lock["lock_status"] == "PENDING"):
        rivals = [
            lock
            for lock in locks_by_table.get(pending_lock["name"], ())
            if lock["id"] != pending_lock["id"]
            and _are_locks_in_conflict(pending_lock["lock_type"], lock["lock_type"])
        ]
        # A request that no holder blocks waits behind a stronger request that came first.
        for blocker in [lock for lock in rivals if lock["lock_status"] == "GRANTED"] or rivals:
            description = f"a metadata lock ({pending_lock['lock_type']}) on {pending_lock['name']}"
            yield {"id": pending_lock["id"], "blocker": blocker["id"], "wanted": description}


def _are_locks_in_conflict(first_type: str, second_type: str) -> bool:
    lock_types = {first_type, second_type}
    if lock_types & _EXCLUSIVE_LOCKS:
        return True
    if lock_types & _READ_LOCKS:
        return False
    if "SHARED_WRITE" in lock_types:
        return bool(lock_types & _NO_WRITE_LOCKS)
    return "SHARED_READ_ONLY" not in lock_types


def _build_replica(row: Row) -> Replica:
    """Describe a channel. The text of its last error is left out, because it quotes rows."""
    stopped_threads = [thread for thread in ("IO", "SQL") if row[f"Replica_{thread}_Running"] != "Yes"]
    error_code = row["Last_SQL_Errno"] or row["Last_IO_Errno"]
    state = f"stopped ({' and '.join(stopped_threads)} thread)" if stopped_threads else "running"
    return Replica(
        name=f"this server from {row['Source_Host']}",
        state=f"{state} with error {error_code}" if error_code else state,
        is_healthy=not stopped_threads,
        lag_seconds=row["Seconds_Behind_Source"],
    )


KIND = ServerKind(SqlSnapshot, read_snapshot, check_login)
