"""The allowlist of requests to a forge. It lists the method, the path and every body field.

Threat: the token that opens a pull request can also merge it once anyone approves, push to the base branch,
or edit a pipeline. Mechanism: each request is checked against this list before it is sent. The body must have
exactly the listed fields, and each value must match its pattern. Guarantee: a request can only create a
branch of the configured prefix and a digest, commit files on such a branch, open a pull request from it, or
close a pull request. Out of scope: the forge's own protection of the base branch.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from urllib.parse import quote

from pydantic import JsonValue

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.pull_requests.forge_writes import (
    BRANCH_DIGEST_LENGTH,
    DEFAULT_BRANCH_PREFIX,
    ForgeKind,
)
from interlock.core.http import azure_devops
from interlock.core.policy.refused_paths import find_path_refusal
from interlock.core.text.linear_regex import compile_linear

GRAPHQL_PATH = "/graphql"
GITHUB_COMMIT_MUTATION = (
    "mutation($input: CreateCommitOnBranchInput!) { createCommitOnBranch(input: $input) { commit { oid } } }"
)
"""The only GraphQL document that may be sent."""
_BRANCH_PATTERN = f"{DEFAULT_BRANCH_PREFIX}[0-9a-f]{{{BRANCH_DIGEST_LENGTH}}}"
_HASH_PATTERN = "[0-9a-f]{40}"
_BASE64_PATTERN = "[A-Za-z0-9+/=]*"
_LINE_PATTERN = r"[^/\s][^\r\n]*"
# GitLab runs a description line that begins with a slash as a command, such as /merge or /approve.
_TEXT_PATTERN = rf"(?:(?: *{_LINE_PATTERN})?\n)*"
# No name may begin with a dot. This excludes `..` and the pipeline definitions in .github, .gitea and
# .gitlab-ci.yml.
_FILE_PATTERN = r"(?:[^./\\\x00-\x1f][^/\\\x00-\x1f]*/)*(?:[^./\\\x00-\x1f][^/\\\x00-\x1f]*\.(?:ya?ml|json|tf|tfvars|md)|Kustomization)"
_NUMBER_PATTERN = compile_linear("[1-9][0-9]*")
FieldPatterns = Mapping[str, str]


@dataclass(frozen=True)
class ForgePermit:
    """One permitted request.

    `path` is relative to the repository. `fields` maps the dotted path of each body value to its pattern.
    `file_lists` maps the path of a list to the forms that each of its entries may have.
    """

    purpose: str
    method: str
    path: str
    fields: FieldPatterns
    file_lists: Mapping[str, tuple[FieldPatterns, ...]] = field(default_factory=dict)


_GITHUB_AND_GITEA_PERMITS = (
    ForgePermit(
        "open",
        "POST",
        "/pulls",
        {"head": _BRANCH_PATTERN, "base": _LINE_PATTERN, "title": _LINE_PATTERN, "body": _TEXT_PATTERN},
    ),
    ForgePermit("close", "PATCH", "/pulls/{number}", {"state": "closed"}),
)
FORGE_PERMITS: Mapping[ForgeKind, tuple[ForgePermit, ...]] = {
    "github": (
        ForgePermit("make a branch", "POST", "/git/refs", {"ref": f"refs/heads/{_BRANCH_PATTERN}", "sha": _HASH_PATTERN}),
        ForgePermit(
            "commit",
            "POST",
            GRAPHQL_PATH,
            {
                "query": "{mutation}",
                "variables.input.branch.repositoryNameWithOwner": "{repository}",
                "variables.input.branch.branchName": _BRANCH_PATTERN,
                "variables.input.expectedHeadOid": _HASH_PATTERN,
                "variables.input.message.headline": _LINE_PATTERN,
            },
            {
                "variables.input.fileChanges.additions": ({"path": "{file}", "contents": _BASE64_PATTERN},),
                "variables.input.fileChanges.deletions": ({"path": "{file}"},),
            },
        ),
        *_GITHUB_AND_GITEA_PERMITS,
    ),
    "gitea": (
        ForgePermit("make a branch", "POST", "/branches", {"new_branch_name": _BRANCH_PATTERN, "old_ref_name": _HASH_PATTERN}),
        ForgePermit(
            "commit",
            "POST",
            "/contents",
            {"branch": _BRANCH_PATTERN, "message": _LINE_PATTERN},
            {
                "files": (
                    {"operation": "create", "path": "{file}", "content": _BASE64_PATTERN},
                    {"operation": "update", "path": "{file}", "sha": _HASH_PATTERN, "content": _BASE64_PATTERN},
                    {"operation": "delete", "path": "{file}", "sha": _HASH_PATTERN},
                ),
            },
        ),
        *_GITHUB_AND_GITEA_PERMITS,
    ),
    "gitlab": (
        ForgePermit("make a branch", "POST", "/repository/branches", {"branch": _BRANCH_PATTERN, "ref": _HASH_PATTERN}),
        ForgePermit(
            "commit",
            "POST",
            "/repository/commits",
            {
                "branch": _BRANCH_PATTERN,
                "commit_message": _LINE_PATTERN,
            },
            {
                "actions": (
                    {"action": "create|update", "file_path": "{file}", "encoding": "base64", "content": _BASE64_PATTERN},
                    {"action": "delete", "file_path": "{file}"},
                ),
            },
        ),
        ForgePermit(
            "open",
            "POST",
            "/merge_requests",
            {"source_branch": _BRANCH_PATTERN, "target_branch": _LINE_PATTERN, "title": _LINE_PATTERN, "description": _TEXT_PATTERN},
        ),
        ForgePermit("close", "PUT", "/merge_requests/{number}", {"state_event": "close"}),
    ),
    "azuredevops": (
        # An old id of zeros means that the branch must not exist yet.
        ForgePermit("make a branch", "POST", "/refs", {"0.name": f"refs/heads/{_BRANCH_PATTERN}", "0.oldObjectId": "0{40}", "0.newObjectId": _HASH_PATTERN}),
        ForgePermit(
            "commit",
            "POST",
            "/pushes",
            {
                "refUpdates.0.name": f"refs/heads/{_BRANCH_PATTERN}",
                "refUpdates.0.oldObjectId": _HASH_PATTERN,
                "commits.0.comment": _LINE_PATTERN,
            },
            {
                "commits.0.changes": (
                    {"changeType": "add|edit", "item.path": "/{file}", "newContent.contentType": "base64encoded", "newContent.content": _BASE64_PATTERN},
                    {"changeType": "delete", "item.path": "/{file}"},
                ),
            },
        ),
        ForgePermit(
            "open",
            "POST",
            "/pullrequests",
            {"sourceRefName": f"refs/heads/{_BRANCH_PATTERN}", "targetRefName": f"refs/heads/{_LINE_PATTERN}", "title": _LINE_PATTERN, "description": _TEXT_PATTERN},
        ),
        # The same path completes a pull request, with another status.
        ForgePermit("close", "PATCH", "/pullrequests/{number}", {"status": "abandoned"}),
    ),
}  # fmt: skip


def build_repository_api_path(kind: ForgeKind, repository: str) -> str:
    """Return the path of a repository in its forge's API."""
    if kind == "azuredevops":
        return azure_devops.build_repository_path(repository)
    return f"/projects/{quote(repository, safe='')}" if kind == "gitlab" else f"/repos/{repository}"


