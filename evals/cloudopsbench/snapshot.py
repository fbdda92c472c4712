"""What a case holds, sorted by kind and name: descriptions, tables, live YAML, manifests and logs."""

from __future__ import annotations

import json
import re
import uuid
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

import yaml

from evals.cloudopsbench.describe import Block, Object, TableRow, age, table, when

LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
LOCAL = timezone(timedelta(hours=8))
"""The benchmark writes the time of collection without its zone."""
KINDS = {
    "pods": ("v1", "Pod"),
    "services": ("v1", "Service"),
    "endpoints": ("v1", "Endpoints"),
    "configmaps": ("v1", "ConfigMap"),
    "secrets": ("v1", "Secret"),
    "serviceaccounts": ("v1", "ServiceAccount"),
    "persistentvolumeclaims": ("v1", "PersistentVolumeClaim"),
    "resourcequota": ("v1", "ResourceQuota"),
    "deployments": ("apps/v1", "Deployment"),
    "replicasets": ("apps/v1", "ReplicaSet"),
    "statefulsets": ("apps/v1", "StatefulSet"),
    "daemonsets": ("apps/v1", "DaemonSet"),
    "jobs": ("batch/v1", "Job"),
    "ingresses": ("networking.k8s.io/v1", "Ingress"),
    "networkpolicies": ("networking.k8s.io/v1", "NetworkPolicy"),
    "nodes": ("v1", "Node"),
    "persistentvolumes": ("v1", "PersistentVolume"),
    "storageclasses": ("storage.k8s.io/v1", "StorageClass"),
}
"""In the order of conversion: Endpoints need the pods, ReplicaSets the Deployments."""
CLUSTER_WIDE = {"nodes", "persistentvolumes", "storageclasses"}


class Snapshot:
    """The cached results of the benchmark's tools for one case."""

    def __init__(self, namespace: str, results: Object, logs: Object) -> None:
        self.namespace, self.results, self.logs = namespace, results, logs
        self.described: dict[tuple[str, str], str] = {}
        self.rows: dict[str, dict[str, TableRow]] = {}
        self.live: dict[tuple[str, str], Object] = {}
        self.manifests: dict[tuple[str, str], Object] = {}
        self.listed_events: list[TableRow] = []
        self.namespaces: list[str] = []
        for key, text in results.items():
            tool, _, arguments = key.partition(":")
            if tool == "GetAppYAML" and isinstance(text, str):
                self._add_manifests(text)
            elif tool in ("DescribeResource", "GetResources") and isinstance(text, str):
                self._add(tool, json.loads(arguments), text)
        self.ended = datetime.fromisoformat(results["collection_timestamp"]).replace(tzinfo=LOCAL)
        deployments_read = self._printed_at("deployments", "CreationTimestamp")
        self.pods_read = self._printed_at("pods", "Start Time") or deployments_read or self.ended
        self.rest_read = deployments_read or self.pods_read

    def uid(self, kind: str, name: str) -> str:
        """The object's own uid where its YAML was printed, or else a hash of its name."""
        live = next((o for (_, named), o in self.live.items() if named == name and o["kind"] == kind), None)
        return str(live["metadata"]["uid"] if live else uuid.uuid5(uuid.NAMESPACE_URL, f"{kind}/{name}"))

    def written_pod_spec(self, kind: str, name: str) -> Object | None:
        """The pod spec of a workload's YAML. Older revisions get it too, or its fields would look like a change."""
        if kind == "ReplicaSet":
            return self.written_pod_spec("Deployment", name.rpartition("-")[0])
        workload = self.live.get((kind.lower() + "s", name)) or self.manifests.get((kind, name))
        return workload["spec"]["template"]["spec"] if workload else None

    def _add_manifests(self, text: str) -> None:
        try:
            documents = [d for d in yaml.load_all(text, LOADER) if isinstance(d, dict) and "kind" in d]
        except yaml.YAMLError:
            return  # The workload keeps what describe shows.
        self.manifests |= {(d["kind"], d["metadata"]["name"]): d for d in documents}

    def _add(self, tool: str, arguments: Object, text: str) -> None:
        kind, name = arguments.get("resource_type", ""), arguments.get("name", "")
        if kind == "namespaces":
            self.namespaces = self.namespaces or [row["NAME"] for row in table(text) if not name]
        elif kind not in CLUSTER_WIDE and arguments.get("namespace") != self.namespace:
            return
        elif tool == "DescribeResource" and text.startswith("Name:"):
            self.described[kind, name] = text
        elif arguments.get("output_yaml") and text.startswith("apiVersion"):
            self.live[kind, name] = yaml.load(text, LOADER)
        elif kind == "events" and not name:
            self.listed_events = table(text) or self.listed_events
        elif tool == "GetResources" and not name and len(arguments) <= 3:
            self.rows[kind] = {row["NAME"].split()[0]: row for row in table(text)}

    def _printed_at(self, kind: str, field: str) -> datetime | None:
        """When a table was printed. An age is rounded down, so the latest of start + age is the nearest."""
        times = []
        for name, row in self.rows.get(kind, {}).items():
            line = re.search(rf"^{field}: +(.*)$", self.described.get((kind, name), ""), re.MULTILINE)
            if line and (start := when(line[1])):
                times.append(datetime.fromisoformat(start) + age(row["AGE"]))
        times.sort()
        return max(
            (time for time in times if time - times[len(times) // 2] < timedelta(minutes=1)), default=None
        )


@dataclass(frozen=True)
class Printed:
    """One object as kubectl printed it, with the objects that were converted before it."""

    text: str
    block: Block
    row: TableRow
    metadata: Object
    events: list[Object]
    snapshot: Snapshot
    converted: dict[str, list[Object]]
