"""Fetches Git repositories and remote pages into the cache, and describes the copy that is there.

The outcome of each fetch is stored beside the copy. So all processes that share a cache use the same commit
and know its age, whichever of them fetched it. Reading that record waits for no fetch.
"""

from __future__ import annotations

import fcntl
import math
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Hashable
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import ConfigDict

from interlock.core.errors import BadInput, InterlockError, NotServed
from interlock.core.strict_model import LazyModel
from interlock.index.code.cache_file import read_cache_json, write_cache_json
from interlock.index.documents import mirror
from interlock.index.git import clone
from interlock.index.ignored_paths import TREES_DIR_NAME
from interlock.index.store.folder_lease import FolderLease

if TYPE_CHECKING:
    from interlock.index.documents.model import RemoteSourceConfig
    from interlock.tools.knowledge.folders import KnowledgeSource

_MAX_RETRY_SECONDS = 300.0
_GRACE_SECONDS = 900.0
"""How long a fetch may be overdue before the copy counts as old."""
_MAX_UNSCHEDULED_AGE_SECONDS = 86_400.0


class FetchRecord(LazyModel):
    """The outcome of the last fetch. `fetched_at` is the Unix time of the last success, or 0 if unknown."""

    model_config = ConfigDict(frozen=True)

    commit: str = ""
    fetched_at: float = 0.0
    has_failed: bool = False
    problems: tuple[str, ...] = ()
    omission_notes: tuple[str, ...] = ()


@dataclass(frozen=True)
class OpenedCopy:
    """The local folders of one source, with the fetch that produced them."""

    folders: tuple[KnowledgeSource, ...]
    record: FetchRecord
    refresh_seconds: float
    lease: FolderLease | None = None

    def is_old(self) -> bool:
        """Return whether the last fetch failed or the next is long overdue. A pinned commit is never old."""
        if all(folder.git and folder.git.ref == folder.commit for folder in self.folders):
            return False
        if self.record.has_failed or not self.record.fetched_at:
            return self.record.has_failed
        max_age_seconds = (self.refresh_seconds or _MAX_UNSCHEDULED_AGE_SECONDS) + _GRACE_SECONDS
        return time.time() - self.record.fetched_at > max_age_seconds


class LocalCopy(ABC):
    """The copy of one repository or wiki in `directory`. Several sources can use parts of it."""

    def __init__(self, directory: Path, refresh_seconds: float) -> None:
        self.directory = directory
        self.refresh_seconds = refresh_seconds
        self._record_file = directory / "fetch.json"
        self._first_fetch_lock = threading.Lock()
        self._attempted_at = -math.inf
        self._failure = ""

    @abstractmethod
    def is_complete(self) -> bool:
        """Return whether a whole copy is on disk."""

    @abstractmethod
    def open_source(self, source: KnowledgeSource) -> OpenedCopy:
        """Return what is on disk now. Raises an InterlockError if there is nothing to read."""

    @abstractmethod
    def _download(self) -> FetchRecord:
        """Update the copy. Raises an InterlockError if that fails and there is no earlier copy."""

    def read_record(self) -> FetchRecord:
        return FetchRecord.model_validate_json(read_cache_json(self._record_file))

    def read_change_stamp(self) -> Hashable:
        """Return a value that changes whenever `open_source` would return something else."""
        return self.read_record(), self.is_complete(), self._failure

    def fetch_if_missing(self) -> None:
        """Fetch a missing copy, unless that has failed before or another thread is doing it."""
        if self._failure or self.is_complete() or not self._first_fetch_lock.acquire(blocking=False):
            return
        try:
            self.fetch_updates()
        finally:
            self._first_fetch_lock.release()

    def fetch_updates(self) -> None:
        """Fetch now. A failure is not raised: `open_source` reports it."""
        self._attempted_at = time.monotonic()
        try:
            self.directory.mkdir(parents=True, exist_ok=True)
            with (self.directory / "fetch.lock").open("a") as lock_file:
                fcntl.flock(lock_file, fcntl.LOCK_EX)
                record = self._download()
                write_cache_json(self._record_file, record.model_dump())
        except InterlockError as error:
            self._record_failure(error.message)
        except OSError as error:
            self._record_failure(f"nothing can be stored in {self.directory.parent}: {error.strerror}")
        else:
            self._failure = "" if self.is_complete() else f"the copy in {self.directory} is incomplete"

    def is_fetch_due(self) -> bool:
        """Return whether to fetch in the background. The first fetch is left to the first reader."""
        retry_seconds = min(self.refresh_seconds, _MAX_RETRY_SECONDS)
        if time.monotonic() - self._attempted_at < retry_seconds:
            return False
        if not self.is_complete():
            return bool(self._failure)
        record = self.read_record()
        return record.has_failed or abs(time.time() - record.fetched_at) >= self.refresh_seconds

    def _record_failure(self, message: str) -> None:
        self._failure = message
        if self.is_complete():
            record = self.read_record().model_copy(update={"has_failed": True, "problems": (message,)})
            write_cache_json(self._record_file, record.model_dump())


