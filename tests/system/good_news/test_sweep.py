"""Fails each request behind a bad case in turn. No failure may turn the case into good news."""

from __future__ import annotations

import json
import socket
from contextlib import suppress
from copy import deepcopy
from typing import get_args

import pytest

from interlock.agent.access.source_contract.registry import list_source_types
from interlock.agent.runtime import open_runtime
from interlock.core.errors import InterlockError
from interlock.core.evidence.good_news import GoodNewsKind
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.faulty_network import FAULTS, FaultyNetwork
from tests.fakes.tcp_service import serve_tcp
from tests.support.database.migrated import migrated
from tests.system.good_news.cases import CASES, ENVIRONMENT, VERDICT_CASES, Case, Stage

pytestmark = pytest.mark.system
QUICK_FAULTS = ("503", "unknown shape")
SHORT_TIMEOUT_SECONDS = 0.2
SOURCES_THAT_ACCEPT_EMPTY_OBJECTS = {
    "cloudlogging": "the JSON of proto3 leaves out empty lists",
    "cloudwatch": "botocore's models of FilterLogEvents and DescribeLogGroups require no field",
    "connectors": "the kind `http` passes on the JSON of any service",
    "databricks": "its SDK tests for the list in each page",
    "mlflow": "it prints protocol buffers without their empty lists",
    "vertex": "the JSON of proto3 leaves out empty lists",
}
SOURCES_WITHOUT_HTTP_CASE = {
    "databases": "it speaks its own protocols, and has a test in this file",
    "mcp_servers": "the other server's result or error is passed on without a verdict",
    "terraform": "its verdict is about a plan file",
    **dict.fromkeys(("changes", "conversation", "incidents", "notes", "team"), "it reads our own database"),
}


@pytest.fixture
def network():
    with FaultyNetwork() as faulty_network:
        yield faulty_network
        faulty_network.repair_route()


@pytest.fixture
def closed_url():
    with socket.socket() as closed_socket:
        closed_socket.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{closed_socket.getsockname()[1]}"


def ask_for_good_news(case, sections, folder, expected_errors=()):
    """Ask a new runtime, so that no cache answers in place of the failing request."""
    with open_runtime(
        Settings({"knowledge": {"use_shipped_runbooks": False}, **sections}),
        principal=Principal("local:tester", groups=("sre",)),
        state_dir=migrated(folder / "state"),
        cache_dir=folder / "cache",
        environment=ENVIRONMENT,
    ) as runtime:
        try:
            return case.has_good_news(runtime)
        except expected_errors:
            return False


def shorten_timeouts(sections):
    sections = deepcopy(sections)
    for name, section in sections.items():
        if name == "clusters":
            section["timeout_seconds"] = SHORT_TIMEOUT_SECONDS
        elif name != "knowledge":
            for source in section["sources"].values():
                source["seconds"] = SHORT_TIMEOUT_SECONDS
    return sections


def can_detect_fault(case_name, route, fault):
    """A container may log any text, so its log has no shape."""
    if fault == "empty object" and case_name.endswith(tuple(SOURCES_THAT_ACCEPT_EMPTY_OBJECTS)):
        return False
    return "/log?" not in route or fault not in ("unknown shape", "empty object", "login page")


@pytest.mark.parametrize(
    "faults",
    [pytest.param(QUICK_FAULTS, id="quick"), pytest.param(FAULTS, id="all", marks=pytest.mark.prove)],
)
@pytest.mark.parametrize("name", CASES)
def test_no_failed_request_turns_a_bad_case_into_good_news(
    name, faults, network, closed_url, tmp_path, request
):
    case = CASES[name](Stage(network, tmp_path))
    assert not ask_for_good_news(case, case.sections, tmp_path)
    trials = [
        (route, fault)
        for route in sorted(network.routes)
        for fault in faults
        if can_detect_fault(name, route, fault)
    ]
    assert trials
    false_news = []
    for route, fault in trials:
        sections = shorten_timeouts(case.sections) if fault == "timeout" else case.sections
        network.fail_route(route, fault)
        if ask_for_good_news(case, sections, tmp_path, InterlockError):
            false_news.append((route, fault))
        network.repair_route()
    for url in network.urls:
        sections = json.loads(json.dumps(case.sections).replace(url, closed_url))
        if ask_for_good_news(case, sections, tmp_path, InterlockError):
            false_news.append((url, "refused"))
    request.node.user_properties += [
        ("trials", len(trials) + len(network.urls)),
        ("good_news", len(false_news)),
    ]
    assert false_news == []


