"""SQL and search see the same text, and what SQL hands to the reader changes no result."""

from __future__ import annotations

import json
import random
from datetime import timedelta

import pytest

from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS
from interlock.core.redaction import Redactor
from interlock.replay.server import create_replay_server
from interlock.tools.sql.messages import Scan
from interlock.tools.sql.tables.log_criteria import choose_texts
from tests.fakes.elastic_server import Elastic
from tests.support.secret_logs import NO_RIGHT, WORLDS, build_messages, format_container_row
from tests.tools.logs.conftest import minutes_ago
from tests.tools.logs.shelves import STAND_INS, Written

pytestmark = pytest.mark.system
WINDOW = "ts > now() - INTERVAL 1 HOUR"
ROWS = [
    *build_messages(*WORLDS[0]),
    *("INFO email sent", "INFO paid ord_77", "INFO paid ord-77"),
    *("ERROR crashed", "Traceback (most recent call last):", '  File "app.py"', "ValueError: no order"),
    json.dumps({"level": "warn", "msg": "refund late", "order": "ord_77"}),
]


@pytest.fixture(params=["files", "loki", "pods"])
def source(request, tmp_path, serve, product):
    """Return a client whose only log holds `ROWS`, the arguments that search it, and the time of its first line."""
    times = [minutes_ago(30) + timedelta(milliseconds=index) for index in range(len(ROWS))]
    if request.param == "pods":
        tree = request.getfixturevalue("tree")
        tree.objects("shop", "pods", request.getfixturevalue("make_pod")("web", "shop"))
        log = "".join(map(format_container_row, times, ROWS)).replace(" stdout F", "")
        tree.log("shop", "web", "api.log", log.encode())
        with create_replay_server(tree.replay(minutes_ago(0))) as server:
            yield (
                product({}, clusters={"named": {"prod": {"url": server.url}}}),
                {"namespace": "shop"},
                times[0],
            )
        return
    if request.param == "files":
        (tmp_path / "app.log").write_text("".join(map(format_container_row, times, ROWS)))
        settings = {"kind": "files", "paths": [str(tmp_path / "app.log")]}
    else:
        shelf = STAND_INS["loki"](serve)
        shelf.write(list(map(Written, times, ROWS)))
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
    counts = count_in_all_lines(runtime, [f"contains(lower(message), '{text.lower()}')" for text in texts])
    searches = [runtime.call_tool("log_search", {"text": text, **scope}) for text in texts]
    assert counts.data["rows"] == [[search.data["total"] for search in searches]], texts
    assert f"{first_time:%H:%M:%S}" in counts.text
    assert f"{first_time:%H:%M:%S}" in searches[-1].data["searched"]


@pytest.mark.parametrize("source", ["files", "loki"], indirect=True)
def test_a_condition_that_the_reader_gets_keeps_its_meaning(source):
    runtime, _, _ = source
    conditions = ["level = 'error'", "message LIKE '%ord_77%'", "message ILIKE '%LATE order%'"]
    conditions += ["contains(message, 'ann.lee@example.com')", "message LIKE '%absent%'"]
    (counts,) = count_in_all_lines(runtime, conditions).data["rows"]
    for condition, count in zip(conditions, counts, strict=True):
        query = f"SELECT count(*) FROM logs WHERE {WINDOW} AND {condition}"
        result = runtime.call_tool("sql_query", {"query": query}).data
        assert (result["rows"], result["missing"]) == ([[count]], []), condition
        assert not count or result["reads"][0]["rows"] < len(ROWS) / 2, condition


def test_like_finds_a_part_of_a_word_in_the_fields_of_a_store_that_indexes_words(product, serve):
    elastic = Elastic()
    elastic.add("logs-1", minutes_ago(5).isoformat(), "charge failed", order_id="order77")
    elastic.add("logs-1", minutes_ago(5).isoformat(), "refund of order77")
    runtime = product({"prod": {"kind": "elasticsearch", "url": serve(elastic), "index": "logs-*"}})
    query = f"SELECT count(*) FROM logs WHERE {WINDOW} AND message LIKE '%der7%'"
    assert runtime.call_tool("sql_query", {"query": query}).data["rows"] == [[2]]


def test_a_like_beyond_the_scan_is_partial_and_a_level_is_not(product, serve):
    rows = ["ERROR declined ord_55501234", *["INFO all is well"] * 300, "INFO paid ord-555012345"]
    shelf = STAND_INS["loki"](serve)
    shelf.write([Written(minutes_ago(30 - index / 20), row) for index, row in enumerate(rows)])
    runtime = product({"prod": {**shelf.settings, "scan_lines": 100}}, redaction=INITIAL_REDACTION_SETTINGS)
    query = f"SELECT count(*) FROM logs WHERE {WINDOW} AND "
    evidence = runtime.call_tool("sql_query", {"query": query + "message LIKE '%ord_55501234%'"})
    assert evidence.data["rows"] == [[2]]
    assert evidence.text.startswith("Partial") and "whole word" in evidence.text
    evidence = runtime.call_tool("sql_query", {"query": query + "level = 'error'"})
    assert (evidence.data["rows"], evidence.data["missing"]) == ([[1]], [])


def test_a_secret_that_the_engine_puts_together_goes_to_no_reader():
    scan = Scan(("message",), patterns={"message": (f"%{WORLDS[0][1]}%",)})
    assert choose_texts(scan, "message", Redactor()) == ("", "")
