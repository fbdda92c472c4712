"""A diagnosis states what it read. Most tests compare two runs on clusters that differ in one thing."""

from __future__ import annotations

import json
import re

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.database.migrated import migrated

VERDICT_WORDS = re.compile(r"\bhealthy|nothing is wrong|unrelated|no known tie|apart from the cause", re.I)
QUESTIONS = [{"namespace": "shop"}, {"namespace": "shop", "kind": "deployment", "name": "web"}]
DATABASE_HOST = "orders-db.data.svc.cluster.local"
GRPC_LINE = '{"level":"info","msg":"finished unary call","grpc.method":"Pay","grpc.code":"%s"}'


def repeat_line(line):
    return [(30 - number / 4, line) for number in range(120)]


def build_shop(host=DATABASE_HOST, line="INFO tick"):
    cluster = SmallCluster().node("node-a")
    cluster.workload("web", "shop", 3, container={"env": [{"name": "DB_HOST", "value": host}]})
    return cluster.service("web", "shop", {"app": "web"}).log("shop", pod_name("web"), *repeat_line(line))


def add_database(cluster, namespace="data", pods=1, **state):
    cluster.workload("orders-db", namespace, pods, **state)
    return cluster.service("orders-db", namespace, {"app": "orders-db"}, 5432)


def list_sentences(value):
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, list):
        return [sentence for member in value for sentence in list_sentences(member)]
    return [value] if isinstance(value, str) and " " in value else []


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("state", [{}, crashing()])
def test_no_sentence_calls_anything_healthy_or_unrelated(diagnose, tmp_path, question, state):
    cluster = add_database(build_shop(), **state).workload("exporter", "data", 1, **crashing())
    diagnosis = diagnose(cluster.write(tmp_path / "shop"), **question)
    assert not list(filter(VERDICT_WORDS.search, list_sentences(diagnosis.data)))
    if not state:
        assert diagnosis.data["brief"] == "3 of 3 pods are ready, and no check finds a fault."
        assert diagnosis.report.text.count("found nothing") == 1


BREAKAGES = {
    "crashes": lambda cluster: add_database(cluster, **crashing()),
    "has no pods": lambda cluster: add_database(cluster, pods=0),
    "has no Service": lambda cluster: cluster.workload("orders-db", "data", 1).service("old", "data", {}),
    "selects other pods": lambda cluster: cluster.workload("orders-db", "data", 1).service(
        "orders-db", "data", {"app": "orders"}
    ),
    "cannot be read": lambda cluster: cluster,
    "needs a store that crashes": lambda cluster: (
        add_database(cluster, container={"env": [{"name": "STORE_HOST", "value": "store.disks"}]})
        .workload("store", "disks", 1, **crashing())
        .service("store", "disks", {"app": "store"})
    ),
}


@pytest.mark.parametrize("question", QUESTIONS)
def test_a_working_dependency_leaves_the_all_clear(diagnose, tmp_path, question):
    working = diagnose(add_database(build_shop()).write(tmp_path / "working"), **question)
    assert working.verdict["state"] == "healthy"


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("breakage", BREAKAGES)
def test_a_broken_or_hidden_dependency_never_leaves_the_all_clear(diagnose, tmp_path, question, breakage):
    broken = diagnose(BREAKAGES[breakage](build_shop()).write(tmp_path / "broken"), **question)
    assert broken.verdict["state"] in ("active", "unknown")
    assert re.search("orders-db|store", broken.data["brief"])


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("state", [{}, crashing()])
def test_a_fault_beside_a_dependency_changes_no_problem(diagnose, tmp_path, question, state):
    alone = diagnose(add_database(build_shop(), **state).write(tmp_path / "alone"), **question)
    crowded_cluster = add_database(build_shop(), **state).workload("exporter", "data", 1, **crashing("Error"))
    crowded = diagnose(crowded_cluster.write(tmp_path / "crowded"), **question)
    assert (crowded.verdict["state"], crowded.data["brief"]) == (alone.verdict["state"], alone.data["brief"])
    assert crowded.verdict["brief_facts"] == alone.verdict["brief_facts"]


@pytest.mark.parametrize(("peer", "state"), [("web", "unknown"), ("mail.example.com", "healthy")])
def test_a_caller_whose_errors_name_the_workload_prevents_the_all_clear(diagnose, tmp_path, peer, state):
    cluster = add_database(build_shop())
    cluster.workload("till", "shop", 1, container={"env": [{"name": "WEB_URL", "value": "http://web:80"}]})
    cluster.log("shop", pod_name("till"), *repeat_line(f"ERROR GET http://{peer}:80/cart: i/o timeout"))
    diagnosis = diagnose(cluster.write(tmp_path / "shop"), **QUESTIONS[1])
    assert diagnosis.verdict["state"] == state
    assert ("till" in diagnosis.data["brief"]) == (peer == "web")


def test_a_failing_caller_in_another_namespace_prevents_the_all_clear(diagnose, tmp_path):
    cluster, url = add_database(build_shop()), "http://web.shop.svc:80"
    cluster.workload("till", "front", 1, container={"env": [{"name": "WEB_URL", "value": url}]})
    cluster.log("front", pod_name("till"), *repeat_line(f"ERROR GET {url}/cart: i/o timeout"))
    diagnosis = diagnose(cluster.write(tmp_path / "shop"), **QUESTIONS[1])
    assert diagnosis.verdict["state"] == "unknown"
    assert diagnosis.data["brief"].startswith("Its caller Deployment front/till")


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize(("variable", "is_dependency"), [("DB_HOST", True), ("NO_PROXY", False)])
def test_an_alias_leads_to_its_service(diagnose, tmp_path, question, variable, is_dependency):
    cluster = SmallCluster().node("node-a")
    cluster.workload("web", "shop", 3, container={"env": [{"name": variable, "value": "db.shop.svc"}]})
    spec = {"type": "ExternalName", "externalName": DATABASE_HOST}
    cluster.add("Service", "services", "db", "shop", {"spec": spec})
    cluster.log("shop", pod_name("web"), *repeat_line("INFO tick"))
    diagnosis = diagnose(add_database(cluster, **crashing()).write(tmp_path / "shop"), **question)
    assert (diagnosis.verdict["state"] != "healthy") == is_dependency


