"""Read access to Git repositories for actions.

Nothing here makes changes.
"""

from __future__ import annotations

import hashlib
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Annotated, Literal, Protocol

from pydantic import NonNegativeInt, StringConstraints

from interlock.approvals.pull_requests.forge_writes import BRANCH_DIGEST_LENGTH, DEFAULT_BRANCH_PREFIX
from interlock.approvals.settings import ForgeSettings
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.drafts.model import Draft
from interlock.core.drafts.preview import AddressChange, ChangePreview
from interlock.core.errors import BadInput
from interlock.core.formats.git_address import GitAddress
from interlock.core.policy.source_access import SourceFiles
from interlock.core.text.linear_regex import compile_linear

FileVersions = tuple[str, bytes | None, bytes | None]
"""A path, and its content before and after a change."""
MAX_RECENT_COMMITS = 200
_NUMBERED_MARKER_PATTERN = compile_linear(r"(<[^\s<>#]+)#[0-9]+")


def format_proposal_branch_name(digest: str, prefix: str = DEFAULT_BRANCH_PREFIX) -> str:
    """Return the branch name for a proposal.

    The name contains the digest because a squash merge drops commit trailers.
    """
    return prefix + digest[:BRANCH_DIGEST_LENGTH]


def compute_git_blob_hash(content: bytes) -> str:
    """Return the hash by which Git identifies this file content."""
    return hashlib.sha1(b"blob %d\0%s" % (len(content), content), usedforsecurity=False).hexdigest()


@dataclass(frozen=True)
class PullRequest:
    """A pull request, or a GitLab merge request."""

    forge: str
    repository: str
    number: int
    url: str
    branch: str
    base: str
    state: Literal["open", "merged", "closed"]
    title: str = ""


@dataclass(frozen=True)
class Snapshot:
    """The files of one commit by path, the targets of its symbolic links, and the executable paths."""

    files: Mapping[str, bytes] = field(repr=False)
    links: Mapping[str, str] = field(default_factory=dict)
    executable_paths: frozenset[str] = frozenset()


@dataclass(frozen=True)
class RepositoryArchive:
    """The files of one commit as the forge packed them. Only a confined process unpacks them."""

    repository: str
    content: bytes = field(repr=False)
    is_zip: bool


@dataclass(frozen=True)
class PushRule:
    """A regular expression that the forge requires, or forbids, in a branch's name or a commit's message."""

    subject: Literal["branch", "commit"]
    pattern: str
    is_forbidden: bool
    name: str
    """What the forge calls the rule."""


