"""Reads rate limit headers, and paces requests so that they stay within a service's rate limit.

Sources: RFC 9110, Retry-After; Datadog's X-RateLimit-Reset (seconds from now); GitHub's x-ratelimit-reset and
GitLab's RateLimit-Reset (Unix time); Azure's x-ms-retry-after-ms.
"""

from __future__ import annotations

import random
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from email.utils import parsedate_to_datetime
from functools import lru_cache

_UNIX_TIME_THRESHOLD = 1e9
_SECONDS_PER_MINUTE = 60.0
_FIRST_BACKOFF_SECONDS = 0.5


def is_rate_limit_exhausted(headers: Mapping[str, str]) -> bool:
    """Return whether the rate limit headers report that no requests remain."""
    return "0" in (headers.get("x-ratelimit-remaining"), headers.get("ratelimit-remaining"))


def is_rate_limited_response(status: int, headers: Mapping[str, str], body: bytes = b"") -> bool:
    """Return whether a response rejects the request because of a rate limit. GitHub uses status 403 for this."""
    if status == 403:
        return is_rate_limit_exhausted(headers) or "retry-after" in headers or _is_secondary_rate_limit(body)
    return status == 429


def compute_rate_limit_pause(
    status: int, headers: Mapping[str, str], body: bytes, now: float
) -> float | None:
    """Return the seconds for which no request may be sent after this response, or None if it does not say.

    GitHub's secondary limit may come without Retry-After. Its documentation then asks for a minute, and the
    reset time in the headers is that of the primary limit.
    """
    if is_rate_limit_exhausted(headers):
        return parse_retry_delay_headers(headers, now)
    if not is_rate_limited_response(status, headers, body):
        return None
    if "retry-after" not in headers and _is_secondary_rate_limit(body):
        return _SECONDS_PER_MINUTE
    return parse_retry_delay_headers(headers, now)


def _is_secondary_rate_limit(body: bytes) -> bool:
    # Older GitHub Enterprise servers use the second wording.
    return any(wording in body.lower() for wording in (b"secondary rate limit", b"abuse detection"))


def parse_retry_delay_headers(headers: Mapping[str, str], now: float) -> float | None:
    """Return the number of seconds that the headers ask the client to wait, or None if they do not say.

    `now` is Unix time.
    """
    for header_name in ("retry-after", "x-ms-retry-after-ms", "x-ratelimit-reset", "ratelimit-reset"):
        header_value = headers.get(header_name, "").strip()
        if header_value.isascii() and header_value.replace(".", "", 1).isdigit():
            seconds = float(header_value) / (1000 if header_name.endswith("-ms") else 1)
            return max(seconds - now if seconds > _UNIX_TIME_THRESHOLD else seconds, 0.0)
        try:
            return max(parsedate_to_datetime(header_value).timestamp() - now, 0.0)
        except ValueError, OverflowError:
            continue
    return None


def compute_retry_delay(headers: Mapping[str, str], attempt: int, max_delay: float) -> float:
    """Return the seconds to wait before the next attempt, at most `max_delay`.

    The service's Retry-After header is used if present, otherwise exponential backoff with jitter. `attempt`
    counts from 0. `headers` is empty if the service did not respond.
    """
    requested_delay = parse_retry_delay_headers(headers, time.time()) if "retry-after" in headers else None
    backoff = _FIRST_BACKOFF_SECONDS * 2.0**attempt * random.uniform(0.5, 1.0)  # noqa: S311 - spreads retries, no secret
    return min(backoff if requested_delay is None else requested_delay, max_delay)


class RateLimiter:
    """Decides when the next request to a service may be sent.

    It respects requested pauses and a per-minute limit.
    """

    def __init__(self, requests_per_minute: int = 0, now: Callable[[], float] = time.monotonic) -> None:
        self._now = now
        self._lock = threading.Lock()
        self._send_times: deque[float] = deque(maxlen=requests_per_minute)
        self._not_before = 0.0

    def pause_requests(self, seconds: float) -> None:
        """Allow no requests for the next `seconds` seconds."""
        with self._lock:
            self._not_before = max(self._not_before, self._now() + seconds)

    def reserve_request_slot(self, max_wait: float) -> float:
        """Return the seconds until the next request may be sent.

        Reserve that slot only if the wait is at most `max_wait`.
        """
        with self._lock:
            now = self._now()
            is_window_full = self._send_times and len(self._send_times) == self._send_times.maxlen
            send_time = max(
                now, self._not_before, self._send_times[0] + _SECONDS_PER_MINUTE if is_window_full else 0.0
            )
            if send_time - now <= max_wait:
                self._send_times.append(send_time)
            return send_time - now


@lru_cache(maxsize=256)
def get_shared_rate_limiter(name: str, url: str, requests_per_minute: int) -> RateLimiter:
    """Return the rate limiter that all readers of one service share in this process."""
    return RateLimiter(requests_per_minute)
