"""Gives a person their own copy of another's evidence, with their own audit records."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.evidence.model import Evidence, EvidenceId, generate_evidence_id
from interlock.core.formats.large_json import encode_compact_json, parse_large_json
from interlock.core.store.evidence import build_evidence_row, insert_evidence_rows

if TYPE_CHECKING:
    from interlock.core.audit import AuditLog

_EVIDENCE_ID_PATTERN = re.compile(r"ev_[0-9a-f]{16}")


def store_evidence_copies(
    audit: AuditLog, originals: Sequence[Evidence], owner_id: str, conversation: str, policy_version: str
) -> list[Evidence]:
    """Store the copies and their records in one transaction. Raises StoreFailed if that fails."""
    new_ids = {str(original.id): generate_evidence_id() for original in originals}
    copies = [_copy_evidence(original, owner_id, new_ids) for original in originals]
    records: list[tuple[str, dict[str, JsonValue]]] = []
    for original, copy in zip(originals, copies, strict=True):
        call: dict[str, JsonValue] = {"principal": owner_id, "conversation": conversation, "tool": copy.tool}
        outcome: dict[str, JsonValue] = {
            "evidence": copy.id,
            "sha256": hashlib.sha256(copy.full_text.encode()).hexdigest(),
            "redactions": dict(copy.redactions),
            "shared_from": original.id,
        }
        records.append(("tool.intent", call | {"args": copy.args, "policy": policy_version}))
        records.append(("tool.outcome", call | outcome))
    rows = [build_evidence_row(copy, copy.uncut or None) for copy in copies]
    audit.append_all(records, beside=lambda connection: insert_evidence_rows(connection, rows))
    return copies


def _copy_evidence(original: Evidence, owner_id: str, new_ids: Mapping[str, EvidenceId]) -> Evidence:
    def replace_ids(text: str) -> str:
        return _EVIDENCE_ID_PATTERN.sub(lambda match: new_ids.get(match[0], match[0]), text)

    handle = original.handle and replace_ids(original.handle)
    copy = replace(original, id=new_ids[original.id], principal=owner_id, handle=handle)
    if not (copy.provenance and copy.provenance.nested):
        return copy
    # A report cites the evidence of the calls that it made.
    nested_calls = tuple(replace(call, ref=replace_ids(call.ref)) for call in copy.provenance.nested)
    data_json = encode_compact_json(copy.data).decode()
    return replace(
        copy,
        text=replace_ids(copy.text),
        uncut=replace_ids(copy.uncut),
        data=parse_large_json(replace_ids(data_json)),
        provenance=replace(copy.provenance, nested=nested_calls),
    )
