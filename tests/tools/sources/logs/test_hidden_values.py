"""No log search depends on a hidden value, and no shortcut changes what a search finds."""

import random
from contextlib import ExitStack
from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal
from interlock.tools.sources.logs.backend import LogQuery
from interlock.tools.sources.logs.blocks import BLOCK_BYTES, MAX_LINE_BYTES
from interlock.tools.sources.logs.line_filter import RedactedLineFilter
from interlock.tools.sources.logs.lines import parse_log_line
from tests.fakes.http_service import Request
from tests.fakes.kube_api import KubeApi, serve_kube_api
from tests.support.secret_logs import (
    NO_RIGHT,
    REDACTION,
    WORLDS,
    build_messages,
    format_container_row,
    list_document_rows,
    open_file_store,
    search_file,
)
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import STAND_INS, Written


def draw_query(generator, messages):
    """Draw a part of a line, as a text or in a pattern that also matches whatever hides it."""
    message = generator.choice(messages)
    start = generator.randrange(len(message))
    part = message[start : start + generator.randint(2, 14)]
    word = "".join(filter(str.isalnum, part))
    return generator.choice(
        [
            LogQuery(text=part),
            LogQuery(text=part),
            LogQuery(regex=f"{word}.?"),
            LogQuery(regex=f"(card |password=|value: )({word}|[^0-9A-Za-z])"),
            LogQuery(text=part, level="error"),
        ]
    )


def test_a_search_of_files_gives_the_same_in_two_worlds(tmp_path):
    filler = ["INFO tick"] * 50
    stores = [
        open_file_store(tmp_path / secret, [*filler, *build_messages(secret, card), *filler])
        for secret, card in WORLDS
    ]
    generator = random.Random(1)
    found_count = 0
    for _ in range(150):
        query = draw_query(generator, build_messages(*generator.choice(WORLDS)))
        first_result, second_result = (search_file(store, query) for store in stores)
        assert first_result == second_result, query
        found_count += bool(first_result[1])
    assert found_count > 50


def test_the_prefilter_changes_no_result(tmp_path):
    messages = build_messages(*WORLDS[0])
    store = open_file_store(tmp_path / "logs", messages)
    raw_lines = [parse_log_line(message).to_log_line("app.log", 0) for message in messages]
    shown_messages = [text for _, text in search_file(store, LogQuery())[1]]
    generator = random.Random(2)
    for _ in range(200):
        query = replace(draw_query(generator, [*messages, *shown_messages]), level="")
        line_filter = RedactedLineFilter(query, REDACTION)
        expected_indexes = line_filter.select_lines(raw_lines, range(len(raw_lines)))
        assert [number - 1 for number, _ in search_file(store, query)[1]] == list(expected_indexes), query
        assert all(line_filter.may_match(raw_lines[index]) for index in expected_indexes), query


@pytest.mark.parametrize(
    ("text", "line_numbers"),
    [
        ("payout for ann.lee@example.com", [6]),
        ("ANN.LEE@example.com", [6, 7]),
        ("DE89370400440532013000", [6]),
        ("example.com", []),
        ("1111", [2, 3, 4]),
        ("db.internal:5432", [5]),
        ("connection", [9]),
        ("secret", []),
    ],
)
def test_a_search_finds_what_is_shown_and_the_addresses_that_it_names(tmp_path, text, line_numbers):
    store = open_file_store(tmp_path / "logs", build_messages(*WORLDS[0]))
    assert [number for number, _ in search_file(store, LogQuery(text=text))[1]] == line_numbers


