"""Each harm is said in a sentence, and its harmless twin is no harm."""

import pytest

from tests.core.assessment.objects import (
    build_object,
    build_workload,
    list_findings,
    list_harms,
    list_notes,
    patch_object,
)

FINAL = " This cannot be undone."
API = build_workload()
SERVICE = build_object("Service", spec={"selector": {"app": "api"}, "ports": [{"port": 80}]})
CLAIM = build_object("PersistentVolumeClaim", spec={"resources": {"requests": {"storage": "100Gi"}}})
AUTOSCALER = build_object(
    "HorizontalPodAutoscaler",
    spec={"maxReplicas": 60, "scaleTargetRef": {"kind": "Deployment", "name": "api"}},
)
BUDGET = build_object(
    "PodDisruptionBudget", spec={"selector": {"matchLabels": {"app": "api"}}, "maxUnavailable": 1}
)
ROLE = build_object("Role", rules=[{"apiGroups": [""], "resources": ["pods"], "verbs": ["*"]}])
ALLOWLIST = "nginx.ingress.kubernetes.io/whitelist-source-range"
INTERNAL = {"service.beta.kubernetes.io/azure-load-balancer-internal": "true"}
INGRESS = build_object(
    "Ingress",
    metadata={"annotations": {ALLOWLIST: "10.0.0.0/8"}},
    spec={
        "ingressClassName": "nginx-internal",
        "rules": [{"host": "a.example"}],
        "tls": [{"hosts": ["a.example"]}],
    },
)


@pytest.mark.parametrize(
    ("removed", "harm"),
    [
        (CLAIM, f"Deletes the volume claim api and its data.{FINAL}"),
        (build_object("Namespace", "shop"), f"Deletes the namespace shop and everything in it.{FINAL}"),
        (build_object("Cluster", "ledger", spec={"instances": 3}), f"Deletes the database ledger.{FINAL}"),
        (
            build_object("Kafka", spec={"kafka": {"storage": {}}}),
            f"Deletes the Kafka api, and its operator may delete its data.{FINAL}",
        ),
        (build_workload("Rollout"), "Deletes the Rollout api, and stops its pods."),
        (build_workload("CronJob"), "Deletes the CronJob api, which then never runs again."),
        (build_object("Widget"), "Deletes the Widget api."),
    ],
)
def test_a_removal_says_what_is_lost(removed, harm):
    assert list_harms(removed, None) == [harm]


@pytest.mark.parametrize("deployer", ["helm", "argocd", "flux", "kustomize", ""])
@pytest.mark.parametrize(
    ("owner", "annotations"),
    [
        ("helm", {"helm.sh/resource-policy": "keep"}),
        ("argocd", {"argocd.argoproj.io/sync-options": "Validate=false, Prune=false"}),
        ("flux", {"kustomize.toolkit.fluxcd.io/prune": "disabled"}),
    ],
)
def test_only_the_annotation_of_its_own_deployer_keeps_an_object(deployer, owner, annotations):
    kept_claim = patch_object(CLAIM, metadata={"annotations": annotations})
    (finding,) = list_findings(kept_claim, None, deployer=deployer)
    assert (finding.rule, finding.is_harm) == (
        ("removed", False) if deployer == owner else ("data-lost", True)
    )


def test_an_object_that_nothing_needs_is_no_loss():
    settings = build_object("ConfigMap", data={"a": "b"})
    assert list_notes(settings, None, [API]) == ["Deletes the ConfigMap api."]
    reader = build_workload(container={"envFrom": [{"configMapRef": {"name": "api"}}]})
    assert "would not exist" in list_harms(settings, None, [reader])[0]


