"""A trouble that is over is told with its reason, when it was and how long it lasted."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.tools.analysis.diagnose.dump import Dump, ago
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

POD = f"{APP}-{H}-aaaaa"


def back(restarts: int = 0, **how: Any) -> Dump:
    """A workload whose pod has been ready again for half an hour."""
    d = two_nodes()
    d.deployment(APP, NS, 1)
    again = [{"type": "Ready", "status": "True", "lastTransitionTime": ago(30)}]
    d.pod(POD, NS, APP, H, restarts=restarts, running=31, conditions=again, **how)
    return d


def over(diagnose: Any, d: Dump, tmp_path: Path) -> dict[str, Any]:
    told = diagnose(d.write(tmp_path / "x"), namespace=NS, kind="deployment", name=APP)
    (brief,) = told.verdict["brief_facts"]
    assert brief["state"] == told.verdict["state"] == "recovered"
    assert f"{brief['what']}; that is over." in told.data["brief"]
    return brief  # type: ignore[no-any-return]


def test_crashes_that_are_over_lasted_from_the_first_until_the_pod_was_ready(
    diagnose: Any, tmp_path: Path
) -> None:
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": ago(32)}}
    d = back(4, last=ended)
    d.event("Pod", POD, NS, "BackOff", "Back-off restarting failed container cart", 32, first=52)
    brief = over(diagnose, d, tmp_path)
    assert (brief["since"], brief["until"]) == (ago(52), ago(30))
    assert brief["what"] == "crashed with exit code 1 from 13:08 to 13:30 UTC (22 minutes)"


def test_crashes_that_are_over_keep_the_last_words_of_the_program(diagnose: Any, tmp_path: Path) -> None:
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": ago(32)}}
    log = tmp_path / "x" / "cluster" / NS / POD / f"{APP}.previous.log"
    log.parent.mkdir(parents=True)
    log.write_text(f"{ago(32)} FATAL no route for currency CHF\n")
    brief = over(diagnose, back(1, last=ended), tmp_path)
    assert brief["what"].startswith("crashed with exit code 1 from 13:28")
    assert brief["what"].endswith(': "no route for currency CHF"')


def test_one_kill_for_memory_is_told_with_its_limit(diagnose: Any, tmp_path: Path) -> None:
    ended = {"terminated": {"exitCode": 137, "reason": "OOMKilled", "finishedAt": ago(33)}}
    brief = over(diagnose, back(1, last=ended, spec={"resources": {"limits": {"memory": "128Mi"}}}), tmp_path)
    assert brief["what"] == "was killed for memory at its limit of 128Mi from 13:27 to 13:30 UTC (3 minutes)"


def test_the_reason_of_a_failed_probe_is_the_dependency_that_was_away(diagnose: Any, tmp_path: Path) -> None:
    d = back()
    d.event("Pod", POD, NS, "Unhealthy", "Readiness probe failed: statuscode: 500", 31, first=47)
    refused = "ERROR dial tcp ledger-db:5432: connect: connection refused"
    d.log(NS, POD, *((m, refused) for m in (48, 40, 31)), *((m, "INFO served") for m in (29, 15, 1)))
    brief = over(diagnose, d, tmp_path)
    assert (
        brief["what"]
        == "could not reach ledger-db:5432 from 13:12 to 13:30 UTC (18 minutes): connection refused"
    )


def test_a_node_that_came_back_says_for_how_long_it_was_away(diagnose: Any, tmp_path: Path) -> None:
    d = Dump().node("node-a", since=60).well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1)
    d.event("Node", "node-a", "", "NodeNotReady", "Node node-a status is now: NodeNotReady", 62, first=62)
    told = diagnose(d.write(tmp_path / "x"), kind="node", name="node-a")
    (brief,) = told.verdict["brief_facts"]
    assert brief["what"] == "was NotReady from 12:58 to 13:00 UTC (2 minutes)"


def test_what_the_registry_did_is_over_too(diagnose: Any, tmp_path: Path) -> None:
    d = back()
    said = 'Failed to pull image "registry.test/cart:1.0": dial tcp: i/o timeout'
    d.event("Pod", POD, NS, "Failed", said, 31, first=47)
    what = over(diagnose, d, tmp_path)["what"]
    assert what.endswith("from 13:13 to 13:30 UTC (17 minutes): the registry could not be reached")


def test_a_failed_job_was_over_with_the_next_that_succeeded(diagnose: Any, tmp_path: Path) -> None:
    d = Dump().recorded(NS, "pods")
    d.add(
        "CronJob",
        "cronjobs",
        "report",
        NS,
        {"spec": {"schedule": "0 * * * *"}, "status": {"lastSuccessfulTime": ago(55)}},
    )
    failed = {"conditions": [{"type": "Failed", "status": "True", "lastTransitionTime": ago(110)}]}
    for name, status in (("report-29000000", failed), ("report-29000060", {"completionTime": ago(55)})):
        owner = [{"kind": "CronJob", "name": "report", "controller": True}]
        d.add("Job", "jobs", name, NS, {"spec": {}, "status": status}, ownerReferences=owner)
    told = diagnose(d.write(tmp_path / "x"), namespace=NS, kind="cronjob", name="report")
    assert told.verdict["brief_facts"][0]["what"] == "had a failed Job from 12:10 to 13:05 UTC (55 minutes)"


def test_a_past_trouble_tells_its_time_once(diagnose: Any, tmp_path: Path) -> None:
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": ago(33)}}
    assert over(diagnose, back(1, last=ended), tmp_path)["what"].count("13:27") == 1


def test_what_cannot_be_seen_is_not_called_well(diagnose: Any, tmp_path: Path) -> None:
    told = diagnose(Dump().recorded(NS, "pods").write(tmp_path / "x"), namespace=NS)
    assert told.data["brief"] == f"Nothing could be concluded about {NS}."