@pytest.mark.parametrize("offset", [-30, -10, 10])
def test_a_value_stays_hidden_when_its_name_is_in_another_block(tmp_path, offset):
    filler = ["INFO " + "." * 1018] * (BLOCK_BYTES // 1024 - 1) + ["INFO " + "." * (1018 + offset)]
    store = open_file_store(tmp_path / "logs", [*filler, *build_messages(*WORLDS[0])[-4:]])
    assert [text.strip()[:14] for _, text in search_file(store, LogQuery(text="value:"))[1]] == [
        "value: <secret"
    ]
    assert not search_file(store, LogQuery(text="Xk3"))[1]


def test_an_overlong_line_is_counted_whatever_it_holds(tmp_path):
    store = open_file_store(
        tmp_path / "logs", [f"password={WORLDS[0][0]} " + "." * MAX_LINE_BYTES, "INFO started"]
    )
    assert [search_file(store, LogQuery(text=text))[0].unparsed_count for text in ("Xk3", "Rb8")] == [1, 1]


@pytest.fixture(params=["files", "loki", "pods"])
def search_rows(request, tmp_path, serve, product):
    """Put the rows into one kind of source, and return a function that searches it without the right."""

    def open_source(rows):
        start = minutes_ago(30)
        times = [start + timedelta(milliseconds=index) for index in range(len(rows))]
        sources, sections = {}, {}
        if request.param == "files":
            (tmp_path / "app.log").write_text("".join(map(format_container_row, times, rows, strict=False)))
            sources = {"files": {"kind": "files", "paths": [str(tmp_path / "app.log")]}}
        elif request.param == "loki":
            shelf = STAND_INS["loki"](serve)
            shelf.write(list(map(Written, times, rows, strict=False)))
            sources = {"loki": dict(shelf.settings)}
        else:
            log = "".join(f"{at:%Y-%m-%dT%H:%M:%S.%f}Z {row}\n" for at, row in zip(times, rows, strict=True))
            sections = {"clusters": {"named": {"prod": {"url": serve_pod_log(request, log)}}}}
        runtime = product(sources, redaction=NO_RIGHT, **sections)
        scope = {"source": request.param, "limit": 1000} | ({} if sources else {"namespace": "shop"})
        return lambda **arguments: runtime.call_tool("log_search", scope | arguments).data

    return open_source


def serve_pod_log(request, log):
    kube = KubeApi().serves("", "v1", ("pods", "Pod", True), ("namespaces", "Namespace", False))
    pod = {"metadata": {"name": "web", "namespace": "shop"}, "spec": {"containers": [{"name": "app"}]}}
    kube.items("/api/v1/namespaces/shop/pods", pod)
    kube.logs["/api/v1/namespaces/shop/pods/web/log"] = log.encode()
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    return cleanup.enter_context(serve_kube_api(kube))


def test_a_filter_shows_nothing_that_the_whole_log_hides(search_rows):
    secrets = [f"Zebra{number}Quartz91xWq5" for number in range(11)]
    rows = []
    for number, secret in enumerate(secrets):
        rows += [*list_document_rows(secret)[number], *["INFO tick and tock"] * 10]
    search = search_rows(rows)
    assert "Quartz" not in search()["text"]
    assert search(text="Quartz")["total"] == 0
    for arguments in ({"regex": "^- [^-]"}, {"text": "bob"}, {"text": "value"}, {"text": "dsn"}):
        result = search(**arguments)
        assert result["total"] and "Quartz" not in result["text"], arguments


def test_every_source_finds_the_same(search_rows):
    search = search_rows([*build_messages(*WORLDS[0]), "INFO GET /api/v1/Orders/12345"])
    totals = [
        search(**arguments)["total"]
        for arguments in (
            {"text": "ann.lee@example.com"},
            {"regex": r"ann\.lee@example\.com"},
            {"text": "DE89370400440532013000"},
            {"text": "status=502"},
            {"text": "charge failed", "level": "error"},
            {"text": "12345"},
        )
    ]
    assert totals == [2, 2, 1, 1, 1, 1]


def fill_store(kind, serve, requests):
    def serve_and_record(answer):
        def record_request(request: Request):
            requests.append(repr(request))
            return answer(request)

        return serve(record_request)

    shelf = STAND_INS[kind](serve_and_record)
    start = minutes_ago(30)
    messages = build_messages(*WORLDS[0])
    shelf.write([Written(start + timedelta(seconds=index), text) for index, text in enumerate(messages)])
    return {"prod": dict(shelf.settings)}


@pytest.mark.parametrize("kind", ["loki", "elasticsearch", "victorialogs"])
def test_a_store_gets_a_text_only_from_those_who_have_the_right(kind, serve, product):
    requests = []
    sources = fill_store(kind, serve, requests)
    redaction = {"unredacted_search": {"logs:prod": ["sre"]}}
    developer = product(sources, Principal("local:bo"), redaction=redaction)
    assert developer.call_tool("log_search", {"text": "declined", "regex": r"order=\w+"}).data["total"] == 1
    assert developer.call_tool("log_search", {"text": "ann.lee@example.com"}).data["total"] == 2
    assert "Xk3" not in developer.call_tool("log_search", {"text": "value:"}).text
    assert not any(
        word in request for request in requests for word in ("declined", "order=", "ann.lee", "value:")
    )
    operator = product(sources, Principal("local:ana", groups=("sre",)), redaction=redaction)
    assert operator.call_tool("log_search", {"text": "declined"}).data["total"] == 2
    assert operator.call_tool("log_search", {"text": "Xk3"}).data["total"] == 0
    assert operator.call_tool("log_search", {"regex": r"ann\.lee@example\.com"}).data["total"] == 2
    assert any("declined" in request for request in requests)


def test_logql_filters_run_on_redacted_lines_without_the_right(serve, product):
    requests = []
    runtime = product(fill_store("loki", serve, requests), redaction=NO_RIGHT)

    def count_lines(query):
        return runtime.call_tool("log_search", {"query": query}).data["total"]

    assert count_lines('{namespace="shop", pod=~"api-.+"} |= "declined" or "login" != "A17"') == 2
    assert count_lines('{namespace="shop", pod!~"api-.+"}') == 0
    assert count_lines('{namespace="shop"} |~ "Xk3|4111"') == 0
    assert not any("declined" in request or "Xk3" in request for request in requests)
    with pytest.raises(PolicyDenied, match="logs:prod"):
        count_lines('{namespace="shop"} | json | token =~ "X.*"')
    with pytest.raises(BadInput, match="cannot be searched for"):
        runtime.call_tool("log_search", {"labels": {"password": WORLDS[0][0]}})


def test_the_number_of_a_line_does_not_depend_on_its_text(serve, product):
    at = minutes_ago(5)
    sources = {}
    for name, (secret, _) in zip(("first", "second"), WORLDS, strict=True):
        shelf = STAND_INS["loki"](serve)
        shelf.write([Written(at, f"login failed password={secret}"), Written(at, "retrying")])
        sources[name] = dict(shelf.settings)
    runtime = product(sources)
    first_numbers, second_numbers = (
        [line["line"] for line in runtime.call_tool("log_search", {"source": name}).data["lines"]]
        for name in sources
    )
    assert first_numbers == second_numbers
    assert len(set(first_numbers)) == 2
