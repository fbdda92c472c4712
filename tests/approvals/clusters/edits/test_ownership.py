"""Under GitOps, only what a sync would undo is refused."""

import json

import pytest

from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.clusters.field_ownership import LAST_APPLIED_ANNOTATION, list_reverted_fields
from interlock.approvals.contract.errors import ManagedByGitOps
from interlock.approvals.edit_settings import EditSettings
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from tests.approvals.clusters.edits.shop import (
    Shop,
    build_app_fields,
    build_args,
)

NEW_VARIABLE = build_app_fields(env=[{"name": "NEW", "value": "1"}])
LARGER_POOL = build_app_fields(env=[{"name": "POOL", "value": "9"}])


def build_argo_shop(**overrides):
    shop = Shop(**overrides)
    for live_object in shop.cluster.objects.values():
        manifest = json.dumps(read_content(live_object))
        live_object["metadata"]["annotations"] |= {
            "argocd.argoproj.io/tracking-id": "shop:x",
            "kubectl.kubernetes.io/last-applied-configuration": manifest,
        }
    return shop


def build_entry(manager, operation, spec_fields):
    return {"manager": manager, "operation": operation, "fieldsV1": {"f:spec": spec_fields}}


def build_flux_shop(*entries):
    shop = Shop()
    shop.get_object("Deployment")["metadata"] |= {
        "labels": {"kustomize.toolkit.fluxcd.io/name": "shop"},
        "managedFields": list(entries),
    }
    return shop


@pytest.mark.parametrize(
    ("action", "args"),
    [
        ("rollout-restart", build_args("Deployment")),
        ("rollout-pause", build_args("")),
        ("cronjob-run", build_args("")),
        ("cronjob-suspend", build_args("")),
        ("patch-object", build_args("deploy", fields=NEW_VARIABLE)),
    ],
)
def test_what_git_does_not_declare_is_allowed_once_the_team_enables_it(action, args):
    with pytest.raises(ManagedByGitOps):
        build_argo_shop(ownership_by_field=EditSettings().ownership_by_field).preview_action(action, args)
    assert not build_argo_shop().preview_action(action, args).owner.reverts


@pytest.mark.parametrize(
    ("action", "args", "fields"),
    [
        ("scale", build_args("Deployment", replicas=1), ("spec.replicas",)),
        (
            "patch-object",
            build_args("deploy", fields=LARGER_POOL),
            ("spec.template.spec.containers[app].env[POOL].value",),
        ),
        ("patch-object", build_args("svc", fields={"spec": {"selector": None}}), ("spec.selector",)),
        ("delete-object", build_args("svc"), ()),
    ],
)
def test_what_git_declares_is_refused_with_the_owner_and_the_fields(action, args, fields):
    with pytest.raises(ManagedByGitOps) as refusal:
        build_argo_shop().preview_action(action, args)
    assert (refusal.value.owner.name, refusal.value.fields) == ("shop", fields)


def test_a_field_may_go_back_to_its_value_in_git():
    shop = build_argo_shop()
    shop.get_object("Deployment")["spec"]["replicas"] = 1
    assert shop.preview_patch("deploy", NEW_VARIABLE).diff
    assert shop.preview_action("scale", build_args("Deployment", replicas=3)).diff


def test_the_list_of_a_custom_resource_is_owned_whole():
    shop = build_argo_shop()
    shop.get_object("Deployment")["apiVersion"] = "example.com/v1"
    with pytest.raises(ManagedByGitOps):
        shop.preview_patch("deploy", NEW_VARIABLE)


@pytest.mark.parametrize(
    ("manager", "operation"), [("kustomize-controller", "Apply"), ("helm-controller", "Update")]
)
def test_managed_fields_decide_and_a_field_set_by_hand_may_still_be_in_git(manager, operation):
    shop = build_flux_shop(
        build_entry(manager, operation, {"f:replicas": {}}),
        build_entry("kubectl-edit", "Update", {"f:minReadySeconds": {}}),
        build_entry("interlock", "Update", {"f:paused": {}}),
    )
    assert shop.preview_action("rollout-pause", build_args("")).diff
    for field in ("replicas", "minReadySeconds"):
        with pytest.raises(ManagedByGitOps, match=field):
            shop.preview_patch("deploy", {"spec": {field: 1}})


