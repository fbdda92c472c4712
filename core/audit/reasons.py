"""Puts a decision's reason under the audit chain, and keeps its text outside.

Threat: somebody edits a stored reason unnoticed, or a reason names its writer in a log that cannot forget.
Mechanism: the record holds SHA-256(salt + reason). The text and the salt stay with the signed decision.
Guarantee: verification fails if a reason is changed or deleted. The log shows no reason of a forgotten person.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from hashlib import sha256
from typing import cast

from pydantic import JsonValue
from sqlalchemy import select

from interlock.core.audit.chain import Reason, Record, Row, get_row_body_bytes, parse_audit_row
from interlock.core.formats.json_view import parse_json_or_none, view_json
from interlock.core.store import Store
from interlock.core.store.tables import audit, decision

REASON_DIGEST_FIELD = "reason_sha256"
DECISION_KINDS = ("change.approve", "change.vote", "change.deny")
SALT_LENGTH = 32
CHANGED_REASON = Reason("[the stored reason was changed after the decision]")


def build_reason_fields(reason: str, signature: str) -> dict[str, JsonValue]:
    """Return the field for a decision's record. Its signature is the salt, because only the key can compute it."""
    return {REASON_DIGEST_FIELD: compute_reason_digest(Reason(reason, signature[:SALT_LENGTH]))}


def add_reason(store: Store, record: Record, names: Mapping[str, str]) -> Record:
    """Return a decision's record with its reason. `names` has the people who are not forgotten."""
    if record.kind not in DECISION_KINDS or "reason" in record.body:
        return record
    actor = str(record.body.get("by"))
    query = select(decision).filter_by(
        digest=str(record.body.get("digest")), principal=names.get(actor, actor)
    )
    with store.read() as connection:
        row = connection.execute(query).first()
    if row is None:
        return record
    reason = _parse_reason(cast("Row", row), row.signature)
    if REASON_DIGEST_FIELD not in record.body:
        return replace(record, reason=Reason(reason.text) if reason.text else None)
    is_unchanged = record.body[REASON_DIGEST_FIELD] == compute_reason_digest(reason)
    return replace(record, reason=reason if is_unchanged else CHANGED_REASON)


def find_record_with_changed_reason(store: Store) -> Record | None:
    """Return the first record whose reason is no longer stored as it was given."""
    query = select(audit).where(audit.c.kind.in_(DECISION_KINDS)).order_by(audit.c.seq)
    with store.read() as connection:
        # The records come first, so that a decision which is made meanwhile cannot seem to be missing.
        records = [parse_audit_row(cast("Row", row)) for row in connection.execute(query)]
        rows = connection.execute(select(decision))
        stored_digests = {
            compute_reason_digest(_parse_reason(cast("Row", row), row.signature)) for row in rows
        }
    for record in records:
        if REASON_DIGEST_FIELD in record.body and str(record.body[REASON_DIGEST_FIELD]) not in stored_digests:
            return record
    return None


def _parse_reason(row: Row, signature: object) -> Reason:
    body = view_json(parse_json_or_none(get_row_body_bytes(row).decode(errors="replace")))
    return Reason(body.get_text("reason"), str(signature)[:SALT_LENGTH])


def compute_reason_digest(reason: Reason) -> str:
    return sha256((reason.salt + reason.text).encode(errors="replace")).hexdigest()
