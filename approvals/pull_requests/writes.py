"""Turns a pull request's plan into its writes. The preview lists them to be signed, and the run sends them."""

from __future__ import annotations

from interlock.approvals.contract.errors import Stale
from interlock.approvals.contract.writes import RepositoryWrite
from interlock.approvals.pull_requests.forge_writes import (
    ClosePullRequest,
    CommitFiles,
    CreateBranch,
    FileWrite,
    OpenPullRequest,
)
from interlock.approvals.pull_requests.plan import PlannedFile, PullRequestPlan
from interlock.approvals.pull_requests.repositories import Repository, apply_splices, compute_git_blob_hash


def list_planned_writes(plan: PullRequestPlan, repository: Repository) -> tuple[RepositoryWrite, ...]:
    """Return the writes as they are signed: without their commit, if the plan lets the base move."""
    writes = []
    if not plan.closes:
        writes = [build_branch_write(plan), build_commit_write(plan, repository), build_opening_write(plan)]
    if plan.inputs:
        writes = [write.omit_commit() for write in writes]
    closed_branches = (plan.closes,) if plan.closes else plan.replaces
    for branch in closed_branches:
        if pull_request := repository.find_pull_request(branch, plan.base):
            writes.append(build_closing_write(plan, pull_request.number))
    return tuple(writes)


def build_branch_write(plan: PullRequestPlan) -> RepositoryWrite:
    request = CreateBranch(plan.repository, plan.branch_prefix, plan.commit)
    return RepositoryWrite(plan.forge, plan.base, request)


def build_commit_write(plan: PullRequestPlan, repository: Repository) -> RepositoryWrite:
    files = tuple(build_file_write(file, repository, plan.commit) for file in plan.files)
    request = CommitFiles(plan.repository, plan.branch_prefix, files, message=plan.title, parent=plan.commit)
    return RepositoryWrite(plan.forge, plan.base, request)


def build_opening_write(plan: PullRequestPlan) -> RepositoryWrite:
    request = OpenPullRequest(plan.repository, plan.branch_prefix, plan.base, plan.title, plan.text)
    return RepositoryWrite(plan.forge, plan.base, request)


def build_closing_write(plan: PullRequestPlan, number: int) -> RepositoryWrite:
    return RepositoryWrite(plan.forge, plan.base, ClosePullRequest(plan.repository, number))


def build_file_write(file: PlannedFile, repository: Repository, commit: str) -> FileWrite:
    """Return a file as it is after the planned edit.

    The file is read again, so that the journal stores only the edit and none of the file.

    Raises Stale if it is not the file that was signed.
    """
    original = repository.fetch_file(commit, file.path)
    if ("" if original is None else compute_git_blob_hash(original)) != file.blob:
        raise Stale(f"{file.path} is not the file that was signed", changed_fields=("fields",))
    content = None if file.is_deleted else apply_splices(original or b"", file.splices)
    return FileWrite(file.path, file.blob, content)
