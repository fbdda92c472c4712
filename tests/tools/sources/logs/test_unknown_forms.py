"""A level or a time that cannot be parsed is named, or at least keeps its line apart."""

from __future__ import annotations

import json

import pytest

from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.jsonl import LineCollector
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.multiline import join_records
from interlock.tools.sources.logs.sample import describe_unknown_levels
from tests.support.log_stores import serve_lines
from tests.support.secret_logs import NO_RIGHT
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import Written


def parse_rows(rows):
    return [parse_log_line(row).to_log_line("", number) for number, row in enumerate(rows)]


@pytest.mark.parametrize("time", ["20171223-22:15:9:606", "2017-12-23 2:5:9", "[22:15:30]"])
def test_a_line_that_begins_with_any_time_is_a_record(time):
    rows = ["20171223-22:15:08:606|Step|started", f"{time}|Sync|flushed", "to the cloud"]
    assert join_records(parse_rows(rows))[0].trace_row_count == 0


@pytest.mark.parametrize(
    ("row", "word"),
    [
        ('{"level": "FEHLER", "msg": "full"}', "FEHLER"),
        ('{"severity": 17}', "17"),
        ("lvl=OOPS msg=full", "OOPS"),
        ('{"kubernetes": {"namespace_name": "a"}, "severity": "BLAD", "message": "full"}', "BLAD"),
        ('{"kubernetes": {"namespace": "a"}, "log": {"level": "BLAD"}, "message": "full"}', "BLAD"),
        ("level=info msg=fine", ""),
        ("the level is high", ""),
        ("compression level=9 chosen", ""),
        ("path=/map?level=12 took=3", ""),
        ("10.0.0.1 GET /map?level=12 done", ""),
        ('{"msg": "promoted", "player": {"level": 7}}', ""),
    ],
)
def test_only_a_stated_and_unknown_level_is_named(row, word):
    notes = describe_unknown_levels(parse_rows([row]))
    assert [f"({word})" in note for note in notes] == ([True] if word else [])


@pytest.mark.system
@pytest.mark.parametrize("kind", ["files", "loki", "elasticsearch"])
def test_an_empty_search_by_level_names_an_unknown_level(kind, tmp_path, serve, product):
    at = minutes_ago(5)
    levels = ["info", "FEHLER", "info", "info"]
    rows = [json.dumps({"time": at.isoformat(), "level": level, "msg": "disk"}) for level in levels]
    (tmp_path / "app.log").write_text("\n".join(rows))
    settings = {"kind": kind, "paths": [str(tmp_path / "app.log")]}
    if kind != "files":
        lines = [Written(at.replace(microsecond=1_000 * index), row) for index, row in enumerate(rows)]
        settings = serve_lines(kind, serve, lines)
    search = product({"prod": settings}, redaction=NO_RIGHT).call_tool("log_search", {"level": "error"})
    assert "FEHLER" in str(search.data["incomplete"])


@pytest.mark.parametrize(("row", "is_named"), [("[9:05:07] flushed", True), ("\tat a.B.c(B.java:1)", False)])
def test_a_borrowed_time_is_named(row, is_named):
    collector = LineCollector(LogQuery())
    for line in parse_rows(["2027-01-09T09:05:00Z ERROR failed", row]):
        collector.add_line(line)
    assert bool(collector.build_page().remarks) == is_named
