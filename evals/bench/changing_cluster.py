"""Adds watches, churn and an alert storm's faults to the shared stand-in for a large cluster (`bigcluster.py`).

    python -m evals.bench.changing_cluster SCALE_FOLDER PODS [storm]

It prints its port. `/_churn` plays one hour of changes within a minute, `/_expire` edits a ConfigMap and ends
every watch with 410, and `/_cpu?pid=N` returns the CPU seconds that a process had used at each model request.
"""

from __future__ import annotations

import importlib
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from http.server import ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

ROLLOUTS_PER_HOUR, SCALINGS_PER_HOUR, EDITS_PER_HOUR = 84, 840, 42
"""At 10,000 pods, every Deployment is rolled out once and scaled ten times a day, and every second ConfigMap is edited."""
CHURN_SECONDS = 60
STORM_PEER = "checkout.storefront.svc.cluster.local"
OTHER_WORKLOAD = ("kube-system", "report-builder")


def read_cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class ChangingCluster:
    """The stand-in's cluster and the log of its changes. `module` is `bigcluster`."""

    def __init__(self, module: Any, pod_count: int) -> None:  # noqa: ANN401 - a module without types
        self.module, self.cluster = module, module.Cluster(pod_count)
        self.changes: list[tuple[str, str]] = []
        self.first_version = self.oldest_version = self.cluster.count
        self.condition = threading.Condition()
        self.measured_pid, self.cpu_at_model_requests = 0, list[float]()

    @property
    def resource_version(self) -> int:
        return int(self.first_version + len(self.changes))

    def publish_change(self, plural: str, change_type: str, stored_object: Any, head: str = "") -> None:  # noqa: ANN401
        """Add a change to the log. `head` is put at the start of the object's metadata."""
        with self.condition:
            stored_object.values["rv"] = self.resource_version + 1
            document = stored_object.whole().replace('"metadata":{', '"metadata":{' + head, 1)
            self.changes.append((plural, f'{{"type":"{change_type}","object":{document}}}\n'))
            self.condition.notify_all()

    def stream_changes(
        self, write: Callable[[bytes], object], plural: str, version: int, seconds: int
    ) -> None:
        write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n")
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
            deployment for deployment in self.cluster.items["deployments"] if deployment.name != "checkout"
        ]
        for step in range(SCALINGS_PER_HOUR):
            deployment = deployments[step % len(deployments)]
            deployment.values["n"] += 1
            self.publish_change("deployments", "MODIFIED", deployment)
            deployment.values["n"] -= 1
            if step % (SCALINGS_PER_HOUR // ROLLOUTS_PER_HOUR) == 0:
                self._roll_out(deployments[-1 - step // 10 % len(deployments)])
            if step % (SCALINGS_PER_HOUR // EDITS_PER_HOUR) == 0:
                self._edit_config_map(deployment.ns, deployment.name)
            time.sleep(CHURN_SECONDS / SCALINGS_PER_HOUR)

    def expire_watches(self) -> None:
        with self.condition:
            self._edit_config_map("storefront", "checkout")
            self.oldest_version = self.resource_version
            self.condition.notify_all()

    def add_storm_faults(self) -> None:
        """Let every `api` workload fail to reach checkout, and break one unrelated workload with 20 pods."""
        self.cluster.workload(*OTHER_WORKLOAD, 20, 900, "1.11.0", broken=True)
        self.cluster.by_space = {}
        for plural, objects in self.cluster.items.items():
            for stored_object in objects:
                self.cluster.by_space.setdefault((plural, stored_object.ns), []).append(stored_object)
        read_usual_log = self.module.log_of

        def read_log(pod: Any, query: dict[str, str]) -> str:  # noqa: ANN401
            log: str = read_usual_log(pod, query)
            if "-api-" not in pod.name or query.get("container", "app") != "app":
                return log
            error = f"ERROR dial tcp {STORM_PEER}:8080: connect: connection refused"
            ages = range(self.module.NOW - int(time.time()) + 600, self.module.NOW - int(time.time()), -10)
            errors = [f"{self.module.at(age)} {error}\n" for age in ages]
            return "".join(sorted([*log.splitlines(keepends=True), *errors]))

        self.module.log_of = read_log

    def _edit_config_map(self, namespace: str, name: str) -> None:
        config_map = next(
            candidate
            for candidate in self.cluster.by_space["configmaps", namespace]
            if candidate.name == name
        )
        config_map.shape = (
            config_map.shape[0],
            config_map.shape[1].replace('"data":{', '"data":{"EDITED":"yes",', 1),
        )
        self.publish_change("configmaps", "MODIFIED", config_map)

    def _roll_out(self, deployment: Any) -> None:  # noqa: ANN401
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        deployment.values["image"] += "1"
        self.publish_change("deployments", "MODIFIED", deployment)
        for pod in self.cluster.by_space["pods", deployment.ns]:
            if pod.labels["app"] == deployment.name:
                self.publish_change("pods", "MODIFIED", pod, f'"deletionTimestamp":"{now}",')
                self.publish_change("pods", "DELETED", pod)
                pod.values["uid"] = self.module.uid(pod.values["uid"])
                self.publish_change("pods", "ADDED", pod)
                self._replace_pod_events(pod, now)

    def _replace_pod_events(self, pod: Any, now: str) -> None:  # noqa: ANN401
        """Publish six events for a replaced pod, as a kubelet does for two containers."""
        for event in self.cluster.by_space["events", pod.ns]:
            for _ in range(2 if event.values["pod"] == pod.name else 0):
                self.publish_change("events", "DELETED", event)
                event.name += "0"
                event.values |= {"name": event.name, "t": now}
                self.publish_change("events", "ADDED", event)


def build_handler(changing: ChangingCluster) -> type:
    """Return the stand-in's request handler with watches and the control paths added."""
    base: Any = changing.module.Handler

    class Handler(base):  # type: ignore[misc]
        def do_GET(self) -> None:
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
                self.reply(200, "{}")
            elif url.path == "/_cpu":
                changing.measured_pid = int(query["pid"])
                self.reply(200, json.dumps(changing.cpu_at_model_requests))
                changing.cpu_at_model_requests.clear()
            else:
                super().do_GET()

        def do_POST(self) -> None:
            if changing.measured_pid and self.path.endswith("/chat/completions"):
                changing.cpu_at_model_requests.append(read_cpu_seconds(changing.measured_pid))
            super().do_POST()

        def reply(self, status: int, text: str, kind: str = "application/json") -> object:
            head = text[:200].replace(
                '"resourceVersion":"1"', f'"resourceVersion":"{changing.resource_version}"'
            )
            return super().reply(status, head + text[200:], kind)

    return Handler


def main(scale_folder: str, pod_count: str, mode: str = "") -> None:
    sys.path.append(scale_folder)
    changing = ChangingCluster(importlib.import_module("bigcluster"), int(pod_count))
    if mode == "storm":
        changing.add_storm_faults()
    serve_cluster(changing, build_handler(changing))


def serve_cluster(changing: ChangingCluster, handler: type) -> None:
    """Print a free port, and serve on it until the process ends."""
    changing.module.Handler.clusters[""] = changing.cluster
    ThreadingHTTPServer.request_queue_size = 128
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    sys.stdout.write(f"{server.server_port}\n")
    sys.stdout.flush()
    server.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
