"""PostgreSQL's details belong to the message above them."""

from __future__ import annotations

import pytest

from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.multiline import join_records
from tests.support.log_stores import serve_lines
from tests.support.secret_logs import NO_RIGHT
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import Written


def list_records(rows):
    records = join_records(parse_log_line(row).to_log_line("", 0) for row in rows)
    return [(record.level, record.trace_row_count) for record in records]


@pytest.mark.parametrize(
    "prefix",
    ["", "2027-01-09 10:00:00.123 UTC [17] ", "2027-01-09 10:00:00 UTC:10.0.0.1(5120):app@shop:[17]:"],
)
def test_details_join_their_message_whatever_they_quote(prefix):
    rows = ["LOG:  slow", "STATEMENT:  SELECT ' ERROR '", "ERROR:  no row", "HINT:  wait", "LOG:  a HINT:  b"]
    assert list_records(prefix + row for row in rows) == [("info", 1), ("error", 1), ("info", 0)]


def test_the_statement_of_another_process_stays_apart():
    rows = [
        "2027-01-09 10:00:00 UTC [17] ERROR:  no row",
        "2027-01-09 10:00:00 UTC [18] STATEMENT:  SELECT 1",
    ]
    assert list_records(rows) == [("error", 0), ("", 0)]


@pytest.mark.system
@pytest.mark.parametrize("kind", ["files", "loki", "victorialogs", "cloudwatch", "elasticsearch", "splunk"])
def test_a_search_for_errors_shows_the_statement(kind, tmp_path, serve, product):
    at = minutes_ago(5)
    texts = ["LOG:  ready", "ERROR:  no table", "STATEMENT:  SELECT 1 FROM carts", "LOG:  done"]
    rows = [f"{at:%Y-%m-%d %H:%M:%S} UTC [17] {text}" for text in texts]
    (tmp_path / "db.log").write_text("\n".join(rows))
    settings = {"kind": kind, "paths": [str(tmp_path / "db.log")]}
    if kind != "files":
        lines = [Written(at.replace(microsecond=1_000 * index), row) for index, row in enumerate(rows)]
        settings = serve_lines(kind, serve, lines)
    search = product({"prod": settings}, redaction=NO_RIGHT).call_tool("log_search", {"level": "error"})
    assert search.data["total"] == 1
    assert "FROM carts" in search.text
