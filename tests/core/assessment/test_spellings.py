"""A harm is found however it is spelled, and its harmless twin is none."""

import pytest

from interlock.core.assessment.checks.objects import check_fixed_fields
from interlock.core.assessment.cluster import ClusterChange
from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.clusters.objects import KubeObject, build_ref
from tests.core.assessment.objects import build_object, build_workload, list_harms, list_notes, patch_object

MOUNT = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
TEMPLATES = [{"metadata": {"name": "data"}}]
CLAIMED = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "ledger"}}]}
PROBED = {"ports": [{"containerPort": 8080}], "readinessProbe": {"httpGet": {"port": 8080}}}
API = build_workload()
STORE = build_workload("StatefulSet", container=MOUNT, volumeClaimTemplates=TEMPLATES)
DATABASE = build_object("Cluster", spec={"numberOfInstances": 3})
CLAIM = build_object("PersistentVolumeClaim")
SCALER = build_object("ScaledObject", spec={"scaleTargetRef": {"name": "api"}, "minReplicaCount": 6})
BALANCER = build_object("Service", spec={"type": "LoadBalancer", "loadBalancerClass": "example.com/internal"})
LIMITED = build_object("Service", spec={"type": "LoadBalancer", "loadBalancerSourceRanges": ["10.0.0.0/8"]})
PATH = {"path": "/", "backend": {"service": {"name": "api", "port": {"number": 80}}}}
INGRESS = build_object(
    "Ingress",
    spec={"tls": [{"secretName": "tls"}], "rules": [{"host": "a.example", "http": {"paths": [PATH]}}]},
)


def map_by_ref(document):
    return {build_ref(KubeObject(document)): KubeObject(document)}


def annotate_object(document, key, value):
    return patch_object(document, metadata={"annotations": {key: value}})


def build_pod_with_sidecar(*sidecars):
    containers = [*API["spec"]["template"]["spec"]["containers"]]
    containers += [
        {"name": "side", "image": "registry.example/shop/side:1", **sidecar} for sidecar in sidecars
    ]
    return build_workload(pod_spec={"securityContext": {"runAsNonRoot": True}, "containers": containers})


def build_pod_with_tokens(*tokens):
    volume = {"name": "token", "projected": {"sources": [{"serviceAccountToken": token} for token in tokens]}}
    return build_workload(pod_spec={"automountServiceAccountToken": False, "volumes": [volume]})


def build_slice(*addresses):
    metadata = {"labels": {"kubernetes.io/service-name": "api"}}
    return build_object("EndpointSlice", "x", metadata, endpoints=[{"addresses": list(addresses)}])


