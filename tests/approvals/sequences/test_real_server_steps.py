"""A later step's write is signed from a prediction. The real server must lead to exactly that write."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace

import pytest

from interlock.approvals.edit_settings import STARTING_KINDS, EditSettings
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.store import open_default_sqlite_store
from tests.support.acting.stage import NAME, roll, workload
from tests.support.database.migrated import migrated
from tests.support.gate.real_server import RealWorld, real_stage

pytestmark = pytest.mark.system


class StepsWorld(RealWorld):
    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        return replace(connection, context=replace(connection.context, allows_steps=True))


def test_steps_that_each_rewrite_the_containers_send_their_signed_writes(
    kube_cluster, kube_namespace, tmp_path
):
    with (
        real_stage(kube_cluster, kube_namespace) as stage,
        closing(open_default_sqlite_store(migrated(tmp_path))) as store,
        closing(StepsWorld(store, tmp_path, stage)) as gate,
    ):
        target = stage.named(kind="Deployment", name=workload(stage, replicas=0), container="app")
        roll(stage, "app:2")
        steps = [
            # The server rewrites this quantity, and the next step sends it back.
            {"action": "set-resources", "args": {**target, "requests": {"cpu": "0.5"}}},
            {"action": "set-image", "args": {**target, "image": "app:1"}},
        ]
        change = gate.done(gate.ask("steps", {"cluster": NAME, "steps": steps}))
        container = stage.object("deployments.apps", "web")["spec"]["template"]["spec"]["containers"][0]
    assert change.state == "SUCCEEDED", change.note
    assert (container["image"], container["resources"]["requests"]) == ("app:1", {"cpu": "500m"})


def test_another_spelling_of_a_temporary_quantity_makes_it_last(kube_cluster, kube_namespace, tmp_path):
    with (
        real_stage(kube_cluster, kube_namespace) as stage,
        closing(open_default_sqlite_store(migrated(tmp_path))) as store,
    ):
        stage.edits = EditSettings(kinds=STARTING_KINDS)
        target = stage.named(kind="Deployment", name=workload(stage, replicas=0))

        def build_edit(memory):
            container = {"name": "app", "resources": {"limits": {"memory": memory}}}
            return {**target, "fields": {"spec": {"template": {"spec": {"containers": [container]}}}}}

        stage.previewer = ClusterPreviewer(stage.endpoint, edits=stage.edits)
        with closing(stage.previewer), closing(StepsWorld(store, tmp_path, stage)) as gate:
            gate.done(gate.ask("patch-object", build_edit("128Mi")))
            gate.done(gate.ask("patch-object", {**build_edit("1Gi"), "until": "2h"}))
            change = gate.done(gate.ask("patch-object", build_edit("1024Mi")))
    assert change.state == "SUCCEEDED", change.note
    assert change.outcome.inverse["action"] is None
