"""A search or a query that leaves lines unparsed hides and counts what parsing every line does."""

from __future__ import annotations

import json
import random
import re
from dataclasses import replace
from functools import partial

import pytest

from evals.runner import answered
from evals.scripted import Says, ScriptedModel
from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS
from interlock.tools.logs.backend import LogQuery, UnparsedLine
from interlock.tools.logs.redacted_search import search_local_lines
from interlock.tools.logs.settings import LogSourceSettings
from interlock.tools.logs.store import (
    StoreRecord,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.logs.stores.files import FileStore
from tests.fakes.victoria_server import Victoria
from tests.support.planted_logs import (
    HIT,
    LAYOUTS,
    WINDOW,
    build_rows,
    draw_secrets,
    fill_victoria,
    format_log,
    iter_timed_rows,
    list_namings,
)
from tests.support.secret_logs import REDACTION

pytestmark = pytest.mark.system
FILE_ROWS = 9_000
"""Enough for four blocks."""
SQL_QUERIES = (
    "SELECT fields->>'route', count(*) FROM logs('{}') GROUP BY 1 ORDER BY 1",
    "SELECT level, status, count(*), min(ts), sum(duration_ms) FROM logs('{}') GROUP BY ALL ORDER BY ALL",
    "SELECT sum(hash(message)), sum(hash(fields)), sum(hash(full_text, ts)) FROM logs('{}')",
)


def open_files(product, folder, text):
    (folder / "app.log").write_text(text)
    return product({"files": {"kind": "files", "paths": [str(folder / "*.log")], "seconds": 300}})


def search_as_model(runtime, **arguments):
    runner = runtime.calls(runtime.principal, "")
    return runner.call_tool("log_search", {**WINDOW, **arguments}, accepts_lower_bounds=True)


def describe_result(evidence):
    """A marker's number tells only which hidden values are equal."""
    return re.sub(r"#\d+", "", json.dumps([evidence.data, evidence.limits]))


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("seed", [1, 2])
def test_the_model_gets_the_lines_of_an_exact_search(product, tmp_path, seed, layout):
    runtime = open_files(product, tmp_path, format_log(build_rows(seed, 0, FILE_ROWS), layout))
    guess = draw_secrets(0)[seed]
    for arguments in ({"text": HIT}, {"regex": "payment (retried|sent)"}, {"text": f"for {guess}"}):
        exact_result = runtime.call_tool("log_search", {**WINDOW, **arguments})
        model_result = search_as_model(runtime, **arguments)
        assert model_result.text == exact_result.text
        if exact_result.data["total"] > 1_000:
            assert model_result.data["total"] == 100
            assert model_result.limits[0].startswith("older lines may match too")
        else:
            assert describe_result(model_result) == describe_result(exact_result)


@pytest.mark.parametrize("layout", LAYOUTS)
def test_an_old_line_still_hides_the_copy_in_a_new_one(product, tmp_path, layout):
    """The first block is always scanned, so the names are in the second, each on its own."""
    secrets = draw_secrets(0)
    runtime = open_files(product, tmp_path, "")
    hits = [f"INFO {HIT} order={number} " + "and so on " * 80 for number in range(1_400)]
    hidden_count = 0
    for index, secret in enumerate(secrets[:9]):
        # Frequent lines of one shape are candidates for being passed.
        naming_rows = list_namings(secret)[index] * 5
        rows = [*hits, *naming_rows, *hits, *hits, f"WARN {HIT} for {secret} again"]
        (tmp_path / "app.log").write_text(format_log(rows, layout))
        exact_result = runtime.call_tool("log_search", {**WINDOW, "text": HIT, "limit": 3})
        assert search_as_model(runtime, text=HIT, limit=3).text == exact_result.text, naming_rows[0]
        hidden_count += secret not in exact_result.text
    assert hidden_count >= 5


def test_a_secret_that_only_its_digits_reveal_is_learned_from_an_old_hit(product, tmp_path):
    secret = "3fa9c1d27be04a68"
    hits = [f"INFO {HIT} token={'0' * 16} " + "and so on " * 80] * 1_400
    rows = [*hits, hits[0].replace("0" * 16, secret), *hits, *hits, f"WARN {HIT} for {secret} again"]
    runtime = open_files(product, tmp_path, format_log(rows, "plain"))
    assert f"{HIT} for <secret:copy" in search_as_model(runtime, text=HIT, limit=1).text


@pytest.mark.parametrize("end", ["2026-01-01T11:03:00Z", "2026-01-01T11:00:10Z", WINDOW["end"]])
def test_the_model_gets_the_newest_lines_of_logs_that_were_joined(product, tmp_path, end):
    rows = build_rows(3, 0, FILE_ROWS)
    runtime = open_files(product, tmp_path, format_log(rows, "json") + format_log(rows[:4_000], "plain"))
    exact_result = runtime.call_tool("log_search", {**WINDOW, "text": HIT, "end": end})
    assert search_as_model(runtime, text=HIT, end=end).text == exact_result.text


def test_only_a_language_model_gets_no_exact_total(product, tmp_path):
    arguments = {**WINDOW, "text": HIT, "limit": 2}
    results = []

    def write_reply(messages, _tools):
        results.extend(message.text for message in messages if message.type == "tool")
        return Says("I looked.") if results else Says(calls=(("log_search", arguments),))

    (tmp_path / "app.log").write_text(format_log([f"INFO {HIT}"] * 400, "plain"))
    sources = {"files": {"kind": "files", "paths": [str(tmp_path / "app.log")]}}
    runtime = product(sources, model=lambda: ScriptedModel(script=write_reply))
    answered(runtime, "what do the logs say about retries?")
    assert "older lines may match too" in results[0]
    assert runtime.call_tool("log_search", arguments).data["total"] == 400


def test_older_hits_are_not_parsed(tmp_path):
    (tmp_path / "app.log").write_text(format_log([f"INFO {HIT} order={n}" for n in range(9_000)], "plain"))
    store = FileStore("files", LogSourceSettings(kind="files", paths=[str(tmp_path)]))
    parsed_lines = []
    query = LogQuery(
        text=HIT, accepts_lower_bound=True, confirm_match=lambda line: not parsed_lines.append(line)
    )
    assert search_local_lines(store.search, query, REDACTION).has_more
    assert len(parsed_lines) < 1_000


@pytest.mark.parametrize("hidden_count", [0, 300, 3_000])
def test_hits_in_a_hidden_namespace_change_nothing_that_the_model_sees(tmp_path, hidden_count):
    def search_world(hidden_text):
        for namespace, rows in (("team1", [HIT] * 200), ("team2", [hidden_text] * hidden_count)):
            records = [{"msg": f"INFO {row}", "kubernetes": {"namespace_name": namespace}} for row in rows]
            (tmp_path / f"{namespace}.log").write_text(format_log(records, "json"))
        store = FileStore("files", LogSourceSettings(kind="files", paths=[str(tmp_path)]))
        search = partial(store.search, may_see="team1".__eq__)
        page = search_local_lines(search, LogQuery(text=HIT, accepts_lower_bound=True), REDACTION)
        return replace(page, withheld_count=0)  # the caller replaces it

    page = search_world(HIT)
    assert page == search_world("something else")
    assert (page.total, page.has_more) == (200, False)


@pytest.mark.parametrize("layout", LAYOUTS)
def test_sql_gets_the_rows_of_reading_line_by_line(product, tmp_path, layout):
    rows = build_rows(5, 0, 20_000)[:4_000] + build_rows(4, 0, 1_000)
    path = tmp_path / "pods" / "shop_api-1_0a" / "api" / "0.log"
    path.parent.mkdir(parents=True)
    path.write_text(format_log(rows, layout))
    source = {"kind": "files", "paths": [str(path)]}
    # A source with labels tests each line on its own.
    sources = {"files": source, "labelled": {**source, "labels": {"container": "api"}}}
    runtime = product(sources)
    for query in SQL_QUERIES:
        rows_by_source = [
            runtime.call_tool("sql_query", {"query": query.format(source)}).data["rows"] for source in sources
        ]
        assert rows_by_source[0] == rows_by_source[1], query


def convert_rows(rows):
    records = [
        StoreRecord(at, json.dumps(row) if isinstance(row, dict) else row, {}, str(at), namespace="shop")
        for at, row in iter_timed_rows(rows)
    ]
    return [
        UnparsedLine(
            json.dumps(record.text, ensure_ascii=False).encode(),
            partial(convert_record_to_log_line, "store", record),
            record.text,
        )
        for record in reversed(records)
    ]


def search_store_lines(lines, query):
    pages = [lines[start : start + 1_000] for start in range(0, len(lines), 1_000)]
    redaction = replace(REDACTION, redactor=REDACTION.redactor.copy_for_call())
    page = search_local_lines(partial(collect_newest_matches, "store", pages, may_see=None), query, redaction)
    return page, redaction.redactor.copy_for_result("").clean_text(" ".join(draw_secrets(0)))


@pytest.mark.parametrize("seed", [1, 2])
def test_a_store_finds_and_learns_what_it_does_from_parsed_lines(seed):
    generator = random.Random(seed)
    rows = build_rows(seed, 0, 4_000)[-1_500:] + ["INFO all is well"] * 1_500
    rare_rows = [
        "WARN Straße lost",
        "WARN stras\x1b[0mse lost",
        "WARN strasse\u2028lost",
        {"msg": "stra\u200bsse lost"},
    ]
    for row in rare_rows:
        rows.insert(generator.randrange(len(rows)), row)
    guess = generator.choice(draw_secrets(0))
    queries = [LogQuery(text=text) for text in ("strasse lost", "again", guess, "user77", '"route": "Zq7')]
    for query in (*queries, LogQuery(regex=r"for \S+ again", limit=5), LogQuery(text="again", level="warn")):
        parsed_lines = [line.parse_record() for line in convert_rows(rows)]
        assert search_store_lines(convert_rows(rows), query) == search_store_lines(parsed_lines, query)
    assert search_store_lines(convert_rows(rows), queries[0])[0].total == 3


def test_a_store_leaves_most_lines_without_a_hit_unparsed():
    lines = convert_rows(["INFO all is well"] * 5_000)
    search_store_lines(lines, LogQuery(text=HIT))
    assert sum(line.parsed_line is not None for line in lines) < 100


@pytest.mark.parametrize("layout", LAYOUTS)
def test_two_worlds_that_differ_in_their_secrets_look_the_same(product, serve, tmp_path, layout):
    """Every copy is near its name here, so each is hidden."""
    server = Victoria()
    sources = {
        "files": {"kind": "files", "paths": [str(tmp_path / "app.log")], "seconds": 300},
        "store": {"kind": "victorialogs", "url": serve(server)},
    }
    runtime = product(sources, redaction=INITIAL_REDACTION_SETTINGS)
    guess = draw_secrets(0)[0]

    def describe_world(world):
        secret = draw_secrets(world)[0]
        rows = [f"INFO {HIT} order={number} " + "and so on " * 60 for number in range(4_000)]
        for position in (3_990, 2_500, 10):
            rows[position:position] = [f"DEBUG login password={secret}", *[{"msg": HIT, "route": secret}] * 9]
        (tmp_path / "app.log").write_text(format_log(rows, layout))
        server.tenants["0:0"] = []
        fill_victoria(server, rows)
        results = [
            search_as_model(runtime, source=source, text=text) for source in sources for text in (HIT, guess)
        ]
        query = SQL_QUERIES[0].format("files")
        rows = runtime.call_tool("sql_query", {"query": query}).data["rows"]
        return [*map(describe_result, results), re.sub(r"#\d+", "", str(rows))]

    assert describe_world(0) == describe_world(1)