@pytest.mark.parametrize(
    ("before", "harmful", "harmless", "words"),
    [
        (
            STORE,
            build_workload(
                "StatefulSet", container=MOUNT, pod_spec={"volumes": [{"name": "data", "emptyDir": {}}]}
            ),
            build_workload("StatefulSet", container={"name": "db", **MOUNT}, volumeClaimTemplates=TEMPLATES),
            "Takes the volume claim data",
        ),
        (
            build_workload(container=MOUNT, pod_spec=CLAIMED),
            build_workload(pod_spec=CLAIMED),
            build_workload(container={"name": "db", **MOUNT}, pod_spec=CLAIMED),
            "Takes the volume claim ledger",
        ),
        (
            STORE,
            patch_object(STORE, spec={"ordinals": {"start": 10}}),
            patch_object(STORE, spec={"ordinals": {"start": 0}}),
            "without the old data",
        ),
        (
            build_workload(container=PROBED),
            build_workload(container={"name": "api"}),
            build_workload(container={"name": "api", **PROBED}),
            "Removes the readinessProbe",
        ),
        (
            API,
            build_workload(container={"name": "db", "image": "registry.example/shop/other:1"}),
            build_workload(container={"name": "db", "image": "registry.example/shop/app:2"}),
            "Replaces the image",
        ),
        (
            build_pod_with_sidecar(),
            build_pod_with_sidecar({"securityContext": {"runAsNonRoot": False}}),
            build_pod_with_sidecar({}),
            "the root user",
        ),
        (
            DATABASE,
            DATABASE | {"apiVersion": "example.com/v1"},
            DATABASE | {"apiVersion": "postgresql.cnpg.io/v2"},
            "Deletes the database api",
        ),
        (
            INGRESS | {"apiVersion": "extensions/v1beta1"},
            INGRESS | {"apiVersion": "example.com/v1"},
            INGRESS,
            "Deletes the Ingress api",
        ),
        (
            INGRESS,
            patch_object(INGRESS, spec={"rules": [{"host": "a.example"}]}),
            patch_object(
                INGRESS, spec={"rules": [{"host": "a.example", "http": {"paths": [PATH | {"path": "/a"}]}}]}
            ),
            "Removes every route",
        ),
        (
            INGRESS,
            patch_object(INGRESS, spec={"tls": None}),
            patch_object(INGRESS, spec={"tls": [{"secretName": "other", "hosts": ["a.example"]}]}),
            "without its TLS certificate",
        ),
        (
            build_object("Service", spec={}),
            patch_object(BALANCER, spec={"loadBalancerClass": "public"}),
            BALANCER,
            "to the internet",
        ),
        (
            LIMITED,
            patch_object(LIMITED, spec={"loadBalancerSourceRanges": ["10.0.0.0/8", "3.0.0.0/8"]}),
            patch_object(LIMITED, spec={"loadBalancerSourceRanges": ["10.0.0.0/8", "3.1.1.0/24"]}),
            "Lets the addresses in 3.0.0.0/8",
        ),
        (None, build_slice("203.0.113.4"), build_slice(), "the Service api to 203.0.113.4"),
        (
            SCALER,
            annotate_object(SCALER, "autoscaling.keda.sh/paused-replicas", "0"),
            annotate_object(SCALER, "autoscaling.keda.sh/paused-replicas", "6"),
            "Stops every pod of the Deployment api",
        ),
        (
            DATABASE,
            patch_object(DATABASE, spec={"numberOfInstances": 0}),
            patch_object(DATABASE, spec={"numberOfInstances": 2}),
            "Stops every pod",
        ),
        (
            build_pod_with_tokens(),
            build_pod_with_tokens({"path": "token"}),
            build_pod_with_tokens({"path": "token", "audience": "vault"}),
            "token for the Kubernetes API",
        ),
        (
            CLAIM,
            annotate_object(CLAIM, "argocd.argoproj.io/sync-options", "Force=true,Replace=true"),
            annotate_object(CLAIM, "argocd.argoproj.io/sync-options", "ServerSideApply=true"),
            "create it anew",
        ),
        (
            build_workload(pod_spec={"imagePullSecrets": [{"name": "pull"}]}),
            build_workload(container={"envFrom": [{"secretRef": {"name": "pull"}}]}),
            build_workload(pod_spec={"imagePullSecrets": [{"name": "other"}]}),
            "the content of the Secret pull",
        ),
        (
            build_workload(container=PROBED),
            build_workload(container=PROBED | {"readinessProbe": {"httpGet": {"port": 8081}}}),
            build_workload(container=PROBED | {"livenessProbe": {"httpGet": {"port": 8081}}}),
            "uses port 8081",
        ),
    ],
)
def test_a_harm_is_found_and_its_twin_is_none(before, harmful, harmless, words):
    assert words in " ".join(list_harms(before, harmful))
    assert list_harms(before, harmless) == []


def test_a_secret_that_an_object_writes_is_a_note():
    assert list_notes(None, build_object("Certificate", spec={"secretName": "tls"})) == [
        "Makes the Certificate api use the Secret tls to store its certificate."
    ]


def test_replicas_may_be_handed_to_keda():
    versions = (build_workload(replicas=6), patch_object(API, spec={"replicas": None}))
    assert list_harms(*versions) == ["Ends 5 of the 6 pods of the Deployment api, and leaves 1."]
    assert list_notes(*versions, [SCALER]) == []


@pytest.mark.parametrize(
    ("replicas", "strategy", "is_noted"),
    [(6, "Recreate", True), (1, "Recreate", False), (6, "RollingUpdate", False)],
)
def test_a_rollout_that_stops_all_pods_says_so(replicas, strategy, is_noted):
    workload = build_workload(replicas=replicas, strategy={"type": strategy})
    restarted = patch_object(workload, spec={"template": {"metadata": {"annotations": {"at": "now"}}}})
    note = "Stops every pod of the Deployment api at once, then starts new ones."
    assert list_notes(workload, restarted) == [note] * is_noted


def test_a_new_node_selector_is_a_note_where_no_node_is_known():
    anywhere = build_workload("DaemonSet")
    restricted = build_workload("DaemonSet", pod_spec={"nodeSelector": {"pool": "a"}})
    assert "run only on nodes with certain labels" in list_notes(anywhere, restricted)[0]
    assert list_notes(restricted, anywhere) == []


def test_an_image_that_a_neighbour_runs_is_not_called_new():
    assert list_notes(None, build_workload(name="web"), [API]) == [
        "Runs the image registry.example/shop/app:1 in the Deployment web."
    ]


@pytest.mark.parametrize(
    ("fields", "is_refused"),
    [
        ({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "status": {"phase": "Pending"}}, False),
        ({"metadata": {"name": "data", "creationTimestamp": None}}, False),
        ({"spec": {"volumeMode": "Filesystem"}}, False),
        ({"spec": {"volumeMode": "Block"}}, True),
        ({"metadata": {"name": "data", "labels": {"team": "shop"}}}, True),
    ],
)
def test_a_claim_template_may_spell_out_what_the_server_fills_in(fields, is_refused):
    after = build_workload("StatefulSet", container=MOUNT, volumeClaimTemplates=[TEMPLATES[0] | fields])
    change = ClusterChange(LiveObjects(), map_by_ref(STORE), map_by_ref(after), {})
    assert any(check_fixed_fields(change)) == is_refused
