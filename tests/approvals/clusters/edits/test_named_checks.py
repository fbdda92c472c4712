"""The checks of the named actions refuse an edit, and in an open namespace are harms on its card."""

import pytest

from interlock.approvals.clusters.edits.named_checks import (
    count_declared_pods,
    list_check_harms,
    run_field_checks,
)
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from tests.approvals.clusters.edits.shop import FixedDiscovery, Shop, build_app_fields, build_pod_fields

RESTART = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT_ANNOTATION: "now"}}}}}
COMMAND = build_app_fields(command=["run"])
PAUSED = {"spec": {"paused": True}}
ON_DELETE = {"spec": {"updateStrategy": {"type": "OnDelete"}}}
NO_MINIMUM = {"spec": {"minReplicas": 0}}
TOO_MANY = {"spec": {"replicas": 100_000}}
NOTE = {"metadata": {"annotations": {"note": "a"}}}


def build_shop(*places, **settings):
    shop = Shop(open=list(places), **settings)
    shop.settings = shop.settings.select_cluster("prod")
    shop.cluster.put("serviceaccounts", "shop", "admin")
    return shop


def edit_object(shop, kind, fields, earlier_fields=None):
    before = merge_fields(shop.get_object(kind), earlier_fields or {})
    resource = FixedDiscovery().resolve_resource_type(kind).full_name
    return resource, KubeObject(before), KubeObject(merge_fields(before, fields))


def check_edit(shop, *edit):
    resource, before, after = edit_object(shop, *edit)
    revisions = shop.cluster.list_objects("replicasets.apps").objects
    run_field_checks(resource, ObservedState(before, None, related_objects=revisions), after, shop.context)


@pytest.mark.parametrize(
    ("name", "edit"),
    [
        ("replicas", ("Deployment", TOO_MANY)),
        ("limits", ("HorizontalPodAutoscaler", NO_MINIMUM)),
        ("paused", ("Deployment", COMMAND, PAUSED)),
        ("restart", ("Deployment", RESTART, ON_DELETE)),
        ("labels", ("Pod", {"metadata": {"labels": {"app": "other"}}})),
        ("account", ("Deployment", build_pod_fields(serviceAccountName="missing"))),
    ],
)
def test_a_check_refuses_in_a_closed_namespace_and_is_a_harm_in_an_open_one(name, edit):
    closed_shop = build_shop()
    open_shop = build_shop("prod/shop")
    with pytest.raises(BadInput) as refusal:
        check_edit(closed_shop, *edit)
    assert list_check_harms(*edit_object(closed_shop, *edit), closed_shop.context) == ()
    check_edit(open_shop, *edit)
    (harm,) = list_check_harms(*edit_object(open_shop, *edit), open_shop.context)
    assert (harm.rule, harm.key, harm.is_harm, harm.subject) == (
        "no-effect",
        name,
        True,
        f"{edit[0]} shop/web",
    )
    assert harm.text == f"This may not work as asked: {refusal.value.message}."


def test_the_first_count_of_a_new_workload_meets_no_check_of_scale():
    shop = build_shop("prod/shop")
    resource, _, after = edit_object(shop, "Deployment", TOO_MANY)
    harms = list_check_harms(resource, KubeObject({}), after, shop.context)
    assert harms and "replicas" not in [harm.key for harm in harms if harm.rule == "no-effect"]


@pytest.mark.parametrize(
    "edit",
    [
        ("Deployment", NOTE, TOO_MANY),
        ("Deployment", NOTE, PAUSED),
        ("Deployment", COMMAND, ON_DELETE),
        ("Deployment", build_pod_fields(serviceAccountName="admin")),
        ("Deployment", build_pod_fields(serviceAccountName=None)),
        ("Deployment", {"metadata": {"labels": {"app": "other"}}}),
        ("HorizontalPodAutoscaler", NOTE, NO_MINIMUM),
        ("Pool", NO_MINIMUM),
        ("Pool", COMMAND, PAUSED),
        ("Pod", {"metadata": {"labels": {"team": "a"}}}),
        ("Pod", {"metadata": {"labels": {"app": "other"}}}, {"metadata": {"uid": None}}),
    ],
)
def test_a_check_runs_only_on_its_own_kinds_and_on_fields_that_differ(edit):
    check_edit(build_shop(), *edit)


