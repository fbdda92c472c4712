"""Builds each forge's HTTP requests for the four kinds of write. This module sends nothing."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from typing import NamedTuple, assert_never

from pydantic import JsonValue

from interlock.approvals.gate.forge_permits import (
    GITHUB_COMMIT_MUTATION,
    GRAPHQL_PATH,
    build_repository_api_path,
)
from interlock.approvals.pull_requests.forge_writes import (
    ClosePullRequest,
    CommitFiles,
    CreateBranch,
    FileWrite,
    ForgeKind,
    ForgeWrite,
    OpenPullRequest,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.http.azure_devops import API_VERSION_PARAMS

_MAX_AZURE_DESCRIPTION_LENGTH = 4_000
_AZURE_CHANGE_TYPES = {"create": "add", "update": "edit", "delete": "delete"}
_GRAPHQL_REFUSAL_TYPES = (
    "BRANCH_PROTECTION_RULE_VIOLATION",
    "FORBIDDEN",
    "INSUFFICIENT_SCOPES",
    "NOT_FOUND",
    "RATE_LIMITED",
    "STALE_DATA",
    "UNPROCESSABLE",
)


class ForgeRequest(NamedTuple):
    """One HTTP request to a forge. `path` is relative to the root of the API."""

    method: str
    path: str
    body: JsonValue


def build_forge_request(kind: ForgeKind, write: ForgeWrite) -> ForgeRequest:
    """Build the HTTP request that performs a write on this kind of forge."""
    if kind == "azuredevops":
        request = _build_azure_devops_request(write)
    elif kind == "gitlab":
        request = _build_gitlab_request(write)
    else:
        request = _build_github_or_gitea_request(write, gitea=kind == "gitea")
    if request.path == GRAPHQL_PATH:
        return request
    return request._replace(path=build_repository_api_path(kind, write.repository) + request.path)


def _build_github_or_gitea_request(write: ForgeWrite, *, gitea: bool) -> ForgeRequest:
    match write:
        case CreateBranch():
            if gitea:
                return ForgeRequest(
                    "POST", "/branches", {"new_branch_name": write.branch, "old_ref_name": write.commit}
                )
            return ForgeRequest(
                "POST", "/git/refs", {"ref": f"refs/heads/{write.branch}", "sha": write.commit}
            )
        case CommitFiles():
            if not gitea:
                return _build_github_commit_request(write)
            files = [_build_gitea_file_entry(file) for file in write.files]
            return ForgeRequest(
                "POST", "/contents", {"branch": write.branch, "message": write.message, "files": files}
            )
        case OpenPullRequest():
            body: JsonValue = {
                "head": write.branch,
                "base": write.base,
                "title": write.title,
                "body": write.text,
            }
            return ForgeRequest("POST", "/pulls", body)
        case ClosePullRequest():
            return ForgeRequest("PATCH", f"/pulls/{write.number}", {"state": "closed"})
        case _:
            assert_never(write)


def _build_gitlab_request(write: ForgeWrite) -> ForgeRequest:
    match write:
        case CreateBranch():
            return ForgeRequest("POST", "/repository/branches", {"branch": write.branch, "ref": write.commit})
        case CommitFiles():
            body: dict[str, JsonValue] = {
                "branch": write.branch,
                "commit_message": write.message,
                "actions": [_build_gitlab_file_entry(file) for file in write.files],
            }
            return ForgeRequest("POST", "/repository/commits", body)
        case OpenPullRequest():
            body = {"source_branch": write.branch, "target_branch": write.base}
            return ForgeRequest(
                "POST", "/merge_requests", body | {"title": write.title, "description": write.text}
            )
        case ClosePullRequest():
            return ForgeRequest("PUT", f"/merge_requests/{write.number}", {"state_event": "close"})
        case _:
            assert_never(write)


def _build_azure_devops_request(write: ForgeWrite) -> ForgeRequest:
    match write:
        case CreateBranch():
            update: JsonValue = {
                "name": f"refs/heads/{write.branch}",
                "oldObjectId": "0" * 40,
                "newObjectId": write.commit,
            }
            return ForgeRequest("POST", "/refs", [update])
        case CommitFiles():
            changes = [_build_azure_file_entry(file) for file in write.files]
            update = {"name": f"refs/heads/{write.branch}", "oldObjectId": write.parent}
            return ForgeRequest(
                "POST",
                "/pushes",
                {"refUpdates": [update], "commits": [{"comment": write.message, "changes": changes}]},
            )
        case OpenPullRequest():
            body: JsonValue = {
                "sourceRefName": f"refs/heads/{write.branch}",
                "targetRefName": f"refs/heads/{write.base}",
                "title": write.title,
                "description": _shorten_description(write.text),
            }
            return ForgeRequest("POST", "/pullrequests", body)
        case ClosePullRequest():
            return ForgeRequest("PATCH", f"/pullrequests/{write.number}", {"status": "abandoned"})
        case _:
            assert_never(write)


def _build_github_commit_request(write: CommitFiles) -> ForgeRequest:
    """Build the GraphQL request. The REST API needs several writes for a commit of several files."""
    additions: list[JsonValue] = [
        {"path": file.path, "contents": _encode_as_base64(file.content)}
        for file in write.files
        if file.content is not None
    ]
    deletions: list[JsonValue] = [{"path": file.path} for file in write.files if file.content is None]
    file_lists = {"additions": additions, "deletions": deletions}
    commit: JsonValue = {
        "branch": {"repositoryNameWithOwner": write.repository, "branchName": write.branch},
        "expectedHeadOid": write.parent,
        "message": {"headline": write.message},
        "fileChanges": {name: entries for name, entries in file_lists.items() if entries},
    }
    return ForgeRequest(
        "POST", GRAPHQL_PATH, {"query": GITHUB_COMMIT_MUTATION, "variables": {"input": commit}}
    )


def _build_gitea_file_entry(file: FileWrite) -> JsonValue:
    entry: dict[str, JsonValue] = {"operation": file.operation, "path": file.path}
    if file.blob:
        entry["sha"] = file.blob
    if file.content is not None:
        entry["content"] = _encode_as_base64(file.content)
    return entry


def _build_gitlab_file_entry(file: FileWrite) -> JsonValue:
    entry: dict[str, JsonValue] = {"action": file.operation, "file_path": file.path}
    if file.content is not None:
        entry |= {"encoding": "base64", "content": _encode_as_base64(file.content)}
    return entry


def _build_azure_file_entry(file: FileWrite) -> JsonValue:
    entry: dict[str, JsonValue] = {
        "changeType": _AZURE_CHANGE_TYPES[file.operation],
        "item": {"path": f"/{file.path}"},
    }
    if file.content is not None:
        entry["newContent"] = {"contentType": "base64encoded", "content": _encode_as_base64(file.content)}
    return entry


def _shorten_description(text: str) -> str:
    """Leave out lines before the last, which names the proposal, until Azure DevOps takes the text."""
    if len(text) <= _MAX_AZURE_DESCRIPTION_LENGTH:
        return text
    ending = f"(The rest is in the proposal.)\n{text.splitlines()[-1]}\n"
    beginning = text[: _MAX_AZURE_DESCRIPTION_LENGTH - len(ending)]
    return beginning[: beginning.rfind("\n") + 1] + ending


def get_forge_query(kind: ForgeKind) -> Mapping[str, str]:
    """Return the query parameters that every write to this kind of forge needs."""
    return API_VERSION_PARAMS if kind == "azuredevops" else {}


def find_refusal_in_success(kind: ForgeKind, response: JsonView) -> str:
    """Return why a write was refused although its status was 200, or ''.

    Azure DevOps does that for a branch, and GitHub for a commit.
    """
    for error in response.get_children("errors"):
        if error.get_text("type") in _GRAPHQL_REFUSAL_TYPES:
            return error.get_text("message") or error.get_text("type")
    updates = response.get_children("value") if kind == "azuredevops" else []
    return next(
        (update.get_text("updateStatus") for update in updates if update.get_bool("success") is False), ""
    )


def _encode_as_base64(content: bytes) -> str:
    return base64.b64encode(content).decode()
