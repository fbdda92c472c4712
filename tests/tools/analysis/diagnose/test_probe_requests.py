"""A guess about a probe never hides failing requests, and a probe's success proves nothing."""

from datetime import UTC, datetime

import pytest

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.tools.analysis.diagnose.inputs.container_logs import parse_container_log
from interlock.tools.analysis.diagnose.inputs.log_activity import extract_log_activity
from interlock.tools.analysis.diagnose.inputs.server_failures import (
    find_failed_requests,
    find_server_failures,
)
from interlock.tools.analysis.diagnose.inputs.views import Pod
from tests.tools.analysis.diagnose.access_formats import FORMATS

NOW = datetime(2026, 5, 6, tzinfo=UTC)
API = ObjectRef("Deployment", "shop", "api")


def log_requests(path, status, *, count=10, method="GET", template=FORMATS["common"]):
    return [
        template.format(method=method, path=path.format(id=number), status=status) for number in range(count)
    ]


def read_log(texts, probe_path=None):
    container = {"name": "api"}
    if isinstance(probe_path, list):
        container["readinessProbe"] = {"exec": {"command": probe_path}}
    elif probe_path is not None:
        container["readinessProbe"] = {"httpGet": {"path": probe_path, "port": 80}}
    manifest = {"metadata": {"name": "api-1", "namespace": "shop"}, "spec": {"containers": [container]}}
    pod = Pod(KubeObject(manifest), API)
    log_text = "".join(f"{NOW:%FT%TZ} {text}\n" for text in texts)
    return parse_container_log(log_text, pod, pod.containers[0]).lines


def count_failed_requests(texts, probe_path=None):
    failed_requests = find_failed_requests(API, read_log(texts, probe_path), start=NOW)
    return failed_requests.request_count if failed_requests else 0


@pytest.mark.parametrize("template", FORMATS.values(), ids=FORMATS)
@pytest.mark.parametrize(
    "path", ["/cart", "/status", "/status/{id}", "/users/alice/status", "/prometheus/rules", "/v1/metrics"]
)
@pytest.mark.parametrize(
    ("probed_path", "declared_path"),
    [
        ("/up", "up?full=1"),
        ("/", ""),
        ("/k8s/ready", None),
        ("/_health_status", None),
        ("/selftest", ["sh", "-c", "curl -f localhost:80/selftest"]),
    ],
)
def test_failing_requests_count_whatever_their_path(template, path, probed_path, declared_path):
    probes = log_requests(probed_path, 200, template=template)
    requests = log_requests(path, 403, template=template)
    assert count_failed_requests(probes + requests, declared_path) == len(requests)


@pytest.mark.parametrize(
    ("path", "declared_path"), [("/up", "/up"), ("/healthz", None), ("/actuator/prometheus", None)]
)
def test_probes_that_failed_during_the_start_are_no_requests(path, declared_path):
    assert not count_failed_requests(log_requests(path, 503) + log_requests(path, 200), declared_path)


def test_scrapes_of_a_missing_endpoint_are_no_requests():
    assert not count_failed_requests(log_requests("/metrics", 404))


def test_many_paths_that_read_like_a_probe_are_successes():
    assert not count_failed_requests(log_requests("/orders/{id}/status", 200) + log_requests("/cart", 404))


def test_a_write_to_the_path_of_a_probe_counts():
    assert count_failed_requests(log_requests("/", 200) + log_requests("/", 401, method="POST"), "/") == 10


def test_a_log_that_names_the_kubelet_shows_the_users_of_its_path():
    probes = [f'{text} "-" "kube-probe/1.34"' for text in log_requests("/", 200)]
    assert count_failed_requests(probes + log_requests("/", 403), "/") == 10


def test_the_activity_has_no_probes_and_every_failure():
    lines = read_log(log_requests("/up", 200) + log_requests("/status/{id}", 500, count=3), "/up")
    activity = extract_log_activity(lines)
    assert (len(activity.success_times), len(activity.failure_times)) == (0, 3)


@pytest.mark.parametrize("template", FORMATS.values(), ids=FORMATS)
@pytest.mark.parametrize("path", ["/", "/?q={id}"])
def test_users_who_fail_between_the_probes_on_their_path_count(template, path):
    probes = log_requests("/", 200, count=120, template=template)
    requests = log_requests(path, 500, count=120, template=template)
    lines = read_log([text for pair in zip(probes, requests, strict=True) for text in pair], "/")
    assert find_server_failures(API, lines, start=NOW).failure_count == len(requests)


@pytest.mark.parametrize(
    ("method", "agent", "failure_count"),
    [("GET", "ELB-HealthChecker/2.0", 0), ("GET", "Prometheus/3.1.0", 0), ("POST", "Prometheus/3.1.0", 10)],
)
def test_only_the_reads_of_a_prober_are_probes(method, agent, failure_count):
    texts = [f'{text} "-" "{agent}"' for text in log_requests("/", 401, method=method)]
    assert count_failed_requests(texts) == failure_count


def test_the_failures_name_their_path_without_its_query():
    failed_requests = find_failed_requests(
        API, read_log(log_requests("/cart/{id}?user={id}", 401)), start=NOW
    )
    assert (failed_requests.usual_status, failed_requests.usual_path) == ("401", "/cart/*")


def test_a_probe_that_seldom_fails_or_changes_its_query_hides_no_outage():
    probes = (log_requests("/health?t={id}", 200, count=20) + log_requests("/health", 503, count=1)) * 4
    assert count_failed_requests(probes + log_requests("/cart", 401)) == 10
