"""Changes in an open cluster, through the whole gate, on a real API server with its controllers."""

import pytest

from tests.support.acting.stage import NAME, template, workload
from tests.support.cluster.harness import MERGE
from tests.support.gate.real_edits import POD_SPEC, make_edit, open_real_gate, request_edit
from tests.support.gate.sqlite_only import store_kind  # noqa: F401

gate = pytest.fixture(open_real_gate)


def add_object(gate, kind, name, *, api_version="v1", metadata=None, **content):
    metadata = {"namespace": gate.stage.namespace, "name": name, **(metadata or {})}
    return gate.stage.cluster.apply(
        {"apiVersion": api_version, "kind": kind, "metadata": metadata, **content}
    )[0]


def test_a_pod_a_job_and_a_role_with_its_holder_are_created_and_undone(gate):
    reading = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "team:reader"}
    holder = {"kind": "ServiceAccount", "namespace": gate.stage.namespace, "name": "reader"}
    changes = [
        make_edit(gate, "create", "ServiceAccount", "reader"),
        make_edit(gate, "create", "Role", "team:reader", fields={"rules": [reading]}),
        make_edit(gate, "create", "RoleBinding", "reader", fields={"roleRef": role, "subjects": [holder]}),
        make_edit(
            gate, "create", "Pod", "probe", fields={"spec": POD_SPEC | {"serviceAccountName": "reader"}}
        ),
        make_edit(gate, "create", "Job", "backfill", fields={"spec": {"template": {"spec": POD_SPEC}}}),
    ]
    assert {change.card.risk for change in changes} == {"high"}
    assert "Gives the pod probe the ServiceAccount reader." in changes[3].card.warnings
    assert changes[3].outcome.evidence.endswith("probe is Running")
    for change in reversed(changes):
        undo = gate.done(gate.change_client.request_undo(gate.who("ana"), change.id, reason="it is done"))
        assert undo.state == "SUCCEEDED", undo.note


def test_removing_the_last_finalizer_is_a_deletion(gate):
    finalizers = ["example.com/first", "example.com/second"]
    add_object(gate, "ConfigMap", "stuck", metadata={"finalizers": finalizers})
    gate.stage.cluster.must("DELETE", f"/api/v1/namespaces/{gate.stage.namespace}/configmaps/stuck")
    first = make_edit(
        gate, "patch", "configmaps", "stuck", fields={"metadata": {"finalizers": finalizers[1:]}}
    )
    assert not first.card.findings
    fields = {"metadata": {"finalizers": None}}
    assert (
        "cannot go back" in request_edit(gate, "patch", "configmaps", "stuck", fields=fields, until="1h").note
    )
    request = request_edit(gate, "patch", "configmaps", "stuck", fields=fields)
    assert "Deletes the ConfigMap stuck. This cannot be undone." in request.card.warnings
    assert gate.stage.object("configmaps", "stuck")
    last = gate.done(request)
    assert (last.state, last.outcome.inverse["action"]) == ("SUCCEEDED", None)
    assert not gate.stage.cluster.list(
        "v1", "ConfigMap", gate.stage.namespace, fieldSelector="metadata.name=stuck"
    )


def test_a_deletion_lists_what_goes_with_it_and_only_a_lasting_addition_makes_it_stale(gate):
    stage = gate.stage
    workload(stage, replicas=1)
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    owner["uid"] = stage.object("deployments.apps", "web")["metadata"]["uid"]
    other_owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "keeper"}
    other_owner["uid"] = add_object(gate, "ConfigMap", "keeper")["metadata"]["uid"]
    add_object(gate, "ConfigMap", "shared", metadata={"ownerReferences": [owner, other_owner]})
    request = request_edit(gate, "delete", "Deployment", "web")
    kinds = [line.split()[3] for line in request.card.radius if line.startswith("deleted with it")]
    assert kinds == ["Pod", "ReplicaSet"]
    add_object(gate, "ConfigMap", "notes", metadata={"ownerReferences": [owner]})
    assert gate.done(request).state == "STALE"
    request = request_edit(gate, "delete", "Deployment", "web")
    assert "With the Deployment web, deletes ConfigMap notes. This cannot be undone." in request.card.warnings
    stage.cluster.must("DELETE", f"/api/v1/namespaces/{stage.namespace}/pods")
    stage.settle("a new pod", lambda: stage.object("deployments.apps", "web")["status"].get("readyReplicas"))
    assert gate.done(request).state == "SUCCEEDED"


def test_a_namespace_is_created_and_deleted_with_all_that_it_holds(gate):
    name, cluster = f"{gate.stage.namespace}-trial", gate.stage.cluster
    args = {"cluster": NAME, "kind": "Namespace", "name": name}
    assert gate.done(gate.ask("create-object", args)).state == "SUCCEEDED"
    cluster.wait_for(
        lambda: cluster.list("v1", "ServiceAccount", name) and cluster.list("v1", "ConfigMap", name),
        "its defaults",
    )
    workload_spec = {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template()}
    add_object(
        gate, "Deployment", "web", api_version="apps/v1", metadata={"namespace": name}, spec=workload_spec
    )
    request = gate.ask("delete-object", args)
    assert "deleted with it: Deployment web" in request.card.radius
    assert "not read, and deleted too if it holds any: Secrets" in request.card.radius
    proposal = gate.change_store.read_row(request.id).load_proposal()
    assert ("scale", name) in {(implied.action, implied.namespace) for implied in proposal.implied_actions}
    add_object(gate, "ConfigMap", "results", metadata={"namespace": name})
    assert gate.done(request).state == "STALE"
    path = f"/api/v1/namespaces/{name}/configmaps/results"
    for labels, reason in (
        ({"kustomize.toolkit.fluxcd.io/name": "apps"}, "flux"),
        (
            {"kustomize.toolkit.fluxcd.io/name": None, "app.kubernetes.io/name": "interlock"},
            "no edit may touch",
        ),
    ):
        cluster.must("PATCH", path, {"metadata": {"labels": labels}}, content_type=MERGE)
        refused = gate.ask("delete-object", args)
        assert (refused.state, reason in refused.note.lower()) == ("DENIED", True), refused.note
    cluster.must("DELETE", path)
    assert gate.done(gate.ask("delete-object", args)).state == "SUCCEEDED"
    assert cluster.request("GET", f"/api/v1/namespaces/{name}")[0] == 404
