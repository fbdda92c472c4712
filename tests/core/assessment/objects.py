"""A small namespace, and the findings of a change in it."""

from copy import deepcopy

from interlock.approvals.clusters.patches import apply_merge_patch
from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.assessment.objects import assess_cluster_change
from interlock.core.clusters.objects import KubeObject, build_ref

_VERSION_BY_KIND = {
    "Deployment": "apps/v1",
    "StatefulSet": "apps/v1",
    "DaemonSet": "apps/v1",
    "CronJob": "batch/v1",
    "NetworkPolicy": "networking.k8s.io/v1",
    "Ingress": "networking.k8s.io/v1",
    "PodDisruptionBudget": "policy/v1",
    "HorizontalPodAutoscaler": "autoscaling/v2",
    "Rollout": "argoproj.io/v1alpha1",
    "Application": "argoproj.io/v1alpha1",
    "Cluster": "postgresql.cnpg.io/v1",
    "Kafka": "kafka.strimzi.io/v1beta2",
    "MutatingWebhookConfiguration": "admissionregistration.k8s.io/v1",
}
WEB = {"podSelector": {"matchLabels": {"app": "web"}}}
VOLUME_LOSS = "Deletes the volumes of the pods that end in the StatefulSet db. This cannot be undone."
TARGET = {"scaleTargetRef": {"kind": "StatefulSet", "name": "db"}}
PERSON = {"kind": "User", "name": "leaver"}


def build_object(kind, name="api", metadata=None, **content):
    metadata = {"name": name, "namespace": "shop", **(metadata or {})}
    return {"apiVersion": _VERSION_BY_KIND.get(kind, "v1"), "kind": kind, "metadata": metadata, **content}


def build_workload(kind="Deployment", name="api", *, pod_spec=None, container=None, **spec):
    containers = [{"name": "app", "image": "registry.example/shop/app:1", **(container or {})}]
    template = {
        "metadata": {"labels": {"app": name, "team": "shop"}},
        "spec": {"containers": containers, **(pod_spec or {})},
    }
    if kind == "CronJob":
        return build_object(
            kind,
            name,
            spec={"schedule": "0 * * * *", "jobTemplate": {"spec": {"template": template}}, **spec},
        )
    replicas = {} if kind == "DaemonSet" else {"replicas": 3}
    return build_object(
        kind,
        name,
        spec={**replicas, "selector": {"matchLabels": {"app": name}}, "template": template, **spec},
    )


def patch_object(document, **fields):
    return apply_merge_patch(deepcopy(document), fields)


def list_findings(before, after, neighbours=(), *, deployer=""):
    def map_objects(document):
        documents = [*neighbours, document] if document else neighbours
        return {build_ref(KubeObject(entry)): KubeObject(entry) for entry in documents}

    old_objects = map_objects(before)
    deployers = dict.fromkeys(old_objects, deployer)
    change = ClusterChange(LiveObjects(), old_objects, map_objects(after), {}, deployers=deployers)
    return assess_cluster_change(change).findings


def list_harms(before, after, neighbours=()):
    return [
        finding.format_sentence() for finding in list_findings(before, after, neighbours) if finding.is_harm
    ]


def list_notes(before, after, neighbours=()):
    findings = list_findings(before, after, neighbours)
    assert not [finding for finding in findings if finding.is_harm]
    return [finding.format_sentence() for finding in findings]


def build_policy(name="callers", app="api", **spec):
    return build_object("NetworkPolicy", name, spec={"podSelector": {"matchLabels": {"app": app}}, **spec})


def build_admission(*peers, port=8080):
    return build_policy(ingress=[{"from": list(peers), "ports": [{"port": port}]}])


def build_egress(*ports, name="callers"):
    return build_policy(name, policyTypes=["Egress"], egress=[{"ports": list(ports)}])


def build_database(when_scaled, replicas=3):
    return build_workload(
        "StatefulSet",
        "db",
        replicas=replicas,
        volumeClaimTemplates=[{"metadata": {"name": "data"}}],
        persistentVolumeClaimRetentionPolicy={"whenScaled": when_scaled},
    )


def build_autoscaler(minimum, maximum):
    limits = {"minReplicas": minimum, "maxReplicas": maximum}
    return build_object("HorizontalPodAutoscaler", "db", spec=TARGET | limits)


API = build_workload(container={"ports": [{"containerPort": 8080}]})
NARROW = build_admission(WEB)
ALLOW_ALL = build_policy("open", ingress=[{}])


def build_binding(*subjects, name="access", role="edit"):
    role_ref = {"kind": "ClusterRole", "name": role}
    return build_object("RoleBinding", name, roleRef=role_ref, subjects=list(subjects))