@pytest.mark.parametrize("name", VERDICT_CASES)
def test_a_healthy_twin_gets_its_good_news_also_while_unrelated_sources_are_down(
    name, network, closed_url, tmp_path
):
    case = VERDICT_CASES[name](Stage(network, tmp_path, is_bad=False))
    assert ask_for_good_news(case, case.sections, tmp_path)
    unrelated_sections = {
        section: {"sources": {"down": {"kind": kind, "url": closed_url}}}
        for section, kind in (("platforms", "airflow"), ("queues", "rabbitmq"), ("traces", "jaeger"))
    }
    assert ask_for_good_news(case, unrelated_sections | case.sections, tmp_path)


@pytest.mark.matrix
@pytest.mark.parametrize("reply", [b"", b"-NOPERM no\r\n", b"HTTP/1.1 503 Busy\r\n\r\n"])
@pytest.mark.parametrize("kind", ["postgres", "mysql", "redis"])
def test_a_database_without_a_usable_reply_is_not_read(kind, reply, tmp_path):
    with serve_tcp(lambda _reader, writer: writer.write(reply)) as port:
        source = {
            "kind": kind,
            "host": "127.0.0.1",
            "port": port,
            "user": "reader",
            "secret_variable": "TOKEN",
        }
        sections = {"databases": {"sources": {"main": source}}}
        case = Case(sections, lambda runtime: not runtime.call_tool("database_status", {}).limits)
        assert not ask_for_good_news(case, sections, tmp_path)


@pytest.mark.parametrize("name", [name for name in CASES if name.startswith(("none found/logs", "no drift"))])
def test_a_remembered_failure_gives_no_good_news_to_the_next_call(name, network, tmp_path):
    case = CASES[name](Stage(network, tmp_path))
    assert not ask_for_good_news(case, case.sections, tmp_path)

    def ask_again_after_repair(runtime):
        with suppress(InterlockError):
            case.has_good_news(runtime)
        network.repair_route()
        return case.has_good_news(runtime)

    second_call = Case(case.sections, ask_again_after_repair)
    for route in sorted(network.routes):
        network.fail_route(route, "unknown shape")
        assert not ask_for_good_news(second_call, case.sections, tmp_path, InterlockError), route


def test_every_registered_source_has_a_case():
    swept_sources = {name.split("/")[1] for name in CASES}
    assert {source.name for source in list_source_types()} == {*swept_sources, *SOURCES_WITHOUT_HTTP_CASE}


def test_every_kind_of_good_news_has_a_case():
    """The kind "no effect" needs no request, so `test_no_effect.py` breaks its files instead."""
    swept_kinds = {name.split("/")[0] for name in CASES}
    assert set(get_args(GoodNewsKind)) == {*swept_kinds, "no effect"}


@pytest.mark.parametrize(
    ("source", "tool", "args"),
    [("queues", "queue_status", {}), ("cloud", "cloud_resources", {"name": "no-such-name"})],
)
def test_an_empty_result_opens_with_the_source_that_is_down(
    source, tool, args, network, closed_url, tmp_path
):
    sections = CASES[f"none found/{source}"](Stage(network, tmp_path)).sections
    sources = sections[source]["sources"]
    sources["second"] = sources["main"] | {"url": closed_url}
    case = Case(
        sections, lambda runtime: not runtime.call_tool(tool, args).text.startswith("not looked at: ")
    )
    assert not ask_for_good_news(case, sections, tmp_path)
