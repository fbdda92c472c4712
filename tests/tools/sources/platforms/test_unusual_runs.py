"""Runs that last for days or time out, replies that are odd, and the Entra login of Databricks."""

from __future__ import annotations

import pytest

from tests.fakes import busy_platforms as busy
from tests.fakes import platforms as fakes
from tests.fakes.azure import Entra
from tests.fakes.busy_platforms import replace_route
from tests.fakes.certificates import Authority
from tests.fakes.http_service import Reply, served

THREE_DAYS = 4_320


def test_a_three_day_run_that_just_failed_is_found_beside_a_busy_job(connect):
    long_run = {
        "run_id": 9,
        "job_id": 2,
        "run_name": "nightly training",
        "start_time": busy.compute_epoch_ms(THREE_DAYS),
        "end_time": busy.compute_epoch_ms(30),
        "state": {"result_state": "FAILED"},
    }
    stand_in = busy.build_databricks(5, [long_run])
    evidence = connect({"databricks": stand_in}).call_tool(
        "platform_runs", {"minutes": 120, "state": "failed"}
    )
    assert "nightly training run 9 failed" in evidence.text and stand_in.unknown == []


def build_github_with_long_run(newer_conclusion):
    """A three-day run failed 30 minutes ago. Sixty short runs ended yesterday."""

    def build_run(number, conclusion, started, ended):
        return {
            "id": number,
            "name": "train",
            "status": "completed",
            "conclusion": conclusion,
            "started_at": busy.format_minutes_ago(started),
            "updated_at": busy.format_minutes_ago(ended),
        }

    runs = [build_run(100 + number, newer_conclusion, 1_500, 1_499) for number in range(60)]
    runs.append(build_run(8, "failure", THREE_DAYS, 30))

    def list_runs(request):
        earliest_start = request.query.get("created", "").removeprefix(">=")
        status = request.query.get("status")
        matches = [
            run for run in runs if run["started_at"] >= earliest_start and status in (None, run["conclusion"])
        ]
        return busy.reply_with_linked_page(request, matches, "workflow_runs")

    return replace_route(fakes.github(2), "actions/runs", list_runs)


@pytest.mark.parametrize("state", ["", "failed"])
def test_a_long_run_is_found_among_the_newest_failures(connect, state):
    runtime = connect({"github": build_github_with_long_run("success")})
    assert "run 8 failed" in runtime.call_tool("platform_runs", {"minutes": 60, "state": state}).text


def test_a_long_run_that_is_out_of_reach_is_a_stated_limit(connect):
    evidence = connect({"github": build_github_with_long_run("failure")}).call_tool(
        "platform_runs", {"minutes": 60}
    )
    assert "not read: github: older runs that started before" in " ".join(evidence.limits)


def test_a_timed_out_azure_job_has_its_step_and_reason(connect):
    reason = "The job ran longer than the maximum time of 60 minutes."
    cancellation = {"type": "error", "message": "The operation was canceled."}
    records = [
        {"id": "s", "type": "Stage", "name": "build", "result": "failed"},
        {
            "id": "t",
            "parentId": "j",
            "type": "Task",
            "name": "fit",
            "result": "canceled",
            "log": {"id": 5},
            "issues": [cancellation],
        },
        {
            "id": "j",
            "parentId": "s",
            "type": "Job",
            "name": "train",
            "result": "canceled",
            "issues": [{"type": "error", "message": reason}],
        },
    ]
    stand_in = replace_route(fakes.azuredevops(2), "timeline", fakes.fixed({"records": records}))
    evidence = connect({"azuredevops": stand_in}).call_tool("platform_runs", {"name": "nightly training"})
    assert f"step train / fit, why {reason}" in evidence.text


def test_a_timed_out_github_job_has_its_step(connect):
    cancelled = {"status": "completed", "conclusion": "cancelled"}
    job = {"id": 1, "name": "train", "steps": [{"name": "fit", **cancelled}], **cancelled}
    stand_in = replace_route(fakes.github(2), "8/jobs", fakes.fixed({"jobs": [job]}))
    assert (
        "step train / fit"
        in connect({"github": stand_in}).call_tool("platform_runs", {"name": "nightly training"}).text
    )


@pytest.mark.parametrize("kind", ["github", "gitlab", "gitea", "azuredevops"])
def test_a_missing_repository_does_not_hide_the_others(connect, kind):
    stand_in = getattr(fakes, kind)(2)

    def answer_request(request):
        return Reply(404) if "gone" in request.path else stand_in(request)

    evidence = connect({kind: answer_request}, repositories=["acme/gone", "acme/gitops"]).call_tool(
        "platform_runs", {}
    )
    assert "run 8 failed" in evidence.text and "acme/gone" in evidence.limits[0]


def test_a_malformed_reply_does_not_hide_other_platforms(connect):
    reply = fakes.fixed({"TrainingJobSummaries": [{"CreationTime": "unknown"}]})
    sagemaker = replace_route(fakes.sagemaker(2), "ListTrainingJobs", reply)
    evidence = connect({"sagemaker": sagemaker, "github": fakes.github(2)}).call_tool("platform_runs", {})
    assert "run 8 failed" in evidence.text and "could not parse the reply" in " ".join(evidence.limits)


def test_an_entra_login_asks_for_the_token_of_the_databricks_application(connect, tmp_path):
    authority = Authority(tmp_path)
    entra = Entra("made-up-token-7")
    with served(entra, authority.server("entra", ["127.0.0.1"])) as url:
        login = {
            "tenant_id": "tenant",
            "client_id": "client",
            "authority": url,
            "ca_file": str(authority.file),
        }
        runtime = connect({"databricks": fakes.databricks(2)}, azure=login, secret_variable="TOKEN")
        runtime.call_tool("platform_runs", {})
    assert {form["scope"] for form in entra.forms} == {"2ff814a6-3304-4ab8-85cb-cd0e6f879c1d/.default"}
