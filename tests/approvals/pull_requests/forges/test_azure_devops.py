"""What only Azure DevOps does to a pull request. The other files of this folder run on it too."""

from __future__ import annotations

import io
import zipfile
from contextlib import closing

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.forge_permits import can_commit_file, require_permitted_forge_request
from interlock.approvals.pull_requests.forge_writes import ClosePullRequest, CreateBranch, OpenPullRequest
from interlock.approvals.pull_requests.forges.archive import MAX_UNPACKED_BYTES, unpack_repository_zip
from interlock.approvals.pull_requests.forges.endpoints import build_forge_write_endpoint
from interlock.approvals.pull_requests.forges.requests import build_forge_request
from interlock.approvals.settings import ForgeSettings
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput, InterlockError
from tests.fakes.forges import ENVIRONMENT, REPOSITORY, forge_server

BRANCH = "interlock/0123456789abcdef"


def test_a_branch_that_is_refused_with_status_200_is_a_failure():
    with forge_server("azuredevops", {"a.yaml": "a: 1"}) as forge:
        access = build_forge_write_endpoint(ForgeSettings.model_validate(forge.settings()), ENVIRONMENT)
        mutator = HttpMutator(Endpoint(forge.url), forges=lambda _: access)
        with closing(mutator), pytest.raises(InterlockError, match="unresolvableToCommit"):
            mutator.write_to_forge("git", CreateBranch(REPOSITORY, BRANCH, "f" * 40))


def test_a_pull_request_cannot_be_completed_and_a_branch_cannot_be_moved():
    close = build_forge_request("azuredevops", ClosePullRequest(REPOSITORY, 7))
    branch = build_forge_request("azuredevops", CreateBranch(REPOSITORY, BRANCH, "a" * 40))
    for request in (
        close._replace(body={"status": "completed"}),
        branch._replace(body=[branch.body[0] | {"oldObjectId": "b" * 40}]),
        branch._replace(body=[*branch.body, branch.body[0] | {"name": "refs/heads/main"}]),
    ):
        with pytest.raises(NotSent):
            require_permitted_forge_request("azuredevops", [REPOSITORY], *request)
    assert not can_commit_file("ci/azure-pipelines.yml")


def test_a_long_description_is_shortened_and_keeps_its_last_line():
    write = OpenPullRequest(
        REPOSITORY, BRANCH, "main", "Set a", "a line of evidence\n" * 500 + "Signed as 0123.\n"
    )
    request = build_forge_request("azuredevops", write)
    require_permitted_forge_request("azuredevops", [REPOSITORY], *request)
    assert len(request.body["description"]) <= 4_000 and request.body["description"].endswith(
        "\nSigned as 0123.\n"
    )


def test_a_zip_keeps_links_drops_outside_paths_and_is_bounded():
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr("apps/web.yaml", "a: 1")
        archive.writestr("../outside.yaml", "")
        (link := zipfile.ZipInfo("apps/link")).external_attr = 0o120777 << 16
        archive.writestr(link, "web.yaml")
    snapshot = unpack_repository_zip(packed.getvalue(), REPOSITORY)
    assert (snapshot.files, snapshot.links) == ({"apps/web.yaml": b"a: 1"}, {"apps/link": "apps/web.yaml"})
    with zipfile.ZipFile(packed, "a") as archive:
        archive.writestr("large", "")
        archive.getinfo("large").file_size = MAX_UNPACKED_BYTES + 1
    with pytest.raises(BadInput, match="too large"):
        unpack_repository_zip(packed.getvalue(), REPOSITORY)
