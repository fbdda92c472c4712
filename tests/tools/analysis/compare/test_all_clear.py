"""A diagnosis compares behaviour before it says that all is well, and puts current harm first."""

from datetime import timedelta
from itertools import cycle

import anyio
import pytest
from mcp import Client

from evals.runner import answered
from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.follow_up.symptom import check_symptom
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.current_problems import CurrentProblemsCache
from interlock.surfaces.http.pages.chat.home import render_current_problems
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.server import build_server
from interlock.surfaces.mcp.settings import McpSettings
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.investigating import investigate_first
from tests.tools.analysis.compare.traffic import NOW, add_requests, build_shop, write_log

pytestmark = pytest.mark.system


def decline_request(fields, _pod, _rng):
    fields["status"] = 402


def delay_request(fields, _pod, _rng):
    fields["ms"] *= 8


def drop_request(_fields, _pod, _rng):
    return False


def keep_request(_fields, _pod, _rng):
    return True


def build_busy_shop(change_request, per_minute=8):
    cluster = build_shop(1)
    add_requests(cluster, 1, change_request, pods=1, per_minute=per_minute)
    return cluster


def run_diagnosis(runtime, **args):
    return runtime.call_tool("diagnose", args).parse_data(DiagnosisReport)


@pytest.mark.parametrize(
    ("change_request", "symptom"), [(decline_request, "request_errors"), (delay_request, "slow")]
)
def test_harm_without_an_error_line_is_a_problem(open_cluster, change_request, symptom):
    runtime = open_cluster(build_busy_shop(change_request))
    for namespace in ("", "shop"):
        (problem,) = run_diagnosis(runtime, namespace=namespace).problems
        assert (problem.subject.name, problem.symptom, problem.state) == ("api", symptom, "active")
    assert run_diagnosis(runtime, namespace="data").verdict.state == "healthy"


def test_steady_traffic_gets_a_plain_all_clear_with_its_coverage(open_cluster):
    brief = answered(open_cluster(build_busy_shop(keep_request)), "is anything wrong in shop?")["brief"]
    assert brief.startswith("No check finds a fault in namespace shop. Behaviour was compared")
    assert brief.endswith("of 1 of 2 workloads.")


def test_a_change_that_may_be_harmless_qualifies_the_all_clear(open_cluster):
    brief = answered(open_cluster(build_busy_shop(drop_request)), "is anything wrong in shop?")["brief"]
    assert brief.startswith(
        "No check finds a fault in namespace shop. api has logged no POST /v1/orders requests"
    )


def test_a_named_workload_whose_requests_fail_is_not_called_healthy(open_cluster):
    runtime = open_cluster(build_busy_shop(decline_request))
    assert run_diagnosis(runtime, namespace="shop", name="api").verdict.state == "unknown"
    brief = answered(runtime, "is api healthy?")["brief"]
    assert "status 402" in brief
    assert not brief.startswith("Yes")


@pytest.mark.parametrize(
    ("change_request", "text"), [(decline_request, "status 402"), (drop_request, "logged no")]
)
def test_the_home_page_and_a_models_first_request_show_the_change(open_cluster, change_request, text):
    requests = []

    def record_request(messages, _tools):
        requests.append(messages)
        return Says("Note: I found nothing.")

    model = ScriptedModel(script=investigate_first(record_request))
    runtime = open_cluster(build_busy_shop(change_request), model=lambda: model)
    overview = CurrentProblemsCache(runtime).get_problems(Principal("local:ana"))
    answered(runtime, "what is broken?")
    for output in (str(render_current_problems(overview, "c", NOW)), str(requests[0])):
        assert text in output
        assert "of 1 of 3 workloads" in output


@pytest.mark.parametrize(("has_service", "names"), [(False, ["api", "report"]), (True, ["report", "api"])])
def test_current_harm_comes_before_an_old_crash_unless_that_stops_a_service(open_cluster, has_service, names):
    cluster = build_busy_shop(decline_request).workload("report", "shop", 1, **crashing())
    if has_service:
        cluster.service("report", "shop", {"app": "report"})
    assert [problem.subject.name for problem in run_diagnosis(open_cluster(cluster)).problems] == names


def test_a_diagnosis_over_mcp_shows_the_harm_and_the_coverage(open_cluster):
    runtime = open_cluster(build_busy_shop(decline_request))
    server = build_server(lambda: runtime, McpSettings(), identify=lambda _: McpCaller(runtime.principal))

    async def call_diagnose():
        async with Client(server) as client:
            return await client.call_tool("diagnose", {})

    text = anyio.run(call_diagnose).content[0].text
    assert "api (shop) has status 402 in all of its orders" in text
    assert "of 1 of 3 workloads" in text


