"""Lays the objects of a change over the live cluster, once before and once after the change."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from functools import cached_property

from interlock.core.assessment.live_objects import LiveObjects, Objects
from interlock.core.assessment.model import ChangeRule, FindingLevel
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, get_scale_target
from interlock.core.clusters.pod_template import (
    get_pod_spec,
    get_pod_template,
    list_spec_containers,
)
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.formats.json_view import JsonView

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
POD_OWNER_KINDS = (*WORKLOAD_KINDS, "Job", "Rollout")
_GROUPS_FROM_EXTENSIONS = ("apps", "networking.k8s.io", "policy")
"""The kinds of the group `extensions` moved to these, and their objects stayed the same."""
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
    is_measured: bool = False
    affected_names: tuple[str, ...] = ()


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
        autoscaler = next((entry for entry in autoscalers if get_scale_target(entry) == ref), None)
        return autoscaler or self._scaled_object_by_target.get(ref)

    @cached_property
    def _scaled_object_by_target(self) -> Objects:
        """KEDA's objects are not listed in the cluster, where each has a HorizontalPodAutoscaler."""
        return {
            get_scale_target(entry): entry for entry in self.rendered.values() if entry.kind == "ScaledObject"
        }

    def count_replicas(self, workload: KubeObject) -> int:
        """Return the number of pods at today's load."""
        ref = build_ref(workload)
        declared_count = workload.get_int("spec", "replicas")
        live_workload = self.live.find_object(ref) or workload
        live_count = live_workload.get_int("spec", "replicas") or 1
        if ref.kind == "DaemonSet":
            return live_workload.get_int("status", "desiredNumberScheduled") or 1
        if declared_count != 0 and (autoscaler := self.find_autoscaler(ref)):
            spec = autoscaler.get_child("spec")
            count = max(live_count, spec.get_int("minReplicas") or spec.get_int("minReplicaCount") or 1)
            return min(count, spec.get_int("maxReplicas") or spec.get_int("maxReplicaCount") or count)
        return live_count if declared_count is None else declared_count


class ClusterChange:
    """What a change does to one cluster. `is_pruned` says that a sync, and no direct request, deletes objects.

    `deployers` names the tool that deploys each object, where that is known. `unplaced_refs` are the objects
    whose namespace is only a guess.
    """

    def __init__(
        self,
        live: LiveObjects,
        before: Objects,
        after: Objects,
        environments: Mapping[ObjectRef, str],
        *,
        is_pruned: bool = True,
        deployers: Mapping[ObjectRef, str] | None = None,
        unplaced_refs: frozenset[ObjectRef] = frozenset(),
    ) -> None:
        self.deployers = deployers or {}
        self.unplaced_refs = unplaced_refs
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
        environments = self._environments_by_namespace.get(subject.namespace)
        environments = environments or set().union(*self._environments_by_namespace.values())
        return min(environments) if len(environments) == 1 else ""

    @cached_property
    def _environments_by_namespace(self) -> dict[str, set[str]]:
        environments: dict[str, set[str]] = {}
        for ref in self.refs:
            environments.setdefault(ref.namespace, set()).add(self._environments.get(ref, ""))
        return environments

    def name_namespace(self, ref: ObjectRef) -> str:
        """Name an object's namespace within a sentence, without stating a guess."""
        return "the namespace where it is deployed" if ref in self.unplaced_refs else ref.namespace

    def list_namespaces(self, *kinds: str) -> list[str]:
        """Return the namespaces in which an object of these kinds changes."""
        return sorted({ref.namespace for ref in self.refs if ref.kind in kinds and ref.namespace})

    def iter_versions(self, *kinds: str) -> Iterator[tuple[ObjectRef, KubeObject, KubeObject]]:
        """Yield each changed object before and after. An absent version is empty.

        An object that moves to another API group is removed, and another one is created.
        """
        absent = KubeObject({})
        for ref in self.sorted_refs:
            if kinds and ref.kind not in kinds:
                continue
            before = self.before.rendered.get(ref, absent)
            after = self.after.rendered.get(ref, absent)
            if has_same_group(before, after):
                yield ref, before, after
            else:
                yield ref, before, absent
                yield ref, absent, after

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


def has_same_group(first: KubeObject, second: KubeObject) -> bool:
    """Return whether two versions can be of one object. One without an `apiVersion` fits any group."""
    versions = [first.get_text("apiVersion"), second.get_text("apiVersion")]
    groups = {version.rpartition("/")[0] for version in versions if version}
    return len(groups) <= 1 or any(groups == {"extensions", group} for group in _GROUPS_FROM_EXTENSIONS)


def get_pod_labels(workload: JsonView) -> dict[str, str]:
    return get_pod_template(workload).get_string_map("metadata", "labels")


def list_containers(workload: JsonView) -> list[JsonView]:
    return list_spec_containers(get_pod_spec(workload))


def get_claim_size(claim: JsonView) -> Decimal:
    return parse_quantity(claim.get_value("spec", "resources", "requests", "storage")) or Decimal(0)


def name_object(ref: ObjectRef) -> str:
    """Name an object within a sentence, such as `the CronJob settle`."""
    return f"the {_NOUN_BY_KIND.get(ref.kind, ref.kind)} {ref.name}"
