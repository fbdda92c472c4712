"""Records from a served replay (no cluster needed) and from the real API server."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import ClassVar

import pytest

from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_reader_from_url
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.reader import ClusterReader
from interlock.core.connections.endpoint import Endpoint
from interlock.core.redaction import Redactor
from interlock.replay.manifest import Replay
from interlock.replay.recording.recorder import Recording, record_cluster
from interlock.replay.server import create_replay_server
from tests.fakes.http_service import Reply, Request, Service
from tests.support.cluster.harness import KubeCluster

Recorder = Callable[..., Recording]


@pytest.fixture(scope="session")
def demo_folder(repo_root: Path) -> Path:
    return repo_root / "replay" / "incidents" / "demo"


@pytest.fixture
def demo_reader(demo_folder: Path) -> Iterator[ClusterReader]:
    with create_replay_server(Replay.load(demo_folder)) as server:
        reader = build_cluster_reader_from_url("demo", server.url)
        yield reader
        reader.close()


@pytest.fixture(scope="session")
def cluster_reader(kube_cluster: KubeCluster) -> Iterator[ClusterReader]:
    pki = kube_cluster.root / "pki"
    login = (str(pki / "admin.crt"), str(pki / "admin.key"))
    endpoint = Endpoint(kube_cluster.url, ca_file=str(kube_cluster.ca_file), client_cert=login)
    reader = ClusterReader("test", HttpTransport(endpoint))
    yield reader
    reader.close()


@pytest.fixture
def recorder(tmp_path: Path) -> Recorder:
    def run(reader: ClusterReader, *namespaces: str, **more: object) -> Recording:
        return record_cluster(
            reader,
            tmp_path / "made",
            namespaces=namespaces,
            redactor=Redactor(),
            clock=SystemClock(),
            **{"progress": lambda line: None, **more},
        )

    return run


class Flaky(Service):
    """A tiny API server: two kinds; listing the first fails, and after that everything does when `dies` is set."""

    keep_alive = False
    failed = False
    documents: ClassVar[dict[str, object]] = {
        "/version": {"gitVersion": "v1.20.2"},
        "/apis": {"kind": "APIGroupList", "groups": []},
        "/api/v1": {
            "kind": "APIResourceList",
            "groupVersion": "v1",
            "resources": [
                {"name": "configmaps", "kind": "ConfigMap", "namespaced": True, "verbs": ["list"]},
                {"name": "pods", "kind": "Pod", "namespaced": True, "verbs": ["list"]},
                {"name": "pods/log", "kind": "Pod", "namespaced": True, "verbs": ["get"]},
            ],
        },
        "/api/v1/namespaces/shop": {"kind": "Namespace", "metadata": {"name": "shop"}},
        "/api/v1/namespaces/shop/pods": {"kind": "PodList", "apiVersion": "v1", "items": []},
    }

    def __init__(self, *, dies: bool) -> None:
        self.dies = dies

    def answer_request(self, request: Request) -> Reply:
        if self.dies and self.failed:
            return Reply.of({}, 503)
        if request.path in self.documents:
            return Reply.of(self.documents[request.path])
        self.failed = True
        return Reply.of(None, 503)


@pytest.fixture(params=[False, True], ids=["one kind fails", "the server dies"])
def flaky_reader(request: pytest.FixtureRequest) -> Iterator[tuple[ClusterReader, bool]]:
    """A reader of such a server, and whether the server dies at the first failure."""
    with Flaky(dies=request.param) as server:
        reader = build_cluster_reader_from_url("flaky", server.url)
        yield reader, request.param
        reader.close()
