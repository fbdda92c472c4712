"""Answers stay right beside thousands of other runs, and say so when they could not read enough."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta

import pytest

from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import ServiceRefused
from interlock.tools.sources.platforms.model_links import find_model_alias_moves
from interlock.tools.sources.platforms.shapes import AliasSeen
from interlock.tools.sources.platforms.sources import Platforms
from tests.fakes import busy_platforms as busy
from tests.fakes import platforms as fakes
from tests.fakes.busy_platforms import replace_route
from tests.fakes.http_service import Reply

pytestmark = pytest.mark.system

RUNS = ("platform_runs", {"name": "nightly training"})
FAILURES_OF_A_DAY = ("platform_runs", {"minutes": 1_440, "state": "failed"})


def is_minutes_ago(time_text, minutes):
    """Allow for the time that the test itself has taken."""
    return abs(datetime.fromisoformat(time_text) - busy.compute_time_ago(minutes)) < timedelta(minutes=2)


@pytest.mark.parametrize("kind", ["github", "gitlab", "gitea"])
def test_the_failure_on_main_is_found_behind_the_runs_of_feature_branches(connect, kind):
    stand_in = busy.build_forge(kind)
    arguments = {"name": "nightly training", "branch": "main"}
    text = connect({kind: stand_in}).call_tool("platform_runs", arguments).full_text
    assert "run 8 failed" in text and fakes.ERROR in text and "feature-" not in text
    assert stand_in.unknown == []


@pytest.mark.parametrize("kind", ["github", "gitlab", "gitea"])
def test_a_period_and_a_state_cost_few_requests(connect, kind):
    stand_in = busy.build_forge(kind)
    evidence = connect({kind: stand_in}).call_tool(*FAILURES_OF_A_DAY)
    assert evidence.full_text.startswith("failed runs since 20")
    assert [run["id"] for run in evidence.data["runs"]] == ["1012", "8"]
    assert (evidence.limits, stand_in.unknown) == ((), []) and len(stand_in.requests) <= 5


def test_gitea_is_paged_only_to_the_beginning_of_the_period(connect):
    stand_in = busy.build_forge("gitea")
    evidence = connect({"gitea": stand_in}).call_tool("platform_runs", {"minutes": 60})
    (limit,) = evidence.limits
    assert "lasted into the period" in limit and len(stand_in.requests) < 14


def test_the_newest_runs_of_a_workflow_say_how_far_back_they_reach(connect):
    stand_in = replace_route(busy.build_forge("github"), "8/jobs", fakes.fixed({"jobs": []}))
    evidence = connect({"github": stand_in}).call_tool(*RUNS)
    assert is_minutes_ago(re.search(r"before (\S+Z) are left out", evidence.limits[0])[1], 100)


@pytest.mark.parametrize(
    ("kind", "build_stand_in", "expected"),
    [
        ("databricks", lambda: busy.build_databricks(5), "nightly training"),
        ("airflow", busy.build_airflow, "nightly_training"),
        ("sagemaker", busy.build_sagemaker, "MaxRuntimeInSeconds"),
    ],
)
def test_a_failure_of_the_last_day_is_found_beside_a_frequent_job(connect, kind, build_stand_in, expected):
    stand_in = build_stand_in()
    text = connect({kind: stand_in}).call_tool(*FAILURES_OF_A_DAY).full_text
    assert expected in text and "not read" not in text and stand_in.unknown == []


def test_a_period_that_cannot_be_read_whole_is_not_reported_as_free_of_failures(connect):
    text = connect({"databricks": busy.build_databricks(0.5)}).call_tool(*FAILURES_OF_A_DAY).text
    assert is_minutes_ago(re.search(r"not read: databricks: runs before (\S+Z)", text)[1], 500)


def test_a_scheduled_run_is_not_said_to_be_started_by_the_owner_of_its_job(connect):
    text = connect({"databricks": busy.build_databricks(5)}).call_tool(*RUNS).full_text
    assert "a schedule started it" in text and "job-owner" not in text


def test_a_dag_that_cannot_be_imported_is_named_with_its_error(connect):
    text = (
        connect({"airflow": busy.build_airflow()}).call_tool("platform_runs", {"name": "payout_daily"}).text
    )
    assert "payout_daily cannot be imported: ModuleNotFoundError: No module named 'ledger'" in text


def test_airflow_2_is_named_as_the_cause_of_a_missing_api(connect):
    evidence = connect({"airflow": fakes.StandIn({}, Reply(404, b"<html>Airflow 404</html>"))}).call_tool(
        *RUNS
    )
    assert (
        "if it is Airflow 2, set airflow_version" in evidence.limits[0] and "<html>" not in evidence.full_text
    )


def test_airflow_2_is_read_through_its_own_api(connect):
    current = fakes.airflow(2)
    old_parameters = {"exclude_stale": "only_active", "order_by": "order_by=-execution_date"}
    stand_in = fakes.StandIn({
        path.replace("/v2/", "/v1/"): (" ".join(old_parameters.get(name, name) for name in parameters.split()), handler)
        for path, (parameters, handler) in current.routes.items()
    })  # fmt: skip
    replace_route(stand_in, "logs/2", fakes.fixed({"content": repr([("worker", fakes.LOG)])}))
    runtime = connect({"airflow": stand_in}, airflow_version=2, user="reader", secret_variable="TOKEN")
    assert f"step fit, why {fakes.ERROR}" in runtime.call_tool(*RUNS).full_text
    assert stand_in.unknown == [] and stand_in.requests[0].headers["authorization"].startswith("Basic ")


def test_mwaa_relays_only_listed_reads_with_an_aws_login(connect):
    airflow = fakes.airflow(2)

    def invoke_rest_api(request):
        call = request.json
        assert "/airflow/aws4_request" in request.headers["authorization"] and request.path == "/restapi/prod"
        path = "/api/v2" + call["Path"].replace("%3A", ":")
        reply = airflow(fakes.Request(call["Method"], path, call["QueryParameters"], {}))
        return Reply(200, b'{"RestApiStatusCode": 200, "RestApiResponse": %s}' % reply.body)

    runtime = connect({"airflow": invoke_rest_api}, mwaa_environment="prod", region="eu-west-1")
    assert f"step fit, why {fakes.ERROR}" in runtime.call_tool(*RUNS).full_text
    reader = runtime.platforms.readable[0].reader
    for method, path in (("POST", "/api/v2/dags/export/dagRuns"), ("GET", "/api/v2/connections")):
        with pytest.raises(ServiceRefused, match="was not sent"):
            reader.fetch_body(method, path)
    assert {request.method for request in airflow.requests} == {"GET"} and airflow.unknown == []


@pytest.mark.parametrize(
    ("actions", "expected"),
    [
        ([{"revision": {"hash": "b" * 40}}], "commit bbbbbbbbbb"),
        ([], "it checked out the commits aaaaaaaaaa, bbbbbbbbbb"),
    ],
)
def test_the_commit_of_a_shared_library_is_not_taken_for_the_projects(connect, actions, expected):
    checkouts = [{"lastBuiltRevision": {"SHA1": letter * 40}} for letter in "ab"]
    build = {"number": 7, "result": "SUCCESS", "timestamp": fakes.MS0, "actions": [*checkouts, *actions]}
    stand_in = replace_route(fakes.jenkins(2), "training/api/json", fakes.fixed({"builds": [build]}))
    text = connect({"jenkins": stand_in}).call_tool(*RUNS).full_text
    assert expected in text and "commit aaaaaaaaaa" not in text


def test_a_failed_inference_component_fails_its_endpoint(connect):
    variants = {"ProductionVariants": [{"VariantName": "AllTraffic"}]}
    stand_in = replace_route(fakes.sagemaker(2), "DescribeEndpointConfig", fakes.fixed(variants))
    text = connect({"sagemaker": stand_in}).call_tool("platform_endpoints", {"name": "fraud"}).full_text
    assert "fraud-scorer failed (InService), serves ranker" in text
    assert "inference component fraud-llm failed: no GPU is free" in text


def test_one_throttled_call_is_retried(connect):
    stand_in = fakes.sagemaker(2)
    throttles = [
        Reply.of({"__type": "ThrottlingException", "message": "Rate exceeded"}, 400, retry_after="0")
    ]
    evidence = connect(
        {"sagemaker": lambda request: throttles.pop() if throttles else stand_in(request)}
    ).call_tool(*RUNS)
    assert f"why {fakes.ERROR}" in evidence.full_text and evidence.limits == () and not throttles


def test_boto3_itself_refuses_an_operation_that_is_not_listed(connect):
    stand_in = fakes.sagemaker(2)
    client = connect({"sagemaker": stand_in}).platforms.readable[0].aws._client
    with pytest.raises(ServiceRefused, match="was not sent"):
        client.delete_endpoint(EndpointName="fraud-scorer")
    assert stand_in.requests == []


def test_pipelines_and_their_processing_jobs_are_runs(connect):
    arn = "arn:aws:sagemaker:us-east-1:1:pipeline/fraud-weekly/execution/0a1b2c3d4e5f"
    answers = {
        "ListProcessingJobs": {"ProcessingJobSummaries": [
            {"ProcessingJobName": f"pipelines-{execution}-Prepare-Zx81kQpLmN", "ProcessingJobStatus": "Completed"}
            for execution in ("0a1b2c3d4e5f", "9z8y7x6w5v4u")
        ]},
        "ListPipelines": {"PipelineSummaries": [{"PipelineName": "fraud-weekly"}]},
        "ListPipelineExecutions": {"PipelineExecutionSummaries": [{"PipelineExecutionArn": arn, "PipelineExecutionStatus": "Failed"}]},
        "ListPipelineExecutionSteps": {"PipelineExecutionSteps": [{"StepName": "Evaluate", "StepStatus": "Failed", "FailureReason": fakes.ERROR}]},
    }  # fmt: skip
    runtime = connect(
        {"sagemaker": fakes.sagemaker(2, **{name: fakes.fixed(body) for name, body in answers.items()})}
    )
    assert (
        f"step Evaluate, why {fakes.ERROR}"
        in runtime.call_tool("platform_runs", {"name": "fraud-weekly"}).full_text
    )
    assert [run["name"] for run in runtime.call_tool("platform_runs", {"name": "prepare"}).data["runs"]] == [
        "Prepare"
    ] * 2


def test_a_role_that_may_list_only_training_jobs_gets_them_and_the_refusal(connect):
    refusal = Reply.of(
        {"__type": "AccessDeniedException", "message": "no identity-based policy allows it"}, 400
    )
    stand_in = replace_route(fakes.sagemaker(2), "ListPipelines", lambda _: refusal)
    evidence = connect({"sagemaker": stand_in}).call_tool(*RUNS)
    assert f"why {fakes.ERROR}" in evidence.full_text
    assert (
        evidence.limits[0].startswith("not read: sagemaker: pipelines")
        and "no identity-based policy" in evidence.limits[0]
    )


def test_an_alias_in_another_case_finds_its_move(connect):
    now = datetime.now(UTC)
    move = AliasSeen(
        name="ml.fraud.scorer", alias="champion", version="4", before="3", since=now, earliest=now
    )
    platforms = Platforms(
        connect({"databricks": fakes.databricks(2)}).platforms.readable, lambda _: [move]
    ).open_for_operator()
    assert find_model_alias_moves(platforms, [JsonView({"value": "models:/ml.Fraud.scorer@Champion"})]) == [
        move
    ]


def test_a_cluster_says_why_it_ended_and_never_shows_its_settings(connect):
    stand_in = fakes.databricks(2)
    runtime = connect({"databricks": stand_in})
    overview = runtime.call_tool("platform_clusters", {}).full_text.split("\n")
    assert (
        "train-gpu" in overview[1]
        and "why AZURE_QUOTA_EXCEEDED_EXCEPTION (azure_error_message Operation" in overview[1]
    )
    assert "INACTIVITY" in overview[2]
    evidence = runtime.call_tool("platform_clusters", {"name": "train-gpu"})
    assert (
        "EDITED by deploy" in evidence.full_text and "UPSIZE_COMPLETED workers 2 of 8" in evidence.full_text
    )
    assert "spark_env" not in str(evidence.data) and stand_in.unknown == []


def test_a_failed_task_names_the_end_of_its_cluster(connect):
    task = {
        "task_key": "fit",
        "run_id": 82,
        "state": {"result_state": "FAILED"},
        "cluster_instance": {"cluster_id": "c2"},
    }
    stand_in = replace_route(fakes.databricks(2), "runs/get", fakes.fixed({"tasks": [task]}))
    assert (
        "its cluster c2 ended with AZURE_QUOTA"
        in connect({"databricks": stand_in}).call_tool(*RUNS).full_text
    )
