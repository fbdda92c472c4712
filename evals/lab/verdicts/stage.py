"""Tiny workers and their Prometheus, in namespaces of their own."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from evals.lab.cluster import KIT, Cluster
from evals.lab.programs import run
from evals.lab.verdicts.cases import CASES
from evals.prove.alerting import free_port

_MONITORING = "verdict-monitoring"


@contextmanager
def deploy_workers(cluster: Cluster, cache: Path) -> Iterator[str]:
    """Yield the address of Prometheus. Afterwards, remove the namespaces that this run created."""
    environment = {**os.environ, "LAB": str(cache)}
    archive = run([KIT / "images.sh", "prometheus"], environment=environment).strip()
    run([KIT / "load.sh", archive], environment=environment)
    namespaces = sorted({case.namespace for case in CASES})
    workloads = [(case.namespace, case.workload) for case in CASES]
    workloads += [(case.namespace, case.target) for case in CASES if case.target]
    with ExitStack() as stack:
        for namespace in (_MONITORING, *namespaces):
            cluster.kubectl("create", "namespace", namespace)
            stack.callback(cluster.kubectl, "delete", "namespace", namespace, "--wait=false")
            grant = ("--clusterrole=view", f"--serviceaccount={_MONITORING}:prometheus")
            cluster.kubectl("-n", namespace, "create", "rolebinding", "prometheus", *grant)
        cluster.kubectl("-n", _MONITORING, "create", "serviceaccount", "prometheus")
        manifest = _read_manifest("prometheus.yaml").replace("@NAMESPACES@", ", ".join(namespaces))
        cluster.kubectl("-n", _MONITORING, "apply", "-f-", stdin=manifest)
        for namespace, name in workloads:
            manifest = _read_manifest("worker.yaml").replace("@NAME@", name)
            cluster.kubectl("-n", namespace, "apply", "-f-", stdin=manifest)
        for namespace, name in workloads:
            cluster.kubectl("-n", namespace, "rollout", "status", f"deployment/{name}", "--timeout=300s")
        port = str(free_port())
        run([KIT / "forward.sh", f"{_MONITORING}/prometheus:9090", port], environment=environment)
        yield f"http://127.0.0.1:{port}"


def _read_manifest(name: str) -> str:
    return Path(__file__).with_name(name).read_text(encoding="utf-8")
