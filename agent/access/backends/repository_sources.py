"""Finds the knowledge sources that decide what a pull request's card shows, and to whom."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.approvals.pull_requests.repositories import matches_repository_name
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.policy.source_access import SourceAccess, SourceFiles, SourcesByRepository
from interlock.index.git.forge_links import find_local_clone
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase


def find_repository_sources(
    library: KnowledgeBase, settings: ApprovalsSettings, clone_url: str
) -> tuple[SourceAccess, ...]:
    """Return every source that holds a part of the repository, because a preview may render any part.

    If none is known to, return all sources: one that could not be opened may be the repository.
    """
    # The requester chooses how the address is spelt, so compare the names under which forges list it.
    repository_names = [
        name
        for forge in settings.forges.values()
        for name in forge.repositories
        if matches_repository_name(clone_url, name)
    ]
    sources = {
        source
        for source, address in _iter_source_addresses(library)
        if any(matches_repository_name(address, name) for name in repository_names)
    }
    if not sources:
        all_sources = (*library.configured_sources, *library.folders)
        sources = {SourceAccess(source.label, source.readers) for source in all_sources}
    return tuple(sorted(sources))


def map_restricted_repositories(
    library: KnowledgeBase, settings: ApprovalsSettings, *, has_namespace_groups: bool = False
) -> SourcesByRepository:
    """Return the sources that not every asker may read, by the name under which a forge lists their repository."""
    has_readers = any(source.readers and not source.remote for source in library.configured_sources)
    if not (has_readers or has_namespace_groups):
        return {}
    names = {name for forge in settings.forges.values() for name in forge.repositories}
    sources_by_name: dict[str, list[SourceAccess]] = {}
    for source, address in _iter_source_addresses(library):
        for name in names:
            if (source.readers or has_namespace_groups) and matches_repository_name(address, name):
                sources_by_name.setdefault(name, []).append(source)
    return sources_by_name


def _iter_source_addresses(library: KnowledgeBase) -> Iterator[tuple[SourceAccess, str]]:
    for source in library.configured_sources:
        if source.git:
            yield _build_access(source, folder=source.inside), source.git.url
    for named_source in library.list_named_sources():
        source = named_source.source
        if source.remote or source.git:
            continue
        for clone_name in ("", *named_source.list_nested_clones()):
            path = source.path.resolve() / clone_name
            if clone := find_local_clone(path):
                folder = path.relative_to(clone.root).as_posix()
                yield _build_access(source, folder=folder, clone=clone_name), clone.remote_url
            else:
                yield _build_access(source, clone=clone_name), named_source.qualify_path(clone_name)


def _build_access(source: KnowledgeSource, *, folder: str = "", clone: str = "") -> SourceAccess:
    files = SourceFiles(folder=folder, clone=clone, include=source.include, exclude=source.exclude)
    return SourceAccess(source.label, source.readers, (files,))
