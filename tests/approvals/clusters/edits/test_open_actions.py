"""What the actions that create, patch and delete do differently in an open namespace."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.edits.namespace_rules import LABEL_WARNING
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from tests.approvals.clusters.edits.shop import Shop, build_args, build_pod_fields
from tests.approvals.tasks.gate import ControlledCluster

ENDING = {"deletionTimestamp": "2027-01-01T00:00:00Z", "finalizers": ["example.com/a", "example.com/b"]}
RELEASE = build_args("pools.example.com", fields={"metadata": {"finalizers": None}})
FLUX_LABELS = {f"kustomize.toolkit.fluxcd.io/{key}": "apps" for key in ("name", "namespace")}
READY = {"conditions": [{"type": "Ready", "status": "False"}]}


class OpenShop(Shop):
    """Discovery knows every kind, and the namespace itself exists."""

    def __init__(self, place="prod/*", **settings):
        super().__init__(open=[place], **settings)
        self.settings = self.settings.select_cluster("prod")
        self.cluster = ControlledCluster(objects=self.cluster.objects, counter=1_000)
        self.cluster.discovery = self.cluster
        self.cluster.put("namespaces", "", "shop", apiVersion="v1", kind="Namespace")
        self.context_fields = {}

    @property
    def context(self):
        context = ActionContext(SystemClock(), self.relations, self.cluster, edits=self.settings)
        return replace(context, **self.context_fields)

    def preview_namespace(self, action, name="shop", **args):
        return self.preview_action(action, build_args("Namespace", namespace="", name=name, **args))


def list_actions(preview):
    return {implied.action for implied in preview.assessment.implied_actions}


def find_harm_keys(preview):
    return {finding.key for finding in preview.assessment.findings if finding.is_harm}


def test_removing_the_last_finalizer_is_a_final_deletion():
    shop = OpenShop()
    shop.get_object("Pool")["metadata"] |= ENDING
    preview = shop.preview_action("patch-object", RELEASE)
    assert (list_actions(preview), preview.assessment.is_removal_final) == ({"delete-object"}, True)
    assert preview.warnings[0].startswith("without its last finalizer the object is deleted")
    assert preview.radius.notes[-1].startswith("not read, and deleted too")
    assert preview.versions[0][1] == {}
    intent = shop.apply_action("patch-object", RELEASE)
    assert (intent.inverse.action, intent.inverse.reason) == (
        None,
        "the object was deleted with its last finalizer",
    )
    action = find_action("patch-object")
    assert not action.list_pods_to_monitor(action.parse_args(RELEASE), shop.context, intent)

    def check_effect():
        return shop.check_effect("patch-object", RELEASE, intent).state

    assert check_effect() == "not yet"
    del shop.get_object("Pool")["metadata"]["deletionTimestamp"]
    assert check_effect() == "failed"
    shop.get_object("Pool")["metadata"]["uid"] = "another"
    assert check_effect() == "verified"
    shop.cluster.objects.clear()
    assert check_effect() == "verified"


@pytest.mark.parametrize(
    ("metadata", "fields"),
    [
        (ENDING, {"finalizers": ["example.com/a"]}),
        ({"finalizers": ["example.com/a"]}, {"finalizers": None}),
        (ENDING | {"finalizers": []}, {"labels": {"a": "b"}}),
    ],
)
def test_any_other_edit_of_the_metadata_is_no_deletion(metadata, fields):
    shop = OpenShop()
    shop.get_object("Pool")["metadata"] |= metadata
    assert list_actions(shop.preview_patch("pools.example.com", {"metadata": fields})) == set()


def test_removing_the_last_finalizer_cannot_have_an_end():
    shop = OpenShop()
    shop.get_object("Pool")["metadata"] |= ENDING
    with pytest.raises(BadInput, match="cannot go back"):
        shop.preview_action("patch-object", RELEASE | {"until": "2h"})
    shop.context_fields = {"has_end": True}
    with pytest.raises(BadInput, match="cannot go back"):
        shop.preview_action("patch-object", RELEASE)


@pytest.mark.parametrize(("action", "name"), [("patch-object", "web"), ("create-object", "new")])
def test_only_an_open_namespace_takes_an_address(action, name):
    args = build_args("ConfigMap", name=name, fields={"data": {"owner": "ana@example.com"}})
    kinds = {"configmaps": {"verbs": ["patch", "create"]}}
    assert OpenShop(kinds=kinds).preview_action(action, args).diff
    with pytest.raises(InterlockError, match="address"):
        OpenShop("prod/blog", kinds=kinds).preview_action(action, args)


def test_a_new_strategy_removes_the_old_one_only_in_an_open_namespace():
    action = find_action("patch-object")
    args = action.parse_args(build_args("Deployment", fields={"spec": {"strategy": {"type": "Recreate"}}}))

    def normalize_strategy(shop):
        shop.get_object("Deployment")["spec"]["strategy"] = {"type": "RollingUpdate", "rollingUpdate": {}}
        return list(action.normalize_args(args, shop.context).fields["spec"]["strategy"].items())

    assert normalize_strategy(OpenShop()) == [("rollingUpdate", None), ("type", "Recreate")]
    assert normalize_strategy(OpenShop("prod/blog")) == [("type", "Recreate")]
    assert action.normalize_args(args, OpenShop().context) is args


def test_an_edit_of_a_namespace_is_never_routine_and_keeps_its_pod_security():
    shop = OpenShop()
    shop.context_fields = {"rates_by_effect": True}
    preview = shop.preview_namespace("patch-object", fields={"metadata": {"annotations": {"a": "b"}}})
    assert (preview.assessment.risk, preview.warnings) == ("high", ())
    labels = {"metadata": {"labels": {"a": "b"}}}
    assert shop.preview_namespace("patch-object", fields=labels).warnings == (LABEL_WARNING,)
    assert shop.preview_patch("Deployment", labels).warnings == ()
    privileged = {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "privileged"}}}
    with pytest.raises(PolicyDenied, match="never weakens"):
        shop.preview_namespace("patch-object", fields=privileged)
    assert "pod-security" in find_harm_keys(shop.preview_namespace("create-object", "new", fields=privileged))
    args = build_args("ConfigMap", name="new", fields=privileged)
    assert "pod-security" not in find_harm_keys(shop.preview_action("create-object", args))


def test_only_an_open_namespace_creates_an_object_from_its_name_alone():
    (write,) = OpenShop().preview_namespace("create-object", "new").writes
    assert write.body == {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "new"}}
    (write,) = OpenShop().preview_action("create-object", build_args("ServiceAccount")).writes
    assert write.body["metadata"] == {"namespace": "shop", "name": "web"}
    with pytest.raises(BadInput, match="needs the object's content"):
        OpenShop("prod/blog").preview_action("create-object", build_args("Deployment", name="new"))
    with pytest.raises(BadInput, match="needs the object's content"):
        OpenShop().preview_action("create-object", build_args("Deployment", name="new", version="a" * 16))


def test_only_an_open_namespace_creates_an_object_with_finalizers():
    args = build_args("pools.example.com", name="new", fields={"metadata": {"finalizers": ["example.com/a"]}})
    assert OpenShop().preview_action("create-object", args).diff
    with pytest.raises(PolicyDenied, match="may not be edited"):
        OpenShop("prod/blog").preview_action("create-object", args)


@pytest.mark.parametrize(("kind", "stays"), [("Pod", True), ("Job", True), ("ConfigMap", False)])
def test_the_undo_of_a_single_run_does_not_take_back_what_it_did(kind, stays):
    action = find_action("create-object")
    description = action.describe_undo(action.parse_args(build_args(kind)))
    assert description == ("delete-object; what it did stays" if stays else "delete-object")


@pytest.mark.parametrize(
    ("action", "args", "status", "state"),
    [
        ("create-object", {"name": "new", "fields": {"spec": {"size": 1}}}, {}, "not yet"),
        ("patch-object", {"fields": {"spec": {"size": 2}}}, READY, "not yet"),
        ("patch-object", {"fields": {"spec": {"replicas": 2}}}, {}, "not yet"),
        ("patch-object", {"fields": {"spec": {"size": 2}}}, {}, "verified"),
        ("patch-object", {"fields": {"metadata": {"labels": {"a": "b"}}}}, READY, "verified"),
    ],
)
def test_a_write_waits_for_readiness_only_if_it_gives_the_controller_work(action, args, status, state):
    shop = OpenShop()
    shop.get_object("Pool")["status"] = status
    args = build_args("pools.example.com", **args)
    intent = shop.apply_action(action, args)
    shop.cluster.objects["pools.example.com", "shop", args["name"]]["status"] = READY
    assert shop.check_effect(action, args, intent).state == state
    watched_objects = find_action(action).list_pods_to_monitor(
        find_action(action).parse_args(args), shop.context, intent
    )
    assert len(watched_objects) == (state == "not yet")


def test_a_built_in_kind_without_pods_is_not_watched():
    shop = OpenShop()
    shop.get_object("Service")["status"] = READY
    args = build_args("Service", fields={"spec": {"sessionAffinity": "ClientIP"}})
    assert (
        shop.check_effect("patch-object", args, shop.apply_action("patch-object", args)).state == "verified"
    )


def test_a_pod_without_a_controller_is_deleted_only_in_an_open_namespace_and_a_mirror_never():
    open_shop = OpenShop()
    closed_shop = OpenShop("prod/blog")
    for shop in (open_shop, closed_shop):
        del shop.get_object("Pod")["metadata"]["ownerReferences"]
    assert open_shop.preview_action("delete-object", build_args("Pod")).radius.pods == ("shop/web",)
    with pytest.raises(BadInput, match="has no controller"):
        closed_shop.preview_action("delete-object", build_args("Pod"))
    open_shop.get_object("Pod")["metadata"]["annotations"]["kubernetes.io/config.mirror"] = "a"
    with pytest.raises(BadInput, match="static"):
        open_shop.preview_action("delete-object", build_args("Pod"))


@pytest.mark.parametrize(
    ("place", "kind", "verbs", "reason"),
    [
        ("prod/*", "deployments.apps", ["delete"], ""),
        ("prod/blog", "deployments.apps", ["delete"], "this cannot be undone: create of deployments.apps"),
        ("prod/blog", "deployments.apps", ["delete", "create"], "an undo needs its images"),
        ("prod/blog", "pools.example.com", ["delete", "create"], ""),
    ],
)
def test_a_deletion_says_what_its_undo_lacks(place, kind, verbs, reason):
    shop = OpenShop(place, kinds={kind: {"verbs": verbs}})
    shop.cluster.edit(
        "deployments.apps", "shop", "web", build_pod_fields(containers=[{"name": "app", "image": "a"}])
    )
    reasons = shop.preview_action("delete-object", build_args(kind)).assessment.reasons
    assert [text[: len(reason)] for text in reasons] == ([reason] if reason else [])


def test_a_namespace_belongs_to_gitops_if_any_of_its_objects_does():
    def find_owner(**args):
        action = find_action("delete-object")
        return action.find_owner(
            action.read_current_state(action.parse_args(args), shop.context), shop.context
        )

    shop = OpenShop()
    namespace_args = build_args("Namespace", namespace="", name="shop")
    assert find_owner(**namespace_args) is None
    shop.get_object("Pod")["metadata"]["labels"] = FLUX_LABELS
    assert find_owner(**namespace_args).reverts
    assert find_owner(**build_args("Deployment")) is None
    shop.get_object("Pod")["metadata"]["labels"] = {}
    shop.get_object("Pool")["metadata"]["labels"] = FLUX_LABELS
    assert find_owner(**build_args("pools.example.com")).reverts


def test_a_new_image_meets_the_rules_of_an_edit_of_high_risk():
    args = build_args("Deployment", container="app", image="app:3")
    assert (
        ImpliedAction("patch-object", "high", "shop")
        in OpenShop().preview_action("set-image", args).assessment.implied_actions
    )
    assert list_actions(OpenShop().preview_action("set-image", args | {"image": "app:1"})) == set()
    assert find_action("set-image").risks == ("medium", "high")
    with pytest.raises(BadInput, match="no kept revision"):
        OpenShop("prod/blog", image_prefixes=["app:"]).preview_action("set-image", args)
    for image in ("", "a" * 501):
        with pytest.raises(BadInput):
            find_action("set-image").parse_args(args | {"image": image})
