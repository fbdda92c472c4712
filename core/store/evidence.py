"""Stores evidence, which is the redacted result of a tool call.

If a result was truncated, its full text is stored too and can be read page by page under an id called a
handle. Only the owner may read either back.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from pydantic import TypeAdapter
from sqlalchemy import ColumnElement, Connection, Row, insert, select

from interlock.core.errors import Forbidden, NotFound
from interlock.core.evidence.model import Evidence
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.core.store.tables import evidence as table

_EVIDENCE_ADAPTER = TypeAdapter(Evidence)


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
        stored_evidence = (
            replace(evidence, handle=f"more_{evidence.id}") if full_text is not None else evidence
        )
        connection.execute(
            insert(table),
            {
                "id": stored_evidence.id,
                "principal": stored_evidence.principal,
                "tool": stored_evidence.tool,
                "taken_at": stored_evidence.taken_at.isoformat(),
                "body": _EVIDENCE_ADAPTER.dump_python(stored_evidence, mode="json"),
                "handle": stored_evidence.handle,
                "full_text": full_text,
            },
        )
        return stored_evidence

    def get(self, evidence_id: str, reader: Principal) -> Evidence:
        """Return the evidence with this id.

        Raises NotFound if it does not exist, and Forbidden if it belongs to another principal.
        """
        return _EVIDENCE_ADAPTER.validate_python(
            self._fetch_row_owned_by_reader(table.c.id == evidence_id, evidence_id, reader).body
        )

    def read_full_text_page(
        self, handle: str, reader: Principal, *, offset: int = 0, limit: int = 16_000
    ) -> tuple[str, int | None]:
        """Return up to `limit` characters of a truncated result's full text, and the next offset.

        Reading starts at `offset`. The next offset is None at the end. Raises NotFound if the handle is
        unknown, and Forbidden if the evidence belongs to another principal.
        """
        full_text = self._fetch_row_owned_by_reader(table.c.handle == handle, handle, reader).full_text or ""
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

    def _fetch_row_owned_by_reader(
        self, condition: ColumnElement[bool], id_or_handle: str, reader: Principal
    ) -> Row[Any]:
        with self._store.read() as connection:
            row = connection.execute(select(table).where(condition)).first()
        if row is None:
            raise NotFound(f"no evidence {id_or_handle!r}", hint="it may have passed its retention")
        if row.principal != reader.id:
            raise Forbidden(f"evidence {id_or_handle!r} belongs to another principal")
        return row
