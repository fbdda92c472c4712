"""What an edit may touch, which rights it may add, and how it is rated."""

import pytest
from pydantic import ValidationError

from interlock.approvals.clusters.edits.field_rules import assess_changed_fields
from interlock.approvals.clusters.field_ownership import LAST_APPLIED_ANNOTATION
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.contract.model import Target
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION, require_permitted_edit
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.errors import BadInput, PolicyDenied
from tests.approvals.clusters.edits.shop import (
    ALL_VERBS,
    Shop,
    build_app_fields,
    build_args,
    build_pod_fields,
    build_settings,
)

TEMPLATE_ACTIONS = "restore-version:high rollout-restart rollout-undo"
RESTART = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT_ANNOTATION: "now"}}}}}


@pytest.mark.parametrize("action", ["patch-object", "create-object", "delete-object"])
def test_edits_are_off_by_default(action):
    shop = Shop()
    shop.settings = EditSettings()
    content = {} if action == "delete-object" else {"fields": {"data": {"MODE": "fast"}}}
    with pytest.raises(PolicyDenied, match="not enabled") as refusal:
        shop.preview_action(action, build_args("cm", **content))
    assert "interlock init --edits" in refusal.value.hint


@pytest.mark.parametrize(
    "kind",
    [
        "secrets",
        "serviceaccounts",
        "pods",
        "jobs.batch",
        "rolebindings.rbac.authorization.k8s.io",
        "mutatingwebhookconfigurations.admissionregistration.k8s.io",
        "applications.argoproj.io",
        "helmreleases.helm.toolkit.fluxcd.io",
    ],
)
def test_no_setting_grants_a_kind_that_gives_rights(kind):
    with pytest.raises(ValidationError, match="never"):
        build_settings(kinds={kind: ALL_VERBS})
    with pytest.raises(PolicyDenied, match="never"):
        Shop().preview_action("create-object", build_args(kind))


@pytest.mark.parametrize(
    ("kind", "reason"), [("po", "must name po as pods"), ("regions.example.com", "no namespace")]
)
def test_a_short_name_or_a_cluster_wide_kind_is_refused_although_it_is_listed(kind, reason):
    with pytest.raises(PolicyDenied, match=reason):
        Shop(kinds={kind: ALL_VERBS}).preview_patch(kind, {"spec": {"size": 1}})


def test_only_listed_verbs_and_fields_pass_the_action_and_the_writer():
    shop = Shop(kinds={"pools.example.com": {"fields": ["spec.size", "metadata.finalizers"]}})
    assert shop.preview_patch(
        "pools.example.com", {"spec": {"size": 2}, "metadata": {"finalizers": ["a"]}}
    ).diff
    with pytest.raises(PolicyDenied, match=r"spec\.sizes"):
        shop.preview_patch("pools.example.com", {"spec": {"sizes": 2}})
    with pytest.raises(PolicyDenied, match="not enabled"):
        shop.preview_action("delete-object", build_args("pools.example.com"))
    for kind, path in (
        ("pools.example.com", "/spec/sizes"),
        ("pools.example.com", ""),
        ("services", "/spec/size"),
    ):
        with pytest.raises(NotSent):
            require_permitted_edit(
                kind, [{"op": "add", "path": path, "value": 2}], shop.settings.find_grant("patch", kind)
            )


@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("deploy", {"status": {"replicas": 9}, "spec": {"replicas": 2}}),
        ("deploy", {"metadata": {"name": "api"}}),
        ("deploy", {"kind": "Secret"}),
        ("deploy", {"metadata": {"ownerReferences": [{"name": "gone"}]}}),
        ("deploy", {"metadata": {"finalizers": ["a"]}}),
        ("deploy", {"metadata": {"annotations": {"meta.helm.sh/release-name": "a"}}}),
        ("deploy", {"spec": {"template": {"metadata": {"labels": {"interlock.io/task": "a"}}}}}),
        ("svc", {"metadata": {"labels": {"app.kubernetes.io/instance": "a"}}}),
        ("svc", {"metadata": {"annotations": {"argocd.argoproj.io/tracking-id": "a"}}}),
        ("svc", {"metadata": {"annotations": {LAST_APPLIED_ANNOTATION: "{}"}}}),
        ("svc", {"metadata": {"annotations": {"nginx.org/server-snippets": "a"}}}),
    ],
)
def test_the_fields_of_systems_are_refused(kind, fields):
    with pytest.raises((PolicyDenied, BadInput), match=r"rule: edit-|status|masked"):
        Shop().preview_patch(kind, fields)


