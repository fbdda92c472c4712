"""Verifies that a draft is an exact revert, which may have more files than other drafts.

Threat: a requester calls any large change a revert. Mechanism: both commits are read from the forge, and must be
in the history of the base branch. Guarantee: the draft changes exactly the files that those commits changed, from
the bytes that they left to the bytes that they found.
"""

from __future__ import annotations

from interlock.approvals.pull_requests.repositories import MAX_RECENT_COMMITS, Repository, is_recent_ancestor
from interlock.core.drafts.model import MAX_DRAFT_FILES, Draft, compute_file_digest, restore_line_ends
from interlock.core.errors import BadInput

_LIMIT_HINT = f"any other draft has at most {MAX_DRAFT_FILES} files; split the change"


def verify_claimed_revert(draft: Draft, repository: Repository, commit: str) -> None:
    """Raise BadInput if the draft claims to revert commits before `commit`, and does anything else."""
    if draft.reverts is None:
        return
    base = draft.reverts.base
    head = draft.reverts.head
    label = f"{base[:10]}..{head[:10]}"
    if not is_recent_ancestor(repository, head, commit) or not is_recent_ancestor(repository, base, head):
        raise BadInput(
            f"{label} is not among the last {MAX_RECENT_COMMITS} commits of the branch", hint=_LIMIT_HINT
        )
    base_files = repository.fetch_snapshot(base).files
    head_files = repository.fetch_snapshot(head).files
    changed_paths = {
        path for path in {*base_files, *head_files} if base_files.get(path) != head_files.get(path)
    }
    is_exact = changed_paths == {file.path for file in draft.files} and all(
        _has_digest(head_files.get(file.path), file.before_sha256)
        and _has_digest(base_files.get(file.path), file.after_sha256)
        for file in draft.files
    )
    if not is_exact:
        raise BadInput(f"the draft is not the exact revert of {label}", hint=_LIMIT_HINT)


def _has_digest(content: bytes | None, digest: str) -> bool:
    return compute_file_digest(restore_line_ends(content, digest)) == digest
