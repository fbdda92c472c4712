"""Finds the audit records of a person or a period in the whole log."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date
from typing import cast

from sqlalchemy import func, select

from interlock.core.audit.chain import Record, Row, parse_audit_row
from interlock.core.audit.log import AuditLog
from interlock.core.store.tables import audit


@dataclass(frozen=True)
class AuditSelection:
    """The records that name `principal`, between two days in UTC. Both days count. An empty field selects all."""

    principal: str = ""
    first_day: date | None = None
    last_day: date | None = None
    kind_prefix: str = ""
    before_seq: int | None = None


def find_audit_records(audit_log: AuditLog, selection: AuditSelection, limit: int) -> list[Record]:
    """Return the newest selected records, oldest first."""
    query = select(audit).order_by(audit.c.seq.desc()).limit(limit)
    record_day = func.substr(audit.c.at, 1, len("YYYY-MM-DD"))
    if selection.first_day:
        query = query.where(record_day >= selection.first_day.isoformat())
    if selection.last_day:
        query = query.where(record_day <= selection.last_day.isoformat())
    if selection.kind_prefix:
        query = query.where(audit.c.kind.startswith(selection.kind_prefix, autoescape=True))
    if selection.before_seq is not None:
        query = query.where(audit.c.seq < selection.before_seq)
    if selection.principal:
        pseudonyms_by_name = {name: pseudonym for pseudonym, name in audit_log.names().items()}
        if selection.principal not in pseudonyms_by_name:
            return []
        pseudonym = pseudonyms_by_name[selection.principal].encode()
        is_sqlite = audit_log.store.engine.dialect.name == "sqlite"
        find_bytes = func.instr if is_sqlite else func.pg_catalog.position
        query = query.where(find_bytes(audit.c.body, pseudonym) > 0)
    with audit_log.store.read() as connection:
        rows = connection.execute(query).all()
    return [parse_audit_row(cast("Row", row)) for row in reversed(rows)]
