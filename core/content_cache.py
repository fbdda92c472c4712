"""A bounded cache for pure functions of a text.

The key is a salted digest of the whole text. So the cache holds no input, a changed text gets no old result, and
a caller gets a result only for a text that it already has. Results must hold no secret and must not be changed.
"""

from __future__ import annotations

import hashlib
import os
import threading

_DIGEST_SALT = os.urandom(16)
_ENTRY_BYTES = 200


def compute_content_key(content: str | bytes) -> bytes:
    """Return a digest of the content that is valid only in this process."""
    if isinstance(content, str):
        content = content.encode("utf-8", "surrogatepass")
    return hashlib.blake2b(content, digest_size=20, salt=_DIGEST_SALT).digest()


class ContentCache[ValueT]:
    """Keeps values of about `max_bytes` in total, and drops the older half when it is full. It is thread-safe."""

    def __init__(self, max_bytes: int) -> None:
        self._max_half_bytes = max_bytes // 2
        self._older_values: dict[bytes, ValueT] = {}
        self._newer_values: dict[bytes, ValueT] = {}
        self._newer_bytes = 0
        self._write_lock = threading.Lock()

    def get_value(self, key: bytes) -> ValueT | None:
        value = self._newer_values.get(key)
        if value is None:
            return self._older_values.get(key)
        return value

    def store_value(self, key: bytes, value: ValueT, estimated_bytes: int) -> None:
        """Store a value, unless it would fill more than half of the cache."""
        entry_bytes = _ENTRY_BYTES + estimated_bytes
        if entry_bytes > self._max_half_bytes:
            return
        with self._write_lock:
            if self._newer_bytes + entry_bytes > self._max_half_bytes:
                self._older_values = self._newer_values
                self._newer_values = {}
                self._newer_bytes = 0
            self._newer_values[key] = value
            self._newer_bytes += entry_bytes
