"""A failed read reaches the evidence whatever the tool does with the error, and blocks only the news that needs it."""

from contextlib import closing, suppress
from dataclasses import replace
from typing import get_args

import pytest
from pydantic import TypeAdapter

from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import Gap, capture_gaps, dismiss_failed_read, report_error_gap, report_gap
from interlock.core.evidence.good_news import GoodNews, GoodNewsKind, Unproven, conclude_good_news
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import Service, ServiceReader
from interlock.tools.registry import ToolRunner
from interlock.tools.tool import Args, Result, Tool
from tests.fakes import http_service
from tests.fakes.http_service import Reply

BUSY = Reply(503)
ROWS = Reply.of({"rows": [{}]})


class ScriptedTool(Tool):
    name = "scripted"
    args = Args

    def __init__(self, list_limits):
        self._list_limits = list_limits

    def run(self, args, context):
        return Result("report", "", [], limits=tuple(self._list_limits(context)), says_none_found=True)

    def render_text(self, data):
        return "nothing"


@pytest.fixture
def replies():
    return []


@pytest.fixture
def reader(replies):
    with http_service.served(lambda _: replies.pop(0)) as url:
        service = Service("loki", url, retry_statuses=frozenset(), source_kind="logs")
        with closing(ServiceReader(service)) as service_reader:
            yield service_reader


@pytest.fixture
def call_script(calls):
    def call_outer_tool(**scripts):
        runner = calls()
        tools = {name: ScriptedTool(script) for name, script in scripts.items()}
        dependencies = replace(runner._dependencies, extra_tools=tools)
        return ToolRunner(dependencies, runner.principal, "").call_tool("outer", {})

    return call_outer_tool


def read_and_swallow_errors(reader):
    with suppress(InterlockError):
        JsonView(reader.get_json("/rows")).get_children("rows")
    return []


@pytest.mark.parametrize(
    ("script", "reasons"),
    [
        ([BUSY, BUSY], ["failed"]),
        ([Reply(403)], ["denied"]),
        ([Reply(200, b"<html>")], ["unknown_shape"]),
        ([Reply.of({"message": "moved"})], ["unknown_shape"]),
        ([Reply(404)], []),
        ([Reply.of({})], ["unknown_shape"]),
        ([Reply.of({"has_more": False})], []),
        ([BUSY, ROWS], []),
    ],
)
def test_the_reader_records_each_failure_once_and_no_expected_miss(reader, replies, script, reasons):
    replies += script
    with capture_gaps() as gap_log:
        for _ in script:
            read_and_swallow_errors(reader)
    assert [gap.reason for gap in gap_log.list_gaps()] == reasons


def test_a_swallowed_failure_of_a_nested_call_reaches_the_outer_evidence(reader, replies, call_script):
    replies.append(Reply(500, b"a line of another team"))

    def call_inner_tool(context):
        context.call_tool("inner", {})
        return []

    evidence = call_script(outer=call_inner_tool, inner=lambda _: read_and_swallow_errors(reader))
    assert evidence.gaps == (Gap("logs", "failed", "a part of loki (a read failed)"),)
    assert evidence.limits == (evidence.gaps[0].limit,)


@pytest.mark.parametrize("has_fallback", [False, True])
def test_a_failure_that_the_tool_handles_is_not_repeated(reader, replies, call_script, has_fallback):
    replies.append(BUSY)

    def handle_failure(_context):
        try:
            reader.get("/rows")
        except InterlockError as error:
            if has_fallback:
                dismiss_failed_read(error)
            else:
                yield report_error_gap("logs", error, "rows")

    evidence = call_script(outer=handle_failure)
    assert len(evidence.gaps) == len(evidence.limits) == (0 if has_fallback else 1)


def test_gaps_are_redacted_and_stored_and_older_evidence_has_none(call_script):
    evidence = call_script(
        outer=lambda _: [report_gap("logs", "failed", "https://ana:Zq9Canary7@logs.invalid")]
    )
    adapter = TypeAdapter(Evidence)
    body = adapter.dump_python(evidence, mode="json")
    assert "Zq9Canary7" not in str(body)
    assert adapter.validate_python(body).gaps == evidence.gaps != ()
    del body["gaps"]
    assert adapter.validate_python(body).gaps == ()


@pytest.mark.parametrize("kind", get_args(GoodNewsKind))
def test_good_news_cannot_be_built_without_its_reads(kind):
    gaps = (Gap("cluster:prod", "timeout", "pods"), Gap("code", "not_rendered", "a chart"))
    assert isinstance(conclude_good_news(kind, ()), GoodNews)
    assert isinstance(conclude_good_news(kind, gaps), Unproven)
    with pytest.raises(ValueError, match="lacks a needed read"):
        GoodNews(kind, gaps)


def test_an_unrelated_or_unconfigured_source_leaves_the_all_clear():
    gaps = [Gap("platform", "unreachable", "runs"), Gap("logs", "absent", "the log store")]
    assert isinstance(conclude_good_news("healthy", gaps), GoodNews)


@pytest.mark.parametrize(
    ("reason", "text"),
    [
        ("timeout", "not looked at: old rows. In the rest: nothing"),
        ("absent", "nothing"),
        ("budget", "nothing"),
    ],
)
def test_an_empty_result_opens_with_the_needed_read_that_is_missing(call_script, reason, text):
    evidence = call_script(outer=lambda _: [report_gap("logs", reason, "old\nrows")])
    assert evidence.text == text


def test_an_empty_object_is_no_gap_for_a_service_that_omits_empty_lists():
    with http_service.served(lambda _: Reply.of({})) as url, capture_gaps() as gap_log:
        service = Service("databricks", url, may_send_empty_object=True)
        with closing(ServiceReader(service)) as service_reader:
            read_and_swallow_errors(service_reader)
    assert gap_log.list_gaps() == ()
