"""Finds the Git repositories behind a path, and keeps their history within what the source shares."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from posixpath import join

from interlock.core.errors import NotFound, NotServed
from interlock.index.git import Repository, repository_of
from interlock.index.git.revisions import list_commit_ids
from interlock.tools.knowledge.repositories import NamedSource, resolve_source_path

_MAX_PATH_LENGTH = 1000
_MAX_COMPARED_BYTES = 2_000_000


@dataclass(frozen=True)
class GitLocation:
    """A path of a source in its repository.

    `prefix` is the source's folder in the repository. `nested_folder` is the repository's folder in the
    source, if the source is a folder of clones. `path` is relative to the repository.
    """

    repository: Repository
    named: NamedSource
    prefix: str
    path: str
    nested_folder: str = ""

    @property
    def pathspecs(self) -> tuple[str, ...]:
        return (self.path,) if self.path else ()

    def to_source_path(self, path: str) -> str:
        return join(self.nested_folder, path.removeprefix(self.prefix).lstrip("/")).rstrip("/")

    def to_repository_path(self, source_path: str) -> str:
        return join(self.prefix, source_path.removeprefix(self.nested_folder).lstrip("/"))

    def has_uncommitted_changes(self) -> bool:
        """Return whether the path is a file that differs from the commit."""
        file = self.repository.root / self.path
        if not file.is_file() or file.stat().st_size > _MAX_COMPARED_BYTES:
            return False
        return not self.repository.holds(self.path, file.read_bytes())

    def is_visible(self, path: str) -> bool:
        """Return whether a file of the repository belongs to the source."""
        if self.prefix and not path.startswith(f"{self.prefix}/"):
            return False
        return self.named.source.wanted(self.to_source_path(path))


def locate_in_git(sources: Sequence[NamedSource], path: str) -> list[GitLocation]:
    """Return the repositories that have the path today, or else those that once had it.

    Raises NotFound if there are none, and NotServed if the path is in no repository.
    """
    candidates = [
        (named, inner_path)
        for named, inner_path in resolve_source_path(sources, path)
        if _is_inside_source(named, inner_path)
    ]
    existing = [(named, inner_path) for named, inner_path in candidates if named.has_path(inner_path)]
    locations = [
        location
        for named, inner_path in existing or candidates
        for location in _open_locations(named, inner_path)
    ]
    if not existing:
        locations = [location for location in locations if _has_history(location)]
    if locations:
        return locations
    if existing:
        raise NotServed(
            f"{path or 'what is configured'} is not in a git repository: its history is not known",
            hint="configure the repository itself as a source",
        )
    raise NotFound(
        f"no {path or 'folder'} in the knowledge folders", hint="search first: hits name their paths"
    )


def _has_history(location: GitLocation) -> bool:
    return bool(list_commit_ids(location.repository, ["-1", location.repository.commit], location.pathspecs))


def _open_locations(named: NamedSource, path: str) -> list[GitLocation]:
    if named.source.remote:
        return []
    folder = named.source.path.resolve()
    if repository := repository_of(folder):
        prefix = repository.inside(folder)
        return [GitLocation(repository, named, prefix, join(prefix, path).rstrip("/"))]
    if not path:
        return [
            location for clone in named.list_nested_clones() for location in _open_locations(named, clone)
        ]
    if repository := repository_of(folder / path):
        nested_folder = repository.root.relative_to(folder).as_posix()
        return [GitLocation(repository, named, "", repository.inside(folder / path), nested_folder)]
    return []


def _is_inside_source(named: NamedSource, path: str) -> bool:
    # Git removes `..` textually, so a symbolic link in the path would lead it to a different file.
    if ".." in path.split("/") or path.startswith("/") or len(path) > _MAX_PATH_LENGTH:
        return False
    folder = named.source.path.resolve()
    try:
        resolved_path = (folder / path).resolve()
        resolved_path.exists()
    except OSError, ValueError, RuntimeError:  # no file can have this name
        return False
    if not resolved_path.is_relative_to(folder):
        return False
    return named.source.holds(resolved_path.relative_to(folder).as_posix()) and named.source.holds(path)
