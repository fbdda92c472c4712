"""Resolves the configured sources to the local folders that hold them now.

Guarantee: a layout never changes, and its Git checkouts stay on disk for as long as it is referenced.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Collection, Hashable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, InterlockError
from interlock.core.evidence.gaps import Gap

if TYPE_CHECKING:
    from interlock.index.code.codebase import CodeFolder
    from interlock.index.code.snapshots import CodeTracker
    from interlock.index.library import Library
    from interlock.tools.knowledge.folders import KnowledgeSource
    from interlock.tools.knowledge.local_copies import LocalCopy, OpenedCopy

NOT_SEARCHED = "a source was not searched"


@dataclass(frozen=True)
class RefreshIntervals:
    """The seconds between two fetches by a running process. With 0, it does not fetch by itself."""

    git_seconds: float = 60
    reader_seconds: float = 3600


@dataclass(eq=False)
class FolderIndexes:
    """What was built from one set of folders. It passes from layout to layout while they stay the same."""

    search: Library | None = None
    code: dict[tuple[CodeFolder, ...], CodeTracker] = field(default_factory=dict)
    changes: dict[Hashable, object] = field(default_factory=dict)

    def close(self) -> None:
        if self.search is not None:
            self.search.close()
        self.search = None
        self.changes.clear()

    def __del__(self) -> None:
        self.close()


@dataclass(frozen=True, eq=False)
class SourceLayout:
    """The local folders of the sources at one time, with messages about what could not be read."""

    stamp: Hashable = None
    folders: tuple[KnowledgeSource, ...] = ()
    problems: tuple[str, ...] = ()
    gaps: tuple[Gap, ...] = ()
    """The problems that kept a whole source from being searched."""
    copies: tuple[OpenedCopy, ...] = ()
    indexes: FolderIndexes = field(default_factory=FolderIndexes)

    def describe_old_copies(self, folders: Collection[KnowledgeSource]) -> list[str]:
        """Return a message for each old copy among `folders`.

        It names no source, because an answer that repeats it may be shared with other readers.
        """
        old_copies = [copy for copy in self.copies if copy.is_old() and set(copy.folders) & set(folders)]
        return list(dict.fromkeys(map(_describe_old_copy, old_copies)))


class LayoutTracker:
    """Follows the sources on disk, whichever process fetches them."""

    def __init__(
        self, sources: Sequence[KnowledgeSource], cache_dir: Path | None, intervals: RefreshIntervals
    ) -> None:
        self._sources = sources
        self._copy_by_source = _map_sources_to_copies(sources, cache_dir, intervals)
        self.copies = tuple(dict.fromkeys(self._copy_by_source.values()))
        self._lock = threading.Lock()
        self.latest_layout = SourceLayout()

    def read_current_layout(self) -> SourceLayout:
        """Fetch what was never fetched, and return the layout. A second caller does not wait for that fetch."""
        for copy in self.copies:
            copy.fetch_if_missing()
        return self.read_stored_layout()

    def read_stored_layout(self) -> SourceLayout:
        """Return the layout of what is on disk, without any fetch."""
        with self._lock:
            stamp = tuple(map(self._read_change_stamp, self._sources))
            if stamp != self.latest_layout.stamp:
                self.latest_layout = self._build_layout(stamp)
            return self.latest_layout

    def count_outdated_sources(self) -> int:
        """Count the Git and remote sources whose copy is old or missing."""
        current_count = sum(not copy.is_old() for copy in self.read_stored_layout().copies)
        return len(self._copy_by_source) - current_count

    def _read_change_stamp(self, source: KnowledgeSource) -> Hashable:
        if copy := self._copy_by_source.get(source):
            return copy.read_change_stamp()
        return os.access(source.path, os.R_OK)  # a folder can go and come back with its mount

    def _build_layout(self, stamp: Hashable) -> SourceLayout:
        folders: list[KnowledgeSource] = []
        problems: list[str] = []
        gaps: list[Gap] = []
        opened_copies: list[OpenedCopy] = []
        for source in self._sources:
            try:
                if copy := self._copy_by_source.get(source):
                    opened_copy = copy.open_source(source)
                    opened_copies.append(opened_copy)
                    folders += opened_copy.folders
                    problems += opened_copy.record.problems
                else:
                    folders.append(_require_existing_folder(source))
            except InterlockError as error:
                gap = Gap("code", "failed", f"{NOT_SEARCHED}: {error.message}")
                gaps.append(gap)
                problems.append(gap.text)
        has_same_folders = tuple(folders) == self.latest_layout.folders
        if not has_same_folders:  # they refer to the earlier layout, and would keep its index open
            self.latest_layout.indexes.changes.clear()
        return SourceLayout(
            stamp=stamp,
            folders=tuple(folders),
            problems=tuple(problems),
            gaps=tuple(gaps),
            copies=tuple(opened_copies),
            indexes=self.latest_layout.indexes if has_same_folders else FolderIndexes(),
        )


def _map_sources_to_copies(
    sources: Sequence[KnowledgeSource], cache_dir: Path | None, intervals: RefreshIntervals
) -> dict[KnowledgeSource, LocalCopy]:
    if cache_dir is None or not any(source.git or source.remote for source in sources):
        return {}
    from interlock.tools.knowledge.local_copies import GitCopy, PageCopy

    copy_by_directory: dict[Path, LocalCopy] = {}
    copy_by_source: dict[KnowledgeSource, LocalCopy] = {}
    for source in sources:
        if source.remote:
            copy: LocalCopy = PageCopy(source.remote, cache_dir, intervals.reader_seconds)
        elif source.git:
            copy = GitCopy(source.git, cache_dir, intervals.git_seconds)
        else:
            continue
        copy_by_source[source] = copy_by_directory.setdefault(copy.directory, copy)
    return copy_by_source


def _require_existing_folder(source: KnowledgeSource) -> KnowledgeSource:
    from interlock.index.folder import resolve_knowledge_folder

    if source.remote or source.git:
        raise BadInput(f"{source.label} needs a cache folder")
    resolve_knowledge_folder(source.path)
    return source


def _describe_old_copy(copy: OpenedCopy) -> str:
    record = copy.record
    subject = f"a repository (commit {record.commit[:12]})" if record.commit else "remote pages"
    fetch_time = "an unknown time"
    if record.fetched_at:
        fetch_time = format_time(datetime.fromtimestamp(record.fetched_at, UTC))
    advice = "`interlock index build` fetches it"
    if record.has_failed:
        advice = "the last fetch failed, and `interlock doctor` says why"
    return f"the copy of {subject} may be out of date: it was fetched at {fetch_time}; {advice}"
