"""Stores results between runs. A damaged file reads as absent, and a file that cannot be written is skipped."""

from __future__ import annotations

import hashlib
import json
import os
import tempfile
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

_MAX_FOLDER_BYTES = 100_000_000


class CacheFolder:
    """Results by the digest of their inputs. Past `max_bytes`, those that were not used for longest are deleted."""

    def __init__(self, folder: Path, max_bytes: int = _MAX_FOLDER_BYTES) -> None:
        self._folder = folder
        self._max_bytes = max_bytes
        self._free_bytes = 0

    def read_or_compute(self, inputs: Sequence[bytes], compute: Callable[[], bytes]) -> bytes:
        body = self.read_result(inputs)
        if body is None:
            body = compute()
            self.write_result(inputs, body)
        return body

    def read_result(self, inputs: Sequence[bytes]) -> bytes | None:
        cache_file = self._locate_file(inputs)
        with suppress(OSError):
            os.utime(cache_file)
        return _read_body(cache_file)

    def write_result(self, inputs: Sequence[bytes], body: bytes) -> None:
        self._free_bytes -= len(body)
        if self._free_bytes < 0:
            self._delete_oldest_files()
        _write_body(self._locate_file(inputs), body)

    def _locate_file(self, inputs: Sequence[bytes]) -> Path:
        digest = hashlib.sha256()
        for part in inputs:
            digest.update(b"%d:%s" % (len(part), part))
        return self._folder / digest.hexdigest()

    def _delete_oldest_files(self) -> None:
        self._free_bytes = self._max_bytes // 10
        kept_bytes = self._free_bytes
        with suppress(OSError):  # another process may be deleting too
            statuses = {cache_file: cache_file.stat() for cache_file in self._folder.iterdir()}
            for cache_file in sorted(statuses, key=lambda cache_file: -statuses[cache_file].st_mtime):
                kept_bytes += max(statuses[cache_file].st_size, statuses[cache_file].st_blksize)
                if kept_bytes > self._max_bytes:
                    cache_file.unlink()


def read_cache_json(cache_file: Path) -> bytes:
    """Return the stored JSON object as text."""
    return _read_body(cache_file) or b"{}"


def write_cache_json(cache_file: Path, rows: Mapping[str, object]) -> None:
    _write_body(cache_file, json.dumps(rows, separators=(",", ":")).encode())


def _read_body(cache_file: Path) -> bytes | None:
    with suppress(OSError):
        digest, _, body = cache_file.read_bytes().partition(b"\n")
        if hashlib.sha256(body).hexdigest().encode() == digest:
            return body
    return None


def _write_body(cache_file: Path, body: bytes) -> None:
    """Replace the file in one step."""
    with suppress(OSError):
        cache_file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        handle, temp_path = tempfile.mkstemp(dir=cache_file.parent, prefix=".code-")
        with os.fdopen(handle, "wb") as stream:
            stream.write(hashlib.sha256(body).hexdigest().encode() + b"\n" + body)
        Path(temp_path).replace(cache_file)
