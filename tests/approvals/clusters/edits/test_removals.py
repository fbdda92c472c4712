"""What goes with a deleted object, and how that is rated."""

from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.edits.inventory import Inventory
from interlock.approvals.clusters.edits.removals import (
    assess_new_owners,
    assess_removal,
    compute_removal_radius,
    imply_deletion,
)
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Assessment, Target
from interlock.approvals.edit_settings import EditSettings
from interlock.core.clock import SystemClock
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, NotServed, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

KINDS = {
    "configmaps": "ConfigMap",
    "pods": "Pod",
    "persistentvolumeclaims": "PersistentVolumeClaim",
    "jobs.batch": "Job",
    "replicasets.apps": "ReplicaSet",
    "deployments.apps": "Deployment",
    "applications.argoproj.io": "Application",
    "secrets": "Secret",
    "events": "Event",
    "events.events.k8s.io": "Event",
}
NAMESPACE = KubeObject({"kind": "Namespace", "metadata": {"name": "shop", "uid": "shop"}})
NAMESPACE_TARGET = Target("prod", "namespaces", "", "shop")


def build_object(resource, name, *owners, controller=False, **metadata):
    references = [{"kind": "Any", "name": uid, "uid": uid, "controller": controller} for uid in owners]
    metadata |= {"name": name, "namespace": "shop", "uid": name, "ownerReferences": references}
    return KubeObject({"kind": KINDS[resource], "metadata": metadata}, resource)


class Cluster(Board):
    """Lists the metadata of `entries`. As in a reader, a list is cut unless its limit is lifted."""

    def __init__(self, entries, errors, unread_groups):
        super().__init__(discovery=self)
        self.entries = entries
        self.errors = errors
        self.unread_groups = unread_groups
        self.listed_resources = []

    def list_resource_types(self):
        yield ResourceType("", "v1", "nodes", "Node", False, verbs=("list", "delete"))
        yield ResourceType("metrics.k8s.io", "v1", "pods", "PodMetrics", True, verbs=("list",))
        for resource, kind in KINDS.items():
            plural, _, group = resource.partition(".")
            yield ResourceType(group, "v1", plural, kind, True, verbs=("get", "list", "delete"))

    def list_metadata(self, resource, namespace, limit=0):
        self.listed_resources.append(resource)
        if resource in self.errors:
            raise self.errors[resource]("no")
        entries = [
            entry for entry in self.entries if (entry.resource, entry.namespace) == (resource, namespace)
        ]
        return SimpleNamespace(objects=tuple(entries[:limit]))


def take_inventory(subject, *entries, errors=None, unread_groups=(), place="prod/shop"):
    edits = EditSettings(open=[place]).select_cluster("prod")
    cluster = Cluster(entries, errors or {}, unread_groups)
    return Inventory(subject, ActionContext(SystemClock(), FixedSurroundings(), cluster, edits=edits))


def list_names(objects):
    return sorted(entry.name for entry in objects)


def test_a_namespace_takes_all_that_it_holds_and_no_secret_or_event_is_listed():
    inventory = take_inventory(NAMESPACE, build_object("pods", "b"), build_object("pods", "a"))
    assert inventory.format_lines() == (
        "deleted with it: Pod a, b",
        "not read, and deleted too if it holds any: Secrets",
    )
    assert sorted(inventory.context.cluster.listed_resources) == sorted(list(KINDS)[:7])


def test_an_object_takes_those_whose_owners_all_go():
    job = build_object("jobs.batch", "job")
    inventory = take_inventory(
        job,
        job,
        build_object("configmaps", "grandchild", "child"),
        build_object("pods", "child", "job", controller=True),
        build_object("configmaps", "twice", "job", "child"),
        build_object("persistentvolumeclaims", "claim", "job", controller=True),
        build_object("configmaps", "shared", "job", "other"),
        build_object("configmaps", "free"),
    )
    assert list_names(inventory.objects) == ["child", "claim", "grandchild", "twice"]
    assert list_names(inventory.lasting_objects) == ["claim", "grandchild", "twice"]
    assert inventory.format_lines()[-1] == "not read, and deleted too if it owns any: Secrets"


def test_what_was_not_read_is_named_and_is_a_gap():
    errors = {"pods": Forbidden, "jobs.batch": NotServed}
    inventory = take_inventory(NAMESPACE, errors=errors, unread_groups=("example.com",))
    assert inventory.unread_kinds == ["example.com", "jobs.batch", "pods"]
    assert "Secrets, example.com, jobs.batch, pods" in inventory.format_lines()[0]
    assert assess_removal(NAMESPACE_TARGET, inventory) == Assessment("high", has_gaps=True)


def test_a_long_list_of_names_is_cut_and_counted():
    pods = [build_object("pods", f"pod-{number:02}") for number in range(25)]
    inventory = take_inventory(NAMESPACE, *pods)
    assert inventory.format_lines()[0].endswith("pod-19 and 5 more")
    (loss,) = assess_removal(NAMESPACE_TARGET, inventory).findings
    assert loss.text.endswith("Pod pod-04 and 20 more.")
    assert len(loss.affected_names) == 25


