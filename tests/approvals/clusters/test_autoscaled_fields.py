"""Which replica count an autoscaler owns, asked directly."""

import pytest

from interlock.approvals.clusters.autoscaling import (
    build_autoscaling_marks,
    find_autoscaled_path,
    omit_autoscaled_fields,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.writes import Create, Delete, Patch
from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

REPLICAS = ("spec", "replicas")
DEPLOYMENTS = "deployments.apps"
POOLS = "pools.example.com"
LABEL = {"metadata": {"labels": {"team": "shop"}}}


def build_subject(kind="Deployment", api_version="apps/v1", *, metadata=None, **spec):
    metadata = {"name": "web", "namespace": "shop", **(metadata or {})}
    return KubeObject(
        {"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": {"replicas": 3, **spec}}
    )


def build_autoscaler(*, owners=(), limits=None, **target):
    limits = {"maxReplicas": 5} if limits is None else limits
    return {
        "metadata": {"ownerReferences": [{"kind": owner} for owner in owners]},
        "spec": {"scaleTargetRef": {"kind": "Deployment", "name": "web", **target}, **limits},
    }


def find_path(subject, *autoscalers, resource=DEPLOYMENTS, write=None, board=None):
    board = board or Board()
    for number, autoscaler in enumerate(autoscalers):
        board.put("horizontalpodautoscalers.autoscaling", "shop", f"scaler-{number}", **autoscaler)
    context = ActionContext(SystemClock(), FixedSurroundings(), board)
    return find_autoscaled_path(write or Patch(resource, "shop", "web", LABEL), subject, context)


@pytest.mark.parametrize(
    ("resource", "path"),
    [
        (DEPLOYMENTS, REPLICAS),
        ("statefulsets.apps", REPLICAS),
        ("replicasets.apps", REPLICAS),
        ("replicationcontrollers", REPLICAS),
        (POOLS, REPLICAS),
        ("pools.example", ()),
        ("daemonsets.apps", ()),
        ("ingresses.networking.k8s.io", ()),
    ],
)
def test_only_a_scalable_or_custom_kind_has_an_autoscaled_count(resource, path):
    assert find_path(build_subject(), build_autoscaler(), resource=resource) == path


@pytest.mark.parametrize(
    ("write", "path"),
    [
        (Delete(DEPLOYMENTS, "shop", "web", "uid"), REPLICAS),
        (Patch(DEPLOYMENTS, "shop", "web", {"spec": {"replicas": 4}}), ()),
        (Create(DEPLOYMENTS, "shop", "web", build_subject().raw), ()),
    ],
)
def test_a_write_that_sets_the_count_takes_it_from_the_autoscaler(write, path):
    assert find_path(build_subject(), build_autoscaler(), write=write) == path


@pytest.mark.parametrize(
    ("target", "path"),
    [
        ({"apiVersion": "apps/v1beta2"}, REPLICAS),
        ({"apiVersion": "example.com/v1"}, ()),
        ({"kind": "StatefulSet"}, ()),
        ({"name": "api"}, ()),
    ],
)
def test_an_autoscaler_owns_only_the_object_that_it_names(target, path):
    assert find_path(build_subject(), build_autoscaler(**target)) == path


@pytest.mark.parametrize(
    ("kind", "replicas", "path"), [("ReplicaSet", 3, REPLICAS), ("ReplicaSet", 0, ()), ("Pool", 3, ())]
)
def test_only_a_running_replica_set_shares_the_autoscaler_of_its_controller(kind, replicas, path):
    owners = [{"kind": "Deployment", "name": "web", "controller": True}]
    subject = build_subject(kind, metadata={"name": "web-1", "ownerReferences": owners}, replicas=replicas)
    assert find_path(subject, build_autoscaler(owners=["ScaledObject"])) == path


def test_nothing_is_owned_if_the_autoscalers_may_not_be_read():
    def refuse_read(_):
        raise Forbidden("autoscalers may not be listed")

    assert find_path(build_subject(), build_autoscaler(), board=Board(reached=refuse_read)) == ()


@pytest.mark.parametrize(
    ("options", "path"),
    [
        ({}, ()),
        ({"owners": ["Release"]}, ()),
        ({"owners": ["Release", "ScaledObject"]}, REPLICAS),
        ({"limits": {"minReplicas": 1}}, ()),
        ({"limits": {"minReplicas": 0}}, REPLICAS),
    ],
)
def test_zero_is_owned_only_if_one_autoscaler_can_set_it(options, path):
    assert find_path(build_subject(replicas=0), build_autoscaler(), build_autoscaler(**options)) == path


@pytest.mark.parametrize(("replicas", "path"), [(5, REPLICAS), (6, ()), (None, REPLICAS)])
def test_a_count_above_every_maximum_is_somebody_elses(replicas, path):
    autoscalers = (build_autoscaler(limits={"maxReplicas": 2}), build_autoscaler())
    assert find_path(build_subject(replicas=replicas), *autoscalers) == path


def test_an_autoscaler_without_a_maximum_owns_no_pod():
    assert find_path(build_subject(replicas=1), build_autoscaler(limits={})) == ()


@pytest.mark.parametrize(
    ("resource", "version", "path"),
    [(POOLS, "v2", ("spec", "size")), (POOLS, "v3", REPLICAS), (DEPLOYMENTS, "v2", REPLICAS)],
)
def test_the_served_version_of_a_custom_kind_names_the_count(resource, version, path):
    versions = [
        {"name": "v1", "subresources": {"scale": {"specReplicasPath": ".spec.count"}}},
        {"name": "v2", "subresources": {"scale": {"specReplicasPath": ".spec.size"}}},
        {"name": "v3"},
    ]
    board = Board()
    board.put("customresourcedefinitions.apiextensions.k8s.io", "", resource, spec={"versions": versions})
    subject = build_subject("Pool", f"example.com/{version}")
    assert find_path(subject, build_autoscaler(kind="Pool"), resource=resource, board=board) == path


def test_only_the_count_and_its_copies_are_omitted():
    copies = {f"deployment.kubernetes.io/{name}-replicas": "3" for name in ("desired", "max")}
    document = {"metadata": {"annotations": {"team": "shop", **copies}}, "spec": {"replicas": 3, "size": 1}}
    assert omit_autoscaled_fields(document, ()) == document
    assert omit_autoscaled_fields(document, REPLICAS) == {
        "metadata": {"annotations": {"team": "shop"}},
        "spec": {"size": 1},
    }


def test_only_an_owned_count_has_marks():
    owned = ObservedState(build_subject(), {}, autoscaled_path=REPLICAS)
    unowned = ObservedState(build_subject(), {})
    assert build_autoscaling_marks(owned) == {"autoscaled_path": ["spec", "replicas"], "replicas_at_write": 3}
    assert build_autoscaling_marks(unowned) == {}


def test_a_document_without_the_autoscaled_mapping_stays_whole():
    assert omit_autoscaled_fields({"kind": "Deployment"}, REPLICAS) == {"kind": "Deployment"}
