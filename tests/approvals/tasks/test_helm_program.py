"""The Helm task chooses a revision that fits the request, and finds refused writes before it starts."""

from __future__ import annotations

import gzip
import json
from base64 import b64encode

import httpx
import pytest

from interlock.approvals.tasks.programs import TaskFailed
from interlock.approvals.tasks.programs.helm_dry_run import list_refused_writes
from interlock.approvals.tasks.programs.helm_revisions import Revision, choose_target_revision
from tests.fakes.http_service import Reply, served

REQUEST = {"seen_at": "2026-01-01T00:09:00Z", "from_revision": "newest", "to_revision": "previous"}


def build_revisions(statuses, description="Upgrade complete"):
    release = gzip.compress(json.dumps({"info": {"description": description}}).encode())
    packed_release = b64encode(b64encode(release)).decode()
    return [
        Revision(number, status, f"2026-01-01T00:0{number}:00Z", packed_release)
        for number, status in enumerate(statuses.split(), start=1)
    ]


@pytest.mark.parametrize(
    ("statuses", "parameters", "target_number"),
    [
        ("superseded superseded deployed", {}, 2),
        ("deployed failed failed", {}, 1),
        ("superseded superseded deployed", {"to_revision": "1"}, 1),
        ("deployed pending-upgrade", {"from_revision": "2"}, 1),
    ],
)
def test_the_target_is_a_revision_that_was_deployed(statuses, parameters, target_number):
    assert choose_target_revision(build_revisions(statuses), **REQUEST | parameters).number == target_number


@pytest.mark.parametrize(
    ("statuses", "parameters", "problem"),
    [
        ("deployed", {}, "no earlier revision"),
        ("superseded deployed", {"seen_at": "2026-01-01T00:02:00Z"}, "newer than the request"),
        ("superseded deployed", {"from_revision": "1"}, "the newest revision is 2"),
        ("deployed pending-upgrade", {}, "is pending-upgrade"),
        ("superseded uninstalled", {}, "is uninstalled"),
        ("deployed failed failed", {"to_revision": "2"}, "not an earlier revision that was deployed"),
    ],
)
def test_a_release_that_does_not_fit_the_request_is_left_alone(statuses, parameters, problem):
    with pytest.raises(TaskFailed, match=problem):
        choose_target_revision(build_revisions(statuses), **REQUEST | parameters)


def test_a_second_rollback_does_not_return_to_the_bad_revision():
    with pytest.raises(TaskFailed, match="itself a rollback"):
        choose_target_revision(build_revisions("superseded superseded deployed", "Rollback to 1"), **REQUEST)


def test_refused_writes_are_named_without_their_values():
    def build_manifest(kind, name):
        return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": "shop"}}

    def answer_request(request):
        if request.path == "/api/v1":
            kinds = {"Secret": True, "PersistentVolume": False}
            resources = [{"kind": kind, "name": "things", "namespaced": kinds[kind]} for kind in kinds]
            return Reply.of({"resources": resources})
        live_object = build_manifest("Secret", request.path.rpartition("/")[2])
        if request.method == "GET":
            return Reply.of(live_object)
        assert "All" in str(request.query)
        if request.path.endswith("/invalid"):
            return Reply.of({"details": {"causes": [{"field": "data", "message": "hunter2"}]}}, 422)
        if request.method == "DELETE":
            return Reply.of({"message": "hunter2"}, 403)
        return Reply.of(live_object)

    kept_secret = build_manifest("Secret", "fine")
    current_objects = [kept_secret, build_manifest("Secret", "new")]
    target_objects = [
        kept_secret,
        build_manifest("Secret", "invalid"),
        build_manifest("PersistentVolume", "disk"),
    ]
    with served(answer_request) as url, httpx.Client(base_url=url, trust_env=False) as client:
        assert list_refused_writes(client, "shop", current_objects, target_objects) == [
            "the task cannot write Secret invalid (the API server rejects data)",
            "PersistentVolume disk is outside the namespace shop",
            "the task cannot delete Secret new (its Role, a quota or an admission policy forbids it)",
        ]
