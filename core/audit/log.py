"""Appends records to the audit chain, and reads and verifies the chain.

Threat: someone with access to the database edits, deletes, swaps or inserts records, or rewrites the whole
chain.

Mechanism: each hash covers the previous one, the tables reject updates and deletes, and signed checkpoints
are stored in a second location.

Guarantee: `verify` detects each of these attacks and reports the position. Records newer than the latest
checkpoint can still be removed unnoticed; `Verification.sealed` says how many records are covered.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import TYPE_CHECKING, cast

from pydantic import JsonValue
from sqlalchemy import Connection, delete, func, insert, select

from interlock.core.audit.chain import (
    GENESIS,
    Record,
    Row,
    Verification,
    encode_record_content,
    find_chain_link_problem,
    get_row_body_bytes,
    link,
    parse_audit_row,
)
from interlock.core.audit.pseudonyms import Pseudonyms
from interlock.core.audit.reasons import find_record_with_changed_reason
from interlock.core.audit.spool import Spool, SpoolEntry, compute_spool_batch_id
from interlock.core.clock import Clock
from interlock.core.errors import StoreFailed
from interlock.core.store import Store
from interlock.core.store.bulk import insert_rows
from interlock.core.store.group_commit import GroupCommitter
from interlock.core.store.postgres import lock_until_commit
from interlock.core.store.tables import audit, cursor

if TYPE_CHECKING:
    from interlock.core.audit.checkpoint import Checkpoint, Sealer

_PAGE_SIZE = 2_000
_WRITER_LOCK_ID = 0x696E7465  # the PostgreSQL advisory lock that serializes writers
_SELECT_LAST_ROW = select(audit.c.seq, audit.c.hash).order_by(audit.c.seq.desc()).limit(1)
AuditEntry = tuple[str, Mapping[str, JsonValue]]
"""The kind and the body of a record that is not written yet."""


@dataclass(frozen=True)
class _AppendRequest:
    entries: Sequence[AuditEntry]
    beside: Callable[[Connection], None] = lambda _: None
    sent_records: list[Record] = field(default_factory=list)
    """The records of the last attempt, which may be stored although its commit reported a failure."""


class AuditLog:
    """The hash-chained audit log in a store."""

    def __init__(
        self, store: Store, clock: Clock, *, sealer: Sealer | None = None, spool: Spool | None = None
    ) -> None:
        """Set up the log without reading or writing anything.

        `store` holds the chain, and `clock` supplies the time of each record. `sealer` creates checkpoints as
        the chain grows; without it there are none. `spool` buffers the records of reads while the store
        fails; without it they are lost, and the loss is reported.
        """
        self._store = store
        self._clock = clock
        self._sealer = sealer
        self._spool = spool
        self._pseudonyms = Pseudonyms()
        self._observers: list[Callable[[Record], None]] = []
        self._committer = GroupCommitter(store.write, self._write_requests)

    @property
    def store(self) -> Store:
        """The store that holds the chain."""
        return self._store

    def observe(self, observer: Callable[[Record], None]) -> None:
        """Call `observer` for each record that this process writes from now on. The observer must not raise."""
        self._observers.append(observer)

    def append(
        self,
        kind: str,
        body: Mapping[str, JsonValue],
        *,
        beside: Callable[[Connection], None] = lambda _: None,
    ) -> Record:
        """Write one record, which is durable before this method returns.

        `body` must already be free of secrets. `beside` can write other data in the same transaction.
        Concurrent callers share that transaction, so `beside` may run in another thread, and again after a
        rollback. It must use only the connection that it gets.

        Raises StoreFailed if the record could not be written. A change must not happen without its record.
        """
        return self.append_all([(kind, body)], beside=beside)[0]

    def append_all(
        self, entries: Sequence[AuditEntry], *, beside: Callable[[Connection], None] = lambda _: None
    ) -> list[Record]:
        """Write several records as `append` does: in their order, and all or none."""
        return self._commit_request(_AppendRequest(entries, beside))

    def _commit_request(self, request: _AppendRequest) -> list[Record]:
        self._flush_spool()
        records = self._committer.commit_request(request)
        for record in records:
            self.written(record)
        return records

    def written(self, record: Record) -> None:
        """Create a checkpoint if one is due after `record`, and pass the record to the observers.

        Call this for a record from `append_in` after its transaction has committed.
        """
        if self._sealer is not None:
            self._sealer.create_checkpoint_if_due(record)
        for observer in self._observers:
            observer(record)

    def note(self, kind: str, body: Mapping[str, JsonValue]) -> bool:
        """Write the record of a read to the log, or buffer it in the spool file if the store fails.

        Return False if both fail.

        Use this only for reads. An operation that changes something must use `append`, so that it is refused
        if its record cannot be written.
        """
        return self.note_all([(kind, body)])

    def note_all(self, entries: Sequence[AuditEntry]) -> bool:
        """Write the records of several reads as `note` does, in one transaction. Return False if one is lost."""
        request = _AppendRequest(entries)
        try:
            self._commit_request(request)
        except StoreFailed:
            sent_record = next(iter(request.sent_records), None)
            spooled_count = sum(self._try_spool_record(kind, body, sent_record) for kind, body in entries)
            return spooled_count == len(entries)
        return True

    def append_in(
        self, connection: Connection, kind: str, body: Mapping[str, JsonValue], *, at: str = ""
    ) -> Record:
        """Write one record in the caller's transaction, so that it commits or rolls back with the operation
        that it describes.
        """
        return self._insert_records(connection, [(kind, body)], at)[0]

    def append_all_in(self, connection: Connection, entries: Sequence[AuditEntry]) -> list[Record]:
        """Write several records as `append_in` does."""
        return self._insert_records(connection, entries)

    def _write_requests(
        self, connection: Connection, requests: Sequence[_AppendRequest]
    ) -> list[list[Record]]:
        # The other data comes first, so that the lock of the chain is held briefly.
        for request in requests:
            request.beside(connection)
        entries = [entry for request in requests for entry in request.entries]
        records = iter(self._insert_records(connection, entries))
        for request in requests:
            request.sent_records[:] = islice(records, len(request.entries))
        return [request.sent_records for request in requests]

    def _insert_records(
        self, connection: Connection, entries: Sequence[AuditEntry], at: str = ""
    ) -> list[Record]:
        if not entries:
            return []
        at = at or self._clock.now().isoformat()
        lock_until_commit(connection, _WRITER_LOCK_ID)
        last_row = connection.execute(_SELECT_LAST_ROW).first()
        seq, previous_hash = (last_row.seq + 1, last_row.hash) if last_row else (1, GENESIS)
        masked_bodies = self._pseudonyms.pseudonymize_bodies([body for _, body in entries], connection)
        records = []
        rows = []
        for (kind, _), masked_body in zip(entries, masked_bodies, strict=True):
            content = encode_record_content(seq, at, kind, masked_body)
            record_hash = link(previous_hash, content)
            records.append(Record(seq, at, kind, masked_body, previous_hash, record_hash))
            rows.append(
                {
                    "seq": seq,
                    "at": at,
                    "kind": kind,
                    "body": content,
                    "previous": previous_hash,
                    "hash": record_hash,
                }
            )
            seq += 1
            previous_hash = record_hash
        insert_rows(connection, audit, rows)
        return records

    def tail(self, count: int = 20) -> list[Record]:
        """Return the newest `count` records, oldest first."""
        with self._store.read() as connection:
            rows = connection.execute(select(audit).order_by(audit.c.seq.desc()).limit(count)).all()
        return [parse_audit_row(cast("Row", row)) for row in reversed(rows)]

    def since(self, seq: int = 0, *, most: int | None = None) -> Iterator[Record]:
        """Yield the records after number `seq`, oldest first, and no more than `most` if it is given.

        They are read from the database as they are consumed.
        """
        query = select(audit).where(audit.c.seq > seq).order_by(audit.c.seq)
        with self._store.read(streams_rows=True) as connection:
            limited_query = query.limit(most) if most else query
            with connection.execution_options(yield_per=_PAGE_SIZE).execute(limited_query) as rows:
                for row in rows:
                    yield parse_audit_row(cast("Row", row))

    def of_kind(self, kind: str, *, after: int, mentioning: str = "") -> list[Record]:
        """Return the records of one kind after number `after`, oldest first.

        With `mentioning`, an id or a digest, the records that lack it are not even parsed.
        """
        query = select(audit).where(audit.c.seq > after, audit.c.kind == kind).order_by(audit.c.seq)
        with self._store.read() as connection:
            rows = cast("Sequence[Row]", connection.execute(query).all())
        wanted_bytes = mentioning.encode()
        return [parse_audit_row(row) for row in rows if wanted_bytes in get_row_body_bytes(row)]

    def size(self) -> int:
        """Return the number of the newest record, or 0 if the chain is empty."""
        with self._store.read() as connection:
            return connection.execute(select(func.max(audit.c.seq))).scalar() or 0

    def names(self) -> dict[str, str]:
        """Return the name behind each pseudonym, for every person who has not been forgotten."""
        with self._store.read() as connection:
            return self._pseudonyms.read_names_by_pseudonym(connection)

    def forget(self, principal: str) -> Record:
        """Delete the link between a person's name and their pseudonym, and write this deletion to the audit
        log.
        """
        with self._store.write() as connection:
            pseudonym = self._pseudonyms.forget_principal(principal, connection)
            record = self.append_in(connection, "person.forgotten", {"pseudonym": pseudonym})
        self.written(record)
        return record

    def _try_spool_record(self, kind: str, body: Mapping[str, JsonValue], sent_record: Record | None) -> bool:
        if self._spool is None:
            return False
        entry = SpoolEntry(self._clock.now().isoformat(), kind, dict(body))
        if sent_record:
            entry = replace(entry, sent_seq=sent_record.seq, sent_hash=sent_record.hash)
        try:
            self._spool.append_entry(entry)
        except StoreFailed:
            return False
        return True

    def _flush_spool(self) -> None:
        """Move the spooled entries into the chain. Each entry is appended exactly once, even after a crash."""
        if self._spool is None or not self._spool.count_entries():
            return
        with self._spool.drain_entries() as entries:
            records = self._append_spooled_entries(entries) if entries else []
        for record in records:
            self.written(record)

    def _append_spooled_entries(self, entries: Sequence[SpoolEntry]) -> list[Record]:
        # The number of appended entries is stored in the same transaction, so a spool left by a crash is not
        # appended twice.
        cursor_name = f"spool:{compute_spool_batch_id(entries)}"
        records: list[Record] = []
        with self._store.write() as connection:
            lock_until_commit(connection, _WRITER_LOCK_ID)  # waits for an attempt that is still committing
            appended_count = (
                connection.execute(select(cursor.c.seq).where(cursor.c.name == cursor_name)).scalar() or 0
            )
            for entry in entries[appended_count:]:
                stored_hash = connection.scalar(select(audit.c.hash).where(audit.c.seq == entry.sent_seq))
                if stored_hash == entry.sent_hash:
                    continue
                body: JsonValue = {"spooled_at": entry.at, **entry.body}
                assert isinstance(body, dict)
                records.append(self.append_in(connection, entry.kind, body))
            timestamp = self._clock.now().isoformat()
            connection.execute(delete(cursor).where(cursor.c.name == cursor_name))
            connection.execute(insert(cursor).values(name=cursor_name, seq=len(entries), at=timestamp))
        return records

    def verify(self, checkpoints: Sequence[Checkpoint] | None = None) -> Verification:
        """Verify the whole chain and compare it with the checkpoints.

        `checkpoints` come from the checkpoint store, oldest first, and their signatures must already be
        verified. Pass None if there is no such store.
        """
        checkpoints_by_size = {checkpoint.size: checkpoint for checkpoint in checkpoints or ()}
        query = select(audit).order_by(audit.c.seq)
        with (
            self._store.read(streams_rows=True) as connection,
            connection.execution_options(yield_per=_PAGE_SIZE).execute(query) as rows,
        ):
            valid_count, previous_hash, problem = _verify_chain_rows(rows, checkpoints_by_size)
        if problem:
            return Verification(valid_count, previous_hash, broken_at=valid_count + 1, problem=problem)
        sealed_count = max(checkpoints_by_size, default=0) if checkpoints is not None else None
        if sealed_count is not None and sealed_count > valid_count:
            problem = f"the audit log was cut off: {sealed_count} records were sealed, {valid_count} are left"
            return Verification(
                valid_count, previous_hash, broken_at=valid_count + 1, problem=problem, sealed=sealed_count
            )
        if record := find_record_with_changed_reason(self._store):
            problem = f"the reason of the decision in record {record.seq} was changed or deleted"
            return Verification(record.seq - 1, record.previous, broken_at=record.seq, problem=problem)
        return Verification(valid_count, previous_hash, sealed=sealed_count)


def _verify_chain_rows(
    rows: Iterable[object], checkpoints_by_size: Mapping[int, Checkpoint]
) -> tuple[int, str, str]:
    """Verify rows in order until one is invalid.

    Return the number of valid records, the hash of the last valid one, and the problem with the next one. The
    problem is an empty string if all rows are valid.
    """
    previous_hash, valid_count = GENESIS, 0
    for raw_row in rows:
        row = cast("Row", raw_row)
        problem = find_chain_link_problem(row, valid_count + 1, previous_hash)
        checkpoint = checkpoints_by_size.get(valid_count + 1)
        if not problem and checkpoint is not None and checkpoint.head != row.hash:
            problem = (
                f"record {row.seq} is not the one that was sealed {checkpoint.at}: the chain was rewritten"
            )
        if problem:
            return valid_count, previous_hash, problem
        previous_hash, valid_count = row.hash, valid_count + 1
    return valid_count, previous_hash, ""
