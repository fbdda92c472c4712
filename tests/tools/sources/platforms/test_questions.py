"""Platforms in answers: who sees them, and what they add to a diagnosis."""

from __future__ import annotations

import json
import re
from base64 import b64encode
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner
from langchain_core.messages import ToolMessage

from evals.places import ROOT
from evals.runner import answered, opened
from evals.scripted import Says, ScriptedModel
from interlock.agent.access.backends.model_aliases import poll_model_aliases
from interlock.agent.access.backends.platforms import build_connected_platforms_evidence
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.core.clock import FixedClock, format_time
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.cli.main import cli
from interlock.tools.iac.terraform.plan.document import read_plan_file
from interlock.tools.iac.terraform.review.assemble import review_plan
from interlock.tools.iac.terraform.review.posted_plans import PlanOrigin, PostedPlan, store_posted_plan
from interlock.tools.sources.platforms.recording import load_recorded_platforms, record_platforms
from interlock.tools.sources.platforms.settings import PlatformsSettings
from tests.fakes import openai_server
from tests.fakes import platforms as fakes
from tests.fakes.http_service import Reply
from tests.support.database.migrated import migrated
from tests.tools.analysis.diagnose.dump import NOW
from tests.tools.sources.platforms import incidents
from tests.tools.sources.platforms.conftest import check_platforms

pytestmark = pytest.mark.system


def brief(runtime, question):
    said = answered(runtime, question)["brief"]
    assert "unverified" not in said
    return said


def test_since_when_is_what_was_observed(connect):
    champion, now = ["3"], datetime.now(UTC).replace(hour=0, minute=0)
    runtime = connect({"mlflow": fakes.mlflow(2, lambda: champion[0])})
    registry = runtime.platforms.readable[0]
    first_look, last_look, move = (now - timedelta(minutes=minutes) for minutes in (9, 4, 2))
    poll_model_aliases(runtime.store, registry, first_look)
    poll_model_aliases(runtime.store, registry, last_look)
    text = runtime.call_tool("platform_versions", {}).text
    assert f"is version 3 at least since {format_time(first_look)}" in text
    champion[0] = "4"
    poll_model_aliases(runtime.store, registry, move)
    poll_model_aliases(runtime.store, registry, now)
    text = runtime.call_tool("platform_versions", {}).text
    assert f"from version 3 to version 4 between {format_time(last_look)} and {format_time(move)}" in text


def test_only_its_readers_see_a_platform_and_its_data_is_a_source(connect):
    def cite_runs(messages, _tools):
        if not any(isinstance(message, ToolMessage) for message in messages):
            return Says(calls=(("platform_runs", {"name": "nightly training"}),))
        return Says(f"The run failed {str(messages[-1].content).split(' ')[0]}.")

    runtime = connect(
        {"airflow": fakes.airflow(2)}, model=lambda: ScriptedModel(script=cite_runs), readers=["ml"]
    )
    answer = parse_stored_answer(answered(runtime, "why did the nightly training fail?"))
    other = Principal("person:other", groups=("web",))
    assert "platform_runs" in [item.tool for item in answer.evidence]
    assert can_see_answer(runtime, runtime.principal, answer) and not can_see_answer(runtime, other, answer)
    tools = {"platform_runs", "platform_versions", "platform_endpoints", "platform_cost"}
    assert tools - list_unavailable_tools(runtime.sources, runtime.calls(runtime.principal, "c")) == {
        "platform_runs"
    }
    assert tools <= list_unavailable_tools(runtime.sources, runtime.calls(other, "c"))
    assert (
        "airflow (Airflow)"
        in build_connected_platforms_evidence(runtime.calls(runtime.principal, "c"))[0].text
    )
    assert not build_connected_platforms_evidence(runtime.calls(other, "c"))
    origins = OriginTracker(runtime, "")
    origins.wrap_tool_call(runtime.call_tool)("platform_runs", {})
    assert origins.get_origins().sources == {"platform:airflow"}


def test_the_doctor_asks_each(connect):
    runtime = connect(
        {
            "mlflow": fakes.mlflow(2),
            "jenkins": fakes.StandIn({}, Reply(401)),
            "cloudtrail": fakes.cloudtrail(0),
        }
    )
    assert check_platforms(runtime) == ["ok", "fail", "ok"]


