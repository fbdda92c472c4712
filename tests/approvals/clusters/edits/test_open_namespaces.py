"""What an open namespace allows, what it only rates, and what stays closed."""

import pytest
from pydantic import ValidationError

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput, PolicyDenied
from tests.approvals.clusters.edits.shop import Shop, build_app_fields, build_args, build_pod_fields

NEW_SECRET = build_app_fields(envFrom=[{"secretRef": {"name": "root"}}])
NEW_ACCOUNT = build_pod_fields(serviceAccountName="admin")
FOREIGN_IMAGE = build_app_fields(image="other.example/miner:1")
CONTAINER = {"name": "app", "image": "app:2"}


def open_shop(**settings):
    shop = Shop(**{"open": ["prod/shop"], "kinds": {}, **settings})
    shop.settings = shop.settings.select_cluster("prod")
    shop.cluster.put("serviceaccounts", "shop", "admin")
    return shop


def list_harm_rules(preview):
    return {finding.rule for finding in preview.assessment.findings if finding.is_harm}


def preview_pod(shop, **spec):
    fields = {"spec": {"containers": [CONTAINER], **spec}}
    return shop.preview_action("create-object", build_args("Pod", name="probe", fields=fields))


def test_a_place_opens_one_namespace_of_one_cluster():
    settings = EditSettings(open=["arn:aws:eks:cluster/prod/shop", "lab/*"])
    assert not settings.is_open("shop")
    production, lab = settings.select_cluster("arn:aws:eks:cluster/prod"), settings.select_cluster("lab")
    assert [production.is_open(name) for name in ("shop", "bank", "")] == [True, False, False]
    assert [lab.is_open(name) for name in ("bank", "kube-system", "")] == [True, False, False]
    assert not lab.close_namespaces().is_open("bank")
    with pytest.raises(ValidationError, match="keeps lab/argocd closed"):
        EditSettings(open=["lab/argocd"])


@pytest.mark.parametrize(
    ("place", "verb", "kind", "namespace", "name"),
    [
        ("prod/shop", "create", "secrets", "shop", "a"),
        ("prod/shop", "create", "pods", "bank", "a"),
        ("prod/shop", "delete", "configmaps", "bank", "a"),
        ("prod/shop", "delete", "applications.argoproj.io", "shop", "a"),
        ("prod/shop", "patch", "helmreleases.helm.toolkit.fluxcd.io", "shop", "a"),
        ("prod/shop", "delete", "namespaces", "", "shop"),
        ("lab/*", "create", "pods", "shop", "a"),
        ("prod/*", "create", "pods", "kube-system", "a"),
        ("prod/*", "delete", "namespaces", "", "argocd"),
        ("prod/shop", "patch", "namespaces", "", "shop"),
        ("prod/*", "patch", "namespaces", "", "argocd"),
        ("prod/*", "create", "clusterroles.rbac.authorization.k8s.io", "", "a"),
    ],
)
def test_the_writer_itself_refuses_what_is_closed(place, verb, kind, namespace, name):
    edits = EditSettings(open=[place]).select_cluster("prod")
    writer = ClusterPreviewer(Endpoint("http://127.0.0.1:1"), edits=edits)
    send_write = {
        "create": lambda: writer.create(kind, namespace, {"metadata": {"name": name}}),
        "delete": lambda: writer.delete(kind, namespace, name, uid="1", resource_version="1"),
        "patch": lambda: writer.patch(kind, namespace, name, [], "edit", "1"),
    }[verb]
    with pytest.raises(NotSent, match="not on the list"):
        send_write()


@pytest.mark.parametrize(
    ("fields", "rule", "filled_list"),
    [
        (NEW_SECRET, "new-access", {"secrets": ["bank/other"]}),
        (NEW_ACCOUNT, "new-access", {"service_accounts": ["shop/other"]}),
        (FOREIGN_IMAGE, "new-image", {"image_prefixes": ["registry.example/"]}),
    ],
)
def test_a_refusal_becomes_a_harm_unless_the_team_has_filled_its_list(fields, rule, filled_list):
    assert rule in list_harm_rules(open_shop().preview_patch("Deployment", fields))
    with pytest.raises((PolicyDenied, BadInput)):
        open_shop(**filled_list).preview_patch("Deployment", fields)
    with pytest.raises((PolicyDenied, BadInput)):
        open_shop(open=["prod/bank"], kinds={"deployments.apps": {}}).preview_patch("Deployment", fields)


def test_the_check_of_a_named_action_becomes_a_harm():
    shop = open_shop()
    shop.get_object("HorizontalPodAutoscaler")["spec"]["scaleTargetRef"]["name"] = "web"
    preview = shop.preview_patch("Deployment", {"spec": {"replicas": 4}})
    [harm] = [finding for finding in preview.assessment.findings if finding.key == "replicas"]
    assert harm.is_harm
    assert "scales Deployment shop/web" in harm.text


def test_a_label_of_a_system_is_high_risk_and_the_mark_of_a_gitops_tool_is_refused():
    def rate_label(key):
        return open_shop().preview_patch("Deployment", {"metadata": {"labels": {key: "a"}}}).assessment.risk

    assert (rate_label("team"), rate_label("app.kubernetes.io/name")) == ("medium", "high")
    with pytest.raises(PolicyDenied, match="belongs to a system"):
        rate_label("argocd.argoproj.io/instance")


