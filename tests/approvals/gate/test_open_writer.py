"""What the writer sends to an open namespace, seen by a fake of the API server."""

from contextlib import closing

import pytest

from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.errors import ApiStatusError, NotSent, OutcomeUnknown
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.command_permits import DEBUG_RESTRICTIONS
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.http_service import Reply, served
from tests.fakes.pod_commands import PodCommands, print_bytes

EDITS = EditSettings(open=["prod/shop"], debug_images=["tools:1"]).select_cluster("prod")
RESOURCES = [
    {"name": "configmaps", "kind": "ConfigMap", "namespaced": True, "verbs": ["get", "list"]},
    {"name": "pods", "kind": "Pod", "namespaced": True, "verbs": ["get", "list"]},
    {"name": "pods/eviction", "kind": "Eviction", "namespaced": True, "group": "policy", "version": "v1"},
]
DISCOVERY = {"/api": {"versions": ["v1"]}, "/apis": {"groups": []}, "/api/v1": {"resources": RESOURCES}}
COMMAND = RunCommand("shop", "web", "uid", "app", ("id",), timeout_seconds=120)
LOCK = {"uid": "u1", "resource_version": "7"}


@pytest.fixture
def requests():
    return []


@pytest.fixture
def commands():
    return PodCommands(print_bytes(b"hello"))


@pytest.fixture
def writer(requests, commands):
    def answer_request(request):
        if request.path in DISCOVERY:
            return Reply.of(DISCOVERY[request.path])
        requests.append(request)
        return (
            commands.answer_exec(request) if request.path.endswith("/exec") else Reply.of({"kind": "Answer"})
        )

    with (
        served(answer_request) as url,
        closing(HttpMutator(Endpoint(url, token="invented"), edits=EDITS)) as writer,
    ):
        yield writer


def test_each_write_goes_to_its_own_path_and_an_edit_is_validated_strictly(writer, requests):
    patch = [{"op": "add", "path": "/data/a", "value": "b"}]
    answers = [
        writer.patch("configmaps", "shop", "web", patch, "edit", "7"),
        writer.create("configmaps", "shop", {"metadata": {"name": "web"}}),
        writer.delete("configmaps", "shop", "web", **LOCK),
        writer.evict("bank", "web", **LOCK),
        writer.delete("pods", "bank", "web", **LOCK),
    ]
    assert answers == [{"kind": "Answer"}] * 5
    assert [(request.method, request.path, request.query.get("fieldValidation")) for request in requests] == [
        ("PATCH", "/api/v1/namespaces/shop/configmaps/web", "Strict"),
        ("POST", "/api/v1/namespaces/shop/configmaps", "Strict"),
        ("DELETE", "/api/v1/namespaces/shop/configmaps/web", None),
        ("POST", "/api/v1/namespaces/bank/pods/web/eviction", None),
        ("DELETE", "/api/v1/namespaces/bank/pods/web", None),
    ]
    headers = requests[1].headers
    assert (headers["content-type"], headers["accept"]) == ("application/json", "application/json")
    assert headers["authorization"] == "Bearer invented"
    assert requests[2].json["preconditions"] == {"uid": "u1", "resourceVersion": "7"}


def test_nothing_is_sent_to_a_closed_namespace_or_beyond_the_grant(writer, requests):
    stamped_metadata = {"name": "web-0000000000", "annotations": {PROPOSAL_ANNOTATION: "0" * 64}}
    for send_write in (
        lambda: writer.patch("configmaps", "bank", "web", [], "edit", "7"),
        lambda: writer.patch("configmaps", "shop", "web", [{"op": "remove", "path": "/status"}], "edit", "7"),
        lambda: writer.create("configmaps", "bank", {"metadata": {"name": "web"}}),
        lambda: writer.create("configmaps", "shop", {"metadata": stamped_metadata}),
        lambda: writer.delete("configmaps", "bank", "web", **LOCK),
        lambda: writer.add_debug_container(AddDebugContainer("shop", "web", "u1", {}), "7"),
        lambda: writer.run_command(RunCommand("bank", "web", "uid", "app", ("id",), 1)),
    ):
        with pytest.raises(NotSent):
            send_write()
    assert requests == []


def test_a_job_in_a_closed_namespace_must_be_one_of_a_named_action(writer):
    with pytest.raises(NotSent, match="only a stamped Job"):
        writer.create("jobs.batch", "bank", {"kind": "Job", "metadata": {"name": "web"}})


def test_a_debug_container_is_added_only_to_the_pod_that_was_read(writer, requests):
    container = {"name": "a", "image": "tools:1", "command": [], "targetContainerName": "app"}
    container["securityContext"] = DEBUG_RESTRICTIONS
    assert writer.add_debug_container(AddDebugContainer("shop", "web", "u1", container), "7") == {
        "kind": "Answer"
    }
    (request,) = requests
    assert (request.method, request.path) == ("PATCH", "/api/v1/namespaces/shop/pods/web/ephemeralcontainers")
    assert request.headers["content-type"] == "application/strategic-merge-patch+json"
    assert request.json == {
        "metadata": {"uid": "u1", "resourceVersion": "7"},
        "spec": {"ephemeralContainers": [container]},
    }


def test_a_command_needs_a_stream_and_a_refusal_is_no_unknown_outcome(writer, commands):
    assert writer.run_command(COMMAND).stdout.content == b"hello"
    commands.refusal = Reply.of({}, 200)
    with pytest.raises(OutcomeUnknown, match="without a stream"):
        writer.run_command(COMMAND)
    commands.refusal = Reply.of({"kind": "Status", "message": "exec is forbidden"}, 403)
    with pytest.raises(ApiStatusError, match="exec is forbidden"):
        writer.run_command(COMMAND)
