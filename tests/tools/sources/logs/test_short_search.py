"""A search that stops counting shows the lines of the whole search, and hides what that hides."""

from __future__ import annotations

import json
import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.hidden_values import HiddenValues
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.blocks import BLOCK_BYTES
from interlock.tools.sources.logs.line_filter import RedactedLineFilter
from interlock.tools.sources.logs.line_redaction import redact_line_runs
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.redacted_search import search_local_lines
from interlock.tools.sources.logs.skipped_secrets import _BlockSecrets
from tests.support.hidden_examples import list_hidden_values
from tests.support.secret_logs import REDACTION, list_document_rows, open_file_store

START = datetime(2026, 3, 2, 10, tzinfo=UTC)
FILLER = " and so on" * 55
BLOCK_ROWS = BLOCK_BYTES // (len(FILLER) + 80)
LAYOUTS = {
    "plain": lambda at, text: f"{at} WARN {text}",
    "json": lambda at, text: json.dumps({"time": at, "level": "warn", "msg": text}),
    "field": lambda at, text: json.dumps({"time": at, "level": "warn", "msg": "got it", "note": text}),
    "escaped": lambda at, text: json.dumps({"time": at, "msg": text}).replace("pass", "\\u0070ass"),
    "coloured": lambda at, text: f"{at} WARN {text}".replace("word", "\x1b[0mword"),
    "cell": lambda at, text: f'{at} WARN row 10:00:00,"{text.replace(chr(34), chr(34) * 2)}",7',
    "tag": lambda at, text: json.dumps({"time": at, "msg": "got it", "tags": [text]}),
    "container": lambda at, text: f"{at} stdout F {text}",
    "bare": lambda _at, text: text,
}


def format_time(number):
    return f"{START + timedelta(seconds=number // 10):%Y-%m-%dT%H:%M:%S}.0Z"


def build_row(number, text, namespace="shop"):
    record = {
        "time": format_time(number),
        "level": "warn",
        "k8s.namespace.name": namespace,
        "msg": text + FILLER,
    }
    return json.dumps(record) if number % 9 else LAYOUTS["plain"](record["time"], record["msg"])


def search_log(store, query, may_see=None):
    """Return the page, the texts as the result shows them, and the number of matches that were read."""
    redactor = Redactor(marker_key=b"key").copy_for_call()
    read_lines = []
    query = replace(query, confirm_match=lambda line: not read_lines.append(line))
    redaction = ReadRedaction(redactor, HiddenValues(redactor))
    page = search_local_lines(lambda query: store.search(query, may_see), query, redaction)
    texts = redactor.copy_for_result("").clean_texts([line.text for line in page.lines])
    return page, texts, len(read_lines)


def draw_log(generator, secrets):
    """Name each secret in an old line, often at the edge of a block, and copy it in one of the newest."""
    rows = []
    for number in range(8 * BLOCK_ROWS):
        text = "a timeout here" if generator.random() < 0.5 else "all is well"
        rows.append(build_row(number, text, generator.choice(["shop"] * 7 + ["bank"])))
    for secret in secrets:
        number = generator.randint(2, 5) * BLOCK_ROWS + generator.choice([-300, -30, 30, 700])
        word = generator.choice(["timeout", "timeout", "timeout=3000ms", "failed"])
        texts = [f"login {word} password={secret}"]
        if generator.random() < 0.3:
            texts = [f"{word} in", *generator.choice(list_document_rows(secret)[:4])]
        layout = generator.choice([*LAYOUTS.values()])
        rows[number:number] = [layout(format_time(number), text) for text in texts]
    return [*rows, *(build_row(9 * BLOCK_ROWS + 1, f"a timeout echo {secret}") for secret in secrets)]


@pytest.mark.system
@pytest.mark.parametrize("seed", range(8))
def test_a_short_search_shows_and_hides_what_the_whole_search_does(tmp_path, seed):
    generator = random.Random(seed)
    secrets = [f"Xk3v{generator.getrandbits(32):x}LmZ27" for _ in range(2)]
    store = open_file_store(tmp_path / "logs", draw_log(generator, secrets))
    criteria = generator.choice([{"text": "timeout"}, {"regex": "time(out|d)"}, {"level": "warn"}])
    query = LogQuery(**criteria, limit=generator.choice([5, 50]))
    may_see = generator.choice([None, "shop".__eq__, "bank".__eq__])
    whole_page, whole_texts, _ = search_log(store, query, may_see)
    page, texts, _ = search_log(store, replace(query, max_counted=60), may_see)
    assert [line.line_no for line in page.lines] == [line.line_no for line in whole_page.lines]
    assert texts == whole_texts
    assert (page.total, page.has_more, page.scanned) == (query.limit, True, whole_page.scanned)


