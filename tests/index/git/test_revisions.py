"""Blobs and commits are read with few runs of Git, and within the caller's limits."""

import pytest

from interlock.core.errors import NotFound
from interlock.index.git import repository_of
from interlock.index.git.revisions import read_blobs, resolve_revision

pytestmark = pytest.mark.sandbox


def test_a_blob_that_was_read_before_still_obeys_the_limit(repo):
    commit = repo.commit("Add files", short="abc", long="abcdef", empty="")
    repository = repository_of(repo.path)
    short, long, empty, absent = (f"{commit}:{path}" for path in ("short", "long", "empty", "absent"))
    assert read_blobs(repository, [short, long], 5) == {short: b"abc"}
    contents = read_blobs(repository, [long, absent, short, empty], 6)
    assert contents == {long: b"abcdef", short: b"abc", empty: b""}
    assert read_blobs(repository, [short, long], 5) == {short: b"abc"}


def test_only_a_commit_in_the_history_is_resolved(repo):
    first_commit = repo.commit("First", size="1")
    second_commit = repo.commit("Second", size="2")
    repository = repository_of(repo.path)
    later_commit = repo.commit("Later", size="3")
    assert resolve_revision(repository, "HEAD") == second_commit
    assert resolve_revision(repository, "HEAD^") == first_commit
    with pytest.raises(NotFound):
        resolve_revision(repository, later_commit)
