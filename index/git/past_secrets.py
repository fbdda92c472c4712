"""Learns what earlier versions of a repository's files declared as secret.

Threat: a copy outlives its declaration, so the commit that cleans up a README shows a password of a deleted Secret.
Mechanism: a commit is read with the values of the files that it and the commits before it changed.
The whole history can be hundreds of megabytes, so a value that was given up long before a commit is not known.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress

from cachetools import LRUCache

from interlock.core.errors import NotServed
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.hcl.module_files import VARIABLE_FILE_SUFFIXES
from interlock.index.declared_secrets import (
    DECLARING_SUFFIXES,
    DeclaredSecrets,
    collect_marked_values,
    read_declared_secrets,
)
from interlock.index.git.repository import Repository
from interlock.index.git.revisions import list_commit_ids, read_blobs, read_revisions
from interlock.index.sensitive_values import SensitiveNames
from interlock.index.source_redactor import SourceRedactor

Version = tuple[str, str]
"""A path and a blob."""
_EARLIER_COMMITS = 100
_MAX_EARLIER_FILE_BYTES = 64_000
"""Bundles of definitions make up most of a history's bytes."""
_declarations_by_version: LRUCache[Version, DeclaredSecrets] = LRUCache(maxsize=50_000)
_cache_lock = threading.Lock()


def read_declarations(repository: Repository, versions: Iterable[Version], max_bytes: int) -> DeclaredSecrets:
    """Return what the versions declare by themselves. A blob never changes, so a process reads it once."""
    declaring_versions = {(path, blob) for path, blob in versions if path.endswith(DECLARING_SUFFIXES)}
    with _cache_lock:
        known_versions = {version for version in declaring_versions if version in _declarations_by_version}
        parts = [_declarations_by_version[version] for version in known_versions]
    contents = read_versions(repository, declaring_versions - known_versions, max_bytes)
    for (path, blob), content in contents.items():
        declarations = read_declared_secrets(path, content)
        parts.append(declarations)
        with _cache_lock:
            _declarations_by_version[path, blob] = declarations
    return DeclaredSecrets.from_parts(parts)


def add_file_values(
    secrets: DeclaredSecrets, repository: Repository, versions: Iterable[Version], max_bytes: int
) -> DeclaredSecrets:
    """Return a copy of `secrets` that also has the values of the secret files among the versions."""
    secret_versions = [(path, blob) for path, blob in versions if secrets.has_file(path)]
    for (path, _), content in read_versions(repository, secret_versions, max_bytes).items():
        secrets = secrets.add_file_values({path: content})
    return secrets


def read_versions(
    repository: Repository, versions: Iterable[Version], max_bytes: int
) -> dict[Version, bytes]:
    """Leave out what is refused, too large or not in the clone."""
    readable_versions = [(path, blob) for path, blob in versions if not find_file_refusal_reason(path)]
    contents = read_blobs(repository, sorted({blob for _, blob in readable_versions}), max_bytes)
    return {(path, blob): contents[blob] for path, blob in readable_versions if blob in contents}


def add_earlier_values(
    redactor: SourceRedactor,
    repository: Repository,
    commits: Collection[str],
    is_visible: Callable[[str], bool],
) -> list[str]:
    """Teach the redactor the values that these commits and those before them changed.

    Return the commits that need no further call, because enough earlier ones were read.
    """
    with suppress(NotServed):  # a partial clone lacks earlier trees
        shas = list_commit_ids(repository, [f"--max-count={_EARLIER_COMMITS}", *commits], ())
        versions = {
            (path, blob)
            for revision in read_revisions(repository, sorted({*shas, *commits}), ())
            for change in revision.changes
            for path, blob in ((change.old_path, change.old_blob), (change.path, change.blob))
            if blob and is_visible(path)
        }
        redactor.add_past_secrets(_collect_values(redactor, repository, versions))
        return [*commits, *shas[: _EARLIER_COMMITS // 2]]
    return list(commits)


def _collect_values(
    redactor: SourceRedactor, repository: Repository, versions: Collection[Version]
) -> DeclaredSecrets:
    """Return only values, because a file that was secret once may be an ordinary one later."""
    declarations = read_declarations(repository, versions, _MAX_EARLIER_FILE_BYTES)
    secrets = DeclaredSecrets.from_parts([redactor.declared_secrets, declarations])
    secrets = add_file_values(secrets, repository, versions, _MAX_EARLIER_FILE_BYTES)
    values = set(secrets.values)
    variable_versions = [(path, blob) for path, blob in versions if path.endswith(VARIABLE_FILE_SUFFIXES)]
    for (path, _), content in read_versions(repository, variable_versions, _MAX_EARLIER_FILE_BYTES).items():
        marks = SensitiveNames(redactor.marks)
        marks.add_files({path: content})
        values.update(collect_marked_values(marks).values)
    return DeclaredSecrets(values=frozenset(values))
