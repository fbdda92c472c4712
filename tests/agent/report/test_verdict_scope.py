"""The verdict beside an answer is of what was asked about, however far was looked for a reason."""

from __future__ import annotations

from pathlib import Path

from evals.runner import ASKER, answered, opened
from interlock.agent.intake.model import Question
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name


def test_a_look_around_does_not_change_the_verdict(tmp_path: Path, cache: Path) -> None:
    cluster = SmallCluster()
    cluster.node("node-a")
    for name in ("harbour", "yard"):
        cluster.add("Namespace", "namespaces", name, "", {})
    cluster.workload("scales", "yard", 1, **crashing(minutes=52))
    cluster.workload("berths", "harbour", 2)
    for number in range(2):
        failing = ((50 - 4 * place, '"GET /api/berths HTTP/1.1" 500 21') for place in range(12))
        cluster.log("harbour", pod_name("berths", number), *failing)
    folder = cluster.write(tmp_path / "cluster")
    with opened(tmp_path, folder, cache=cache) as runtime:
        answer = answered(runtime, Question("what is wrong in namespace harbour?", ASKER))
    assert answer["brief"].startswith("berths (harbour) answers GET /api/berths with 500")
    assert "harbour/berths" in answer["verdict"]["summary"]
    assert "scales" not in answer["verdict"]["summary"]
