"""The changing stand-in for a large cluster, with the storm's faults and enough of PATCH to scale a Deployment.

`large_service.run_stand_in` starts it. The mode `troubles` breaks ten more workloads.
"""

from __future__ import annotations

import importlib
import json
import sys
from contextlib import suppress
from typing import Any

from evals.bench.changing_cluster import ChangingCluster, build_handler, serve_cluster
from evals.bench.outage.scripts import TROUBLES, Trouble
from interlock.core.formats.mappings import merge_mappings

READ_DELAY_MS = 20
_REPLICA_COUNTS = ("replicas", "readyReplicas", "updatedReplicas", "availableReplicas")


def _add_trouble(changing: ChangingCluster, trouble: Trouble) -> None:
    cluster = changing.cluster
    age_seconds = 400 * changing.module.DAY
    cluster.add("namespaces", "namespace", "", trouble.namespace, age_seconds, {}, ["Active", "400d"])
    cluster.add("configmaps", "root", trouble.namespace, "kube-root-ca.crt", age_seconds, {}, [1, "400d"])
    cluster.add("serviceaccounts", "account", trouble.namespace, "default", age_seconds, {}, [0, "400d"])
    cluster.workload(trouble.namespace, trouble.name, n=3, ago=1200, version="1.11.0", broken=True)
    for plural in ("deployments", "replicasets", "pods"):
        for stored_object in cluster.items[plural]:
            if stored_object.ns == trouble.namespace and stored_object.values["memory"] == "128Mi":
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


def _build_patching_handler(changing: ChangingCluster) -> type:
    base: Any = build_handler(changing)
    patched_by_path: dict[str, str] = {}

    class Handler(base):  # type: ignore[misc]
        def handle(self) -> None:
            with suppress(ConnectionError):  # a replica was killed
                super().handle()

        def do_GET(self) -> None:
            if self.path in patched_by_path:
                self.reply(200, patched_by_path[self.path])
            else:
                super().do_GET()

        def do_PATCH(self) -> None:
            patch = json.loads(self.rfile.read(int(self.headers["content-length"])))
            path = self.path.partition("?")[0]
            _, stored_text = changing.module.read(changing.cluster, path, {}, "")
            document = _apply_patch(json.loads(stored_text), patch)
            if "dryRun" not in self.path:
                status = dict.fromkeys(_REPLICA_COUNTS, document["spec"]["replicas"])
                patched_by_path[path] = json.dumps(merge_mappings(document, {"status": status}))
            self.reply(200, json.dumps(document))

    return Handler


def main(scale_folder: str, pod_count: str, mode: str = "") -> None:
    sys.path.append(scale_folder)
    changing = ChangingCluster(importlib.import_module("bigcluster"), int(pod_count))
    if mode == "troubles":
        for trouble in TROUBLES:
            _add_trouble(changing, trouble)
    changing.add_storm_faults()
    changing.module.Handler.delay = READ_DELAY_MS / 1000
    serve_cluster(changing, _build_patching_handler(changing))


if __name__ == "__main__":
    main(*sys.argv[1:])
