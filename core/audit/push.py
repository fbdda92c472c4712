"""Sends audit records to a SIEM in order, continuing from the last position.

Each record is delivered at least once, and none is skipped. The cursor advances only after a successful
response, so a rejected batch is sent again.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import islice

from sqlalchemy import delete, insert, select

from interlock.core.audit.formats import Format, format_audit_record
from interlock.core.audit.log import AuditLog
from interlock.core.audit.pseudonyms import replace_pseudonyms_with_names
from interlock.core.audit.reasons import add_reason
from interlock.core.audit.settings import PushSettings
from interlock.core.clock import Clock
from interlock.core.errors import Unreachable
from interlock.core.http.outbound import OutboundClient, format_url_for_display
from interlock.core.store import Store
from interlock.core.store.tables import cursor

BATCH_SIZE = 500


@dataclass(frozen=True)
class PushResult:
    """The result of a push.

    `last_seq` is the last record that the endpoint accepted. `problem` says why it accepted no more, and is
    empty if it has all records.
    """

    last_seq: int
    sent_count: int
    problem: str = ""


class AuditPusher:
    """Sends audit records to one endpoint."""

    def __init__(
        self,
        audit_log: AuditLog,
        store: Store,
        clock: Clock,
        http_client: OutboundClient,
        settings: PushSettings,
    ) -> None:
        self._audit_log = audit_log
        self._store = store
        self._clock = clock
        self._http_client = http_client
        self._settings = settings
        self._cursor_name = f"push:{format_url_for_display(settings.url)}"

    def send_pending_records(self) -> PushResult:
        """Send the records that the endpoint has not accepted yet, in batches.

        If the endpoint is unreachable, stop and return the reason in the result's `problem`.
        """
        last_seq, sent_count = self.read_last_pushed_seq(), 0
        names_by_pseudonym = self._audit_log.names() if self._settings.names else {}
        while True:
            batch = list(islice(self._audit_log.since(last_seq, most=BATCH_SIZE), BATCH_SIZE))
            if not batch:
                return PushResult(last_seq, sent_count)
            named_records = [
                replace(record, body=replace_pseudonyms_with_names(record.body, names_by_pseudonym))
                for record in (add_reason(self._store, record, names_by_pseudonym) for record in batch)
            ]
            payload = "".join(
                format_audit_record(record, self._settings.format) + "\n" for record in named_records
            )
            try:
                self._http_client.post(
                    self._settings.url,
                    payload.encode(),
                    content_type=_get_content_type(self._settings.format),
                )
            except Unreachable as error:
                self._save_cursor(last_seq, error.message)
                return PushResult(last_seq, sent_count, error.message)
            last_seq, sent_count = batch[-1].seq, sent_count + len(batch)
            self._save_cursor(last_seq, None)

    def read_last_pushed_seq(self) -> int:
        """Return the sequence number of the last record that the endpoint accepted, or 0 if there is none."""
        with self._store.read() as connection:
            return (
                connection.execute(select(cursor.c.seq).where(cursor.c.name == self._cursor_name)).scalar()
                or 0
            )

    def _save_cursor(self, seq: int, error: str | None) -> None:
        with self._store.write() as connection:
            connection.execute(delete(cursor).where(cursor.c.name == self._cursor_name))
            connection.execute(
                insert(cursor).values(
                    name=self._cursor_name, seq=seq, at=self._clock.now().isoformat(), error=error
                )
            )


def _get_content_type(export_format: Format) -> str:
    return "text/plain; charset=utf-8" if export_format == "cef" else "application/x-ndjson"
