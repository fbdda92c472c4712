"""In every log reader, each line belongs to exactly one record."""

from __future__ import annotations

import random
import re
import subprocess
from collections import Counter
from datetime import timedelta
from pathlib import Path

import pytest

from interlock.replay.server import create_replay_server
from interlock.tools.analysis.sql.inputs import Attachment, QueryInputs
from interlock.tools.sources.logs.jsonl import JsonLinesLogs
from interlock.tools.sources.logs.settings import LOG_STORE_KINDS
from tests.fakes.elastic_server import Elastic
from tests.support.lanes import missing
from tests.support.log_stores import serve_lines
from tests.support.secret_logs import NO_RIGHT, format_container_row
from tests.tools.sources.logs.conftest import ANA, minutes_ago
from tests.tools.sources.logs.seeded_stores import Written

pytestmark = pytest.mark.system
READERS = (*LOG_STORE_KINDS.built_in_kinds, "container files", "recorded files", "pods", "attachment")
JOURNAL_WRITER = Path("/lib/systemd/systemd-journal-remote")
RECORD_FORMS = (
    ['{"time":"TIME","level":"info","msg":"served MARK"}'],
    ['{"time":"TIME","level":"info","msg":"","path":"/MARK"}'],
    ['{"time":"TIME","level":"error","msg":" ","path":"/MARK"}'],
    ['{"time":"TIME","msg":"","path":"/MARK"}'],
    ['{"time":"TIME","level":"error","path":"/MARK"}'],
    ['{"time":"TIME","level":"error","msg":null,"path":"/MARK"}'],
    ['{"time":"TIME","level":"error","msg":"TimeoutError: no answer","path":"/MARK"}'],
    ['{"time":"TIME","level":"error","msg":"  no answer","path":"/MARK"}'],
    ['time=TIME level=info msg="" path=/MARK'],
    ["TIME INFO served MARK"],
    ["TIME INFO served MARK", ""],
    ["TIME ERROR failed MARK", "Traceback (most recent call last):", '  File "MARK.py"', "KeyError: MARK"],
    ["TIME ERROR failed MARK", "\tat com.shop.MARK(Pay.java:17)", "", "Caused by: java.io.IOException: MARK"],
    [
        "TIME [17] ERROR:  duplicate key MARK",
        "TIME [17] DETAIL:  Key MARK",
        "TIME [17] STATEMENT:  INSERT MARK",
    ],
    ["TIME [18] ERROR:  no table MARK", "TIME [18] STATEMENT:  SELECT MARK", "\tFROM MARK"],
)


def draw_records(seed):
    """Return each record's time and rows. Every row that is not blank has a mark, and some records come twice."""
    generator = random.Random(seed)
    start = minutes_ago(30).replace(microsecond=0)
    records = []
    for number, form in enumerate(generator.sample(RECORD_FORMS * 4, len(RECORD_FORMS) * 4)):
        at = start + timedelta(milliseconds=100 * number)
        rows = [
            row.replace("TIME", f"{at:%Y-%m-%dT%H:%M:%S.%f}Z").replace("MARK", f"mark{number}x{index}")
            for index, row in enumerate(form)
        ]
        records += [(at, rows)] * generator.choice((1, 1, 2))
    return records


def count_records_by_marks(texts):
    return Counter(frozenset(re.findall(r"mark\d+x\d", text)) for text in texts)


def write_journal(path, lines):
    if not JOURNAL_WRITER.exists():
        missing("not run: systemd-journal-remote is not installed")
    entries = [
        f"__REALTIME_TIMESTAMP={int(line.at.timestamp() * 10**6)}\n__MONOTONIC_TIMESTAMP={number}\n"
        f"_BOOT_ID={'3a' * 16}\nMESSAGE={line.text}\n\n"
        for number, line in enumerate(lines, 1)
    ]
    command = [JOURNAL_WRITER, f"--output={path}", "-"]
    subprocess.run(command, input="".join(entries).encode(), check=True, capture_output=True)


@pytest.fixture
def read_records(request, tmp_path, serve, product):
    """Return a function that gives lines to a reader, and returns the text of each record that SQL gets."""

    def select_texts(runner, table="logs WHERE ts > now() - INTERVAL 1 HOUR", column="full_text"):
        query = f"SELECT regexp_extract_all({column}, 'mark\\d+x\\d')::VARCHAR FROM {table}"
        return [text for (text,) in runner.call_tool("sql_query", {"query": query}).data["rows"]]

    def read_lines(reader, lines):
        path = tmp_path / "logs" / "app.log"
        path.parent.mkdir()
        plain_text = "".join(f"{line.text}\n" for line in lines)
        container_text = "".join(format_container_row(line.at, line.text) for line in lines)
        path.write_text(container_text if reader == "container files" else plain_text)
        if reader == "attachment":
            runner = product({}).calls(ANA, "")
            runner.add_backend(QueryInputs(attachments=[Attachment("file app.log", plain_text)]))
            return select_texts(runner, "file()", "message")
        if reader == "recorded files":
            runner = product({}).calls(ANA, "")
            runner.add_backend(JsonLinesLogs(path.parent))
            return select_texts(runner)
        if reader == "pods":
            tree = request.getfixturevalue("tree")
            tree.objects("shop", "pods", request.getfixturevalue("make_pod")("web", "shop"))
            tree.log("shop", "web", "api.log", container_text.replace(" stdout F", "").encode())
            with create_replay_server(tree.replay(minutes_ago(0))) as server:
                return select_texts(product({}, clusters={"named": {"prod": {"url": server.url}}}))
        if reader == "journald":
            write_journal(path.with_suffix(".journal"), lines)
            settings = {"kind": reader, "paths": [str(path.with_suffix(".journal"))]}
        elif reader.endswith("files"):
            settings = {"kind": "files", "paths": [str(path)]}
        else:
            settings = serve_lines(reader, serve, lines)
        return select_texts(product({"prod": settings}, redaction=NO_RIGHT))

    return read_lines


@pytest.mark.parametrize("reader", READERS)
def test_each_line_belongs_to_exactly_one_record(reader, read_records):
    records = draw_records(seed=reader)
    rows = [(at, row) for at, record_rows in records for row in record_rows]
    lines = [Written(at + timedelta(milliseconds=index), row) for index, (at, row) in enumerate(rows)]
    expected_counts = count_records_by_marks("\n".join(record_rows) for _, record_rows in records)
    assert count_records_by_marks(read_records(reader, lines)) == expected_counts


def test_records_that_a_shipper_left_without_a_message_count_one_each(serve, product):
    elastic = Elastic()
    at = minutes_ago(5).isoformat()
    for path in ("/cart", "/cart", "/pay"):
        elastic.add("logs-1", at, "", level="info", RequestPath=path)
    runtime = product({"prod": {"kind": "elasticsearch", "url": serve(elastic), "index": "logs-*"}})
    query = "SELECT count(*) FROM logs WHERE ts > now() - INTERVAL 1 HOUR"
    assert runtime.call_tool("sql_query", {"query": query}).data["rows"] == [[3]]
