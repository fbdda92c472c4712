"""Generate the company's Kubernetes objects."""

from collections import defaultdict
from datetime import UTC, datetime, timedelta
from random import Random
from typing import Any
from uuid import UUID

Document = dict[str, Any]
NOW = datetime(2026, 11, 24, 12, tzinfo=UTC)
APP = "app.kubernetes.io/name"
TEAM = "pay.example.com/team"
ZONE = "topology.kubernetes.io/zone"
INSTANCE_TYPE = "node.kubernetes.io/instance-type"
GPU = "nvidia.com/gpu"
TEAMS = ("payments", "risk", "ml-core", "data", "sre")
WORKLOADS = {
    "checkout": "checkout-api cart tokenizer receipts",
    "fraud": "scorer rules velocity device-check",
    "inference": "embedder reranker llm-server ocr",
    "features": "feature-api materializer catalog backfiller",
    "edge": "gateway auth limiter webhooks",
    "ledger": "postings balances reconciler statements",
    "fraud-staging": "scorer rules velocity replayer",
    "training": "tracker tuner dataset-cache launcher",
    "streaming": "connector schemas enricher mirror",
    "monitoring": "collector dashboards prober pager",
    "payouts": "payout-api bank-link fx-rates notifier",
    "kyc": "verifier sanctions uploads case-ui",
    "notebooks": "hub kernels culler viewer",
    "analytics": "query-api reports cubes exporter",
    "delivery": "runner registry builder signer",
}
API_VERSIONS = {
    **dict.fromkeys(("Namespace", "Node", "Pod", "Event", "Service", "PersistentVolumeClaim"), "v1"),
    **dict.fromkeys(("Deployment", "ReplicaSet", "StatefulSet"), "apps/v1"),
    "Job": "batch/v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "TrainingRun": "ml.example.com/v1",
}


def format_time(seconds_ago: int) -> str:
    moment = NOW - timedelta(seconds=seconds_ago)
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")


