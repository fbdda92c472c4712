"""Reads the commits that a sync deployed, and the changes in each.

A sync is one deployment by a tool such as Argo CD or Flux. A forge is a Git hosting service. Commits are
immutable, so each one is read once and cached.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain

from interlock.core.cancellation import map_in_threads
from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import is_in_folder
from interlock.core.formats.image_names import split_image_name
from interlock.core.http.service_reader import ServiceRefused
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.changes.manifests import ObjectEdit, diff_manifest_objects, reverse_apply_patch
from interlock.tools.analysis.changes.model import FieldChange
from interlock.tools.analysis.changes.time_budget import MINUTE_SECONDS, read_with_cache
from interlock.tools.sources.platforms.forge import Forge, Patch
from interlock.tools.sources.platforms.gitops import GitRange
from interlock.tools.sources.platforms.shapes import Commit

MAX_COMMITS = 30
"""Maximum number of commits that are read for one sync."""
MAX_PARALLEL_READS = 8
_MAX_FILES, _MAX_LINES, _MAX_LINE_LENGTH, _MAX_FILE_LENGTH = 12, 400, 300, 500_000
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_COMMIT_IN_TAG_PATTERN = compile_linear(r"^(?:[\w.-]*[-_.]g?)?([0-9a-f]{7,40})$")


@dataclass(frozen=True)
class FileEdit:
    """The changes of a commit to one file.

    `objects` are the changed Kubernetes objects, if the file is a manifest. `added_lines` and `removed_lines`
    each hold up to 400 lines of the patch, cut to their last 300 characters.
    """

    path: str
    objects: tuple[ObjectEdit, ...]
    added_lines: tuple[str, ...]
    removed_lines: tuple[str, ...]

    def contains_field_change(self, field: FieldChange) -> bool:
        """Return whether an added line ends in the field's new value or, for a removed field, a removed line
        ends in its old value.

        For an image, matching the tag is enough.
        """
        value, lines = (
            (field.new, self.added_lines) if field.new is not None else (field.old, self.removed_lines)
        )
        endings = tuple(separator + value.rpartition(":")[2] for separator in " \"':=") if value else ()
        return any(line.endswith(endings) for line in lines)


@dataclass(frozen=True)
class CommitEdits:
    """A commit with its changed files."""

    commit: Commit
    files: tuple[FileEdit, ...]
    limits: tuple[str, ...] = ()


def list_synced_commits(forge: Forge, source: GitRange, path: str) -> list[Commit]:
    """List the commits of a sync that touch `path`, newest first and at most `MAX_COMMITS`.

    An empty path matches all commits.
    """
    repository = forge.find_repository_by_clone_url(source.repository_url)

    def list_commits_up_to(revision: str) -> list[Commit]:
        if not revision:
            return []
        key = ("commits", repository, revision, path, source.period)
        return read_with_cache(
            forge, key, lambda: forge.fetch_commits(repository, revision, path, MAX_COMMITS, source.period)
        )

    previous_commits, commits = map_in_threads(
        list_commits_up_to, (source.previous_revision, source.revision), 2
    )
    previous_hashes = {commit.sha for commit in previous_commits}
    # commits older than the end of that list were already deployed too.
    if len(previous_commits) == MAX_COMMITS:
        cutoff_indexes = (
            index for index, commit in enumerate(commits) if commit.sha == previous_commits[-1].sha
        )
        commits = commits[: next(cutoff_indexes, len(commits))]
    return [
        commit.model_copy(update={"source": forge.name})
        for commit in commits
        if commit.sha not in previous_hashes and (source.period is None or source.period.includes(commit.at))
    ]


def read_commit_edits(forge: Forge, commits: Sequence[Commit], folder: str) -> list[CommitEdits]:
    """Return each commit with its changed files.

    Up to `_MAX_FILES` manifests under `folder` per commit are compared object by object.
    """

    def fetch_edits(commit: Commit) -> CommitEdits:
        commit_patches = forge.fetch_commit_patches(commit)
        patches = commit_patches.items
        manifests = [
            patch
            for patch in patches
            if patch.path.endswith(_MANIFEST_SUFFIXES) and is_in_folder(patch.path, folder)
        ]
        compared_patches = manifests[:_MAX_FILES]
        files = (
            _build_file_edit(
                patch, _read_object_edits(forge, commit, patch) if patch in compared_patches else ()
            )
            for patch in patches
        )
        return CommitEdits(commit, tuple(files), commit_patches.limits)

    def fetch_edits_cached(commit: Commit) -> CommitEdits:
        return read_with_cache(
            forge, ("edits", commit.repository, commit.sha, folder), lambda: fetch_edits(commit)
        )

    return map_in_threads(fetch_edits_cached, commits, MAX_PARALLEL_READS)


def attach_pull_request(forge: Forge, commit: Commit) -> Commit:
    """Return the commit with the pull request that merged it, if there is one."""
    return read_with_cache(
        forge,
        ("pull", commit.repository, commit.sha),
        lambda: forge.attach_pull_request(commit),
        10 * MINUTE_SECONDS,
    )


def parse_commit_from_image_tag(image: str) -> str:
    """Return the commit hash at the end of an image tag, as in `sha-1a2b3c4`, or '' if there is none.

    A suffix of only digits is treated as a date or a build number.
    """
    match = _COMMIT_IN_TAG_PATTERN.search(split_image_name(image).tag)
    return match[1] if match and not match[1].isdecimal() else ""


def find_commit(forge: Forge, hash_prefix: str) -> Commit | None:
    """Return the commit in the configured repositories whose hash starts with `hash_prefix`, or None."""

    def search_repository(repository: str) -> list[Commit]:
        try:
            return forge.fetch_commits(repository, hash_prefix, "", 1)
        except ServiceRefused as error:
            if error.status not in (404, 409, 422):
                raise
            return []

    commits_per_repository = read_with_cache(
        forge,
        ("find", hash_prefix),
        lambda: map_in_threads(search_repository, forge.settings.repositories, MAX_PARALLEL_READS),
        10 * MINUTE_SECONDS,
    )
    commits = chain.from_iterable(commits_per_repository)
    commit = next((candidate for candidate in commits if candidate.sha.startswith(hash_prefix)), None)
    return attach_pull_request(forge, commit.model_copy(update={"source": forge.name})) if commit else None


def _read_object_edits(forge: Forge, commit: Commit, patch: Patch) -> tuple[ObjectEdit, ...]:
    try:
        text_after = (
            "" if patch.deleted else forge.fetch_file_at_revision(commit.repository, patch.path, commit.sha)
        )
    except ServiceRefused, BadInput:  # too large, or not a file; the lines of the patch are still used
        return ()
    original_text = (
        reverse_apply_patch(text_after, patch.text) if len(text_after) <= _MAX_FILE_LENGTH else None
    )
    return () if original_text is None else tuple(diff_manifest_objects(original_text, text_after))


def _build_file_edit(patch: Patch, objects: tuple[ObjectEdit, ...]) -> FileEdit:
    lines = [line.rstrip("\"' ,\r") for line in patch.text.split("\n")]
    added_lines, removed_lines = (
        tuple(line[-_MAX_LINE_LENGTH:] for line in lines if line.startswith(diff_sign))[:_MAX_LINES]
        for diff_sign in "+-"
    )
    return FileEdit(patch.path, objects, added_lines, removed_lines)
