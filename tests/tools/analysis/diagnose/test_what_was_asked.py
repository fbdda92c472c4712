"""The answer is about what was asked: suspended CronJobs, Services without selector, alerts that name nothing or are over."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.tools.analysis.diagnose.dump import Dump, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

POD = f"{APP}-{H}-aaaaa"
ENDED = {"terminated": {"exitCode": 127, "reason": "Error", "finishedAt": ago(6)}}


def cronjob(name: str, **spec: Any) -> Dump:
    d = two_nodes().recorded(NS, "pods")
    status = {} if spec.get("suspend") else {"lastSuccessfulTime": ago(9), "lastScheduleTime": ago(10)}
    d.add("CronJob", "cronjobs", name, NS, {"spec": {"schedule": "0 3 * * *", **spec}, "status": status})
    return d


def test_a_suspended_cronjob_that_was_asked_about_is_the_answer(diagnose: Any, tmp_path: Path) -> None:
    d = cronjob("cleanup", suspend=True)
    told = diagnose(d.write(tmp_path / "x"), namespace=NS, kind="cronjob", name="cleanup")
    assert told.roots == [f"CronJob {NS}/cleanup has suspend true"]
    assert told.verdict["brief_facts"][0]["what"] == "is suspended"


def test_a_cronjob_that_ran_is_well_without_a_living_pod(diagnose: Any, tmp_path: Path) -> None:
    told = diagnose(cronjob("report").write(tmp_path / "x"), namespace=NS, kind="cronjob", name="report")
    assert told.verdict["state"] == "healthy"
    assert told.verdict["summary"] == f"CronJob {NS}/report last succeeded at {ago(9)}."


def test_a_service_without_selector_is_answered_by_its_addresses(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1)
    d.service("old-db", NS, {})
    subsets = [{"addresses": [{"ip": "192.0.2.10"}], "notReadyAddresses": [{"ip": "192.0.2.11"}]}]
    d.add("Endpoints", "endpoints", "old-db", NS, {"subsets": subsets})
    told = diagnose(d.write(tmp_path / "x"), namespace=NS, kind="service", name="old-db")
    (root,) = told.roots
    assert root.startswith(f"Service {NS}/old-db has no selector")
    assert "192.0.2.11 as not ready" in told.verdict["summary"]
    assert "pods are Ready" not in told.report.text.split("checked ")[0]


def broken() -> Dump:
    d = two_nodes()
    d.deployment(APP, NS, 1, 0)
    d.pod(POD, NS, APP, H, restarts=5, state=waiting("CrashLoopBackOff"), last=ENDED)
    return d


def test_watchdog_is_said_to_fire_always_beside_the_state_of_the_cluster(
    diagnose: Any, tmp_path: Path
) -> None:
    alert = {"name": "Watchdog", "labels": {"alertname": "Watchdog", "severity": "none"}}
    told = diagnose(broken().write(tmp_path / "x"), alert=alert)
    assert told.verdict["state"] == "healthy"
    said = told.verdict["summary"]
    assert said.startswith("The alert Watchdog names no object: the state of the cluster follows.")
    assert "is meant to fire always" in said and "CrashLoopBackOff" in said
    assert {claim["role"] for claim in told.data["claims"]} <= {"context", "ruled_out"}


def test_an_alert_about_an_empty_namespace_is_not_answered_with_another_s_monitor(
    diagnose: Any, tmp_path: Path
) -> None:
    cluster = broken().monitor("export finished", "Alert").recorded("idle", "pods", "deployments")
    alert = {"name": "PodsRestarting", "labels": {"alertname": "PodsRestarting", "namespace": "idle"}}
    assert "export finished" not in diagnose(cluster.write(tmp_path / "x"), alert=alert).verdict["summary"]


@pytest.mark.parametrize(("over", "cause"), [(True, "is over"), (False, "is not over")])
def test_a_resolved_alert_is_called_resolved_and_its_cause_over_or_not(
    over: bool, cause: str, diagnose: Any, tmp_path: Path
) -> None:
    d = broken()
    if over:
        d = two_nodes()
        d.deployment(APP, NS, 1)
        d.pod(
            POD,
            NS,
            APP,
            H,
            restarts=5,
            running=40,
            last={"terminated": {**ENDED["terminated"], "finishedAt": ago(41)}},
        )
    labels = {"alertname": "KubePodCrashLooping", "namespace": NS, "pod": POD}
    alert = {"name": "KubePodCrashLooping", "status": "resolved", "ends_at": ago(3), "labels": labels}
    told = diagnose(d.write(tmp_path / "x"), alert=alert)
    first, second, *_ = told.verdict["summary"].split(". ")
    assert first == f"The alert KubePodCrashLooping is resolved since {ago(3)}"
    assert second.endswith(cause)


def test_the_last_warning_is_that_of_the_workload_asked_about(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().well(APP, NS, H, "aaaaa").well("web", NS, "5b5b5b5b5", "bbbbb")
    d.deployment(APP, NS, 1)
    d.deployment("web", NS, 1)
    d.event("Pod", POD, NS, "Unhealthy", "Readiness probe failed", 90, first=95)
    d.event("Pod", "web-5b5b5b5b5-bbbbb", NS, "Unhealthy", "Readiness probe failed", 30, first=31)
    told = diagnose(d.write(tmp_path / "x"), namespace=NS, kind="deployment", name=APP)
    (last,) = [claim["text"] for claim in told.data["claims"] if "last warning event" in claim["text"]]
    assert (
        last == f'The last warning event was at {ago(90)}: Pod {NS}/{POD} reported "Readiness probe failed"'
    )


def test_pods_without_status_or_node_are_not_counted_as_good(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().well(APP, NS, H, "aaaaa")
    for name in ("bare-1", "bare-2"):
        d.add("Pod", "pods", name, NS, {"spec": {"containers": [{"name": "app", "image": "x"}]}})
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    said = told.report.text
    assert "no restart in the last 60 min: 1 of 1 pods; the status of 2 more pods is not recorded" in said
    assert "3 of 3" not in said and "all 0" not in said


def test_the_last_words_of_a_container_replace_the_guess_from_its_exit_code(
    diagnose: Any, tmp_path: Path
) -> None:
    d = broken()
    d.log(NS, POD, (7, "starting"), (6, "./srv: error while loading shared libraries: libssl.so.1.1"))
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    (crash,) = [found for found in told.data["findings"] if found["check"] == "crash_loop"]
    assert (
        crash["statements"][1] == f'{POD} logged "./srv: error while loading shared libraries: libssl.so.1.1"'
    )
    assert (
        "127 " not in " ".join(crash["statements"]).replace("exit code 127", "")
        and "means" not in told.report.text
    )


def test_without_a_log_the_exit_code_is_explained_as_usual_and_not_as_certain(
    diagnose: Any, tmp_path: Path
) -> None:
    told = diagnose(broken().write(tmp_path / "x"), namespace=NS)
    assert "Exit code 127 of container cart usually means: the command was not found" in told.report.text


def slow(**settings: str) -> Dump:
    """A front that is well by all that its own pods say, and an alert that it is slow."""
    d = two_nodes().well("front", NS, "5b5b5b5b5", "bbbbb")
    env = [{"name": name, "value": value} for name, value in settings.items()]
    d.deployment("front", NS, 1, env=env)
    return d.alert("LatencyHigh", NS, "front", "front is slow: p99 latency is 4s")


def test_a_crashing_database_is_the_cause_of_the_slow_service_that_is_set_to_use_it(
    diagnose: Any, tmp_path: Path
) -> None:
    d = slow(DATABASE_URL=f"postgres://db.{NS}.svc.cluster.local:5432/shop")
    d.service("db", NS, {"app": APP}, 5432)
    d.deployment(APP, NS, 1, 0)
    d.pod(POD, NS, APP, H, restarts=5, state=waiting("CrashLoopBackOff"), last=ENDED)
    told = diagnose(d.write(tmp_path / "x"))
    assert any("CrashLoopBackOff" in said for said in told.data["chains"][0])
    link = f"Deployment {NS}/front is set to reach db.{NS}.svc.cluster.local, which leads to"
    assert link in " ".join(told.verdict["cause_chain"])
    assert not any("also seen" in said for said in told.verdict["ruled_out"])
    assert not told.unverified()


def test_a_service_that_selects_nothing_is_the_cause_for_whom_is_set_to_use_it(
    diagnose: Any, tmp_path: Path
) -> None:
    d = slow(CART=f"http://cart-api.{NS}.svc:80").service("cart-api", NS, {"app": "cart-v2"})
    told = diagnose(d.write(tmp_path / "x"))
    assert told.roots == [f"Service {NS}/cart-api has 0 endpoints: its selector app=cart-v2 matches 0 pods"]
    assert told.verdict["brief_facts"][0]["subject"]["name"] == "cart-api"
    assert not told.unverified()


def test_a_quota_that_asks_for_limits_is_not_called_a_limit_range(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().recorded(NS, "pods")
    d.deployment(APP, NS, 1, 0)
    d.replicaset(APP, NS, H, 1, 1, 30, {})
    said = f'Error creating: pods "{POD}" is forbidden: failed quota: compute: must specify limits.memory'
    d.event("ReplicaSet", f"{APP}-{H}", NS, "FailedCreate", said)
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert "LimitRange" not in told.report.text
    assert told.roots[0].endswith("quota compute asks every pod for limits.memory")


def test_a_missing_file_is_no_missing_dns_name(diagnose: Any, tmp_path: Path) -> None:
    d = broken()
    said = "FileNotFoundError: [Errno 2] No such file or directory: '/etc/cart/rates.csv'"
    d.log(NS, POD, (6, said))
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert said in told.verdict["summary"]
    assert not [found for found in told.data["findings"] if found["check"] == "dns_failure"]