def test_a_recording_holds_what_was_read(connect, tmp_path):
    runtime = connect({"databricks": fakes.databricks(2)})
    text = json.dumps(record_platforms(runtime.platforms, NOW.date(), runtime.redactor.clean_text))
    (tmp_path / "platforms.json").write_text(text)
    platform = load_recorded_platforms(tmp_path / "platforms.json").open_for_operator().readable[0]
    assert (
        platform.fetch_failure_details(platform.list_runs(None).items[0]).why == fakes.ERROR
        and "Zq9Canary" not in text
    )
    assert [each.aliases for each in platform.list_model_versions("ml.fraud.scorer").items] == [
        (),
        ("champion",),
    ]


def test_the_shipped_recording_names_version_run_and_time(tmp_path):
    runner, environment = CliRunner(), {"XDG_STATE_HOME": str(tmp_path), "NO_COLOR": "1", "COLUMNS": "500"}
    said = runner.invoke(
        cli, ["ask", "--replay", "alias_moved", "why does scoring fail?"], env=environment
    ).stdout
    said = " ".join(said.split())
    assert "alias champion of model fraud-scorer moved from version 7 to version 8 between" in said
    assert "from run 5b1e0c7a93d24f6e8a41c2d7f09b3e65" in said and "unverified" not in said
    changes = runner.invoke(
        cli, ["changes", "--replay", "alias_moved", "--since", "2h", "scoring"], env=environment
    )
    assert "moved from version 7 to version 8" in changes.stdout


@pytest.mark.parametrize("how", [{"alias": "challenger"}, {"moved": 10}, {"moved": 600}])
def test_a_move_without_an_edge_or_at_another_time_is_no_cause(tmp_path, how):
    migrated(tmp_path / "state")
    settings = Settings({"knowledge": {"use_shipped_runbooks": False}})
    with opened(tmp_path, incidents.alias_moved(tmp_path / "replay", **how), settings=settings) as runtime:
        assert "alias" not in brief(runtime, "why does scoring fail?")


def commit(number, path, line):
    return {
        "sha": f"{number:02}" * 20,
        "pull": 400 + number,
        "path": path,
        "patch": f"+    {line}",
        "commit": {"message": "Tune"},
    }


@pytest.fixture
def gitops(connect, tmp_path, request):
    """One sync brings 32 commits. The culprit is number 12; others set the same value elsewhere, or touch the same folder."""
    path, synced_ago = getattr(request, "param", ("apps/scoring/deployment.yaml", 20))
    history = [commit(number, f"apps/other-{number}/deployment.yaml", "replicas: 2") for number in range(33)]
    history[12] = commit(12, path, "memory: 64Mi")
    history[20] = commit(20, "apps/scoring/service.yaml", "port: 8080")
    history[25] = commit(
        25, "apps/other/deployment.yaml", "memory: 64Mi" if path.startswith("apps") else "memory: 164Mi"
    )
    old, new = history[0]["sha"], history[-1]["sha"]
    stand_in = fakes.github(2, {old: history[:1], new: history[::-1]})
    kustomization = {"encoding": "base64", "content": b64encode(b"resources: [../../base]").decode()}
    stand_in.routes = {
        **stand_in.routes,
        "GET /repos/acme/gitops/contents/apps(/|%2F)scoring(/|%2F)kustomization.yaml": (
            "ref",
            lambda _: Reply.of(kustomization),
        ),
    }
    folder = incidents.synced(tmp_path / "replay", [(old, 4320), (new, synced_ago)])
    with create_replay_server(Replay.load(folder)) as cluster:
        runtime = replace(
            connect({"github": stand_in, "cloudtrail": fakes.cloudtrail(2)}, cluster.url),
            clock=FixedClock(NOW),
        )
        yield runtime
        runtime.close()


