"""Drafts the revert of a commit, a range or a merged pull request. Later changes to other lines stay.

A revert restores file modes.
"""

from __future__ import annotations

import re
from posixpath import join

from interlock.core.drafts.model import EXECUTABLE_MODE, MAX_REVERT_FILES, PLAIN_MODE, RevertedRange
from interlock.core.errors import BadInput, NotFound, NotServed
from interlock.index.git import Repository
from interlock.index.git.fetch_time import add_fetch_time
from interlock.index.git.redacted_versions import RedactedVersions
from interlock.index.git.revisions import (
    FileChange,
    compare_commits,
    list_commit_ids,
    read_blobs,
    read_revisions,
    resolve_revision,
)
from interlock.tools.iac.drafts.editing.builder import DraftBuilder
from interlock.tools.iac.drafts.editing.files import redact_file
from interlock.tools.iac.drafts.editing.lines import list_line_changes, split_lines, transfer_change
from interlock.tools.iac.drafts.editing.repository import MAX_FILE_BYTES, DraftRepository
from interlock.tools.iac.drafts.editing.view import FileView, decode_utf8

_MAX_CANDIDATES = 200
_NUMBER_PATTERN = re.compile(r"(?i)(?:(?:PR|MR|pull request) ?)?[#!]?([0-9]{1,6})")
_MERGE_MESSAGE = (
    r"\A(?:Merge pull request #{0}\b|Merged PR {0}:|Merge pull request '.*' \(#{0}\) from |.*\((?:pull request )?#{0}\)$)"
    r"|^See merge request \S*!{0}$"
)


def add_revert(builder: DraftBuilder, name: str) -> RevertedRange | None:
    """Add the revert, and return its range if it is exact: none of its files was changed again later."""
    repository = builder.repository
    git = repository.git
    if git is None:
        raise NotServed(f"{repository.name} is not a Git repository, so nothing can be reverted")
    blobs_by_path: dict[str, tuple[str, str]] = {}
    base, head = _resolve_range(git, name.strip())
    changes = compare_commits(git, base, head, ())
    for change in changes:
        if change.old_path and change.path and change.old_path != change.path:
            blobs_by_path[change.old_path] = (change.old_blob, "")
            blobs_by_path[change.path] = ("", change.blob)
        else:
            blobs_by_path[change.path] = (change.old_blob, change.blob)
    prefix = join(repository.prefix, "")
    if not all(
        path.startswith(prefix) and repository.is_shared(path.removeprefix(prefix)) for path in blobs_by_path
    ):
        raise BadInput(f"{name} changes files outside {repository.name}", hint="write the edits instead")
    if not 0 < len(blobs_by_path) <= MAX_REVERT_FILES:
        raise BadInput(f"{name} changes {len(blobs_by_path)} files; a revert has 1 to {MAX_REVERT_FILES}")
    contents = read_blobs(git, [blob for blobs in blobs_by_path.values() for blob in blobs], MAX_FILE_BYTES)
    versions = RedactedVersions(git, repository.redact_source, lambda path: not repository.is_hidden(path))
    for path, (old_blob, new_blob) in blobs_by_path.items():
        versions.add_marks(path, base)
        if any(blob and blob not in contents for blob in (old_blob, new_blob)):
            raise BadInput(f"{path} is too large, or its earlier version is not in the clone")
        _revert_file(builder, path.removeprefix(prefix), contents.get(old_blob), contents.get(new_blob))
    for change in changes:
        _revert_mode(builder, change.old_path.removeprefix(prefix), change)
    is_exact = all(
        builder.open_file(path.removeprefix(prefix)).content == contents[new_blob]
        for path, (_, new_blob) in blobs_by_path.items()
        if new_blob
    )
    return RevertedRange(base=base, head=head) if is_exact else None


def read_reverted_message(repository: DraftRepository, name: str) -> str:
    """Return the redacted message of the last commit to revert, or '' if it changes a file that is not shared."""
    if repository.git is None or not name:
        return ""
    _, head = _resolve_range(repository.git, name.strip())
    (revision,) = read_revisions(repository.git, [head], ())
    paths = [path for change in revision.changes for path in (change.old_path, change.path) if path]
    if not paths or any(map(repository.is_hidden, paths)):
        return ""
    return repository.redact_source(revision.message)


def _revert_mode(builder: DraftBuilder, path: str, change: FileChange) -> None:
    if not change.old_blob:
        return
    if change.old_mode not in (PLAIN_MODE, EXECUTABLE_MODE):
        raise BadInput(f"{path} was a link or a submodule", hint="a person can run `git revert`")
    was_executable = change.old_mode == EXECUTABLE_MODE
    if not change.blob or change.path != change.old_path:
        if was_executable:
            builder.set_mode(path, EXECUTABLE_MODE)
    elif change.old_mode != change.mode and builder.repository.is_executable(path) != was_executable:
        builder.set_mode(path, EXECUTABLE_MODE if was_executable else PLAIN_MODE)


def _resolve_range(git: Repository, name: str) -> tuple[str, str]:
    if ".." in name:
        base, _, head = name.partition("..")
        return resolve_revision(git, base), resolve_revision(git, head)
    number = _NUMBER_PATTERN.fullmatch(name)
    commit = find_merge_commit(git, number[1]) if number else resolve_revision(git, name)
    return resolve_revision(git, f"{commit}^"), commit


def find_merge_commit(git: Repository, number: str) -> str:
    options = ["-E", f"--grep=(#|!|PR ){number}([^0-9]|$)", f"--max-count={_MAX_CANDIDATES}", git.commit]
    for revision in reversed(read_revisions(git, list_commit_ids(git, options, ()), ())):
        if re.search(_MERGE_MESSAGE.format(number), revision.message, re.MULTILINE):
            return revision.sha
    raise NotFound(
        add_fetch_time(f"no commit says that it merged pull request {number}", git),
        hint="if it was merged after the last fetch, try again in a minute; if it was rebased, find its commits and revert FIRST^..LAST",
    )


def _revert_file(
    builder: DraftBuilder, path: str, old_content: bytes | None, new_content: bytes | None
) -> None:
    if old_content is None:
        if builder.open_file(path).content != new_content:
            raise BadInput(f"{path} was changed again later", hint="write the edits instead")
        builder.delete_file(path)
        return
    old_view = FileView(path, old_content, redact_file(path, old_content, builder.repository.redact_source))
    old_text = old_content.decode()
    new_text = decode_utf8(path, new_content or b"")
    hidden_indexes = {number - 1 for number, _, _ in old_view.iter_hidden_ranges()}
    for change in list_line_changes(split_lines(new_text), split_lines(old_text)):
        if hidden_indexes.intersection(range(change.new_start, change.new_end)):
            raise BadInput(
                f"the revert would restore a secret in {path}", hint="a person can run `git revert`"
            )
    if new_content is None:
        builder.add_file(path, old_text)
    else:
        builder.change_file(
            path, transfer_change(path, new_text, old_text, builder.open_file(path).content.decode())
        )
