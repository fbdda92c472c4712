"""Writes each login and each invalid credential to the audit log.

Threat: somebody guesses tokens unnoticed, or floods the audit log with guesses.

Mechanism: a limited number of failures per minute is recorded one by one. The remaining failures of that
minute become one record with their count. The presented credential is never stored, and calls with a valid
token are not recorded individually.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.core.clock import Clock

MAX_FAILURES_PER_MINUTE = 10
_MINUTE = timedelta(minutes=1)
AuditWriter = Callable[[str, Mapping[str, JsonValue]], object]


class SignInAuditor:
    """Writes sign-ins to the audit log. Thread-safe."""

    def __init__(
        self, write_audit: AuditWriter, clock: Clock, *, max_failures: int = MAX_FAILURES_PER_MINUTE
    ) -> None:
        self._write_audit = write_audit
        self._clock = clock
        self._max_failures = max_failures
        self._lock = threading.Lock()
        self._window_start: datetime | None = None
        self._failure_count = 0

    def record_success(self, principal: str, *, method: str, acr: str) -> None:
        """Record a successful login."""
        self._write_audit("signin", {"principal": principal, "way": method, "acr": acr})

    def record_sign_out(self, principal: str) -> None:
        self._write_audit("signout", {"principal": principal})

    def record_failure(self, method: str, reason: str) -> None:
        """Record an invalid credential, or only count it if this minute's limit is reached.

        `reason` is Interlock's own message, not the client's text.
        """
        self.flush_failure_summary()
        with self._lock:
            self._window_start = self._window_start or self._clock.now()
            self._failure_count += 1
            is_within_limit = self._failure_count <= self._max_failures
        if is_within_limit:
            self._write_audit("signin.failed", {"way": method, "why": reason})

    def flush_failure_summary(self, *, shutting_down: bool = False) -> None:
        """Write one summary record for the failures above the limit, once their minute is over.

        With `shutting_down`, also summarize the current minute.
        """
        with self._lock:
            if self._window_start is None or not (
                shutting_down or self._clock.now() - self._window_start >= _MINUTE
            ):
                return
            omitted_count, window_start = self._failure_count - self._max_failures, self._window_start
            self._window_start, self._failure_count = None, 0
        if omitted_count > 0:
            self._write_audit("signins.failed", {"more": omitted_count, "since": window_start.isoformat()})
