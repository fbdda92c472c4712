"""Serve public manifests from a real API server as healthy workloads, and print what the diagnosis finds on them.

`python -m evals run prove-precision [--logs FOLDER] FOLDER...`: every folder with plain YAML becomes a namespace. A container
logs what NAME.log in the folder of logs holds, where its image has that name in it. Controllers and scheduler are real. This
program stands in for what a working cluster has besides: the kubelet, a provisioner of volumes, the IngressClasses and TLS
Secrets that the manifests name, and a backend that examples share from the folder above. Workloads that do not get all their pods are not counted, and neither is that autoscalers
read no metrics, because no metrics server runs here.
Ends with 1 when a check finds more than a note.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast

import yaml

from evals.scenarios.kubelet import Kubelets
from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.tools.diagnose.collection.log_collection import collect_diagnosis_logs
from interlock.tools.diagnose.engine import run_diagnosis_checks
from interlock.tools.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.scope import build_diagnosis_scope
from tests.support.cluster.harness import KubeCluster, ServerSaid
from tests.support.cluster.run import running
from tests.support.cluster.scenario import reader_of

if TYPE_CHECKING:
    from interlock.tools.tool import Context

Json = dict[str, Any]
NODE = "worker-1"
WORKLOADS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod"})
KINDS = WORKLOADS | {
    "ConfigMap", "HorizontalPodAutoscaler", "Ingress", "NetworkPolicy", "PersistentVolumeClaim", "PodDisruptionBudget",
    "Secret", "Service", "ServiceAccount",
}  # fmt: skip
OLDER = {"policy/v1": "policy/v1beta1", "autoscaling/v2": "autoscaling/v2beta2"}
"""API versions that the server of the tests does not have yet; the fields in question are the same."""

REMOVED = frozenset({"apps/v1beta1", "apps/v1beta2", "extensions/v1beta1"})
"""API versions of workloads that no server has any more; they made the selector of the labels."""


def manifests(folder: Path) -> list[Json]:
    """The objects in the plain YAML files right in a folder, of one name the first; templates are left out."""
    found: list[Json] = []
    for path in sorted([*folder.glob("*.yaml"), *folder.glob("*.yml")]):
        with suppress(yaml.YAMLError, UnicodeDecodeError):
            for document in yaml.safe_load_all(path.read_text(encoding="utf-8")):
                items = (
                    document.get("items")
                    if isinstance(document, dict) and document.get("kind") == "List"
                    else [document]
                )
                found += [item for item in items or [] if _is_served(item)]
    return list({(item["kind"], item["metadata"]["name"]): item for item in reversed(found)}.values())[::-1]


def with_what_they_lead_to(folder: Path) -> list[Json]:
    """The manifests of a folder, and those of the folder above that are named like a backend which it lacks."""
    own = manifests(folder)
    ingresses = [KubeObject(item, "ingresses") for item in own if item["kind"] == "Ingress"]
    named = {route.service for ingress in ingresses for route in list_service_routes(ingress)}
    lacking = named - {item["metadata"]["name"] for item in own if item["kind"] == "Service"}
    return [*own, *(item for item in manifests(folder.parent) if item["metadata"]["name"] in lacking)]


def _is_served(item: object) -> bool:
    return (
        isinstance(item, dict)
        and item.get("kind") in KINDS
        and bool((item.get("metadata") or {}).get("name"))
    )


def put(cluster: KubeCluster, namespace: str, objects: list[Json]) -> None:
    """Create everything in a namespace, what others need first."""
    for item in sorted(objects, key=lambda each: each["kind"] in WORKLOADS):
        body = {**item, "metadata": {**item["metadata"], "namespace": namespace}}
        body["apiVersion"] = OLDER.get(body["apiVersion"], body["apiVersion"])
        if body["kind"] in WORKLOADS and body["apiVersion"] in REMOVED:
            labels = body["spec"]["template"]["metadata"]["labels"]
            body |= {"apiVersion": "apps/v1", "spec": {"selector": {"matchLabels": labels}, **body["spec"]}}
        with suppress(ServerSaid, StopIteration):  # older versions of an API, and what its rules refuse
            _prerequisites(cluster, namespace, cluster.apply(body)[0])


def _prerequisites(cluster: KubeCluster, namespace: str, item: Json) -> None:
    """What a cluster on which this works has besides."""
    spec = item.get("spec") or {}
    if item["kind"] == "PersistentVolumeClaim":
        _volume(cluster, namespace, item)
    if item["kind"] == "Ingress":
        if name := spec.get("ingressClassName"):
            kind = {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": {"name": name}}
            cluster.apply({**kind, "spec": {"controller": "example.com/ingress"}})
        for tls in spec.get("tls") or []:
            if name := tls.get("secretName"):
                cluster.apply(
                    {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": namespace}}
                )


def _volume(cluster: KubeCluster, namespace: str, claim: Json) -> None:
    name, spec = claim["metadata"]["name"], claim["spec"]
    volume: Json = {
        "capacity": spec["resources"]["requests"],
        "accessModes": spec["accessModes"],
        "storageClassName": spec.get("storageClassName") or "",
        "claimRef": {"namespace": namespace, "name": name},
        "hostPath": {"path": "/srv"},
    }
    metadata = {"name": f"{namespace}-{name}"[:253]}
    cluster.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": volume})


def run_pods(cluster: KubeCluster, at: datetime, logs: dict[str, list[str]]) -> None:
    """Start every pod that is placed, and bind what StatefulSets claim, until nothing is new."""
    kubelets, started = Kubelets(cluster, {NODE: "10.30.0.11"}), set[str]()
    while new := _placed(cluster, started):
        for pod in new:
            started.add(pod.uid)
            with suppress(ServerSaid):  # two containers of one image have events of one name
                kubelets.run(pod, at)
            for container in pod.get_children("spec", "containers"):
                lines = _log_of(container.get_text("image"), logs)
                text = "\n".join(
                    f"{format_time(at + timedelta(minutes=n))} {line}" for n, line in enumerate(lines)
                )
                cluster.write_log(pod.namespace, pod.name, container.get_text("name"), text)


def _log_of(image: str, logs: dict[str, list[str]]) -> list[str]:
    """What the program of an image says when all is well; the longest name that is in the image counts."""
    names = [name for name in logs if name in image]
    return logs[max(names, key=len)] if names else ["ready to serve"]


def _placed(cluster: KubeCluster, started: set[str]) -> list[KubeObject]:
    """Pods that are new on the node; none when ten seconds bring no other one."""

    def look() -> list[KubeObject]:
        for claim in cluster.list("v1", "PersistentVolumeClaim"):
            if claim["status"].get("phase") == "Pending":
                with suppress(ServerSaid):
                    _volume(cluster, claim["metadata"]["namespace"], claim)
        pods = [KubeObject({**pod, "kind": "Pod"}, "pods") for pod in cluster.list("v1", "Pod")]
        return [pod for pod in pods if pod.get_text("spec", "nodeName") and pod.uid not in started]

    with suppress(TimeoutError):
        return cluster.wait_for(look, "another pod", seconds=10)
    return []


def findings(cluster: KubeCluster, namespace: str) -> tuple[int, list[str]]:
    """How many workloads have all their pods, and what is more than a note about any of those."""
    with closing(reader_of(cluster)) as reader:
        scene = DiagnosisContext(
            reader, build_diagnosis_scope(namespace, "", "", None), datetime.now(UTC), timedelta(hours=3)
        )
        scene.select_namespaces()
        collect_diagnosis_logs(scene, cast("Context", SimpleNamespace(get_backend=lambda _: None)))
        whole = {
            ref
            for ref in scene.workloads
            if ref.kind not in ("Job", "CronJob") and has_all_pods_ready(scene, ref)
        }
        whole |= {
            pod.workload for pod in scene.pods if pod.ready and pod.workload.kind in ("Pod", "ReplicaSet")
        }
        told = [f for looked in run_diagnosis_checks(scene).check_results for f in looked.findings]
        return len(whole), [
            f"{f.check}: {f.headline.text}"
            for f in told
            if f.state == "active"
            and f.severity != "info"
            and f.part != "context"
            and f.workload in whole
            and f.facts.get("key") != "metrics"
        ]


def _folders(roots: list[Path]) -> Iterator[Path]:
    """Every folder that holds a workload."""
    for root in roots:
        for folder in sorted({path.parent for path in (*root.rglob("*.yaml"), *root.rglob("*.yml"))}):
            if any(item["kind"] in WORKLOADS for item in manifests(folder)):
                yield folder


def _has_account(cluster: KubeCluster, namespace: str) -> bool:
    """Whether pods can be made there: this version of the API wants the account's token."""
    accounts = cluster.list("v1", "ServiceAccount", namespace)
    return any(account.get("secrets") for account in accounts)


