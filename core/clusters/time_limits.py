"""Limits the time that one question spends on cluster reads.

Guarantees: a read that runs past the question's deadline is aborted, and later reads fail at once. A cluster
that never responds costs the question one timeout, however many reads it makes. Both failures are ordinary
errors, so a tool reports what it could not read and continues with what it has.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

from interlock.core.cancellation import call_with_timeout
from interlock.core.clusters.transport import JSON_MEDIA_TYPE, NoResponse, Reply, Transport
from interlock.core.context_variables import set_for_block
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.stall_clock import STALL_CLOCK


class OutOfTime(Unreachable):
    """A read was aborted or not sent because its deadline had passed."""


class _WaitBudget:
    """The time that requests may wait for one cluster.

    Parallel requests count once. Time in which this process computes does not count, because a response then
    waits for us, for example while other clusters are diagnosed.
    """

    def __init__(self, seconds: float) -> None:
        self.reason = f"the cluster did not answer within {seconds:g} seconds"
        self._remaining_seconds = seconds
        self._lock = threading.Lock()
        self._request_count, self._last_idle_clock = 0, 0.0

    @contextmanager
    def count_request(self) -> Iterator[float]:
        """Count the block as waiting, and provide the time by which it must end."""
        deadline = STALL_CLOCK.read_seconds() + self._change_request_count(1)
        try:
            yield deadline
        finally:
            self._change_request_count(-1)

    def _change_request_count(self, difference: int) -> float:
        """Charge the wait since the last change, and return the remaining seconds."""
        with self._lock:
            idle_clock = time.monotonic() - time.process_time()
            if self._request_count:
                self._remaining_seconds -= max(idle_clock - self._last_idle_clock, 0.0)
            self._request_count += difference
            self._last_idle_clock = idle_clock
            return self._remaining_seconds


_CURRENT_WAIT_BUDGET: ContextVar[_WaitBudget | None] = ContextVar("cluster_wait_budget", default=None)


class ReadTimeLimits:
    """The deadlines of one question, and the clusters that have failed to respond to it."""

    def __init__(self) -> None:
        self._deadline, self._reason = math.inf, ""
        self._interrupted_clusters: set[str] = set()
        self._responding_clusters: set[str] = set()
        self._failures: dict[str, NoResponse] = {}
        self.exceeded_reason = ""
        """Why a read was cut short by the question's deadline, or '' if none was."""

    def limit_question(self, seconds: float, reason: str) -> None:
        """Let reads run for `seconds` from now. `reason` is the message of the reads that come too late."""
        self._deadline, self._reason = STALL_CLOCK.read_seconds() + seconds, reason

    def record_interruption(self, cluster: str, reason: str) -> None:
        self.exceeded_reason = reason
        self._interrupted_clusters.add(cluster)

    def find_interruption(self, cluster: str) -> str:
        """Return why reads of the cluster were cut short or not sent, or '' if none was."""
        if cluster in self._failures:
            return self._failures[cluster].message
        return self.exceeded_reason if cluster in self._interrupted_clusters else ""

    def raise_if_not_responding(self, cluster: str) -> None:
        """Raise the error of a cluster that has already failed to respond."""
        if failure := self._failures.get(cluster):
            raise NoResponse(failure.message, hint=failure.hint)

    def send_request(
        self, cluster: str, transport: Transport, path: str, params: Mapping[str, str] | None, accept: str
    ) -> Reply:
        """Send a GET request within the deadlines. Raises OutOfTime or NoResponse if it takes too long."""
        self.raise_if_not_responding(cluster)
        budget = _CURRENT_WAIT_BUDGET.get() or _WaitBudget(math.inf)
        try:
            with budget.count_request() as cluster_deadline:
                remaining_seconds = min(self._deadline, cluster_deadline) - STALL_CLOCK.read_seconds()
                reply = call_with_timeout(
                    remaining_seconds, lambda: transport.get(path, params, accept=accept)
                )
        except TimeoutError:
            if cluster_deadline < self._deadline:
                self._failures[cluster] = NoResponse(budget.reason)
                raise NoResponse(budget.reason) from None
            self.record_interruption(cluster, self._reason)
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


def use_read_time_limits(limits: ReadTimeLimits) -> AbstractContextManager[None]:
    """Apply `limits` to the cluster reads inside the block and in threads that inherit its context."""
    return set_for_block(_CURRENT_LIMITS, limits)


def limit_cluster_wait(seconds: float) -> AbstractContextManager[None]:
    """Let the reads inside the block, which go to one cluster, wait `seconds` in total.

    If they need more, the cluster counts as not responding for the rest of the question.
    """
    return set_for_block(_CURRENT_WAIT_BUDGET, _WaitBudget(seconds))


def find_interruption(cluster: str) -> str:
    """Return why the running question's reads of the cluster were cut short, or ''."""
    limits = _CURRENT_LIMITS.get()
    return limits.find_interruption(cluster) if limits else ""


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