@pytest.mark.parametrize("places", [(), ("prod/shop",)])
def test_a_filled_list_of_prefixes_allows_only_its_images_and_those_of_the_object(places):
    shop = build_shop(*places, image_prefixes=["registry.example/"])
    for image in ("app:1", "registry.example/app:3"):
        check_edit(shop, "Deployment", build_app_fields(image=image))
    helpers = [{"name": "copy", "image": "app:2"}, {"name": "empty", "image": ""}]
    check_edit(shop, "Deployment", build_pod_fields(containers=helpers))
    with pytest.raises(BadInput, match="no kept revision"):
        check_edit(shop, "Deployment", build_pod_fields(containers=[{"name": "miner", "image": "miner:1"}]))


def test_without_prefixes_only_an_open_namespace_takes_a_new_image():
    check_edit(build_shop("prod/shop"), "Deployment", build_app_fields(image="miner:1"))
    with pytest.raises(BadInput, match="no kept revision"):
        check_edit(build_shop(), "Deployment", build_app_fields(image="miner:1"))


@pytest.mark.parametrize(
    ("spec", "count"),
    [
        ({"replicas": 0, **COMMAND["spec"]}, 0),
        ({"parallelism": 3}, 3),
        ({"minReplicas": 4}, 4),
        ({"jobTemplate": {"spec": {"parallelism": 5}}}, 5),
        (COMMAND["spec"], 1),
        ({}, 0),
    ],
)
def test_an_object_declares_its_count_or_one_pod_for_each_template(spec, count):
    assert count_declared_pods(KubeObject({"spec": spec})) == count


@pytest.mark.parametrize(
    ("resource", "old_count", "is_surge"),
    [
        ("deployments.apps", None, True),
        ("jobs.batch", 1, True),
        ("jobs.batch", 50, False),
        ("deployments.apps", 1, False),
    ],
)
def test_many_pods_are_a_harm_where_no_running_workload_is_compared(resource, old_count, is_surge):
    metadata = {"name": "web", "namespace": "shop", "uid": "1"}
    before = {"metadata": metadata, "spec": {"parallelism": old_count}} if old_count else {}
    after = KubeObject({"kind": "Job", "metadata": metadata, "spec": {"parallelism": 60}})
    harms = list_check_harms(resource, KubeObject(before), after, build_shop("prod/shop").context)
    surge = ("capacity", True, "surge", "Makes Job shop/web run 60 pods at once.")
    assert [(harm.rule, harm.is_harm, harm.key, harm.text) for harm in harms] == [surge] * is_surge


@pytest.mark.parametrize(("count", "is_surge"), [(50, False), (51, True)])
def test_a_new_object_is_compared_with_one_pod(count, is_surge):
    after = KubeObject({"kind": "Job", "metadata": {"namespace": "shop"}, "spec": {"parallelism": count}})
    assert (
        bool(list_check_harms("jobs.batch", KubeObject({}), after, build_shop("prod/shop").context))
        is is_surge
    )


@pytest.mark.parametrize(
    ("place", "hint"),
    [
        ("prod/shop", "approvals.edits.image_prefixes allows only a/, b/; add this"),
        ("prod/blog", "kept: app:1"),
    ],
)
def test_the_refusal_of_an_image_names_the_way_out_of_its_namespace(place, hint):
    with pytest.raises(BadInput) as refusal:
        check_edit(
            build_shop(place, image_prefixes=["a/", "b/"]), "Deployment", build_app_fields(image="c:1")
        )
    assert refusal.value.hint.startswith(hint)
