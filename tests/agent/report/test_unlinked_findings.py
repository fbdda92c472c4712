"""A finding is the answer to a reported symptom only if something links the two."""

from __future__ import annotations

import pytest

from tests.fakes.small_cluster import SmallCluster, crashing, pod_name

pytestmark = pytest.mark.system

UNEXPLAINED = "I cannot tell: no check explains what you report."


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
    ("question", "has_service", "is_cause"),
    [
        ("skippers in quay are billed double, why?", False, False),
        ("quay: skippers get billed double. what is wrong?", False, False),
        ("skippers in quay are billed double, why?", True, True),
        ("the almanac in quay is empty, why?", False, True),
        ("what is wrong in quay?", False, True),
    ],
)
def test_a_crash_that_nothing_links_to_the_symptom_is_only_listed(
    brief, cluster, question, has_service, is_cause
):
    cluster.workload("till", "quay").workload("almanac-print", "quay", 1, **crashing("Error"))
    if has_service:
        cluster.service("almanac-print", "quay", {"app": "almanac-print"})
    text = brief(cluster, question)
    assert text.startswith("almanac-print (quay)" if is_cause else UNEXPLAINED), text
    assert ("Possibly unrelated: almanac-print (quay)" in text) is not is_cause


@pytest.mark.parametrize(("level", "is_cause"), [("WARN", False), ("ERROR", True)])
def test_a_warning_about_a_call_does_not_explain_another_symptom(brief, cluster, level, is_cause):
    cluster.workload("till", "quay", 1)
    log_repeatedly(cluster, "till", "quay", f"{level} call to https://rates.example.com failed: HTTP 503")
    text = brief(cluster, "till bills skippers double, why?")
    assert text.startswith("till (quay) cannot reach" if is_cause else UNEXPLAINED), text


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
    assert brief(cluster, "is till ok?").startswith("Yes: till (quay) is healthy")


def test_a_namesake_in_another_namespace_is_no_cause(brief, cluster):
    cluster.workload("tickets-api", "quay").workload("tickets-worker", "quay").workload("gateway", "quay")
    cluster.workload("gateway", "pier", 1, **crashing())
    text = brief(cluster, "tickets are not printed, gateway problem?")
    assert text.startswith(UNEXPLAINED) and "pier" not in text, text


@pytest.mark.parametrize(
    ("question", "has_symptom"),
    [("till is slow. not enough pods?", True), ("does till have enough pods?", False)],
)
def test_a_fact_does_not_pass_for_the_explanation_of_a_symptom(brief, cluster, question, has_symptom):
    text = brief(cluster.workload("till", "quay", 1), question)
    assert text.startswith(UNEXPLAINED) is has_symptom and "1 ready" in text.replace(
        "1 pod ready", "1 ready"
    ), text
