"""Adds watches and an alert storm's faults to the generated cluster."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from evals.generated_cluster.logs import render_log
from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.server import JSON_TYPE, ClusterHandler
from evals.generated_cluster.store import StoredObject
from evals.generated_cluster.values import compute_age_of_now, format_time_ago

STORM_PEER = "checkout.storefront.svc.cluster.local"
OTHER_WORKLOAD = ("kube-system", "report-builder")


def read_cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class ChangingCluster:
    """A generated cluster that can get the storm's faults."""

    def __init__(self, pod_count: int) -> None:
        self.cluster = Cluster(pod_count)
        self.resource_version = self.cluster.resource_version

    def add_storm_faults(self) -> None:
        """Let every `api` workload fail to reach checkout, and break one unrelated workload with 20 pods."""
        self.cluster.add_deployment(*OTHER_WORKLOAD, replicas=20, age_seconds=900, is_broken=True)
        self.cluster.index_namespaces()
        self.cluster.render_log = _render_storm_log


def _render_storm_log(pod: StoredObject, query: Mapping[str, str]) -> str:
    log = render_log(pod, query)
    if "-api-" not in pod.name or query.get("container", "app") != "app":
        return log
    error = f"ERROR dial tcp {STORM_PEER}:8080: connect: connection refused"
    newest_age = compute_age_of_now()
    errors = [f"{format_time_ago(age)} {error}\n" for age in range(newest_age + 600, newest_age, -10)]
    return "".join(sorted([*log.splitlines(keepends=True), *errors]))


class ChangingHandler(ClusterHandler):
    """Adds watches, which end without a change."""

    def __init__(self, changing: ChangingCluster, *connection: Any) -> None:  # noqa: ANN401 - from the server
        self.changing = changing
        super().__init__(*connection)

    def do_GET(self) -> None:
        query = dict(parse_qsl(urlsplit(self.path).query))
        if not query.get("watch"):
            super().do_GET()
            return
        self.close_connection = True
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n")
        time.sleep(int(query["timeoutSeconds"]))
        version = self.changing.resource_version
        self.wfile.write(b'{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"%d"}}}\n' % version)

    def send_text(self, status: int, text: str, media_type: str = JSON_TYPE) -> None:
        head = text[:200].replace(
            '"resourceVersion":"1"', f'"resourceVersion":"{self.changing.resource_version}"'
        )
        super().send_text(status, head + text[200:], media_type)
