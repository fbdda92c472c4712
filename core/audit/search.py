"""Finds the audit records of a person or a period in the whole log."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import date
from typing import cast

from sqlalchemy import Text, func, or_, select

from interlock.core.audit.chain import Record, Row, parse_audit_row
from interlock.core.audit.log import AuditLog
from interlock.core.store.tables import audit

_BATCH_SIZE = 500


@dataclass(frozen=True)
class AuditSelection:
    """The records that name `principal`, between two days in UTC. Both days count. An empty field selects all."""

    principal: str = ""
    first_day: date | None = None
    last_day: date | None = None
    kind_prefix: str = ""
    before_seq: int | None = None
    after_seq: int = 0
    text_choices: Sequence[Sequence[str]] = ()
    """A stored record must contain one text of each choice, in any letter case."""


def iter_audit_batches(
    audit_log: AuditLog, selection: AuditSelection, *, is_oldest_first: bool = False
) -> Iterator[list[Record]]:
    """Yield all selected records. No connection is held between two batches, so the reader may be slow."""
    while batch := _read_records(audit_log, selection, _BATCH_SIZE, is_oldest_first=is_oldest_first):
        yield batch
        seq = batch[-1].seq
        selection = (
            replace(selection, after_seq=seq) if is_oldest_first else replace(selection, before_seq=seq)
        )


def find_audit_records(audit_log: AuditLog, selection: AuditSelection, limit: int) -> list[Record]:
    """Return the newest selected records, oldest first."""
    return _read_records(audit_log, selection, limit, is_oldest_first=False)[::-1]


def _read_records(
    audit_log: AuditLog, selection: AuditSelection, limit: int, *, is_oldest_first: bool
) -> list[Record]:
    order = audit.c.seq.asc() if is_oldest_first else audit.c.seq.desc()
    query = select(audit).where(audit.c.seq > selection.after_seq).order_by(order).limit(limit)
    body_text = (
        func.encode(audit.c.body, "escape", type_=Text)
        if audit_log.store.is_shared
        else audit.c.body.cast(Text)
    )
    for texts in selection.text_choices:
        query = query.where(or_(*(body_text.icontains(text, autoescape=True) for text in texts)))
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
        query = query.where(body_text.contains(pseudonyms_by_name[selection.principal], autoescape=True))
    with audit_log.store.read() as connection:
        rows = connection.execute(query).all()
    # A damaged record may claim any number, and the next batch begins after it.
    return [replace(parse_audit_row(cast("Row", row)), seq=row.seq) for row in rows]
