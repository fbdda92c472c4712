"""Recognises the addresses of the connected repositories, whose readers and exclusions a change must not avoid."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import cached_property

from interlock.core.errors import InterlockError
from interlock.core.formats.git_address import GitAddress
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.repository import repository_of
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.repositories import NamedSource


class ConnectedRepositories:
    """The change's own `repository` counts too, unless its source shares every file."""

    def __init__(self, library: KnowledgeBase, repository: DraftRepository) -> None:
        self._library = library
        self._repository = repository

    def has_address(self, url: str) -> bool:
        """Ignore the host, because a forge serves raw files and archives under other names."""
        path = f"/{GitAddress.from_text(url).repository}/".casefold()
        return any(f"/{name}/" in path for name in self.names)

    def has_commit(self, commit: str) -> bool:
        """Recognise a local clone by its history, because it can have another address or none."""
        for source in self._library.configured_sources:
            if source.git or source.remote:
                continue
            for folder in ("", *NamedSource("", source).list_nested_clones()):
                with suppress(InterlockError):  # the clone lacks the commit
                    if clone := repository_of(source.path / folder):
                        clone.read("rev-parse", "--verify", f"{commit}^{{commit}}")
                        return True
        return False

    @cached_property
    def names(self) -> set[str]:
        own_source = self._repository.named.source
        sources = self._library.configured_sources
        names = [_name_repository(url) for source in sources for url in _iter_clone_urls(source)]
        own_name = _name_repository(self._repository.find_address())
        if own_name in names and not (own_source.include or own_source.exclude or self._repository.prefix):
            names.remove(own_name)
        return set(names)


def _iter_clone_urls(source: KnowledgeSource) -> Iterator[str]:
    if source.git:
        yield source.git.url
    elif not source.remote:
        for folder in ("", *NamedSource("", source).list_nested_clones()):
            if clone := find_local_clone(source.path.resolve() / folder):
                yield clone.remote_url


def _name_repository(url: str) -> str:
    names = GitAddress.from_text(url).repository.casefold().split("/")
    return "/".join(names[-2:])
