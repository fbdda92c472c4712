"""Stores evidence, which is the redacted result of a tool call.

If a result was truncated, its full text is stored too and can be read page by page under an id called a
handle. Only the owner may read either back.

The column `compressed` holds both as one JSON document. Rows from before that column have them in
`body` and `full_text`.
"""

from __future__ import annotations

import json
import zlib
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from hashlib import sha256
from typing import TypedDict

from pydantic import JsonValue, TypeAdapter
from sqlalchemy import ColumnElement, Connection, insert, select

from interlock.core.errors import Forbidden, NotFound, StoreFailed
from interlock.core.evidence.model import Evidence, EvidenceId
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.compression import compress_evidence, decompress_evidence
from interlock.core.store.tables import evidence as table
from interlock.core.strict_model import defer_type_adapter

_EVIDENCE_ADAPTER: TypeAdapter[Evidence] = defer_type_adapter(Evidence)


class _Content(TypedDict):
    body: JsonValue
    full_text: str | None


def build_evidence_row(evidence: Evidence, full_text: str | None) -> dict[str, object]:
    content = _Content(body=_EVIDENCE_ADAPTER.dump_python(evidence, mode="json"), full_text=full_text)
    return {
        "id": evidence.id,
        "principal": evidence.principal,
        "tool": evidence.tool,
        "taken_at": evidence.taken_at.isoformat(),
        "body": {},
        "handle": evidence.handle,
        "compressed": compress_evidence(json.dumps(content, separators=(",", ":")).encode()),
    }


def insert_evidence_rows(connection: Connection, rows: list[dict[str, object]]) -> None:
    connection.execute(insert(table), rows)


class EvidenceStore:
    """Reads and writes evidence in the database."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def save_evidence(self, connection: Connection, evidence: Evidence, full_text: str | None) -> Evidence:
        """Store the evidence in the caller's transaction, so that it commits or rolls back with its audit log
        entry.

        `full_text` is the whole redacted text if `evidence.text` was truncated to a budget. Returns the
        stored evidence, which has a handle if there is more text to page through.
        """
        stored_evidence, insert_evidence = self.prepare_insert(evidence, full_text)
        insert_evidence(connection)
        return stored_evidence

    def prepare_insert(
        self, evidence: Evidence, full_text: str | None
    ) -> tuple[Evidence, Callable[[Connection], None]]:
        """Do the slow part of `save_evidence` before a transaction for which others wait. Return the rest of it."""
        stored_evidence = (
            replace(evidence, handle=f"more_{evidence.id}") if full_text is not None else evidence
        )
        row = build_evidence_row(stored_evidence, full_text)
        return stored_evidence, partial(insert_evidence_rows, rows=[row])

    def save_copy(self, evidence: Evidence, full_text: str | None, new_owner: Principal) -> Evidence:
        """Return another principal's copy of the evidence, stored once. The caller must check that they may read it."""
        digest = sha256(f"{evidence.id} {new_owner.id}".encode()).hexdigest()
        copy = replace(evidence, id=EvidenceId(f"ev_{digest[:16]}"), principal=new_owner.id, handle=None)
        with suppress(NotFound):
            return self.get(copy.id, new_owner)
        with self._store.write() as connection:
            return self.save_evidence(connection, copy, full_text)

    def get(self, evidence_id: str, reader: Principal) -> Evidence:
        """Return the evidence with this id.

        Raises NotFound if it does not exist, and Forbidden if it belongs to another principal.
        """
        content = self._fetch_content_owned_by_reader(table.c.id == evidence_id, evidence_id, reader)
        return _EVIDENCE_ADAPTER.validate_python(content["body"])

    def read_full_text_page(
        self, handle: str, reader: Principal, *, offset: int = 0, limit: int = 16_000
    ) -> tuple[str, int | None]:
        """Return up to `limit` characters of a truncated result's full text, and the next offset.

        Reading starts at `offset`. The next offset is None at the end. Raises NotFound if the handle is
        unknown, and Forbidden if the evidence belongs to another principal.
        """
        content = self._fetch_content_owned_by_reader(table.c.handle == handle, handle, reader)
        full_text = content["full_text"] or ""
        end = offset + limit
        return full_text[offset:end], end if end < len(full_text) else None

    def list_recent_evidence(self, reader: Principal, *, limit: int = 50) -> list[tuple[str, str]]:
        """Return the id and tool name of the principal's most recent evidence, newest first."""
        query = (
            select(table.c.id, table.c.tool)
            .where(table.c.principal == reader.id)
            .order_by(table.c.taken_at.desc())
            .limit(limit)
        )
        with self._store.read() as connection:
            return [(row.id, row.tool) for row in connection.execute(query)]

    def _fetch_content_owned_by_reader(
        self, condition: ColumnElement[bool], id_or_handle: str, reader: Principal
    ) -> _Content:
        with self._store.read() as connection:
            row = connection.execute(select(table).where(condition)).first()
        if row is None:
            raise NotFound(f"no evidence {id_or_handle!r}", hint="it may have passed its retention")
        if row.principal != reader.id:
            raise Forbidden(f"evidence {id_or_handle!r} belongs to another principal")
        if row.compressed is None:
            return _Content(body=row.body, full_text=row.full_text)
        try:
            content: _Content = json.loads(decompress_evidence(row.compressed))
        except zlib.error:
            raise StoreFailed(f"the stored evidence {id_or_handle!r} is damaged") from None
        return content