class Repository(Protocol):
    """Reads one repository.

    Every method raises Unreachable or Forbidden if the forge does not provide the answer.
    """

    forge: str
    name: str
    settings: ForgeSettings

    def fetch_default_branch(self) -> str:
        """Return the name of the branch that HEAD points to."""

    def is_private(self) -> bool:
        """Return whether only the repository's members can read it."""

    def fetch_branch_head(self, branch: str) -> str | None:
        """Return the latest commit of a branch, or None if the branch does not exist."""

    def fetch_push_rules(self, branch: str) -> Sequence[PushRule]:
        """Return the rules for pushing a new branch, as far as the forge shows them to the read token."""

    def open_archive(self, commit: str) -> AbstractContextManager[RepositoryArchive]:
        """Provide the archive of a commit. If the block raises Unreachable, it is downloaded again next time."""

    def fetch_executable_paths(self, commit: str) -> frozenset[str]:
        """Return the paths of a commit's executable files."""

    def fetch_snapshot(self, commit: str) -> Snapshot:
        """Return all files of a commit."""

    def fetch_file(self, commit: str, path: str) -> bytes | None:
        """Return a file's content exactly as Git stores it, or None if the file does not exist."""

    def fetch_commit_parents_and_paths(self, commit: str) -> tuple[Sequence[str], Sequence[str]]:
        """Return the parents of a commit and the paths that it changes."""

    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the pull request from `branch` of this repository into `base`, in any state, or None."""

    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        """Return the newest open pull requests from branches of this repository."""


def is_recent_ancestor(repository: Repository, ancestor: str, head: str) -> bool:
    """Return whether a commit is `head`, or among the commits that lead to it most recently."""
    pending_commits, seen_commits = deque([head]), {head}
    for _ in range(MAX_RECENT_COMMITS):
        if ancestor in seen_commits or not pending_commits:
            break
        parents, _paths = repository.fetch_commit_parents_and_paths(pending_commits.popleft())
        pending_commits.extend(parent for parent in parents if parent not in seen_commits)
        seen_commits.update(parents)
    return ancestor in seen_commits


@dataclass(frozen=True)
class Splice:
    """An edit that replaces the bytes from `start` to `end`.

    `replacement` is in hexadecimal. `line`, `old` and `new` are only for display.
    """

    start: NonNegativeInt
    end: NonNegativeInt
    replacement: Annotated[str, StringConstraints(pattern="^([0-9a-f]{2})*$")]
    line: int = 0
    old: str = ""
    new: str = ""


def apply_splices(content: bytes, splices: Sequence[Splice]) -> bytes:
    """Return the content with every splice applied. Splices at one position keep their order."""
    pieces = []
    position = 0
    for splice in sorted(splices, key=lambda splice: splice.start):
        pieces += [content[position : splice.start], bytes.fromhex(splice.replacement)]
        position = splice.end
    return b"".join([*pieces, content[position:]])


@dataclass(frozen=True)
class SourceEdit:
    """The edit of one file that implements a change.

    `checks` describe how the edit was verified; `gaps` list the parts that could not be verified.
    `inputs` is a digest of the files and settings that the edit depends on. It is empty if they cannot all be
    seen, and the edit then holds for `commit` only.
    """

    repository: Repository
    base: str
    commit: str
    path: str
    blob: str
    splices: tuple[Splice, ...]
    checks: tuple[str, ...]
    gaps: tuple[str, ...] = ()
    inputs: str = ""
    findings: tuple[ChangeFinding, ...] = ()
    """The harms of its Terraform plan."""


class SourceEditor(Protocol):
    """Finds the source edit that gives new values to fields of a live object.

    The `tools` package implements it, because that package can render manifests.
    """

    def find_source_edit(
        self, site: GitOpsSite, subject: KubeObject, changes: Sequence[FieldChange], forges: Forges
    ) -> SourceEdit:
        """Return the source edit that makes `changes` to the live object `subject`.

        Raises BadInput, naming the file, if a value is computed, shared or not written in any file.
        """

    def preview_draft(
        self,
        repository: Repository,
        commit: str,
        draft: Draft,
        *,
        environments: Sequence[str] | None,
        forges: Forges,
        source_files: Sequence[SourceFiles] = (),
        namespace: str = "",
    ) -> ChangePreview:
        """Return the redacted preview of a draft on a commit, without the files that `source_files` exclude.

        Its assessment places an object in `namespace` if neither the object nor its unit names one.

        Raises BadInput if the draft does not apply there, has a refused path or content, or is not valid.
        """

    def list_file_owners(self, repository: Repository, commit: str, paths: Sequence[str]) -> Sequence[str]:
        """Return the teams that the repository's CODEOWNERS names for these files."""

    def list_address_changes(self, files: Sequence[FileVersions], forges: Forges) -> Sequence[AddressChange]:
        """Return the changes that touch an e-mail address, with visible addresses and hidden secrets."""


@dataclass(frozen=True)
class Forges:
    """The configured repositories, and the function `redact` that removes secrets from text."""

    repositories: Sequence[Repository]
    redact: Callable[[str], str]
    editor: SourceEditor | None = None

    def redact_for_publishing(self, text: str) -> str:
        """Redact a text so that it can be published.

        The numbers are removed from redaction markers, because they mean nothing outside this installation.
        """
        return _NUMBERED_MARKER_PATTERN.sub(lambda marker: marker[1], self.redact(text))

    def get_repository_by_name(self, name: str, forge: str = "") -> Repository:
        """Return the repository `OWNER/NAME`, from `forge` if that is given.

        Raises BadInput if no such forge lists it.
        """
        for repository in self.repositories:
            if repository.name == name and forge in ("", repository.forge):
                return repository
        raise _build_unlisted_repository_error(name)

    def get_repository_by_clone_url(self, clone_url: str) -> Repository:
        """Return the repository that a clone URL refers to.

        A cluster often reaches its Git server under another host name. The host is therefore used only to
        choose between forges that list the same path.

        Raises BadInput if no forge lists the repository, or if several do and the host does not single one
        out.
        """
        address = GitAddress.from_text(clone_url)
        candidates = [
            repository for repository in self.repositories if address.matches_repository(repository.name)
        ]
        if len(candidates) > 1:
            candidates = [
                repository
                for repository in candidates
                if GitAddress.from_text(repository.settings.base_url).host.lower().removeprefix("api.")
                == address.host.lower().removeprefix("ssh.")
            ]
        if len(candidates) != 1:
            raise _build_unlisted_repository_error(address.repository)
        return candidates[0]


def matches_repository_name(clone_url: str, name: str) -> bool:
    """Return whether an HTTPS or SSH clone URL ends in `OWNER/NAME`."""
    return GitAddress.from_text(clone_url).matches_repository(name)


def _build_unlisted_repository_error(name: str) -> BadInput:
    return BadInput(
        f"the repository {name} is not open to pull requests",
        hint="list it in approvals.forges.NAME.repositories, under one forge",
    )
