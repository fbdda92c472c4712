"""Lays the objects of a change over the live cluster, once before and once after the change."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cached_property

from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.assessment.model import ChangeRule, FindingLevel
from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef, build_ref
from interlock.core.clusters.pod_template import get_pod_spec, get_pod_template
from interlock.core.clusters.quantities import parse_quantity

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
POD_OWNER_KINDS = (*WORKLOAD_KINDS, "Job", "Rollout")
_NOUN_BY_KIND = {
    "PersistentVolumeClaim": "volume claim",
    "PersistentVolume": "volume",
    "HorizontalPodAutoscaler": "autoscaler",
    "PodDisruptionBudget": "disruption budget",
    "Namespace": "namespace",
    "Pod": "pod",
}


@dataclass(frozen=True)
class Harm:
    """A finding about an object. Two are the same if they differ only in their wording."""

    rule: ChangeRule
    subject: ObjectRef
    text: str = field(compare=False)
    key: str = ""
    level: FindingLevel = "stop"
    is_final: bool = False


class ClusterState:
    """The cluster on one side of the change. For an object that the change leaves alone, the live one counts."""

    def __init__(self, live: LiveObjects, rendered: Objects, changed_refs: frozenset[ObjectRef]) -> None:
        self.live = live
        self.rendered = rendered
        self.changed_refs = changed_refs
        self._lists: dict[tuple[str, str], Objects] = {}

    def list_objects(self, kind: str, namespace: str) -> Objects:
        if (kind, namespace) not in self._lists:
            objects = {
                ref: entry
                for ref, entry in self.rendered.items()
                if ref.kind == kind and namespace in ("", ref.namespace)
            }
            live_objects = self.live.list_objects(kind, namespace) or {}
            objects |= {ref: entry for ref, entry in live_objects.items() if ref not in self.changed_refs}
            self._lists[kind, namespace] = objects
        return self._lists[kind, namespace]

    def find_object(self, ref: ObjectRef) -> KubeObject | None:
        if ref in self.changed_refs:
            return self.rendered.get(ref)
        return self.list_objects(ref.kind, ref.namespace).get(ref)

    def is_missing(self, ref: ObjectRef) -> bool:
        """Return whether the object is known not to exist."""
        if self.find_object(ref):
            return False
        return ref in self.changed_refs or self.live.list_objects(ref.kind, ref.namespace) is not None

    def list_workloads(self, namespace: str) -> Objects:
        if ("", namespace) not in self._lists:
            workloads = {
                ref: entry
                for ref, entry in self.rendered.items()
                if ref.kind in POD_OWNER_KINDS and ref.namespace == namespace
            }
            for kind in WORKLOAD_KINDS:
                workloads.update(self.list_objects(kind, namespace))
            self._lists["", namespace] = workloads
        return self._lists["", namespace]

    def select_backends(self, service: KubeObject) -> list[KubeObject]:
        selector = service.get_string_map("spec", "selector")
        workloads = self.list_workloads(service.namespace).values()
        return [
            entry for entry in workloads if selector and selector.items() <= get_pod_labels(entry).items()
        ]

    def find_autoscaler(self, ref: ObjectRef) -> KubeObject | None:
        autoscalers = self.list_objects("HorizontalPodAutoscaler", ref.namespace).values()
        return next((entry for entry in autoscalers if get_scale_target(entry) == ref), None)

    def count_replicas(self, workload: KubeObject) -> int:
        """Return the number of pods at today's load."""
        ref = build_ref(workload)
        declared_count = workload.get_int("spec", "replicas")
        live_workload = self.live.find_object(ref) or workload
        live_count = live_workload.get_int("spec", "replicas") or 1
        if ref.kind == "DaemonSet":
            return live_workload.get_int("status", "desiredNumberScheduled") or 1
        if declared_count != 0 and (autoscaler := self.find_autoscaler(ref)):
            count = max(live_count, autoscaler.get_int("spec", "minReplicas") or 1)
            return min(count, autoscaler.get_int("spec", "maxReplicas") or count)
        return live_count if declared_count is None else declared_count


