"""The readiness check behind `/readyz`, which tests whether the service can store data.

A database on a full disk can still be read, so the check also writes a row. It writes at most once every few
seconds, because anybody may call the route. With SQLite, it checks the free disk space on every call, because
a small row may fit where an answer does not.
"""

from __future__ import annotations

import shutil
import threading
from datetime import datetime, timedelta
from pathlib import Path

from fastapi.responses import JSONResponse, PlainTextResponse, Response
from starlette.concurrency import run_in_threadpool

from interlock.core.audit import AuditLog
from interlock.core.clock import Clock
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.store import Store, key_value
from interlock.surfaces.error_responses import build_error_body, build_retry_after_header

MIN_FREE_BYTES = 2_000_000
"""Free disk space that is required. It is enough for a few answers with their evidence."""
_WRITE_INTERVAL = timedelta(seconds=5)


class Readiness:
    """Checks whether the service's database is usable."""

    def __init__(self, store: Store, audit: AuditLog, clock: Clock) -> None:
        self._store = store
        self._audit = audit
        self._clock = clock
        self._last_write_at: datetime | None = None
        self._lock = threading.Lock()

    async def build_readyz_response(self) -> Response:
        """Run the check and build the response of `/readyz`."""
        try:
            await run_in_threadpool(self.check_database)
        except InterlockError as error:
            return JSONResponse(build_error_body(error), 503, build_retry_after_header(error))
        return PlainTextResponse("ok\n")

    def can_store_data(self) -> bool:
        try:
            self.check_database()
        except InterlockError:
            return False
        return True

    def check_database(self) -> None:
        """Read from the database, check the free disk space (SQLite only), and write a row.

        The row is written at most once every 5 seconds. Raises StoreFailed with a message that names the
        failed step.
        """
        self._store.ping()
        self._audit.tail(1)
        self._require_free_disk_space()
        with self._lock:
            now = self._clock.now()
            if self._last_write_at is None or abs(now - self._last_write_at) >= _WRITE_INTERVAL:
                key_value.probe_writes(self._store, now)
                self._last_write_at = now

    def _require_free_disk_space(self) -> None:
        url = self._store.engine.url
        if url.get_backend_name() != "sqlite" or not url.database:
            return
        folder = Path(url.database).parent
        try:
            free_bytes = shutil.disk_usage(folder).free
        except OSError as error:
            raise StoreFailed(f"cannot look at {folder}: {error.strerror}") from None
        if free_bytes < MIN_FREE_BYTES:
            raise StoreFailed(
                f"the disk of our own database is full: {free_bytes // 1000} kB are free in {folder}",
                hint="make room, or move it: store.url, INTERLOCK_STATE_DIR",
            )
