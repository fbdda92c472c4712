"""A search or a query that leaves lines unparsed hides and counts what parsing every line does."""

from __future__ import annotations

import json
import random
import re
from dataclasses import replace
from functools import partial

import pytest

from interlock.core.policy.unredacted_search import INITIAL_REDACTION_SETTINGS
from interlock.tools.sources.logs.backend import LogQuery, UnparsedLine
from interlock.tools.sources.logs.neighbours import WIDE_GAP
from interlock.tools.sources.logs.redacted_search import search_local_lines
from interlock.tools.sources.logs.store import (
    StoreRecord,
    collect_newest_matches,
    convert_record_to_log_line,
)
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
)
from tests.support.secret_logs import REDACTION

pytestmark = pytest.mark.system
SQL_QUERIES = (
    "SELECT fields->>'route', count(*) FROM logs('{}') GROUP BY 1 ORDER BY 1",
    "SELECT level, status, count(*), min(ts), sum(duration_ms) FROM logs('{}') GROUP BY ALL ORDER BY ALL",
    "SELECT sum(hash(message)), sum(hash(fields)), sum(hash(full_text, ts)) FROM logs('{}')",
)


def describe_result(evidence):
    """A marker's number tells only which hidden values are equal."""
    return re.sub(r"#\d+", "", json.dumps([evidence.data, evidence.limits]))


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


def build_records(rows):
    return [
        StoreRecord(at, json.dumps(row) if isinstance(row, dict) else row, {}, str(at), namespace="shop")
        for at, row in iter_timed_rows(rows)
    ]


def convert_records(records):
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
    records = build_records(rows)
    parsed_lines = [line.parse_record() for line in convert_records(records)]
    pages = []
    for query in (*queries, LogQuery(regex=r"for \S+ again", limit=5), LogQuery(text="again", level="warn")):
        page, cleaned_secrets = search_store_lines(convert_records(records), query)
        assert (page, cleaned_secrets) == search_store_lines(parsed_lines, query)
        pages.append(page)
    assert pages[0].total == 3


@pytest.mark.parametrize("step", [1, -1])
def test_a_store_hides_a_copy_whose_name_is_beyond_the_neighbours_of_the_hit(step):
    secret = draw_secrets(0)[0]
    rows = [
        f"DEBUG login password={secret}",
        *["INFO all is well"] * 2 * WIDE_GAP,
        f"WARN {HIT} for {secret}",
    ]
    records = build_records(rows[::step])
    page, _ = search_store_lines(convert_records(records), LogQuery(text=HIT, limit=1_000))
    assert page.total == 1
    assert secret not in page.lines[0].text
    guess = LogQuery(text=f"for {secret[:6]}", limit=1_000)
    assert search_store_lines(convert_records(records), guess)[0].total == 0


def test_a_store_leaves_most_lines_without_a_hit_unparsed():
    lines = convert_records(build_records(["INFO all is well"] * 5_000))
    search_store_lines(lines, LogQuery(text=HIT))
    assert sum(line.parsed_line is not None for line in lines) < 100


def build_world_rows(world):
    """Every copy is near its name here, so each is hidden. The rows fill more than two blocks of a file."""
    secret = draw_secrets(world)[0]
    rows = [f"INFO {HIT} order={number} " + "and so on " * 60 for number in range(4_000)]
    for position in (3_990, 2_500, 10):
        rows[position:position] = [f"DEBUG login password={secret}", *[{"msg": HIT, "route": secret}] * 9]
    return rows


def describe_searches(runtime):
    guess = draw_secrets(0)[0]
    return [
        describe_result(runtime.call_tool("log_search", {**WINDOW, "text": text})) for text in (HIT, guess)
    ]


@pytest.mark.parametrize("layout", LAYOUTS)
def test_two_files_that_differ_in_their_secrets_look_the_same(product, tmp_path, layout):
    source = {"kind": "files", "paths": [str(tmp_path / "app.log")], "seconds": 300}
    runtime = product({"files": source}, redaction=INITIAL_REDACTION_SETTINGS)

    def describe_world(world):
        (tmp_path / "app.log").write_text(format_log(build_world_rows(world), layout))
        results = describe_searches(runtime)
        rows = runtime.call_tool("sql_query", {"query": SQL_QUERIES[0].format("files")}).data["rows"]
        return [*results, re.sub(r"#\d+", "", str(rows))]

    assert describe_world(0) == describe_world(1)


def test_two_stores_that_differ_in_their_secrets_look_the_same(product, serve):
    server = Victoria()
    source = {"kind": "victorialogs", "url": serve(server)}
    runtime = product({"store": source}, redaction=INITIAL_REDACTION_SETTINGS)

    def describe_world(world):
        server.tenants["0:0"] = []
        fill_victoria(server, build_world_rows(world))
        return describe_searches(runtime)

    assert describe_world(0) == describe_world(1)