def test_a_new_object_may_have_the_usual_labels_but_no_other_identity():
    shop = Shop()
    labels = {"app.kubernetes.io/name": "api"}
    assert shop.preview_action(
        "create-object", build_args("cm", name="api", fields={"metadata": {"labels": labels}})
    ).diff
    with pytest.raises(PolicyDenied, match="namespace"):
        shop.preview_action(
            "create-object", build_args("cm", name="api", fields={"metadata": {"namespace": "kube-system"}})
        )


def test_the_objects_of_interlock_are_refused():
    shop = Shop()
    with pytest.raises(PolicyDenied, match="protected_namespaces"):
        shop.preview_patch("cm", {"data": {"MODE": "fast"}}, namespace="interlock")
    shop.get_object("ConfigMap")["metadata"]["labels"] = {"app.kubernetes.io/name": "interlock"}
    with pytest.raises(PolicyDenied, match="own labels"):
        shop.preview_action("delete-object", build_args("cm"))
    with pytest.raises(PolicyDenied, match="own labels"):
        shop.preview_patch("cm", {"metadata": {"labels": None}})


@pytest.mark.parametrize(
    ("fields", "setting", "name"),
    [
        (build_pod_fields(serviceAccountName="admin"), "service_accounts", "admin"),
        (build_pod_fields(serviceAccountName=None, serviceAccount="admin"), "service_accounts", "admin"),
        (build_pod_fields(serviceAccountName=None), "service_accounts", "default"),
        (build_pod_fields(volumes=[{"name": "v", "secret": {"secretName": "root"}}]), "secrets", "root"),
        (
            build_pod_fields(
                volumes=[{"name": "v", "projected": {"sources": [{"secret": {"name": "root"}}]}}]
            ),
            "secrets",
            "root",
        ),
        (build_pod_fields(imagePullSecrets=[{"name": "root"}]), "secrets", "*"),
        (
            build_app_fields(
                env=[{"name": "A", "valueFrom": {"secretKeyRef": {"name": "root", "key": "a"}}}]
            ),
            "secrets",
            "root",
        ),
        ({"spec": {"tls": {"credentialName": "root"}}}, "secrets", "root"),
        (build_pod_fields(hostPID=True), "host_access", "web"),
        (build_pod_fields(volumes=[{"name": "v", "hostPath": {"path": "/"}}]), "host_access", "web"),
        (build_app_fields(securityContext={"privileged": True}), "host_access", "web"),
        (build_app_fields(securityContext={"capabilities": {"add": ["SYS_ADMIN"]}}), "host_access", "web"),
        (build_app_fields(securityContext={"seccompProfile": {"type": "Unconfined"}}), "host_access", "web"),
    ],
)
def test_a_new_right_needs_its_name_in_the_settings_and_two_approvers(fields, setting, name):
    with pytest.raises(PolicyDenied, match="edit-privileges") as refusal:
        Shop(**{setting: [f"bank/{name}", "shop/other"]}).preview_patch("deploy", fields)
    assert f"approvals.edits.{setting}" in refusal.value.hint
    shop = Shop(**{setting: [f"shop/{name}"]})
    shop.cluster.put("serviceaccounts", "shop", "admin")
    assert shop.preview_patch("deploy", fields).assessment.risk == "high"


