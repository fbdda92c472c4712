"""SQL and search see the same text, and what SQL hands to the reader changes no result."""

from __future__ import annotations

import json
import random
from datetime import timedelta

import pytest

from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS
from interlock.core.redaction import Redactor
from interlock.replay.server import create_replay_server
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.tables.log_criteria import choose_texts
from tests.fakes.elastic_server import Elastic
from tests.support.secret_logs import NO_RIGHT, WORLDS, build_messages, format_container_row
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import STAND_INS, Written

pytestmark = pytest.mark.system
WINDOW = "ts > now() - INTERVAL 1 HOUR"
ROWS = [
    *build_messages(*WORLDS[0]),
    *("INFO email sent", "INFO paid ord_77", "INFO paid ord-77"),
    *("ERROR crashed", "Traceback (most recent call last):", '  File "app.py"', "ValueError: no order"),
    json.dumps({"level": "warn", "msg": "refund late", "order": "ord_77"}),
]


SECRET = WORLDS[1][0]
COPY_ROWS = [f"INFO login password={SECRET}", f"WARN reconnecting with {SECRET} again"]
FILLER_ROWS = ["INFO all is well"] * 4_000


@pytest.fixture
def rows():
    return ROWS


@pytest.fixture(params=["files", "loki", "pods"])
def source(request, rows, tmp_path, serve, product):
    """Return a client whose only log holds `rows`, the arguments that search it, and the time of its first line."""
    times = [minutes_ago(30) + timedelta(milliseconds=index) for index in range(len(rows))]
    if request.param == "pods":
        tree = request.getfixturevalue("tree")
        tree.objects("shop", "pods", request.getfixturevalue("make_pod")("web", "shop"))
        log = "".join(map(format_container_row, times, rows, strict=False)).replace(" stdout F", "")
        tree.log("shop", "web", "api.log", log.encode())
        with create_replay_server(tree.replay(minutes_ago(0))) as server:
            yield (
                product({}, clusters={"named": {"prod": {"url": server.url}}}),
                {"namespace": "shop"},
                times[0],
            )
        return
    if request.param == "files":
        (tmp_path / "app.log").write_text("".join(map(format_container_row, times, rows, strict=False)))
        settings = {"kind": "files", "paths": [str(tmp_path / "app.log")]}
    else:
        shelf = STAND_INS["loki"](serve)
        shelf.write(list(map(Written, times, rows, strict=False)))
        settings = dict(shelf.settings)
    yield product({"prod": settings}, redaction=NO_RIGHT), {}, times[0]


def count_in_all_lines(runtime, conditions):
    counts = ", ".join(f"count(*) FILTER ({condition})" for condition in conditions)
    return runtime.call_tool("sql_query", {"query": f"SELECT {counts} FROM logs WHERE {WINDOW}"})


def test_sql_and_search_count_alike_and_state_the_oldest_line(source):
    runtime, scope, first_time = source
    generator = random.Random(1)
    words = [word for row in ROWS for word in row.split() if word.isascii() and '"' not in word]
    texts = [word[generator.randrange(len(word)) :][:5] for word in generator.sample(words, 15)]
    texts = [text for text in texts if len(text) > 1] + [
        "email",
        "secret",
        "visa",
        "postgres",
        "1111",
        "ord_77",
    ]
    counts = count_in_all_lines(runtime, [f"contains(lower(full_text), '{text.lower()}')" for text in texts])
    searches = [runtime.call_tool("log_search", {"text": text, **scope}) for text in texts]
    assert counts.data["rows"] == [[search.data["total"] for search in searches]], texts
    assert f"{first_time:%H:%M:%S}" in counts.text
    assert f"{first_time:%H:%M:%S}" in searches[-1].data["searched"]


@pytest.mark.parametrize("source", ["files", "loki"], indirect=True)
def test_a_condition_that_the_reader_gets_keeps_its_meaning(source, request):
    runtime, _, _ = source
    conditions = [
        "level = 'error'",
        "full_text LIKE '%ord_77%'",
        "message LIKE '%ord_77%'",
        "message ILIKE '%LATE order%'",
    ]
    conditions += ["contains(message, 'ann.lee@example.com')", "message LIKE '%absent%'"]
    (counts,) = count_in_all_lines(runtime, conditions).data["rows"]
    for condition, count in zip(conditions, counts, strict=True):
        query = f"SELECT count(*) FROM logs WHERE {WINDOW} AND {condition}"
        result = runtime.call_tool("sql_query", {"query": query}).data
        assert (result["rows"], result["missing"]) == ([[count]], []), condition
        if count and request.node.callspec.id == "files":
            assert result["reads"][0]["rows"] < len(ROWS) / 2, condition


