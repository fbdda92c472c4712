"""Finds the two commits of a review.

A source shares only the history of its configured commit. Other commits are read only as a pull request, from a
forge that the asker may read.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput, NotFound, NotServed, Unreachable
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.git_address import GitAddress
from interlock.core.formats.pull_request_links import PullRequestLink
from interlock.index.git import Repository
from interlock.index.git.clone import fetch_extra_refs
from interlock.index.git.fetch_time import add_fetch_time
from interlock.index.git.revisions import find_merge_base, list_commit_ids, read_revisions, resolve_revision
from interlock.tools.iac.drafts.editing.repository import DraftRepository, open_draft_repository
from interlock.tools.iac.drafts.editing.revert import find_merge_commit
from interlock.tools.iac.drafts.review.change_names import ChangeName
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.tool import Context

if TYPE_CHECKING:
    from interlock.tools.sources.platforms.forge import Forge
    from interlock.tools.sources.platforms.shapes import PullRequest

_MAX_MESSAGES = 50


@dataclass(frozen=True)
class CommitRange:
    """The commits to compare. `head` is '' for the work tree."""

    title: str
    base: str
    head: str
    locators: tuple[QueryLocator, ...] = ()
    description: str = ""
    """The title and description of a pull request, not yet redacted."""
    is_fork: bool | None = None
    base_name: str = ""
    """The branch into which the change is merged, if it was named."""

    @property
    def revisions(self) -> str:
        return f"{self.base}..{self.head}"


def resolve_change(
    library: KnowledgeBase, name: ChangeName, repository_name: str, context: Context
) -> tuple[DraftRepository, CommitRange]:
    if name.link:
        repository = open_linked_repository(library, name.link, context, repository_name)
    else:
        repository = open_draft_repository(library, (), repository_name)
    git = require_git(repository)
    if not name.pull_request:
        return repository, resolve_range(git, name.revisions)
    commits = resolve_pull_request(repository, git, name.pull_request, context)
    if name.revisions not in ("", commits.revisions):
        raise NotFound(f"pull request {name.pull_request} has other commits now", hint="review it again")
    return repository, commits


def require_git(repository: DraftRepository) -> Repository:
    if repository.git is None:
        raise BadInput(f"{repository.name} is not a Git repository with a commit", hint=repository.git_hint)
    return repository.git


def open_linked_repository(
    library: KnowledgeBase, link: PullRequestLink, context: Context, name: str = ""
) -> DraftRepository:
    """Return the connected repository of a link. One that the asker may not read counts as not connected."""
    repositories = [
        DraftRepository(library, named, clone)
        for named in library.list_named_sources()
        if not named.source.remote
        for clone in ("", *named.list_nested_clones())
        if name in ("", named.qualify_path(clone))
    ]
    matches = [
        repository for repository in repositories if _is_linked(link, repository.find_address(), context)
    ]
    if not matches:
        raise BadInput(
            f"the link is not of {name or 'a connected repository that you may read'}",
            hint="check the link, or add its repository under knowledge.sources",
        )
    if len(matches) > 1:
        names = ", ".join(repository.name for repository in matches)
        raise BadInput("several sources hold that repository", hint=f"set `repository` to one of {names}")
    return matches[0]


def _is_linked(link: PullRequestLink, clone_url: str, context: Context) -> bool:
    """A source may be cloned from another host than the one at which the settings reach its forge."""
    if link.matches_clone_url(clone_url):
        return True
    forge = _find_forge(clone_url, context)
    if forge is None:
        return False
    address = GitAddress.from_text(forge.settings.url or forge.default_url)
    root_path = re.sub(r"api/v\d$", "", address.path)
    names = (
        address.host.removeprefix("api."),
        root_path.strip("/"),
        forge.find_repository_by_clone_url(clone_url),
    )
    return link.matches_clone_url("/".join(filter(None, names)))


def _find_forge(clone_url: str, context: Context) -> Forge | None:
    from interlock.tools.sources.platforms.forge import Forge
    from interlock.tools.sources.platforms.sources import Platforms

    platforms = context.get_backend(Platforms) or Platforms(())
    forges = (platform for platform in platforms.readable if isinstance(platform, Forge))
    return next((forge for forge in forges if forge.find_repository_by_clone_url(clone_url)), None)


def read_author_claim(repository: DraftRepository, commits: CommitRange) -> str:
    """Return the redacted description, or the messages of the newest commits that change a shared file."""
    if commits.description:
        return repository.redact_source(commits.description)
    git = require_git(repository)
    options = [f"--max-count={_MAX_MESSAGES}", "--no-merges", f"{commits.base}..{commits.head or git.commit}"]
    try:
        revisions = read_revisions(git, list_commit_ids(git, options, ()), ())
    except NotServed:  # a partial clone may lack the trees between the two ends
        return "(the commit messages could not be read)"
    return "\n\n".join(
        repository.redact_source(revision.message)
        for revision in revisions
        if not all(repository.is_hidden(file.path) for file in revision.changes)
    )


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
    except NotFound:
        raise NotFound(
            add_fetch_time(f"no commit {head_name} in the history of the checked-out branch", git),
            hint=f"check that branch out (`git switch --detach {head_name}`), or name its pull request",
        ) from None
    base = find_merge_base(git, base_name, head or git.commit)
    return CommitRange(
        revisions if head else f"the work tree since {base_name}", base, head, base_name=base_name
    )


def resolve_pull_request(
    repository: DraftRepository, git: Repository, number: int, context: Context
) -> CommitRange:
    from interlock.tools.sources.platforms.sources import Platforms, build_platform_locators

    platforms = context.get_backend(Platforms) or Platforms(())
    address = repository.find_address()
    forge = _find_forge(address, context)
    if forge is None:
        return _resolve_merge_message(git, number)
    pull = platforms.query_platform(
        forge, lambda _: forge.fetch_pull_request(forge.find_repository_by_clone_url(address), number)
    )
    title = f"{pull.state} pull request {number} ({' '.join(pull.title.split())})"
    locators = build_platform_locators([forge], f"pull request {number}")
    description = f"{pull.title}\n\n{pull.description}".replace("\r\n", "\n").strip()
    commits = CommitRange(
        title,
        "",
        pull.head_commit,
        locators,
        description=description,
        is_fork=pull.is_fork,
        base_name=pull.base_branch,
    )
    try:
        return replace(commits, base=_fetch_merge_base(repository, git, pull))
    except NotFound, NotServed, Unreachable:
        if pull.state != "merged":
            raise
    merge = resolve_range(git, pull.commit or find_merge_commit(git, str(number)))
    return replace(commits, title=f"the last commit of {title}", base=merge.base, head=merge.head)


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
