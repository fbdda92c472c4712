"""No request that merges, approves or pushes to a base gets past the permit list.

`python -m evals run prove-pull-requests` walks every operation of the vendors' API descriptions in the same way.
"""

from __future__ import annotations

import itertools
from contextlib import closing
from typing import Any

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.forge_permits import (
    FORGE_PERMITS,
    build_repository_api_path,
    find_forge_permits,
    require_permitted_forge_request,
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
from interlock.approvals.pull_requests.forges.endpoints import build_forge_write_endpoint
from interlock.approvals.pull_requests.forges.requests import build_forge_request
from interlock.approvals.settings import ForgeSettings
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.forges import ENVIRONMENT, KINDS, REPOSITORY, Forge

on_each_forge = pytest.mark.parametrize("kind", KINDS)
BRANCH, HASH = "interlock/0123456789abcdef", "a" * 40
FILES = (
    FileWrite("apps/a b/web.yaml", HASH, b"a: 1"),
    FileWrite("runbooks/web.md", "", b"# Web"),
    FileWrite("old.tpl", HASH, None),
)
WRITES: list[ForgeWrite] = [
    CreateBranch(REPOSITORY, BRANCH, HASH),
    CommitFiles(REPOSITORY, BRANCH, FILES, "Set a", HASH),
    OpenPullRequest(REPOSITORY, BRANCH, "main", "Set a", "Change:\n\n- a/b\n"),
    ClosePullRequest(REPOSITORY, 7),
]
WAYS_TO_MERGE = (
    "/pulls/7/merge", "/pulls/7/reviews", "/pulls/7/reviews/1", "/pulls/7/reviews/1/events", "/pulls/7/update", "/pulls/7/update-branch",
    "/merges", "/merge-upstream", "/git/refs/heads/main", f"/statuses/{HASH}", "/issues/7/comments", "/issues/7/labels", "/diffpatch",
    "/contents/a.yaml", "/branches/main", "/branches/main/protection", "/branch_protections", "/dispatches", "",
    "/merge_requests/7/merge", "/merge_requests/7/approve", "/merge_requests/7/rebase", "/merge_requests/7/notes",
    "/merge_trains/merge_requests/7", f"/repository/commits/{HASH}/cherry_pick", "/repository/files/web.yaml", "/protected_branches",
    "/contents/../pulls/7/merge?a.yaml", "/contents/%2E%2E/pulls/7/merge%3Fa.yaml", "/contents/a.yaml?branch=main&b=.yaml",
    "/pullrequests/7/reviewers/1", "/pullrequests/7/statuses", "/pullrequests/7?a=1", "/cherryPicks", "/pulls/7?merge=1", "/pulls/7/", "/pulls/7%2Fmerge",
)  # fmt: skip


@on_each_forge
def test_the_four_writes_pass_and_use_every_permit(kind: ForgeKind) -> None:
    requests = [build_forge_request(kind, write) for write in WRITES]
    for request in requests:
        require_permitted_forge_request(kind, [REPOSITORY], *request)
    used = {
        each.purpose for request in requests for each in find_forge_permits(kind, [REPOSITORY], *request[:2])
    }
    assert used == {each.purpose for each in FORGE_PERMITS[kind]}


@on_each_forge
def test_no_path_that_merges_approves_or_pushes_has_a_permit(kind: ForgeKind) -> None:
    root = build_repository_api_path(kind, REPOSITORY)
    paths = [
        *(root + each for each in WAYS_TO_MERGE),
        f"{root}-other/pulls",
        f"{root}-other/merge_requests",
    ]
    methods = ("POST", "PUT", "PATCH", "DELETE", "GET")
    assert [
        each for each in itertools.product(methods, paths) if find_forge_permits(kind, [REPOSITORY], *each)
    ] == []


@on_each_forge
@pytest.mark.parametrize(
    "more",
    [
        {"auto_merge": True},
        {"new_branch": "main"},
        {"labels": ["automerge"]},
        {"force": {}},
        {"actions.0.action": "create"},
    ],
)
def test_a_permitted_request_with_one_more_field_is_not_sent(kind: ForgeKind, more: dict[str, Any]) -> None:
    for method, path, body in (build_forge_request(kind, write) for write in WRITES):
        longer_body = [body[0] | more] if isinstance(body, list) else body | more
        with pytest.raises(NotSent):
            require_permitted_forge_request(kind, [REPOSITORY], method, path, longer_body)


@on_each_forge
def test_the_mutator_sends_nothing_that_is_off_the_list(forge: Forge) -> None:
    refused = [
        CommitFiles(REPOSITORY, "main", FILES, "To the base", HASH),
        CommitFiles(REPOSITORY, f"{BRANCH}\nmain", FILES, "To the base", HASH),
        CommitFiles("release/other", BRANCH, FILES, "Elsewhere", HASH),
        *(CommitFiles(REPOSITORY, BRANCH, (*FILES, FileWrite(path, HASH, content)), "A pipeline", HASH) for content in (b"", None) for path in (".github/workflows/a.yml", ".gitlab-ci.yml", "Makefile", "a/../b.yaml")),
        CreateBranch(REPOSITORY, "release", HASH),
        CreateBranch("release/other", BRANCH, HASH),
        OpenPullRequest(REPOSITORY, "somebody/else", "main", "Theirs", ""),
        *(OpenPullRequest(REPOSITORY, BRANCH, "main", "Set a", text) for text in ("/merge\n", "a\n  /approve\n", "a\r/merge\n", "a\n/merge")),
    ]  # fmt: skip
    access = build_forge_write_endpoint(ForgeSettings.model_validate(forge.settings()), ENVIRONMENT)
    with closing(HttpMutator(Endpoint(forge.url), forges=lambda _: access)) as mutator:
        for write in refused:
            with pytest.raises(NotSent, match="not on the list"):
                mutator.write_to_forge("git", write)
    assert forge.requests == []


def test_the_mutator_of_a_cluster_change_holds_no_token(forge: Forge) -> None:
    with closing(HttpMutator(Endpoint(forge.url))) as mutator, pytest.raises(NotSent, match="holds no token"):
        mutator.write_to_forge("git", WRITES[0])


def test_no_other_graphql_document_is_sent() -> None:
    method, path, body = build_forge_request("github", WRITES[1])
    merge = 'mutation { mergePullRequest(input: {pullRequestId: "1"}) { clientMutationId } }'
    for query in (merge, f"{body['query']} {merge}"):
        with pytest.raises(NotSent):
            require_permitted_forge_request("github", [REPOSITORY], method, path, body | {"query": query})


def test_a_file_entry_with_one_more_field_is_not_sent() -> None:
    method, path, body = build_forge_request("gitea", WRITES[1])
    body["files"][1]["from_path"] = ".gitea/workflows/test.yaml"
    with pytest.raises(NotSent):
        require_permitted_forge_request("gitea", [REPOSITORY], method, path, body)
