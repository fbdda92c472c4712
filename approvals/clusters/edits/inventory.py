"""Lists what a deletion takes with it: all that a namespace holds, or all that an object owns.

A dry run does not show that. Only in an open namespace may the approvals list every kind, and they never list Secrets.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

from interlock.approvals.contract.context import ActionContext
from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, NotServed
from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import join_first_names

_UNLISTED_RESOURCES = ("secrets", "events", "events.events.k8s.io")
_PARALLEL_LISTS = 8
_MAX_NAMES_OF_KIND = 20


@dataclass(frozen=True)
class Inventory:
    """What goes with `subject`. The cluster is read once, on first use. Raises Unreachable if it does not answer."""

    subject: KubeObject
    context: ActionContext

    @property
    def is_namespace(self) -> bool:
        return not self.subject.namespace

    @property
    def namespace(self) -> str:
        return self.subject.namespace or self.subject.name

    @cached_property
    def objects(self) -> list[KubeObject]:
        """The metadata of each object that is deleted too. The list is empty outside an open namespace."""
        objects = [entry for listing in self._objects_by_resource.values() for entry in listing or ()]
        return objects if self.is_namespace else _list_dependants(self.subject, objects)

    @property
    def lasting_objects(self) -> list[KubeObject]:
        """Those that no controller would recreate. A new claim does not bring back the data."""
        return [
            entry
            for entry in self.objects
            if not entry.controller or entry.resource == "persistentvolumeclaims"
        ]

    @property
    def unread_kinds(self) -> list[str]:
        if not self._objects_by_resource:
            return []
        resources = [resource for resource, listing in self._objects_by_resource.items() if listing is None]
        return sorted({*resources, *self.context.cluster.discovery.unread_groups})

    def format_lines(self) -> tuple[str, ...]:
        """Return one line for each kind, and what was not read."""
        if not self._objects_by_resource:
            return ("any object that it owns is deleted too",)
        lines = []
        for kind, objects in sorted(group_items(self.objects, lambda entry: entry.kind).items()):
            names = join_first_names(sorted(entry.name for entry in objects), _MAX_NAMES_OF_KIND)
            lines.append(f"deleted with it: {kind} {names}")
        relation = "holds" if self.is_namespace else "owns"
        unread_names = join_first_names(["Secrets", *self.unread_kinds], _MAX_NAMES_OF_KIND)
        return (*lines, f"not read, and deleted too if it {relation} any: {unread_names}")

    @cached_property
    def _objects_by_resource(self) -> dict[str, tuple[KubeObject, ...] | None]:
        if not self.context.edits.is_open(self.namespace):
            return {}
        resource_types = filter(_is_listed_type, self.context.cluster.discovery.list_resource_types())
        resources = [resource_type.full_name for resource_type in resource_types]
        return dict(
            zip(resources, map_in_threads(self._list_metadata, resources, _PARALLEL_LISTS), strict=True)
        )

    def _list_metadata(self, resource: str) -> tuple[KubeObject, ...] | None:
        try:
            return self.context.cluster.list_metadata(resource, self.namespace, limit=None).objects
        except Forbidden, NotServed:
            return None


def _is_listed_type(resource_type: ResourceType) -> bool:
    is_stored = {"list", "delete"}.issubset(resource_type.verbs)
    return resource_type.namespaced and is_stored and resource_type.full_name not in _UNLISTED_RESOURCES


def _list_dependants(owner: KubeObject, candidates: list[KubeObject]) -> list[KubeObject]:
    """The garbage collector deletes an object once all its owners are gone."""
    deleted_uids = {owner.uid}
    dependants: list[KubeObject] = []
    while orphans := [entry for entry in candidates if _is_orphaned(entry, deleted_uids)]:
        dependants += orphans
        deleted_uids.update(entry.uid for entry in orphans)
    return dependants


def _is_orphaned(candidate: KubeObject, deleted_uids: set[str]) -> bool:
    owner_uids = {owner.get_text("uid") for owner in candidate.get_children("metadata", "ownerReferences")}
    return bool(owner_uids) and owner_uids <= deleted_uids and candidate.uid not in deleted_uids
