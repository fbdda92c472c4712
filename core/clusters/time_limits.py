"""Limits the time that one question spends on cluster reads.

Guarantees: a read that runs past the question's deadline is aborted, and later reads fail at once. A cluster
that never responds costs the question one timeout, however many reads it makes. Both failures are ordinary
errors, so a tool reports what it could not read and continues with what it has.
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar

from interlock.core.cancellation import call_with_timeout
from interlock.core.clusters.transport import JSON_MEDIA_TYPE, NoResponse, Reply, Transport
from interlock.core.errors import InterlockError, Unreachable


class OutOfTime(Unreachable):
    """A read was aborted or not sent because its deadline had passed."""


class ReadTimeLimits:
    """The deadlines of one question, and the clusters that have failed to respond to it."""

    def __init__(self) -> None:
        self._deadline, self._reason = math.inf, ""
        self._cluster_deadlines: dict[str, tuple[float, str]] = {}
        self._responding_clusters: set[str] = set()
        self._failures: dict[str, NoResponse] = {}
        self.exceeded_reason = ""
        """Why a read was cut short by the question's deadline, or '' if none was."""

    def limit_question(self, seconds: float, reason: str) -> None:
        """Let reads run for `seconds` from now. `reason` is the message of the reads that come too late."""
        self._deadline, self._reason = time.monotonic() + seconds, reason

    @contextmanager
    def limit_cluster(self, cluster: str, seconds: float) -> Iterator[None]:
        """Give the reads of one cluster `seconds` in total. If they need more, it counts as not responding."""
        reason = f"the cluster did not answer within {seconds:g} seconds"
        self._cluster_deadlines[cluster] = time.monotonic() + seconds, reason
        try:
            yield
        finally:
            del self._cluster_deadlines[cluster]

    def get_failure(self, cluster: str) -> str:
        """Return why the cluster counts as not responding, or ''."""
        return self._failures[cluster].message if cluster in self._failures else ""

    def raise_if_not_responding(self, cluster: str) -> None:
        """Raise the error of a cluster that has already failed to respond."""
        if failure := self._failures.get(cluster):
            raise NoResponse(failure.message, hint=failure.hint)

    def send_request(
        self, cluster: str, transport: Transport, path: str, params: Mapping[str, str] | None, accept: str
    ) -> Reply:
        """Send a GET request within the deadlines. Raises OutOfTime or NoResponse if it takes too long."""
        self.raise_if_not_responding(cluster)
        cluster_deadline, cluster_reason = self._cluster_deadlines.get(cluster, (math.inf, ""))
        remaining_seconds = min(self._deadline, cluster_deadline) - time.monotonic()
        try:
            reply = call_with_timeout(remaining_seconds, lambda: transport.get(path, params, accept=accept))
        except TimeoutError:
            if cluster_deadline < self._deadline:
                self._failures[cluster] = NoResponse(cluster_reason)
                raise NoResponse(cluster_reason) from None
            self.exceeded_reason = self._reason
            raise OutOfTime(self._reason, hint="ask about one namespace or workload") from None
        except NoResponse as error:
            # A log comes from a node, which can be down while the cluster is up.
            if cluster not in self._responding_clusters and not path.endswith("/log"):
                self._failures[cluster] = error
            raise
        except InterlockError:
            self._responding_clusters.add(cluster)
            raise
        self._responding_clusters.add(cluster)
        return reply


_CURRENT_LIMITS: ContextVar[ReadTimeLimits | None] = ContextVar("read_time_limits", default=None)


@contextmanager
def use_read_time_limits(limits: ReadTimeLimits) -> Iterator[None]:
    """Apply `limits` to the cluster reads inside the block and in threads that inherit its context."""
    token = _CURRENT_LIMITS.set(limits)
    try:
        yield
    finally:
        _CURRENT_LIMITS.reset(token)


class TimeLimitedTransport:
    """A transport that applies the time limits of the running question, if there is one."""

    def __init__(self, inner: Transport, cluster: str) -> None:
        self._inner = inner
        self._cluster = cluster

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Send a GET request and return the HTTP response."""
        limits = _CURRENT_LIMITS.get()
        if limits is None:
            return self._inner.get(path, params, accept=accept)
        return limits.send_request(self._cluster, self._inner, path, params, accept)

    def close(self) -> None:
        """Close the connections."""
        self._inner.close()
