"""Read the written files, and do the arithmetic that the expected answers share."""

import csv
import json
import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from evals.computing.cluster import GPU, Document

GIB = 2**30
UNITS = {"m": 0.001, "M": 1e6, "G": 1e9, "Ki": 2**10, "Mi": 2**20, "Gi": GIB, "Ti": 2**40}
Pairs = Iterable[tuple[str, float]]


def parse_quantity(text: str) -> float:
    for suffix, factor in UNITS.items():
        if text.endswith(suffix):
            return float(text.removesuffix(suffix)) * factor
    return float(text)


def parse_euros(text: str) -> float:
    ungrouped = text.replace(".", "")
    return float(ungrouped.replace(",", "."))


def compute_request(spec: Document, resource: str) -> float:
    """Apply the scheduler's rule: an init container runs beside the sidecars that precede it."""

    def read_request(container: Document) -> float:
        return parse_quantity(container["resources"]["requests"].get(resource, "0"))

    sidecar_total = 0.0
    init_peak = 0.0
    for container in spec.get("initContainers", []):
        init_peak = max(init_peak, sidecar_total + read_request(container))
        if container.get("restartPolicy") == "Always":
            sidecar_total += read_request(container)
    return max(init_peak, sidecar_total + sum(map(read_request, spec["containers"])))


def compute_duration(job: Document) -> float:
    started = datetime.fromisoformat(job["status"]["startTime"])
    finished = datetime.fromisoformat(job["status"]["completionTime"])
    return (finished - started).total_seconds()


def compute_percentile(values: Iterable[float], percent: int = 95) -> float:
    ordered = sorted(values)
    return ordered[math.ceil(len(ordered) * percent / 100) - 1]


def compute_percentage(flags: list[float]) -> float:
    return 100 * sum(flags) / len(flags)


def group_values(pairs: Pairs, aggregate: Callable[[list[float]], float] = sum) -> dict[str, float]:
    groups = defaultdict(list)
    for key, value in pairs:
        groups[key].append(value)
    return {key: aggregate(values) for key, values in groups.items()}


def format_ranking(values: Mapping[str, float], decimals: int = 0, top: int = 0) -> str:
    """List the highest values first, and refuse a tie at the cut."""
    ranking = sorted(values.items(), key=lambda pair: (-pair[1], pair[0]))
    if top:
        assert not math.isclose(ranking[top - 1][1], ranking[top][1]), ranking[: top + 3]
        ranking = ranking[:top]
    assert 0 < len(ranking) <= 8
    return "; ".join(f"{key}: {value + 1e-9:.{decimals}f}" for key, value in ranking)


def format_name(document: Document) -> str:
    return f"{document['metadata']['namespace']}/{document['metadata']['name']}"


def parse_message(message: str) -> Document:
    if message.startswith("{"):
        return dict(json.loads(message))
    if message.startswith("ts="):
        fields = dict(re.findall(r'(\w+)=("[^"]*"|\S+)', message))
        seconds = parse_quantity(fields["duration"].removesuffix("s"))
        return fields | {"ms": round(seconds * 1000), "amount": int(fields["amount_cents"]) / 100}
    words = message.split()
    return {
        "client": words[0],
        "path": words[6].partition("?")[0],
        "status": int(words[8]),
        "bytes": int(words[9]),
        "seconds": float(words[-1]),
    }


@dataclass
class Pod:
    """A pod with its effective requests in cores, GiB and GPUs."""

    name: str
    namespace: str
    node: str
    phase: str
    cores: float
    memory: float
    gpus: float
    restarts: int
    labels: Document
    spec: Document


def parse_pod(document: Document) -> Pod:
    spec = document["spec"]
    status = document["status"]
    containers = status.get("containerStatuses", []) + status.get("initContainerStatuses", [])
    return Pod(
        name=format_name(document),
        namespace=document["metadata"]["namespace"],
        node=spec.get("nodeName", ""),
        phase=status["phase"],
        cores=compute_request(spec, "cpu"),
        memory=compute_request(spec, "memory") / GIB,
        gpus=compute_request(spec, GPU),
        restarts=sum(container["restartCount"] for container in containers),
        labels=document["metadata"]["labels"],
        spec=spec,
    )


class Facts:
    """The contents of a company's folder."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.pods = [parse_pod(document) for document in self.read_objects("pods")]
        self.running = [pod for pod in self.pods if pod.phase == "Running"]
        self.nodes = {node["metadata"]["name"]: node for node in self.read_objects("nodes")}
        self.warnings = [event for event in self.read_objects("events") if event["type"] == "Warning"]
        self.jobs = self.read_objects("jobs.batch")
        self.runs = self.read_objects("trainingruns.ml.example.com")
        self.claims = self.read_objects("persistentvolumeclaims")
        self.gateway = self.read_logs("edge")
        self.checkout = self.read_logs("checkout")
        self.scorer = self.read_logs("fraud")
        self.staging = self.read_logs("fraud-staging")
        plan = json.loads((folder / "plan.json").read_bytes())
        self.changes = [resource | resource["change"] for resource in plan["resource_changes"]]
        self.prices = {name: float(price) for name, price in self.read_rows("prices.csv", ",")}
        rows = self.read_rows("cost-centres.csv", ";")
        self.centres = {row[0]: row[1] for row in rows}
        self.budgets = {row[0]: parse_euros(row[2]) for row in rows}
        self.spending = {row[0]: parse_euros(row[3]) for row in rows}

    def read_rows(self, name: str, delimiter: str) -> list[list[str]]:
        with (self.folder / name).open(encoding="utf-8-sig", newline="") as stream:
            return list(csv.reader(stream, delimiter=delimiter))[1:]

    def read_objects(self, resource: str) -> list[Document]:
        paths = sorted(self.folder.rglob(f"{resource}.json"))
        return [item for path in paths for item in json.loads(path.read_bytes())["items"]]

    def read_logs(self, namespace: str) -> list[Document]:
        records = []
        for path in sorted(self.folder.glob(f"recording/cluster/{namespace}/*/*.log")):
            for line in path.read_text(encoding="utf-8").splitlines():
                timestamp, message = line.split(" ", 1)
                records.append(
                    parse_message(message)
                    | {"minute": timestamp[11:16], "pod": f"{namespace}/{path.parent.name}"}
                )
        return records

    def read_samples(self, question: str, namespace: str) -> list[tuple[str, str, float]]:
        """Return the service, minute and value of each sample."""
        document = json.loads((self.folder / "recording/metrics.json").read_bytes())
        return [
            (measure["name"], f"{datetime.fromtimestamp(timestamp, UTC):%H:%M}", value)
            for measure in document["measures"]
            if measure["name"] and (measure["question"], measure["namespace"]) == (question, namespace)
            for timestamp, value in measure["series"][0]["points"]
        ]

    def get_node_label(self, node: str, label: str) -> str:
        return str(self.nodes[node]["metadata"]["labels"][label])

    def read_allocatable(self, node: str, resource: str) -> float:
        return parse_quantity(self.nodes[node]["status"]["allocatable"].get(resource, "0"))
