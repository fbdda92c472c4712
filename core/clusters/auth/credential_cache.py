"""Caches an endpoint's credentials and reloads them when they expire or the server rejects them.

All connections of an endpoint share one cache. One thread reloads the credentials while the others wait, as
in client-go (`plugin/pkg/client/auth/exec`, `transport/token_source.go`).
"""

from __future__ import annotations

import threading
from contextlib import suppress
from datetime import timedelta
from typing import Protocol

from interlock.core.clock import Clock
from interlock.core.connections.endpoint import ClusterCredentials
from interlock.core.errors import InterlockError

MIN_RENEWAL_INTERVAL = timedelta(seconds=1)
"""Minimum time between two reloads caused by a rejection.

Without it, a user who cannot log in would start a credential plugin on every read.
"""


class CredentialReader(Protocol):
    """Reads credentials from their source."""

    def read_credentials(self, *, force_reload: bool) -> ClusterCredentials:
        """Read the credentials.

        With `force_reload`, as after a rejection, no data from an earlier read is reused.

        Raises InterlockError if there are no credentials.
        """


class CredentialCache:
    """Caches credentials until they expire."""

    def __init__(self, reader: CredentialReader, clock: Clock) -> None:
        self._reader = reader
        self._clock = clock
        self._lock = threading.Lock()
        self._credentials = reader.read_credentials(force_reload=False)
        self._last_renewal_at = clock.now() - MIN_RENEWAL_INTERVAL

    def get_credentials(self) -> ClusterCredentials:
        """Return the credentials to send.

        Raises InterlockError if they have expired and cannot be reloaded.
        """
        with self._lock:
            if self._credentials.expires_at and self._credentials.expires_at <= self._clock.now():
                self._credentials = self._reader.read_credentials(force_reload=False)
            return self._credentials

    def reload_credentials(self) -> ClusterCredentials:
        """Read the credentials from their files again and return them, or the previous ones if that fails.

        Credentials from a plugin are reloaded only if they have expired. Raises InterlockError if the plugin
        then fails.
        """
        with self._lock:
            if not self._credentials.from_plugin:
                # The file may be in the middle of a write, and the last credentials may still be valid.
                with suppress(InterlockError):
                    self._credentials = self._reader.read_credentials(force_reload=True)
                return self._credentials
        return self.get_credentials()

    def renew_credentials(self, rejected: ClusterCredentials) -> ClusterCredentials | None:
        """Return credentials that differ from the ones that the server rejected, reloading them if needed.

        Return None if the reload fails, gives the same secrets, or would come within `MIN_RENEWAL_INTERVAL`
        of the previous one. The rejection is then final.
        """
        with self._lock:
            if self._credentials is rejected:
                now = self._clock.now()
                if now - self._last_renewal_at < MIN_RENEWAL_INTERVAL:
                    return None
                self._last_renewal_at = now
                try:
                    self._credentials = self._reader.read_credentials(force_reload=True)
                except InterlockError:
                    return None
            return None if self._credentials.has_same_secrets_as(rejected) else self._credentials
