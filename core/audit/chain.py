"""Defines the format of the audit log: canonical JSON records, each with a hash that covers the previous
hash.

Canonical JSON is RFC 8785. The hash is SHA-256 over a zero byte (the leaf prefix of RFC 6962), the previous
hash in hex, and the canonical record. This module is pure and does no I/O.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from pydantic import JsonValue

from interlock.core.formats.canonical_json import encode_canonical_json

GENESIS = "0" * 64


# A chain that someone has rewritten may contain anything.
_RECORD_PARSE_ERRORS = (ValueError, KeyError, TypeError, RecursionError)


class Row(Protocol):
    """The columns of a stored audit record."""

    seq: int
    at: str
    kind: str
    body: bytes
    previous: str
    hash: str


@dataclass(frozen=True)
class Reason:
    """Why a person decided. The chain covers only a text with a salt."""

    text: str
    salt: str = ""


@dataclass(frozen=True)
class Record:
    """One audit record: its position, its content, and the hash that covers the whole chain up to it."""

    seq: int
    at: str
    kind: str
    body: dict[str, JsonValue]
    previous: str
    hash: str
    reason: Reason | None = None
    """Set by `reasons.add_reason`. The body has only its digest."""


@dataclass(frozen=True)
class Verification:
    """The result of verifying the audit chain.

    `broken_at` is the number of the first invalid record. `sealed` is the number of records that the newest
    checkpoint covers. It is None if no checkpoints were checked; the chain alone cannot reveal that its end
    was removed.
    """

    records: int
    head: str
    broken_at: int | None = None
    problem: str = ""
    sealed: int | None = None
    uncovered: Mapping[str, Sequence[int]] = field(default_factory=dict)
    """The fields of an export that no hash covers, with the numbers of their records."""

    @property
    def intact(self) -> bool:
        """Whether every record is valid."""
        return self.broken_at is None


def link(previous: str, content: bytes) -> str:
    """Return the chain hash of a record in hex, computed from the previous hash and the record's content."""
    return hashlib.sha256(b"\x00" + previous.encode() + content).hexdigest()


def encode_record_content(seq: int, at: str, kind: str, body: Mapping[str, JsonValue]) -> bytes:
    """Encode an audit record as the canonical bytes that are stored and hashed."""
    return encode_canonical_json({"seq": seq, "at": at, "kind": kind, "body": dict(body)})


def parse_audit_row(row: Row) -> Record:
    """Parse a stored row into an audit record.

    A damaged row becomes a record of kind `record.unreadable`, so that reading can continue after it.
    """
    content = get_row_body_bytes(row)
    try:
        document = json.loads(content)
        record = Record(
            int(document["seq"]),
            str(document["at"]),
            str(document["kind"]),
            document["body"],
            row.previous,
            row.hash,
        )
    except _RECORD_PARSE_ERRORS:
        record = None
    if record is not None and isinstance(record.body, dict):
        return record
    content_hash = hashlib.sha256(content).hexdigest()
    return Record(row.seq, str(row.at), "record.unreadable", {"sha256": content_hash}, row.previous, row.hash)


def find_chain_link_problem(row: Row, expected_seq: int, previous_hash: str) -> str:
    """Describe why a row is not valid as record `expected_seq` after `previous_hash`.

    Return an empty string if it is valid.
    """
    content = get_row_body_bytes(row)
    if row.seq != expected_seq:
        return f"record {expected_seq} is missing; the next one is {row.seq}"
    if row.previous != previous_hash:
        return f"record {row.seq} does not follow the record before it"
    if row.hash != link(previous_hash, content):
        return f"record {row.seq} was changed after it was written"
    try:
        document = json.loads(content)
        recorded_columns = document["seq"], document["at"], document["kind"]
    except _RECORD_PARSE_ERRORS:
        return f"record {row.seq} is no record"
    if recorded_columns != (row.seq, row.at, row.kind):
        return f"record {row.seq} has a column that differs from what was recorded"
    return ""


def get_row_body_bytes(row: Row) -> bytes:
    """Return the body of a stored audit row as bytes."""
    # SQLite stores whatever type was written. Text in place of bytes must not break verification.
    return row.body if isinstance(row.body, bytes) else str(row.body).encode()