def test_without_a_record_only_a_restart_is_allowed():
    shop = build_flux_shop(
        build_entry("kustomize-controller", "Update", {"f:replicas": {}}),
        build_entry("kubectl", "Apply", {"f:template": {}}),
    )
    shop.get_object("Deployment")["metadata"]["annotations"][LAST_APPLIED_ANNOTATION] = (
        '{"kind": "Deployment"}'
    )
    assert shop.preview_action("rollout-restart", build_args("Deployment")).diff
    with pytest.raises(ManagedByGitOps):
        shop.preview_action("rollout-pause", build_args(""))


def test_a_restart_is_refused_if_git_or_an_operator_owns_the_template():
    operated_shop = Shop()
    operated_shop.relations.owned["web"] = ManagedBy("operator", "Pool web", "it is owned", reverts=True)
    for shop in (
        operated_shop,
        build_flux_shop(build_entry("kustomize-controller", "Apply", {"f:template": {}})),
    ):
        with pytest.raises(ManagedByGitOps):
            shop.preview_action("rollout-restart", build_args("Deployment"))


@pytest.mark.parametrize("manager", ["argocd-controller", "helm-controller"])
def test_managed_fields_count_before_an_older_annotation(manager):
    shop = build_argo_shop()
    shop.get_object("Deployment")["metadata"]["managedFields"] = [
        build_entry(manager, "Apply", {"f:template": {}})
    ]
    with pytest.raises(ManagedByGitOps):
        shop.preview_action("rollout-restart", build_args("Deployment"))


@pytest.mark.parametrize("annotation", ["", "{", "{}", "[1]"])
def test_an_unreadable_annotation_allows_a_restart_and_nothing_beside_it(annotation):
    shop = build_argo_shop()
    shop.get_object("Deployment")["metadata"]["annotations"][LAST_APPLIED_ANNOTATION] = annotation
    template = {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}}}
    assert shop.preview_patch("deploy", {"spec": {"template": template}}).diff
    with pytest.raises(ManagedByGitOps):
        shop.preview_patch("deploy", {"spec": {"template": template, "replicas": 1}})


def test_a_mount_may_be_added_beside_the_declared_ones_but_not_removed():
    shop = build_argo_shop()
    shop.apply_action(
        "patch-object", build_args("deploy", fields=build_app_fields(volumeMounts=[{"mountPath": "/a"}]))
    )
    deployment = shop.get_object("Deployment")
    deployment["metadata"]["annotations"][LAST_APPLIED_ANNOTATION] = json.dumps(read_content(deployment))
    assert shop.preview_patch("deploy", build_app_fields(volumeMounts=[{"mountPath": "/b"}])).diff
    with pytest.raises(ManagedByGitOps):
        shop.preview_patch("deploy", build_app_fields(volumeMounts=None))


@pytest.mark.parametrize(
    ("declared", "after", "paths"),
    [
        ({"routes": [{"name": "a"}]}, {"routes": [{"name": "a"}, {"name": "b"}]}, ("spec.routes",)),
        ({"env": None}, {"env": [{"name": "A"}]}, ("spec.env",)),
        ({"env": ["a"]}, {"env": ["b"]}, ("spec.env",)),
        ({"strategy": None}, {"strategy": {"type": "Recreate"}}, ("spec.strategy",)),
        ({"selector": {"a": "1"}}, {"selector": {"a": "2"}}, ("spec.selector.a",)),
    ],
)
def test_a_declared_null_or_a_list_of_another_shape_is_set_back(declared, after, paths):
    metadata = {"annotations": {LAST_APPLIED_ANNOTATION: json.dumps({"spec": declared})}}
    subject = KubeObject({"metadata": metadata, "spec": {}})
    assert list_reverted_fields(subject, {"spec": after}, "argocd") == paths
