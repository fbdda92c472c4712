"""Defines a configured knowledge source, and validates that overlapping sources have the same readers."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.git_address import GitAddress
from interlock.core.text.path_patterns import build_path_filter, is_folder_fully_excluded, rebase_exclusions

if TYPE_CHECKING:
    from interlock.index.chunks import ContentKind, RedactText
    from interlock.index.documents.model import RemoteSourceConfig
    from interlock.index.git import Remote as GitRemote
    from interlock.index.library import Source
    from interlock.index.source_redactor import SourceRedactor

_CHECKOUT_PATTERN = re.compile(r"(?:^|/)(git/[0-9a-f]{16})/trees/[0-9a-f]{40,64}(?:/|$)(.*)")
_PAGE_FOLDER_PATTERN = re.compile(r"(?:^|/)(documents/[0-9a-f]{16})/(for-\w+)$")


@dataclass(frozen=True)
class KnowledgeSource:
    """A folder to search.

    `kind` is the type of all its files ('runbook', 'iac'). If it is None, each file's name decides.

    For a Git repository, `path` is the checkout once it is opened, `git` is its origin, and `inside` is the
    folder to use in it.

    `readers` are the groups that may see the source. If there are none, everybody may. For a `remote` source,
    `path` is one of the folders that store its pages, and `audience` holds the groups that those pages are
    restricted to in the remote system.

    `shared` marks a source that every replica has: a configured source, not one that a single command names.
    `is_public` marks text that comes with the product. Its index serves every redactor.
    """

    path: Path
    kind: ContentKind | None = None
    include: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()
    readers: tuple[str, ...] = ()
    git: GitRemote | None = None
    inside: str = ""
    commit: str = ""
    remote: RemoteSourceConfig | None = None
    audience: tuple[str, ...] = ()
    shared: bool = field(default=False, compare=False)
    is_public: bool = field(default=False, compare=False)

    @property
    def label(self) -> str:
        """The name of the source in policies and messages."""
        if self.remote:
            return self.remote.label
        return f"{self.git.url}{'/' + self.inside if self.inside else ''}" if self.git else str(self.path)

    @property
    def holds_runbooks(self) -> bool:
        """Whether the source holds only runbooks: its kind is 'runbook', or it is remote and has no kind."""
        return self.kind == "runbook" or (self.remote is not None and self.kind is None)

    @property
    def wanted(self) -> Callable[[str], bool]:
        """A function that says whether a relative path passes the include and exclude patterns."""
        return build_path_filter(self.include, self.exclude)

    def build_redactor(self, redact: RedactText) -> SourceRedactor:
        """Return a redactor for one call that also hides what the source declares as secret."""
        from interlock.index.folder import walk_source_files
        from interlock.index.source_redactor import SourceRedactor

        root = self.path.resolve()
        return SourceRedactor(redact, root, walk_source_files(root, [], self.wanted))

    def holds(self, path: str) -> bool:
        """Return whether no exclude pattern covers this file or folder. Include patterns are ignored.

        Exclusion keeps the pages of other readers separate.
        """
        return not is_folder_fully_excluded(path, self.exclude)

    def inherit_exclusions(self, exclusions: Iterable[tuple[Path, tuple[str, ...]]]) -> KnowledgeSource:
        """Return the source without the files that overlapping folders exclude."""
        if self.git or self.remote:
            return self
        own_patterns = list(self.exclude)
        for folder, patterns in exclusions:
            own_patterns += rebase_exclusions(patterns, folder.resolve(), self.path.resolve())
        return replace(self, exclude=tuple(dict.fromkeys(own_patterns)))

    def was_cited_as(self, folder: str) -> bool:
        """Return whether a citation from `folder` belongs to this source.

        The citation may be from another commit, or from a replica with another cache folder.
        """
        return locate_cited_folder(folder) == self.locate_root()

    def locate_root(self) -> Path:
        """Return the source's folder in the form of `locate_cited_folder`."""
        if self.git is None:
            return locate_cited_folder(str(self.path))
        from interlock.index.git.clone import build_source_dir_path

        return build_source_dir_path(self.git, Path()) / self.inside

    def still_shows(self, path: str) -> bool:
        """Return whether a cited page of a remote source still has its folder. Other sources return True.

        If a wiki restricts a page later, the page moves to another folder, so this tells whether the page
        still has the same readers.
        """
        return not self.remote or (self.path / path).parent.is_dir()

    def source(self) -> Source:
        """Convert this source to the form that the index reads."""
        from interlock.index.library import Source

        name = f"git {self.label} {self.git.ref}" if self.git else ""
        # named by its position in the cache, because each replica has the cache at a different path.
        if self.remote:
            name = f"pages {self.path.parent.name}/{self.path.name}"
        return Source(
            self.path,
            self.kind,
            self.include,
            self.exclude,
            name=name,
            commit=self.commit,
            shared=self.shared,
            is_public=self.is_public,
        )


def locate_cited_folder(folder: str) -> Path:
    """Return a folder's absolute path. For a copy in the cache, leave out the cache folder and the commit."""
    if match := _CHECKOUT_PATTERN.search(folder) or _PAGE_FOLDER_PATTERN.search(folder):
        return Path(*match.groups())
    return Path(folder).resolve()


def validate_source_reader_isolation(sources: Sequence[KnowledgeSource]) -> None:
    """Raise BadInput if two sources with different readers contain the same pages.

    The wider source would show all of them.
    """
    for outer in sources:
        for inner in sources:
            if outer is inner or set(outer.readers) == set(inner.readers):
                continue
            inner_path, outer_path = _resolve_source_location(inner), _resolve_source_location(outer)
            if inner_path.is_relative_to(outer_path) and _contains_subfolder(
                outer, inner_path.relative_to(outer_path)
            ):
                raise BadInput(
                    f"{inner.label} and {outer.label} hold the same pages and have different readers",
                    hint=f"add {f'{inner_path.relative_to(outer_path)}/'!r} to what {outer.label} excludes",
                )


def _resolve_source_location(source: KnowledgeSource) -> Path:
    """Return the location of a source's files, with links resolved.

    All commits of one repository have the same location.
    """
    if source.remote:
        return Path("remote", source.remote.label)
    if source.git is None:
        return source.path.resolve()
    address = GitAddress.from_text(source.git.url)
    return Path("git", address.scheme, *address.segments, source.inside)


def _contains_subfolder(outer: KnowledgeSource, inner: Path) -> bool:
    return inner == Path() or not is_folder_fully_excluded(inner.as_posix(), outer.exclude)