def can_commit_file(path: str) -> bool:
    """Return whether an edit of one value, or a page, may be committed at this path."""
    is_azure_pipeline = any(name.lower().startswith("azure-pipelines") for name in path.split("/"))
    return not is_azure_pipeline and bool(compile_linear(_FILE_PATTERN).fullmatch(path))


def find_forge_permits(
    kind: ForgeKind, repositories: Sequence[str], method: str, path: str
) -> list[ForgePermit]:
    """Return the allowlist entries that match a method and a path in one of `repositories`.

    The request's body is not considered.
    """
    repository_paths = [build_repository_api_path(kind, repository) for repository in repositories]
    relative_paths = [path.removeprefix(root) for root in repository_paths if path.startswith(f"{root}/")]
    if path == GRAPHQL_PATH:
        relative_paths = [path]  # the body names the repository
    return [
        forge_permit
        for forge_permit in FORGE_PERMITS[kind]
        if forge_permit.method == method
        and any(_matches_path_template(forge_permit.path, relative_path) for relative_path in relative_paths)
    ]


def require_permitted_forge_request(
    kind: ForgeKind,
    repositories: Sequence[str],
    method: str,
    path: str,
    body: JsonValue,
    *,
    branch_prefix: str = DEFAULT_BRANCH_PREFIX,
) -> None:
    """Check a forge request against the allowlist.

    This is the last check before sending, whichever code built the request.

    Raises NotSent unless the method, the path and the body are all permitted.
    """
    body_fields = _flatten_json_body(body)
    for forge_permit in find_forge_permits(kind, repositories, method, path):
        if _matches_permit(_set_branch_prefix(forge_permit, branch_prefix), body_fields, repositories):
            return
    raise NotSent(f"{method} {path} with this body is not on the list of what may be sent to a forge")


