"""A dump of 10,000 pods: the right answer, quickly, in bounded memory."""

from __future__ import annotations

import json
import resource
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from interlock.replay.manifest import Replay
from interlock.replay.server import ReplayServer, create_replay_server
from tests.fakes.recorded_trees import Object, pod, write_tree
from tests.fakes.same_answers import kubeconfig_for, kubectl

PODS = 10_000
NAMESPACES = 10
FILLER = {f"example.com/annotation-{n}": "x" * 120 for n in range(20)}


def big_pod(n: int) -> Object:
    """About 4 kB, as a real pod is."""
    waiting = {"waiting": {"reason": "CrashLoopBackOff"}}
    state = waiting if n % 1000 == 7 else {"running": {"startedAt": "2026-01-01T00:00:00Z"}}
    status = {"name": "app", "ready": n % 1000 != 7, "restartCount": n % 3, "state": state}
    labels = {"app": f"app-{n % 50}", "shard": str(n % 7)}
    return pod(
        f"pod-{n:05}",
        f"ns-{n % NAMESPACES}",
        metadata={"labels": labels, "annotations": FILLER},
        status={"phase": "Running", "podIP": f"10.0.{n // 250}.{n % 250}", "containerStatuses": [status]},
    )


@pytest.fixture(scope="module")
def large(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[ReplayServer, Path]]:
    folder = tmp_path_factory.mktemp("large")
    by_namespace: dict[str, object] = {}
    for n in range(PODS):
        by_namespace.setdefault(f"ns-{n % NAMESPACES}/pods.json", []).append(big_pod(n))  # type: ignore[attr-defined]
    write_tree(folder, by_namespace)
    for n in range(0, PODS, 10):
        (folder / f"cluster/ns-{n % NAMESPACES}/pod-{n:05}").mkdir(parents=True)
    del by_namespace
    with create_replay_server(Replay.load(folder)) as server:
        yield server, kubeconfig_for(server.url, folder / "kubeconfig")


@pytest.mark.system
def test_ten_thousand_pods_are_listed_rightly(large: tuple[ReplayServer, Path]) -> None:
    said = kubectl(large[1], "get", "pods", "-A", "-o", "wide")
    lines = said.out.splitlines()
    assert len(lines) == PODS + 1
    assert [line.split()[1] for line in lines[1:3]] == ["pod-00000", "pod-00010"]
    assert sum("CrashLoopBackOff" in line for line in lines) == 10


def test_a_selection_of_ten_thousand_is_right(large: tuple[ReplayServer, Path]) -> None:
    said = kubectl(large[1], "get", "pods", "-A", "-l", "app=app-7,shard in (1)", "-o", "name")
    expected = {f"pod/pod-{n:05}" for n in range(PODS) if n % 50 == 7 and n % 7 == 1}
    assert set(said.out.split()) == expected


def count_pods_by_page(server: ReplayServer) -> int:
    """List whole pods in the pages that kubectl asks for. kubectl itself needs seconds to decode them."""
    pod_count = 0
    query = {"limit": "500"}
    with httpx.Client(base_url=server.url, trust_env=False, timeout=60) as client:
        while True:
            page = client.get("/api/v1/pods", params=query).raise_for_status().json()
            pod_count += len(page["items"])
            if not page["metadata"].get("continue"):
                return pod_count
            query["continue"] = page["metadata"]["continue"]


@pytest.mark.system
def test_memory_stays_in_proportion_to_the_recording(large: tuple[ReplayServer, Path]) -> None:
    # Of this test alone: what else ran in this process before has its own peak.
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024
    size = sum(path.stat().st_size for path in large[0].state.dump.folder.glob("*/pods.json"))
    assert count_pods_by_page(large[0]) == PODS
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024
    assert size > 30_000_000
    grown = peak - before
    assert grown < 400_000_000, json.dumps({"grown": grown, "size": size})
