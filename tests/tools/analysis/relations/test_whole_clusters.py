"""The search for dependants works on the demo replay and on a real API server."""

from __future__ import annotations

from pathlib import Path

import interlock
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.reader import ClusterReader
from interlock.core.connections.endpoint import Endpoint
from interlock.replay.manifest import Replay
from tests.fakes.dependants import WEB, dependants_of, env, template
from tests.fakes.replays import Json, Serve
from tests.support.cluster.harness import KubeCluster

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"


def test_the_demo_cluster_tells_who_would_feel_a_restart(served: Serve) -> None:
    cluster = served(Replay.load(DEMO))
    first = cluster.list_objects("deployments").objects[0]
    assert dependants_of(cluster, "deployments", first.name, first.namespace)


def test_on_a_real_server_everything_around_a_workload_is_found(
    kube_cluster: KubeCluster, kube_namespace: str
) -> None:
    space = kube_namespace

    def apply(version: str, kind: str, name: str, **parts: object) -> None:
        kube_cluster.apply(
            {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": space}, **parts}
        )

    def deployment(name: str, *variables: Json) -> None:
        spec = {
            "replicas": 1,
            "selector": {"matchLabels": {"app": name}},
            "template": template({"app": name}, *variables),
        }
        apply("apps/v1", "Deployment", name, spec=spec)

    deployment("web")
    deployment("cart", env("SHOP", f"http://web.{space}.svc:80"))
    apply("v1", "Service", "web", spec={"selector": WEB, "ports": [{"port": 80}]})
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {
        "host": "shop.example.org",
        "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]},
    }
    apply("networking.k8s.io/v1", "Ingress", "front", spec={"rules": [rule]})
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    apply(
        "autoscaling/v1", "HorizontalPodAutoscaler", "web", spec={"scaleTargetRef": target, "maxReplicas": 3}
    )
    apply(
        "policy/v1beta1",
        "PodDisruptionBudget",
        "web",
        spec={"minAvailable": 1, "selector": {"matchLabels": WEB}},
    )
    pki = kube_cluster.root / "pki"
    login = (str(pki / "admin.crt"), str(pki / "admin.key"))
    endpoint = Endpoint(kube_cluster.url, ca_file=str(kube_cluster.ca_file), client_cert=login)
    cluster = ClusterReader("test", HttpTransport(endpoint))
    try:
        found = dependants_of(cluster, "deployments", "web", space)
    finally:
        cluster.close()
    assert found == [
        (f"Service {space}/web", "selects its pods"),
        (f"PodDisruptionBudget {space}/web", "limits its disruptions"),
        (f"HorizontalPodAutoscaler {space}/web", "scales it"),
        (f"Ingress {space}/front", f"routes shop.example.org to Service {space}/web"),
        (f"Deployment {space}/cart", f"names Service {space}/web in its environment or arguments"),
    ]
