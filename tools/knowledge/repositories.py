"""Names the sources, so that `REPOSITORY/path` means one file, and builds the locators of their lines."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from posixpath import join
from typing import TYPE_CHECKING

from interlock.core.errors import NotServed
from interlock.core.evidence.model import FileLocator
from interlock.core.formats.git_address import GitAddress
from interlock.tools.knowledge.folders import KnowledgeSource

if TYPE_CHECKING:
    from interlock.index.git.checkout import Checkout
    from interlock.index.git.forge_links import LocalClone


@dataclass(frozen=True)
class NamedSource:
    """A source with the name that starts its paths. An instance serves one call."""

    name: str
    source: KnowledgeSource
    _clones: dict[str, LocalClone | None] = field(default_factory=dict, compare=False, repr=False)

    def qualify_path(self, path: str) -> str:
        return f"{self.name}/{path}".rstrip("/")

    def has_path(self, path: str) -> bool:
        """Return whether a file or folder exists, and neither the source nor Git leaves it out."""
        from interlock.index.ignored_paths import IgnoredPaths

        try:
            is_shared = self.source.holds(path) and (self.source.path / path).exists()
            return is_shared and not (path and IgnoredPaths(self.source.path).has_path(path))
        except OSError:
            return False
        except NotServed:  # a walk of the source reports that, and reads nothing
            return True

    def build_locator(self, path: str, start_line: int, end_line: int, commit: str = "") -> FileLocator:
        """Return the locator of lines of today's file, or of the file at `commit`."""
        return FileLocator(
            path=path,
            start_line=start_line,
            end_line=end_line,
            root=str(self.source.path),
            repository=self.name,
            commit=commit or self.source.commit,
            url=self.build_url(path, start_line, end_line, commit),
        )

    def build_url(self, path: str, start_line: int, end_line: int, commit: str = "") -> str:
        """Return the forge's address of the lines. A file with uncommitted changes has none."""
        from interlock.index.git.forge_links import build_forge_url, find_local_clone

        source = self.source
        if source.remote:
            return ""
        if source.git:
            return build_forge_url(
                source.git.url, commit or source.commit, join(source.inside, path), start_line, end_line
            )
        top_folder = path.partition("/")[0]  # it can be a clone of its own
        if top_folder not in self._clones:
            self._clones[top_folder] = find_local_clone(source.path.resolve() / top_folder)
        clone = self._clones[top_folder]
        if clone is None:
            return ""
        clone_path = (source.path.resolve() / path).relative_to(clone.root).as_posix()
        if not commit and not clone.is_file_committed(clone_path):
            return ""
        return build_forge_url(clone.remote_url, commit or clone.commit, clone_path, start_line, end_line)

    def read_checkout(self, repository_name: str) -> Checkout:
        """Describe the source itself, or one clone in it."""
        from interlock.index.git.checkout import Checkout

        if self.source.git:
            return Checkout.from_url(self.source.git.url, self.source.git.ref)
        clone = repository_name.removeprefix(self.name).lstrip("/")
        return Checkout.from_folder(self.source.path.resolve() / clone)

    def list_nested_clones(self) -> list[str]:
        """Return the folders directly in the source that are Git clones, unless it is one itself."""
        if (self.source.path / ".git").exists():
            return []
        folders = (dot_git.parent for dot_git in self.source.path.glob("*/.git"))
        return sorted(
            folder.name for folder in folders if not folder.is_symlink() and self.source.holds(folder.name)
        )


def name_sources(sources: Sequence[KnowledgeSource]) -> list[NamedSource]:
    """Name each source by its repository or folder. Equal names get the folders or owners above them."""
    locations = [_split_source_location(source) for source in sources]
    named_sources: list[NamedSource] = []
    for source, parts in zip(sources, locations, strict=True):
        length = 1 + len(Path(source.inside).parts)
        while any(other != parts and other[-length:] == parts[-length:] for other in locations):
            length += 1
        name = "/".join(parts[-length:])
        if source.git and any(
            other.git and other.label == source.label and other.git.ref != source.git.ref for other in sources
        ):
            name += f"~{source.git.ref or 'HEAD'}"
        named_sources.append(NamedSource(name, source))
    return named_sources


def resolve_source_path(sources: Sequence[NamedSource], path: str) -> list[tuple[NamedSource, str]]:
    """Return the sources that a path can mean, each with the path inside it.

    A path that starts with no source's name can mean all of them.
    """
    path = path.removeprefix("./").rstrip("/")
    if path == ".":
        path = ""
    matches = [
        (named, path[len(named.name) + 1 :]) for named in sources if f"{path}/".startswith(f"{named.name}/")
    ]
    if any(_has_path(named, inner_path) for named, inner_path in matches):
        return matches
    if matches and not any(_has_path(named, path) for named in sources):
        return matches
    return [(named, path) for named in sources]


def qualify_bare_path(sources: Sequence[NamedSource], path: str) -> str:
    """Add the name of the only source to a path that exists in it.

    Ranked search omits that name, and a source can have a folder that is named like itself.
    """
    if (
        len(sources) == 1
        and path.startswith(sources[0].name)
        and _has_path(sources[0], path.partition("@")[0])
    ):
        return sources[0].qualify_path(path)
    return path


def add_source_locators(
    locators: Iterable[FileLocator], sources: Iterable[NamedSource]
) -> tuple[FileLocator, ...]:
    """Add a locator for each searched source that has none.

    Locators decide who may see a result, and a count or an absence also tells something about a source.
    """
    unique_locators = tuple(dict.fromkeys(locators))
    cited_roots = {locator.root for locator in unique_locators}
    return unique_locators + tuple(
        FileLocator(path=".", start_line=1, end_line=1, root=str(named.source.path), repository=named.name)
        for named in dict.fromkeys(sources)
        if str(named.source.path) not in cited_roots
    )


def _has_path(named: NamedSource, path: str) -> bool:
    return ".." not in path and named.has_path(path.lstrip("/"))


def _split_source_location(source: KnowledgeSource) -> tuple[str, ...]:
    if source.remote:
        return tuple(re.findall(r"[\w.-]+", source.remote.label))
    if source.git:
        address = GitAddress.from_text(source.git.url)
        return (*re.findall("[^/:]+", f"{address.host_and_port}/{address.path}"), *Path(source.inside).parts)
    return source.path.resolve().parts[1:]
