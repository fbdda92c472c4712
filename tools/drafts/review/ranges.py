"""Finds the two commits of a review.

A source shares only the history of its configured commit. Other commits are read only as a pull request, from a
forge that the asker may read.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput, NotFound, NotServed, Unreachable
from interlock.core.evidence.model import QueryLocator
from interlock.index.git import Repository
from interlock.index.git.clone import fetch_extra_refs
from interlock.index.git.revisions import find_merge_base, resolve_revision
from interlock.tools.drafts.editing.repository import DraftRepository
from interlock.tools.drafts.editing.revert import find_merge_commit
from interlock.tools.tool import Context

if TYPE_CHECKING:
    from interlock.tools.platforms.shapes import PullRequest


@dataclass(frozen=True)
class CommitRange:
    """The commits to compare. `head` is '' for the work tree."""

    title: str
    base: str
    head: str
    locators: tuple[QueryLocator, ...] = ()


def split_range(revisions: str) -> tuple[str, str]:
    """Return the names of the start and the end. The end is '' for the work tree."""
    base_name, separator, head_name = revisions.replace("...", "..").partition("..")
    if revisions and not separator:
        return f"{revisions}^", revisions
    return base_name or "HEAD", head_name


def resolve_range(git: Repository, revisions: str) -> CommitRange:
    """Resolve a range. It starts where its ends parted, as a pull request does."""
    if not revisions:
        return CommitRange("the work tree", git.commit, "")
    base_name, head_name = split_range(revisions)
    try:
        head = head_name and resolve_revision(git, head_name)
    except NotFound as error:
        raise NotFound(error.message, hint="check that branch out, or name its pull request") from None
    base = find_merge_base(git, base_name, head or git.commit)
    return CommitRange(revisions if head else f"the work tree since {base_name}", base, head)


def resolve_pull_request(
    repository: DraftRepository, git: Repository, number: int, context: Context
) -> CommitRange:
    from interlock.tools.platforms.forge import Forge
    from interlock.tools.platforms.sources import Platforms, build_platform_locators

    platforms = context.get_backend(Platforms) or Platforms(())
    address = repository.find_address()
    forges = (platform for platform in platforms.readable if isinstance(platform, Forge))
    forge = next((forge for forge in forges if forge.find_repository_by_clone_url(address)), None)
    if forge is None:
        return _resolve_merge_message(git, number)
    pull = platforms.query_platform(
        forge, lambda _: forge.fetch_pull_request(forge.find_repository_by_clone_url(address), number)
    )
    title = f"{pull.state} pull request {number} ({' '.join(pull.title.split())})"
    locators = build_platform_locators([forge], f"pull request {number}")
    try:
        return CommitRange(title, _fetch_merge_base(repository, git, pull), pull.head_commit, locators)
    except (NotFound, NotServed, Unreachable):
        if pull.state != "merged":
            raise
    merge = resolve_range(git, pull.commit or find_merge_commit(git, str(number)))
    return CommitRange(f"the last commit of {title}", merge.base, merge.head, locators)


def _fetch_merge_base(repository: DraftRepository, git: Repository, pull: PullRequest) -> str:
    if not all(re.fullmatch("[0-9a-f]{40,64}", commit) for commit in (pull.base_commit, pull.head_commit)):
        raise NotServed("the forge does not name the commits of the pull request")
    try:
        return find_merge_base(git, pull.base_commit, pull.head_commit)
    except NotFound:
        remote = repository.named.source.git
        if remote is None:
            raise NotFound(
                f"the clone {repository.name} lacks the commits of the pull request",
                hint=f"fetch {pull.head_ref} and its base branch there, or connect the repository by its Git URL",
            ) from None
    fetch_extra_refs(remote, git, [pull.head_ref, f"refs/heads/{pull.base_branch}"])
    return find_merge_base(git, pull.base_commit, pull.head_commit)


def _resolve_merge_message(git: Repository, number: int) -> CommitRange:
    try:
        merge = resolve_range(git, find_merge_commit(git, str(number)))
    except NotFound as error:
        raise BadInput(
            f"{error.message}, and no forge that you may read lists this repository",
            hint="add it under platforms.sources, or give a range of commits",
        ) from None
    return CommitRange(f"merged pull request {number}", merge.base, merge.head)
