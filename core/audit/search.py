"""Finds the audit records of a person or a period in the whole log."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import date
from typing import Any, cast

from sqlalchemy import ColumnElement, Text, case, func, or_, select

from interlock.core.audit.chain import Record, Row, parse_audit_row
from interlock.core.audit.log import AuditLog
from interlock.core.store.tables import audit, change, decision, turn

_BATCH_SIZE = 500
_MARKS_OF_BORROWED_TITLES = ('"undoes"', '"end-change"', '"keep-change"')
"""Such a request is shown with the words of the change that it undoes, ends or keeps."""


@dataclass(frozen=True)
class SearchWord:
    """Selects the records that hold `text` or one of `other_texts`, and those whose question or change holds `text`.

    All texts are ASCII, and match in any letter case.
    """

    text: str
    other_texts: Sequence[str] = ()


@dataclass(frozen=True)
class AuditSelection:
    """The records that name `principal`, between two days in UTC. Both days count. An empty field selects all."""

    principal: str = ""
    first_day: date | None = None
    last_day: date | None = None
    kind_prefix: str = ""
    before_seq: int | None = None
    after_seq: int = 0
    words: Sequence[SearchWord] = ()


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
    search = _TextSearch(is_postgres=audit_log.store.is_shared)
    query = query.where(*map(search.match_word, selection.words))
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
        if not (pseudonym := pseudonyms_by_name.get(selection.principal)):
            return []
        query = query.where(search.match_text(search.decode_bytes(audit.c.body), pseudonym))
    with audit_log.store.read() as connection:
        rows = connection.execute(query).all()
    # A damaged record may claim any number, and the next batch begins after it.
    return [replace(parse_audit_row(cast("Row", row)), seq=row.seq) for row in rows]


@dataclass(frozen=True)
class _TextSearch:
    is_postgres: bool

    def match_word(self, word: SearchWord) -> ColumnElement[bool]:
        stored_request = change.c.request.cast(Text)
        has_reason = self.match_text(self.decode_bytes(decision.c.body), word.text)
        change_ids = select(change.c.id).where(
            self.match_text(stored_request, word.text)
            | self.match_text(stored_request, '"joined_change"')  # its records show the change that it joined
            | or_(*(self.match_text(stored_request, mark) for mark in _MARKS_OF_BORROWED_TITLES))
            | change.c.card.is_(None)  # its target is worded only when it is shown
            | self.match_text(change.c.card.cast(Text), word.text)
            | change.c.id.in_(select(decision.c.change).where(has_reason))
        )
        conversations = select(turn.c.conversation).where(self.match_text(turn.c.question, word.text))
        content = self.decode_bytes(audit.c.body)
        return or_(
            *(self.match_text(content, text) for text in (word.text, *word.other_texts)),
            (audit.c.kind == "question.answered") & self._read_field("conversation").in_(conversations),
            ~audit.c.kind.startswith("tool.") & self._read_field("change").in_(change_ids),
        )

    def match_text(self, column: ColumnElement[Any], text: str) -> ColumnElement[bool]:
        """SQLite ignores case by itself. PostgreSQL folds it several times faster in the collation C."""
        folded = func.lower(column.collate("C"), type_=Text) if self.is_postgres else column
        return folded.contains(text.lower(), autoescape=True)

    def decode_bytes(self, column: ColumnElement[Any]) -> ColumnElement[str]:
        return func.encode(column, "escape", type_=Text) if self.is_postgres else column.cast(Text)

    def _read_field(self, name: str) -> ColumnElement[Any]:
        """Return a text of the record's body. A damaged record must not fail the search."""
        content = self.decode_bytes(audit.c.body)
        if self.is_postgres:
            return func.split_part(func.split_part(content, f'"{name}":"', 2), '"', 1)
        return case((func.json_valid(content) == 1, func.json_extract(content, f"$.body.{name}")))
