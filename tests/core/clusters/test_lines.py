"""A read that is stopped is cut off at the server, and at nobody else's."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.clusters.http import HttpTransport
from interlock.core.connections.endpoint import Endpoint
from tests.fakes.http_service import Reply, Request, Service


class Waiting(Service):
    """Answers `/version` at once and `/healthz` when it is told to."""

    def __init__(self) -> None:
        self.go = threading.Event()
        self.arrived = threading.Semaphore(0)
        self.peers: list[int] = []

    def answer_request(self, request: Request) -> Reply:
        self.peers.append(request.client_port)
        if request.path == "/healthz":
            self.arrived.release()
            self.go.wait(20)
        return Reply.of({})


@pytest.fixture
def server() -> Iterator[Waiting]:
    with Waiting() as service:
        yield service
        service.go.set()


def read(transport: HttpTransport, path: str, stop: Stop) -> bytes:
    with use_stop_signal(stop):
        return transport.get(path).body


def test_stopping_one_of_two_reads_ends_that_one_alone(server: Waiting) -> None:
    one, other = Stop(), Stop()
    with closing(HttpTransport(Endpoint(server.url), seconds=20)) as transport, ThreadPoolExecutor(2) as pool:
        first, second = (pool.submit(read, transport, "/healthz", stop) for stop in (one, other))
        assert all(server.arrived.acquire(timeout=10) for _ in range(2))
        one.set()
        with pytest.raises(Stopped):
            first.result(10)
        assert not second.done()
        server.go.set()
        assert second.result(10) == b"{}"


def test_a_connection_is_used_again_and_one_that_was_cut_is_not(server: Waiting) -> None:
    with closing(HttpTransport(Endpoint(server.url), seconds=20)) as transport, ThreadPoolExecutor(1) as pool:
        for _ in range(3):
            assert read(transport, "/version", Stop()) == b"{}"
        assert len(set(server.peers)) == 1
        stop = Stop()
        waiting = pool.submit(read, transport, "/healthz", stop)
        assert server.arrived.acquire(timeout=10)
        stop.set()
        with pytest.raises(Stopped):
            waiting.result(10)
        assert read(transport, "/version", Stop()) == b"{}"
        assert len(set(server.peers)) == 2


def test_what_is_stopped_already_sends_nothing(server: Waiting) -> None:
    stop = Stop()
    stop.set()
    with closing(HttpTransport(Endpoint(server.url))) as transport:
        with pytest.raises(Stopped):
            read(transport, "/version", stop)
        assert server.peers == []
