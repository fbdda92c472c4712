"""What every source promises: readers, audience, model egress, trace egress, secrets and the doctor."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace

import pytest

from interlock.agent.access.source_contract.registry import (
    find_sources_owning_tool,
    list_all_origins,
    list_source_types,
)
from interlock.agent.access.source_contract.source import Source
from interlock.agent.access.visibility.audience import can_all_see_call_results, can_see_answer
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.core.errors import InterlockError
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.tools.registry import load_all_tools
from interlock.tools.tool import Args, Result, Tool
from tests.agent.setup.sources.traces import is_content_exported
from tests.support.scripted_product import ANA, BO, CY, SECRET, forbid_sending
from tests.support.source_cases import (
    build_cloud,
    build_clusters,
    build_databases,
    build_example_package,
    build_example_yaml,
    build_grafana,
    build_knowledge,
    build_logs,
    build_mcp_servers,
    build_metrics,
    build_platforms,
    build_queues,
    build_registries,
    build_spans,
    build_terraform,
    build_traces,
)
from tests.tools.sources.mcp.conftest import rack  # noqa: F401  a fixture

WITHOUT_SERVICE = {
    "changes": "tests/agent/turn/test_request_change.py",
    "conversation": "tests/agent/access/visibility/test_no_marker_is_shared.py",
    "incidents": "tests/agent/team/test_past_incidents.py",
    "notes": "tests/agent/team/test_notes.py",
    "team": "tests/agent/team/test_guidance.py",
}
"""These read our own database or settings. They have no address, login or health, and their audience is tested there."""


def ask_with_sql(build_case, query):
    return lambda fixture: replace(build_case(fixture), call=("sql_query", {"query": query}))


CASES = {
    "cloud": build_cloud,
    "clusters": build_clusters,
    "connectors/package": build_example_package,
    "connectors/yaml": build_example_yaml,
    "databases": build_databases,
    "grafana": build_grafana,
    "knowledge": build_knowledge,
    "logs": build_logs,
    "mcp_servers": build_mcp_servers,
    "metrics": build_metrics,
    "platforms": build_platforms,
    "queues": build_queues,
    "registries": build_registries,
    "sql/clusters": ask_with_sql(build_clusters, "SELECT name FROM pods WHERE cluster = 'prod'"),
    "sql/logs": ask_with_sql(build_logs, "SELECT message FROM logs WHERE ts > now() - INTERVAL 1 HOUR"),
    "sql/traces": ask_with_sql(build_spans, "SELECT service FROM spans"),
    "sql/terraform": ask_with_sql(build_terraform, "SELECT address FROM plan('pay')"),
    "terraform": build_terraform,
    "traces": build_traces,
}


def test_every_registered_source_has_a_case(repo_root):
    assert {source.name for source in list_source_types()} == {
        *(name.partition("/")[0] for name in CASES),
        *WITHOUT_SERVICE,
    }
    assert all("_see_answer" in (repo_root / path).read_text() for path in WITHOUT_SERVICE.values())


def test_every_tool_belongs_to_a_source(open_product):
    sources = open_product().runtime.sources
    assert [name for name in load_all_tools() if not find_sources_owning_tool(sources, name)] == []


def change_address(entry):
    if "url" in entry:
        return {**entry, "url": entry["url"].replace("127.0.0.1", "localhost")}
    for name in ("path", "plan"):
        if name in entry:
            return {**entry, name: entry[name] + "/other"}
    if "command" in entry:
        return {**entry, "command": [*entry["command"], "other"]}
    return {**entry, "database": "7"} if "host" in entry else entry


@pytest.mark.system
@pytest.mark.parametrize("name", CASES)
def test_a_source_keeps_the_contract(request, open_product, name):
    case = CASES[name](request.getfixturevalue)
    product = open_product(*case.rules, **case.sections)
    runtime = product.runtime

    # Readers.
    assert case.word in runtime.calls(CY, "").call_tool(*case.call).text
    with suppress(InterlockError):
        assert case.word not in runtime.calls(BO, "").call_tool(*case.call).text
    assert case.call[0] not in list_unavailable_tools(runtime.sources, runtime.calls(CY, ""))

    # It answers in chat, and the answer has the audience of the source.
    turn = product.ask_question(call=case.call)
    assert case.word in product.received and case.call[0] in product.offered
    assert case.call[0] in [evidence["tool"] for evidence in turn.answer_json["evidence"]]
    assert (can_see_answer(runtime, CY, turn.answer), can_see_answer(runtime, BO, turn.answer)) == (
        True,
        False,
    )

    # The answer survives a restart, but not the removal of its source or a new address under the same name.
    assert can_see_answer(open_product(*case.rules, **case.sections).runtime, CY, turn.answer)
    assert not can_see_answer(open_product(*case.rules).runtime, CY, turn.answer)
    moved_sections = json.loads(json.dumps(case.sections), object_hook=change_address)
    assert not can_see_answer(open_product(*case.rules, **moved_sections).runtime, CY, turn.answer)

    # Secrets and the doctor.
    assert (SECRET not in runtime.redactor.clean_text(f"it printed {SECRET} once")) is case.has_secret
    states = {finding.state for finding in runtime.doctor() if finding.name == case.doctor}
    assert not case.doctor or (states and "fail" not in states)

    # Egress to a trace collector and to a model.
    assert is_content_exported(runtime, request.getfixturevalue("serve_http"))
    condition = f'context.{case.egress_key} == "{case.label}"'
    guarded = open_product(
        forbid_sending("model", condition), forbid_sending("trace", condition), **case.sections
    )
    assert not is_content_exported(guarded.runtime, request.getfixturevalue("serve_http"))
    assert guarded.ask_question(call=case.call).answer.mode == "built-in"
    assert guarded.results == []


class Secretive(Tool[Args]):
    name, title, description, systems, args = "secretive", "Read", "Reads.", ("secretive",), Args

    def __init__(self, *reads):
        self.reads = reads

    def run(self, args, context):
        report_source_reads(self.reads)
        return Result("document", "", "for Ana")

    def render_text(self, data):
        return data


class Undeclared(Source):
    name = "undeclared"

    def build_tools(self):
        return {Secretive.name: Secretive()}


def test_a_source_that_declares_nothing_is_visible_to_its_user_alone(open_product):
    product = open_product()
    runtime = product.runtime = replace(product.runtime, source_types=(*list_source_types(), Undeclared))
    turn = product.ask_question(call=(Secretive.name, {}))
    assert "for Ana" in product.received and runtime.continue_last() == [turn]
    assert turn.origins["sources"] == ["undeclared"]
    assert not can_see_answer(runtime, CY, turn.answer)


def test_a_tool_of_no_source_counts_as_every_origin_and_is_not_shared(open_product):
    runtime = open_product(logs={"sources": {"loki": {"kind": "loki", "url": "http://127.0.0.1:9"}}}).runtime
    origins = OriginTracker(runtime, "")
    evidence = runtime.calls(
        ANA, "", origins.add_evidence_origins, more={Secretive.name: Secretive()}
    ).call_tool(Secretive.name, {})
    assert origins.get_origins() == list_all_origins(runtime.sources) and origins.get_origins().sources == {
        "logs:loki"
    }
    assert not can_all_see_call_results(runtime, [CY], evidence.list_call_records())


@pytest.mark.parametrize(("reads", "is_shared"), [((), True), ((SourceRead("vault:main"),), False)])
def test_a_read_that_no_source_claims_is_not_shared(open_product, reads, is_shared):
    runtime = open_product().runtime
    evidence = runtime.calls(ANA, "", more={Secretive.name: Secretive(*reads)}).call_tool(Secretive.name, {})
    assert (
        can_all_see_call_results(runtime, [CY], replace(evidence, tool="kubernetes_get").list_call_records())
        is is_shared
    )
