"""An all-clear needs the reads that bear on the question, and no others."""

from contextlib import ExitStack
from datetime import UTC, datetime, timedelta

import pytest

from evals.runner import answered
from interlock.agent.changes.follow_up.symptom import check_symptom
from interlock.agent.runtime import open_runtime
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.kube_api.api import ReplayState, handle_api_request
from interlock.replay.manifest import Replay
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport
from tests.fakes.http_service import Reply, served
from tests.fakes.small_cluster import SmallCluster, pod_name
from tests.support.database.migrated import migrated
from tests.tools.analysis.compare.traffic import build_env

pytestmark = pytest.mark.system
API = {"namespace": "shop", "kind": "deployment", "name": "api"}
SHOP = {"namespace": "shop"}
DISK_ERROR = "ERROR write /data/ledger: no space left on device"
KUBELET_ERROR = b"unable to retrieve container logs for containerd://4f1c"


def build_status(code, message, **details):
    document = {"kind": "Status", "code": code, "message": message, "details": details}
    return Reply(code, Reply.of(document).body)


def build_refusal(resource):
    return build_status(403, f'{resource} is forbidden: User "ana" cannot list resource "{resource}"')


def build_log(text, newest_age=0):
    now = datetime.now(UTC)
    times = [now - timedelta(minutes=newest_age, seconds=seconds) for seconds in range(200, -1, -20)]
    return Reply(200, "".join(f"{at:%Y-%m-%dT%H:%M:%SZ} {text}\n" for at in times).encode())


def build_shop(replicas=1, **options):
    cluster = SmallCluster().node("node-a").workload("api", "shop", replicas, **options)
    return cluster.workload("web", "shop", 1).recorded("shop", "cronjobs", "statefulsets", "events")


def build_log_path(workload, number=0):
    return f"/{pod_name(workload, number)}/log"


def read_recorded_reply(recording, request):
    accepted_types = request.headers.get("accept", "")
    response = handle_api_request(recording, request.method, request.path, request.query, accepted_types)
    body = response.body if response.stream is None else b"".join(response.stream)
    return Reply(response.code, body, {"content-type": response.content_type})


@pytest.fixture
def serve_cluster(tmp_path):
    """Open a runtime on a served cluster. `replies` overrides paths by their end. Other logs are clean."""
    with ExitStack() as stack:

        def open_served_cluster(cluster, replies):
            recording = ReplayState.from_replay(Replay.load(cluster.write(tmp_path / "cluster")))

            def answer_request(request):
                for path_end, reply in replies.items():
                    if request.path.endswith(path_end):
                        return reply or read_recorded_reply(recording, request)
                if request.path.endswith("/log"):
                    return build_log("INFO served")
                return read_recorded_reply(recording, request)

            sections = {
                "clusters": {"named": {"prod": {"url": stack.enter_context(served(answer_request))}}},
                "knowledge": {"use_shipped_runbooks": False},
            }
            runtime = open_runtime(
                Settings(sections),
                principal=Principal("local:ana", groups=("sre",)),
                state_dir=migrated(tmp_path / "state"),
                cache_dir=tmp_path / "cache",
                environment={},
            )
            return stack.enter_context(runtime)

        yield open_served_cluster


def run_diagnosis(runtime, scope):
    return runtime.call_tool("diagnose", scope).parse_data(DiagnosisReport)


def observe_symptom(runtime):
    symptom = SymptomToEnd(subjects=("Deployment shop/api",))
    changed_at = runtime.clock.now() - timedelta(hours=1)
    return check_symptom(runtime.calls(runtime.principal, ""), symptom, "shop", changed_at)


@pytest.mark.parametrize(("replicas", "restarts"), [(10, ()), (10, (1,) * 10), (30, ())])
def test_errors_of_the_last_replicas_prevent_the_all_clear(serve_cluster, replicas, restarts):
    replies = {build_log_path("api", number): build_log(DISK_ERROR) for number in (7, 8, 9)}
    runtime = serve_cluster(build_shop(replicas, restarts=restarts), replies)
    for scope in (API, SHOP, {}):
        assert run_diagnosis(runtime, scope).verdict.state == "active", scope
    assert observe_symptom(runtime).state == "there"


def test_replicas_within_the_budget_get_a_plain_all_clear(serve_cluster):
    runtime = serve_cluster(build_shop(10), {})
    brief = answered(runtime, "is api healthy?")["brief"]
    assert brief.startswith("No check finds a fault in namespace shop.") and "ready pods" not in brief
    assert observe_symptom(runtime).state == "gone"


def test_replicas_beyond_the_budget_are_counted(serve_cluster):
    runtime = serve_cluster(build_shop(70), {})
    brief = answered(runtime, "is api healthy?")["brief"]
    assert brief.startswith("No check finds a fault in namespace shop")
    assert "40 of 70 ready pods" in brief
    assert "59 of 71 ready pods" in answered(runtime, "is anything wrong in shop?")["brief"]
    observation = observe_symptom(runtime)
    assert observation.state == "gone"
    assert "40 of 70 ready pods" in observation.description


def test_errors_that_stopped_are_not_gone_while_a_replica_is_unread(serve_cluster):
    replies = {
        build_log_path("api"): build_log("ERROR payment failed: timeout", newest_age=9),
        build_log_path("api", 1): Reply(503),
    }
    cluster = build_shop(2, container={"resources": {"requests": {"cpu": "1"}}})
    runtime = serve_cluster(cluster, replies)
    assert run_diagnosis(runtime, API).problems[0].is_ongoing
    assert observe_symptom(runtime).state == "unread"


