"""Generates the namespaces, nodes and workloads of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from evals.generated_cluster.logs import render_log
from evals.generated_cluster.store import ObjectStore, StoredObject
from evals.generated_cluster.values import (
    DAY,
    HOUR,
    derive_digest,
    derive_suffix,
    derive_uid,
    encode_json,
    format_age,
    format_time_ago,
)

_DOMAINS = (
    "acquiring", "banking", "cards", "credit", "data", "disputes", "fraud", "fx", "growth", "identity", "issuing",
    "ledger", "lending", "merchant", "ml", "payouts", "risk", "tax", "treasury", "wallet",
)  # fmt: skip
_AREAS = (
    "audit", "batch", "billing", "core", "edge", "export", "feeds", "gateway", "import", "insight", "limits", "notify",
    "onboard", "pricing", "quotes", "reports", "routing", "rules", "search", "sync",
)  # fmt: skip
_ROLES = ("api", "worker", "consumer", "scheduler", "admin", "cache")
_REPLICA_COUNTS = (2, 3, 2, 4, 3, 2, 6, 3, 2, 3, 20)
_DAEMONS = ("log-shipper", "node-exporter", "cni-agent")
_SHARED_SERVICE = "audit-api.acquiring-audit"
_PODS_PER_NAMESPACE, _REVISION_COUNT = 25, 11
_PORT = {"name": "http", "port": 8080, "protocol": "TCP"}


class Cluster(ObjectStore):
    """A generated cluster. `render_log` may be replaced."""

    def __init__(self, pod_count: int) -> None:
        super().__init__()
        self.render_log = render_log
        self._node_count = max(pod_count * 3 // 100, 3)
        namespace_count = max(pod_count // _PODS_PER_NAMESPACE - 2, 1)
        team_namespaces = [_format_namespace(number) for number in range(namespace_count)]
        for namespace in (*team_namespaces, "storefront", "kube-system"):
            self.add_namespace(namespace, labels={"kubernetes.io/metadata.name": namespace})
        for number in range(self._node_count):
            self._add_node(number)
        for name in _DAEMONS:
            self._add_daemon_set(name)
        self.add_deployment(
            "storefront", "checkout", replicas=3, age_seconds=22 * 60, version="2.11.0", is_broken=True
        )
        self._add_team_deployments(team_namespaces, pod_count)
        self.sort_objects()
        self.index_namespaces()

    @property
    def pod_count(self) -> int:
        return len(self.objects["pods"])

    def add_namespace(self, name: str, labels: Mapping[str, str] | None = None) -> None:
        self.add_object("namespace", "", name, age_seconds=400 * DAY, cells=["Active", "400d"], labels=labels)
        self.add_object(
            "root_certificate", name, "kube-root-ca.crt", age_seconds=400 * DAY, cells=[1, "400d"]
        )
        self.add_object("serviceaccount", name, "default", age_seconds=400 * DAY, cells=[0, "400d"])

    def add_deployment(
        self,
        namespace: str,
        name: str,
        *,
        replicas: int,
        age_seconds: int,
        version: str = "1.11.0",
        is_broken: bool = False,
    ) -> None:
        """Add a Deployment with all that belongs to it. `age_seconds` is the age of its last rollout."""
        values = self._add_settings(namespace, name, version)
        ready_count = 0 if is_broken else replicas
        repository = values["image"].partition(":")[0]
        for revision in range(1, _REVISION_COUNT):
            has_current_image = is_broken and revision == _REVISION_COUNT - 1
            image = values["image"] if has_current_image else f"{repository}:{version[0]}.{revision}.0"
            revision_age = age_seconds + (_REVISION_COUNT - revision) * 6 * DAY
            self._add_replica_set(
                values | {"image": image}, revision, revision_age, replicas=0, ready_count=0
            )
        if is_broken:
            values["memory"] = "128Mi"
        replica_set = self._add_replica_set(
            values, _REVISION_COUNT, age_seconds, replicas=replicas, ready_count=ready_count
        )
        values["hash"] = replica_set.values["hash"]
        self.add_object(
            "broken_deployment" if is_broken else "deployment",
            namespace,
            name,
            age_seconds=age_seconds,
            values=values | {"replicas": replicas, "created_at": format_time_ago(200 * DAY)},
            cells=[f"{ready_count}/{replicas}", replicas, ready_count, "200d", *_list_image_cells(values)],
            labels={"app": name},
        )
        template_name = "broken_pod" if is_broken else "pod"
        pods = [
            self._add_pod(template_name, values, replica_set, number, age_seconds=age_seconds - 5)
            for number in range(replicas)
        ]
        self._add_service(values)
        self._add_endpoints(values, pods, is_ready=not is_broken)

    def _add_team_deployments(self, namespaces: Sequence[str], pod_count: int) -> None:
        number = 0
        while self.pod_count < pod_count:
            position, namespace_index = divmod(number, len(namespaces))
            namespace = namespaces[namespace_index]
            generation, role_index = divmod(position, len(_ROLES))
            name = f"{namespace.split('-')[1]}-{_ROLES[role_index]}{generation or ''}"
            is_recent = number % 50 == 49
            age_seconds = 600 + number * 37 % 1200 if is_recent else 4 * HOUR + number * 7919 % (20 * DAY)
            replicas = min(_REPLICA_COUNTS[number % len(_REPLICA_COUNTS)], pod_count - self.pod_count)
            self.add_deployment(namespace, name, replicas=replicas, age_seconds=age_seconds)
            number += 1

    def _add_node(self, number: int) -> None:
        name = f"node-{number}"
        self.add_object(
            "node",
            "",
            name,
            age_seconds=40 * DAY,
            values={"ip": _format_node_ip(number)},
            cells=["Ready", "<none>", "40d", "v1.34.3"],
            labels={"kubernetes.io/hostname": name},
        )

    def _add_daemon_set(self, name: str) -> None:
        values = self._add_settings("kube-system", name, "1.0.0")
        daemon_set = self.add_object(
            "daemonset",
            "kube-system",
            name,
            age_seconds=40 * DAY,
            values=values | {"replicas": self._node_count},
            cells=[*[self._node_count] * 5, "<none>", "40d", *_list_image_cells(values)],
            labels={"app": name},
        )
        for number in range(self._node_count):
            self._add_pod("daemon_pod", values, daemon_set, number, age_seconds=30 * DAY)

    def _add_settings(self, namespace: str, name: str, version: str) -> dict[str, Any]:
        """Add a workload's ConfigMap and Secret, and return the values that all its objects share."""
        age_seconds = 200 * DAY
        self.add_object(
            "configmap", namespace, name, age_seconds=age_seconds, values={"app": name}, cells=[12, "200d"]
        )
        self.add_object(
            "secret",
            namespace,
            name,
            age_seconds=age_seconds,
            cells=["Opaque", 1, "200d"],
            fields={"type": "Opaque"},
        )
        return {
            "namespace": namespace,
            "app": name,
            "team": namespace.partition("-")[0],
            "peer": _SHARED_SERVICE,
            "memory": "512Mi",
            "image": f"registry.example.com/{namespace}/{name}:{version}",
            "image_digest": derive_digest(namespace, name, version),
        }

    def _add_replica_set(
        self, values: dict[str, Any], revision: int, age_seconds: int, *, replicas: int, ready_count: int
    ) -> StoredObject:
        namespace = values["namespace"]
        app = values["app"]
        template_hash = derive_suffix(10, namespace, app, revision)
        own_values = {
            "hash": template_hash,
            "revision": revision,
            "replicas": replicas,
            "ready_replicas": ready_count,
            "owner_uid": derive_uid("deployments", namespace, app),
        }
        return self.add_object(
            "replicaset",
            namespace,
            f"{app}-{template_hash}",
            age_seconds=age_seconds,
            values=values | own_values,
            cells=[replicas, replicas, ready_count, format_age(age_seconds), *_list_image_cells(values)],
            labels={"app": app, "pod-template-hash": template_hash},
        )

    def _add_pod(
        self,
        template_name: str,
        values: dict[str, Any],
        owner: StoredObject,
        number: int,
        *,
        age_seconds: int,
    ) -> StoredObject:
        serial = self.pod_count + 1
        node_number = number if template_name == "daemon_pod" else serial * 7 % self._node_count
        node = f"node-{node_number}"
        siblings = self.objects["pods"][self.pod_count - number :]
        suffix = derive_suffix(5, owner.namespace, owner.name, number)
        while any(sibling.name.endswith(suffix) for sibling in siblings):
            suffix = derive_suffix(5, suffix)
        ip = f"10.{100 + serial // 62_500}.{_format_last_octets(serial)}"
        own_values = {
            "owner": owner.name,
            "owner_uid": owner.values["uid"],
            "suffix": suffix,
            "node": node,
            "ip": ip,
            "host_ip": _format_node_ip(node_number),
            "container_id": derive_digest(ip)[:62],
        }
        is_broken = template_name == "broken_pod"
        state_cells = ["1/2", "CrashLoopBackOff", "8 (2m ago)"] if is_broken else ["2/2", "Running", "0"]
        pod = self.add_object(
            template_name,
            owner.namespace,
            f"{owner.name}-{suffix}",
            age_seconds=age_seconds,
            values=values | own_values,
            cells=[*state_cells, format_age(age_seconds), ip, node, "<none>", "<none>"],
            labels={**owner.labels, "team": values["team"], "app.kubernetes.io/name": values["app"]},
            fields={"spec.nodeName": node, "status.phase": "Running"},
        )
        self._add_events(pod, age_seconds)
        return pod

    def _add_events(self, pod: StoredObject, age_seconds: int) -> None:
        events = [
            ("Normal", "Pulled", f"Container image {pod.values['image']} already present on machine"),
            ("Normal", "Created", "Created container: app"),
            ("Normal", "Started", "Started container app"),
        ]
        values = {"pod": pod.name, "pod_uid": pod.values["uid"], "node": pod.values["node"], "count": 1}
        if pod.is_broken_pod:
            events.append(
                ("Warning", "BackOff", f"Back-off restarting failed container app in pod {pod.name}")
            )
            values |= {"count": 9, "written_at": format_time_ago(100)}
        pod_fields = {
            "involvedObject.name": pod.name,
            "involvedObject.kind": "Pod",
            "involvedObject.uid": pod.values["uid"],
            "involvedObject.namespace": pod.namespace,
        }
        for event_type, reason, message in events:
            self.add_object(
                "event",
                pod.namespace,
                f"{pod.name}.{derive_digest(reason, pod.values['ip'])[:16]}",
                age_seconds=age_seconds,
                values=values | {"type": event_type, "reason": reason, "message": message},
                cells=[event_type, reason, f"pod/{pod.name}", message],
                fields=pod_fields | {"type": event_type, "reason": reason},
            )

    def _add_service(self, values: dict[str, Any]) -> None:
        app = values["app"]
        ip = f"10.96.{_format_last_octets(self.pod_count)}"
        self.add_object(
            "service",
            values["namespace"],
            app,
            age_seconds=200 * DAY,
            values=values | {"ip": ip},
            cells=["ClusterIP", ip, "<none>", "8080/TCP", "200d", f"app={app}"],
            labels={"app": app},
        )

    def _add_endpoints(self, values: dict[str, Any], pods: Sequence[StoredObject], *, is_ready: bool) -> None:
        namespace = values["namespace"]
        app = values["app"]
        addresses = []
        endpoints = []
        for pod in pods:
            pod_ref = {"kind": "Pod", "namespace": namespace, "name": pod.name, "uid": pod.values["uid"]}
            target = {"nodeName": pod.values["node"], "targetRef": pod_ref}
            addresses.append({"ip": pod.values["ip"], **target})
            endpoints.append({"addresses": [pod.values["ip"]], "conditions": {"ready": is_ready}, **target})
        subset = {"addresses" if is_ready else "notReadyAddresses": addresses, "ports": [_PORT]}
        first_ip = pods[0].values["ip"]
        self.add_object(
            "endpoints",
            namespace,
            app,
            age_seconds=200 * DAY,
            values=values | {"subsets": encode_json([subset])},
            cells=[f"{first_ip}:8080" if is_ready else "", "200d"],
            labels={"app": app},
        )
        self.add_object(
            "endpointslice",
            namespace,
            f"{app}-{derive_suffix(5, namespace, app)}",
            age_seconds=200 * DAY,
            values=values | {"endpoints": encode_json(endpoints)},
            cells=["IPv4", "8080", first_ip, "200d"],
            labels={"kubernetes.io/service-name": app},
        )


def _format_namespace(number: int) -> str:
    row, domain_index = divmod(number, len(_DOMAINS))
    generation, area_index = divmod(row, len(_AREAS))
    return f"{_DOMAINS[domain_index]}-{_AREAS[area_index]}{generation or ''}"


def _format_last_octets(number: int) -> str:
    return f"{number // 250 % 250}.{number % 250 + 1}"


def _format_node_ip(number: int) -> str:
    return f"10.240.{_format_last_octets(number)}"


def _list_image_cells(values: Mapping[str, Any]) -> list[str]:
    return ["app", values["image"], f"app={values['app']}"]
