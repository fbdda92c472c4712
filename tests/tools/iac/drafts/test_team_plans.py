"""A review uses the team's plan of exactly its commit, by whichever route the plan arrives."""

from __future__ import annotations

import random
from contextlib import contextmanager

import pytest

from evals.runner import opened
from interlock.agent.changes.follow_up.pull_request_checks import iter_plan_results
from interlock.agent.setup.sources.terraform import TerraformSource
from interlock.core.errors import InterlockError, NotFound
from interlock.core.settings import Settings
from interlock.index.git import repository_of
from interlock.tools.iac.drafts.report import DraftReport
from interlock.tools.iac.drafts.review.markdown import render_change_markdown
from interlock.tools.iac.drafts.review.report import ChangeReview
from interlock.tools.sources.platforms.shapes import PullRequest
from tests.fakes.plan_pipelines import REPOSITORY, TRIAL_MERGE, WORKFLOW, PlanPipelines, PlanRun
from tests.support.database.migrated import migrated
from tests.support.git_files import commit_files, run_git
from tests.support.team_plans import CODE, HARMFUL_PLAN, HARMLESS_PLAN, STATE_VALUE, build_plan, post_plan
from tests.tools.iac.drafts.conftest import build_edit
from tests.tools.iac.terraform.runs import terraform

pytestmark = pytest.mark.system
ROUTES = ("posted", "github", "gitlab", "hcp", "saved")


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    terraform()
    folder = tmp_path_factory.mktemp("team") / "infra"
    commit_files(folder, {"app/main.tf": CODE % "a", "other/app/main.tf": CODE % "c"})
    run_git(folder, "remote", "add", "origin", f"https://git.example.invalid/{REPOSITORY}.git")
    base = repository_of(folder).commit
    commit_files(folder, {"app/main.tf": CODE % "b"})
    return folder, base, repository_of(folder).commit


@pytest.fixture
def server(clone):
    with PlanPipelines(*clone[1:]) as server:
        yield server


@pytest.fixture
def open_team(clone, server, tmp_path_factory):
    def describe_workspace(route, name, scratch):
        pipeline = {
            "repository": {"typo": "acme/infar", "foreign": "acme/other"}.get(name, REPOSITORY),
            "folder": {"unrelated": "other/app", "misspelled": "ap"}.get(name, "app"),
        }
        backend = {"type": "cloud", "url": server.url, "organization": "acme", "name": name}
        return {
            "posted": {"pipeline": pipeline, "posted_by": ["svc:ben"]},
            "saved": {"pipeline": pipeline, "plan": f"{scratch}/ben-{name}-{{commit}}.json"},
            "hcp": {
                "pipeline": pipeline | {"hcp_runs": True},
                "backend": backend | {"secret_variable": "TOKEN"},
            },
        }.get(route, {"pipeline": pipeline | {"artifact": f"plan-{name}", "workflow": WORKFLOW}})

    @contextmanager
    def open_runtime(route, runs, names=("prod",), **forge_settings):
        scratch = tmp_path_factory.mktemp("route")
        migrated(scratch / "state")
        server.runs = runs
        forge = {"kind": "gitlab" if route == "gitlab" else "github", "url": server.url, **forge_settings}
        forge |= {"repositories": [REPOSITORY, "acme/other"], "secret_variable": "TOKEN"}
        workspaces = {name: describe_workspace(route, name, scratch) for name in names}
        settings = Settings(
            {"terraform": {"workspaces": workspaces}, "platforms": {"sources": {"git": forge}}}
        )
        options = {"knowledge": [clone[0]], "cache": clone[0].parent / "cache", "settings": settings}
        with opened(scratch, environment={"TOKEN": "not-a-real-token"}, **options) as runtime:
            for run in runs:
                (scratch / f"ben-{run.workspace}-{run.commit}.json").write_bytes(run.plan)
                if route == "posted":
                    post_plan(runtime, run.workspace, run.commit, run.plan)
            yield runtime

    return open_runtime


def review_pull_request(runtime):
    return runtime.call_tool("iac_review", {"pull_request": 7}).parse_data(ChangeReview)


def ask_for_plan(runtime):
    return runtime.call_tool("terraform_review", {"workspace": "prod", "pull_request": 7})


def list_thread_texts(runtime, head):
    pull = PullRequest(state="open", url="", number=7, head_commit=head)
    return [
        result.text
        for result in iter_plan_results(runtime.calls(runtime.principal, ""), REPOSITORY, pull, {})
    ]


