"""A log gives the same counts and times with and without continuation lines, and in every zone."""

from __future__ import annotations

import random
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from interlock.core.evidence.gaps import capture_gaps
from interlock.replay.server import create_replay_server
from interlock.tools.analysis.sql.inputs import Attachment, QueryInputs
from interlock.tools.sources.logs.lines import parse_log_line
from tests.support.secret_logs import NO_RIGHT, format_container_row
from tests.tools.sources.logs.conftest import ANA, minutes_ago
from tests.tools.sources.logs.seeded_stores import STAND_INS, Written

CONTINUATIONS = [
    ["Traceback (most recent call last):", '  File "pay.py", line 3, in run', "KeyError: 'needle'"],
    [
        "com.shop.PayException: no answer",
        "\tat com.shop.Pay.run(Pay.java:17)",
        "Caused by: java.io.IOException",
    ],
    ["Error: connect refused", "    at pay (/app/pay.js:17:9)"],
    ["SELECT needle", "FROM orders", "WHERE status=500"],
]
LEVEL_NAMES = {"info": "INFO", "warn": "WARNING", "error": "SEVERE"}
PASSWORD = "Zk3vTq9xWm2rLp7d"


def draw_records(seed, count=12):
    """Return the time, the level and the continuation lines of each record."""
    rng = random.Random(seed)
    start = minutes_ago(30).replace(microsecond=0)
    first_choices = {"error": 0, "warn": 1, "info": 3}
    levels = rng.choices([*LEVEL_NAMES], k=count)
    return [
        (start + timedelta(seconds=2 * index), level, rng.choice(CONTINUATIONS[first_choices[level] :]))
        for index, level in enumerate(levels)
    ]


def iter_rows(records, layout):
    for number, (at, level, continuation) in enumerate(records):
        name = LEVEL_NAMES[level]
        if layout == "java.util.logging":
            rows = [f"{at:%b %d, %Y %I:%M:%S %p} UTC org.acme.Billing charge", f"{name}: order {number}"]
        else:
            rows = [f"{at:%d-%b-%Y %H:%M:%S} UTC {name} order {number}"]
        rows += [] if layout == "one line" else continuation
        yield from ((at + timedelta(milliseconds=index), row) for index, row in enumerate(rows))


@pytest.fixture(params=["attachment", "files", "container files", "loki", "pods"])
def open_log(request, tmp_path, serve, product):
    """Return a function that stores rows. It returns a tool runner, the SQL table and the search's scope."""
    servers = []

    def store_rows(rows):
        text = "".join(f"{row}\n" for _, row in rows)
        container_text = "".join(format_container_row(at, row) for at, row in rows)
        if request.param == "attachment":
            runner = product({}).calls(ANA, "")
            runner.add_backend(QueryInputs(attachments=[Attachment("file app.log", text)]))
            return runner, "file() WHERE true", None
        table = "logs WHERE ts > now() - INTERVAL 1 HOUR"
        if request.param == "pods":
            tree = request.getfixturevalue("tree")
            tree.objects("shop", "pods", request.getfixturevalue("make_pod")("web", "shop"))
            tree.log("shop", "web", "api.log", container_text.replace(" stdout F", "").encode())
            servers.append(create_replay_server(tree.replay(minutes_ago(0))))
            clusters = {"named": {"prod": {"url": servers[-1].__enter__().url}}}
            return product({}, clusters=clusters), table, {"namespace": "shop"}
        if request.param in STAND_INS:
            shelf = STAND_INS[request.param](serve)
            shelf.write([Written(at, row) for at, row in rows])
            return product({"prod": dict(shelf.settings)}, redaction=NO_RIGHT), table, {}
        (tmp_path / "app.log").write_text(text if request.param == "files" else container_text)
        settings = {"kind": "files", "paths": [str(tmp_path / "app.log")]}
        return product({"prod": settings}, redaction=NO_RIGHT), table, {}

    yield store_rows
    for server in servers:
        server.__exit__(None, None, None)


