"""Every kind of platform: its answer, an empty one, and a limit instead of an answer where it cannot be read."""

from __future__ import annotations

import json
import re
import socket
from datetime import datetime

import pytest

from evals.places import ROOT
from interlock.core.http.service_reader import ServiceRefused
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.tools.sources.platforms.recording import load_recorded_platforms, record_platforms
from interlock.tools.sources.platforms.settings import KINDS
from tests.fakes import platforms as fakes
from tests.fakes.http_service import Reply, served
from tests.fakes.proxies import HOST, proxy
from tests.tools.sources.platforms.conftest import check_platforms

RUNS, VERSIONS, ENDPOINTS = (
    ("platform_runs", {"name": "nightly training"}),
    ("platform_versions", {"name": "fraud scorer"}),
    ("platform_endpoints", {"name": "fraud"}),
)
FAILED, SPLIT = f"step fit, why {fakes.ERROR}", "version 3 (90%) and"
CASES = [
    ("github", RUNS, ["run 8 failed", "run 7 succeeded", f"step train / fit, why {fakes.ERROR}"]),
    ("gitea", RUNS, ["run 9 queued, branch", "run 8 failed", f"step train / fit, why {fakes.ERROR}"]),
    ("gitlab", RUNS, ["run 8 failed", "run 7 succeeded", FAILED]),
    (
        "jenkins",
        RUNS,
        ["run 8 failed", "ended 2026-01-05T02:10:00Z", "run 7 succeeded", f"why {fakes.ERROR}"],
    ),
    ("airflow", RUNS, ["succeeded", FAILED]),
    ("feast", ("platform_runs", {}), ["TTL 24 hours", "materialized until 2026-01-05T02:10:00Z"]),
    ("mlflow", RUNS, ["run run4 failed", "run run3 succeeded"]),
    ("mlflow", VERSIONS, ["version 3, aliases champion", "run run3", "version 4"]),
    ("databricks", RUNS, ["run 7 succeeded", FAILED]),
    ("databricks", VERSIONS, ["version 3, aliases champion", "run run3", "version 4"]),
    ("databricks", ENDPOINTS, ["fraud-scorer ready", SPLIT]),
    ("sagemaker", RUNS, ["nightly-training-4 succeeded", f"why {fakes.ERROR}"]),
    ("sagemaker", VERSIONS, ["version 4", "version 3"]),
    ("sagemaker", ENDPOINTS, ["fraud-scorer ready", SPLIT]),
    ("azuredevops", RUNS, ["run 8 failed", "run 7 succeeded", f"step train / fit, why {fakes.ERROR}"]),
    ("azureml", RUNS, ["run b failed", "run a succeeded", FAILED]),
    ("azureml", VERSIONS, ["version 4", "version 3"]),
    ("azureml", ENDPOINTS, ["fraud-scorer ready", SPLIT]),
    ("vertex", RUNS, ["run succeeded", f"why {fakes.ERROR}"]),
    ("vertex", VERSIONS, ["version 3, aliases champion"]),
    ("vertex", ENDPOINTS, ["fraud-scorer ready", SPLIT]),
    ("opencost", ("platform_cost", {}), ["ml 600.50, GPUs 500.00", "idle capacity 10.00", "not the bill"]),
    ("costexplorer", ("platform_cost", {"by": "team"}), ["ml 600.50 USD", "still estimated"]),
]
EACH_KIND = pytest.mark.parametrize(("kind", "call"), list({kind: call for kind, call, _ in CASES}.items()))


@pytest.mark.parametrize(("kind", "call", "said"), CASES)
def test_a_paged_answer_is_read_whole_by_requests_that_the_vendor_has(connect, kind, call, said):
    stand_in = getattr(fakes, kind)(2)
    evidence = connect({kind: stand_in}).call_tool(*call)
    assert [each for each in said if each not in evidence.full_text] == []
    assert (stand_in.unknown, evidence.limits) == ([], ())
    assert "Zq9Canary" not in f"{evidence.full_text}{evidence.data}"


@EACH_KIND
def test_an_empty_platform_counts_nothing(connect, kind, call):
    evidence = connect({kind: getattr(fakes, kind)(0)}).call_tool(*call)
    assert evidence.full_text.split("\n")[0].endswith(": 0") and not evidence.limits


@pytest.mark.matrix
@EACH_KIND
@pytest.mark.parametrize(
    ("refusal", "cause"),
    [
        (Reply(429, headers={"retry-after": "0"}), "is busy"),
        (Reply(401), "refuses our credential"),
        (Reply(200, b"<html>"), "JSON"),
        (None, "cannot reach"),
    ],
)
def test_what_cannot_be_read_is_never_nothing(connect, kind, call, refusal, cause):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        stand_in = fakes.StandIn({}, refusal) if refusal else f"http://127.0.0.1:{closed.getsockname()[1]}"
        evidence = connect({kind: stand_in}).call_tool(*call)
    first, head, *_ = evidence.full_text.split("\n")
    assert first.startswith(f"not read: {kind}") and cause in first and first in evidence.limits
    assert head.endswith("0 in what could be read")


@pytest.mark.parametrize(
    ("error", "cause"),
    [("ExpiredTokenException", "refuses our credential"), ("ThrottlingException", "is busy")],
)
def test_aws_refuses_with_400(connect, error, cause):
    runtime = connect({"sagemaker": fakes.StandIn({}, Reply.of({"__type": error}, 400, retry_after="0"))})
    assert cause in runtime.call_tool(*RUNS).limits[0]


