"""The MySQL tasks. Their login needs PROCESS, and CONNECTION_ADMIN or the kill procedures of RDS.

MySQL does not report when a session connected. It reuses ids only after a restart, so the login is checked.
It gives times in whole seconds, and cannot check a session and end it in one statement.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from urllib.parse import parse_qsl, unquote, urlsplit

import pymysql
from pymysql.constants import ER

from interlock.approvals.tasks.programs import TaskFailed, get_parameter
from interlock.approvals.tasks.programs.sessions import get_time_parameter, require_described_session

_RUNNING_COMMANDS = ("Query", "Execute")
# InnoDB gives the start in the zone of the host, whatever `time_zone` is.
_FIND_STATEMENT = """SELECT command, db, info, UTC_TIMESTAMP() - INTERVAL time SECOND,
    trx_id, CONVERT_TZ(trx_started, 'SYSTEM', '+00:00')
    FROM information_schema.processlist LEFT JOIN information_schema.innodb_trx ON trx_mysql_thread_id = id
    WHERE id = %s AND user = %s"""
_FIND_OWN_TRANSACTION = (
    "SELECT 1 FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = CONNECTION_ID()"
)
_MAX_LIST_READS = 20
_LIST_PAUSE_SECONDS = 0.15
_ROUNDING_SECONDS = 1
"""A statement's start is the difference of two clock reads, so it can be one second off."""


@dataclass(frozen=True)
class _Signal:
    """A KILL statement, and the procedure that replaces it on RDS and Aurora."""

    statement: str
    procedure: str


_END_SESSION = _Signal("KILL CONNECTION %s", "mysql.rds_kill")
_CANCEL_QUERY = _Signal("KILL QUERY %s", "mysql.rds_kill_query")


@dataclass(frozen=True)
class _Session:
    """A session as the server lists it. Its times are in UTC, without a zone."""

    command: str
    database: str | None
    statement: str | None
    command_start: datetime
    transaction_id: int | None
    transaction_start: datetime | None


def end_session(url: str) -> str:
    """End one client session that is still in the approved transaction."""
    return f"ended {_signal_session(url, _END_SESSION, 'transaction', _is_in_approved_transaction)}"


def cancel_query(url: str) -> str:
    """Cancel the approved statement of one session."""
    session = _signal_session(url, _CANCEL_QUERY, "statement", _is_in_approved_statement)
    return f"cancelled the statement of {session}"


def _is_in_approved_transaction(session: _Session) -> bool:
    approved_start = get_time_parameter("transaction_start")
    if session.transaction_start:
        is_same_id = str(session.transaction_id) == get_parameter("transaction_id")
        return is_same_id and session.transaction_start.replace(tzinfo=UTC) == approved_start
    if approved_start is None:
        return _is_in_approved_sleep(session)
    # A statement that InnoDB does not list, such as one that waits for a table, is its own transaction.
    return get_parameter("transaction_id") == "none" and _is_running_since(session, approved_start)


def _is_in_approved_statement(session: _Session) -> bool:
    return _is_running_since(session, datetime.fromisoformat(get_parameter("statement_start")))


def _is_in_approved_sleep(session: _Session) -> bool:
    """Every command restarts the time that a session has slept."""
    if session.command != "Sleep":
        return False
    if get_parameter("statement_start") == "any":
        return True
    approved_start = get_time_parameter("statement_start")
    return approved_start is not None and _has_command_start(session, approved_start)


def _is_running_since(session: _Session, start: datetime) -> bool:
    return session.command in _RUNNING_COMMANDS and _has_command_start(session, start)


def _has_command_start(session: _Session, start: datetime) -> bool:
    offset = session.command_start.replace(tzinfo=UTC) - start
    return abs(offset.total_seconds()) <= _ROUNDING_SECONDS


def _signal_session(url: str, signal: _Signal, work: str, is_approved: Callable[[_Session], bool]) -> str:
    session_id = int(get_parameter("session"))
    login = get_parameter("login")
    address = urlsplit(url)
    ca_file = dict(parse_qsl(address.query)).get("ssl_ca")
    connection = pymysql.connect(
        host=address.hostname,
        port=address.port or 3306,
        user=unquote(address.username or ""),
        password=unquote(address.password or ""),
        ssl_ca=ca_file,
        ssl_verify_cert=bool(ca_file),
        ssl_verify_identity=bool(ca_file),
    )
    with connection, connection.cursor() as cursor:
        if signal is _END_SESSION:
            _require_current_transaction_list(cursor)
        cursor.execute(_FIND_STATEMENT, (session_id, login))
        row = cursor.fetchone()
        if row is None:
            raise TaskFailed(
                f"{login} has no session {session_id}, so nothing was changed; "
                "it has ended, or the task's login lacks PROCESS"
            )
        session = _Session(*row)
        if session.command not in (*_RUNNING_COMMANDS, "Sleep"):
            raise TaskFailed(
                f"session {session_id} is in the state {session.command}, so nothing was changed"
            )
        if not is_approved(session):
            raise TaskFailed(f"session {session_id} is no longer in that {work}, so nothing was changed")
        require_described_session(login=login, database=session.database, statement=session.statement)
        _send_signal(cursor, signal, session_id)
    return f"session {session_id} of {login}"


def _require_current_transaction_list(cursor: pymysql.cursors.Cursor) -> None:
    """Start a transaction, and wait until it is listed. InnoDB renews the list only after 0.1 s without a read."""
    cursor.execute("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    for _ in range(_MAX_LIST_READS):
        if cursor.execute(_FIND_OWN_TRANSACTION):
            cursor.execute("ROLLBACK")
            return
        time.sleep(_LIST_PAUSE_SECONDS)
    raise TaskFailed(
        "the server's list of transactions is out of date, so nothing was changed; "
        "pause whatever reads information_schema.innodb_trx many times a second, and request the task again"
    )


def _send_signal(cursor: pymysql.cursors.Cursor, signal: _Signal, session_id: int) -> None:
    try:
        cursor.execute(signal.statement, (session_id,))
    except pymysql.MySQLError as error:
        if error.args[0] != ER.KILL_DENIED_ERROR:
            raise
        _call_kill_procedure(cursor, signal.procedure, session_id)


def _call_kill_procedure(cursor: pymysql.cursors.Cursor, procedure: str, session_id: int) -> None:
    try:
        cursor.execute(f"CALL {procedure}(%s)", (session_id,))
    except pymysql.MySQLError as error:
        if error.args[0] not in (ER.SP_DOES_NOT_EXIST, ER.PROCACCESS_DENIED_ERROR):
            raise
        raise TaskFailed(
            f"the task's login needs CONNECTION_ADMIN, or on RDS EXECUTE on {procedure}, so nothing was changed"
        ) from None