def _set_branch_prefix(permit: ForgePermit, prefix: str) -> ForgePermit:
    """The settings allow no character in a prefix that has a meaning in a pattern."""
    branch_pattern = prefix + _BRANCH_PATTERN.removeprefix(DEFAULT_BRANCH_PREFIX)
    fields = {
        name: pattern.replace(_BRANCH_PATTERN, branch_pattern) for name, pattern in permit.fields.items()
    }
    return replace(permit, fields=fields)


def _matches_permit(
    permit: ForgePermit, body_fields: Mapping[str, JsonValue], repositories: Sequence[str]
) -> bool:
    other_fields = dict(body_fields)
    for list_path, entry_forms in permit.file_lists.items():
        entries: dict[str, dict[str, JsonValue]] = {}
        for field_path in body_fields:
            if field_path.startswith(f"{list_path}."):
                index, _, name = field_path.removeprefix(f"{list_path}.").partition(".")
                entries.setdefault(index, {})[name] = other_fields.pop(field_path)
        for index, entry in entries.items():
            if not index.isdecimal() or not any(
                _matches_fields(form, entry, repositories) for form in entry_forms
            ):
                return False
    return _matches_fields(permit.fields, other_fields, repositories)


def _matches_fields(
    patterns: FieldPatterns, values: Mapping[str, JsonValue], repositories: Sequence[str]
) -> bool:
    return values.keys() == patterns.keys() and all(
        isinstance(value, str) and _matches_value(patterns[name], value, repositories)
        for name, value in values.items()
    )


def _matches_value(pattern: str, value: str, repositories: Sequence[str]) -> bool:
    match pattern:
        case "{mutation}":
            return value == GITHUB_COMMIT_MUTATION
        case "{repository}":
            return value in repositories
        case "{file}":
            return can_commit_file(value) or not find_path_refusal(value)
        case "/{file}":
            return value.startswith("/") and _matches_value("{file}", value[1:], repositories)
        case _:
            return bool(compile_linear(pattern).fullmatch(value))


def _matches_path_template(template: str, path: str) -> bool:
    prefix, placeholder, _ = template.partition("{number}")
    if not placeholder:
        return path == template
    return path.startswith(prefix) and bool(_NUMBER_PATTERN.fullmatch(path.removeprefix(prefix)))


def _flatten_json_body(body: JsonValue, prefix: str = "") -> dict[str, JsonValue]:
    if not isinstance(body, dict | list) or not body:
        return {prefix: body}
    children = (
        body.items()
        if isinstance(body, dict)
        else ((str(index), element) for index, element in enumerate(body))
    )
    flat_fields: dict[str, JsonValue] = {}
    for key, child in children:
        escaped_key = key.replace(".", "..")  # a key with a dot must not look like a nested key
        flat_fields |= _flatten_json_body(child, f"{prefix}.{escaped_key}" if prefix else escaped_key)
    return flat_fields