@pytest.mark.parametrize("route", ROUTES)
def test_each_route_gives_the_same_verdict_in_a_review_the_chat_and_the_thread(open_team, server, route):
    runs = [PlanRun("dev", server.head, HARMLESS_PLAN), PlanRun("prod", server.head, HARMFUL_PLAN)]
    with open_team(route, runs, ("dev", "prod")) as runtime:
        review = review_pull_request(runtime)
        texts = [
            "\n".join(review.iter_lines()),
            ask_for_plan(runtime).text,
            list_thread_texts(runtime, server.head)[1],
        ]
    assert (review.verdict, review.coverage.planned_count, review.coverage.terraform_count) == ("stop", 2, 2)
    assert [(finding.rule, finding.environment) for finding in review.checks.findings] == [
        ("data-lost", "prod")
    ]
    assert STATE_VALUE not in review.model_dump_json()
    for text in texts:
        assert "stop" in text.lower() and "ben" in text and server.head[:10] in text


@pytest.mark.parametrize("route", ROUTES)
def test_a_plan_of_an_older_commit_is_not_used(open_team, server, route):
    with open_team(route, [PlanRun("prod", server.base, HARMLESS_PLAN)]) as runtime:
        assert review_pull_request(runtime).verdict == "incomplete"
        assert "pass" not in " ".join(list_thread_texts(runtime, server.head))
        with pytest.raises(NotFound, match=server.head[:10]):
            ask_for_plan(runtime)


@pytest.mark.parametrize("route", ROUTES)
def test_a_plan_that_disagrees_with_the_change_closes_no_gap_by_any_route(open_team, server, route):
    with open_team(route, [PlanRun("prod", server.head, build_plan("create"))]) as runtime:
        review = review_pull_request(runtime)
    assert review.verdict == "incomplete"
    assert "which the base already has" in str(list(review.iter_lines()))
    visible_text = render_change_markdown(review).partition("<details>")[0]
    assert "which the base already has" in visible_text
    assert "--code-only" not in visible_text


def test_an_artifact_that_is_no_archive_is_the_plan_itself(open_team, server):
    with open_team("github", [PlanRun("prod", server.head, HARMFUL_PLAN, is_archived=False)]) as runtime:
        assert ask_for_plan(runtime).data["review"]["verdict"] == "stop"


def test_a_posted_plan_of_the_trial_merge_counts_for_the_head(open_team):
    with open_team("posted", [PlanRun("prod", TRIAL_MERGE, HARMLESS_PLAN)]) as runtime:
        assert review_pull_request(runtime).verdict == "pass"


@pytest.mark.parametrize("route", ["github", "gitlab", "hcp"])
def test_a_failing_request_never_brings_back_an_earlier_harmless_plan(open_team, server, route):
    runs = [PlanRun("prod", server.head, HARMLESS_PLAN), PlanRun("prod", server.head, HARMFUL_PLAN)]
    with open_team(route, runs) as runtime:
        assert ask_for_plan(runtime).data["review"]["verdict"] == "stop"
        for path in dict.fromkeys(request.path for request in server.requests):
            server.failing_path = path
            with pytest.raises(InterlockError):
                ask_for_plan(runtime)
        assert review_pull_request(runtime).verdict == "incomplete"


@pytest.mark.parametrize(
    "producer",
    [{"workflow": "other.yml"}, {"head_repository": "fork/infra"}, {"event": "pull_request_target"}],
)
def test_an_unnamed_producer_adds_findings_and_closes_no_gap(open_team, server, producer):
    with open_team("github", [PlanRun("prod", server.head, HARMLESS_PLAN, **producer)]) as runtime:
        assert review_pull_request(runtime).verdict == "incomplete"
        assert ask_for_plan(runtime).data["review"]["verdict"] == "review"
        server.runs[0].plan = HARMFUL_PLAN
        server.runs.append(PlanRun("prod", server.head, HARMLESS_PLAN))
        assert review_pull_request(runtime).verdict == "stop"


def test_a_further_workspace_never_improves_a_verdict_and_an_unrelated_one_changes_none(open_team, server):
    plans = {
        "dev": HARMLESS_PLAN,
        "unrelated": HARMFUL_PLAN,
        "broken": b"{",
        "prod": HARMFUL_PLAN,
        "qa": HARMLESS_PLAN,
    }
    runs = [PlanRun(name, server.head, plan) for name, plan in plans.items()]
    verdicts = []
    for count in range(2, len(plans) + 1):
        names = random.Random(count).sample(list(plans)[:count], count)
        with open_team("saved", runs, names) as runtime:
            verdicts.append(review_pull_request(runtime).verdict)
    assert verdicts == ["pass", "incomplete", "stop", "stop"]