@EACH_KIND
def test_nothing_but_listed_reads_leaves(connect, kind, call):
    stand_in = getattr(fakes, kind)(2)
    platform = connect({kind: stand_in}).platforms.readable[0]
    attempts = [
        lambda: platform.post_json_query(
            "DeleteEndpoint" if hasattr(platform, "operations") else "/api/2.2/jobs/run-now", {}
        ),
        lambda: platform.fetch_json("/job/deploy/build"),
        lambda: platform.reader.fetch_body("DELETE", "/models"),
    ]
    for attempt in attempts:
        with pytest.raises(ServiceRefused, match="was not sent"):
            attempt()
    assert stand_in.requests == []


def test_a_platform_with_a_bad_reply_is_asked_again_and_the_others_answer(connect):
    down = fakes.StandIn({}, Reply(200, b"<html>"))
    runtime = connect({"jenkins": down, "airflow": fakes.airflow(2)})
    answers = [runtime.call_tool(*RUNS) for _ in range(3)]
    assert len(down.requests) == 3
    assert all(
        FAILED in each.full_text and each.full_text.startswith("not read: jenkins") for each in answers
    )


def test_a_page_of_cost_explorer_is_paid_for_once(connect):
    stand_in = fakes.costexplorer(1)
    runtime = connect({"costexplorer": stand_in})
    for _ in range(3):
        runtime.call_tool("platform_cost", {"by": "team"})
    assert len(stand_in.requests) == 1


@EACH_KIND
def test_through_a_proxy_a_recording_sends_only_reads_and_replays_the_answer(connect, tmp_path, kind, call):
    stand_in = getattr(fakes, kind)(2)
    with served(stand_in) as url, proxy("http", {80: int(url.rpartition(":")[2])}) as through:
        runtime = connect({kind: f"http://{HOST}"}, proxy=through, plain_http=True)
        recording = record_platforms(
            runtime.platforms, runtime.clock.now().date(), runtime.redactor.clean_text
        )
        runtime.platforms.close()
    posted = {
        each.headers.get("x-amz-target", each.path) for each in stand_in.requests if each.method != "GET"
    }
    assert [each for each in posted if not re.search(r"\.(List|Describe|Get)\w+$|/runs/search$", each)] == []
    assert stand_in.requests and {each.method for each in stand_in.requests} <= {"GET", "POST"}
    assert {"runs", "costs"} & recording[kind].keys() and "Zq9Canary" not in json.dumps(recording)


def test_a_recording_holds_the_changes_of_cloud_resources(connect, tmp_path):
    runtime, then = connect({"cloudtrail": fakes.cloudtrail(2)}), datetime.fromisoformat(fakes.T0)
    (tmp_path / "platforms.json").write_text(
        json.dumps(record_platforms(runtime.platforms, then.date(), str))
    )
    (platform,) = load_recorded_platforms(tmp_path / "platforms.json").open_for_operator().readable
    assert [each.operation for each in platform.list_change_events("orders-db", then, then).items] == [
        "ModifyDBInstance"
    ]
    assert not platform.list_change_events("other-db", then, then).items


@pytest.mark.parametrize(
    ("refusal", "cause"),
    [
        (Reply.of({"__type": "ThrottlingException"}, 400, retry_after="0"), "is busy"),
        (Reply.of({"__type": "ExpiredTokenException"}, 400), "refuses our credential"),
        (None, "cannot reach"),
    ],
)
def test_changes_of_a_cloud_resource_that_cannot_be_read_are_a_limit(connect, refusal, cause):
    with (
        socket.socket() as closed,
        create_replay_server(Replay.load(ROOT / "replay/incidents/demo")) as cluster,
    ):
        closed.bind(("127.0.0.1", 0))
        stand_in = fakes.StandIn({}, refusal) if refusal else f"http://127.0.0.1:{closed.getsockname()[1]}"
        runtime = connect({"cloudtrail": stand_in}, cluster.url)
        evidence = runtime.call_tool("recent_changes", {"name": "orders-db"})
    assert any("cloudtrail" in limit and cause in limit for limit in evidence.limits)


def test_cloudtrail_gets_only_its_lookup_through_a_proxy(connect):
    stand_in = fakes.cloudtrail(2)
    with served(stand_in) as url, proxy("http", {80: int(url.rpartition(":")[2])}) as through:
        runtime = connect({"cloudtrail": f"http://{HOST}"}, proxy=through, plain_http=True)
        record_platforms(runtime.platforms, runtime.clock.now().date(), str)
        with pytest.raises(ServiceRefused, match="was not sent"):
            runtime.platforms.readable[0].post_json_query("StopLogging", {})
        runtime.platforms.close()
    assert {each.headers["x-amz-target"].rpartition(".")[2] for each in stand_in.requests} == {"LookupEvents"}


def test_the_doctor_asks_every_kind(connect):
    stand_ins = {kind: getattr(fakes, kind)(2) for kind in KINDS.built_in_kinds}
    assert check_platforms(connect(stand_ins)) == ["ok"] * len(stand_ins)
    assert all(each.requests for each in stand_ins.values())


@pytest.mark.parametrize("kind", ["gitea", "github"])
@pytest.mark.parametrize(("commits_status", "state"), [(200, "warn"), (403, "fail")])
def test_a_forge_that_refuses_ci_runs_only_warns_if_its_commits_can_be_read(
    connect, kind, commits_status, state
):
    def answer(request):
        if request.path.endswith("/commits"):
            return Reply.of([{"sha": "a" * 40}], commits_status)
        return Reply.of({"message": "user should be the owner of the repo"}, 403)

    assert check_platforms(connect({kind: answer})) == [state]


def test_the_chart_takes_every_kind():
    schema = json.loads((ROOT / "deploy" / "chart" / "values.schema.json").read_text())
    assert schema["properties"]["platforms"]["additionalProperties"]["properties"]["kind"]["enum"] == [
        *KINDS.built_in_kinds
    ]