class ClusterChange:
    """What a change does to one cluster. `is_pruned` says that a sync, and no direct request, deletes objects."""

    def __init__(
        self,
        live: LiveObjects,
        before: Objects,
        after: Objects,
        environments: Mapping[ObjectRef, str],
        *,
        is_pruned: bool = True,
    ) -> None:
        self.live = live
        self.is_pruned = is_pruned
        self.refs = frozenset(ref for ref in {*before, *after} if before.get(ref) != after.get(ref))
        self.before = ClusterState(live, before, self.refs)
        self.after = ClusterState(live, after, self.refs)
        self._environments = environments

    @cached_property
    def sorted_refs(self) -> list[ObjectRef]:
        return sorted(self.refs)

    def find_environment(self, subject: ObjectRef) -> str:
        if subject in self._environments:
            return self._environments[subject]
        neighbours = [ref for ref in self.refs if ref.namespace == subject.namespace]
        environments = {self._environments.get(ref, "") for ref in neighbours or self.refs}
        return environments.pop() if len(environments) == 1 else ""

    def list_namespaces(self, *kinds: str) -> list[str]:
        """Return the namespaces in which an object of these kinds changes."""
        return sorted({ref.namespace for ref in self.refs if ref.kind in kinds and ref.namespace})

    def iter_versions(self, *kinds: str) -> Iterator[tuple[ObjectRef, KubeObject, KubeObject]]:
        """Yield each changed object before and after. An absent version is empty."""
        absent = KubeObject({})
        for ref in self.sorted_refs:
            if not kinds or ref.kind in kinds:
                yield ref, self.before.rendered.get(ref, absent), self.after.rendered.get(ref, absent)

    def list_workload_versions(self, namespace: str) -> list[tuple[ObjectRef, KubeObject, KubeObject]]:
        """Return the workloads that exist both before and after, whether they change or not."""
        old_workloads = self.before.list_workloads(namespace)
        new_workloads = self.after.list_workloads(namespace)
        return [
            (ref, old_workloads[ref], new_workloads[ref])
            for ref in sorted(old_workloads.keys() & new_workloads)
        ]

    def iter_new_harms(
        self, check: Callable[[ClusterState, str], Iterable[Harm]], *kinds: str
    ) -> Iterator[Harm]:
        """Check each namespace in which these kinds change, and leave out the harms that it had before."""
        for namespace in self.list_namespaces(*kinds):
            old_harms = set(check(self.before, namespace))
            yield from (harm for harm in check(self.after, namespace) if harm not in old_harms)


def get_pod_labels(workload: JsonView) -> dict[str, str]:
    return get_pod_template(workload).get_string_map("metadata", "labels")


def list_containers(workload: JsonView) -> list[JsonView]:
    spec = get_pod_spec(workload)
    return [*spec.get_children("containers"), *spec.get_children("initContainers")]


def map_container_ports(containers: Iterable[JsonView]) -> dict[str, str]:
    """Return each declared port's number, by its name and by its number."""
    ports = (port for container in containers for port in container.get_children("ports"))
    return {
        name: port.get_text("containerPort")
        for port in ports
        for key in ("name", "containerPort")
        if (name := port.get_text(key))
    }


def get_scale_target(autoscaler: KubeObject) -> ObjectRef:
    target = autoscaler.get_child("spec", "scaleTargetRef")
    return ObjectRef(target.get_text("kind"), autoscaler.namespace, target.get_text("name"))


def get_claim_size(claim: JsonView) -> Decimal:
    return parse_quantity(claim.get_value("spec", "resources", "requests", "storage")) or Decimal(0)


def name_object(ref: ObjectRef) -> str:
    """Name an object within a sentence, such as `the CronJob settle`."""
    return f"the {_NOUN_BY_KIND.get(ref.kind, ref.kind)} {ref.name}"
