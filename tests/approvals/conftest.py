"""Gates before a cluster in memory, and a stage on the real API server with a kubelet played by hand."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.store import Store, open_default_sqlite_store
from tests.approvals.tasks.gate import TaskGate
from tests.support.acting.fault_proxy import FaultProxy, run_fault_proxy
from tests.support.acting.stage import Stage, credential, node_of, reader
from tests.support.cluster.harness import KubeCluster
from tests.support.database.migrated import migrated
from tests.support.gate.night import NIGHT_RULE, activate_signed_bundle
from tests.support.gate.properties.shop import Shop
from tests.support.gate.world import World
from tests.support.night_rule import build_alert, deliver_alert


@pytest.fixture
def stage(kube_cluster: KubeCluster, kube_namespace: str) -> Iterator[Stage]:
    """A namespace of the test's own, a mutator that may do what the permits say, and no more."""
    endpoint = credential(kube_cluster, kube_namespace)
    with (
        closing(reader(kube_cluster)) as reads,
        closing(HttpMutator(endpoint)) as mutator,
        closing(ClusterPreviewer(endpoint)) as previewer,
    ):
        made = Stage(kube_cluster, kube_namespace, endpoint, reads, mutator, previewer)
        yield made
        made.clear()


@pytest.fixture
def proxy(stage: Stage) -> Iterator[FaultProxy]:
    """What stands between the mutator of `wired` and the server."""
    with run_fault_proxy(stage.cluster.ports["api"], str(stage.cluster.ca_file)) as running:
        yield running


@pytest.fixture
def wired(stage: Stage, proxy: FaultProxy) -> Iterator[HttpMutator]:
    """The stage's mutator, by way of the proxy."""
    with closing(
        HttpMutator(replace(stage.endpoint, url=proxy.url, ca_file=None), timeout_seconds=3)
    ) as mutator:
        yield mutator


@pytest.fixture
def node(stage: Stage) -> Iterator[str]:
    """A node that only pods of the test go to."""
    name = node_of(stage)
    yield name
    stage.cluster.request("DELETE", f"/api/v1/nodes/{name}")


@pytest.fixture
def world(either_store: Store, tmp_path: Path) -> World:
    """The gate."""
    made = World(either_store, tmp_path)
    made.board.workload()
    return made


@pytest.fixture
def shop(either_store, tmp_path):
    """The gate under the starting policy and a night rule, while an alert fires. `web` has 24 pods."""
    gate = Shop(either_store, tmp_path)
    activate_signed_bundle(gate, {**STARTING_SWITCHES, "night_rule": NIGHT_RULE})
    deliver_alert(either_store, gate.clock, build_alert())
    return gate


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        yield TaskGate(store, tmp_path)
