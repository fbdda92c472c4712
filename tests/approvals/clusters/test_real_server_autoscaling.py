"""Fixes run on a real API server while an autoscaler writes `/scale`, and a new release voids only some.

Interlock reads and writes as one account with the shipped roles. A thread stands in for the autoscaler's
controller, which would need metrics. `python -m evals run prove-actions` runs ten fixes.
"""

from __future__ import annotations

import sys
import threading
import time
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import timedelta
from itertools import cycle
from pathlib import Path

import pytest
import yaml

from interlock.approvals.clusters.edits.manifests import build_edit_manifests, build_starting_section
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.reader import ClusterReader
from interlock.core.store import open_default_sqlite_store
from tests.approvals.clusters.edits.shop import build_app_fields
from tests.support.acting.stage import NAME, roll, workload
from tests.support.cluster.harness import MERGE
from tests.support.database.migrated import migrated
from tests.support.gate.real_server import RealWorld, users

MANIFESTS = Path(__file__).parents[3] / "deploy/kubernetes"
RBAC_GROUP = "rbac.authorization.k8s.io"
FIX_KINDS = ("restart", "rollback", "set-resources", "edit", "steps")


class Autoscaler:
    """Writes another replica count through `/scale`, and records each count that somebody else wrote."""

    def __init__(self, stage):
        self._stage = stage
        self._path = f"/apis/apps/v1/namespaces/{stage.namespace}/deployments/web/scale"
        self._next_counts = cycle((3, 4, 2))
        self._lock = threading.Lock()
        self.counts = [2]
        self.foreign_counts = []

    def scale_workload(self):
        with self._lock:
            current_count = self._stage.cluster.must("GET", self._path)["spec"]["replicas"]
            if current_count != self.counts[-1]:
                self.foreign_counts.append(current_count)
            count = next(self._next_counts)
            self._stage.cluster.must("PATCH", self._path, {"spec": {"replicas": count}}, content_type=MERGE)
            self.counts.append(count)

    def wait_for_next_count(self):
        write_count = len(self.counts)
        self._stage.settle("the autoscaler's next write", lambda: len(self.counts) > write_count)

    @contextmanager
    def scale_periodically(self, seconds):
        stop = threading.Event()

        def scale_until_stopped():
            while not stop.wait(seconds):
                self.scale_workload()

        thread = threading.Thread(target=scale_until_stopped)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


class SequenceWorld(RealWorld):
    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        return replace(connection, context=replace(connection.context, allows_steps=True))


def grant_shipped_roles(stage, edits):
    """Replace the stage's own role with the shipped ones, for Interlock's account and for the people."""
    namespace = stage.namespace
    stage.cluster.must("DELETE", f"/apis/{RBAC_GROUP}/v1/clusterrolebindings/interlock-{namespace}")
    manifests = build_edit_manifests(edits, namespace, "interlock", name=f"edits-{namespace}")
    for file_name in ("reads.yaml", "writes.yaml"):
        manifests = [*manifests, *yaml.safe_load_all((MANIFESTS / file_name).read_text())]
    subjects = [{"kind": "User", "name": user, "apiGroup": RBAC_GROUP} for user in users(namespace).values()]
    subjects.append({"kind": "ServiceAccount", "name": "interlock", "namespace": namespace})
    for role in (manifest for manifest in manifests if manifest["kind"] == "ClusterRole"):
        name = f"{role['metadata']['name']}-{namespace}"
        binding = {
            "apiVersion": role["apiVersion"],
            "kind": "ClusterRoleBinding",
            "metadata": {"name": name},
            "roleRef": {"apiGroup": RBAC_GROUP, "kind": "ClusterRole", "name": name},
            "subjects": subjects,
        }
        stage.cluster.apply([role | {"metadata": {"name": name}}, binding])


@pytest.fixture
def world(stage, tmp_path):
    edits = EditSettings.model_validate(build_starting_section())
    grant_shipped_roles(stage, edits)
    workload(stage, revisionHistoryLimit=50)
    roll(stage, "registry.example/app:first")
    metadata = {"name": "web", "namespace": stage.namespace}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    autoscaler = {"apiVersion": "autoscaling/v1", "kind": "HorizontalPodAutoscaler", "metadata": metadata}
    stage.cluster.apply(autoscaler | {"spec": {"scaleTargetRef": target, "maxReplicas": 4}})
    stage.cluster.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"A": "0"}})
    with (
        closing(ClusterReader(NAME, HttpTransport(stage.endpoint))) as reads,
        closing(HttpMutator(stage.endpoint, edits=edits)) as mutator,
        closing(ClusterPreviewer(stage.endpoint, edits=edits)) as previewer,
        closing(open_default_sqlite_store(migrated(tmp_path))) as store,
    ):
        shipped_stage = replace(stage, edits=edits, reads=reads, mutator=mutator, previewer=previewer)
        with closing(SequenceWorld(store, tmp_path, shipped_stage)) as gate:
            yield gate


