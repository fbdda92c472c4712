"""Finds objects by name alone.

The most likely kinds are tried first, and the server filters by name. The search for similar names reads only
metadata.

The API cannot search across kinds, so a lookup costs one small request per kind until the name is found. A
missing name costs one request for every kind that could have the requested attributes.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from interlock.core.clusters.namespace_fallback import is_partial_listing
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, Listing
from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.gaps import report_error_gap
from interlock.tools.sources.kubernetes.features import CONTAINER_SETTING_NAMES
from interlock.tools.sources.kubernetes.names import list_readable_metadata, suggest_similar_object_names

WORKLOAD_RESOURCES = ("deployments.apps", "statefulsets.apps", "daemonsets.apps")
_JOB_AND_POD_RESOURCES = ("cronjobs.batch", "jobs.batch", "pods")
LOOKUP_RESOURCES = (
    *WORKLOAD_RESOURCES,
    *_JOB_AND_POD_RESOURCES,
    "nodes",
    "services",
    "ingresses.networking.k8s.io",
    "horizontalpodautoscalers.autoscaling",
    "persistentvolumeclaims",
    "configmaps",
    "secrets",
    "resourcequotas",
    "persistentvolumes",
    "namespaces",
)
"""Resources that are searched, in this order, if no kind is given.