def select_rows(runner, query):
    return runner.call_tool("sql_query", {"query": query}).data["rows"]


@pytest.mark.system
@pytest.mark.parametrize("layout", ["one line", "several lines", "java.util.logging"])
def test_continuation_lines_change_no_count_and_no_time(open_log, layout):
    records = draw_records(layout)
    runner, table, scope = open_log(list(iter_rows(records, layout)))
    rows = select_rows(runner, f"SELECT epoch(ts)::BIGINT, level, status FROM {table} ORDER BY 1")
    assert rows == [[at.timestamp(), level, None] for at, level, _ in records]
    if layout != "one line":
        levels = [[level] for _, level, continuation in records if "needle" in str(continuation)]
        assert (
            select_rows(runner, f"SELECT level FROM {table} AND message LIKE '%needle%' ORDER BY ts")
            == levels
        )
    if scope is not None:
        search = runner.call_tool("log_search", {"level": "warn", **scope})
        assert search.data["total"] == sum(level != "info" for _, level, _ in records)


@pytest.mark.system
def test_a_secret_stays_hidden_in_a_record_and_across_records(open_log):
    at = minutes_ago(5)
    rows = [f"{at:%d-%b-%Y %H:%M:%S} UTC ERROR bad settings", "env:", "- name: DB_PASSWORD"]
    rows += [f"  value: {PASSWORD}", f"{at:%d-%b-%Y %H:%M:%S} UTC ERROR retrying", f"  with {PASSWORD}"]
    runner, table, scope = open_log(
        [(at + timedelta(milliseconds=index), row) for index, row in enumerate(rows)]
    )
    for condition in ("true", "level = 'error'", "message LIKE '%retrying%'", "message LIKE '%settings%'"):
        shown = str(select_rows(runner, f"SELECT message FROM {table} AND {condition}"))
        assert "<secret:" in shown and PASSWORD not in shown, condition
    assert select_rows(runner, f"SELECT count(*) FROM {table} AND message LIKE '%{PASSWORD[:5]}%'") == [[0]]
    if scope is not None:
        assert PASSWORD not in runner.call_tool("log_search", {"level": "error", **scope}).text


@pytest.mark.system
@pytest.mark.parametrize("open_log", ["files", "pods", *STAND_INS], indirect=True)
def test_a_search_by_level_hides_a_value_that_only_another_row_names(open_log, request):
    documents = [["password: |", "  {}"], ["password:", "  {}"], ["db:", "  password:", "    {}"]]
    documents += [["apiVersion: v1", "kind: Secret", "data:", "  dsn: {}"]]
    rows = []
    for number, document in enumerate(documents * 4):
        at = minutes_ago(30 - number)
        texts = [f"{at:%d-%b-%Y %H:%M:%S} UTC ERROR bad settings", *document, "  ", "retries:", "  left: 3"]
        secret = f"e0{number:02}{PASSWORD}"
        rows += [
            (at + timedelta(milliseconds=index), text.format(secret)) for index, text in enumerate(texts)
        ]
    runner, _, scope = open_log(rows)
    search = runner.call_tool("log_search", {"level": "error", **scope})
    assert search.data["total"] == 16
    assert PASSWORD not in f"{search.text} {search.data}"
    if request.node.callspec.id in ("files", "pods", "loki"):  # in the others, each row has fields of its own
        assert "left: 3" in str(search.data)


@pytest.mark.system
@pytest.mark.parametrize("open_log", ["files", "loki"], indirect=True)
@pytest.mark.parametrize("row", ["  Fatal-{}", "  Error-{} # rotated", "  {} error"])
def test_a_value_with_the_word_of_a_level_stays_hidden(open_log, row, request):
    at = minutes_ago(5)
    rows = [f"{at:%d-%b-%Y %H:%M:%S} UTC INFO settings", "password:", row.format(PASSWORD), "  error=timeout"]
    runner, _, scope = open_log([(at + timedelta(milliseconds=index), row) for index, row in enumerate(rows)])
    search = runner.call_tool("log_search", {"level": "error", **scope})
    assert PASSWORD not in f"{search.text} {search.data}"
    assert "left out" not in search.text
    assert "error=timeout" in search.text or request.node.callspec.id.endswith("files")


