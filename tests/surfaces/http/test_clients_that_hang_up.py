"""A client that hangs up gives its place back, whenever it does, and what still reads for it ends."""

from __future__ import annotations

import asyncio
import json
import re
import socket
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from interlock.core.slots import SlotPool
from tests.fakes.waiting_kube import Slow, served
from tests.support.processes import wait_for

Serve = Callable[..., Any]
ASK = "/api/v1/ask"
REFUSED_ONCE_IT_HAS_A_PLACE = {"question": "x", "cluster": "nowhere"}


@pytest.fixture
def busy(serve: Serve) -> Iterator[tuple[Any, Slow, socket.socket]]:
    """A service with one place, which a question holds: its cluster does not answer."""
    limits = {"questions_at_once": 1, "questions_per_minute": 1000}
    with (
        served(endless=False) as cluster,
        serve(limits, cluster_url=cluster.url, agent={"questions_waiting": 12}) as service,
    ):
        first = asking(service.url, "text/event-stream")
        assert cluster.waiting.wait(30)
        yield service, cluster, first


def asking(url: str, accept: str) -> socket.socket:
    """A client that asked and has not read anything yet."""
    port = int(url.rpartition(":")[2])
    body = json.dumps({"question": "why does pod api-1 fail in shop?"})
    head = f"POST {ASK} HTTP/1.1\r\nhost: localhost\r\naccept: {accept}\r\ncontent-type: application/json\r\n"
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    connection.sendall(f"{head}content-length: {len(body)}\r\n\r\n{body}".encode())
    return connection


def until(service: Any, name: str, value: int) -> None:
    """Look at the service's own figure until it is this."""
    with service.client() as client:
        wait_for(lambda: float(re.search(rf"^{name} (\S+)$", client.get("/metrics").text, re.M)[1]) == value)


@pytest.mark.parametrize("accept", ["text/event-stream", "application/json"])
def test_twelve_clients_that_hang_up_while_they_wait_take_no_place(busy: Any, accept: str) -> None:
    service, _, first = busy
    waiting = [asking(service.url, accept) for _ in range(12)]
    until(service, "interlock_questions_waiting", 12)
    for client in (*waiting, first):
        client.close()
    until(service, "interlock_question_places_free", 1)
    with service.client() as client:
        assert client.post(ASK, json=REFUSED_ONCE_IT_HAS_A_PLACE).status_code == 400
        assert client.get("/readyz").status_code == 200


def test_what_reads_a_cluster_for_a_client_that_hung_up_is_cut_off(busy: Any) -> None:
    service, cluster, first = busy
    first.close()
    assert cluster.left.wait(30)
    until(service, "interlock_question_places_free", 1)


def test_who_waits_sees_their_place_and_the_next_is_told_when_to_come_back(busy: Any) -> None:
    service, _, first = busy
    waiting = [asking(service.url, "application/json") for _ in range(11)]
    until(service, "interlock_questions_waiting", 11)
    waiting.append(asking(service.url, "text/event-stream"))
    with waiting[-1].makefile() as lines:
        assert "number 12 in the queue" in next(line for line in lines if line.startswith("data:"))
    with service.client() as client:
        answer = client.post(ASK, json=REFUSED_ONCE_IT_HAS_A_PLACE)
    assert (answer.status_code, answer.headers["retry-after"]) == (429, "10")
    for connection in (*waiting, first):
        connection.close()


def test_a_place_goes_to_whoever_waited_longest_be_it_a_thread_or_a_coroutine() -> None:
    places, order = SlotPool(1), list[str]()
    assert places.acquire_slot(0)

    async def coroutine() -> None:
        thread = threading.Thread(target=lambda: (places.acquire_slot(30), order.append("thread")))
        thread.start()
        while places.waiting_count < 1:
            await asyncio.sleep(0)
        waiting = asyncio.create_task(places.acquire_slot_async(30))
        while places.waiting_count < 2:
            await asyncio.sleep(0)
        places.release_slot()
        await asyncio.to_thread(thread.join)
        assert not waiting.done()
        places.release_slot()
        assert await waiting
        order.append("coroutine")

    asyncio.run(coroutine())
    assert order == ["thread", "coroutine"]


def test_a_coroutine_that_is_cancelled_leaves_the_queue_or_passes_its_place_on() -> None:
    places = SlotPool(1)

    async def cancelled(*, granted: bool) -> None:
        assert places.acquire_slot(0)
        waiting = asyncio.create_task(places.acquire_slot_async(30))
        while not places.waiting_count:
            await asyncio.sleep(0)
        if granted:
            places.release_slot()
        waiting.cancel()
        await asyncio.gather(waiting, return_exceptions=True)
        if not granted:
            places.release_slot()

    for granted in (False, True):
        asyncio.run(cancelled(granted=granted))
        assert (places.free_count, places.waiting_count) == (1, 0)
