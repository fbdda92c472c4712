"""Verifies an export in JSON lines without the database.

It proves that the records form one chain from the first on, and that each reason is the recorded one. It cannot
prove that this is the installation's chain, or its whole length: for that, compare the last hash with the log's.
A field that no export writes fails the file, and the fields that no hash covers are named.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from pydantic import JsonValue

from interlock.core.audit.chain import GENESIS, Reason, Verification, encode_record_content, link
from interlock.core.audit.reasons import (
    DECISION_KINDS,
    REASON_DIGEST_FIELD,
    SALT_LENGTH,
    compute_reason_digest,
)
from interlock.core.errors import BadInput

EXTRACT_FIELD = "extract"
_CHAINED_FIELDS = ("seq", "at", "kind", "body", "previous", "hash")
_SIDE_FIELDS = ("people", "context")
"""A download puts names and texts beside the body, which holds only pseudonyms and digests."""


def verify_export(lines: Iterable[bytes]) -> Verification:
    """Raises BadInput for an extract, which has no chain."""
    record_count, head = 0, GENESIS
    uncovered_records: dict[str, list[int]] = {}
    for line in lines:
        seq = record_count + 1
        try:
            record = json.loads(line, object_pairs_hook=_build_object_with_unique_keys)
            head = _verify_record(record, seq, head)
            for field in _list_uncovered_fields(record):
                uncovered_records.setdefault(field, []).append(seq)
        except ValueError, KeyError, TypeError, AttributeError, RecursionError:
            problem = f"record {seq} is missing, or differs from what was recorded"
            return Verification(record_count, head, broken_at=seq, problem=problem)
        record_count = seq
    if not record_count:
        raise BadInput("the file has no records")
    return Verification(record_count, head, uncovered=uncovered_records)


def _build_object_with_unique_keys(pairs: list[tuple[str, JsonValue]]) -> dict[str, JsonValue]:
    """The hash would cover only the last of two equal keys, and a person may read the first."""
    json_object = dict(pairs)
    if len(json_object) < len(pairs):
        raise ValueError
    return json_object


def _verify_record(record: dict[str, Any], seq: int, previous_hash: str) -> str:
    """Return the record's hash. Raises ValueError if it does not hold, or has a field that no export writes."""
    if EXTRACT_FIELD in record:
        raise BadInput("this file is an extract, which cannot be verified", hint="download the whole log")
    content = encode_record_content(record["seq"], record["at"], record["kind"], record["body"])
    record_hash = link(previous_hash, content)
    if (record["seq"], record["previous"], record["hash"]) != (seq, previous_hash, record_hash):
        raise ValueError
    if record.keys() - {*_CHAINED_FIELDS, *_SIDE_FIELDS, "reason"}:
        raise ValueError
    if "reason" in record:
        _verify_reason(record)
    return record_hash


def _verify_reason(record: dict[str, Any]) -> None:
    """Only a decision has a reason beside it. That of an early release has no digest, and must say so."""
    reason = Reason(record["reason"]["text"], record["reason"]["salt"])
    recorded_digest = record["body"].get(REASON_DIGEST_FIELD)
    if record["reason"] != {"text": reason.text, "salt": reason.salt, "covered": recorded_digest is not None}:
        raise ValueError
    if recorded_digest is None:
        is_genuine = record["kind"] in DECISION_KINDS and not reason.salt
    else:
        is_genuine = len(reason.salt) == SALT_LENGTH and compute_reason_digest(reason) == recorded_digest
    if not is_genuine:
        raise ValueError


def _list_uncovered_fields(record: dict[str, Any]) -> list[str]:
    fields = [field for field in _SIDE_FIELDS if record.get(field)]
    if "reason" in record and not record["reason"]["covered"]:
        fields.append("reason")
    return fields