def main() -> int:
    """Serve, examine, print."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folders", type=Path, nargs="+", help="folders with plain YAML manifests")
    parser.add_argument("--logs", type=Path, help="folder with NAME.log files of healthy programs")
    args = parser.parse_args()
    logs = {
        path.stem: path.read_text("utf-8").splitlines()
        for path in (args.logs or Path(__file__).parent).glob("*.log")
    }
    healthy, checks = 0, Counter[str]()
    with (
        tempfile.TemporaryDirectory(prefix="interlock-precision-") as root,
        running(Path(root) / "kube") as cluster,
    ):
        size: Json = {"pods": "5000", "cpu": "5000", "memory": "50000Gi"}
        cluster.patch_status("v1", "Node", None, NODE, {"capacity": size, "allocatable": size})
        spaces = {f"public-{number}": folder for number, folder in enumerate(_folders(args.folders))}
        for namespace in spaces:
            cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
        for namespace, folder in spaces.items():
            cluster.wait_for(lambda space=namespace: _has_account(cluster, space), "accounts", seconds=120)
            put(cluster, namespace, with_what_they_lead_to(folder))
        run_pods(cluster, datetime.now(UTC) - timedelta(hours=3), logs)
        for namespace, folder in spaces.items():
            cluster.must("DELETE", f"/api/v1/namespaces/{namespace}/events")
            count, told = findings(cluster, namespace)
            healthy += count
            checks.update(line.partition(":")[0] for line in told)
            sys.stdout.write("\n     ".join([f"{healthy:4} {folder}", *told]) + "\n")
            sys.stdout.flush()
    sys.stdout.write(f"{healthy} healthy workloads, {checks.total()} findings above info: {dict(checks)}\n")
    return 1 if checks else 0


if __name__ == "__main__":
    sys.exit(main())
