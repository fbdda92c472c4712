"""Which fields a write is bound to although it leaves them alone, and how they are named."""

from types import SimpleNamespace

import pytest

from interlock.approvals.contract.writes import Delete, Evict, ExpireSilence, Patch
from interlock.approvals.gate.effect_fields import iter_field_digests, read_effect_fields
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.canonical_json import compute_json_digest
from tests.support.gate.board import Board

ROLLOUT = "strategy updateStrategy paused"
START = f"template {ROLLOUT}"
REMOVAL = "persistentVolumeClaimRetentionPolicy ordinals"
SCHEDULE = "jobTemplate schedule timeZone concurrencyPolicy startingDeadlineSeconds"
DEPLOYMENTS = "deployments.apps"


def read_patch_fields(resource, spec, new_spec, **options):
    write = Patch(resource, "shop", "web", {"spec": new_spec})
    return read_effect_fields(write, KubeObject({"spec": spec}), None, **options)


@pytest.mark.parametrize(
    ("resource", "spec", "new_spec", "keys"),
    [
        ("horizontalpodautoscalers.autoscaling", {}, {"maxReplicas": 2}, "scaleTargetRef"),
        ("services", {}, {"selector": {}}, "type"),
        ("services", {"type": "NodePort"}, {}, ""),
        ("cronjobs.batch", {"suspend": True}, {"suspend": False}, SCHEDULE),
        ("cronjobs.batch", {}, {"suspend": True}, ""),
        ("cronjobs.batch", {}, {"template": 1}, ""),
        ("jobs.batch", {"suspend": True}, {"suspend": False}, ""),
        (DEPLOYMENTS, {"replicas": 0}, {"replicas": 1}, START),
        (DEPLOYMENTS, {"replicas": 0}, {}, ""),
        (DEPLOYMENTS, {"replicas": 1}, {"replicas": 2}, ""),
        (DEPLOYMENTS, {"replicas": 1}, {"replicas": 0}, REMOVAL),
        (DEPLOYMENTS, {"replicas": 3}, {"replicas": 2, "template": 1}, f"{ROLLOUT} {REMOVAL}"),
        (DEPLOYMENTS, {"paused": True}, {"paused": None}, START),
        (DEPLOYMENTS, {}, {"paused": True}, ""),
        (DEPLOYMENTS, {}, {"strategy": 1}, START),
        ("statefulsets.apps", {}, {"updateStrategy": 1}, START),
        ("daemonsets.apps", {}, {"template": 1}, ROLLOUT),
    ],
)
def test_a_patch_is_bound_to_what_it_starts_removes_or_applies_to(resource, spec, new_spec, keys):
    assert list(read_patch_fields(resource, spec, new_spec)) == [f"spec.{key}" for key in keys.split()]


def test_an_undo_of_a_template_is_bound_to_all_of_it_and_an_empty_value_is_none():
    assert read_patch_fields(
        DEPLOYMENTS, {"template": 1, "paused": False}, {"template": 2}, is_undo=True
    ) == {
        "spec.template": 1,
        "spec.strategy": None,
        "spec.updateStrategy": None,
        "spec.paused": None,
    }
    assert read_patch_fields(DEPLOYMENTS, {}, {"paused": True}, is_undo=True) == {}


@pytest.mark.parametrize("write", [Evict("shop", "a", "uid"), Delete("pods", "shop", "a", "uid")])
@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet", "ReplicaSet", ""])
def test_a_removed_pod_is_bound_to_the_template_that_replaces_it(write, kind):
    context = SimpleNamespace(cluster=Board())
    pod = KubeObject(
        {
            "metadata": {
                "namespace": "shop",
                "ownerReferences": [{"kind": kind, "name": "db", "controller": bool(kind)}],
            }
        }
    )
    assert read_effect_fields(write, pod, context) == {}
    context.cluster.put(f"{kind.lower()}s.apps", "shop", "db", spec={"template": 1})
    is_replaced_anew = kind in ("StatefulSet", "DaemonSet")
    assert read_effect_fields(write, pod, context) == (
        {f"{kind} db's spec.template": 1} if is_replaced_anew else {}
    )


def test_a_deletion_is_bound_to_its_template_and_a_silence_to_nothing():
    job = KubeObject({"spec": {"template": 1}})
    assert read_effect_fields(Delete("jobs.batch", "shop", "a", "uid"), job, None) == {"spec.template": 1}
    assert read_effect_fields(ExpireSilence("1"), job, None) == {}


def test_fields_are_named_down_to_those_of_a_container():
    def list_paths(document):
        return [path for path, _ in iter_field_digests("", document)]

    pod = {
        "containers": [{"name": "app", "resources": {"limits": 1}}],
        "volumes": [{"name": "a"}],
        "initContainers": None,
    }
    assert list_paths({"spec": pod}) == [
        "spec.containers[app].name",
        "spec.containers[app].resources",
        "spec.volumes",
        "spec.initContainers",
    ]
    for section in ("template", "jobTemplate", "metadata", "labels", "annotations", "data"):
        assert list_paths({"spec": {section: {"X": 1}}}) == [f"spec.{section}.X"]
    for field_count, path_count in ((50, 50), (51, 1)):
        assert len(list_paths({"data": dict.fromkeys(map(str, range(field_count)), 1)})) == path_count
    assert list_paths(1) == []
    assert list(iter_field_digests("", {"X": 1, "data": 1})) == [
        (key, compute_json_digest(1)[:8]) for key in ("X", "data")
    ]
