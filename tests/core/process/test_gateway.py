"""The way out of a sandbox that has one: a proxy for listed hosts, and nothing beside it."""

from __future__ import annotations

import socket
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from interlock.core.process import Connection, ConnectProxy, Destinations, Sandbox, run
from tests.fakes import proxies
from tests.support.confinements import BUBBLEWRAP

pytestmark = pytest.mark.usefixtures("confinement")

PYTHON = str(Path(sys.executable).resolve())
PYTHON_FILES = (Path(sys.base_prefix),)
SPEAK = """
import socket, sys
for line in sys.argv[2:]:
    with socket.create_connection(("127.0.0.1", 3128), 10) as way:
        way.sendall(line.encode() + b"\\r\\n\\r\\n")
        said = way.recv(1000)
        if b" 200 " in said:
            way.sendall(sys.argv[1].encode())
            way.shutdown(socket.SHUT_WR)
            said = way.recv(1000)
        print(said.decode().strip())
"""


@pytest.fixture
def echo() -> Iterator[int]:
    """The port of a server that says what it hears."""
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve() -> None:
            while True:
                try:
                    near, _ = server.accept()
                except OSError:
                    return
                with near:
                    near.sendall(b"heard " + near.recv(1000))

        threading.Thread(target=serve, daemon=True).start()
        yield server.getsockname()[1]
        server.shutdown(socket.SHUT_RDWR)


def spoken(port: int, *lines: str, on_record: bool = True) -> tuple[list[str], list[Connection]]:
    """What the proxy answers to these lines, and the connections that it noted."""
    noted: list[Connection] = []

    def note(connection: Connection) -> bool:
        noted.append(connection)
        return on_record

    proxy = ConnectProxy(Destinations((f"a.localhost:{port}",), loopback=True), note)
    done = run([PYTHON, "-c", SPEAK, "hello", *lines], sandbox=Sandbox(PYTHON_FILES, proxy=proxy))
    assert done.code == 0, done.err
    return done.out.decode().splitlines(), noted


def test_a_listed_host_is_reached_and_noted(echo: int) -> None:
    assert spoken(echo, f"CONNECT A.localhost.:{echo} HTTP/1.1") == (
        ["heard hello"],
        [Connection("a.localhost", echo, "127.0.0.1")],
    )


def test_other_hosts_and_other_requests_are_refused(echo: int) -> None:
    lines = (
        f"CONNECT b.localhost:{echo} HTTP/1.1",
        f"CONNECT 127.0.0.1:{echo} HTTP/1.1",
        f"GET http://a.localhost:{echo}/ HTTP/1.1",
        f"CONNECT [::1]:{echo} HTTP/1.1",
    )
    answers, noted = spoken(echo, *lines)
    assert [answer.split(" ")[1] for answer in answers] == ["403", "403", "405", "405"]
    assert [bool(each.refused) for each in noted] == [True, True]


def test_behind_an_outer_proxy_names_are_left_to_it(echo: int) -> None:
    """Row T8."""
    noted: list[Connection] = []
    with proxies.proxy("http", {443: echo}) as url:
        outer = ("127.0.0.1", int(url.rpartition(":")[2]))
        listed = Destinations((proxies.HOST, "b.internal"), resolve=lambda *_: (), outer=outer)
        proxy = ConnectProxy(listed, lambda connection: noted.append(connection) is None)
        lines = [f"CONNECT {host}:443 HTTP/1.1" for host in (proxies.HOST, "b.internal", "c.internal")]
        done = run([PYTHON, "-c", SPEAK, "hello", *lines], sandbox=Sandbox(PYTHON_FILES, proxy=proxy))
    assert done.out.decode().splitlines() == [
        "heard hello",
        "HTTP/1.1 502 the outer proxy does not connect to b.internal",
        "HTTP/1.1 403 c.internal:443 is not listed",
    ]
    assert noted[0] == Connection(proxies.HOST, 443, url.removeprefix("http://"))


def test_a_connection_that_cannot_be_put_on_record_is_not_made(echo: int) -> None:
    answers, _ = spoken(echo, f"CONNECT a.localhost:{echo} HTTP/1.1", on_record=False)
    assert answers == ["HTTP/1.1 403 the connection could not be written to the audit log"]


def test_there_is_no_way_beside_the_proxy(echo: int, confinement: str) -> None:
    """Bubblewrap's network has only a loopback interface, without this machine's servers. Landlock has none."""
    direct = f"import socket\nsocket.create_connection(('127.0.0.1', {echo}), 5)"
    proxy = ConnectProxy(Destinations(("a.localhost",), loopback=True), lambda _: True)
    sandbox = Sandbox(PYTHON_FILES, proxy=proxy)
    error = run([PYTHON, "-c", direct], sandbox=sandbox).err
    if confinement != BUBBLEWRAP:
        assert b"PermissionError" in error
        return
    assert b"ConnectionRefusedError" in error
    interfaces = run([PYTHON, "-c", "import socket; print(socket.if_nameindex())"], sandbox=sandbox).out
    assert interfaces == b"[(1, 'lo')]\n"


def test_the_way_ends_with_the_program(echo: int) -> None:
    before = set(threading.enumerate())
    spoken(echo, f"CONNECT a.localhost:{echo} HTTP/1.1")
    assert not [thread for thread in set(threading.enumerate()) - before if thread.is_alive()]
