"""The changing stand-in for a large cluster, with the storm's faults and enough of PATCH to scale a Deployment.

The mode `troubles` breaks ten more workloads.
"""

from __future__ import annotations

import json
import subprocess  # noqa: TID251 - the stand-in must not count as the bench's CPU
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any, ClassVar

from evals.bench.changing_cluster import ChangingCluster, ChangingHandler
from evals.bench.outage.scripts import TROUBLES, Trouble
from evals.generated_cluster.api import answer_read
from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.server import ClusterServer
from evals.places import ROOT
from interlock.core.formats.mappings import merge_mappings

READ_DELAY_MS = 20
_REPLICA_COUNTS = ("replicas", "readyReplicas", "updatedReplicas", "availableReplicas")


def _add_trouble(cluster: Cluster, trouble: Trouble) -> None:
    cluster.add_namespace(trouble.namespace)
    cluster.add_deployment(trouble.namespace, trouble.name, replicas=3, age_seconds=1200, is_broken=True)
    for plural in ("deployments", "replicasets", "pods"):
        for stored_object in cluster.objects[plural]:
            if stored_object.namespace == trouble.namespace and stored_object.values["memory"] == "128Mi":
                stored_object.values["memory"] = trouble.memory_limit


def _apply_patch(document: dict[str, Any], patch: dict[str, Any] | list[dict[str, Any]]) -> dict[str, Any]:
    if isinstance(patch, dict):
        return merge_mappings(document, patch)
    for step in patch:
        if step["op"] == "test":
            continue
        nested_value = step["value"]
        for key in reversed(step["path"].split("/")[1:]):
            nested_value = {key.replace("~1", "/"): nested_value}
        document = merge_mappings(document, nested_value)
    return document


class _PatchingHandler(ChangingHandler):
    patched_by_path: ClassVar[dict[str, str]] = {}

    def handle(self) -> None:
        with suppress(ConnectionError):  # a replica was killed
            super().handle()

    def do_GET(self) -> None:
        if self.path in self.patched_by_path:
            self.send_text(200, self.patched_by_path[self.path])
        else:
            super().do_GET()

    def do_PATCH(self) -> None:
        patch = json.loads(self.rfile.read(int(self.headers["content-length"])))
        path = self.path.partition("?")[0]
        _, stored_text = answer_read(self.changing.cluster, path, {}, "")
        document = _apply_patch(json.loads(stored_text), patch)
        if "dryRun" not in self.path:
            status = dict.fromkeys(_REPLICA_COUNTS, document["spec"]["replicas"])
            self.patched_by_path[path] = json.dumps(merge_mappings(document, {"status": status}))
        self.send_text(200, json.dumps(document))


@contextmanager
def run_stand_in(pod_count: int, mode: str = "") -> Iterator[str]:
    """Start the cluster in a process of its own, and yield its URL."""
    command = [sys.executable, "-m", __name__, str(pod_count), mode]
    with subprocess.Popen(command, stdout=subprocess.PIPE, cwd=ROOT) as stand_in:
        try:
            yield f"http://127.0.0.1:{int(stand_in.stdout.readline() if stand_in.stdout else b'')}"
        finally:
            stand_in.kill()


def main(pod_count: str, mode: str = "") -> None:
    changing = ChangingCluster(int(pod_count))
    if mode == "troubles":
        for trouble in TROUBLES:
            _add_trouble(changing.cluster, trouble)
    changing.add_storm_faults()
    server = ClusterServer(changing.cluster, partial(_PatchingHandler, changing))
    server.delay_seconds = READ_DELAY_MS / 1000
    server.print_port_and_serve()


if __name__ == "__main__":
    main(*sys.argv[1:])
