"""The four writes to a forge, as data. The mutator imports this module, so it imports no reader and no settings."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

ForgeKind = Literal["github", "gitlab", "gitea", "azuredevops"]
DEFAULT_BRANCH_PREFIX = "interlock/"
BRANCH_DIGEST_LENGTH = 16


@dataclass(frozen=True)
class CreateBranch:
    """A write that creates a branch at a commit."""

    repository: str
    branch: str
    commit: str


@dataclass(frozen=True)
class FileWrite:
    """One file of a commit. `content` is None if the file is deleted.

    `blob` is the hash that the existing file must have; it is empty for a new file.
    """

    path: str
    blob: str
    content: bytes | None = field(repr=False)

    @property
    def operation(self) -> Literal["create", "update", "delete"]:
        if self.content is None:
            return "delete"
        return "update" if self.blob else "create"


@dataclass(frozen=True)
class CommitFiles:
    """A write that adds one commit to a branch."""

    repository: str
    branch: str
    files: tuple[FileWrite, ...]
    message: str
    parent: str
    """The commit that the branch is at. GitHub and Azure DevOps refuse the write if the branch has moved."""


@dataclass(frozen=True)
class OpenPullRequest:
    """A write that opens a pull request from a branch into its base."""

    repository: str
    branch: str
    base: str
    title: str
    text: str


@dataclass(frozen=True)
class ClosePullRequest:
    """A write that closes a pull request without merging it."""

    repository: str
    number: int


ForgeWrite = CreateBranch | CommitFiles | OpenPullRequest | ClosePullRequest
