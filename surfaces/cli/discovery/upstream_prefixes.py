"""Proposes the prefixes of `upstream` from the main branch of clones. An open change cannot add to them."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

import click

from interlock.core.errors import InterlockError
from interlock.index.git import repository_of
from interlock.index.git.clone import read_commit_files
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.repository import Repository
from interlock.tools.upstream.settings import UpstreamSettings
from interlock.tools.upstream.usage import can_name_packages, list_missing_prefixes

_MAIN_REVISIONS = ("origin/HEAD", "origin/main", "origin/master", "main", "master")
_MAX_FILE_BYTES = 500_000
_OWN_DEMO_FILE = "replay/demo/history.yaml"
"""Marks Interlock's own checkout, in which a team runs `init --team`. Its examples name hosts that are not the team's."""


def propose_upstream_prefixes(folders: Iterable[Path], *, is_interactive: bool) -> tuple[str, ...]:
    """Print the prefixes that the clones around these folders use, and return them unless the user declines."""
    prefixes: set[str] = set()
    for folder in folders:
        try:
            prefixes.update(_list_main_branch_prefixes(folder))
        except InterlockError as error:
            click.echo(f"upstream packages: not searched: {error.message}")
    if not prefixes:
        return ()
    click.echo(f"upstream packages: {', '.join(sorted(prefixes))}")
    if is_interactive and not click.confirm(
        "Let previews fetch charts and modules from these?", default=True
    ):
        return ()
    return tuple(sorted(prefixes))


def _list_main_branch_prefixes(folder: Path) -> list[str]:
    repository = repository_of(folder)
    if repository is None:
        return []
    files, _ = read_commit_files(
        repository,
        _find_main_commit(repository),
        is_wanted=lambda path, size: size <= _MAX_FILE_BYTES and can_name_packages(path),
    )
    if _OWN_DEMO_FILE in files:
        return []
    clone = find_local_clone(folder)
    return list_missing_prefixes(
        files, UpstreamSettings.model_validate({}), [clone.remote_url] if clone else []
    )


def _find_main_commit(repository: Repository) -> str:
    for revision in _MAIN_REVISIONS:
        with suppress(InterlockError):
            return repository.read("rev-parse", "--verify", f"{revision}^{{commit}}").decode().strip()
    return repository.commit
