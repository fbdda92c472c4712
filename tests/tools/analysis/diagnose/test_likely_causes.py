"""A ready workload with old data or a firing monitor: a crash elsewhere is a problem of its own."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.tools.analysis.diagnose.dump import Dump, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

POD = f"{APP}-{H}-aaaaa"
PRODUCER, P = "feature-export", "7b7b7b7b7"
OLD = [(m, f"WARN {PRODUCER} features are {50 - m} minutes old") for m in (30, 20, 10, 1)]


def crashed(name: str = PRODUCER, code: int = 1, **spec: Any) -> Dump:
    """A workload whose pods are ready, and another that has crashed for 50 minutes."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1, **spec)
    d.deployment(name, NS, 1, 0, **spec)
    ended = {"terminated": {"exitCode": code, "reason": "Error", "finishedAt": ago(2)}}
    d.pod(f"{name}-{P}-aaaaa", NS, name, P, restarts=14, state=waiting("CrashLoopBackOff"), last=ended)
    d.event("Pod", f"{name}-{P}-aaaaa", NS, "BackOff", "Back-off restarting failed container", 1, first=50)
    return d


def of_the_consumer(diagnose: Any, d: Dump, tmp_path: Path) -> Any:
    return diagnose(d.write(tmp_path / "x"), namespace=NS, kind="deployment", name=APP)


def test_a_monitor_that_nothing_ties_to_a_crash_is_not_explained_by_it(diagnose: Any, tmp_path: Path) -> None:
    told = of_the_consumer(diagnose, crashed("mailer").monitor("cart latency", "Alert"), tmp_path)
    assert told.verdict["state"] == "unknown"
    assert told.data["brief"].endswith("No known cause explains it.")


def test_old_data_and_a_crash_are_both_reported(diagnose: Any, tmp_path: Path) -> None:
    told = diagnose(crashed().log(NS, POD, *OLD).write(tmp_path / "x"), namespace=NS)
    assert {brief["subject"]["name"] for brief in told.verdict["brief_facts"]} == {PRODUCER, APP}


def test_old_data_without_a_stopped_producer_is_a_trouble_of_its_own(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes().well(APP, NS, H, "aaaaa").log(NS, POD, *OLD)
    d.deployment(APP, NS, 1)
    told = of_the_consumer(diagnose, d, tmp_path)
    assert told.verdict["category"] == "data_quality"
    assert told.verdict["brief_facts"][0]["what"].startswith("has old data")


@pytest.mark.parametrize("code", [1, 3, 78, 255])
def test_two_readings_of_one_crash_are_one_trouble(code: int, diagnose: Any, tmp_path: Path) -> None:
    d = crashed(code=code)
    pod = f"{PRODUCER}-{P}-aaaaa"
    d.log(NS, pod, (2, "ERROR could not connect to warehouse-db:5432: connection refused"))
    d.event("Pod", pod, NS, "Unhealthy", "Readiness probe failed: connection refused", 3, first=49)
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert len(told.verdict["brief_facts"]) == 1
    assert told.verdict["brief_facts"][0]["what"].startswith("cannot reach warehouse-db:5432")


def test_a_rollout_elsewhere_at_the_beginning_is_only_also_seen(diagnose: Any, tmp_path: Path) -> None:
    d = crashed().well("web", NS, "6c6c6c6c6", "aaaaa", age=52)
    d.deployment("web", NS, 1)
    d.replicaset("web", NS, "5c5c5c5c5", 3, 0, 9000, {"image": "registry.test/web:1"})
    d.replicaset("web", NS, "6c6c6c6c6", 4, 1, 52, {"image": "registry.test/web:2"})
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert any("also seen: Revision 4" in each for each in told.verdict["ruled_out"])
