"""Causes that lead the verdict though a plainer symptom stands beside them, each with a near miss."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.tools.analysis.diagnose.dump import Dump, Json, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

pytestmark = pytest.mark.system

Briefs = Callable[[Dump], list[Json]]
POD, OLD, GPU = f"{APP}-{H}-aaaaa", "5b5b5b5b5", "nvidia.com/gpu"


@pytest.fixture
def briefs(diagnose: Any, tmp_path: Path) -> Briefs:
    """The active troubles of the namespace; every claim about them holds."""

    def run(dump: Dump) -> list[Json]:
        told = diagnose(dump.write(tmp_path / "incident"), namespace=NS)
        assert not told.unverified()
        return [brief for brief in told.verdict["brief_facts"] if brief["state"] == "active"]

    return run


def running(**how: Any) -> Dump:
    d = two_nodes().well(APP, NS, H, "aaaaa", **how)
    d.deployment(APP, NS, 1)
    return d


def rolled_out(minutes: float, old: Json, new: Json) -> Dump:
    d = running(age=minutes, spec=new)
    d.replicaset(APP, NS, OLD, 1, 0, 9000, old)
    d.replicaset(APP, NS, H, 2, 1, minutes, new)
    return d


@pytest.mark.parametrize(("name", "fires"), [("web", True), ("http", False)])
def test_a_target_port_that_was_renamed_is_told_with_its_new_name(
    briefs: Briefs, name: str, fires: bool
) -> None:
    d = running(spec={"ports": [{"name": name, "containerPort": 8080}]})
    d.service(APP, NS, {"app": APP}, target="http")
    assert ("no container declares its port http, only web" in str(briefs(d))) is fires


@pytest.mark.parametrize(("wanted", "fires"), [(1, True), (0, False)])
def test_a_quota_holds_a_rollout_while_the_old_pods_serve(briefs: Briefs, wanted: int, fires: bool) -> None:
    d = running()
    d.replicaset(APP, NS, H, 1, 1, 9000, {})
    message = (
        'pods "cart-1" is forbidden: exceeded quota: team, requested: pods=1, used: pods=1, limited: pods=1'
    )
    failure = {"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": message}
    new = d.replicaset(APP, NS, OLD, 2, wanted, 150, {"image": "registry.test/cart:2.0"})
    new["status"] = {"replicas": 0, "conditions": [failure | {"lastTransitionTime": ago(150)}]}
    assert ("quota team of pods is used up" in str(briefs(d))) is fires


@pytest.mark.parametrize(
    ("tolerations", "pool", "fires"),
    [([], "gpu", True), ([{"operator": "Exists"}], "gpu", False), ([], "cpu", False)],
)
def test_a_device_plugin_that_a_taint_keeps_off_the_nodes_is_named(
    briefs: Briefs, tolerations: list[Json], pool: str, fires: bool
) -> None:
    d = two_nodes()
    offering, tainted = d.objects["", "nodes"]
    offering["status"]["allocatable"] = {GPU: "1"}
    tainted["metadata"]["labels"] = {"team": "asr", "pool": pool}
    tainted["spec"]["taints"] = [{"key": "dedicated", "value": "asr", "effect": "NoSchedule"}]
    containers = [{"name": "plugin", "image": "registry.test/plugin:1.0"}]
    plugin = {"nodeSelector": {"pool": "gpu"}, "tolerations": tolerations, "containers": containers}
    template = {"metadata": {"labels": {"app": "plugin"}}, "spec": plugin}
    spec = {"selector": {"matchLabels": {"app": "plugin"}}, "template": template}
    d.add("DaemonSet", "daemonsets", "nvidia-device-plugin", "kube-system", {"spec": spec})
    d.deployment(APP, NS, 1, 0)
    waits = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
             "message": f"0/2 nodes are available: 1 Insufficient {GPU}."}  # fmt: skip
    placed = {"nodeSelector": {"team": "asr"}, "tolerations": [{"key": "dedicated", "value": "asr"}]}
    d.pod(POD, NS, APP, H, node="", phase="Pending", age=30, conditions=[waits], pod_spec=placed,
          spec={"resources": {"limits": {GPU: "1"}}})  # fmt: skip
    (brief,) = briefs(d)
    assert ("does not tolerate the taint dedicated=asr:NoSchedule" in brief["what"]) is fires


@pytest.mark.parametrize(
    ("port", "fires"), [({"protocol": "TCP"}, True), ({}, True), ({"protocol": "UDP"}, False)]
)
def test_a_policy_that_admits_dns_over_tcp_only_is_the_cause(briefs: Briefs, port: Json, fires: bool) -> None:
    line = "ERROR dial tcp: lookup api.bank.test on 10.96.0.10:53: read udp: i/o timeout"
    d = running().log(NS, POD, *((minutes, line) for minutes in (6, 4, 2)))
    spec = {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"ports": [{"port": 53, **port}]}]}
    d.add("NetworkPolicy", "networkpolicies.networking.k8s.io", "out", NS, {"spec": spec})
    assert ("admits port 53 over TCP only" in briefs(d)[0]["what"]) is fires


@pytest.mark.parametrize(
    ("name", "source", "fires"),
    [
        ("cart-loadtest", "fixture", True),
        ("cart-loadtest", "postgres", False),
        ("cart-latest", "replica", False),
    ],
)
def test_a_test_with_other_settings_behind_a_service_is_named(
    briefs: Briefs, name: str, source: str, fires: bool
) -> None:
    def how(value: str) -> Json:
        env = [{"name": "RATES", "value": value}]
        return {"labels": {"part": "cart"}, "image": "registry.test/cart:1.0", "spec": {"env": env}}

    d = running(**how("postgres")).well(name, NS, OLD, "bbbbb", **how(source))
    d.deployment(name, NS, 1)
    said = [brief["what"] for brief in briefs(d.service(APP, NS, {"part": "cart"}))]
    assert said == (
        [f"sends a part of the requests to {name}, which runs with RATES=fixture"] if fires else []
    )


@pytest.mark.parametrize(("down_since", "fires"), [(40, True), (10, False)])
def test_a_database_that_crashes_on_a_full_disk_explains_its_client(
    briefs: Briefs, down_since: int, fires: bool
) -> None:
    full = "could not write to file pg_wal/xlogtemp.29: No space left on device"
    d = two_nodes().well(APP, NS, H, "aaaaa").service("db", NS, {"app": "db"}, 5432)
    d.deployment(APP, NS, 1, env=[{"name": "DB_HOST", "value": f"db.{NS}.svc"}])
    d.log(NS, POD, *((minutes, f"ERROR query failed: {full}") for minutes in (40, 12, 11)))
    d.deployment("db", NS, 1, 0)
    down = {"type": "Ready", "status": "False", "lastTransitionTime": ago(down_since)}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    d.pod(f"db-{OLD}-bbbbb", NS, "db", OLD, state=waiting("CrashLoopBackOff"), restarts=6, conditions=[down],
          pod_spec={"volumes": volumes})  # fmt: skip
    d.log(NS, f"db-{OLD}-bbbbb", (2, f"FATAL: {full}"))
    assert ([brief["subject"]["name"] for brief in briefs(d)] == ["db"]) is fires


@pytest.mark.parametrize(
    ("rest", "fires"), [("index rejected the query", True), ("Internal Server Error", False)]
)
def test_answers_with_500_are_told_with_their_reason_and_their_rollout(
    briefs: Briefs, rest: str, fires: bool
) -> None:
    d = rolled_out(60, *({"env": [{"name": "MODEL", "value": value}]} for value in ("small", "large")))
    d.log(NS, POD, *((minutes, f"ERROR POST /search 500: {rest}") for minutes in range(59, 0, -2)))
    brief = briefs(d)[0]
    assert (f'it logs "{rest}"' in brief["what"]) is fires
    assert not fires or brief["change"]["what"] == "variable MODEL small -> large"


@pytest.mark.parametrize(("everywhere", "fires"), [(False, True), (True, False)])
def test_tokens_that_are_not_valid_yet_on_one_node_name_its_clock(
    briefs: Briefs, everywhere: bool, fires: bool
) -> None:
    early = [(minutes, "WARN 401 token is not valid yet") for minutes in range(170, 0, -2)]
    d = running().well(APP, NS, H, "bbbbb", node="node-b").log(NS, f"{APP}-{H}-bbbbb", *early)
    d.log(NS, POD, *(early if everywhere else [(3, "INFO GET /trips 200")]))
    assert ("check the clock and the NTP client of node node-b" in str(briefs(d))) is fires


def test_requests_longer_than_the_context_are_reported(briefs: Briefs) -> None:
    d = running()
    d.log(NS, POD, *((at, "ERROR This model's maximum context length is 8192 tokens") for at in (12, 8, 4)))
    (server,) = (brief for brief in briefs(d) if brief["subject"]["name"] == APP)
    assert server["what"].startswith("has requests that are longer than the context of the model")
