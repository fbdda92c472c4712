"""Finds the merge that brought a commit to the configured branch. Only it has the pull request and the time of arrival."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC, datetime

from interlock.index.git.repository import Repository

_MAX_COMMITS = 30_000
_MAX_LINE_BYTES = 400


@dataclass(frozen=True)
class Merge:
    """A merge commit on the configured branch. `shas` are the commits that it brought, newest first."""

    when: datetime
    subject: str
    shas: tuple[str, ...]


def find_merges(repository: Repository, shas: Collection[str]) -> dict[str, Merge]:
    """Return the merge of each commit that has one among the newest `_MAX_COMMITS` commits."""
    listing = repository.read(
        "rev-list",
        "--parents",
        f"--max-count={_MAX_COMMITS}",
        repository.commit,
        limit=_MAX_COMMITS * _MAX_LINE_BYTES,
    )
    parents_by_sha = {sha: parents for sha, *parents in map(str.split, listing.decode().splitlines())}
    mainline = []
    sha = repository.commit
    while parents := parents_by_sha.pop(sha, None):
        mainline.append((sha, parents[1:]))
        sha = parents[0]
    merges = {}
    for merge_sha, pending_shas in reversed(mainline):
        merged_shas = []
        while pending_shas:
            sha = pending_shas.pop()
            if sha in parents_by_sha:
                merged_shas.append(sha)
                pending_shas.extend(parents_by_sha.pop(sha))
        if wanted_shas := [sha for sha in merged_shas if sha in shas]:
            merges.update(dict.fromkeys(wanted_shas, _read_merge(repository, merge_sha, tuple(merged_shas))))
    return merges


def _read_merge(repository: Repository, sha: str, merged_shas: tuple[str, ...]) -> Merge:
    line = repository.read("log", "-1", "--encoding=UTF-8", "--format=%ct %s", sha).decode(errors="replace")
    timestamp, _, subject = line.strip().partition(" ")
    return Merge(datetime.fromtimestamp(int(timestamp), UTC), subject, merged_shas)
