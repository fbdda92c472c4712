"""What keeps a diagnosis of a large cluster cheap: few requests, one look at a good pod, bounded logs."""

from __future__ import annotations

import gc
from collections import Counter
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.reader import Listing
from interlock.core.errors import Forbidden, NotServed
from interlock.tools.analysis.diagnose.inputs.container_logs import read_container_log
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.scope import build_diagnosis_scope
from interlock.tools.analysis.diagnose.inputs.views import Pod, is_pod_healthy
from tests.tools.analysis.diagnose.dump import NOW, Dump, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

SPACES = [f"team-{number}" for number in range(12)]
READY = {"type": "Ready", "status": "True"}


class Reader:
    """Counts what is asked of a cluster with one StatefulSet in each namespace."""

    def __init__(self, refuses: bool = False, has: bool = True) -> None:
        self.asked: Counter[str] = Counter()
        self.refuses, self.has = refuses, has

    def list_objects(self, kind: str, namespace: str | None = None, **_: Any) -> Listing:
        self.asked[kind] += 1
        if kind == "namespaces":
            return Listing(None, tuple(KubeObject({"metadata": {"name": each}}) for each in SPACES))  # type: ignore[arg-type]
        if not self.has:
            raise NotServed("not served")
        if self.refuses and namespace is None:
            raise Forbidden("not in every namespace")
        spaces = [namespace] if namespace else SPACES
        held = [{"kind": "StatefulSet", "metadata": {"name": "db", "namespace": each}} for each in spaces]
        return Listing(None, tuple(map(KubeObject, held)))  # type: ignore[arg-type]


def scene(reader: Reader) -> DiagnosisContext:
    made = DiagnosisContext(reader, build_diagnosis_scope("", "", "", None), NOW, timedelta(hours=3))  # type: ignore[arg-type]
    made.select_namespaces()
    return made


def test_a_kind_is_listed_once_for_many_namespaces() -> None:
    reader = Reader()
    found = scene(reader)
    assert [item.namespace for item in found.list_objects("statefulsets")] == sorted(SPACES)
    assert len(found.get_objects_by_name("statefulsets", "team-3") or ()) == 1
    assert reader.asked["statefulsets"] == 1


def test_who_may_not_list_everywhere_reads_each_namespace() -> None:
    reader = Reader(refuses=True)
    found = scene(reader)
    assert len(found.list_objects("statefulsets")) == len(found.list_objects("jobs")) == len(SPACES)
    assert (reader.asked["statefulsets"], reader.asked["jobs"]) == (1 + len(SPACES), len(SPACES))
    assert found.list_limitations() == []


def test_a_kind_that_is_not_served_is_missed_once() -> None:
    reader = Reader(has=False)
    found = scene(reader)
    assert found.list_objects("statefulsets") == ()
    assert not found.can_read_kind("statefulsets")
    assert reader.asked["statefulsets"] == 1
    assert found.list_limitations() == ["not looked at: statefulsets (not recorded or not served)"]


@pytest.mark.parametrize(
    "how",
    [
        {"restarts": 1},
        {"ready": False},
        {"state": waiting("CrashLoopBackOff")},
        {"last": {"terminated": {"exitCode": 1, "finishedAt": ago(9)}}},
        {"phase": "Pending"},
        {"status": {"reason": "Evicted"}},
        {"meta": {"deletionTimestamp": ago(1)}},
        {"conditions": [READY, {"type": "DisruptionTarget", "status": "True"}]},
        {"conditions": [READY, {"type": "ContainersReady", "status": "False"}]},
        {"status": {"initContainerStatuses": [{"name": "setup", "state": {"terminated": {"exitCode": 3}}}]}},
    ],
)
def test_a_pod_with_any_sign_of_trouble_gets_more_than_a_look(how: dict[str, Any]) -> None:
    assert is_pod_healthy(KubeObject(Dump().pod("cart-1", NS, APP, H)))
    assert not is_pod_healthy(KubeObject(Dump().pod("cart-1", NS, APP, H, **how)))


def test_the_logs_of_ready_workloads_that_are_read_are_bounded(diagnose: Any, tmp_path: Path) -> None:
    d = two_nodes()
    for number in range(60):
        name = f"app{number}"
        d.deployment(name, NS, 1)
        d.well(name, NS, H, "aaaaa").log(NS, f"{name}-{H}-aaaaa", (1, "INFO served"))
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert (
        "not looked at: logs of 20 workloads whose pods are all ready; name one to read them"
        in told.data["limits"]
    )
    assert ", 40 log lines" in told.report.text
    assert gc.isenabled()


def test_beside_a_trouble_that_is_seen_fewer_logs_of_ready_workloads_are_read(
    diagnose: Any, tmp_path: Path
) -> None:
    d = two_nodes()
    for number in range(30):
        name = f"app{number}"
        d.deployment(name, NS, 1)
        d.well(name, NS, H, "aaaaa", age=4320 - number).log(NS, f"{name}-{H}-aaaaa", (1, "INFO served"))
    d.deployment(APP, NS, 1, 0).setdefault("kind", "Deployment")
    d.pod(f"{APP}-{H}-aaaaa", NS, APP, H, state=waiting("CrashLoopBackOff"), restarts=4)
    d.log(NS, f"{APP}-{H}-aaaaa", (1, "ERROR no such table: orders"))
    told = diagnose(d.write(tmp_path / "x"), namespace=NS)
    assert (
        "not looked at: logs of 9 workloads whose pods are all ready; name one to read them"
        in told.data["limits"]
    )
    assert ", 22 log lines" in told.report.text


def test_kinds_are_read_ahead_once_each_and_what_fails_is_asked_again() -> None:
    reader = Reader(has=False)
    reader.discovery = SimpleNamespace(resolve_resource_type=lambda kind: kind)  # type: ignore[attr-defined]
    found = scene(reader)
    found.prefetch_common_kinds("team-1")
    assert reader.asked["pods"] == 1
    assert found.get_objects_by_name("pods", "team-1") is None
    reader.has = True
    found.prefetch_common_kinds("team-2")
    assert len(found.get_objects_by_name("pods", "team-2") or ()) == 1
    assert reader.asked["pods"] == 3


@pytest.mark.parametrize(
    ("present", "asked"), [("2026-05-06T13:00:00Z no such table\n", [False]), ("", [False, True])]
)
def test_the_run_that_ended_is_read_once_while_the_next_is_awaited(present: str, asked: list[bool]) -> None:
    runs: list[bool] = []

    def logs(*_: str, previous: bool, tail: int) -> str:
        runs.append(previous)
        return "" if previous else present

    raw = KubeObject(
        Dump().pod(f"{APP}-{H}-aaaaa", NS, APP, H, state=waiting("CrashLoopBackOff"), restarts=4)
    )
    found = scene(Reader())
    found.cluster = SimpleNamespace(logs=logs)  # type: ignore[assignment]
    pod = Pod(raw, ObjectRef("Deployment", NS, APP))
    read_container_log(found, pod, pod.containers[0])
    assert runs == asked