def test_a_misspelled_folder_hides_no_harm(open_team, server):
    runs = [PlanRun("dev", server.head, HARMLESS_PLAN), PlanRun("misspelled", server.head, HARMFUL_PLAN)]
    with open_team("saved", runs, ("dev", "misspelled")) as runtime:
        assert [finding.rule for finding in review_pull_request(runtime).checks.findings] == ["data-lost"]


def test_a_partial_plan_closes_no_gap(open_team, server):
    with open_team("saved", [PlanRun("prod", server.head, build_plan("update", complete=False))]) as runtime:
        assert not review_pull_request(runtime).preview.is_complete


def test_a_draft_uses_no_plan_of_the_team(open_team, server):
    with open_team("github", [PlanRun("prod", server.head, HARMLESS_PLAN)]) as runtime:
        arguments = {"title": "Edit", "edits": [build_edit("app/main.tf", '"b"', '"d"')]}
        assert not runtime.call_tool("iac_draft", arguments).parse_data(DraftReport).preview.is_complete
    assert not server.requests


def test_an_artifact_is_read_only_for_readers_of_the_forge(open_team, server):
    with open_team("github", [PlanRun("prod", server.head, HARMLESS_PLAN)], readers=["others"]) as runtime:
        assert runtime.call_tool("iac_review", {"revisions": "HEAD"}).data["verdict"] == "incomplete"
    assert not server.requests


@pytest.mark.parametrize(("name", "verdict", "count"), [("typo", "incomplete", 2), ("foreign", "pass", 1)])
def test_a_state_whose_repository_matches_no_source_is_a_gap(open_team, server, name, verdict, count):
    with open_team("saved", [PlanRun("dev", server.head, HARMLESS_PLAN)], ("dev", name)) as runtime:
        review = review_pull_request(runtime)
    assert (review.verdict, review.coverage.terraform_count) == (verdict, count)
    assert ("pipeline.repository" in str(list(review.iter_lines()))) == (name == "typo")


@pytest.mark.parametrize("route", ["github", "gitlab", "hcp"])
def test_the_doctor_tries_each_pipeline(open_team, server, route):
    with open_team(route, [PlanRun("prod", server.head, HARMLESS_PLAN)], ("prod", "typo")) as runtime:
        check_pipelines = TerraformSource(runtime).list_health_checks()["pipelines"]
        assert [health.state for health in check_pipelines()] == ["ok", "warn"]
        server.failing_path = server.requests[-1].path
        assert [health.state for health in check_pipelines()] == ["warn", "warn"]


@pytest.mark.parametrize(
    ("path", "text"), [("app/%s.tfbackend", 'prefix = "%s"\n'), ("app/%s.tfvars", 'zone = "%s"\n')]
)
def test_a_state_that_only_the_repository_shows_is_a_gap(repository, tmp_path, path, text):
    header = 'terraform {\n  backend "gcs" {}\n}\nvariable "zone" { default = "a" }\n'
    header += "locals { stage = terraform.workspace }\n"
    code = header + CODE.replace('"%s"', 'var.zone == "prod" ? "a" : "%s"')
    state_files = {path % name: text % name for name in ("dev", "prod")}
    commit_files(repository, {"app/main.tf": code % "a", **state_files})
    commit_files(repository, {"app/main.tf": code % "b"})
    run_git(repository, "remote", "add", "origin", f"https://git.example.invalid/{REPOSITORY}.git")
    (tmp_path / f"{repository_of(repository).commit}.json").write_bytes(HARMLESS_PLAN)
    workspace = {
        "pipeline": {"repository": REPOSITORY, "folder": "app"},
        "plan": f"{tmp_path}/{{commit}}.json",
    }
    migrated(tmp_path / "state")

    def review_states(*names):
        settings = Settings({"terraform": {"workspaces": dict.fromkeys(names, workspace)}})
        with opened(tmp_path, knowledge=[repository], settings=settings) as runtime:
            return runtime.call_tool("iac_review", {"revisions": "HEAD"}).parse_data(ChangeReview)

    review = review_states("dev")
    assert review.verdict == "incomplete"
    assert "Planned: 1 of 2" in review.coverage.format_line()
    assert f"{path % 'prod'} suggests a state" in str(list(review.iter_lines()))
    assert review_states("dev", "prod").verdict == "pass"


def test_a_manual_run_hides_no_plan_of_the_pull_request(open_team, server):
    manual_run = PlanRun("prod", server.head, HARMLESS_PLAN, event="workflow_dispatch")
    with open_team("github", [PlanRun("prod", server.head, HARMFUL_PLAN), manual_run]) as runtime:
        assert review_pull_request(runtime).verdict == "stop"
