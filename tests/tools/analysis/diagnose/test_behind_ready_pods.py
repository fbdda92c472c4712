"""Faults that no pod shows: a queue renamed on one side, uploads that the Ingress refuses, pods that fill one node after the other."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.tools.analysis.diagnose.dump import Dump, ago
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

NET = "networking.k8s.io"
KEY = "proxy-body-size"


def whats(told: Any, check: str) -> list[str]:
    """What a diagnosis says of the workloads for which this check found something."""
    subjects = {
        each["subject"].rpartition("/")[2] for each in told.data["findings"] if each["check"] == check
    }
    return [
        each["what"]
        for each in told.verdict["brief_facts"]
        if any(each["subject"]["name"] in subject for subject in subjects)
    ]


REFUSED = (
    "2026/05/06 13:58:00 [error] 31#31: *4 client intended to send too large body: 57336323 bytes, "
    'client: 10.0.0.9, server: up.test, request: "POST {path} HTTP/1.1", host: "up.test"'
)


@pytest.mark.parametrize(
    ("path", "minutes", "subject"),
    [("/api/studies", 2, APP), ("/other", 2, None), ("/api/studies", 600, None)],
)
def test_upload_limit(diagnose: Any, tmp_path: Path, path: str, minutes: int, subject: str | None) -> None:
    dump: Dump = two_nodes().well(APP, NS, H, "aaaaa").well("gateway", NS, "ccccc", "bbbbb")
    dump.deployment(APP, NS, 1, 1)
    dump.deployment("gateway", NS, 1, 1)
    dump.service(APP, NS, {"app": APP})
    way = {
        "path": "/api",
        "pathType": "Prefix",
        "backend": {"service": {"name": APP, "port": {"number": 80}}},
    }
    body = {"apiVersion": f"{NET}/v1", "spec": {"rules": [{"host": "up.test", "http": {"paths": [way]}}]}}
    note = {f"nginx.ingress.kubernetes.io/{KEY}": "10m"}
    dump.add("Ingress", f"ingresses.{NET}", "scans", NS, body, annotations=note)
    dump.log(NS, "gateway-ccccc-bbbbb", (minutes, REFUSED.format(path=path)))
    told = diagnose(dump.write(tmp_path / "incident"))
    found = [each["subject"] for each in told.data["findings"] if each["check"] == "upload_limit"]
    assert [each.rpartition("/")[2] for each in found] == ([subject] if subject else [])
    if subject:
        assert "over 10m" in whats(told, "upload_limit")[0]


@pytest.mark.parametrize(
    ("times", "kib", "found"), [(3, 59102244, True), (1, 59102244, False), (3, 9000, False)]
)
def test_pods_that_fill_one_node_after_the_other(
    diagnose: Any, tmp_path: Path, times: int, kib: int, found: bool
) -> None:
    dump: Dump = two_nodes().well(APP, NS, H, "aaaaa")
    dump.deployment(APP, NS, 1, 1)
    message = (
        "The node was low on resource: ephemeral-storage. Threshold quantity: 10386530304, available: 9987340Ki. "
        f"Container {APP} was using {kib}Ki, request is 0, has larger consumption of ephemeral-storage. "
    )
    for number in range(times):
        name = f"{APP}-{H}-gone{number}"
        ended = {"terminated": {"exitCode": 137, "finishedAt": ago(60.0 * (number + 1))}}
        status = {"reason": "Evicted", "message": message}
        dump.pod(name, NS, APP, H, phase="Failed", state=ended, status=status, age=300.0)
        dump.event("Pod", name, NS, "Evicted", message, last=60.0 * (number + 1), count=1)
    told = diagnose(dump.write(tmp_path / "incident"))
    said = [
        what for what in whats(told, "ephemeral_storage") if "fills the disk of its node (56 GiB)" in what
    ]
    assert bool(said) is found


@pytest.mark.parametrize(
    ("limits", "uses", "found"),
    [(("2", "150m"), "149m", True), (("2", "150m"), "20m", False), (("150m", "2"), "149m", False)],
)
def test_cpu_cut(diagnose: Any, tmp_path: Path, limits: tuple[str, str], uses: str, found: bool) -> None:
    dump: Dump = two_nodes().well(APP, NS, H, "aaaaa")
    old, new = ({"resources": {"limits": {"cpu": limit}}} for limit in limits)
    dump.deployment(APP, NS, 1, 1, **new)
    dump.replicaset(APP, NS, "ddddd", 1, 0, 9000.0, old)
    dump.replicaset(APP, NS, H, 2, 1, 90.0, new)
    kind = "pods.metrics.k8s.io"
    measured = {"apiVersion": "metrics.k8s.io/v1beta1", "containers": [{"name": APP, "usage": {"cpu": uses}}]}
    dump.add("PodMetrics", kind, f"{APP}-{H}-aaaaa", NS, measured)
    told = diagnose(dump.write(tmp_path / "incident"))
    said = whats(told, "cpu_cut")
    assert bool(said) is found
    assert all("lowered the limit from 2 to 150m" in what for what in said)
