"""Provides the checks of `interlock doctor` for exclusions that match nothing, and so protect nothing."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.agent.health import Health
from interlock.core.errors import InterlockError
from interlock.core.text.path_patterns import list_unmatched_exclusions

if TYPE_CHECKING:
    from interlock.approvals.pull_requests.repositories import Repository
    from interlock.tools.knowledge.folders import KnowledgeSource

_CHECK_NAME = "exclusions"


def check_source_exclusions(sources: Iterable[KnowledgeSource]) -> Iterator[Health]:
    """Yield a warning for each exclusion of a knowledge source that matches none of its files or folders."""
    for source in sources:
        if source.exclude and not source.remote:
            yield from _check_patterns(source.exclude, _iter_paths(source.path), source.label)


def check_editable_exclusions(repository: Repository, default_branch: str) -> Iterator[Health]:
    """Yield a warning for each exclusion in `editable` that matches no file of its branch."""
    patterns_by_branch: dict[str, list[str]] = {}
    for entry in repository.settings.editable:
        if entry.repository == repository.name and entry.exclude:
            patterns_by_branch.setdefault(entry.branch or default_branch, []).extend(entry.exclude)
    for branch, patterns in patterns_by_branch.items():
        location = f"the branch {branch} of {repository.name}"
        try:
            paths = _fetch_branch_paths(repository, branch)
        except InterlockError as error:
            message = f"the exclusions for {location} were not checked: {error.message}"
            yield Health(_CHECK_NAME, "warn", message, error.hint or "")
        else:
            yield from _check_patterns(patterns, paths, location)


def _check_patterns(patterns: Sequence[str], paths: Iterable[str], location: str) -> Iterator[Health]:
    for pattern in list_unmatched_exclusions(paths, patterns):
        message = f"the exclusion {pattern!r} matches nothing in {location}"
        yield Health(_CHECK_NAME, "warn", message, "correct it in `exclude`, unless it is for future files")


def _fetch_branch_paths(repository: Repository, branch: str) -> list[str]:
    commit = repository.fetch_branch_head(branch)
    if commit is None:
        return []
    snapshot = repository.fetch_snapshot(commit)
    return [*snapshot.files, *snapshot.links]


def _iter_paths(root: Path) -> Iterator[str]:
    for directory, folder_names, file_names in os.walk(root):
        folder = Path(directory).relative_to(root)
        for name in (*folder_names, *file_names):
            yield (folder / name).as_posix()
        if ".git" in folder_names:
            folder_names.remove(".git")