class GitCopy(LocalCopy):
    """The mirror of one ref, with a checkout for each commit in use."""

    def __init__(self, remote: clone.Remote, cache_dir: Path, refresh_seconds: float) -> None:
        super().__init__(clone.build_source_dir_path(remote, cache_dir), refresh_seconds)
        self._remote = remote
        self._cache_dir = cache_dir

    def is_complete(self) -> bool:
        commit = self.read_record().commit
        return bool(commit) and (self.directory / TREES_DIR_NAME / commit).is_dir()

    def open_source(self, source: KnowledgeSource) -> OpenedCopy:
        record = self.read_record()
        checkout_dir = (self.directory / TREES_DIR_NAME / record.commit).resolve()
        lease = None
        with suppress(OSError):
            lease = FolderLease(checkout_dir) if record.commit else None
        if lease is None:
            raise NotServed(self._failure or f"{source.label} is being fetched for the first time")
        path = (checkout_dir / source.inside).resolve()
        if not path.is_relative_to(checkout_dir):
            raise BadInput(f"{source.inside!r} leads out of the repository")
        if not path.is_dir():
            raise NotServed(f"{source.label} is no folder at commit {record.commit[:12]}")
        folder = replace(source, path=path, commit=record.commit)
        return OpenedCopy((folder,), record, self.refresh_seconds, lease)

    def _download(self) -> FetchRecord:
        started_at = time.time()
        checkout = clone.opened(self._remote, self._cache_dir)
        return FetchRecord(
            commit=checkout.commit,
            fetched_at=self.read_record().fetched_at if checkout.is_stale else started_at,
            has_failed=checkout.is_stale,
            problems=checkout.notes,
        )


class PageCopy(LocalCopy):
    """The pages of a wiki or another reader, as one folder for each group of readers."""

    def __init__(self, remote: RemoteSourceConfig, cache_dir: Path, refresh_seconds: float) -> None:
        super().__init__(mirror.build_mirror_dir_path(remote, cache_dir), refresh_seconds)
        self._remote = remote
        self._cache_dir = cache_dir

    def is_complete(self) -> bool:
        return bool(mirror.read_sync_time(self.directory))

    def read_record(self) -> FetchRecord:
        return super().read_record().model_copy(update={"fetched_at": mirror.read_sync_time(self.directory)})

    def read_change_stamp(self) -> Hashable:
        return super().read_change_stamp(), mirror.read_state_time(self.directory)

    def open_source(self, source: KnowledgeSource) -> OpenedCopy:
        record = self.read_record()
        if self._failure and not self.is_complete() and not record.problems:
            raise NotServed(self._failure)
        pages = mirror.read_partial_mirror(self._remote, self._cache_dir)
        record = record.model_copy(update={"problems": record.problems or tuple(pages.problems)})
        folders = tuple(replace(source, path=shelf.path, audience=shelf.audience) for shelf in pages.shelves)
        return OpenedCopy(folders, record, self.refresh_seconds)

    def _download(self) -> FetchRecord:
        self.directory.chmod(0o700)  # the pages are stored unredacted
        pages = mirror.open_page_mirror(self._remote, self._cache_dir)
        return FetchRecord(
            has_failed=pages.is_stale,
            problems=tuple(pages.problems),
            omission_notes=tuple(pages.omission_notes),
        )
