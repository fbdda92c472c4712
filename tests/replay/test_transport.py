"""Inside the process, a replay answers as it does over HTTP."""

from contextlib import closing

import pytest

from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.transport import NoResponse
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import InterlockError
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.replay.transport import ReplayTransport
from tests.fakes.recorded_trees import pod, write_tree

LOG_PATH = "/api/v1/namespaces/shop/pods/a/log"
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    log = "".join(f"2026-01-01T00:00:00Z line {number} ä\n" for number in range(5))
    files = {"shop/pods.json": [pod("a"), pod("b")], "bank/services.json": [], "shop/a/app.log": log}
    with create_replay_server(Replay.load(write_tree(tmp_path_factory.mktemp("replay"), files))) as running:
        yield running


def read_outcome(transport, path, params, accept):
    try:
        reply = transport.get(path, params, accept=accept)
    except InterlockError as error:
        return type(error), error.message
    return reply.status, reply.body, reply.headers["content-type"], reply.headers.get("warning")


@pytest.mark.parametrize(
    ("path", "params", "accept"),
    [
        ("/api/v1/pods", {"limit": "1"}, "application/json"),
        ("/api/v1/namespaces/shop/pods", {}, TABLE),
        (LOG_PATH, {"tailLines": "2"}, "*/*"),
        (LOG_PATH, {"tailLines": "many"}, "*/*"),
        ("/api/v1/namespaces/shop/pods/c", {}, "application/json"),
        ("/api/v1/namespaces/bank/pods", {}, "application/json"),
        ("/api/v1/namespaces/shop/pods/a/exec", {}, "application/json"),
    ],
    ids=["incomplete list", "table", "log", "bad option", "absent", "not recorded", "no read"],
)
def test_a_reply_or_an_error_is_the_same_as_over_http(server, path, params, accept):
    with closing(HttpTransport(Endpoint(server.url))) as http_transport:
        http_outcome = read_outcome(http_transport, path, params, accept)
    assert read_outcome(ReplayTransport(server.state), path, params, accept) == http_outcome


def test_a_list_of_only_some_namespaces_has_its_warning(server):
    assert "bank" in ReplayTransport(server.state).get("/api/v1/pods").headers["warning"]


def test_a_fault_while_answering_counts_as_no_response():
    with pytest.raises(NoResponse, match="the recording cannot answer /version"):
        ReplayTransport(state=None).get("/version")