@pytest.mark.matrix
@pytest.mark.parametrize("number", [0, 4])
@pytest.mark.parametrize(
    "reply",
    [
        build_status(400, 'container "api" is not available'),
        Reply(404),
        build_status(404, 'pods "node-a" not found', name="node-a", kind="pods"),
        build_status(404, "the server could not find the requested resource", name="api", kind="pods/log"),
        Reply(200, KUBELET_ERROR),
        Reply(200, b'failed to try resolving symlinks in path "/var/log/pods/0.log": no such file'),
        Reply(200, b"failed to create fsnotify watcher: too many open files"),
        Reply(403),
    ],
)
def test_a_running_container_without_a_log_prevents_the_all_clear(serve_cluster, reply, number):
    runtime = serve_cluster(build_shop(5), {build_log_path("api", number): reply})
    for scope in (API, SHOP):
        report = run_diagnosis(runtime, scope)
        assert report.verdict.state == "unknown"
        assert pod_name("api", number) in report.caveat
    observation = observe_symptom(runtime)
    assert observation.state == "unread"
    assert "pod logs" in observation.description


@pytest.mark.parametrize(
    ("tool", "args"),
    [("log_search", {"workload": "api", "text": "timeout"}), ("kubernetes_search", {"words": ["timeout"]})],
)
def test_a_search_names_the_log_that_the_kubelet_cannot_read(serve_cluster, tool, args):
    runtime = serve_cluster(build_shop(2), {build_log_path("api"): Reply(200, KUBELET_ERROR)})
    evidence = runtime.call_tool(tool, {**SHOP, **args})
    assert any(pod_name("api") in limit for limit in evidence.limits)


def test_a_program_may_log_the_words_of_a_kubelet_error(serve_cluster):
    runtime = serve_cluster(build_shop(), {build_log_path("api"): build_log(KUBELET_ERROR.decode())})
    assert runtime.call_tool("log_search", {**SHOP, "workload": "api", "text": "retrieve"}).data["lines"]


def test_a_vanished_pod_and_an_unrecorded_log_keep_the_all_clear(serve_cluster):
    not_found = build_status(404, f'pods "{pod_name("api")}" not found', name=pod_name("api"), kind="pods")
    replies = {build_log_path("api"): not_found, build_log_path("api", 1): None}
    assert run_diagnosis(serve_cluster(build_shop(2), replies), API).verdict.state == "healthy"


@pytest.mark.matrix
@pytest.mark.parametrize("restarts", [0, 1])
@pytest.mark.parametrize("reply", [Reply(503), Reply(403), Reply(200, KUBELET_ERROR)])
def test_an_unread_log_of_another_workload_is_only_a_limit(serve_cluster, reply, restarts):
    cluster = build_shop().workload("report", "shop", 1, restarts=[restarts])
    runtime = serve_cluster(cluster, {build_log_path("report"): reply})
    evidence = runtime.call_tool("diagnose", API)
    assert evidence.data["verdict"]["state"] == "healthy"
    assert any(pod_name("report") in limit for limit in evidence.limits)
    assert observe_symptom(runtime).state == "gone"
    assert run_diagnosis(runtime, SHOP).verdict.state == "unknown"


def test_an_unread_log_of_a_dependency_prevents_the_all_clear(serve_cluster):
    cluster = build_shop(container=build_env(WEB_URL="http://web.shop.svc")).service(
        "web", "shop", {"app": "web"}
    )
    runtime = serve_cluster(cluster, {build_log_path("web"): Reply(503)})
    assert run_diagnosis(runtime, API).verdict.state == "unknown"


@pytest.mark.parametrize(
    ("resource", "scope", "state"),
    [
        ("nodes", API, "healthy"),
        ("nodes", {"name": "api"}, "healthy"),
        ("nodes", SHOP, "healthy"),
        ("nodes", {}, "unknown"),
        ("cronjobs", API, "healthy"),
        ("cronjobs", SHOP, "unknown"),
        ("statefulsets", API, "healthy"),
        ("persistentvolumeclaims", API, "healthy"),
        ("replicasets", API, "unknown"),
        ("events", API, "unknown"),
    ],
)
def test_a_refused_list_prevents_only_the_all_clear_that_needs_it(serve_cluster, resource, scope, state):
    runtime = serve_cluster(build_shop(), {f"/{resource}": build_refusal(resource)})
    evidence = runtime.call_tool("diagnose", scope)
    assert evidence.data["verdict"]["state"] == state
    assert any(resource in limit for limit in evidence.limits)


@pytest.mark.parametrize(("other_resource", "state"), [("statefulsets", "healthy"), ("events", "unknown")])
def test_an_unrelated_failure_does_not_hide_an_equal_one(serve_cluster, other_resource, state):
    runtime = serve_cluster(build_shop(), {"/cronjobs": Reply(503), f"/{other_resource}": Reply(503)})
    assert run_diagnosis(runtime, API).verdict.state == state


@pytest.mark.parametrize(("path_end", "limit"), [("/log", "logs of Pod"), ("/pods", "pods (")])
def test_an_answer_names_the_missing_read_once(serve_cluster, path_end, limit):
    runtime = serve_cluster(build_shop(), {path_end: Reply(503)})
    for question in ("is api healthy?", "why is api slow?", "did api restart?", "what is broken?"):
        answer = answered(runtime, question)
        assert f"Not looked at: {limit}" in answer["brief"], question
        assert answer["answer"].count("Not looked at") == 1, question
        assert "Too few" not in answer["brief"], question
