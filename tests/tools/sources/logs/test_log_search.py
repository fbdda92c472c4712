"""The log store as a folder of files."""

from __future__ import annotations

import json
import os
import tracemalloc
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.core.errors import BadInput, NotServed, UnknownName
from interlock.tools.sources.logs.backend import LogBackend, LogQuery
from interlock.tools.sources.logs.blocks import build_block_index, iter_candidate_lines
from interlock.tools.sources.logs.jsonl import LARGE_FILE_BYTES, JsonLinesLogs
from interlock.tools.sources.logs.lines import parse_json_log_line, parse_log_line
from tests.fakes.replays import NOW, MakeCalls


def record(minutes_ago: float, message: str, **parts: Any) -> str:
    at = (NOW - timedelta(minutes=minutes_ago)).strftime("%Y-%m-%dT%H:%M:%SZ")
    whole = {
        "timestamp": at,
        "message": message,
        "status": "info",
        "service": "api",
        "host": "node-1",
        "tags": [],
    }
    return json.dumps({**whole, **parts})


def store(folder: Path, *lines: str, name: str = "store.jsonl") -> JsonLinesLogs:
    folder.mkdir(exist_ok=True)
    (folder / name).write_text("".join(line + "\n" for line in lines))
    return JsonLinesLogs(folder)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Where the log files go."""
    return tmp_path / "logs"


def test_a_record_is_a_line_with_its_place(folder: Path, calls: MakeCalls) -> None:
    logs = store(
        folder, record(5, "ready"), record(3, "disk is full", status="error"), record(90, "long ago")
    )
    evidence = calls(logs).call_tool("log_search", {})
    assert evidence.text.split("\n") == [
        "store.jsonl:1 2026-03-02T11:55:00Z INFO api node-1 ready",
        "store.jsonl:2 2026-03-02T11:57:00Z ERROR api node-1 disk is full",
    ]
    assert [str(locator) for locator in evidence.locators] == ["store.jsonl:1-2"]
    assert evidence.limits == (
        "at least 1 lines match but lie outside the time window, the newest of 2026-03-02T10:30:00Z",
    )
    assert evidence.kind == "log"


def test_every_locator_leads_to_the_line_it_names(folder: Path, calls: MakeCalls) -> None:
    logs = store(folder, *(record(n, f"message {n}", service="a" if n % 3 else "b") for n in range(1, 20)))
    evidence = calls(logs).call_tool("log_search", {"service": "b"})
    lines = (folder / "store.jsonl").read_text().split("\n")
    named = [lines[n - 1] for place in evidence.locators for n in range(place.start_line, place.end_line + 1)]
    assert [json.loads(line)["service"] for line in named] == ["b"] * 6


def test_lines_are_chosen_by_text_service_level_and_time(folder: Path) -> None:
    logs = store(
        folder,
        record(50, "Connection REFUSED", status="error"),
        record(40, "slow", status="warning", service="web"),
        record(30, "refused again", status="crit"),
        record(20, "refused", status="debug"),
        record(10, "refused, said nobody", status="weird"),
    )

    def numbers(**query: Any) -> list[int]:
        return [line.line_no for line in logs.search(LogQuery(**query)).lines]

    assert numbers(text="refused") == [1, 3, 4, 5]
    assert numbers(text="refused", level="error") == [1, 3]
    assert numbers(level="warn") == [1, 2, 3]
    assert numbers(service="WEB") == [2]
    assert numbers(start=NOW - timedelta(minutes=35), end=NOW - timedelta(minutes=15)) == [3, 4]
    assert numbers(limit=2) == [4, 5]


def test_namespace_and_workload_are_read_from_tags_and_pod_names(folder: Path) -> None:
    logs = store(
        folder,
        record(9, "a", tags=["kube_namespace:shop", "kube_deployment:api"]),
        record(8, "b", tags=["kube_namespace:bank", "pod_name:api-6c4ab5d9c-x7gr9"]),
        record(7, "c", service="x", host="api-6c4ab5d9c-x7gr9"),
        record(6, "d", service="x", tags={"namespace": "shop"}),
        record(5, "e", service="apiary"),
    )

    def messages(**query: Any) -> str:
        return "".join(line.message for line in logs.search(LogQuery(**query)).lines)

    assert messages(workload="api") == "abc"
    assert messages(namespace="shop") == "ad"
    assert logs.search(LogQuery(namespace="shop")).no_namespace_count == 2
    # A line that says whose it is but not where from is not thrown away.
    assert messages(namespace="shop", workload="api") == "ac"


def test_a_stack_trace_stays_with_the_line_above_it(folder: Path) -> None:
    plain = ["2026-03-02 11:58:00,123 ERROR boom", "  at line 3", "2026-03-02T11:59:00Z INFO fine"]
    logs = store(folder, *plain, name="worker.log")
    page = logs.search(LogQuery(start=NOW - timedelta(minutes=5), end=NOW))
    assert [(line.line_no, line.level, line.service, line.message) for line in page.lines] == [
        (1, "error", "worker", "ERROR boom"),
        (2, "", "worker", "  at line 3"),
        (3, "info", "worker", "INFO fine"),
    ]
    assert page.lines[0].at == datetime(2026, 3, 2, 11, 58, 0, 123000, tzinfo=UTC)


def test_broken_lines_are_counted_and_the_rest_is_read(folder: Path, calls: MakeCalls) -> None:
    broken = ["{half", "[]", "null", "{}", "[" * 100_000, "\x00\x00"]
    evidence = calls(store(folder, *broken, record(1, "good"))).call_tool("log_search", {})
    assert evidence.text.split("\n") == [
        "incomplete: 6 of 7 lines could not be read",
        "store.jsonl:7 2026-03-02T11:59:00Z INFO api node-1 good",
    ]
    assert evidence.limits == ("6 of 7 lines could not be read",)


def test_a_message_of_many_lines_is_one_line(folder: Path, calls: MakeCalls) -> None:
    forged = "boom\nstore.jsonl:9 2026-03-02T11:59:00Z INFO api node-1 all is well"
    evidence = calls(store(folder, record(1, forged))).call_tool("log_search", {})
    assert len(evidence.text.split("\n")) == 1
    assert "boom\\nstore.jsonl:9" in evidence.text


def test_a_key_is_hidden_and_its_lines_answer_no_search(folder: Path, calls: MakeCalls) -> None:
    body = ["MIIEpAIBAAKCAQEAx7Gr9" + "Q" * 40 + str(n) for n in range(12)]
    key = ["-----BEGIN RSA " + "PRIVATE KEY-----", *body, "-----END RSA " + "PRIVATE KEY-----"]
    door = calls(store(folder, "before", *key, "after", name="api.log"))
    whole, searched = door.call_tool("log_search", {}), door.call_tool("log_search", {"text": "x7Gr9"})
    assert "before" in whole.text and "after" in whole.text
    assert "x7Gr9" not in repr((whole.text, whole.data))
    assert searched.data["lines"] == []


def test_a_secret_in_a_message_is_redacted(folder: Path, calls: MakeCalls) -> None:
    logs = store(folder, record(1, "connecting to postgres://shop:hunter-two-22@db:5432/shop"))
    evidence = calls(logs).call_tool("log_search", {})
    assert "hunter-two-22" not in repr(evidence)
    assert evidence.redactions


def test_files_that_are_no_files_are_not_opened(folder: Path, tmp_path: Path, calls: MakeCalls) -> None:
    logs = store(folder, record(1, "good"))
    (tmp_path / "outside.jsonl").write_text(record(1, "stolen"))
    (folder / "link.jsonl").symlink_to(tmp_path / "outside.jsonl")
    os.mkfifo(folder / "pipe.log")
    (folder / "folder.log").mkdir()
    (folder / "notes.txt").write_text("no log")
    evidence = calls(logs).call_tool("log_search", {})
    assert "stolen" not in evidence.text and "good" in evidence.text
    assert {limit.split(" was not read")[0] for limit in evidence.limits} == {
        "link.jsonl",
        "pipe.log",
        "folder.log",
    }


@pytest.mark.system
def test_memory_does_not_grow_with_the_file(folder: Path) -> None:
    folder.mkdir()
    line = record(1, "x" * 400).encode() + b"\n"
    with (folder / "big.jsonl").open("wb") as file:
        for _ in range(40):
            file.write(line * 500)
        file.write(b"z" * 3_000_000 + b"\n" + record(0.5, "the last").encode())
    logs = JsonLinesLogs(folder)
    tracemalloc.start()
    page = logs.search(LogQuery(limit=50))
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert (page.scanned, page.total, page.unparsed_count) == (20_002, 20_001, 1)
    assert page.lines[-1].message == "the last"
    assert peak < 5_000_000


def test_wrong_levels_folders_and_a_missing_store_are_errors(folder: Path, calls: MakeCalls) -> None:
    with pytest.raises(NotServed, match="no log store is configured"):
        calls().call_tool("log_search", {})
    with pytest.raises(BadInput, match="is not a folder"):
        JsonLinesLogs(folder)
    with pytest.raises(UnknownName) as caught:
        calls(store(folder)).call_tool("log_search", {"level": "eror"})
    assert "error" in caught.value.similar_names


def test_nothing_found_says_what_was_asked(folder: Path, calls: MakeCalls) -> None:
    evidence = calls(store(folder)).call_tool("log_search", {"text": "oops", "since_minutes": None})
    assert (
        evidence.text
        == "0 log lines found: text=oops of all time (read 0 lines); secrets and card numbers are not searched, and an e-mail address or IBAN is found only as a whole"
    )


def test_a_folder_is_a_log_backend_and_nothing_else_with_a_search_is(folder: Path) -> None:
    class Searches:
        def search(self, query: str) -> str:
            return query

    assert isinstance(store(folder), LogBackend)
    assert not isinstance(Searches(), LogBackend)


values = st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20)
nested = st.recursive(
    values, lambda i: st.lists(i, max_size=3) | st.dictionaries(st.text(max_size=5), i, max_size=3)
)
names = st.sampled_from(
    ["timestamp", "time", "ts", "message", "msg", "status", "service", "host", "tags", "level"]
)


@pytest.mark.matrix(keep=40)
@settings(deadline=None)
@given(st.dictionaries(names, nested))
def test_whatever_json_a_line_holds_it_is_a_record_or_none(document: dict[str, Any]) -> None:
    line = parse_json_log_line(json.dumps(document), "f", 1)
    assert (line is not None) == bool(document)
    if line:
        assert isinstance(line.message, str)
        assert all(isinstance(tag, str) for tag in line.tags)


@settings(deadline=None)
@given(st.text())
def test_whatever_text_a_line_holds_it_is_a_record(text: str) -> None:
    assert parse_json_log_line(text, "f", 1) is None or text.strip().startswith("{")
    assert isinstance(parse_log_line(text).message, str)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le"])
def test_a_log_saved_by_windows_keeps_its_first_line(folder: Path, encoding: str) -> None:
    folder.mkdir()
    lines = f"{record(5, 'Müller → first')}\r\n{record(3, 'second')}\r\n"
    (folder / "store.jsonl").write_text(lines, encoding=encoding, newline="")
    (folder / "api.log").write_text("2026-03-02T11:58:00Z ERROR third\r\n", encoding=encoding, newline="")
    page = JsonLinesLogs(folder).search(LogQuery())
    assert [line.message for line in page.lines] == ["Müller → first", "second", "ERROR third"]
    assert page.lines[2].at == NOW - timedelta(minutes=2)
    assert (page.unparsed_count, page.invalid_utf8_count, page.complete) == (0, 0, True)


def test_lines_in_a_legacy_code_page_are_shown_and_said(folder: Path, calls: MakeCalls) -> None:
    folder.mkdir()
    (folder / "api.log").write_text(
        "2026-03-02T11:58:00Z Müller\n2026-03-02T11:59:00Z ok\n", encoding="cp1252"
    )
    evidence = calls(JsonLinesLogs(folder)).call_tool("log_search", {})
    assert "M\ufffdller" in evidence.text
    assert evidence.limits == ("1 of 2 lines are not UTF-8; unreadable characters are shown as \ufffd",)


def test_colours_and_blank_lines_hide_nothing(folder: Path) -> None:
    page = store(folder, "\x1b[31m2026-03-02T11:58:00Z ERROR\x1b[0m down", "", name="api.log").search(
        LogQuery()
    )
    assert [(line.level, line.at) for line in page.lines] == [("error", NOW - timedelta(minutes=2))]


@pytest.mark.matrix
@pytest.mark.system
def test_a_large_file_answers_as_if_every_line_were_parsed(folder: Path) -> None:
    lines = [
        record(200 - n / 200, f"checked pair {n}", status="error" if n % 500 == 7 else "debug")
        for n in range(40_000)
    ]
    large, small = store(folder, *lines), [store(folder.parent / f"part{n}", *lines[n : n + 5_000]) for n in range(0, 40_000, 5_000)]  # fmt: skip
    assert (folder / "store.jsonl").stat().st_size > LARGE_FILE_BYTES
    for query in (
        LogQuery(level="warn", limit=1_000),
        LogQuery(text="PAIR 19", limit=2_000),
        LogQuery(service="api", start=NOW - timedelta(minutes=30), limit=30_000),
    ):
        page, parts = large.search(query), [part.search(query) for part in small]
        assert [line.message for line in page.lines] == [
            line.message for part in parts for line in part.lines
        ]
        assert (page.total, page.outside_window_count, page.scanned) == tuple(
            sum(getattr(part, name) for part in parts)
            for name in ("total", "outside_window_count", "scanned")
        )
        assert [json.loads(lines[line.line_no - 1])["message"] for line in page.lines[:3]] == [line.message for line in page.lines[:3]]  # fmt: skip


def test_a_search_for_the_newest_lines_reads_the_end_of_a_large_file_alone(folder: Path) -> None:
    logs = store(folder, *(record(200 - n / 200, f"checked pair {n}") for n in range(40_000)))
    with (folder / "store.jsonl").open("rb") as file:
        whole = build_block_index(
            file, lambda raw: getattr(parse_json_log_line(raw.decode(), "f", 0), "at", None)
        )
        assert whole is not None and len(whole.starts) > 4
        met = [
            number
            for number, _ in iter_candidate_lines(
                file, whole, LogQuery(needs_total=False), lambda: True, lambda *_: None
            )
        ]
    assert min(met) == whole.starts[-1][1] + 1
    page = logs.search(LogQuery(service="api", limit=3, needs_total=False))
    assert [line.message for line in page.lines] == [f"checked pair {n}" for n in (39_997, 39_998, 39_999)]
    assert page.has_more


def test_a_json_field_is_found_or_the_result_names_the_way_round(folder: Path, calls: MakeCalls) -> None:
    runner = calls(store(folder, record(5, "paid", order=1234567)))
    assert "the value alone" in runner.call_tool("log_search", {"text": '"host":"node-1"'}).text
    assert "paid" in runner.call_tool("log_search", {"text": '"order":1234567'}).text
    assert "the value alone" not in runner.call_tool("log_search", {"text": "B2"}).text
