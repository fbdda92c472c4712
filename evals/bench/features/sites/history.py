"""Fills a database with the past: copies of a real incident and of a real change, and a valid audit chain."""

from __future__ import annotations

import json
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from typing import Any

from pydantic import JsonValue
from sqlalchemy import Column, Connection, NullPool, create_engine, select

from interlock.core.audit.chain import encode_record_content, link
from interlock.core.store import tables

RARE_WORKLOAD = "tariff-importer"
"""Only the first generated audit record names it."""
_PAST = timedelta(days=80)
_UNIQUE_COLUMNS = ("digest", "fingerprint", "key")


def copy_records(database_url: str, incident_id: str, change_id: str, incident_count: int) -> None:
    """Spread the copies evenly over 80 days. The incidents are resolved, and the changes twice as many."""
    incident_ids = [f"inc_{number:08x}" for number in range(1, incident_count)]
    change_ids = [f"chg-{number:012x}" for number in range(1, 2 * incident_count)]
    with create_engine(database_url, poolclass=NullPool).begin() as connection:
        for column in (
            tables.incident.c.id,
            tables.incident_alert.c.incident,
            tables.incident_event.c.incident,
            tables.turn.c.conversation,
        ):
            _copy_rows(connection, column, incident_id, incident_ids)
        for column in (tables.change.c.id, tables.change_event.c.change, tables.decision.c.change):
            _copy_rows(connection, column, change_id, change_ids)
        _resolve_other_incidents(connection, incident_id)


def extend_audit_log(database_url: str, record_count: int) -> None:
    """Append tool calls with their outcomes. The running service appends too, so it has to wait."""
    audit = tables.audit
    with create_engine(database_url, poolclass=NullPool).begin() as connection:
        is_sqlite = connection.dialect.name == "sqlite"
        connection.exec_driver_sql("BEGIN IMMEDIATE" if is_sqlite else "LOCK TABLE audit")
        last_record = connection.execute(select(audit).order_by(audit.c.seq.desc()).limit(1)).one()
        previous_hash = last_record.hash
        rows = []
        for number in range(record_count):
            row = {"seq": last_record.seq + 1 + number, "at": last_record.at, "previous": previous_hash}
            row["kind"], body = _build_audit_body(number, previous_hash)
            row["body"] = encode_record_content(row["seq"], row["at"], row["kind"], body)
            row["hash"] = previous_hash = link(previous_hash, row["body"])
            rows.append(row)
        connection.execute(audit.insert(), rows)


def _resolve_other_incidents(connection: Connection, incident_id: str) -> None:
    incident, alert = tables.incident, tables.incident_alert
    other_incidents = incident.update().where(incident.c.id != incident_id)
    connection.execute(other_incidents.values(state="resolved", resolved_at=incident.c.joined_at))
    other_alerts = alert.update().where(alert.c.incident != incident_id)
    connection.execute(other_alerts.values(status="resolved", ends_at=alert.c.joined_at))


def _build_audit_body(number: int, digest: str) -> tuple[str, dict[str, JsonValue]]:
    body: dict[str, JsonValue] = {"conversation": f"cv_{number // 10:016x}", "tool": "kubernetes_get"}
    body["principal"] = f"person_{number // 10 % 40:016x}"
    if number % 2:
        return "tool.outcome", {**body, "evidence": f"ev_{digest[:16]}", "redactions": {}, "sha256": digest}
    workload = f"sorter-{number % 300}" if number else RARE_WORKLOAD
    arguments: JsonValue = {"kind": "deployment", "name": workload, "namespace": "depot"}
    return "tool.intent", {**body, "args": arguments, "policy": digest}


def _copy_rows(connection: Connection, column: Column[str], old_id: str, new_ids: list[str]) -> None:
    originals = connection.execute(select(column.table).where(column.contains(old_id))).mappings().all()
    copies = [
        _copy_row(original.items(), old_id, new_id, age=_PAST * (index + 1) / len(new_ids))
        for index, new_id in enumerate(new_ids)
        for original in originals
    ]
    connection.execute(column.table.insert(), copies)


def _copy_row(cells: Iterable[tuple[Any, Any]], old_id: str, new_id: str, age: timedelta) -> dict[str, Any]:
    row: dict[str, Any] = {}
    for name, cell in cells:
        if name == "id" and isinstance(cell, int):
            continue
        if cell is None or isinstance(cell, bytes):
            row[name] = cell
        elif name in _UNIQUE_COLUMNS:
            row[name] = new_id + cell[len(new_id) :]
        elif name == "at" or name.endswith("_at"):
            row[name] = (datetime.fromisoformat(cell) - age).astimezone(UTC).isoformat()
        else:
            row[name] = json.loads(json.dumps(cell).replace(old_id, new_id))
    return row
