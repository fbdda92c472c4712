"""Masks the secrets of server configuration files in rows that were stored before those rules existed.

Only these rules run again: the others would take the ids and addresses in our own fields for personal data. A
value found in the history is also masked where a later diff or answer repeats it without its name. The audit log
and proposals are signed, so they are not changed.
"""

from __future__ import annotations

import json
import zlib
from collections.abc import Iterator, Sequence
from typing import Any

from pydantic import JsonValue
from sqlalchemy import Connection, Row, Table, inspect, select, update

from interlock.core.formats.json_view import iter_json_strings
from interlock.core.formats.mappings import map_json_strings
from interlock.core.redaction.literals import build_literals_pattern
from interlock.core.redaction.markers import merge_overlapping_matches
from interlock.core.redaction.model import RANK_APPEARANCE
from interlock.core.redaction.own_credentials import find_pattern_matches
from interlock.core.redaction.rules import server_configs
from interlock.core.redaction.scan import widen_matches_to_char_boundaries
from interlock.core.redaction.structure import should_redact_copies
from interlock.core.store import tables

_BATCH_SIZE = 200
_MAX_KNOWN_SECRETS = 5_000
_TEXT_COLUMNS = (
    (tables.history_record, ("body",)),
    (tables.evidence, ("body", "full_text")),
    (tables.turn, ("question", "answer")),
    (tables.outbox, ("event",)),
    (tables.inbox, ("body",)),
    (tables.incident, ("title", "brief", "problem")),
    (tables.incident_event, ("text",)),
    (tables.feedback, ("reason",)),
    (tables.team_note, ("subject", "text")),
)


def mask_stored_secrets(connection: Connection) -> dict[str, int]:
    """Mask the secrets in the caller's transaction, and return the number of changed rows of each table."""
    if connection.dialect.name == "sqlite":
        connection.exec_driver_sql("PRAGMA secure_delete = ON")
    masker = _SecretMasker()
    changed_counts = {}
    for table, columns in _TEXT_COLUMNS:
        if not inspect(connection).has_table(table.name):
            continue  # during an upgrade, a later migration creates it
        changed_counts[table.name] = 0
        for row_id, *values in _iter_rows(connection, table, columns):
            masked_values = [masker.mask_column(value) for value in values]
            if masked_values != values:
                assignments = dict(zip(columns, masked_values, strict=True))
                connection.execute(update(table).where(table.c.id == row_id).values(assignments))
                changed_counts[table.name] += 1
        masker.include_copies_of_known_secrets()
    return changed_counts


def _iter_rows(
    connection: Connection, table: Table, columns: Sequence[str]
) -> Iterator[Row[*tuple[Any, ...]]]:
    query = select(table.c.id, *(table.c[name] for name in columns)).order_by(table.c.id).limit(_BATCH_SIZE)
    rows = connection.execute(query).all()
    while rows:
        yield from rows
        rows = connection.execute(query.where(table.c.id > rows[-1].id)).all()


class _SecretMasker:
    def __init__(self) -> None:
        self._known_secrets: set[str] = set()
        self._copies_pattern = b""

    def include_copies_of_known_secrets(self) -> None:
        self._copies_pattern = build_literals_pattern(self._known_secrets)

    def mask_column(self, value: JsonValue | bytes) -> JsonValue | bytes:
        if not isinstance(value, bytes):
            return self._mask_document(value)
        try:
            body = json.loads(zlib.decompress(value))
        except zlib.error, ValueError:
            return value  # nothing can show a damaged record, and it must not stop an upgrade
        masked_body = self._mask_document(body)
        if masked_body == body:
            return value
        if isinstance(masked_body, dict) and masked_body.get("content") != body.get("content"):
            masked_body["is_redacted"] = True  # a masked version must never be restored to a cluster
        return zlib.compress(json.dumps(masked_body).encode())

    def _mask_document(self, document: JsonValue) -> JsonValue:
        # Few documents hold a secret, and one scan of all their strings costs less than a scan of each.
        all_text = "\n\0\n".join(iter_json_strings(document))
        if self._mask_text(all_text) == all_text:
            return document
        return map_json_strings(document, self._mask_text)

    def _mask_text(self, text: str) -> str:
        raw = text.encode(errors="surrogatepass")
        matches = [
            match
            for rule in server_configs.RULES
            if not rule.keywords or any(keyword in raw for keyword in rule.keywords)
            for match in rule.find(raw)
            if b"<secret:" not in raw[match.start : match.end]
        ]
        matches += find_pattern_matches(self._copies_pattern, raw, "copy", RANK_APPEARANCE)
        pieces = []
        position = 0
        for match in merge_overlapping_matches(widen_matches_to_char_boundaries(raw, matches)):
            secret = raw[match.start : match.end].decode(errors="replace")
            if len(self._known_secrets) < _MAX_KNOWN_SECRETS and should_redact_copies(secret, strict=True):
                self._known_secrets.add(secret)
            pieces += [raw[position : match.start], f"<secret:{match.kind}>".encode()]
            position = match.end
        return b"".join([*pieces, raw[position:]]).decode(errors="surrogatepass")