def approve_fix(world, kind, number):
    """Request a fix that no earlier number has made, and approve it."""
    web = world.stage.named(kind="Deployment", name="web")
    annotations = world.stage.object("deployments.apps", "web")["metadata"]["annotations"]
    previous_revision = int(annotations["deployment.kubernetes.io/revision"]) - 1
    edit = web | {"fields": build_app_fields(env=[{"name": "POOL", "value": str(number)}])}
    restart = web | {"restarted_at": f"2026-01-01T00:00:{number:02}Z"}
    setting = web | {"kind": "ConfigMap", "fields": {"data": {"A": str(number)}}}
    steps = [("patch-object", setting), ("patch-object", edit), ("rollout-restart", restart)]
    action, args = {
        "restart": ("rollout-restart", restart),
        "rollback": ("rollout-undo", web | {"revision": previous_revision}),
        "set-resources": (
            "set-resources",
            web | {"container": "app", "limits": {"memory": f"{200 + number}Mi"}},
        ),
        "edit": ("patch-object", edit),
        "steps": (
            "steps",
            {"cluster": NAME, "steps": [{"action": name, "args": args} for name, args in steps]},
        ),
    }[kind]
    return world.agreed(world.ask(action, args))


def execute_change(world, change, stable_seconds=0):
    world.another(stable_for=timedelta(seconds=stable_seconds)).execute_change(change.id)
    return world.change_client.get_redacted_change(change.id)


def test_fixes_run_after_a_write_to_scale_and_a_release_voids_restarts_and_rollbacks(world):
    autoscaler = Autoscaler(world.stage)
    for number, kind in enumerate(FIX_KINDS, start=1):
        change = approve_fix(world, kind, number)
        autoscaler.scale_workload()
        change = execute_change(world, change)
        assert change.state == "SUCCEEDED", (kind, change.note, change.outcome)
    changes = [approve_fix(world, kind, number) for number, kind in enumerate(FIX_KINDS, start=6)]
    autoscaler.scale_workload()
    roll(world.stage, "registry.example/app:second")
    states = {
        kind: execute_change(world, change).state for kind, change in zip(FIX_KINDS, changes, strict=True)
    }
    assert states == {
        "restart": "STALE",
        "rollback": "STALE",
        "set-resources": "SUCCEEDED",
        "edit": "SUCCEEDED",
        "steps": "STALE",
    }
    template = world.stage.object("deployments.apps", "web")["spec"]["template"]
    assert template["spec"]["containers"][0]["image"] == "registry.example/app:second"
    assert not autoscaler.foreign_counts


@pytest.mark.prove
def test_ten_fixes_run_while_the_replicas_change_every_five_seconds(world):
    autoscaler = Autoscaler(world.stage)
    kinds = FIX_KINDS * 2
    states = []
    started_at = time.monotonic()
    with autoscaler.scale_periodically(seconds=5):
        for number, kind in enumerate(kinds, start=1):
            change = approve_fix(world, kind, number)
            autoscaler.wait_for_next_count()
            change = execute_change(world, change, stable_seconds=6)
            states.append(change.state)
            sys.stdout.write(f"{kind:<14} while scaling    {change.state:<10} {change.note}\n")
        for first_number in (11, 16):  # In one round, the two equal rollbacks would join.
            changes = [
                approve_fix(world, kind, number) for number, kind in enumerate(FIX_KINDS, first_number)
            ]
            roll(world.stage, f"registry.example/app:release-{first_number}")
            for kind, change in zip(FIX_KINDS, changes, strict=True):
                states.append(execute_change(world, change).state)
                sys.stdout.write(f"{kind:<14} after a release  {states[-1]}\n")
    autoscaler.scale_workload()
    sys.stdout.write(
        f"{len(autoscaler.counts) - 1} writes to /scale in {time.monotonic() - started_at:.0f} s\n"
    )
    assert states == ["SUCCEEDED"] * 10 + ["STALE"] * 10
    assert not autoscaler.foreign_counts