def test_an_old_crash_does_not_hide_that_work_stopped(open_cluster):
    cluster = build_busy_shop(drop_request).workload("report", "shop", 1, **crashing())
    assert "api has logged no POST" in answered(open_cluster(cluster), "is anything wrong in shop?")["brief"]


def test_a_log_whose_tail_begins_after_the_onset_is_read_in_excerpts(open_cluster):
    cluster = build_busy_shop(decline_request, per_minute=80).workload("report", "shop", 1, **crashing())
    assert run_diagnosis(open_cluster(cluster)).problems[0].subject.name == "api"


def test_the_comparison_stops_at_its_budget_and_says_so(open_cluster):
    cluster = build_shop(1)
    lines = [(NOW - timedelta(seconds=age), "tick") for age in range(1_400)]
    for number in range(10):
        cluster.workload(f"clock{number}", "time", 1)
        write_log(cluster, "time", pod_name(f"clock{number}"), lines)
    coverage = run_diagnosis(open_cluster(cluster), namespace="time").coverage
    assert (coverage.compared_count, coverage.workload_count) == (8, 10)


def test_current_errors_come_before_one_refused_connection_at_the_start(open_cluster):
    cluster = build_shop(1).workload("redis", "shop", 1).service("redis", "shop", {"app": "redis"})
    lines = [(NOW - timedelta(seconds=240), "ERROR Error 111 connecting to redis:80. Connection refused.")]
    refusal = "ERROR WRONGPASS invalid username-password pair or user is disabled."
    lines += [(NOW - timedelta(seconds=age), refusal) for age in range(123)]
    write_log(cluster, "shop", pod_name("api"), lines)
    alert = {"name": "HighErrorRate", "labels": {"namespace": "shop", "deployment": "api"}}
    assert run_diagnosis(open_cluster(cluster), alert=alert).problems[0].check == "credential_refused"


def test_an_unknown_cause_is_admitted_once(open_cluster):
    runtime = open_cluster(build_busy_shop(decline_request))
    for question in ("what is broken?", "why are orders failing in shop?"):
        assert answered(runtime, question)["answer"].count("I cannot tell") == 1


@pytest.mark.parametrize("per_minute", [4, 60])
def test_failed_requests_of_a_few_replicas_prevent_the_all_clear(open_cluster, per_minute):
    def fail_on_three_pods(fields, pod_number, _rng):
        if pod_number in (5, 6, 7):
            fields["status"] = 500

    cluster = build_shop(10)
    add_requests(cluster, 1, fail_on_three_pods, pods=10, per_minute=per_minute)
    runtime = open_cluster(cluster)
    assert run_diagnosis(runtime, namespace="shop", name="api").verdict.state == "unknown"
    assert run_diagnosis(runtime, namespace="shop").verdict.state == "active"


def build_steady_shop(statuses, template='level=info msg="request done" status={}', pods=1):
    """Log a line every 15 seconds for 55 minutes. The first pod repeats `statuses`, and the others succeed."""
    cluster = build_shop(pods)
    times = [NOW - timedelta(seconds=age) for age in range(3_300, 0, -15)]
    for number in range(pods):
        texts = map(template.format, cycle([200] if number else statuses))
        write_log(cluster, "shop", pod_name("api", number), list(zip(times, texts, strict=False)))
    return cluster


@pytest.mark.parametrize(
    "options",
    [
        {"statuses": [500]},
        {"statuses": [503], "template": '{{"level":"info","msg":"done","res":{{"statusCode":{}}}}}'},
        {"statuses": [200, 502, 200], "template": '10.0.0.1 - - "GET /pay HTTP/1.1" {} 19'},
        {"statuses": [500], "pods": 8},
    ],
    ids=["logfmt", "json", "a third", "one replica"],
)
def test_an_outage_that_is_older_than_the_log_is_a_problem(open_cluster, options):
    runtime = open_cluster(build_steady_shop(**options))
    for name in ("", "api"):
        problem = run_diagnosis(runtime, namespace="shop", name=name).problems[0]
        assert (problem.symptom, problem.state) == ("request_errors", "active")
    symptom = SymptomToEnd(subjects=("Deployment shop/api",))
    tool_runner = runtime.calls(runtime.principal, "")
    assert check_symptom(tool_runner, symptom, "shop", NOW - timedelta(minutes=30)).state == "there"


