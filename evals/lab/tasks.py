"""Sets up the shipped tasks for a namespace of the payments application, on the lab's node."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from evals.lab.cluster import KIT, Cluster
from evals.lab.programs import run
from evals.lab.releases import write_layered_images
from evals.places import ROOT
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.manifests import build_task_manifests

_TASKS_BY_SERVICE = {
    "postgres": ("postgres-end-session", "postgres-cancel-query", "postgres-create-index"),
    "pgbouncer": ("pgbouncer-reconnect",),
    "redis": ("redis-set-config",),
    "rabbitmq": ("rabbitmq-park-message",),
}
_URL_BY_SERVICE = {
    "postgres": "postgresql://postgres:admin-test-password@postgres/postgres",
    "pgbouncer": "postgresql://operator:admin-test-password@pgbouncer:5432",
    "redis": "redis://redis",
    "rabbitmq": "amqp://guest:guest@rabbitmq",
}


def set_up_tasks(cluster: Cluster, *namespaces: str) -> dict[str, Any]:
    """Enable the tasks for each server in these namespaces, and return the keys to add to `approvals`.

    A task is called NAMESPACE-SHIPPED_NAME. All that this creates is deleted with the namespaces.
    """
    tasks: dict[str, Any] = {}
    objects: list[Any] = []
    for namespace in namespaces:
        services = cluster.kubectl(
            "-n", namespace, "get", "services", "-o=jsonpath={.items[*].metadata.name}"
        ).split()
        for service in sorted(_TASKS_BY_SERVICE.keys() & services):
            metadata = {"namespace": namespace, "name": f"task-{service}"}
            objects.append(
                {
                    "apiVersion": "v1",
                    "kind": "Secret",
                    "metadata": metadata,
                    "stringData": {"URL": _URL_BY_SERVICE[service]},
                }
            )
            binding = {"namespace": namespace, "secret": metadata["name"], "server": f"{service}.{namespace}"}
            tasks |= {f"{namespace}-{name}": {"uses": name, **binding} for name in _TASKS_BY_SERVICE[service]}
    settings = {"steps": True, "tasks": tasks, "task_image": load_task_image(cluster)}
    catalogue = ApprovalsSettings.model_validate(settings).task_catalogue
    manifests = build_task_manifests(
        catalogue.load_all_tasks(), namespace="interlock", account="interlock-approvals"
    )
    objects += [manifest for manifest in manifests if manifest["kind"] == "ServiceAccount"]
    if objects:
        cluster.kubectl("apply", "-f", "-", stdin=yaml.safe_dump_all(objects))
    return settings


def load_task_image(cluster: Cluster, more_files: Mapping[str, bytes] | None = None) -> str:
    """Load an image with this checkout's task programs into the node, and return its name with its digest."""
    environment = {**os.environ, "LAB": str(cluster.kubeconfig.parents[1])}
    base = Path(run([KIT / "images.sh", "tasks"], environment=environment).splitlines()[-1])
    paths = sorted((ROOT / "approvals/tasks/programs").glob("*.py"))
    files = {f"app/interlock/{path.relative_to(ROOT)}": path.read_bytes() for path in paths}
    files |= more_files or {}
    archive = cluster.scratch / "tasks.tar"
    [image] = write_layered_images({"interlock/tasks@{digest}": files}, base, archive)
    run([KIT / "load.sh", archive], environment=environment)
    return image
