"""Writes a recorded cluster in which every object is well, with the logs that a case gives to its pods."""

from __future__ import annotations

import json
import random
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from pathlib import Path

from evals.logs.objects import (
    DeploymentFacts,
    JsonObject,
    deployment_objects,
    namespace,
    node,
    stamp,
)

_KINDS = (
    ("", "v1", "ConfigMap", "configmaps", True),
    ("", "v1", "Endpoints", "endpoints", True),
    ("", "v1", "Event", "events", True),
    ("", "v1", "Namespace", "namespaces", False),
    ("", "v1", "Node", "nodes", False),
    ("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims", True),
    ("", "v1", "Pod", "pods", True),
    ("", "v1", "Secret", "secrets", True),
    ("", "v1", "Service", "services", True),
    ("apps", "v1", "DaemonSet", "daemonsets", True),
    ("apps", "v1", "Deployment", "deployments", True),
    ("apps", "v1", "ReplicaSet", "replicasets", True),
    ("apps", "v1", "StatefulSet", "statefulsets", True),
    ("batch", "v1", "CronJob", "cronjobs", True),
    ("batch", "v1", "Job", "jobs", True),
    ("networking.k8s.io", "v1", "Ingress", "ingresses", True),
    ("networking.k8s.io", "v1", "NetworkPolicy", "networkpolicies", True),
)
_LETTERS = "bcdfghjklmnpqrstvwxz2456789"


@dataclass
class Workload:
    """A Deployment whose pods are all Ready, and what they logged."""

    facts: DeploymentFacts
    random: random.Random
    old_pods: list[str]
    """Pods of the revision before, which are gone."""
    lines: dict[str, list[tuple[datetime, str]]] = field(default_factory=lambda: defaultdict(list))

    @property
    def pods(self) -> list[str]:
        """The names of the pods that run."""
        return list(self.facts.pods)

    def log(self, at: datetime, text: str, pod: str = "") -> None:
        """Write a line, or a trace of several, to one of the pods."""
        written = self.lines[pod or self.random.choice(self.pods)]
        for number, line in enumerate(text.splitlines()):
            written.append((at + timedelta(microseconds=number), line))


class RecordedCluster:
    """The cluster of one case. The same `seed` and `now` give the same files."""

    def __init__(self, now: datetime, seed: str) -> None:
        self.now = now
        self.random = random.Random(seed)
        self.workloads: list[Workload] = []
        self.store: list[JsonObject] = []
        """Lines of a log store, for pods that are gone."""

    def workload(
        self,
        namespace: str,
        name: str,
        image: str,
        *,
        replicas: int = 2,
        age: timedelta = timedelta(days=9, hours=5),
        env: Mapping[str, str] | None = None,
        previous: str = "",
    ) -> Workload:
        """Add a Deployment whose pods run since `age`; until then others ran the image `previous`."""
        pods = self._pods(name, replicas)
        old = self._pods(name, replicas) if previous else []
        facts = DeploymentFacts(
            namespace=namespace,
            name=name,
            image=image,
            pods=pods,
            since=self.now - age,
            created=self.now - timedelta(days=210),
            env=env or {},
            number=len(self.workloads),
            previous=(previous, old[0].rpartition("-")[0]) if old else None,
        )
        self.workloads.append(Workload(facts, self.random, old))
        return self.workloads[-1]

    def times(self, begin: datetime, end: datetime, every: float) -> Iterator[datetime]:
        """Moments as requests arrive, `every` so many seconds on average."""
        at = begin
        while (at := at + timedelta(seconds=self.random.expovariate(1 / every))) < end:
            yield at

    def ago(self, hours: float = 0, minutes: float = 0) -> datetime:
        """A moment before the recording was made."""
        return self.now - timedelta(hours=hours, minutes=minutes)

    def address(self) -> str:
        """Where a request comes from."""
        return f"10.{self.random.randint(1, 9)}.{self.random.randint(0, 255)}.{self.random.randint(2, 250)}"

    def hexadecimal(self, length: int = 8) -> str:
        """An id as programs make them."""
        return f"{self.random.getrandbits(4 * length):0{length}x}"

    def write(self, folder: Path) -> Path:
        """Write the replay to `folder`."""
        namespaces = sorted({workload.facts.namespace for workload in self.workloads})
        self._write_objects(folder / "cluster", namespaces)
        for workload in self.workloads:
            for pod, lines in workload.lines.items():
                path = folder / "cluster" / workload.facts.namespace / pod / f"{workload.facts.name}.log"
                path.parent.mkdir(parents=True)
                written = sorted(lines, key=lambda row: row[0])
                text = "".join(f"{at:%Y-%m-%dT%H:%M:%S.%f}000Z {line}\n" for at, line in written)
                path.write_text(text, encoding="utf-8")
        manifest = f"now: {stamp(self.now)}\ncluster: cluster\n"
        if self.store:
            (folder / "logs").mkdir()
            rows = sorted(self.store, key=lambda row: str(row["timestamp"]))
            text = "".join(json.dumps(row) + "\n" for row in rows)
            (folder / "logs" / "store.jsonl").write_text(text, encoding="utf-8")
            manifest += "logs: logs\n"
        (folder / "replay.yaml").write_text(manifest, encoding="utf-8")
        return folder

    def _pods(self, name: str, replicas: int) -> list[str]:
        template = self._letters(9)
        return [f"{name}-{template}-{self._letters(5)}" for _ in range(replicas)]

    def _letters(self, length: int) -> str:
        return "".join(self.random.choice(_LETTERS) for _ in range(length))

    def _write_objects(self, cluster: Path, namespaces: list[str]) -> None:
        objects: dict[tuple[str, str], list[JsonObject]] = defaultdict(list)
        for workload in self.workloads:
            for plural, item in deployment_objects(workload.facts):
                objects[plural, workload.facts.namespace].append(item)
        objects["namespaces", ""] = [namespace(name, self.now - timedelta(days=400)) for name in namespaces]
        objects["nodes", ""] = [
            node(f"node-{number}", self.now - timedelta(days=60), self.now) for number in (1, 2, 3)
        ]
        for group, version, kind, plural, namespaced in _KINDS:
            api = f"{group}/{version}".lstrip("/")
            for place in namespaces if namespaced else [""]:
                items = [{"kind": kind, "apiVersion": api, **item} for item in objects[plural, place]]
                listed = {"kind": f"{kind}List", "apiVersion": api, "metadata": {"resourceVersion": "90210"}}
                path = cluster / place / f"{plural}{'.' + group if group else ''}.json"
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(json.dumps({**listed, "items": items}), encoding="utf-8")
        (cluster / "recorded.json").write_text(json.dumps(_recorded(namespaces)), encoding="utf-8")


def _recorded(namespaces: list[str]) -> JsonObject:
    """What was recorded: a kind that is not in this list is unknown, not absent."""
    resources = [
        {
            "group": group,
            "version": version,
            "kind": kind,
            "plural": plural,
            "singular": "",
            "namespaced": namespaced,
            "shortNames": [],
            "verbs": ["get", "list", "watch"],
            "categories": [],
            "namespaces": namespaces if namespaced else None,
        }
        for group, version, kind, plural, namespaced in _KINDS
    ]
    version = {"major": "1", "minor": "31", "gitVersion": "v1.31.4", "platform": "linux/amd64"}
    return {"formatVersion": 1, "version": version, "namespaces": namespaces, "resources": resources}
