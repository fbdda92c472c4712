"""A pod's password is hidden whatever the route, the scope and the state of its cluster, and names stay."""

import threading
import time
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.http_service import Reply, served
from tests.fakes.loki_server import Loki
from tests.fakes.rolling_kube import RollingKube
from tests.fakes.watched_kube import format_now
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system
PASSWORDS = {
    "web": "Zq7ownLm42x",
    "cart": "Zq7siblingLm42x",
    "idle": "Zq7scaledLm42x",
    "late": "Zq7lateLm42x",
}
NAMES = {"TLS_SECRET": "wildcard-tls-2026", "PASSWORD_RESET_QUEUE": "resets01", "DB_PASSWORD": "orders-db"}
LINE = " ".join(["ERROR refused", *list(PASSWORDS.values())[:3], "Zq7jobLm42x", "near", *NAMES.values()])
NOTE = "secrets of the pods in cluster staging"
ROUTES = [
    ("log_search", {}),
    ("log_search", {"namespace": "shop"}),
    ("log_search", {"namespace": "data"}),
    ("log_search", {"namespace": "data", "text": "resets01"}),
    ("log_search", {"namespace": "data", "source": "pods"}),
    ("pod_logs", {"namespace": "shop", "pod": "web-r1-p0"}),
    ("pod_logs", {"namespace": "data", "pod": "pg-r1-p0"}),
    ("kubernetes_events", {"namespace": "data"}),
    ("sql_query", {"query": "SELECT message FROM logs WHERE namespace = 'data' AND ts > now() - INTERVAL 1 HOUR"}),
]  # fmt: skip


class FailingKube(RollingKube):
    is_down = False

    def __init__(self):
        super().__init__()
        self.may_answer = threading.Event()
        self.may_answer.set()

    def answer_request(self, request):
        self.may_answer.wait()
        return Reply(503, b"down") if self.is_down else super().answer_request(request)


def deploy_with_password(kube, name, **options):
    kube.deploy("shop", name, env=[{"name": "DB_PASSWORD", "value": PASSWORDS[name]}], **options)


@pytest.fixture
def world(tmp_path):
    loki = Loki()
    with ExitStack() as stack:
        prod, staging = stack.enter_context(RollingKube()), stack.enter_context(FailingKube())
        stack.callback(staging.may_answer.set)
        deploy_with_password(prod, "web", log=LINE)
        deploy_with_password(prod, "cart")
        deploy_with_password(prod, "idle", replicas=0)
        job_container = {"name": "dump", "env": [{"name": "PGPASSWORD", "value": "Zq7jobLm42x"}]}
        prod.put("Job", "shop", "dump", spec={"template": {"spec": {"containers": [job_container]}}})
        prod.deploy("data", "pg", log=LINE)
        prod.deploy("dev", "toy", env=[{"name": name, "value": value} for name, value in NAMES.items()])
        pod = {"kind": "Pod", "name": "pg-r1-p0", "namespace": "data"}
        event = {
            "type": "Warning",
            "reason": "Unhealthy",
            "involvedObject": pod,
            "lastTimestamp": format_now(),
        }
        prod.put("Event", "data", "probe", message=LINE, **event)
        for namespace, line in (("shop", LINE), ("data", LINE), ("mail", f"refused {PASSWORDS['late']}")):
            loki.push(time.time_ns() - 60 * 10**9, line, namespace=namespace, pod="app-0")
        clusters = {"prod": {"url": prod.url}, "staging": {"url": staging.url}}
        settings = {
            "knowledge": {"embedder": {"provider": "none"}},
            "clusters": {"named": clusters, "default": "prod", "timeout_seconds": 300},
            "policy": {"access": {"ask": ["sre"], "namespaces": {"dba": ["data"]}}},
            "logs": {"sources": {"loki": {"kind": "loki", "url": stack.enter_context(served(loki))}}},
        }
        deploy_with_password(staging, "late")
        runtime = open_runtime(
            Settings(settings),
            principal=Principal("local:ana", groups=("sre",)),
            state_dir=migrated(tmp_path / "state"),
            cache_dir=tmp_path / "cache",
            environment={},
        )
        yield SimpleNamespace(runtime=stack.enter_context(runtime), prod=prod, staging=staging)


@pytest.mark.parametrize(("tool", "arguments"), ROUTES)
def test_every_route_hides_the_same_passwords_and_keeps_names(world, tool, arguments):
    result = world.runtime.call_tool(tool, arguments)
    assert "Zq7" not in f"{result.text}{result.data}"
    assert " ".join(NAMES.values()) in result.text
    assert NOTE not in str(result.limits)


@pytest.mark.parametrize("loss", ["cluster", "pod"])
def test_a_password_stays_known_after_a_loss(world, loss):
    world.runtime.call_tool("log_search", {})
    world.staging.is_down = loss == "cluster"
    world.staging.delete("Pod", "shop", "late-r1-p0")
    world.staging.delete("Deployment", "shop", "late")
    result = world.runtime.call_tool("log_search", {})
    assert "refused <secret" in result.text
    assert "Zq7" not in result.text
    assert NOTE not in str(result.limits)


def test_what_others_have_read_confirms_no_guess(world):
    assert "Zq7" not in world.runtime.call_tool("log_search", {}).text
    runner = world.runtime.calls(Principal("oidc:bo", groups=("dba",)), "")
    assert LINE in runner.call_tool("log_search", {"namespace": "data"}).text


def test_the_password_of_a_new_pod_is_hidden_at_once(world):
    world.staging.delete("Pod", "shop", "late-r1-p0")
    world.staging.delete("Deployment", "shop", "late")
    assert PASSWORDS["late"] in world.runtime.call_tool("log_search", {}).text
    deploy_with_password(world.prod, "late")
    assert "Zq7" not in world.runtime.call_tool("log_search", {}).text


@pytest.mark.parametrize("failure", ["error", "silence"])
def test_a_search_goes_on_without_a_cluster_and_says_so(world, failure):
    world.staging.is_down = True
    if failure == "silence":
        world.staging.may_answer.clear()
    for _ in range(2):
        result = world.runtime.call_tool("log_search", {"namespace": "shop"})
        assert "ERROR refused <secret" in result.text
        assert sum(NOTE in limit for limit in result.limits) == 1
