"""Requests and makes edits on a real API server."""

from contextlib import closing
from dataclasses import replace

from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.previewer import ClusterPreviewer
from tests.support.acting.stage import NAME
from tests.support.gate.real_server import RBAC, RealWorld, users

POD_SPEC = {"containers": [{"name": "app", "image": "app:1"}], "restartPolicy": "Never"}


def request_edit(gate, verb, kind, name, **args):
    return gate.ask(f"{verb}-object", gate.stage.named(kind=kind, name=name, **args))


def make_edit(gate, verb, kind, name, **args):
    change = gate.done(request_edit(gate, verb, kind, name, **args))
    assert change.state == "SUCCEEDED", (change.note, change.outcome)
    return change


def open_real_gate(stage, either_store, tmp_path):
    """The credential and the people are administrators, so that only Interlock refuses."""
    cluster, namespace = stage.cluster, stage.namespace
    subjects = [{"kind": "User", "name": user} for user in users(namespace).values()]
    subjects.append({"kind": "ServiceAccount", "namespace": namespace, "name": "interlock"})
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}
    binding = {"apiVersion": RBAC, "kind": "ClusterRoleBinding", "metadata": {"name": f"open-{namespace}"}}
    cluster.apply(binding | {"roleRef": role, "subjects": subjects})
    edits = EditSettings(open=[f"{NAME}/*"]).select_cluster(NAME)
    with (
        closing(ClusterPreviewer(stage.endpoint, edits=edits)) as previewer,
        closing(RealWorld(either_store, tmp_path, replace(stage, edits=edits, previewer=previewer))) as gate,
    ):
        yield gate