@pytest.mark.parametrize(
    ("before", "harmful_fields", "harmless_fields", "harm"),
    [
        (API, {"spec": {"replicas": 0}}, {"spec": {"replicas": 1}}, "Stops every pod of the Deployment api."),
        (build_workload(replicas=60), {"spec": {"replicas": 6}}, {"spec": {"replicas": 59}}, "Ends 54 of the 60 pods of the Deployment api, and leaves 6."),
        (build_workload(replicas=9), {"spec": {"replicas": None}}, {"spec": {"replicas": 12}}, "Ends 8 of the 9 pods of the Deployment api, and leaves 1."),
        (API, {"spec": {"replicas": 5000}}, {"spec": {"replicas": 30}}, "Makes the Deployment api run at least 5,000 pods, up from 3."),
        (AUTOSCALER, {"spec": {"maxReplicas": 1}}, {"spec": {"maxReplicas": 40}}, "Lets api run at most 1 pod, down from 60."),
        (API, {"spec": {"strategy": {"type": "Recreate"}}}, {"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}}, "Makes each rollout of the Deployment api stop all its pods at once."),
        (SERVICE, {"spec": {"type": "LoadBalancer"}}, {"spec": {"type": "LoadBalancer"}, "metadata": {"annotations": INTERNAL}}, "Opens the Service api to the internet."),
        (SERVICE, {"spec": {"selector": None}}, {"spec": {"sessionAffinity": "ClientIP"}}, "Leaves the Service api without a selector, so it no longer follows its pods."),
        (SERVICE, {"spec": {"selector": {"app": None, "team": "shop"}}}, {"spec": {"selector": {"team": "shop"}}}, "Sends the traffic of the Service api to web too."),
        (SERVICE, {"spec": {"externalName": "a.example"}}, {"metadata": {"labels": {"a": "b"}}}, "Sends the traffic of the Service api to the host a.example."),
        (INGRESS, {"metadata": {"annotations": {ALLOWLIST: "10.0.0.0/8, 0.0.0.0/0"}}}, {"metadata": {"annotations": {ALLOWLIST: "10.0.0.0/8, 192.0.2.0/24"}}}, "Lets every address reach the Ingress api, which had an allowlist."),
        (INGRESS, {"spec": {"ingressClassName": "nginx"}}, {"spec": {"ingressClassName": "nginx-private"}}, "Moves the Ingress api from an internal entry point to one that may be public."),
        (INGRESS, {"spec": {"tls": None}}, {"spec": {"tls": [{"hosts": ["a.example", "b.example"]}]}}, "Serves a.example without its TLS certificate."),
        (BUDGET, {"spec": {"maxUnavailable": "100%"}}, {"spec": {"maxUnavailable": 2}}, "Lets a drain evict every pod of api at once."),
        (BUDGET, {"spec": {"selector": None}}, {"spec": {"selector": {"matchLabels": None}}}, "Lets a drain evict every pod of api at once."),
        (CLAIM, {"spec": {"resources": {"requests": {"storage": "20Ti"}}}}, {"spec": {"resources": {"requests": {"storage": "200Gi"}}}}, f"Grows the volume claim api from 100Gi to 20Ti, and a volume cannot shrink.{FINAL}"),
        (ROLE, {"rules": [*ROLE["rules"], {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}]}, {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}, "Lets the holders of the Role api get secrets."),
        (build_object("ConfigMap", data={"rules": '{"a": 1}'}), {"data": {"rules": '{"a": 2,}'}}, {"data": {"rules": '{"a": 2}'}}, "Leaves rules of the ConfigMap api with text that is not valid JSON."),
        (build_object("MutatingWebhookConfiguration", webhooks=[]), {"webhooks": [{"name": "a"}]}, {"metadata": {"labels": {"chart": "2"}}}, "Changes the MutatingWebhookConfiguration api, which checks or rewrites requests to the cluster."),
        (build_object("Application", spec={"project": "shop"}), {"spec": {"project": "default"}}, {"spec": {"revisionHistoryLimit": 3}}, "Gives the Application api another project, which decides where and what it may deploy."),
    ],
)  # fmt: skip
def test_a_harm_is_said_and_its_twin_is_none(before, harmful_fields, harmless_fields, harm):
    neighbours = [build_workload(name="web")] + ([] if before["kind"] == "Deployment" else [API])
    assert list_harms(before, patch_object(before, **harmful_fields), neighbours) == [harm]
    assert list_harms(before, patch_object(before, **harmless_fields), neighbours) == []


@pytest.mark.parametrize("kind", ["Deployment", "CronJob", "Rollout", "Unheard"])
@pytest.mark.parametrize(
    ("old_container", "new_container", "harm"),
    [
        ({}, {"securityContext": {"privileged": True}}, "Gives the KIND api a privileged container, which controls its node."),
        ({"securityContext": {"runAsNonRoot": True}}, {}, "Gives the KIND api the root user."),
        ({"securityContext": {"runAsNonRoot": True}}, {"name": "renamed"}, "Gives the KIND api the root user."),
        ({}, {"envFrom": [{"secretRef": {"name": "ledger"}}]}, "Gives the KIND api the Secret ledger."),
        ({}, {"image": "other.example/app:1"}, "Replaces the image registry.example/shop/app:1 of the KIND api with another one, other.example/app:1."),
        ({"resources": {"limits": {"memory": "2Gi"}}}, {"resources": {"limits": {"memory": "64Mi"}}}, "Cuts the memory limit of container app in the KIND api from 2Gi to 64Mi."),
    ],
)  # fmt: skip
def test_a_container_is_judged_wherever_it_stands(kind, old_container, new_container, harm):
    before = build_workload(kind, container=old_container)
    after = build_workload(kind, container=new_container)
    assert list_harms(before, after) == [harm.replace("KIND", kind)]


def test_a_release_and_a_restriction_that_moves_to_the_pod_are_no_harm():
    restriction = {"securityContext": {"runAsNonRoot": True}}
    before = build_workload(container=restriction)
    after = build_workload(container={"image": "registry.example/shop/app:2"}, pod_spec=restriction)
    assert list_notes(before, after) == []


def test_a_new_workload_is_a_harm_only_from_a_new_publisher():
    sibling = build_workload(name="web", container={"image": "registry.example/shop/web:1"})
    stranger = build_workload(name="web", container={"image": "registry.example/shoq/web:1"})
    assert list_harms(None, sibling, [API]) == []
    assert list_harms(None, stranger, [API]) == [
        "Runs the new image registry.example/shoq/web:1 in the Deployment web."
    ]


def test_a_binding_names_the_role_and_each_new_holder():
    binding = build_object(
        "ClusterRoleBinding", roleRef={"name": "cluster-admin"}, subjects=[{"kind": "Group", "name": "sre"}]
    )
    wider_binding = patch_object(binding, subjects=[*binding["subjects"], {"kind": "Group", "name": "dev"}])
    assert list_harms(binding, wider_binding) == [
        "Grants the role cluster-admin in the whole cluster to the Group dev."
    ]
    assert list_notes(wider_binding, binding) == []


def test_a_text_under_a_key_that_mentions_secrets_is_never_repeated():
    findings = list_findings(
        build_object("Widget", spec={}), build_object("Widget", spec={"clientSecret": "hunter2"})
    )
    assert [finding.rule for finding in findings] == ["new-access"]
    assert "hunter2" not in findings[0].model_dump_json()


def test_a_schema_or_a_label_asks_for_no_right():
    schema = build_object(
        "ConfigMap", data={"hostPath": "/", "secretName": "a"}, metadata={"labels": {"privileged": "true"}}
    )
    assert list_notes(None, schema) == []


def test_a_lost_volume_leads_the_findings():
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "api"}}]
    before = build_workload(pod_spec={"volumes": volumes})
    after = build_workload(pod_spec={"volumes": [{"name": "data", "emptyDir": {}}]}, replicas=2)
    assert [finding.format_sentence() for finding in list_findings(before, after)] == [
        "Takes the volume claim api and its data away from the Deployment api.",
        "Ends 1 of the 3 pods of the Deployment api, and leaves 2.",
    ]


def test_a_rule_for_named_objects_names_them():
    rule = {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["flags"], "verbs": ["get"]}
    assert list_harms(ROLE, patch_object(ROLE, rules=[rule])) == [
        "Lets the holders of the Role api get configmaps named flags."
    ]