Pods come first if the name looks generated. The first resource that has the name is used.
"""
_POD_SPEC_RESOURCES = (*WORKLOAD_RESOURCES, *_JOB_AND_POD_RESOURCES)
_RESOURCES_BY_ATTRIBUTE: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(
        ("image", "tag", "service account", "missing", *CONTAINER_SETTING_NAMES), _POD_SPEC_RESOURCES
    ),
    **dict.fromkeys(("image before", "rollout"), WORKLOAD_RESOURCES),
    **dict.fromkeys(("node", "restarts"), (*WORKLOAD_RESOURCES, "pods")),
    "version": (*_POD_SPEC_RESOURCES, "nodes"),
    "ready replicas": WORKLOAD_RESOURCES,
    "replicas": (*WORKLOAD_RESOURCES, "horizontalpodautoscalers.autoscaling"),
    **dict.fromkeys(("schedule", "time zone", "last run", "suspended"), ("cronjobs.batch",)),
}
"""The resources that have each attribute. An attribute that is not listed may belong to any kind."""
# A generated name ends in a hash without vowels (apimachinery util/rand), or in a StatefulSet's ordinal.
_GENERATED_POD_NAME_PATTERN = re.compile(r".-(?:[bcdfghjklmnpqrstvwxz2456789]{5}|0|[1-9]\d{0,3})$")
_CLOSE_MATCH_RATIO = 0.85
"""Name similarity at which the search for similar names stops. It corresponds to one or two wrong letters."""


@dataclass(frozen=True)
class ObjectQuery:
    """A search for an object by name.

    `required_attributes` limits the search to kinds that have one of these attributes. `kind` is '', a kind
    or `workloads`.
    """

    name: str
    kind: str = ""
    namespace: str = ""
    required_attributes: tuple[str, ...] = ()

    @property
    def candidate_kinds(self) -> Sequence[str]:
        """The kinds to search, most likely first."""
        if self.kind == "workloads":
            return WORKLOAD_RESOURCES
        return (self.kind,) if self.kind else _list_likely_kinds(self.name, self.required_attributes)


@dataclass
class ObjectMatches:
    """The objects found under one name, with messages about kinds that could not be read.

    `is_complete` is true if no read was denied.
    """

    objects: list[KubeObject] = field(default_factory=list)
    limits: list[str] = field(default_factory=list)
    is_complete: bool = True


def find_objects_by_name(cluster: ClusterReads, object_query: ObjectQuery) -> ObjectMatches:
    """Return the objects with the query's name, from the first kind that has a match in the requested
    namespace.
    """
    matches = ObjectMatches()
    for kind in object_query.candidate_kinds:
        objects = _list_kind_objects_by_name(cluster, kind, object_query, matches)
        matches.objects = [
            kube_object for kube_object in objects if object_query.namespace in ("", kube_object.namespace)
        ]
        if matches.objects:
            break
    return matches


def find_same_name_objects_elsewhere(cluster: ClusterReads, object_query: ObjectQuery) -> list[KubeObject]:
    """Return objects with the query's name from other namespaces, or else of other kinds.

    Use this after the query itself found nothing. Other namespaces are searched only if the query gave a
    namespace, and other kinds only if it gave a kind.
    """
    all_namespaces_query = replace(object_query, namespace="")
    objects = find_objects_by_name(cluster, all_namespaces_query).objects if object_query.namespace else []
    return objects or (
        find_objects_by_name(cluster, replace(all_namespaces_query, kind="")).objects
        if object_query.kind
        else []
    )


def find_similarly_named_objects(
    cluster: ClusterReads, object_query: ObjectQuery, max_count: int
) -> list[KubeObject]:
    """Return the objects with the most similar names.

    The search stops at the first kind that has an almost identical name.
    """
    candidates: list[KubeObject] = []
    for kind in object_query.candidate_kinds:
        kind_objects = list_readable_metadata(cluster, kind)
        candidates += kind_objects
        if any(
            difflib.SequenceMatcher(None, object_query.name, kube_object.name).ratio() >= _CLOSE_MATCH_RATIO
            for kube_object in kind_objects
        ):
            break
    similar_names = suggest_similar_object_names(
        object_query.name, [kube_object.name for kube_object in candidates]
    )
    return [kube_object for name in similar_names for kube_object in candidates if kube_object.name == name][
        :max_count
    ]


def describe_similar_objects(cluster: ClusterReads, name: str, namespace: str) -> tuple[str, ...]:
    """Return a limit for an empty result if no workload or pod has the name, but one has a similar name."""
    kinds = (*WORKLOAD_RESOURCES, "pods") if name else ()
    names = [
        kube_object.name for kind in kinds for kube_object in list_readable_metadata(cluster, kind, namespace)
    ]
    similar_names = [] if name in names else suggest_similar_object_names(name, names)
    return (
        (f"no workload is named {name}; did you mean {' or '.join(similar_names)}?",) if similar_names else ()
    )


def _list_likely_kinds(name: str, required_attributes: Sequence[str]) -> Sequence[str]:
    kind_groups = [
        _RESOURCES_BY_ATTRIBUTE.get(attribute, LOOKUP_RESOURCES) for attribute in required_attributes
    ]
    kinds: Iterable[str] = [
        kind
        for kind in LOOKUP_RESOURCES
        if not kind_groups or any(kind in kind_group for kind_group in kind_groups)
    ]
    return (
        sorted(kinds, key=lambda kind: kind != "pods")
        if _GENERATED_POD_NAME_PATTERN.search(name)
        else list(kinds)
    )


def _list_kind_objects_by_name(
    cluster: ClusterReads, kind: str, object_query: ObjectQuery, matches: ObjectMatches
) -> Iterable[KubeObject]:
    """Return all objects of one kind that have the query's name.

    If the kind cannot be read, a limit is added to `matches`. The error is raised only if the query asked for
    this kind.
    """
    try:
        listing = _list_with_all_namespaces_fallback(
            cluster, kind, object_query.namespace, build_name_field_selector(object_query.name)
        )
    except (NotServed, Forbidden) as error:
        if kind == object_query.kind:
            raise
        matches.is_complete = matches.is_complete and not isinstance(error, Forbidden)
        matches.limits.append(report_error_gap("cluster", error))
        return ()
    matches.is_complete = matches.is_complete and not is_partial_listing(listing.warnings)
    return listing.objects


def _list_with_all_namespaces_fallback(
    cluster: ClusterReads, kind: str, namespace: str, field_selector: str
) -> Listing:
    """List objects in the namespace, or in all namespaces if the kind is not served there.

    The namespace is tried first because some users may read only that namespace. A recording may have the
    kind only in other namespaces.
    """
    try:
        return cluster.list_objects(kind, namespace or None, field_selector=field_selector)
    except NotServed:
        if not namespace:
            raise
        return cluster.list_objects(kind, field_selector=field_selector)
