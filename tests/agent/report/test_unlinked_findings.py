"""A finding is a cause only if something links it to the failing workload."""

from __future__ import annotations

import pytest

from tests.fakes.small_cluster import SmallCluster, pod_name

pytestmark = pytest.mark.system


@pytest.fixture
def cluster():
    cluster = SmallCluster()
    cluster.node("node-a")
    for namespace in ("quay", "shared", "pier"):
        cluster.add("Namespace", "namespaces", namespace, "", {})
    return cluster


def log_repeatedly(cluster, workload, namespace, line):
    cluster.log(namespace, pod_name(workload), *((minutes, line) for minutes in (9, 7, 5, 3, 1, 0.2)))


@pytest.mark.parametrize(
    ("url", "is_cause"),
    [
        ("http://tariffs/v1", False),
        ("http://tariffs:80/v1", False),
        ("https://tariffs/v1", True),
        ("tariffs:443", True),
    ],
)
def test_one_port_of_several_is_a_cause_only_if_it_is_called(brief, cluster, url, is_cause):
    cluster.workload("till", "quay", 1)
    cluster.workload("tariffs", "quay", 1, container={"ports": [{"name": "http", "containerPort": 8080}]})
    ports = [{"port": 80, "targetPort": "http"}, {"port": 443, "targetPort": 8443}]
    cluster.add(
        "Service", "services", "tariffs", "quay", {"spec": {"selector": {"app": "tariffs"}, "ports": ports}}
    )
    cluster.log("quay", pod_name("tariffs"), (60, "INFO listening on port 8080"))
    log_repeatedly(cluster, "till", "quay", f"ERROR call to {url} failed: connection refused")
    text = brief(cluster, "why does till fail?")
    assert ("sends port 443 to 8443" in text) is is_cause, text


@pytest.mark.parametrize(
    ("image", "line"),
    [
        ("postgres:16", "[103] app@pier ERROR:  cannot execute UPDATE in a read-only transaction"),
        ("store:1", "ERROR call to https://hooks.example.com for pier failed: connection refused"),
    ],
)
def test_the_log_of_a_shared_dependency_is_no_fault_of_a_quiet_client(brief, cluster, image, line):
    cluster.workload("till", "quay", 1, container={"env": [{"name": "DB_HOST", "value": "store.shared"}]})
    cluster.log("quay", pod_name("till"), (1, "INFO sold a ticket"))
    cluster.workload("store", "shared", 1, container={"image": image})
    cluster.service("store", "shared", {"app": "store"})
    log_repeatedly(cluster, "store", "shared", line)
    assert brief(cluster, "is till ok?").startswith("No check finds a fault in namespace quay")