@pytest.mark.parametrize(
    "statuses",
    [[200] * 9 + [500], [404] * 5 + [200], [200, 402], ["declined", "approved"], [500] * 195 + [200] * 25],
    ids=["small share", "not found", "payment required", "declines", "ended"],
)
def test_statuses_that_show_no_present_outage_keep_the_all_clear(open_cluster, statuses):
    assert (
        run_diagnosis(open_cluster(build_steady_shop(statuses)), namespace="shop").verdict.state == "healthy"
    )


@pytest.mark.parametrize(
    "template",
    [
        'level=info msg="order stored" store.code={} items=3',
        '{{"level":"info","msg":"request for a phone check done","code":{}}}',
        'level=info msg="bounce recorded" status={}',
        'level=info msg="request sent" target=https://customer.example/hook status={}',
    ],
)
def test_a_number_that_is_not_the_workloads_own_response_is_no_outage(open_cluster, template):
    runtime = open_cluster(build_steady_shop([503], template))
    assert run_diagnosis(runtime, namespace="shop").verdict.state == "healthy"


@pytest.mark.parametrize(("status", "state"), [(500, "active"), (200, "healthy")])
def test_successful_probes_do_not_hide_failed_requests(open_cluster, status, state):
    responses = ["/healthz status=200"] * 5 + [f"/pay status={status}"]
    runtime = open_cluster(build_steady_shop(responses, "level=info msg=done path={}"))
    assert run_diagnosis(runtime, namespace="shop").verdict.state == state


def build_shop_with_periods(*periods):
    """Log each text every 10 seconds, from its first age in minutes to its second."""
    cluster = SmallCluster().workload("api", "shop", 1)
    for text, start_age, end_age in periods:
        ages = range(start_age * 60, end_age * 60, -10)
        write_log(cluster, "shop", pod_name("api"), [(NOW - timedelta(seconds=age), text) for age in ages])
    return cluster


@pytest.mark.parametrize(
    ("path", "ready_age", "state"),
    [("/ready", 2, "healthy"), ("/ready", 20, "active"), ("/pay", 2, "active")],
)
def test_failed_probes_before_a_pod_became_ready_are_no_outage(open_cluster, path, ready_age, state):
    ready_at = f"{NOW - timedelta(minutes=ready_age):%Y-%m-%dT%H:%M:%SZ}"
    cluster = build_shop_with_periods((f"GET {path} 503", 5, 2), (f"GET {path} 200", 2, 0))
    (pod,) = cluster.objects["shop", "pods"]
    pod["status"]["conditions"] = [{"type": "Ready", "status": "True", "lastTransitionTime": ready_at}]
    assert run_diagnosis(open_cluster(cluster), namespace="shop").verdict.state == state


def observe_symptom(runtime):
    symptom = SymptomToEnd(subjects=("Deployment shop/api",))
    return check_symptom(runtime.calls(runtime.principal, ""), symptom, "shop", NOW - timedelta(minutes=30))


@pytest.mark.parametrize(
    ("periods", "state"),
    [
        ([("INFO order stored", 55, 20)], "unread"),
        ([("INFO order stored", 55, 30), ("GET /healthz 200", 55, 0)], "unread"),
        ([("GET /pay 200", 55, 20), ("INFO heartbeat", 55, 0)], "unread"),
        ([("Completed 200 OK", 55, 15), ("Completed 500 Internal Server Error", 15, 0)], "unread"),
        ([("INFO waiting for the database", 55, 29), ("INFO order stored", 29, 0)], "gone"),
        ([("INFO order stored", 55, 0), ("INFO cache loaded", 55, 15), ("INFO index built", 55, 15)], "gone"),
        ([("INFO order stored", 55, 0), ("ERROR payment failed", 55, 30)], "gone"),
    ],
    ids=[
        "hung",
        "only probes",
        "only heartbeats",
        "other outcome",
        "wait ended",
        "side work ended",
        "errors ended",
    ],
)
def test_a_symptom_is_not_gone_if_the_main_work_stopped(open_cluster, periods, state):
    assert observe_symptom(open_cluster(build_shop_with_periods(*periods))).state == state


@pytest.mark.parametrize(
    ("change_request", "text"), [(decline_request, "failed requests"), (delay_request, "slow answers")]
)
def test_a_follow_up_names_the_harm(open_cluster, change_request, text):
    assert text in observe_symptom(open_cluster(build_busy_shop(change_request))).description


