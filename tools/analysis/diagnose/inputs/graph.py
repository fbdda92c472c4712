"""The object graph: pods, events and ownership, indexed by owner, name and node."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from datetime import timedelta
from functools import cached_property

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.formats.mappings import group_items
from interlock.tools.analysis.diagnose.inputs.names import (
    infer_cronjob_name,
    infer_deployment_name,
    infer_pod_owner_names,
)
from interlock.tools.analysis.diagnose.inputs.object_lists import ObjectLists
from interlock.tools.analysis.diagnose.inputs.views import Event, Pod, is_pod_healthy

WORKLOAD_KINDS = ("deployments", "statefulsets", "daemonsets", "jobs", "cronjobs")


@dataclass
class ObjectGraph(ObjectLists):
    """Cluster objects and their owners. Indexes are built on first use and dropped when a namespace is added."""

    _pods_by_namespace: dict[str, tuple[Pod, ...]] = field(default_factory=dict)
    _workload_by_replicaset: dict[tuple[ObjectRef, str], ObjectRef] = field(default_factory=dict)
    """A cache of each ReplicaSet's workload, which is looked up for every pod."""

    @cached_property
    def workloads(self) -> dict[ObjectRef, KubeObject]:
        """The Deployments, StatefulSets, DaemonSets, Jobs and CronJobs by reference."""
        return {
            build_ref(workload): workload for kind in WORKLOAD_KINDS for workload in self.list_objects(kind)
        }

    @cached_property
    def replicasets(self) -> dict[ObjectRef, KubeObject]:
        """The ReplicaSets by reference."""
        return {build_ref(replicaset): replicaset for replicaset in self.list_objects("replicasets")}

    @cached_property
    def _replicasets_by_owner(self) -> dict[ObjectRef, list[KubeObject]]:
        index: dict[ObjectRef, list[KubeObject]] = defaultdict(list)
        for ref, replicaset in self.replicasets.items():
            if replicaset.controller:
                index[ObjectRef(replicaset.controller[0], ref.namespace, replicaset.controller[1])].append(
                    replicaset
                )
        return index

    def list_workload_replicasets(self, workload: ObjectRef) -> list[KubeObject]:
        """Return the ReplicaSets that a workload owns."""
        return self._replicasets_by_owner.get(workload, [])

    @cached_property
    def pods(self) -> tuple[Pod, ...]:
        """The pods in the examined namespaces, each with its workload."""
        for namespace in self.namespaces:
            if namespace not in self._pods_by_namespace:
                pod_objects = self._read_cached_objects("pods", namespace) or ()
                self._pods_by_namespace[namespace] = tuple(
                    Pod(pod_object, self.resolve_pod_workload(pod_object), is_pod_healthy(pod_object))
                    for pod_object in pod_objects
                )
        return tuple(pod for namespace in self.namespaces for pod in self._pods_by_namespace[namespace])

    @cached_property
    def pod_by_ref(self) -> dict[ObjectRef, Pod]:
        """Pods by reference."""
        return {pod.ref: pod for pod in self.pods}

    @cached_property
    def pod_by_name(self) -> dict[str, Pod]:
        """The pods by name only, for sources that do not report a namespace."""
        return {pod.raw.name: pod for pod in self.pods}

    @cached_property
    def workload_names(self) -> frozenset[str]:
        return frozenset(ref.name for ref in self.workloads)

    @cached_property
    def _pods_by_workload(self) -> dict[ObjectRef, list[Pod]]:
        return group_items(self.pods, lambda pod: pod.workload)

    def list_workload_pods(self, workload: ObjectRef) -> list[Pod]:
        return self._pods_by_workload.get(workload, [])

    @cached_property
    def events(self) -> tuple[Event, ...]:
        """The events, oldest first."""
        fallback_time = self.now - timedelta(days=3650)
        return tuple(
            sorted(
                map(Event, self.list_objects("events")), key=lambda event: event.last_seen or fallback_time
            )
        )

    @cached_property
    def _events_by_object(self) -> dict[ObjectRef, list[Event]]:
        return group_items(self.events, lambda event: event.subject)

    def list_events_about(self, ref: ObjectRef) -> list[Event]:
        """Return the events about one object, oldest first."""
        return self._events_by_object.get(ref, [])

    @cached_property
    def _events_by_node(self) -> dict[str, list[Event]]:
        index: dict[str, list[Event]] = defaultdict(list)
        cluster_events = map(Event, self._read_cached_objects("events", "default", quiet=True) or ())
        for event in (*self.events, *cluster_events):
            if event.subject.kind == "Node":
                index[event.subject.name].append(event)
        return index

    def list_node_events(self, node: str) -> list[Event]:
        """Return the events about a node. The API stores them in the namespace `default`."""
        return self._events_by_node.get(node, [])

    def is_event_recent(self, event: Event, max_age: timedelta | None = None) -> bool:
        """Return whether the event was last seen within `max_age`, which defaults to the diagnosis window."""
        return event.last_seen is not None and self.now - event.last_seen <= (max_age or self.window)

    def resolve_pod_workload(self, pod: KubeObject) -> ObjectRef:
        """Return the workload that a pod belongs to, or the pod itself if it is standalone.

        A pod without an owner is assigned to a known workload if its name fits that workload.
        """
        owner = pod.controller
        if owner is None or owner[0] == "Node":  # the mirror pod of a static pod is owned by its node
            pod_ref = ObjectRef("Pod", pod.namespace, pod.name)
            return self._infer_workload_from_pod_name(pod_ref) or pod_ref
        kind, name = owner
        return self.resolve_owning_workload(
            ObjectRef(kind, pod.namespace, name), pod.labels.get("pod-template-hash", "")
        )

    def resolve_owning_workload(self, ref: ObjectRef, template_hash: str = "") -> ObjectRef:
        """Return the top-level workload of an object, or the object itself if it has none.

        This is a ReplicaSet's Deployment, a Job's CronJob, or a pod's workload.
        """
        if ref.kind == "ReplicaSet":
            return self._get_cached_replicaset_workload(ref, template_hash)
        if ref.kind == "Job":
            return self._resolve_job_workload(ref)
        if ref.kind == "Pod":
            pod = self.pod_by_ref.get(ref)
            return pod.workload if pod else self._infer_workload_from_pod_name(ref) or ref
        return ref

    def _get_cached_replicaset_workload(self, ref: ObjectRef, template_hash: str) -> ObjectRef:
        key = (ref, template_hash)
        if key not in self._workload_by_replicaset:
            self._workload_by_replicaset[key] = self._resolve_replicaset_workload(ref, template_hash)
        return self._workload_by_replicaset[key]

    def _resolve_replicaset_workload(self, ref: ObjectRef, template_hash: str) -> ObjectRef:
        replicaset = (self.get_objects_by_name("replicasets", ref.namespace) or {}).get(ref.name)
        owner = replicaset.controller if replicaset else None
        if owner:
            return ObjectRef(owner[0], ref.namespace, owner[1])
        deployment_name = infer_deployment_name(ref.name, template_hash)
        return (
            ObjectRef("Deployment", ref.namespace, deployment_name)
            if deployment_name and replicaset is None
            else ref
        )

    def _resolve_job_workload(self, ref: ObjectRef) -> ObjectRef:
        job = (self.get_objects_by_name("jobs", ref.namespace) or {}).get(ref.name)
        owner = job.controller if job else None
        if owner:
            return ObjectRef(owner[0], ref.namespace, owner[1])
        cronjob = ObjectRef("CronJob", ref.namespace, infer_cronjob_name(ref.name))
        return cronjob if cronjob in self.workloads else ref

    def _infer_workload_from_pod_name(self, pod: ObjectRef) -> ObjectRef | None:
        for owner_name in infer_pod_owner_names(pod.name):
            for kind in ("Deployment", "StatefulSet", "DaemonSet", "Job"):
                if ObjectRef(kind, pod.namespace, owner_name) in self.workloads:
                    return self.resolve_owning_workload(ObjectRef(kind, pod.namespace, owner_name))
        return None

    @cached_property
    def services(self) -> dict[ObjectRef, KubeObject]:
        """The Services by reference."""
        return {build_ref(service): service for service in self.list_objects("services")}

    def list_service_pods(self, service: ObjectRef) -> list[Pod]:
        """Return the pods that a Service selects."""
        service_object = self.services.get(service)
        selector = service_object.get_string_map("spec", "selector") if service_object else {}
        if not selector:
            return []
        key, value = next(iter(selector.items()))
        candidates = self._pods_by_label.get((service.namespace, key, value), [])
        return [pod for pod in candidates if selector.items() <= pod.raw.labels.items()]

    @cached_property
    def _template_labels_by_namespace(self) -> dict[str, list[tuple[ObjectRef, dict[str, str]]]]:
        """The pod template labels of each workload, by namespace."""
        index: dict[str, list[tuple[ObjectRef, dict[str, str]]]] = defaultdict(list)
        for ref, workload in self.workloads.items():
            index[ref.namespace].append(
                (ref, workload.get_string_map("spec", "template", "metadata", "labels"))
            )
        return index

    @cached_property
    def _workloads_by_service(self) -> dict[ObjectRef, list[ObjectRef]]:
        """The cache of `list_service_workloads`."""
        return {}

    def list_service_workloads(self, service: ObjectRef) -> list[ObjectRef]:
        """Return the workloads whose pods or pod templates a Service selects."""
        if service not in self._workloads_by_service:
            service_object = self.services.get(service)
            selector = (service_object.get_string_map("spec", "selector") if service_object else {}).items()
            selected_workloads = {pod.workload for pod in self.list_service_pods(service)}
            templates = self._template_labels_by_namespace[service.namespace] if selector else []
            selected_workloads |= {ref for ref, labels in templates if selector <= labels.items()}
            self._workloads_by_service[service] = sorted(selected_workloads)
        return self._workloads_by_service[service]

    @cached_property
    def _pods_by_label(self) -> dict[tuple[str, str, str], list[Pod]]:
        index: dict[tuple[str, str, str], list[Pod]] = defaultdict(list)
        for pod in self.pods:
            for key, value in pod.raw.labels.items():
                index[(pod.raw.namespace, key, value)].append(pod)
        return index
