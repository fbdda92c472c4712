"""The proof `lab-apply-speed`: a warm service makes the card of a manifest within three times `kubectl diff`."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count
from pathlib import Path
from statistics import median
from typing import Any

import click
import yaml

from evals.lab.cluster import Cluster
from evals.lab.gitops import running_node
from evals.lab.programs import run
from evals.runner import Scored, scored
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings

Json = dict[str, Any]
NAMESPACE = "apply-speed"
MAX_RATIO = 3
_USER = "apply-speed"


@click.command()
@scored({"": 1})
@click.option("--cache", type=click.Path(path_type=Path), required=True, help="The folder of a running node.")
@click.option("--objects", "object_counts", type=int, multiple=True, default=(5, 50, 100), show_default=True)
@click.option("--rounds", type=click.IntRange(1), default=5, show_default=True)
def main(cache: Path, object_counts: tuple[int, ...], rounds: int) -> Iterator[Scored]:
    """Time the card and `kubectl diff` in turns, for a manifest whose objects are half new and half changed."""
    with tempfile.TemporaryDirectory(prefix="interlock-apply-") as scratch:
        cluster = running_node(cache, Path(scratch))
        with _deploy_objects(cluster, max(object_counts)), _open_interlock(cluster) as runtime:
            versions = count(2)
            for object_count in object_counts:
                card_seconds, kubectl_seconds = [], []
                for _ in range(rounds + 1):  # The first round only warms both.
                    # Each round has other values, so that no cache answers for an earlier one.
                    manifest = yaml.safe_dump_all(build_objects(object_count, next(versions)))
                    kubectl_seconds.append(_measure_seconds(partial(_run_kubectl_diff, cluster, manifest)))
                    card_seconds.append(_measure_card_seconds(runtime, manifest, object_count))
                card_median = median(card_seconds[1:])
                kubectl_median = median(kubectl_seconds[1:])
                ratio = card_median / kubectl_median
                yield Scored(
                    f"{object_count} objects",
                    f"at most {MAX_RATIO} times",
                    "right" if ratio <= MAX_RATIO else "wrong",
                    why=f"card {card_median:.2f} s, kubectl diff {kubectl_median:.2f} s: {ratio:.1f} times",
                )


def build_objects(object_count: int, version: int) -> list[Json]:
    """Return a ConfigMap, a Service and a Deployment for each application. Every object has the version."""
    objects: list[Json] = []
    for number in range(object_count):
        name = f"app-{number}"
        metadata = {"name": name, "namespace": NAMESPACE, "labels": {"app": name}}
        port = {"name": "http", "port": 80, "targetPort": 8000 + version}
        container = {
            "name": "app",
            "image": "busybox:1.37",
            "env": [{"name": "RELEASE", "value": str(version)}],
            "envFrom": [{"configMapRef": {"name": name}}],
            "ports": [{"name": "http", "containerPort": port["targetPort"]}],
            "resources": {"limits": {"memory": "1024Mi"}, "requests": {"cpu": "10m", "memory": "16Mi"}},
        }
        template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
        workload = {"replicas": 0, "selector": {"matchLabels": {"app": name}}, "template": template}
        service = {"selector": {"app": name}, "ports": [port]}
        objects += [
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"POOL": str(version)}},
            {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": service},
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": workload},
        ]
    return objects[:object_count]


@contextmanager
def _deploy_objects(cluster: Cluster, object_count: int) -> Iterator[None]:
    """Deploy every second application."""
    objects = [entry for index, entry in enumerate(build_objects(object_count, 1)) if index // 3 % 2 == 0]
    cluster.kubectl("create", "namespace", NAMESPACE)
    try:
        cluster.kubectl(
            "create", "rolebinding", _USER, "-n", NAMESPACE, "--clusterrole=edit", f"--user={_USER}"
        )
        cluster.kubectl("apply", "-f-", stdin=yaml.safe_dump_all(objects))
        yield
    finally:
        cluster.kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found")


@contextmanager
def _open_interlock(cluster: Cluster) -> Iterator[Runtime]:
    """Open Interlock for one person, whose own rights the cluster reviews."""
    context = cluster.kubectl("config", "current-context").strip()
    credential = {"kubeconfig": str(cluster.kubeconfig), "context": context}
    approvals = {
        "enabled": True,
        "solo": True,
        "edits": {"open": [f"lab/{NAMESPACE}"]},
        "clusters": {"lab": {"write": credential}},
    }
    clusters = {"default": "lab", "named": {"lab": credential | {"users": {"local:lab": _USER}}}}
    sections: Json = {"clusters": clusters, "approvals": approvals}
    with open_runtime(
        Settings(sections),
        principal=Principal("local:lab"),
        state_dir=cluster.scratch / "state",
        cache_dir=cluster.scratch / "cache",
        environment={},
    ) as runtime:
        yield runtime


def _measure_seconds(call: Callable[[], object]) -> float:
    start = time.perf_counter()
    call()
    return time.perf_counter() - start


def _measure_card_seconds(runtime: Runtime, manifest: str, object_count: int) -> float:
    """Time the way from the manifest's text to the card's text. The request is then withdrawn."""
    assert runtime.approvals
    client = runtime.approvals.change_client
    start = time.perf_counter()
    change = client.request_change(
        runtime.principal, "apply", {"cluster": "lab", "manifest": manifest}, reason="lab"
    )
    if change.card is None or len(change.card.objects) != object_count:
        raise click.ClickException(f"the card does not show {object_count} objects: {change.note}")
    change.card.render_text()
    seconds = time.perf_counter() - start
    client.withdraw_change(runtime.principal, change.id, note="measured")
    return seconds


def _run_kubectl_diff(cluster: Cluster, manifest: str) -> None:
    """`kubectl diff` exits with 1 if it finds differences."""
    options = [f"--kubeconfig={cluster.kubeconfig}", f"--cache-dir={cluster.scratch / 'kubectl'}"]
    run([cluster.program, *options, "diff", "-f-"], stdin=manifest, accept=(1,))
