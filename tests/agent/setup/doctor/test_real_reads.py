"""If a source refuses a read that its tool needs, the doctor does not call that source healthy."""

from __future__ import annotations

from contextlib import contextmanager
from functools import partial

import pytest

from interlock.agent.access.source_contract.registry import list_source_types
from interlock.agent.runtime import open_runtime
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import capture_gaps
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.agent.setup.sources.services import JsonService, build_prometheus
from tests.fakes.faulty_network import FaultyNetwork
from tests.fakes.http_service import Reply
from tests.support.database.migrated import migrated
from tests.system.good_news import cases

pytestmark = pytest.mark.system
SOURCES_WITHOUT_HTTP_CASE = {
    "databases": "it shares its check with the queues",
    "knowledge": "its check opens the library that the tools search",
    "mcp_servers": "tests/tools/sources/mcp/test_egress.py",
    "sql": "it reads the other sources",
    "terraform": "saved plans have a test in this file",
    **dict.fromkeys(("changes", "conversation", "incidents", "notes", "team"), "it reads our own database"),
}


class RefusingNetwork(FaultyNetwork):
    """Refuses one operation whatever its parameters are, as a missing permission does."""

    def __init__(self):
        super().__init__()
        self.operations = set()
        self.refused_operation = None

    def serve_stand_in(self, answer_request):
        def answer_or_refuse(request):
            operation = request.headers.get("x-amz-target", request.path.replace("/namespaces/shop/", "/"))
            self.operations.add(operation)
            return Reply(403) if operation == self.refused_operation else answer_request(request)

        return super().serve_stand_in(answer_or_refuse)


def build_registry(stage):
    case = cases.build_registry(stage)
    case.sections["registries"]["sources"]["main"]["sample_image"] = "api:1"
    return case


def build_alertmanager(stage):
    url = stage.network.serve_stand_in(JsonService({".*/status": {"versionInfo": {}}, ".*": []}))
    return cases.build_search({"metrics": {"alertmanagers": {"main": {"url": url}}}}, "monitors_list", "")


def build_metric_query(stage):
    return cases.build_search(
        stage.serve_source("metrics", build_prometheus()), "metrics_query", "", query="up"
    )


def build_other_call(build_case, tool, args, stage):
    return cases.build_search(build_case(stage).sections, tool, "", **args)


CASES = {
    **{
        name.removeprefix("none found/"): build_case
        for name, build_case in cases.CASES.items()
        if name.startswith("none found/") and name != "none found/sql"
    },
    "clusters/log": partial(
        build_other_call,
        cases.build_pod_list,
        "pod_logs",
        {"namespace": "shop", "pod": cases.pod_name("api")},
    ),
    "metrics/alertmanager": build_alertmanager,
    "metrics/query": build_metric_query,
    "registries": build_registry,
    "traces": partial(build_other_call, cases.build_traces, "trace_digest", {"service": "ledger"}),
}


@contextmanager
def open_new_runtime(sections, folder):
    with open_runtime(
        Settings({"knowledge": {"use_shipped_runbooks": False}, **sections}),
        principal=Principal("local:tester", groups=("sre",)),
        state_dir=migrated(folder / "state"),
        cache_dir=folder / "cache",
        environment=cases.ENVIRONMENT,
    ) as runtime:
        yield runtime


def list_problems(source_name, sections, folder):
    with open_new_runtime(sections, folder) as runtime:
        (source,) = [source for source in runtime.sources if source.name == source_name]
        findings = [finding for check in source.list_health_checks().values() for finding in check()]
    return [finding for finding in findings if finding.state != "ok"]


def is_tool_refused(case, folder):
    with open_new_runtime(case.sections, folder) as runtime, capture_gaps() as gap_log:
        try:
            case.has_good_news(runtime)
        except InterlockError:
            return True
    return any(gap.reason == "denied" for gap in gap_log.list_gaps())


def assert_refusals_are_reported(name, folder):
    source_name = name.partition("/")[0]
    with RefusingNetwork() as network:
        case = CASES[name](cases.Stage(network, folder))
        assert not is_tool_refused(case, folder)
        operations = sorted(network.operations)
        usual_problems = list_problems(source_name, case.sections, folder)
        assert "fail" not in [problem.state for problem in usual_problems], usual_problems
        is_reported = {}
        for operation in operations:
            network.refused_operation = operation
            if is_tool_refused(case, folder):
                is_reported[operation] = list_problems(source_name, case.sections, folder) not in (
                    [],
                    usual_problems,
                )
    assert is_reported
    assert [operation for operation in is_reported if not is_reported[operation]] == []


def test_every_registered_source_has_a_case():
    tested_names = {name.partition("/")[0] for name in CASES}
    assert {source.name for source in list_source_types()} == {*tested_names, *SOURCES_WITHOUT_HTTP_CASE}


@pytest.mark.parametrize("name", [name for name in CASES if not name.startswith(("logs", "platforms"))])
def test_a_source_that_refuses_its_tool_is_not_healthy(name, tmp_path):
    assert_refusals_are_reported(name, tmp_path)


@pytest.mark.parametrize("name", [name for name in CASES if name.startswith(("logs", "platforms"))])
def test_each_kind_that_refuses_its_tool_is_not_healthy(name, tmp_path):
    assert_refusals_are_reported(name, tmp_path)


@pytest.mark.parametrize(
    ("name", "setting"), [("connectors", "sample_arguments"), ("registries", "sample_image")]
)
def test_a_source_is_healthy_only_if_the_doctor_knows_what_to_read(name, setting, tmp_path):
    with RefusingNetwork() as network:
        sections = CASES[name](cases.Stage(network, tmp_path)).sections
        assert not list_problems(name, sections, tmp_path)
        (entry,) = sections[name]["sources"].values()
        del entry[setting]
        (problem,) = list_problems(name, sections, tmp_path)
    assert setting in problem.hint


def test_a_saved_plan_is_read(tmp_path):
    plan = tmp_path / "plan.json"
    sections = {"terraform": {"workspaces": {"pay": {"plan": str(plan)}}}}
    assert list_problems("terraform", sections, tmp_path)
    plan.write_text('{"format_version": "1.2", "terraform_version": "1.9.0", "planned_values": {}}')
    assert not list_problems("terraform", sections, tmp_path)