def test_a_wildcard_covers_neither_a_task_nor_another_namespace_nor_a_missing_account():
    shop = Shop(service_accounts=["shop/*"], secrets=["shop/*"])
    with pytest.raises(PolicyDenied, match="belongs to a task"):
        shop.preview_patch("deploy", build_pod_fields(serviceAccountName="interlock-task-sql"))
    with pytest.raises(PolicyDenied, match="the Secret bank/root"):
        shop.preview_patch(
            "pools.example.com", {"spec": {"secretRef": {"namespace": "bank", "name": "root"}}}
        )
    with pytest.raises(BadInput, match="no pod could start"):
        shop.preview_patch("deploy", build_pod_fields(serviceAccountName="absent"))


@pytest.mark.parametrize(
    ("kind", "fields", "risk", "actions"),
    [
        ("deploy", {"spec": {"replicas": 1}}, "medium", "scale"),
        ("deploy", {"spec": {"replicas": 0}}, "high", "scale:high"),
        ("deploy", {"spec": {"paused": True}}, "medium", "rollout-pause:low"),
        ("deploy", {"spec": {"paused": False}}, "medium", "rollout-resume"),
        ("deploy", {"spec": {"minReadySeconds": 0}}, "medium", ""),
        (
            "deploy",
            {"metadata": {"labels": {"secret-santa": "b"}, "annotations": {"a": "b"}}},
            "medium",
            "annotate:low label",
        ),
        ("deploy", RESTART, "high", TEMPLATE_ACTIONS),
        ("deploy", build_app_fields(env=[{"name": "POOL", "value": "9"}]), "high", TEMPLATE_ACTIONS),
        (
            "deploy",
            build_app_fields(env=[{"name": "POOL", "value": "$(DB_PASSWORD)"}]),
            "high",
            TEMPLATE_ACTIONS,
        ),
        ("deploy", build_app_fields(env=[{"name": "LD_PRELOAD", "value": "a"}]), "high", TEMPLATE_ACTIONS),
        ("deploy", build_app_fields(command=["Unconfined"]), "high", TEMPLATE_ACTIONS),
        ("deploy", build_app_fields(livenessProbe={"exec": {"command": ["id"]}}), "high", TEMPLATE_ACTIONS),
        ("deploy", build_app_fields(livenessProbe={"timeoutSeconds": 5}), "high", TEMPLATE_ACTIONS),
        (
            "deploy",
            build_app_fields(securityContext={"privileged": False, "runAsUser": 7}),
            "high",
            TEMPLATE_ACTIONS,
        ),
        ("deploy", build_app_fields(image="app:1"), "high", f"{TEMPLATE_ACTIONS} set-image"),
        (
            "deploy",
            build_app_fields(resources={"limits": {"cpu": "1"}}),
            "high",
            f"{TEMPLATE_ACTIONS} set-resources",
        ),
        ("cm", {"data": {"MODE": "$(fast)"}}, "medium", "restore-version"),
        ("cm", {"data": {"MODE": None}}, "high", "restore-version"),
        ("cm", {"data": {"hostPath": "/"}}, "high", "restore-version"),
        ("svc", {"spec": {"selector": {"app": "api"}}}, "high", "restore-version:high"),
        ("svc", {"metadata": {"annotations": {"service.kubernetes.io/topology-mode": "Auto"}}}, "high", ""),
        ("cj", {"spec": {"suspend": True}}, "medium", "cronjob-suspend"),
        ("cj", {"spec": {"suspend": False}}, "medium", "cronjob-resume"),
        ("cj", {"spec": {"concurrencyPolicy": "Forbid"}}, "high", ""),
        ("hpa", {"spec": {"maxReplicas": 1000, "minReplicas": 1}}, "medium", "hpa-limits"),
        ("pools.example.com", {"spec": {"paused": True, "suspend": True, "minReplicas": 7}}, "high", ""),
    ],
)
def test_the_difference_decides_the_risk_and_the_implied_actions(kind, fields, risk, actions):
    assessment = Shop().preview_patch(kind, fields).assessment
    assert assessment.raise_risk("low") == risk
    assert [
        f"{implied.action}:{implied.risk}".removesuffix(":medium") for implied in assessment.implied_actions
    ] == actions.split()