@pytest.mark.parametrize(
    "spec",
    [
        {"hostPID": True},
        {"volumes": [{"name": "root", "hostPath": {"path": "/"}}]},
        {"containers": [CONTAINER | {"securityContext": {"privileged": True}}]},
        {"initContainers": [CONTAINER | {"securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}}]},
    ],
)
def test_access_to_a_node_stays_closed_unless_the_team_lists_the_object(spec):
    with pytest.raises(PolicyDenied, match="access to a node stays closed"):
        preview_pod(open_shop(), **spec)
    assert "privileged" in list_harm_rules(preview_pod(open_shop(host_access=["shop/probe"]), **spec))


def test_a_low_port_is_no_access_to_the_node():
    container = CONTAINER | {"securityContext": {"capabilities": {"add": ["NET_BIND_SERVICE"]}}}
    assert "privileged" not in list_harm_rules(preview_pod(open_shop(), containers=[container]))


def test_pods_that_have_access_to_their_node_change_only_as_the_lists_allow():
    shop, listed_shop = open_shop(), open_shop(kinds={"deployments.apps": {}})
    for place in (shop, listed_shop):
        place.get_object("Deployment")["spec"]["template"]["spec"]["hostPID"] = True
    command = build_app_fields(command=["sh"])
    with pytest.raises(PolicyDenied, match="access to a node stays closed"):
        shop.preview_patch("Deployment", command)
    assert shop.preview_patch("Deployment", {"spec": {"replicas": 2}}).diff
    assert listed_shop.preview_patch("Deployment", command).diff
    with pytest.raises(BadInput, match="no kept revision"):
        listed_shop.preview_patch("Deployment", FOREIGN_IMAGE)


def test_the_account_of_a_task_and_the_labels_of_interlock_stay_closed():
    with pytest.raises(PolicyDenied, match="belongs to a task"):
        preview_pod(open_shop(), serviceAccountName="interlock-task-reindex")
    with pytest.raises(PolicyDenied):
        open_shop().preview_patch("ConfigMap", {"metadata": {"labels": {"interlock.io/task": "a"}}})


def test_a_short_name_and_a_cluster_wide_kind_are_refused_with_the_reason():
    with pytest.raises(BadInput) as refusal:
        open_shop().preview_patch("Pool", {"spec": {"size": 2}})
    assert refusal.value.hint == "give the kind pools.example.com"
    with pytest.raises(PolicyDenied, match="belong to no namespace"):
        open_shop().preview_patch("regions.example.com", {"spec": {"size": 2}})


def test_a_new_image_is_rated_alike_by_both_actions():
    shop = open_shop()
    args = build_args("Deployment", container="app", image="app:3")
    preset = shop.preview_action("set-image", args).assessment
    edit = shop.preview_patch("Deployment", build_app_fields(image="app:3")).assessment
    assert preset.raise_risk("medium") == edit.raise_risk("medium") == "high"
    assert {implied.action for implied in preset.implied_actions} == {
        "patch-object",
        *(implied.action for implied in edit.implied_actions),
    }
    assert (
        shop.preview_action("set-image", args | {"image": "app:1"}).assessment.raise_risk("medium")
        == "medium"
    )
    with pytest.raises(
        BadInput, match="no kept revision", check=lambda error: "empty the list" in error.hint
    ):
        open_shop(image_prefixes=["registry.example/"]).preview_action("set-image", args)


def test_a_new_job_and_a_changed_pod_meet_the_rules_of_the_actions_that_do_the_same():
    shop = open_shop()
    shop.get_object("Pod")["spec"] = {"containers": [CONTAINER]}

    def list_actions(preview):
        return {implied.action for implied in preview.assessment.implied_actions}

    job = build_args("Job", name="backfill", fields=build_pod_fields(containers=[CONTAINER]))
    assert list_actions(shop.preview_action("create-object", job)) == {"cronjob-run", "rerun-job"}
    new_image = {"spec": {"containers": [CONTAINER | {"image": "app:3"}]}}
    assert list_actions(shop.preview_patch("Pod", new_image)) == {"set-image"}
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "gone", "uid": "0"}
    adoption = shop.preview_patch("Deployment", {"metadata": {"ownerReferences": [owner]}})
    assert list_actions(adoption) == {"delete-object", "scale"}
    assert "removed" in list_harm_rules(adoption)


def test_a_job_is_rerun_without_a_setting_unless_it_has_access_to_its_node():
    shop = open_shop()
    shop.get_object("Job")["spec"]["template"] = {"spec": {"containers": [CONTAINER]}}
    assert shop.preview_action("rerun-job", build_args("")).diff
    shop.get_object("Job")["spec"]["template"]["spec"]["hostNetwork"] = True
    with pytest.raises(PolicyDenied, match="access to a node stays closed"):
        shop.preview_action("rerun-job", build_args(""))


def test_the_refusal_of_a_masked_value_names_its_field_and_not_the_value():
    with pytest.raises(BadInput, match=r"\(iban at metadata.annotations.owner\)"):
        open_shop().preview_patch(
            "Deployment", {"metadata": {"annotations": {"owner": "DE89370400440532013000"}}}
        )
    with pytest.raises(BadInput, match="iban") as refusal:
        open_shop().preview_patch("Deployment", {"subjects": [{"name": "DE89370400440532013000"}]})
    assert "DE89" not in refusal.value.message