@pytest.mark.system
def test_a_skipped_block_leaves_no_trace_in_the_page(tmp_path):
    query = LogQuery(text="timeout", start=START + timedelta(seconds=5), limit=5, max_counted=60)
    pages, read_counts = [], []
    for name in ("password", "passerby"):
        texts = ["a timeout here", "all is well"] * 3 * BLOCK_ROWS
        texts[3 * BLOCK_ROWS] = f"a timeout {name}=Xk3vPq9LmZ27"
        rows = [build_row(number, text) for number, text in enumerate(texts)]
        page, shown_texts, read_count = search_log(open_file_store(tmp_path / name, rows), query)
        pages.append((replace(page, lines=()), shown_texts))
        read_counts.append(read_count)
    assert pages[0] == pages[1]
    assert read_counts[0] > read_counts[1]


@pytest.mark.system
@pytest.mark.parametrize("ending", ["closed namespace", "older times", "after the window"])
def test_the_newest_lines_are_found_before_the_end_of_the_file(tmp_path, ending):
    middle = 7 * BLOCK_ROWS // 2
    rows = [build_row(number, "a timeout here" if number % 2 else "all is well") for number in range(middle)]
    first_number = 0 if ending == "older times" else middle + 10
    namespace = "bank" if ending == "closed namespace" else "shop"
    for number in range(first_number, first_number + middle - 100):
        rows.append(build_row(number, "a timeout there" if number % 2 else "all is well", namespace))
    store = open_file_store(tmp_path / "logs", rows)
    end = START + timedelta(seconds=middle // 10) if ending == "after the window" else None
    query = LogQuery(text="timeout", end=end, limit=5)
    page, texts, _ = search_log(store, replace(query, max_counted=60), "shop".__eq__)
    assert page.lines == search_log(store, query, "shop".__eq__)[0].lines
    assert texts == ["a timeout here" + FILLER] * 5


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_block_is_read_if_its_parsed_lines_teach_a_secret(layout):
    line_filter = RedactedLineFilter(LogQuery(text="timeout"), REDACTION)
    examples = [example.split("\n") for example, _ in list_hidden_values(1)]
    teaching_count = 0
    for texts in (*examples, *list_document_rows("Zebra7Quartz91xWq5")):
        rows = [LAYOUTS[layout](format_time(0), text) for text in texts]
        lines = [parse_log_line(row).to_log_line("", 0) for row in rows]
        redactor = Redactor().copy_for_call()
        redact_line_runs([lines, *([line] for line in lines)], redactor)
        if redactor.take_copy_hider():
            teaching_count += 1
            contents = (b"", "\n".join(rows).encode(), b"")
            assert _BlockSecrets(line_filter, contents).may_name_secret(), rows
    assert teaching_count > 20


@pytest.mark.parametrize(("line_count", "total"), [(1000, 1000), (1001, 100)])
def test_only_a_models_search_stops_counting(product, tmp_path, line_count, total):
    path = tmp_path / "app.log"
    path.write_text(f"{format_time(0)} WARN a timeout here\n" * line_count)
    runtime = product({"app": {"kind": "files", "paths": [str(path)]}})
    runner = runtime.calls(runtime.principal, "")
    args = {"text": "timeout", "start": format_time(-10)}
    evidence = runner.call_tool("log_search", args, needs_totals=False)
    assert evidence.data["total"] == total
    assert evidence.limits[0].startswith("older lines may match too") == (total < line_count)
    assert any("out of order can be missing" in limit for limit in evidence.limits) == (total < line_count)
    assert runner.call_tool("log_search", args).data["total"] == line_count
    count_evidence = runner.call_tool("log_search", {**args, "count_by": "pod"}, needs_totals=False)
    assert count_evidence.data["total"] == line_count
