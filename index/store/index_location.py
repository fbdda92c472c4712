"""Manages the folder that stores the index of a source.

The folder holds a lock, the index files, and a pointer file that names the serving index, which is the one
that answers searches.

Guarantees: the pointer is replaced by a rename, so every reader sees either the whole old index or the whole
new one. A reader that has the old file open can use it until it next checks the pointer.
"""

from __future__ import annotations

import hashlib
import json
import os
import secrets
import tempfile
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from typing import Protocol

from interlock.core.errors import StoreFailed
from interlock.index.store import lock
from interlock.index.store.index_db import Damaged, IndexDb
from interlock.index.store.schema import Identity

_INDEX_FOLDER_NAME = "index"
_MAX_OPEN_ATTEMPTS = 5


class IndexLocation(Protocol):
    """The storage for the index of one source. `IndexDirectory` documents each method in detail."""

    def prepare_storage(self) -> None:
        """Create the storage if it does not exist."""

    def hold_writer_lock(
        self, *, wait_seconds: float = 0.0, on_wait: Callable[[str], None] = ...
    ) -> AbstractContextManager[None]:
        """Hold the exclusive writer lock for the duration of the block."""

    @property
    def current_writer(self) -> str:
        """A description of the process that holds the writer lock, or an empty string if the lock is free."""

    @property
    def serving_index_name(self) -> str:
        """The name of the index that answers searches, or an empty string if there is none."""

    def locate_index(self, name: str) -> Path | str:
        """Return the file path or the table prefix of the named index."""

    def create_index(self, name: str, identity: Identity) -> IndexDb:
        """Create an empty index."""

    def open_index(self, name: str) -> IndexDb:
        """Open an existing index by name."""

    def open_serving_index(self) -> tuple[str, IndexDb] | None:
        """Open the index that answers searches, and return its name and the open index.

        Return None if there is no such index or it cannot be read.
        """

    def generate_index_name(self) -> str:
        """Generate a name for a new index."""

    def switch_serving_index(self, name: str) -> None:
        """Make the named index the one that answers searches."""

    def unset_serving_index(self) -> None:
        """Stop serving the current index."""

    def delete_unused_indexes(self) -> None:
        """Delete all indexes except the serving one."""

    def measure_disk_usage(self) -> int:
        """Return the disk space that the index uses, in bytes."""


class IndexDirectory:
    """The folder that stores the index of one source."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    @classmethod
    def from_source_id(cls, cache_dir: Path, source_id: str) -> IndexDirectory:
        """Return the index directory for a source under `cache_dir`. Its name is a hash of the source id."""
        return cls(
            cache_dir
            / _INDEX_FOLDER_NAME
            / hashlib.sha256(source_id.encode("utf-8", "surrogatepass")).hexdigest()[:24]
        )

    def prepare_storage(self) -> None:
        """Create the folder, accessible only to its owner.

        Raises StoreFailed if the folder cannot be created or is not writable.
        """
        try:
            self.directory.mkdir(mode=0o700, parents=True, exist_ok=True)
            if not os.access(self.directory, os.W_OK | os.X_OK):
                raise PermissionError(13, os.strerror(13))
        except OSError as error:
            raise StoreFailed(
                f"no index can be stored in {self.directory.parent}: {error.strerror}"
            ) from None

    def hold_writer_lock(
        self, *, wait_seconds: float = 0.0, on_wait: Callable[[str], None] = lambda _: None
    ) -> AbstractContextManager[None]:
        """Hold the exclusive writer lock for the duration of the block.

        Raises `lock.Busy` if another process still holds it after `wait_seconds`.
        """
        return lock.hold_file_lock(self.directory / "lock", wait_seconds=wait_seconds, on_wait=on_wait)

    @property
    def current_writer(self) -> str:
        """A description of the process that holds the writer lock, or an empty string if the lock is free."""
        return lock.find_lock_holder(self.directory / "lock")

    @property
    def serving_index_name(self) -> str:
        """The name of the serving index file, or an empty string if there is none."""
        try:
            return (self.directory / "current").read_text("ascii").strip()
        except OSError, ValueError:
            return ""

    def locate_index(self, name: str) -> Path:
        """Return the path of the named index file."""
        return self.directory / Path(name).name

    def create_index(self, name: str, identity: Identity) -> IndexDb:
        """Create an empty index file. Raises StoreFailed if it cannot be written."""
        return IndexDb.create(self.locate_index(name), identity)

    def open_index(self, name: str) -> IndexDb:
        """Open an existing index file.

        Raises Damaged if it is corrupt, and FileNotFoundError if it is missing.
        """
        return IndexDb.open(self.locate_index(name))

    def open_serving_index(self) -> tuple[str, IndexDb] | None:
        """Open the serving index, and return its name and the open index.

        Return None if there is no readable serving index.
        """
        for _ in range(_MAX_OPEN_ATTEMPTS):
            name = self.serving_index_name
            if not name:
                return None
            try:
                return name, self.open_index(name)
            except FileNotFoundError, Damaged:
                if self.serving_index_name == name:
                    return None
        return None  # on every attempt, the index was switched before it could be opened

    def generate_index_name(self) -> str:
        """Generate a random name for a new index file."""
        return f"index-{secrets.token_hex(4)}.db"

    def switch_serving_index(self, name: str) -> None:
        """Durably make the named file the serving index, and delete the other index files.

        Only the writer may call this. Raises StoreFailed if the pointer file cannot be replaced.
        """
        try:
            _write_file_atomically(self.directory / "current", name)
        except OSError as error:
            raise StoreFailed(f"the index cannot be switched: {error.strerror}") from None
        self.delete_unused_indexes()

    def unset_serving_index(self) -> None:
        """Stop serving the current index because it is damaged. The next writer rebuilds it."""
        with suppress(OSError):
            (self.directory / "current").unlink()

    def delete_unused_indexes(self) -> None:
        """Delete all index files except the serving one, such as those left by a killed rebuild.

        Only the writer may call this.
        """
        serving_name = self.serving_index_name
        for file in self.directory.glob("index-*.db*"):
            if not serving_name or not file.name.startswith(serving_name):
                with suppress(OSError):
                    file.unlink()

    def measure_disk_usage(self) -> int:
        """Return the total size of the index files in bytes."""
        return sum(file.stat().st_size for file in self.directory.glob("index-*"))


def build_source_id(root: str, kind: str | None, include: Sequence[str], exclude: Sequence[str]) -> str:
    """Build the id of a source. The id is the same on every machine that has the source at the same path."""
    return json.dumps([root, kind, list(include), list(exclude)])


def _write_file_atomically(file: Path, text: str) -> None:
    descriptor, temporary_path = tempfile.mkstemp(dir=file.parent, prefix=".current-")
    try:
        with os.fdopen(descriptor, "w", encoding="ascii") as stream:
            stream.write(text)
            stream.flush()
            os.fsync(stream.fileno())
        Path(temporary_path).replace(file)
    except OSError:
        with suppress(OSError):
            Path(temporary_path).unlink()
        raise
    folder_descriptor = os.open(file.parent, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(folder_descriptor)
    finally:
        os.close(folder_descriptor)