def test_outside_an_open_namespace_nothing_is_listed():
    inventory = take_inventory(NAMESPACE, build_object("pods", "a"), unread_groups=("a",), place="prod/blog")
    assert (inventory.objects, inventory.unread_kinds) == ([], [])
    assert inventory.format_lines() == ("any object that it owns is deleted too",)


@pytest.mark.parametrize(
    "entry",
    [
        build_object("applications.argoproj.io", "a"),
        build_object("pods", "a", labels={"interlock.io/task": "a"}),
        build_object("configmaps", "a", labels={"app.kubernetes.io/part-of": "argocd"}),
    ],
)
def test_nothing_closed_goes_with_a_deletion(entry):
    with pytest.raises(PolicyDenied):
        assess_removal(NAMESPACE_TARGET, take_inventory(NAMESPACE, entry))


def test_each_lasting_object_is_signed_and_meets_the_rules_of_its_own_deletion():
    pod = build_object("pods", "a")
    assessment = assess_removal(NAMESPACE_TARGET, take_inventory(NAMESPACE, pod))
    assert (assessment.risk, assessment.has_gaps) == ("high", False)
    assert assessment.implied_actions == (ImpliedAction("delete-pod", "high", "shop"),)
    (loss,) = assessment.findings
    assert (loss.rule, loss.is_harm, loss.is_final, loss.affected_names) == ("removed", True, True, ("a",))
    assert (loss.subject, loss.key) == ("Namespace shop", "contents")
    assert loss.text == "With the namespace shop, deletes Pod a."
    pod_target = Target("prod", "pods", "shop", "a")
    assert assess_removal(pod_target, take_inventory(pod)).implied_actions == assessment.implied_actions


def test_lost_data_comes_first():
    entries = build_object("configmaps", "a"), build_object("persistentvolumeclaims", "b")
    (loss,) = assess_removal(NAMESPACE_TARGET, take_inventory(NAMESPACE, *entries)).findings
    assert (loss.rule, loss.affected_names) == ("data-lost", ("b", "a"))


@pytest.mark.parametrize(
    ("resource", "pod"),
    [
        ("pods", "web"),
        ("configmaps", "owned"),
        ("deployments.apps", "selected"),
        ("jobs.batch", "selected"),
        ("replicasets.apps", "selected"),
    ],
)
def test_the_radius_has_the_pods_that_end(resource, pod):
    document = {**build_object(resource, "web").raw, "spec": {"selector": {"matchLabels": {"app": "web"}}}}
    entries = build_object("pods", "owned", "web"), build_object("configmaps", "settings", "web")
    inventory = take_inventory(KubeObject(document), *entries)
    metadata = build_object("pods", "selected", "web", controller=True, labels={"app": "web"}).raw["metadata"]
    metadata["ownerReferences"][0]["kind"] = KINDS[resource]
    if resource == "deployments.apps":
        metadata["ownerReferences"][0] |= {"kind": "ReplicaSet", "name": "web-1"}
        metadata["labels"]["pod-template-hash"] = "1"
    inventory.context.cluster.put("pods", "shop", "selected", metadata=metadata)
    radius = compute_removal_radius(Target("prod", resource, "shop", "web"), inventory)
    assert radius.pods == (f"shop/{pod}",)
    assert set(inventory.format_lines()) <= set(radius.notes)


@pytest.mark.parametrize(
    ("patch_has_gaps", "removal_has_gaps"), [(False, False), (True, False), (False, True)]
)
def test_a_patch_that_amounts_to_a_deletion_gets_its_rules_findings_and_gaps(
    patch_has_gaps, removal_has_gaps
):
    inventory = take_inventory(NAMESPACE, build_object("pods", "a"), unread_groups=("a",) * removal_has_gaps)
    removal = assess_removal(NAMESPACE_TARGET, inventory)
    patch = Assessment("medium", (ImpliedAction("label", "medium", "shop"),), has_gaps=patch_has_gaps)
    assessment = imply_deletion(patch, Target("prod", "jobs.batch", "shop", "web"), removal)
    deletion = ImpliedAction("delete-object", "high", "shop")
    assert assessment.implied_actions == (deletion, *removal.implied_actions, *patch.implied_actions)
    assert (assessment.risk, assessment.findings) == ("high", removal.findings)
    assert assessment.has_gaps == (patch_has_gaps or removal_has_gaps)


def test_only_new_owners_are_rated_as_a_deletion():
    target = Target("prod", "pods", "shop", "web")
    owned_pod = build_object("pods", "web", "a")
    assert assess_new_owners(target, owned_pod, owned_pod) is None
    assert assess_new_owners(target, owned_pod, build_object("pods", "web")) is None
    assessment = assess_new_owners(target, owned_pod, build_object("pods", "web", "b"))
    (harm,) = assessment.findings
    assert (assessment.risk, harm.rule, harm.is_harm, harm.key) == ("high", "removed", True, "owners")
    assert harm.text == "Kubernetes deletes Pod shop/web as soon as its new owners do not exist."
