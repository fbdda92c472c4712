"""What the writer sends to an open namespace, seen by a fake of the API server."""

from contextlib import closing

import pytest

from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.errors import ApiStatusError, NotSent, OutcomeUnknown
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.command_permits import DEBUG_RESTRICTIONS
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint, StaticCredentialSource
from tests.fakes.http_service import Reply, served
from tests.fakes.pod_commands import PodCommands, print_bytes

EDITS = EditSettings(open=["prod/shop"], debug_images=["tools:1"]).select_cluster("prod")
RESOURCES = [
    {"name": "nodes", "kind": "Node", "namespaced": False, "verbs": ["get", "list"]},
    {"name": "secrets", "kind": "Secret", "namespaced": True, "verbs": ["get", "list"]},
    {"name": "namespaces", "kind": "Namespace", "namespaced": False, "verbs": ["get", "list"]},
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
def url(requests, commands):
    def answer_request(request):
        if request.path in DISCOVERY:
            return Reply.of(DISCOVERY[request.path])
        requests.append(request)
        if request.path.endswith("/exec"):
            return commands.answer_exec(request)
        return Reply.of({"kind": "Answer"})

    with served(answer_request) as url:
        yield url


@pytest.fixture
def writer(url):
    with closing(HttpMutator(Endpoint(url, token="invented"), edits=EDITS)) as writer:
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


def test_a_throttled_or_failed_command_is_no_blocked_eviction(writer, commands):
    commands.refusal = Reply.of({}, 429)
    with pytest.raises(ApiStatusError, match=r"^GET /api/v1/namespaces/shop/pods/web/exec: 429") as refusal:
        writer.run_command(COMMAND)
    assert type(refusal.value) is ApiStatusError


def test_a_listed_kind_is_edited_in_a_closed_namespace(url, requests):
    edits = EditSettings(kinds={"configmaps": {"verbs": ["patch", "create"]}})
    with closing(HttpMutator(Endpoint(url), edits=edits)) as writer:
        writer.patch("configmaps", "bank", "web", [], "edit", "7")
        writer.create("configmaps", "bank", {"metadata": {"name": "web"}})
    assert [request.query["fieldValidation"] for request in requests] == ["Strict", "Strict"]


def test_an_open_cluster_creates_a_namespace_unless_its_name_is_protected(url, requests):
    with closing(
        HttpMutator(Endpoint(url), edits=EditSettings(open=["prod/*"]).select_cluster("prod"))
    ) as writer:
        writer.create("namespaces", "", {"metadata": {"name": "blog"}})
        with pytest.raises(NotSent):
            writer.create("namespaces", "", {"metadata": {"name": "argocd"}})
    assert [request.path for request in requests] == ["/api/v1/namespaces"]


def test_an_open_namespace_lends_its_grant_to_no_cluster_wide_object(writer, requests):
    with pytest.raises(NotSent, match="belong to no namespace"):
        writer.delete("nodes", "shop", "a", **LOCK)
    with pytest.raises(NotSent, match="belong to no namespace"):
        writer.patch("nodes", "shop", "a", [{"op": "remove", "path": "/spec/taints"}], "edit", "7")
    assert requests == []


def test_the_finished_path_is_checked_once_more_so_that_no_short_name_passes(writer, requests):
    with pytest.raises(NotSent, match="not on the list of what may be sent"):
        writer.delete("secret", "shop", "a", **LOCK)
    assert requests == []


def test_only_a_rejected_login_is_renewed(url, commands):
    rejected_logins = []

    class Logins(StaticCredentialSource):
        renew_credentials = rejected_logins.append

    login = ClusterCredentials("Bearer invented", None)
    with closing(HttpMutator(Endpoint(url, logins=Logins(login)), edits=EDITS)) as writer:
        writer.run_command(COMMAND)
        assert rejected_logins == []
        commands.refusal = Reply.of({}, 401)
        with pytest.raises(ApiStatusError):
            writer.run_command(COMMAND)
    assert rejected_logins == [login]