@pytest.mark.parametrize("interval_seconds", [1, 8])
def test_long_lines_are_left_out_whole_and_counted(open_cluster, interval_seconds):
    cluster = build_shop(1)
    text = "level=info msg=done body=" + "word " * 600
    lines = [(NOW - timedelta(seconds=number * interval_seconds), text) for number in range(280)]
    write_log(cluster, "shop", pod_name("api"), lines)
    coverage = run_diagnosis(open_cluster(cluster), namespace="shop").coverage
    assert 0 < coverage.line_count < len(lines)
    assert coverage.shortened_count == 1
    assert "size limit" in coverage.describe()


def test_a_workloads_own_harm_is_stated_once(open_cluster):
    answer = answered(open_cluster(build_busy_shop(decline_request)), "is api healthy?")["brief"]
    assert answer.count("status 402") == 1


def test_the_report_names_the_replica_whose_log_was_not_read(open_cluster):
    cluster = build_steady_shop([200], pods=2)
    del cluster.logs["shop", pod_name("api", 1)]
    answer = answered(open_cluster(cluster), "is api healthy?")["answer"]
    assert any(line.startswith("Not read: ") and pod_name("api", 1) in line for line in answer.splitlines())


def build_shop_with_statuses(choose_status, per_second):
    """`choose_status` gets the age of a request in seconds. The log covers half an hour."""
    cluster = build_shop(1)
    line = '10.0.3.7 - - "POST /api/orders HTTP/1.1" {} 31 "-" "shop-app/4.1"'
    ages = [step / per_second for step in range(1, int(1800 * per_second))]
    lines = [(NOW - timedelta(seconds=age), line.format(choose_status(age))) for age in ages]
    write_log(cluster, "shop", pod_name("api"), lines)
    return cluster


@pytest.mark.parametrize(("success_interval", "state"), [(None, "unknown"), (20, "healthy")])
def test_requests_that_have_always_failed_get_no_all_clear(open_cluster, success_interval, state):
    def choose_status(age):
        return 200 if success_interval and age % success_interval == 0 else 401

    runtime = open_cluster(build_shop_with_statuses(choose_status, per_second=0.2))
    for args in ({}, {"kind": "deployment", "name": "api"}):
        report = run_diagnosis(runtime, namespace="shop", **args)
        assert report.verdict.state == state
        assert ("no check finds a fault" in report.brief) is (state == "healthy")
    brief = answered(runtime, "is api in shop ok?")["brief"]
    assert ("No check finds a fault" in brief) is (state == "healthy")


def test_nothing_is_claimed_of_a_time_that_was_read_only_in_excerpts(open_cluster):
    runtime = open_cluster(build_shop_with_statuses(lambda age: 401 if age < 1200 else 200, per_second=5))
    report = run_diagnosis(runtime, namespace="shop", kind="deployment", name="api")
    assert report.verdict.state == "unknown"
    assert "or earlier" in report.brief and "before that" not in report.brief


@pytest.mark.parametrize(("per_second", "may_be_older"), [(5, True), (0.1, False)])
def test_the_start_of_the_lines_that_were_read_is_no_onset(open_cluster, per_second, may_be_older):
    cluster = build_shop_with_statuses(lambda age: 503 if age < 600 else 200, per_second)
    report = run_diagnosis(open_cluster(cluster), namespace="shop")
    assert report.problems[0].may_be_older is may_be_older
    assert ("or longer" in report.brief) is may_be_older


@pytest.mark.parametrize(
    ("responses", "state"),
    [
        ([("OPTIONS /pay", 204), ("POST /pay", 401)], "unknown"),
        ([("GET /wp-login.php", 404), ("GET /.env", 404)], "healthy"),
        ([("GET /wp-login.php", 404), ("GET /api/orders", 404)], "unknown"),
    ],
    ids=["preflights", "scanners", "lost route"],
)
def test_preflights_and_scanners_say_nothing_about_the_work(open_cluster, responses, state):
    cluster = build_shop(1)
    lines = [
        (NOW - timedelta(seconds=age), f'10.0.3.7 - - "{request} HTTP/1.1" {status} 31')
        for age in range(20, 1800, 20)
        for request, status in responses
    ]
    write_log(cluster, "shop", pod_name("api"), lines)
    assert run_diagnosis(open_cluster(cluster), namespace="shop").verdict.state == state