@pytest.mark.parametrize("rows", [COPY_ROWS])
def test_no_search_shows_or_finds_a_copy(source):
    runtime, scope, _ = source
    for criteria in ({"text": "reconnecting"}, {"regex": r"[g]\s[w]"}):
        assert "with <secret:" in runtime.call_tool("log_search", criteria | scope).text
    assert runtime.call_tool("log_search", {"text": f"with {SECRET[:4]}", **scope}).data["total"] == 0


@pytest.mark.parametrize(
    ("source", "rows"),
    [
        ("files", [COPY_ROWS[1], *FILLER_ROWS, COPY_ROWS[0]]),
        ("loki", [COPY_ROWS[1], *FILLER_ROWS[:600], COPY_ROWS[0]]),
        ("pods", [*FILLER_ROWS, COPY_ROWS[1], *FILLER_ROWS, COPY_ROWS[0]]),
    ],
    indirect=["source"],
)
def test_no_condition_shows_a_distant_copy_or_confirms_a_guess(source):
    runtime, _, _ = source
    query = f"SELECT message FROM logs WHERE {WINDOW} AND "
    assert "with <secret:" in runtime.call_tool("sql_query", {"query": query + "level = 'warn'"}).text
    queries = [f"{query} message LIKE '%{guess}%'" for guess in (SECRET[:4], "Rb8x")]
    results = [runtime.call_tool("sql_query", {"query": query}).data for query in queries]
    assert results[0]["rows"] == results[1]["rows"] == []
    assert results[0]["reads"][0]["rows"] == results[1]["reads"][0]["rows"]


def test_only_full_text_has_the_fields_of_a_store_and_a_note_counts_them(product, serve):
    elastic = Elastic()
    elastic.add("logs-1", minutes_ago(5).isoformat(), "charge failed", order_id="order77")
    elastic.add("logs-1", minutes_ago(5).isoformat(), "refund of order77")
    runtime = product({"prod": {"kind": "elasticsearch", "url": serve(elastic), "index": "logs-*"}})
    query = f"SELECT message FROM logs WHERE {WINDOW} AND {{}} LIKE '%der7%' ORDER BY 1"
    evidence = runtime.call_tool("sql_query", {"query": query.format("full_text")})
    assert evidence.data["rows"] == [["charge failed"], ["refund of order77"]]
    evidence = runtime.call_tool("sql_query", {"query": query.format("message")})
    assert evidence.data["rows"] == [["refund of order77"]]
    assert "1 further line" in evidence.text and "full_text" in evidence.text


def test_a_like_beyond_the_scan_is_partial_and_a_level_is_not(product, serve):
    rows = ["ERROR declined id=ord_55501234", COPY_ROWS[1], *FILLER_ROWS[:300]]
    rows += ["INFO paid ord-555012345", COPY_ROWS[0]]
    shelf = STAND_INS["loki"](serve)
    shelf.write([Written(minutes_ago(30 - index / 20), row) for index, row in enumerate(rows)])
    runtime = product({"prod": {**shelf.settings, "scan_lines": 100}}, redaction=INITIAL_REDACTION_SETTINGS)
    query = f"SELECT count(*) FROM logs WHERE {WINDOW} AND "
    evidence = runtime.call_tool("sql_query", {"query": query + "message LIKE '%ord_55501234%'"})
    assert evidence.data["rows"] == [[2]]
    assert evidence.text.startswith("Partial") and "whole word" in evidence.text
    evidence = runtime.call_tool("sql_query", {"query": query + "level = 'error'"})
    assert (evidence.data["rows"], evidence.data["missing"]) == ([[1]], [])
    evidence = runtime.call_tool("sql_query", {"query": query + "(fields->>'id') = 'ord_55501234'"})
    assert evidence.data["rows"] == [[1]]
    evidence = runtime.call_tool("sql_query", {"query": query + "level = 'warn' AND message LIKE '%Rb8w%'"})
    assert (evidence.data["rows"], evidence.data["missing"]) == ([[0]], [])
    evidence = runtime.call_tool("sql_query", {"query": query + "message LIKE '%well%'"})
    assert "`ts`" in evidence.text and "`end`" not in evidence.text


def test_a_secret_that_the_engine_puts_together_goes_to_no_reader():
    scan = Scan(("message",), patterns={"message": (f"%{WORLDS[0][1]}%",)})
    assert choose_texts(scan, "message", Redactor()) == ("", "")