@pytest.mark.parametrize(
    ("kind", "actions"),
    [("deploy", ["scale"]), ("job", ["delete-job"]), ("pod", ["delete-pod"]), ("svc", [])],
)
def test_a_deletion_is_high_risk_and_counts_its_pods(kind, actions):
    preview = Shop().preview_action("delete-object", build_args(kind))
    assert preview.assessment.risk == "high"
    assert [implied.action for implied in preview.assessment.implied_actions] == actions
    assert len(preview.radius.pods) == len(actions)


@pytest.mark.parametrize(
    ("kind", "live_spec", "fields", "reason"),
    [
        ("Deployment", {}, build_app_fields(image="app:3"), "no kept revision"),
        (
            "Deployment",
            {},
            build_pod_fields(initContainers=[{"name": "new", "image": "app:3"}]),
            "no kept revision",
        ),
        ("Deployment", {}, {"spec": {"replicas": 1001}}, "0 to 1000"),
        ("Deployment", {"paused": True}, RESTART, "paused"),
        ("Deployment", {"updateStrategy": {"type": "OnDelete"}}, RESTART, "OnDelete"),
        ("HorizontalPodAutoscaler", {}, {"spec": {"minReplicas": 6}}, "least would be more"),
        ("HorizontalPodAutoscaler", {}, {"spec": {"minReplicas": 0}}, "at least 1"),
        ("HorizontalPodAutoscaler", {}, {"spec": {"maxReplicas": 1001}}, "at most 1000"),
    ],
)
def test_the_checks_of_the_named_actions_apply(kind, live_spec, fields, reason):
    shop = Shop()
    shop.get_object(kind)["spec"] |= live_spec
    with pytest.raises(BadInput, match=reason):
        shop.preview_patch(kind, fields)


def test_a_check_applies_only_to_its_own_field():
    shop = Shop(image_prefixes=["app:"])
    shop.get_object("HorizontalPodAutoscaler")["spec"]["scaleTargetRef"]["name"] = "web"
    shop.get_object("Deployment")["spec"]["updateStrategy"] = {"type": "OnDelete"}
    assert shop.preview_patch("deploy", build_app_fields(image="app:3")).diff
    with pytest.raises(BadInput, match="scales"):
        shop.preview_patch("deploy", {"spec": {"replicas": 4}})


@pytest.mark.parametrize(
    "resource",
    ["statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "horizontalpodautoscalers.autoscaling"],
)
def test_a_label_implies_its_action_on_every_kind_that_the_action_takes(resource):
    diff = diff_objects({}, {"metadata": {"labels": {"a": "b"}}})
    (implied,) = assess_changed_fields(Target("prod", resource, "shop", "web"), diff).implied_actions
    assert (implied.action, implied.namespace) == ("label", "shop")


@pytest.mark.parametrize(
    "field",
    [
        "hostNetwork",
        "hostIPC",
        "hostPort",
        "hostProcess",
        "allowPrivilegeEscalation",
        "seLinuxOptions",
        "externalIPs",
    ],
)
def test_host_access_is_recognised_at_any_depth_of_a_custom_resource(field):
    with pytest.raises(PolicyDenied, match="edit-privileges") as refusal:
        Shop().preview_patch("pools.example.com", {"spec": {"workers": [{field: 1}]}})
    assert refusal.value.hint.endswith("approvals.edits.host_access")


HARDENED = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}


@pytest.mark.parametrize(
    ("container", "right"),
    [
        ({"securityContext": None}, "the default capabilities"),
        ({"securityContext": {"allowPrivilegeEscalation": None}}, "the right to escalate"),
        (
            {"volumeMounts": [{"mountPath": "/l", "readOnly": None}]},
            "write access to the node's path /var/log",
        ),
        ({"volumeMounts": [{"mountPath": "/l", "subPath": None}]}, r"read access to the node's path /var \("),
    ],
)
def test_removing_a_restriction_is_refused_like_adding_the_right(container, right):
    shop = Shop()
    pod_spec = shop.get_object("Deployment")["spec"]["template"]["spec"]
    pod_spec["volumes"] = [{"name": "logs", "hostPath": {"path": "/var"}}]
    pod_spec["containers"][0]["securityContext"] = HARDENED
    pod_spec["containers"][0]["volumeMounts"] = [
        {"name": "logs", "mountPath": "/l", "readOnly": True, "subPath": "log"}
    ]
    with pytest.raises(PolicyDenied, match=right):
        shop.preview_patch("deploy", build_app_fields(**container))


