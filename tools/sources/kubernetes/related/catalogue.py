"""Lists the objects that a walk can reach: custom resources of any kind, and the built-in objects around them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden, NotFound, NotServed, UnknownName
from interlock.core.evidence.gaps import Gap, report_error_gap, report_gap, waive_gaps

MAX_KINDS, MAX_OBJECTS_PER_KIND = 30, 200
_MAX_PARALLEL_LISTS = 8
_BUILT_IN_GROUPS = frozenset(
    [
        "apps",
        "batch",
        "autoscaling",
        "policy",
        "extensions",
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "apiregistration.k8s.io",
        "authentication.k8s.io",
        "authorization.k8s.io",
        "certificates.k8s.io",
        "coordination.k8s.io",
        "discovery.k8s.io",
        "events.k8s.io",
        "flowcontrol.apiserver.k8s.io",
        "internal.apiserver.k8s.io",
        "metrics.k8s.io",
        "networking.k8s.io",
        "node.k8s.io",
        "rbac.authorization.k8s.io",
        "resource.k8s.io",
        "scheduling.k8s.io",
        "storage.k8s.io",
        "storagemigration.k8s.io",
    ]
)
_POD_OWNING_RESOURCES = (
    "deployments",
    "statefulsets",
    "daemonsets",
    "replicasets",
    "cronjobs",
    "jobs",
    "pods",
)


def _is_custom_group(group: str) -> bool:
    return bool(group) and group not in _BUILT_IN_GROUPS and not group.endswith(".metrics.k8s.io")


def is_custom_object(kube_object: KubeObject) -> bool:
    group = kube_object.get_text("apiVersion").rpartition("/")[0]
    return bool(group) and group not in _BUILT_IN_GROUPS


class Catalogue:
    """The objects of one namespace, or of all, by kind. `limits` says what was not read."""

    def __init__(self, cluster: ClusterReads, namespace: str) -> None:
        self.cluster, self.namespace = cluster, namespace
        self.limits: list[str] = []
        self.custom_types = [
            resource_type
            for resource_type in cluster.discovery.list_resource_types()
            if _is_custom_group(resource_type.group) and "list" in (resource_type.verbs or ("list",))
        ]
        self._objects_by_resource: dict[tuple[str, str], Sequence[KubeObject]] = {}
        self._objects_by_name: dict[str, list[KubeObject]] = defaultdict(list)
        self._objects_by_owner: dict[str, list[KubeObject]] = defaultdict(list)
        self.custom_objects: list[KubeObject] = []
        self.complete_kinds: set[str] = set()
        """The custom kinds of which every object was read, so that a missing name certainly does not exist."""

    def load_custom_objects(self, hints: Iterable[str]) -> None:
        """List up to `MAX_KINDS` custom kinds. Those whose group or kind is in a hint come first."""
        hint_text = " ".join(hints).lower()
        self._report_unread_groups(hint_text)
        resource_types = sorted(
            self.custom_types,
            key=lambda candidate: (
                candidate.group not in hint_text,
                candidate.kind.lower() not in hint_text,
                candidate.full_name,
            ),
        )
        if unread_count := len(resource_types[MAX_KINDS:]):
            self.limits.append(
                report_gap(
                    "cluster", "budget", f"{unread_count} more custom kinds; name a kind to start from it"
                )
            )
        listings = map_in_threads(self._fetch_custom_objects, resource_types[:MAX_KINDS], _MAX_PARALLEL_LISTS)
        for resource_type, objects in zip(resource_types, listings, strict=False):
            self._index_objects(resource_type.full_name, self.namespace, objects)
            self.custom_objects += objects

    def load_pod_owners(self, namespace: str) -> None:
        """List the pods of a namespace and the built-in objects that own pods."""
        for resource in _POD_OWNING_RESOURCES if namespace else ():
            if (resource, namespace) not in self._objects_by_resource:
                self._index_objects(resource, namespace, self._fetch_objects(resource, namespace, None)[0])

    def find_named_objects(self, name: str, namespace: str) -> list[KubeObject]:
        """Return the objects with this name in the namespace, and the cluster-scoped ones."""
        return [entry for entry in self._objects_by_name.get(name, ()) if entry.namespace in (namespace, "")]

    def list_owned_objects(self, owner: KubeObject) -> list[KubeObject]:
        """Return the objects that `owner` owns, newest first."""
        owned_objects = self._objects_by_owner.get(_build_owner_key(owner.kind, owner.name), ())
        return sorted(
            (entry for entry in owned_objects if owner.namespace in (entry.namespace, "")),
            key=lambda entry: entry.get_text("metadata", "creationTimestamp"),
            reverse=True,
        )

    def _report_unread_groups(self, hint_text: str) -> None:
        """Name each custom group without discovery. A walk from a given start needs only those in its hints."""
        for group in filter(_is_custom_group, self.cluster.discovery.unread_groups):
            gap = Gap("cluster", "unreachable", f"the API group {group} (its kinds cannot be listed)")
            self.limits.append(report_gap(gap.source, gap.reason, gap.text))
            if hint_text and group not in hint_text:
                waive_gaps([gap])

    def _fetch_custom_objects(self, resource_type: ResourceType) -> Sequence[KubeObject]:
        namespace = self.namespace if resource_type.namespaced else ""
        objects, is_complete = self._fetch_objects(resource_type.full_name, namespace, MAX_OBJECTS_PER_KIND)
        if is_complete:
            self.complete_kinds.add(resource_type.kind)
        return objects

    def _fetch_objects(
        self, resource: str, namespace: str, limit: int | None
    ) -> tuple[Sequence[KubeObject], bool]:
        try:
            listing = self.cluster.list_objects(resource, namespace or None, limit=limit)
        except UnknownName, NotFound:
            return (), False
        except NotServed as error:
            self.limits.append(report_error_gap("cluster", error))
            return (), False
        except Forbidden:
            self.limits.append(report_gap("cluster", "denied", f"{resource}, which you may not list"))
            return (), False
        if not listing.complete:
            self.limits.append(f"only the first {len(listing.objects)} {resource} were read")
        return listing.objects, listing.complete

    def _index_objects(self, resource: str, namespace: str, objects: Sequence[KubeObject]) -> None:
        self._objects_by_resource[resource, namespace] = objects
        for kube_object in objects:
            self._objects_by_name[kube_object.name].append(kube_object)
            for owner in kube_object.get_children("metadata", "ownerReferences"):
                key = _build_owner_key(owner.get_text("kind"), owner.get_text("name"))
                self._objects_by_owner[key].append(kube_object)


def _build_owner_key(kind: str, name: str) -> str:
    return f"{kind}/{name}"
