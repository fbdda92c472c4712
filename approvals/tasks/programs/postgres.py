"""The PostgreSQL tasks, for version 14 and later."""

from __future__ import annotations

import hashlib

import psycopg
from psycopg import sql

from interlock.approvals.tasks.programs import TaskFailed, get_parameter
from interlock.approvals.tasks.programs.sessions import get_time_parameter, require_described_session

_FIND_STATEMENT = """SELECT usename, datname, state, query FROM pg_catalog.pg_stat_activity
    WHERE pid = %s AND date_trunc('second', backend_start) = %s::timestamptz AND backend_type = 'client backend'"""
# Process ids and pooled connections are reused, so the statement that signals also checks both starts.
_SIGNAL_STATEMENT = sql.SQL(
    """SELECT {signal} FROM pg_catalog.pg_stat_activity
    WHERE pid = %s AND date_trunc('second', backend_start) = %s::timestamptz
    AND {start} IS NOT DISTINCT FROM %s::timestamptz"""
)
_MAX_NAME_LENGTH = 63


def end_session(url: str) -> str:
    """End one session that is still in the approved transaction, and wait until it is gone."""
    signal = sql.SQL("pg_terminate_backend(pid, 20000)")
    if get_parameter("transaction_start") == "none" and get_parameter("statement_start") != "any":
        # An idle session has done nothing since its last statement started. Before its first, the start is null.
        return f"ended {_signal_session(url, signal, work='statement', start_column='query_start')}"
    return f"ended {_signal_session(url, signal, work='transaction', start_column='xact_start')}"


def cancel_query(url: str) -> str:
    """Cancel the approved statement of one session."""
    signal = sql.SQL("CASE WHEN state = 'active' THEN pg_cancel_backend(pid) END")
    session = _signal_session(url, signal, work="statement", start_column="query_start")
    return f"cancelled the statement of {session}"


def create_index(url: str) -> str:
    """Create an index without blocking writes. Remove the invalid index that a failed build leaves."""
    schema = get_parameter("schema")
    table = get_parameter("table")
    columns = get_parameter("columns").split(",")
    index_name = _build_index_name(table, columns)
    index = sql.Identifier(schema, index_name)
    statement = sql.SQL("CREATE INDEX CONCURRENTLY {} ON {} ({})").format(
        sql.Identifier(index_name),
        sql.Identifier(schema, table),
        sql.SQL(", ").join(map(sql.Identifier, columns)),
    )
    with _open_connection(url, get_parameter("database")) as connection:
        # The server would continue the build after the Job's deadline.
        connection.execute("SET statement_timeout = '45min'")
        _drop_invalid_index(connection, index)
        try:
            connection.execute(statement)
        except psycopg.Error:
            _drop_invalid_index(connection, index)
            raise
    return f"created the index {index_name} on {schema}.{table} ({', '.join(columns)})"


def _open_connection(url: str, database: str | None = None) -> psycopg.Connection:
    return psycopg.connect(
        url, dbname=database, autocommit=True, connect_timeout=10, application_name="interlock-task"
    )


def _signal_session(url: str, signal: sql.SQL, *, work: str, start_column: str) -> str:
    session_id = int(get_parameter("session"))
    connected_at = get_parameter("connected_at")
    with _open_connection(url) as connection:
        session_row = connection.execute(_FIND_STATEMENT, (session_id, connected_at)).fetchone()
        if session_row is None:
            raise TaskFailed(
                f"no session {session_id} connected at {connected_at}, so nothing was changed; "
                "it has ended, or the task's login lacks pg_read_all_stats"
            )
        login, database, state, statement = session_row
        require_described_session(login=login, database=database, statement=statement)
        signal_row = connection.execute(
            _SIGNAL_STATEMENT.format(signal=signal, start=sql.Identifier(start_column)),
            (session_id, connected_at, get_time_parameter(f"{work}_start")),
        ).fetchone()
    if signal_row is None:
        raise TaskFailed(f"session {session_id} is no longer in that {work}, so nothing was changed")
    if not signal_row[0]:
        raise TaskFailed(f"session {session_id} is still {state}")
    return f"session {session_id} of {login} in {database}, which was {state}"


def _build_index_name(table: str, columns: list[str]) -> str:
    stem = "_".join([table, *columns])
    suffix = "_interlock_idx"
    if len(stem + suffix) > _MAX_NAME_LENGTH:
        suffix = f"_{hashlib.sha256(stem.encode()).hexdigest()[:8]}{suffix}"
    return stem[: _MAX_NAME_LENGTH - len(suffix)] + suffix


def _drop_invalid_index(connection: psycopg.Connection, index: sql.Identifier) -> None:
    query = """SELECT 1 FROM pg_index WHERE indexrelid = to_regclass(%s) AND NOT indisvalid
        AND NOT EXISTS (SELECT FROM pg_stat_progress_create_index WHERE index_relid = indexrelid)"""
    if connection.execute(query, (index.as_string(connection),)).fetchone():
        connection.execute(sql.SQL("DROP INDEX CONCURRENTLY {}").format(index))
