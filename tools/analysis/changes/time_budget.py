"""Limits the time of optional platform reads, so that they do not delay a question that did not ask for them.

Guarantee: all such reads of one platform together take at most its `seconds` setting. After a timeout the
platform is skipped for a minute. A question about the platform itself can still wait for it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable
from typing import Any, cast
from weakref import WeakKeyDictionary

from interlock.core.cancellation import call_with_timeout
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_gap
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.sources import Platforms

MINUTE_SECONDS = 60.0
_DEFAULT_MAX_AGE_SECONDS = 10 * MINUTE_SECONDS  # a revision in a key can be a branch or a tag, which moves
_MAX_CACHE_ENTRIES = 2_000
_LAST_TIMEOUT_AT: WeakKeyDictionary[Platform, float] = WeakKeyDictionary()
_CACHE_BY_PLATFORM: WeakKeyDictionary[Platform, dict[Hashable, tuple[float, Any]]] = WeakKeyDictionary()


class PlatformTimeBudget:
    """Tracks the read time that remains for each platform.

    `queried_platforms` are the platforms that were asked. Failed and skipped reads are added to `limits`.
    """

    def __init__(self, platforms: Platforms, limits: list[str]) -> None:
        self.platforms, self._limits = platforms, limits
        self.queried_platforms: dict[str, Platform] = {}
        self._spent_seconds: dict[str, float] = {}

    def read_within_budget[T](self, platform: Platform, description: str, read: Callable[[], T]) -> T | None:
        """Call `read` and return its result.

        If the platform fails or its time is used up, add a limit and return None.
        """
        self.queried_platforms[platform.name] = platform
        started_at, budget_seconds = time.monotonic(), platform.settings.seconds
        remaining_seconds = budget_seconds - self._spent_seconds.get(platform.name, 0.0)
        reason = f"no answer within {budget_seconds:g} seconds"
        if (
            remaining_seconds > 0
            and started_at - _LAST_TIMEOUT_AT.get(platform, -MINUTE_SECONDS) >= MINUTE_SECONDS
        ):
            try:
                return self.platforms.query_platform(
                    platform, lambda _: call_with_timeout(remaining_seconds, read)
                )
            except TimeoutError:
                _LAST_TIMEOUT_AT[platform] = time.monotonic()
            except InterlockError as error:
                reason = error.message
            finally:
                self._spent_seconds[platform.name] = (
                    budget_seconds - remaining_seconds + time.monotonic() - started_at
                )
        self._limits.append(report_gap("platform", "failed", f"{description} of {platform.name} ({reason})"))
        return None


def read_with_cache[T](
    platform: Platform,
    key: Hashable,
    read: Callable[[], T],
    max_age_seconds: float = _DEFAULT_MAX_AGE_SECONDS,
) -> T:
    """Return the cached result for `key` if it is younger than `max_age_seconds`.

    Otherwise call `read` and cache its result.
    """
    platform_cache = _CACHE_BY_PLATFORM.setdefault(platform, {})
    cached = platform_cache.get(key)
    if cached is None or time.monotonic() - cached[0] >= max_age_seconds:
        if len(platform_cache) >= _MAX_CACHE_ENTRIES:
            platform_cache.clear()
        cached = platform_cache[key] = time.monotonic(), read()
    return cast("T", cached[1])