def build_template_annotation(key, value):
    return {"spec": {"template": {"metadata": {"annotations": {key: value}}}}}


@pytest.mark.parametrize(
    ("key", "value", "remedy"),
    [
        ("container.apparmor.security.beta.kubernetes.io/app", "unconfined", "add shop/web to"),
        ("iam.amazonaws.com/role", "admin", "make it in Git"),
        ("vault.hashicorp.com/agent-inject-secret-checksum", "kv/ledger", "make it in Git"),
    ],
)
def test_an_annotation_that_grants_a_right_is_refused(key, value, remedy):
    with pytest.raises(PolicyDenied, match="edit-privileges") as refusal:
        Shop(service_accounts=["shop/*"], secrets=["shop/*"]).preview_patch(
            "deploy", build_template_annotation(key, value)
        )
    assert remedy in refusal.value.hint


@pytest.mark.parametrize("key", ["checksum/secret", "secret.reloader.stakater.com/auto"])
def test_an_annotation_that_only_restarts_pods_is_no_secret(key):
    assert not Shop().preview_patch("deploy", build_template_annotation(key, "2")).assessment.findings


def test_a_right_that_no_setting_guards_does_not_hide_one_that_is_guarded():
    assert Shop().preview_patch("deploy", build_app_fields(securityContext={"runAsUser": 0})).diff
    with pytest.raises(PolicyDenied, match="the Secret root"):
        Shop().preview_patch(
            "deploy",
            build_app_fields(securityContext={"runAsUser": 0}, envFrom=[{"secretRef": {"name": "root"}}]),
        )
    with pytest.raises(PolicyDenied, match="the Secret root"):
        Shop(host_access=["shop/web"]).preview_patch(
            "deploy", build_pod_fields(hostPID=True, imagePullSecrets=[{"name": "root"}])
        )


@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("cj", {"spec": {"jobTemplate": build_app_fields(image="other.example/x:1")}}),
        (
            "cj",
            {"spec": {"jobTemplate": build_pod_fields(initContainers=[{"name": "new", "image": "app:3"}])}},
        ),
        ("pools.example.com", {"spec": {"predictor": {"model": {"image": "other.example/x:1"}}}}),
    ],
)
def test_a_new_image_is_refused_wherever_it_stands(kind, fields):
    with pytest.raises(BadInput, match="no kept revision"):
        Shop().preview_patch(kind, fields)
    assert Shop(image_prefixes=["other.example/", "app:"]).preview_patch(kind, fields).diff


def test_an_init_container_may_have_the_workloads_own_image():
    shop = Shop()
    shop.get_object("Deployment")["spec"]["template"]["spec"]["containers"].insert(0, {"name": "imageless"})
    assert shop.preview_patch(
        "deploy", build_pod_fields(initContainers=[{"name": "new", "image": "app:2"}])
    ).diff


@pytest.mark.parametrize(
    ("action", "content"), [("patch-object", {"fields": {"data": {"MODE": "fast"}}}), ("delete-object", {})]
)
def test_the_settings_of_argo_cd_are_protected_in_any_namespace(action, content):
    protected_shop = Shop()
    open_shop = Shop(protected_namespaces=["interlock"])
    for shop in (protected_shop, open_shop):
        shop.get_object("ConfigMap")["metadata"]["labels"] = {"app.kubernetes.io/part-of": "argocd"}
    with pytest.raises(PolicyDenied, match=r"configures Argo CD \(rule: edit-protected"):
        protected_shop.preview_action(action, build_args("cm", **content))
    assert (
        open_shop.preview_action(action, build_args("cm", **content)).assessment.raise_risk("low") == "high"
    )
