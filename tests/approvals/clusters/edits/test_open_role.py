"""The roles and the admission policy that `init` generates for open namespaces."""

import json
from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.edits.manifests import build_edit_manifests, render_chart_file
from interlock.approvals.clusters.edits.open_role import ServedGroups, find_served_groups
from interlock.approvals.edit_settings import EditSettings
from interlock.core.clusters.discovery import ResourceType
from tests.support.gate.board import Board

RBAC = "rbac.authorization.k8s.io"


def build_objects(*places, account="interlock-approvals"):
    kinds = {"deployments.apps": {"fields": ["spec.replicas"]}}
    edits = EditSettings(open=list(places), api_groups=["ray.io"], kinds=kinds).select_cluster("prod")
    return build_edit_manifests(edits, "ops", account, name="edits")


def list_bindings(objects):
    return [
        (
            entry["kind"],
            entry["metadata"].get("namespace"),
            entry["roleRef"]["name"],
            entry["subjects"][0]["name"],
        )
        for entry in objects
        if "roleRef" in entry
    ]


def find_rules(objects, name):
    return next(entry["rules"] for entry in objects if "rules" in entry and entry["metadata"]["name"] == name)


def test_the_chart_has_the_rules_that_the_code_generates(repo_root):
    assert (repo_root / "deploy/chart/files/edits.yaml").read_text() == render_chart_file()


def test_without_an_open_namespace_only_the_listed_kinds_get_a_role():
    policy, policy_binding, role, binding = build_objects("lab/shop")
    assert (policy["kind"], policy_binding["kind"]) == (
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
    )
    assert "*/*" not in json.dumps(policy["spec"]["matchConstraints"])
    header = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "edits"}}
    rule = {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["get", "list", "patch"]}
    assert role == {**header, "kind": "ClusterRole", "rules": [rule]}
    assert binding == {
        **header,
        "kind": "ClusterRoleBinding",
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edits"},
        "subjects": [{"kind": "ServiceAccount", "name": "interlock-approvals", "namespace": "ops"}],
    }


def test_the_open_roles_are_bound_only_in_the_open_namespaces_and_the_chat_only_reads():
    objects = build_objects("prod/shop", "prod/shop")
    assert list_bindings(objects)[1:] == [
        ("RoleBinding", "shop", "edits-open", "interlock-approvals"),
        ("RoleBinding", "shop", "edits-open-reads", "interlock-chat"),
    ]
    assert all(entry["metadata"]["labels"] == {"interlock.io/role": "open"} for entry in objects[4:])
    read_rules = find_rules(objects, "edits-open-reads")
    assert {verb for rule in read_rules for verb in rule["verbs"]} == {"get", "list", "watch"}
    assert read_rules[-1]["apiGroups"][-1] == "ray.io"
    assert len(list_bindings(build_objects("prod/shop", account="interlock"))) == 2


@pytest.mark.parametrize(("place", "is_cluster_open"), [("prod/shop", False), ("prod/*", True)])
def test_only_an_open_cluster_is_bound_everywhere_and_writes_namespaces(place, is_cluster_open):
    objects = build_objects(place)
    namespace_rule = {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["create", "patch", "delete"]}
    assert (namespace_rule in find_rules(objects, "edits-open")) is is_cluster_open
    kind = "ClusterRoleBinding" if is_cluster_open else "RoleBinding"
    assert [binding[0] for binding in list_bindings(objects)[1:]] == [kind, kind]


def test_the_policy_knows_the_open_namespaces_and_covers_subresources():
    spec = build_objects("prod/shop")[0]["spec"]
    expressions = {variable["name"]: variable["expression"] for variable in spec["variables"]}
    assert expressions["open_namespaces"] == '["shop"]'
    assert expressions["own_namespace"] == '"ops"'
    assert expressions["task_role"] == '"ops.interlock-approvals.tasks"'
    assert expressions["granted_writes"] == '["patch deployments.apps"]'
    assert "secrets" in expressions["closed_kinds"]
    assert spec["matchConstraints"]["resourceRules"][0]["resources"] == ["*/*"]


def test_the_role_can_name_only_the_groups_of_custom_resources_that_are_not_closed():
    def build_type(group, plural="things", *, namespaced=True, verb="delete"):
        return ResourceType(group, "v1", plural, "Thing", namespaced, verbs=(verb,))

    resource_types = [
        *map(build_type, ("ray.io", "proxy.example.com", "", "apps", "certificates.k8s.io")),
        build_type("argoproj.io", "applications"),
        build_type("wide.example.com", namespaced=False),
        build_type("metrics.k8s.io", verb="list"),
    ]
    board = Board(
        discovery=SimpleNamespace(list_resource_types=lambda: resource_types, unread_groups=["down.io"])
    )
    for name in ("things.ray.io", "things.wide.example.com"):
        board.put("customresourcedefinitions.apiextensions.k8s.io", "", name)
    assert find_served_groups(board) == ServedGroups(("ray.io",), ("proxy.example.com",), ("down.io",))
