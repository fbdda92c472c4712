"""No query reads a file, loads an extension, opens a connection or runs away."""

from __future__ import annotations

import socket

import pytest

from interlock.core.errors import BadInput
from interlock.core.process.confined_python import build_python_sandbox, run_python
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.process import run_engine
from tests.fakes.replays import NOW
from tests.tools.analysis.sql.conftest import call_sql, select_rows

pytestmark = pytest.mark.system
UNGUARDED_ENGINE = """
import duckdb, os, socket
from interlock.tools.analysis.sql.engine.run import MACHINE_SIZE
os.environ.update(MACHINE_SIZE)
connection = duckdb.connect(config=dict(threads=1))
for attempt in (lambda: connection.execute("FROM read_csv('{path}')"), lambda: socket.create_connection({address})):
    try:
        attempt()
        print("done")
    except (duckdb.Error, OSError):
        print("refused")
"""
ESCAPES = (
    "FROM read_text('{path}')",
    "FROM '{path}'",
    "FROM read_csv('{url}/a.csv')",
    "INSTALL httpfs FROM '{url}'",
    "LOAD '{path}'",
    "SELECT 1; COPY (SELECT 1) TO '{path}'",
    "ATTACH '{path}'",
    "FROM duckdb_settings()",
    "SELECT error(json_serialize_plan('FROM read_csv(''{path}'')'))",
)


@pytest.fixture
def outside(tmp_path):
    path = tmp_path / "private.csv"
    path.write_text("salary\n1\n")
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        yield {
            "path": path,
            "address": server.getsockname(),
            "url": f"http://127.0.0.1:{server.getsockname()[1]}",
        }
        with pytest.raises(BlockingIOError):
            server.accept()
    assert path.read_text() == "salary\n1\n"


def test_the_sandbox_holds_without_the_switches_of_the_engine(confinement, outside, runtime):
    finished = run_python(UNGUARDED_ENGINE.format(**outside), build_python_sandbox())
    assert finished.out.split() == [b"refused", b"refused"], finished.err
    assert select_rows(runtime, "SELECT count(*) FROM pods") == [(3,)]


@pytest.mark.parametrize("query", ESCAPES)
def test_a_query_reaches_nothing_outside(confinement, outside, runtime, query):
    with pytest.raises(BadInput) as caught:
        call_sql(runtime, query.format(**outside))
    assert "salary" not in caught.value.format_with_hint()


def open_table():
    raise AssertionError("the query names no table")


def read_tables(scans: dict[str, Scan]):
    return {}


def test_a_runaway_query_is_refused_and_the_next_one_runs(confinement, runtime):
    endless_query = "SELECT sum(hash(a.range + b.range)) FROM range(1000000) a, range(1000000) b"
    with pytest.raises(BadInput, match=r"may compute for 0\.3 seconds"):
        run_engine(open_table, read_tables, 0.3, query=endless_query, now=NOW.isoformat(), asked_numbers=[])
    for query in (
        "SELECT list(range) FROM range(10000000000)",
        "SELECT length(repeat(name, 500000000)) FROM pods",
    ):
        with pytest.raises(BadInput, match="MB"):
            call_sql(runtime, query)
    assert select_rows(runtime, "SELECT count(*) FROM pods") == [(3,)]
