"""A ready workload with old data or a firing monitor: a stopped producer is the likely cause, and is called no more."""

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


def test_old_data_is_probably_there_because_its_producer_crashes(diagnose: Any, tmp_path: Path) -> None:
    told = of_the_consumer(diagnose, crashed().log(NS, POD, *OLD), tmp_path)
    (brief,) = told.verdict["brief_facts"]
    assert brief["subject"]["name"] == APP
    assert brief["what"].endswith("probably because feature-export crashes with exit code 1")
    assert brief["affects"] == []
    assert told.verdict["confidence"] == "medium"
    assert "is the likely cause" in told.verdict["summary"]
    assert not told.unverified()


def test_a_firing_monitor_of_a_ready_workload_leads_to_the_producer_it_speaks_of(
    diagnose: Any, tmp_path: Path
) -> None:
    told = of_the_consumer(diagnose, crashed().monitor("cart data age of feature-export", "Alert"), tmp_path)
    assert told.verdict["state"] == "active"
    assert "probably because feature-export" in told.verdict["brief_facts"][0]["what"]


def test_a_shared_table_ties_a_monitor_to_a_producer_of_another_name(diagnose: Any, tmp_path: Path) -> None:
    shared = {"env": [{"name": "TABLE", "value": "warehouse.scores_daily"}]}
    d = crashed("nightly-batch", **shared).monitor("cart conversion", "Alert")
    told = of_the_consumer(diagnose, d, tmp_path)
    assert "both set to use warehouse.scores_daily" in told.verdict["summary"]


def test_a_monitor_that_nothing_ties_to_a_crash_is_not_explained_by_it(diagnose: Any, tmp_path: Path) -> None:
    told = of_the_consumer(diagnose, crashed("mailer").monitor("cart latency", "Alert"), tmp_path)
    assert told.verdict["state"] == "unknown"
    assert told.data["brief"].endswith("No known cause explains it.")


def test_a_shared_word_makes_no_cause(diagnose: Any, tmp_path: Path) -> None:
    told = of_the_consumer(diagnose, crashed().monitor("cart feature age", "Alert"), tmp_path)
    assert PRODUCER not in told.data["brief"]


def test_asked_about_the_namespace_the_producer_comes_first(diagnose: Any, tmp_path: Path) -> None:
    told = diagnose(crashed().log(NS, POD, *OLD).write(tmp_path / "x"), namespace=NS)
    (brief,) = told.verdict["brief_facts"]
    assert (brief["subject"]["name"], brief["may_affect"]) == (PRODUCER, [APP])
    assert told.data["brief"].endswith("It is the likely cause of the problem of cart.")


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


@pytest.mark.parametrize(("minutes", "told_so"), [(52, True), (300, False)])
def test_a_rollout_elsewhere_at_the_beginning_changed_at_the_same_time(
    minutes: float, told_so: bool, diagnose: Any, tmp_path: Path
) -> None:
    d = crashed().well("web", NS, "6c6c6c6c6", "aaaaa", age=minutes)
    d.deployment("web", NS, 1)
    d.replicaset("web", NS, "5c5c5c5c5", 3, 0, 9000, {"image": "registry.test/web:1"})
    d.replicaset("web", NS, "6c6c6c6c6", 4, 1, minutes, {"image": "registry.test/web:2"})
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    said = "Changed at the same time: Revision 4 of Deployment store/web changed"
    assert (said in told.verdict["summary"]) is told_so
    assert ("Changed at the same time: web (image" in told.data["brief"]) is told_so
    assert any("also seen: Revision 4" in each for each in told.verdict["ruled_out"]) is not told_so
