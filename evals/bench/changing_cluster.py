"""Adds watches, churn and an alert storm's faults to the generated cluster.

    python -m evals.bench.changing_cluster PODS [storm]

It prints its port. `/_churn` plays one hour of changes within a minute, `/_expire` edits a ConfigMap and ends
every watch with 410, and `/_cpu?pid=N` returns the CPU seconds that a process had used at each model request.
`/_watched` returns the resources for which a watch began since the last such request.
"""

from __future__ import annotations

import json
import os
import sys
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from evals.generated_cluster.logs import render_log
from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.server import JSON_TYPE, ClusterHandler, ClusterServer
from evals.generated_cluster.store import StoredObject
from evals.generated_cluster.values import compute_age_of_now, derive_uid, format_time_ago

ROLLOUTS_PER_HOUR, SCALINGS_PER_HOUR, EDITS_PER_HOUR = 84, 840, 42
"""At 10,000 pods, every Deployment is rolled out once and scaled ten times a day, and every second ConfigMap is edited."""
CHURN_SECONDS = 60
STORM_PEER = "checkout.storefront.svc.cluster.local"
OTHER_WORKLOAD = ("kube-system", "report-builder")


def read_cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class ChangingCluster:
    """A generated cluster and the log of its changes."""

    def __init__(self, pod_count: int) -> None:
        self.cluster = Cluster(pod_count)
        self.changes: list[tuple[str, str]] = []
        self.first_version = self.oldest_version = self.cluster.resource_version
        self.condition = threading.Condition()
        self.watched_resources = set[str]()
        self.measured_pid, self.cpu_at_model_requests = 0, list[float]()

    @property
    def resource_version(self) -> int:
        return self.first_version + len(self.changes)

    def publish_change(
        self, plural: str, change_type: str, stored_object: StoredObject, head: str = ""
    ) -> None:
        """Add a change to the log. `head` is put at the start of the object's metadata."""
        with self.condition:
            stored_object.values["resource_version"] = self.resource_version + 1
            document = stored_object.render_json().replace('"metadata":{', '"metadata":{' + head, 1)
            self.changes.append((plural, f'{{"type":"{change_type}","object":{document}}}\n'))
            self.condition.notify_all()

    def stream_changes(
        self, write: Callable[[bytes], object], plural: str, version: int, seconds: int
    ) -> None:
        write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n")
        self.watched_resources.add(plural)
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            with self.condition:
                if version == self.resource_version:
                    self.condition.wait(deadline - time.monotonic())
                if version < self.oldest_version:
                    write(b'{"type":"ERROR","object":{"kind":"Status","code":410}}\n')
                    return
                new_changes, version = (
                    self.changes[version - self.first_version :],
                    self.resource_version,
                )
            write("".join(line for resource, line in new_changes if resource == plural).encode())
            time.sleep(0.05)
        write(b'{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"%d"}}}\n' % version)

    def play_churn(self) -> None:
        deployments = [
            deployment for deployment in self.cluster.objects["deployments"] if deployment.name != "checkout"
        ]
        for step in range(SCALINGS_PER_HOUR):
            deployment = deployments[step % len(deployments)]
            deployment.values["replicas"] += 1
            self.publish_change("deployments", "MODIFIED", deployment)
            deployment.values["replicas"] -= 1
            if step % (SCALINGS_PER_HOUR // ROLLOUTS_PER_HOUR) == 0:
                self._roll_out(deployments[-1 - step // 10 % len(deployments)])
            if step % (SCALINGS_PER_HOUR // EDITS_PER_HOUR) == 0:
                self._edit_config_map(deployment.namespace, deployment.name)
            time.sleep(CHURN_SECONDS / SCALINGS_PER_HOUR)

    def expire_watches(self) -> None:
        with self.condition:
            self._edit_config_map("storefront", "checkout")
            self.oldest_version = self.resource_version
            self.condition.notify_all()

    def add_storm_faults(self) -> None:
        """Let every `api` workload fail to reach checkout, and break one unrelated workload with 20 pods."""
        self.cluster.add_deployment(*OTHER_WORKLOAD, replicas=20, age_seconds=900, is_broken=True)
        self.cluster.index_namespaces()
        self.cluster.render_log = _render_storm_log

    def _edit_config_map(self, namespace: str, name: str) -> None:
        config_maps = self.cluster.list_objects("configmaps", namespace)
        config_map = next(candidate for candidate in config_maps if candidate.name == name)
        body = config_map.template.body.replace('"data":{', '"data":{"EDITED":"yes",', 1)
        config_map.template = replace(config_map.template, body=body)
        self.publish_change("configmaps", "MODIFIED", config_map)

    def _roll_out(self, deployment: StoredObject) -> None:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        deployment.values["image"] += "1"
        self.publish_change("deployments", "MODIFIED", deployment)
        for pod in self.cluster.list_objects("pods", deployment.namespace):
            if pod.labels["app"] == deployment.name:
                self.publish_change("pods", "MODIFIED", pod, f'"deletionTimestamp":"{now}",')
                self.publish_change("pods", "DELETED", pod)
                pod.values["uid"] = derive_uid(pod.values["uid"])
                self.publish_change("pods", "ADDED", pod)
                self._replace_pod_events(pod, now)

    def _replace_pod_events(self, pod: StoredObject, now: str) -> None:
        """Publish six events for a replaced pod, as a kubelet does for two containers."""
        for event in self.cluster.list_objects("events", pod.namespace):
            for _ in range(2 if event.values["pod"] == pod.name else 0):
                self.publish_change("events", "DELETED", event)
                event.name += "0"
                event.values |= {"name": event.name, "written_at": now}
                self.publish_change("events", "ADDED", event)


def _render_storm_log(pod: StoredObject, query: Mapping[str, str]) -> str:
    log = render_log(pod, query)
    if "-api-" not in pod.name or query.get("container", "app") != "app":
        return log
    error = f"ERROR dial tcp {STORM_PEER}:8080: connect: connection refused"
    newest_age = compute_age_of_now()
    errors = [f"{format_time_ago(age)} {error}\n" for age in range(newest_age + 600, newest_age, -10)]
    return "".join(sorted([*log.splitlines(keepends=True), *errors]))


class ChangingHandler(ClusterHandler):
    """Adds watches and the control paths."""

    def __init__(self, changing: ChangingCluster, *connection: Any) -> None:  # noqa: ANN401 - from the server
        self.changing = changing
        super().__init__(*connection)

    def do_GET(self) -> None:
        changing = self.changing
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        if query.get("watch"):
            self.close_connection = True
            changing.stream_changes(
                self.wfile.write,
                url.path.rpartition("/")[2],
                int(query["resourceVersion"]),
                int(query["timeoutSeconds"]),
            )
        elif url.path in ("/_churn", "/_expire"):
            (changing.play_churn if url.path == "/_churn" else changing.expire_watches)()
            self.send_text(200, "{}")
        elif url.path == "/_watched":
            resources, changing.watched_resources = changing.watched_resources, set()
            self.send_text(200, json.dumps(sorted(resources)))
        elif url.path == "/_cpu":
            changing.measured_pid = int(query["pid"])
            self.send_text(200, json.dumps(changing.cpu_at_model_requests))
            changing.cpu_at_model_requests.clear()
        else:
            super().do_GET()

    def do_POST(self) -> None:
        if self.changing.measured_pid and self.path.endswith("/chat/completions"):
            self.changing.cpu_at_model_requests.append(read_cpu_seconds(self.changing.measured_pid))
        super().do_POST()

    def send_text(self, status: int, text: str, media_type: str = JSON_TYPE) -> None:
        head = text[:200].replace(
            '"resourceVersion":"1"', f'"resourceVersion":"{self.changing.resource_version}"'
        )
        super().send_text(status, head + text[200:], media_type)


def main(pod_count: str, mode: str = "") -> None:
    changing = ChangingCluster(int(pod_count))
    if mode == "storm":
        changing.add_storm_faults()
    ClusterServer(changing.cluster, partial(ChangingHandler, changing)).print_port_and_serve()


if __name__ == "__main__":
    main(*sys.argv[1:])