@pytest.mark.parametrize(
    ("failure", "success"),
    [
        ("Completed 500 Internal Server Error in 12ms (ActiveRecord: 2.0ms)", "Completed 200 OK in 12ms"),
        ("[info] Sent 503 in 4ms", "[info] Sent 200 in 4ms"),
        (GRPC_LINE % "Unavailable", GRPC_LINE % "OK"),
    ],
)
def test_failed_requests_count_in_common_access_logs(diagnose, tmp_path, failure, success):
    failing, working = (
        diagnose(add_database(build_shop(line=line)).write(tmp_path / name), **QUESTIONS[1])
        for name, line in (("failing", failure), ("working", success))
    )
    assert [problem["check"] for problem in failing.data["problems"]] == ["server_errors"]
    assert working.verdict["state"] == "healthy"


def test_calls_that_all_find_nothing_are_no_server_error_and_get_no_all_clear(diagnose, tmp_path):
    cluster = add_database(build_shop(line=GRPC_LINE % "NotFound"))
    diagnosis = diagnose(cluster.write(tmp_path / "shop"), **QUESTIONS[1])
    assert "server_errors" not in [problem["check"] for problem in diagnosis.data["problems"]]
    assert diagnosis.verdict["state"] == "unknown"


def test_an_old_failure_does_not_date_the_present_ones(diagnose, tmp_path):
    def find_start(name, old_status):
        statuses = {4: old_status} | dict.fromkeys(range(50, 120), 503)
        lines = [(15 - n / 8, f'"GET /cart HTTP/1.1" {statuses.get(n, 200)} 21') for n in range(120)]
        cluster = SmallCluster().node("node-a").workload("web", "shop", 1)
        cluster.log("shop", pod_name("web"), *lines)
        return diagnose(cluster.write(tmp_path / name), **QUESTIONS[1]).data["problems"][0]["since"]

    assert find_start("with", 502) == find_start("without", 200)


@pytest.mark.parametrize("is_pod_level", [False, True])
def test_a_kill_names_the_limit_in_force_and_the_waiting_resize(diagnose, tmp_path, is_pod_level):
    cluster = SmallCluster().node("node-a").workload("web", "shop", 1, **crashing())
    (pod,) = cluster.objects["shop", "pods"]
    spec, status = pod["spec"], pod["status"]
    if not is_pod_level:
        spec, status = spec["containers"][0], status["containerStatuses"][0]
    spec["resources"] = {"limits": {"memory": "8Gi"}}
    status["resources"] = {"limits": {"memory": "1Gi"}}
    pod["status"]["conditions"].append({"type": "PodResizePending", "status": "True", "reason": "Deferred"})
    brief = diagnose(cluster.write(tmp_path / "shop"), namespace="shop").data["brief"]
    assert "at its limit of 1Gi" in brief and "resize to 8Gi waits (Deferred)" in brief


@pytest.mark.parametrize(
    ("kind", "place", "condition_type", "bad_status"),
    [
        ("Gateway", "listeners", "ResolvedRefs", "False"),
        ("Gateway", "listeners", "Conflicted", "True"),
        ("HTTPRoute", "parents", "PartiallyInvalid", "True"),
    ],
)
def test_a_condition_of_a_listener_or_parent_counts(
    diagnose, tmp_path, kind, place, condition_type, bad_status
):
    def diagnose_with_status(status):
        condition = {"type": condition_type, "status": status, "message": "edge-tls is malformed"}
        entry = {"name": "https", "parentRef": {"name": "public"}, "conditions": [condition]}
        cluster = SmallCluster().node("node-a").workload("web", "shop", 1)
        body = {"apiVersion": "gateway.networking.k8s.io/v1", "status": {place: [entry]}}
        cluster.add(kind, f"{kind.lower()}s.gateway.networking.k8s.io", "edge", "shop", body)
        return json.dumps(diagnose(cluster.write(tmp_path / status), namespace="shop").data["problems"])

    assert "malformed" in diagnose_with_status(bad_status)
    assert "malformed" not in diagnose_with_status({"True": "False", "False": "True"}[bad_status])


@pytest.mark.system
def test_a_dependency_that_the_asker_may_not_read_changes_nothing_that_they_see(tmp_path):
    def diagnose_as_engineer(name, **state):
        access = {"ask": [], "approve": ["sre"], "namespaces": {"dev": ["shop"]}}
        with open_runtime(
            Settings({"policy": {"access": access}}),
            principal=Principal("oidc:ana", groups=("sre",)),
            replay=add_database(build_shop(), **state).write(tmp_path / name),
            state_dir=migrated(tmp_path / f"{name}-state"),
            cache_dir=tmp_path / "cache",
            environment={},
        ) as runtime:
            calls = runtime.calls(Principal("oidc:bo", groups=("dev",)), "")
            reports = [calls.call_tool("diagnose", question) for question in QUESTIONS]
        return [(report.data["verdict"]["state"], report.text, report.limits) for report in reports]

    working = diagnose_as_engineer("working")
    assert working == diagnose_as_engineer("broken", **crashing())
    assert [state for state, *_ in working] == ["unknown", "unknown"]
