"""Puts every case on a throw-away cluster with real controllers; its pods become Ready as a kubelet would say it.

A side with `until` waits for events of the real controllers and keeps them: its pods may never be placed, or never made.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import yaml
from pydantic import JsonValue

from evals.ready.case import ReadyCase
from evals.scenarios.cluster import Object, ScenarioCluster
from evals.scenarios.kubelet import Crash, Kubelets
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

NODE = "worker-1"
GPU_NODE = "gpu-1"
STARTED = timedelta(hours=3)
"""How long ago every container was started."""


@dataclass
class ReadyStage:
    """The cluster, and the time that is taken for the present."""

    cluster: ScenarioCluster
    now: datetime
    kubelets: Kubelets = field(init=False)
    started: int = 0

    def __post_init__(self) -> None:
        self.kubelets = Kubelets(self.cluster, {NODE: "10.30.0.11", GPU_NODE: "10.30.0.12"})

    def add_room(self) -> None:
        """Room for every case, and a second node, which offers two GPUs to the pods that tolerate its taint."""
        many: Object = {"pods": "500", "cpu": "64"}
        self.cluster.patch_status("v1", "Node", None, NODE, {"capacity": many, "allocatable": many})
        self.cluster.add_node(GPU_NODE, labels={"accelerator": "l4"})
        taint: Object = {"key": "nvidia.com/gpu", "value": "present", "effect": "NoSchedule"}
        spec: Object = {"taints": [taint]}
        node: Object = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": GPU_NODE}, "spec": spec}
        self.cluster.apply(node)
        size: Object = {"nvidia.com/gpu": "2"}
        self.cluster.patch_status("v1", "Node", None, GPU_NODE, {"capacity": size, "allocatable": size})

    def play(self, cases: Sequence[ReadyCase]) -> None:
        """Everything of every case, until each pod is Ready and has its log."""
        self.cluster.apply(
            {
                "apiVersion": "v1",
                "kind": "Namespace",
                # Servers since 1.21 set this label themselves.
                "metadata": {
                    "name": case.namespace,
                    "labels": {"kubernetes.io/metadata.name": case.namespace},
                },
            }
            for case in cases
        )
        self.cluster.wait_for(lambda: all(map(self._has_account, cases)), "the service accounts")
        for case in cases:
            self.cluster.apply(case.cluster_objects)
            self.cluster.apply(_placed(case))
        for case in cases:
            pods = self._placed_pods(case)
            for pod in pods:
                self._start(case, pod)
            if not case.awaited:
                # An API server forgets events after an hour; the staging's own would say that all began a moment ago.
                self.cluster.must("DELETE", f"/api/v1/namespaces/{case.namespace}/events")
            for pod in pods:
                self._tell(case, pod)
        whole = [case for case in cases if not case.awaited]
        self.cluster.wait_for(lambda: all(map(self._available, whole)), "every Deployment to be available")
        for case in cases:
            for name in case.told.get_string_list("deleted"):
                self.cluster.must("DELETE", f"/apis/apps/v1/namespaces/{case.namespace}/deployments/{name}")

    def _placed_pods(self, case: ReadyCase) -> list[KubeObject]:
        """The pods on a node: all that are wanted, or those there are when the awaited events were seen."""
        if not case.awaited:
            return self.cluster.wait_for(lambda: self._pods(case), f"the pods of {case.namespace}")
        self.cluster.wait_for(lambda: self._is_told(case), f"{case.awaited} in {case.namespace}")
        return [pod for pod in self._all_pods(case) if pod.get_text("spec", "nodeName")]

    def _is_told(self, case: ReadyCase) -> bool:
        """Whether the real controllers have said what the case waits for."""
        said = {str(event.get("reason")) for event in self.cluster.list("v1", "Event", case.namespace)}
        return set(case.awaited) <= said

    def _all_pods(self, case: ReadyCase) -> list[KubeObject]:
        return [
            KubeObject({**pod, "kind": "Pod"}, "pods")
            for pod in self.cluster.list("v1", "Pod", case.namespace)
        ]

    def _has_account(self, case: ReadyCase) -> bool:
        """Whether pods can be made: this version of the API wants the account's token to be there."""
        accounts = self.cluster.list("v1", "ServiceAccount", case.namespace)
        return any(JsonView(account).get_value("secrets") for account in accounts)

    def _pods(self, case: ReadyCase) -> list[KubeObject]:
        """The pods, once all that the workloads want are on a node."""
        workloads = [
            JsonView(w)
            for kind in ("Deployment", "StatefulSet")
            for w in self.cluster.list("apps/v1", kind, case.namespace)
        ]
        wanted = sum(workload.get_int("spec", "replicas") or 0 for workload in workloads)
        pods = self._all_pods(case)
        return pods if len(pods) == wanted and all(pod.get_text("spec", "nodeName") for pod in pods) else []

    def _available(self, case: ReadyCase) -> bool:
        deployments = [JsonView(item) for item in self.cluster.list("apps/v1", "Deployment", case.namespace)]
        return all(
            d.get_int("status", "availableReplicas") == d.get_int("spec", "replicas") for d in deployments
        )

    def _start(self, case: ReadyCase, pod: KubeObject) -> None:
        app, at = pod.labels["app"], self.now - STARTED
        crashed = case.told.get_child("crashed", app)
        if crashed:
            ended = self.now - timedelta(minutes=crashed.get_int("minutes") or 0)
            count, code = crashed.get_int("count") or 1, crashed.get_int("exit") or 1
            crash = Crash(crashed.get_text("reason"), code, ended - timedelta(seconds=20), ended, count)
            self.kubelets.crash(pod, at, crash, self.now)
            return
        restarted = case.told.get_child("restarted", app)
        if restarted:
            ended = self.now - timedelta(minutes=restarted.get_int("minutes") or 0)
            crash = Crash("Error", restarted.get_int("exit") or 0, at, ended, restarted.get_int("count") or 0)
            self.kubelets.restarted(pod, at, crash, ended + timedelta(seconds=4))
        else:
            self.kubelets.run(pod, at)
        digests = case.told.get_string_list("digests")
        if digests:
            self._pulled(pod, digests[self.started % len(digests)])
        self.started += 1

    def _pulled(self, pod: KubeObject, digest: str) -> None:
        """The image behind the tag was this one when the pod was started."""
        status = JsonView(self.cluster.get("v1", "Pod", pod.namespace, pod.name)).get_children(
            "status", "containerStatuses"
        )[0]
        name = status.get_text("image").rpartition(":")[0]
        statuses: list[JsonValue] = [{**status.raw, "imageID": f"{name}@sha256:{digest * 64}"}]
        self.cluster.patch_status("v1", "Pod", pod.namespace, pod.name, {"containerStatuses": statuses})

    def _tell(self, case: ReadyCase, pod: KubeObject) -> None:
        """The events and the log of a pod that was started."""
        app = pod.labels["app"]
        started = KubeObject(
            {**self.cluster.get("v1", "Pod", case.namespace, pod.name), "kind": "Pod"}, "pods"
        )
        for event in case.told.get_children("events"):
            if event.get_text("app") == app:
                self._event(started, event)
        lines = case.log(app, self.now, self._addresses(case))
        container = pod.get_children("spec", "containers")[0].get_text("name")
        self.cluster.write_log(case.namespace, pod.name, container, "\n".join(map(str, lines)))

    def _event(self, pod: KubeObject, event: JsonView) -> None:
        text = event.get_text("text").replace("{podip}", pod.get_text("status", "podIP"))
        first, last = (self.now - timedelta(minutes=event.get_int(key) or 0) for key in ("from", "to"))
        what = (event.get_text("type"), event.get_text("reason"), text)
        self.kubelets.event(pod, what, first=first, last=last, count=event.get_int("count") or 1)

    def _addresses(self, case: ReadyCase) -> dict[str, str]:
        services = [KubeObject(item) for item in self.cluster.list("v1", "Service", case.namespace)]
        return {service.name: service.get_text("spec", "clusterIP") for service in services}


def _placed(case: ReadyCase) -> list[Object]:
    """The manifests, each in the namespace of the case."""
    documents: list[Object] = [document for document in yaml.safe_load_all(case.objects) if document]
    return [
        {**each, "metadata": {**JsonView(each).get_child("metadata").raw, "namespace": case.namespace}}
        for each in documents
    ]
