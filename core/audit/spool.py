"""Buffers audit records while the store cannot be written, so that reads can continue and are added to the
chain later.

Threat: a full disk or a lost database causes reads to be missing from the audit log.

Mechanism: the disk space of the spool file is allocated in advance. Entries are written into it in place and
in sequence, one per line, each with the hash of the previous line.

Guarantee: each accepted entry is added to the chain once, in order, and is marked as spooled. Entries that
the spool could not accept are counted.

Not guaranteed: someone with access to the file can rewrite it before its entries are added to the chain.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import secrets
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from pydantic import JsonValue

from interlock.core.errors import StoreFailed

DEFAULT_SPOOL_BYTES = 1_048_576
_ZERO_BYTE = b"\0"
_BLOCK_BYTES = 16_384


@dataclass(frozen=True)
class SpoolEntry:
    """An audit record that waits in the spool."""

    at: str
    kind: str
    body: dict[str, JsonValue]
    nonce: str = field(default_factory=lambda: secrets.token_hex(8))
    sent_seq: int = 0
    sent_hash: str = ""
    """If the chain has this hash at `sent_seq`, the commit that reported a failure has stored the entry."""


def compute_spool_batch_id(entries: Sequence[SpoolEntry]) -> str:
    """Return an id derived from the first spooled entry.

    The id stays the same when more entries are appended.
    """
    first_entry = entries[0]
    first_entry_json = json.dumps(
        [first_entry.at, first_entry.kind, first_entry.body, first_entry.nonce], sort_keys=True
    )
    return hashlib.sha256(first_entry_json.encode()).hexdigest()[:32]


class Spool:
    """A fixed-size file that buffers audit records. It is filled from the start."""

    def __init__(self, path: Path, *, size: int = DEFAULT_SPOOL_BYTES) -> None:
        self._path = path
        self._size = size

    def preallocate_file(self) -> None:
        """Allocate the spool's disk space now, while space is available.

        Raises OSError if the file cannot be written, for example because the disk is already full.
        """
        if self._path.exists() and self._path.stat().st_size >= self._size:
            return
        self._path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        descriptor = os.open(self._path, os.O_RDWR | os.O_CREAT, 0o600)
        try:
            # Write real zeros instead of reserving space. A copy-on-write file system would need new blocks
            # to fill a hole.
            os.pwrite(descriptor, _ZERO_BYTE * self._size, 0)
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def append_entry(self, entry: SpoolEntry) -> None:
        """Append an entry durably.

        Raises StoreFailed if the spool is full or does not exist.
        """
        try:
            with self._open_locked_file() as descriptor:
                lines = _read_spool_lines(descriptor, self._size)
                line = _encode_spool_entry(entry, lines[-1] if lines else b"")
                used_bytes = sum(len(existing_line) + 1 for existing_line in lines)
                if used_bytes + len(line) + 1 > self._size:
                    raise StoreFailed("the spool is full", hint="make room for our own database")
                os.pwrite(descriptor, line + b"\n", used_bytes)
                os.fsync(descriptor)
        except OSError as error:
            raise StoreFailed(f"the spool cannot be written: {error.strerror}") from error

    def count_entries(self) -> int:
        """Return the number of entries in the spool, or 0 if it cannot be read."""
        try:
            with self._open_locked_file() as descriptor:
                return len(_read_spool_lines(descriptor, self._size))
        except OSError:
            return 0

    @contextmanager
    def drain_entries(self) -> Iterator[list[SpoolEntry]]:
        """Yield the entries, oldest first, and clear the spool if the block ends without an error.

        An entry whose hash does not match the previous line is marked, never dropped.
        """
        with self._open_locked_file() as descriptor:
            lines = _read_spool_lines(descriptor, self._size)
            yield [
                _parse_spool_entry(line, previous_line)
                for previous_line, line in zip([b"", *lines], lines, strict=False)
            ]
            used_bytes = sum(len(line) + 1 for line in lines)
            if used_bytes:
                os.pwrite(descriptor, _ZERO_BYTE * used_bytes, 0)
                os.fsync(descriptor)

    @contextmanager
    def _open_locked_file(self) -> Iterator[int]:
        descriptor = os.open(self._path, os.O_RDWR)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            yield descriptor
        finally:
            os.close(descriptor)


def _read_spool_lines(descriptor: int, size: int) -> list[bytes]:
    content = b""
    for offset in range(0, size, _BLOCK_BYTES):  # usually one block: an empty spool starts with a zero byte
        block_content, terminator, _ = os.pread(
            descriptor, min(_BLOCK_BYTES, size - offset), offset
        ).partition(_ZERO_BYTE)
        content += block_content
        if terminator or not block_content:
            break
    # A line without a newline was truncated by a crash during the write. It was never reported as stored.
    return content.split(b"\n")[:-1]


def _encode_spool_entry(entry: SpoolEntry, previous_line: bytes) -> bytes:
    document = {
        "at": entry.at,
        "kind": entry.kind,
        "body": entry.body,
        "nonce": entry.nonce,
        **({"sent": [entry.sent_seq, entry.sent_hash]} if entry.sent_hash else {}),
        "after": _compute_line_hash(previous_line),
    }
    return json.dumps(document, separators=(",", ":")).encode()


def _parse_spool_entry(line: bytes, previous_line: bytes) -> SpoolEntry:
    try:
        document: Mapping[str, JsonValue] = json.loads(line)
        at, kind, body = document["at"], document["kind"], document["body"]
    except ValueError, KeyError, TypeError:
        return SpoolEntry("", "spool.unreadable", {"sha256": hashlib.sha256(line).hexdigest()}, "")
    body_fields = body if isinstance(body, dict) else {}
    broken_link_marker: dict[str, JsonValue] = (
        {} if document.get("after") == _compute_line_hash(previous_line) else {"spool_link_broken": True}
    )
    entry = SpoolEntry(
        str(at), str(kind), {**body_fields, **broken_link_marker}, str(document.get("nonce", ""))
    )
    match document.get("sent"):
        case [int(sent_seq), str(sent_hash)] if not broken_link_marker:
            return replace(entry, sent_seq=sent_seq, sent_hash=sent_hash)
    return entry


def _compute_line_hash(line: bytes) -> str:
    return hashlib.sha256(line).hexdigest()
