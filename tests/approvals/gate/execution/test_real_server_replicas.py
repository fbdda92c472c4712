"""Two replicas on one PostgreSQL delete only one of two NetworkPolicies that cover each other."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from threading import Barrier, BrokenBarrierError

import pytest

from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.executor import create_http_mutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.store import open_store
from tests.support.acting.stage import workload
from tests.support.gate.real_server import RBAC, RealWorld, real_stage
from tests.system.crash.approvals.databases import fresh

_RUN_COUNT = 10
_API_VERSION = "networking.k8s.io/v1"
_EDITS = EditSettings.model_validate({"kinds": {"networkpolicies.networking.k8s.io": {"verbs": ["delete"]}}})


@pytest.fixture
def stage(kube_cluster, kube_namespace):
    with (
        real_stage(kube_cluster, kube_namespace) as plain_stage,
        closing(ClusterPreviewer(plain_stage.endpoint, edits=_EDITS)) as previewer,
    ):
        role = kube_cluster.get(RBAC, "ClusterRole", None, f"interlock-{kube_namespace}")
        role["rules"].append(
            {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["get", "delete"]}
        )
        kube_cluster.must("PUT", f"/apis/{RBAC}/clusterroles/interlock-{kube_namespace}", role)
        workload(plain_stage, replicas=1)
        yield replace(plain_stage, edits=_EDITS, previewer=previewer)


@pytest.fixture
def replicas(stage, postgres, tmp_path):
    url = fresh(postgres)
    with ExitStack() as stack:
        stores = [stack.enter_context(closing(open_store(url))) for _ in range(2)]
        yield [stack.enter_context(closing(RealWorld(store, tmp_path, stage))) for store in stores]


def approve_two_deletions(gate, run_number):
    stage = gate.stage
    names = [f"first-{run_number}", f"second-{run_number}"]
    spec = {"podSelector": {}, "policyTypes": ["Ingress"]}
    stage.cluster.must("DELETE", f"/apis/{_API_VERSION}/namespaces/{stage.namespace}/networkpolicies")
    for name in names:
        metadata = {"name": name, "namespace": stage.namespace}
        stage.cluster.apply(
            {"apiVersion": _API_VERSION, "kind": "NetworkPolicy", "metadata": metadata, "spec": spec}
        )
    changes = [gate.ask("delete-object", stage.named(kind="NetworkPolicy", name=name)) for name in names]
    return [gate.agreed(change) for change in changes]


def run_workers_together(replicas):
    """Hold each worker before its write, until the other one is there too or has ended its pass."""
    barrier = Barrier(len(replicas), timeout=20)

    def open_mutator(credentials):
        with suppress(BrokenBarrierError):
            barrier.wait()
        return create_http_mutator(credentials)

    def run_worker(replica):
        replica.executor = replica.another(open_mutator=open_mutator)
        worker = replica.worker()
        worker.run_single_pass()
        barrier.abort()
        return worker.problem

    with ThreadPoolExecutor(len(replicas)) as pool:
        problems = list(pool.map(run_worker, replicas))
    assert not any(problems)


def test_one_policy_is_left_in_every_run(stage, replicas):
    gate = replicas[0]
    outcomes = []
    for run_number in range(_RUN_COUNT):
        changes = approve_two_deletions(gate, run_number)
        run_workers_together(replicas)
        gate.worker().run_single_pass()  # It takes the change that had to wait.
        policies = stage.cluster.list(_API_VERSION, "NetworkPolicy", stage.namespace)
        outcomes.append((len(policies), sorted(map(gate.state, changes))))
    assert outcomes == [(1, ["STALE", "SUCCEEDED"])] * _RUN_COUNT
