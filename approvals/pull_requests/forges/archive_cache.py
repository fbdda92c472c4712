"""Keeps downloaded archives, because a change is previewed several times."""

from __future__ import annotations

import threading

_MAX_CACHED_BYTES = 128_000_000
_MAX_CACHED_ARCHIVES = 64


class ArchiveCache:
    """Keeps the most recently used archives in memory, compressed. It is thread-safe."""

    def __init__(self, max_bytes: int = _MAX_CACHED_BYTES) -> None:
        self._max_bytes = max_bytes
        self._archives: dict[str, bytes] = {}
        self._lock = threading.Lock()

    def get_archive(self, key: str) -> bytes | None:
        return self._archives.get(key)

    def store_archive(self, key: str, archive: bytes) -> None:
        """Store an archive as the most recently used one."""
        with self._lock:
            self._archives.pop(key, None)
            self._archives[key] = archive
            while (
                len(self._archives) > _MAX_CACHED_ARCHIVES
                or sum(map(len, self._archives.values())) > self._max_bytes
            ):
                del self._archives[next(iter(self._archives))]

    def drop_archive(self, key: str) -> None:
        with self._lock:
            self._archives.pop(key, None)