class Cluster:
    """A seeded cluster, with its objects listed by kind."""

    def __init__(self) -> None:
        self.random = Random(4127)
        self.objects: dict[str, list[Document]] = defaultdict(list)
        self.free_gpus: dict[str, int] = {}
        self.add_nodes()
        for index, (namespace, names) in enumerate(WORKLOADS.items()):
            document = self.add_object("Namespace", "", namespace, status={"phase": "Active"})
            document["metadata"]["labels"] = {TEAM: TEAMS[index % 5]}
            for name in names.split():
                self.add_deployment(namespace, name)
            self.add_store(namespace)
        for index in range(100):
            self.add_job(index)
        self.add_training_runs()

    def draw_suffix(self, length: int) -> str:
        return "".join(self.random.choices("bcdfghjklmnpqrstvwxz2456789", k=length))

    def add_object(
        self, kind: str, namespace: str, name: str, owner: Document | None = None, **fields: object
    ) -> Document:
        uid = UUID(int=self.random.getrandbits(128), version=4)
        metadata: Document = {"name": name, "uid": str(uid), "creationTimestamp": format_time(864000)}
        if namespace:
            metadata["namespace"] = namespace
        if owner:
            metadata["labels"] = dict(owner["spec"]["template"]["metadata"]["labels"])
            metadata["creationTimestamp"] = owner["metadata"]["creationTimestamp"]
            metadata["ownerReferences"] = [
                {
                    "apiVersion": owner["apiVersion"],
                    "kind": owner["kind"],
                    "name": owner["metadata"]["name"],
                    "uid": owner["metadata"]["uid"],
                    "controller": True,
                }
            ]
        document = {"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": metadata, **fields}
        self.objects[kind].append(document)
        return document

    def add_nodes(self) -> None:
        pools = [
            ("general", "m6i.16xlarge", 17, 64, 256, 0),
            ("memory", "r6i.12xlarge", 8, 48, 384, 0),
            ("gpu", "g5.48xlarge", 13, 192, 768, 8),
        ]
        for pool, instance_type, count, cores, gibibytes, gpus in pools:
            for index in range(count):
                name = f"{pool}-{index:02}"
                capacity = {"cpu": str(cores), "memory": f"{gibibytes}Gi", "pods": "110"}
                if gpus:
                    capacity[GPU] = str(gpus)
                allocatable = capacity | {
                    "cpu": f"{cores * 1000 - 230}m",
                    "memory": f"{gibibytes * 1010000}Ki",
                }
                status = {
                    "capacity": capacity,
                    "allocatable": allocatable,
                    "conditions": [{"type": "Ready", "status": "True"}],
                }
                node = self.add_object("Node", "", name, spec={}, status=status)
                node["metadata"]["labels"] = {
                    INSTANCE_TYPE: instance_type,
                    ZONE: "eu-west-1" + "abc"[index % 3],
                }
                self.free_gpus[name] = gpus

    def build_container(self, name: str, cpu_choices: str, memory_choices: str) -> Document:
        requests = {
            "cpu": self.random.choice(cpu_choices.split()),
            "memory": self.random.choice(memory_choices.split()),
        }
        limits = {"memory": self.random.choice(["6Gi", "8G", "8192Mi"])} if self.random.random() < 0.8 else {}
        return {
            "name": name,
            "image": f"registry.example.com/{name}:1.{self.random.randint(20, 23)}.0",
            "resources": {"requests": requests, "limits": limits},
        }

    def build_template(self, name: str, gpus: int = 0) -> Document:
        main = self.build_container(
            name, "250m 0.5 750m 1 1.5 1200m", "512Mi 1Gi 1.5Gi 2G 750M 3145728Ki 1e9"
        )
        if gpus:
            main["resources"]["requests"][GPU] = str(gpus)
            main["resources"]["limits"][GPU] = str(gpus)
        spec: Document = {"containers": [main]}
        if self.random.random() < 0.3:
            spec["containers"].append(self.build_container("stats", "25m 0.05", "64Mi 50M"))
        initializers = []
        if self.random.random() < 0.5:
            proxy = self.build_container("mesh-proxy", "100m 0.2", "128Mi 200M")
            initializers.append(proxy | {"restartPolicy": "Always"})
        if self.random.random() < 0.45:
            initializers.append(self.build_container("prepare", "100m 2", "256Mi 4Gi"))
        self.random.shuffle(initializers)
        if initializers:
            spec["initContainers"] = initializers
        return {"metadata": {"labels": {APP: name}}, "spec": spec}

    def build_status(self, container: Document, phase: str, started: str, finished: str) -> Document:
        status = {"name": container["name"], "image": container["image"], "ready": False, "restartCount": 0}
        if container["name"] == "prepare":
            phase = "Succeeded"
            finished = started
        if phase == "Running":
            restarts = self.random.randint(1, 90) if self.random.random() < 0.12 else 0
            return status | {
                "ready": True,
                "restartCount": restarts,
                "state": {"running": {"startedAt": started}},
            }
        failed = phase == "Failed"
        termination = {
            "exitCode": int(failed),
            "reason": "Error" if failed else "Completed",
            "startedAt": started,
            "finishedAt": finished,
        }
        return status | {"state": {"terminated": termination}}

    def add_pod(self, owner: Document, phase: str, suffix: str, finished: str = "") -> Document:
        spec = dict(owner["spec"]["template"]["spec"])
        status: Document = {"phase": phase, "qosClass": "Burstable"}
        name = f"{owner['metadata']['name']}-{suffix}"
        pod = self.add_object("Pod", owner["metadata"]["namespace"], name, owner, spec=spec, status=status)
        if phase == "Pending":
            status["conditions"] = [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]
            self.add_event(pod, "FailedScheduling", "0/38 nodes are available.")
            return pod
        gpus = int(spec["containers"][0]["resources"]["requests"].get(GPU, 0))
        candidates = [node for node, free in self.free_gpus.items() if free >= gpus]
        spec["nodeName"] = self.random.choice(candidates)
        started = pod["metadata"]["creationTimestamp"]
        status["startTime"] = started
        status["conditions"] = [{"type": "Ready", "status": str(phase == "Running")}]
        for field in ("container", "initContainer"):
            if containers := spec.get(f"{field}s"):
                status[f"{field}Statuses"] = [
                    self.build_status(container, phase, started, finished) for container in containers
                ]
        if phase == "Running":
            self.free_gpus[spec["nodeName"]] -= gpus
            for reason, message in (
                ("Unhealthy", "Readiness probe failed: timeout"),
                ("DNSConfigForming", "Nameserver limits were exceeded"),
                ("Pulled", "Container image already present"),
            ):
                if self.random.random() < 0.2:
                    self.add_event(pod, reason, message)
        return pod

    def add_event(self, pod: Document, reason: str, message: str) -> None:
        target = {key: pod["metadata"][key] for key in ("name", "namespace", "uid")}
        event = self.add_object(
            "Event",
            target["namespace"],
            f"{target['name']}.{self.draw_suffix(12)}",
            involvedObject=target | {"kind": "Pod", "apiVersion": "v1"},
            reason=reason,
            message=message,
            type="Normal" if reason == "Pulled" else "Warning",
            count=self.random.randint(2, 140),
            firstTimestamp=format_time(3300),
            lastTimestamp=format_time(self.random.randint(5, 3000)),
        )
        event["metadata"]["creationTimestamp"] = event["firstTimestamp"]

    def add_deployment(self, namespace: str, name: str) -> None:
        replicas = self.random.randint(3, 12)
        ready = replicas - (self.random.randint(1, replicas - 2) if self.random.random() < 0.14 else 0)
        template = self.build_template(name, int(namespace == "inference" or name == "kernels"))
        spec = {"replicas": replicas, "selector": {"matchLabels": {APP: name}}, "template": template}
        status = {"replicas": replicas, "readyReplicas": ready, "availableReplicas": ready}
        deployment = self.add_object(
            "Deployment", namespace, name, spec=spec, status=status | {"updatedReplicas": replicas}
        )
        self.add_object(
            "ReplicaSet",
            namespace,
            f"{name}-{self.draw_suffix(9)}",
            deployment,
            spec=spec | {"replicas": 0},
            status={"replicas": 0},
        )
        replica_set = self.add_object(
            "ReplicaSet", namespace, f"{name}-{self.draw_suffix(9)}", deployment, spec=spec, status=status
        )
        for index in range(replicas):
            self.add_pod(replica_set, "Running" if index < ready else "Pending", self.draw_suffix(5))
        stale_selectors = {
            "replayer": "device-check",
            "cubes": "cubes-v1",
            "viewer": "reports",
            "mirror": "mirrormaker",
        }
        service = {
            "type": "ClusterIP",
            "selector": {APP: stale_selectors.get(name, name)},
            "ports": [{"port": 80}],
        }
        if name not in {"culler", "backfiller"}:
            self.add_object("Service", namespace, name, spec=service)

    def add_store(self, namespace: str) -> None:
        replicas = self.random.randint(2, 5)
        spec = {
            "replicas": replicas,
            "selector": {"matchLabels": {APP: "store"}},
            "template": self.build_template("store"),
        }
        store = self.add_object(
            "StatefulSet",
            namespace,
            "store",
            spec=spec,
            status={"replicas": replicas, "readyReplicas": replicas},
        )
        for index in range(replicas + self.random.choice([0, 0, 1, 2])):
            name = f"data-store-{index}"
            size = {"storage": self.random.choice(["50Gi", "200G", "1Ti", "0.5Ti", "81920Mi"])}
            claim = {
                "storageClassName": self.random.choice(["gp3", "io2", "st1"]),
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": size},
            }
            self.add_object(
                "PersistentVolumeClaim",
                namespace,
                name,
                spec=claim,
                status={"phase": "Bound", "capacity": size},
            )
            if index < replicas:
                pod = self.add_pod(store, "Running", str(index))
                pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]

    def add_job(self, index: int) -> None:
        namespace, name = self.random.choice(
            [
                ("training", "finetune"),
                ("features", "backfill"),
                ("ledger", "settle"),
                ("analytics", "rollup"),
            ]
        )
        template = self.build_template(name, self.random.choice([1, 2, 4]) if namespace == "training" else 0)
        template["spec"]["restartPolicy"] = "Never"
        phase = self.random.choices(["Succeeded", "Failed", "Running", "Pending"], [55, 20, 15, 10])[0]
        age = self.random.randint(12000, 80000)
        finished = format_time(age - self.random.randint(200, 11000))
        status: Document = {"startTime": format_time(age)}
        if phase in {"Running", "Pending"}:
            status["active"] = 1
        else:
            status[phase.lower()] = 1
            status["conditions"] = [
                {
                    "type": "Failed" if phase == "Failed" else "Complete",
                    "status": "True",
                    "lastTransitionTime": finished,
                }
            ]
        if phase == "Succeeded":
            status["completionTime"] = finished
        job = self.add_object(
            "Job",
            namespace,
            f"{name}-{index:03}",
            spec={"template": template, "backoffLimit": 0, "completions": 1},
            status=status,
        )
        job["metadata"]["creationTimestamp"] = status["startTime"]
        self.add_pod(job, phase, self.draw_suffix(5), finished)

    def add_training_runs(self) -> None:
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        definition = {
            "group": "ml.example.com",
            "scope": "Namespaced",
            "names": {"kind": "TrainingRun", "plural": "trainingruns", "singular": "trainingrun"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        }
        self.add_object("CustomResourceDefinition", "", "trainingruns.ml.example.com", spec=definition)
        for index in range(140):
            spec = {
                "model": self.random.choice(["card-fraud", "chargeback", "aml", "routing"]),
                "workers": self.random.randint(1, 4),
                "gpusPerWorker": self.random.choice([1, 2, 8]),
            }
            status: Document = {"phase": "Failed", "durationSeconds": self.random.randint(600, 30000)}
            if self.random.random() < 0.75:
                status.update(phase="Succeeded", metrics={"auc": self.random.randint(8000, 9900) / 10000})
            self.add_object(
                "TrainingRun",
                self.random.choice(["training", "notebooks"]),
                f"run-{index:03}",
                spec=spec,
                status=status,
            )