@pytest.mark.parametrize(
    "gitops", [("apps/scoring/deployment.yaml", 20), ("base/scoring.yaml", 20)], indirect=True
)
def test_the_answer_names_field_commit_pull_request_and_who_merged(gitops):
    for question in ("why does scoring fail?", "who changed scoring?"):
        said = brief(gitops, question)
        assert "64Mi" in said and "pull request 412 (commit 1212121212), merged by release" in said


@pytest.mark.parametrize("gitops", [("apps/scoring/deployment.yaml", 90)], indirect=True)
def test_a_change_by_hand_is_not_blamed_on_the_last_sync(gitops):
    assert "pull request" not in brief(gitops, "why does scoring fail?")


def test_the_timeline_names_the_plan_of_the_same_pull_request(gitops):
    names = ("prod", "other-repository", "other-number")
    repository = gitops.platforms.readable[0].settings.repositories[0]
    plan = review_plan(read_plan_file(ROOT / "tests/tools/iac/terraform/plans/shop/plan.json"), None)
    with gitops.store.write() as connection:
        for name, where, number in zip(
            names, (repository, "acme/else", repository), (412, 412, 7), strict=True
        ):
            origin = PlanOrigin(repository=where, pull_request=number)
            store_posted_plan(connection, name, PostedPlan(origin=origin, planned_at=NOW, review=plan), NOW)
    platforms = gitops.settings.get_section(PlatformsSettings).model_dump(mode="json", exclude_defaults=True)
    terraform = {"workspaces": {name: {"posted_by": ["svc:ci"]} for name in names}}
    with closing(
        replace(gitops, settings=Settings({"platforms": platforms, "terraform": terraform}))
    ) as runtime:
        said = runtime.call_tool("recent_changes", {"name": "scoring", "minutes": 120}).full_text
    assert re.findall(r"Terraform plan for workspace ([\w-]+)", said) == ["prod"]


def test_an_application_whose_path_is_gone_is_not_healthy(gitops):
    assert "path does not exist" in gitops.call_tool("platform_endpoints", {"name": "embedder"}).text
    assert "path does not exist" in gitops.call_tool("diagnose", {"namespace": "ml"}).full_text


@pytest.mark.matrix
@pytest.mark.parametrize(
    "question", ["why is the scoring app failing?", "why does the endpoint of scoring fail?"]
)
def test_a_workload_with_the_name_of_an_application_is_diagnosed(gitops, question):
    assert "64Mi" in brief(gitops, question)


def test_the_changes_of_a_cloud_resource(gitops):
    text = gitops.call_tool("recent_changes", {"name": "orders-db"}).full_text
    assert "ModifyDBInstance on orders-db" in text and "Describe" not in text


@pytest.mark.matrix
@pytest.mark.parametrize("question", ["why does scoring fail?", "what is wrong?", "how many pods are there?"])
def test_a_question_about_the_cluster_waits_for_no_platform(connect, tmp_path, question):
    down = fakes.StandIn({}, Reply(401))
    with create_replay_server(Replay.load(incidents.alias_moved(tmp_path / "replay"))) as cluster:
        brief(connect({"jenkins": down}, cluster.url), question)
    assert down.requests == []


def test_an_overview_names_the_platform_that_was_not_read(connect):
    runtime = connect({"airflow": fakes.airflow(2), "jenkins": fakes.StandIn({}, Reply(401))})
    assert "not read: jenkins" in runtime.call_tool("platform_runs", {"state": "failed"}).text


def test_a_language_model_can_cite_that_a_platform_is_not_connected(connect):
    def script(request):
        cited = re.search(r"(E\d+)\W+platforms_connected", str(request["messages"]))
        return openai_server.Reply(
            f"Jenkins is not connected [{cited[1]}]." if request.get("tools") else "1. holds"
        )

    with openai_server.serving(script) as model:
        runtime = connect({"mlflow": fakes.mlflow(2)})
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
        platforms = runtime.settings.get_section(PlatformsSettings).model_dump(
            mode="json", exclude_defaults=True
        )
        with closing(replace(runtime, settings=Settings({"agent": agent, "platforms": platforms}))) as asking:
            answer = [*asking.ask("why is jenkins build 412 red?")][-1].answer.model_dump(mode="json")
    assert answer["brief"] == "Jenkins is not connected." and answer["claims"][0]["verified"]