@pytest.mark.system
@pytest.mark.parametrize("open_log", ["attachment", "files", "loki"], indirect=True)
@pytest.mark.parametrize("level", ["INFO", "WARNING", "ERROR"])
def test_each_crash_is_an_error_whatever_stands_above_it(open_log, level):
    at = minutes_ago(5)
    rows = [f"{at:%d-%b-%Y %H:%M:%S} UTC {level} served", *CONTINUATIONS[0] * 3]
    runner, table, scope = open_log(
        [(at + timedelta(milliseconds=index), row) for index, row in enumerate(rows)]
    )
    query = f"SELECT count(*), count(*) FILTER (level = 'error') FROM {table}"
    assert select_rows(runner, query) == [[3 + (level != "ERROR"), 3]]
    if scope is not None:
        assert runner.call_tool("log_search", {"level": "error", **scope}).data["total"] == 3


@pytest.mark.system
@pytest.mark.parametrize("open_log", ["attachment", "files", "loki"], indirect=True)
@pytest.mark.parametrize("event", ["payment declined", "payment declined for {}", "{0}{0} was declined"])
def test_events_without_a_time_count_one_each(open_log, event):
    at = minutes_ago(5)
    rows = [
        f"{at:%d-%b-%Y %H:%M:%S} UTC INFO started",
        *map(event.format, ["ann", "bob", "17", "eve", "kim"]),
    ]
    runner, table, _ = open_log([(at + timedelta(milliseconds=index), row) for index, row in enumerate(rows)])
    assert select_rows(runner, f"SELECT count(*) FROM {table} AND message LIKE '%declined%'") == [[5]]


@pytest.mark.system
@pytest.mark.parametrize("open_log", ["files"], indirect=True)
def test_a_record_is_whole_at_the_edge_of_a_batch(open_log):
    at = minutes_ago(5)
    records = [(at, "error", CONTINUATIONS[0] * (number in (249, 499, 750))) for number in range(1_300)]
    runner, table, _ = open_log(list(iter_rows(records, "several lines")))
    query = f"SELECT count(*), count(*) FILTER (message LIKE '%order%needle%') FROM {table}"
    assert select_rows(runner, query) == [[1_300, 3]]


@pytest.mark.parametrize(
    "layout", ["[%d-%b-%Y %H:%M:%S {}] boom", "%Y-%m-%d %H:%M:%S.%f {} boom", "[%Y-%m-%d %H:%M:%S {}] boom"]
)
@pytest.mark.parametrize(
    "zone", ["Europe/Berlin", "America/Argentina/Buenos_Aires", "Asia/Kathmandu", "Etc/GMT+5", "US/Pacific"]
)
def test_a_time_is_the_same_in_every_named_zone(layout, zone):
    for at in (datetime(2026, 1, 3, 14, tzinfo=UTC), datetime(2026, 7, 3, 23, 30, tzinfo=UTC)):
        assert parse_log_line(at.astimezone(ZoneInfo(zone)).strftime(layout.format(zone))).at == at


@pytest.mark.parametrize(
    ("text", "is_reported"),
    [
        ("[03-Jan-2026 15:00:00 Mars/Olympus] boom", True),
        ("2026-01-03 15:00:00 Europe/Berln boom", True),
        ("2026-01-03 15:00:00 XYT [17] LOG:  boom", True),
        ("[2026-01-03 15:00:00 CRIT] boom", False),
        ("2026-01-03 15:00:00 HTTP/2 boom", False),
        ("[03-Jan-2026 15:00:00 Singapore] boom", False),
    ],
)
def test_only_an_unknown_zone_is_reported(text, is_reported):
    with capture_gaps() as gap_log:
        assert text.split()[2].strip("]") in parse_log_line(text).message
    assert any("time zone" in gap.text for gap in gap_log.list_gaps()) == is_reported
