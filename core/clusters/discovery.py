"""Discovers which resource types a Kubernetes API server serves.

The server is queried only as far as needed, and the result is cached for a few minutes. From version 1.26, a
server returns everything in two requests (aggregated discovery). An older server is queried group by group.

Each type is read in the preferred version of its group, unless `RICHER_VERSIONS` names a version with more
information.
"""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from interlock.core.clusters.transport import JSON_MEDIA_TYPE, Transport
from interlock.core.errors import Forbidden, InterlockError, NotServed, UnknownName, Unreachable
from interlock.core.evidence.gaps import report_failed_read, report_skipped_read
from interlock.core.formats.json_view import JsonView

AGGREGATED_DISCOVERY_ACCEPT = (
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
    "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json"
)
DISCOVERY_CACHE_SECONDS = 300.0
"""How long discovery results are cached. A new custom resource type appears within this time."""
RICHER_VERSIONS = {"horizontalpodautoscalers.autoscaling": ("v2", "v2beta2", "v2beta1")}
"""Versions that take precedence over a group's preferred version. autoscaling/v1 stores metrics and
conditions in annotations.
"""
_BUILT_IN_NAMES_BY_GROUP: dict[str, str] = {
    "": "pods po pod services svc service endpoints ep nodes no node namespaces ns namespace events ev event "
    "configmaps cm configmap secrets secret persistentvolumes pv persistentvolume persistentvolumeclaims pvc "
    "persistentvolumeclaim serviceaccounts sa serviceaccount resourcequotas quota resourcequota limitranges limits "
    "limitrange replicationcontrollers rc replicationcontroller",
    "apps": "deployments deploy deployment replicasets rs replicaset statefulsets sts statefulset daemonsets ds "
    "daemonset controllerrevisions controllerrevision",
    "batch": "jobs job cronjobs cj cronjob",
    "autoscaling": "horizontalpodautoscalers hpa horizontalpodautoscaler",
    "networking.k8s.io": "ingresses ing ingress networkpolicies netpol networkpolicy ingressclasses ingressclass",
    "policy": "poddisruptionbudgets pdb poddisruptionbudget",
    "storage.k8s.io": "storageclasses sc storageclass",
    "discovery.k8s.io": "endpointslices endpointslice",
}
_CUSTOM_GROUP_PATTERN = re.compile(r"[a-z0-9-]+(?:\.[a-z0-9-]+)+")
_BUILT_IN_GROUP_PATTERN = re.compile(r"[a-z]*|(?:[a-z]+|rbac\.authorization)\.k8s\.io")
_GROUP_BY_NAME = {name: group for group, names in _BUILT_IN_NAMES_BY_GROUP.items() for name in names.split()}


@dataclass(frozen=True)
class ResourceType:
    """A Kubernetes resource type as the server serves it."""

    group: str
    version: str
    plural: str
    kind: str
    namespaced: bool
    short_names: tuple[str, ...] = ()
    verbs: tuple[str, ...] = ()
    served_versions: tuple[str, ...] = field(default=(), compare=False)
    """Every version in which the server has it, if discovery found the type."""

    @property
    def full_name(self) -> str:
        """The plural name with its group, such as `deployments.apps`.

        For the core group it is only the plural name.
        """
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def group_version(self) -> str:
        """The group and version in the format of `apiVersion`."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def api_path(self) -> str:
        """The URL path of the type's API group and version."""
        return f"/apis/{self.group}/{self.version}" if self.group else f"/api/{self.version}"

    def matches_name(self, name: str) -> bool:
        """Return whether `name` is the plural, singular, kind, short name or full name of this type.

        Case is ignored. As for kubectl, the kind may have its group.
        """
        name = name.lower()
        kind = self.kind.lower()
        return name in {self.plural, kind, f"{kind}.{self.group}", self.full_name, *self.short_names}


@dataclass
class _CachedTypes:
    """The discovery results from one point in time.

    The object is replaced as a whole, so that a thread that is reading it is not disturbed.
    """

    at: float
    is_aggregated: bool | None = None
    versions: dict[str, list[str]] | None = None
    types_by_group: dict[str, list[ResourceType]] = field(default_factory=dict)
    problems_by_group: dict[str, str] = field(default_factory=dict)
    stale_groups: set[str] = field(default_factory=set)


_SHARED_LOAD_SECONDS = 2.0


class Discovery:
    """Queries a server for its resource types and caches them for five minutes.

    There is one per cluster and principal.
    """

    def __init__(self, transport: Transport, monotonic: Callable[[], float] = time.monotonic) -> None:
        self._transport = transport
        self._monotonic = monotonic
        self._cache = _CachedTypes(monotonic())
        self._load_lock = threading.Lock()

    @property
    def problems(self) -> list[str]:
        """The API groups whose types could not be read, each with the reason.

        An example is an API behind a broken service.
        """
        return [f"{group}: {error_message}" for group, error_message in self._cache.problems_by_group.items()]

    @property
    def unread_groups(self) -> list[str]:
        """The API groups that failed to list their types, when Interlock or the server itself asked them."""
        return sorted({*self._cache.problems_by_group, *self._cache.stale_groups})

    def resolve_resource_type(self, name: str) -> ResourceType:
        """Return the resource type that `name` refers to.

        Raises NotServed if the server does not serve it and `name` is a built-in type or includes an API
        group. Raises UnknownName for any other name that matches no type.
        """
        cache = self._get_unexpired_cache()
        plural, _, group = name.lower().partition(".")
        expected_group = group if "." in name else _GROUP_BY_NAME.get(plural)
        resource_type = (
            _find_resource_type_by_name(self._load_group_resource_types(cache, expected_group), name)
            if expected_group is not None
            else None
        )
        if resource_type is None and "." not in name:
            resource_type = _find_resource_type_by_name(self._load_all_resource_types(cache), name)
            if other_kinds := self.describe_other_kinds(name):
                report_skipped_read("cluster", other_kinds)
        if resource_type:
            return resource_type
        if expected_group is not None:
            self._report_group_problem(cache, expected_group)
            is_absent = _is_absent_custom_group(cache, plural, expected_group)
            raise self._mark_cached_error(
                NotServed(f"this server does not hold {name}"), proves_absence=is_absent
            )
        known_names = {
            known_name
            for known_type in self._load_all_resource_types(cache)
            for known_name in (known_type.plural, known_type.kind.lower(), *known_type.short_names)
        }
        is_absent = not (cache.problems_by_group or cache.stale_groups)
        raise self._mark_cached_error(UnknownName("kind", name, known_names), proves_absence=is_absent)

    def describe_other_kinds(self, name: str) -> str:
        """Name the other types that a custom kind without its group can mean. As in kubectl, the first is read."""
        if "." in name or name.lower() in _GROUP_BY_NAME:
            return ""
        matches = [known_type for known_type in self.list_resource_types() if known_type.matches_name(name)]
        if len(matches) < 2 or is_built_in_group(matches[0].group):
            return ""
        other_names = ", ".join(known_type.full_name for known_type in matches[1:])
        return f"{other_names} ({name!r} was read as {matches[0].full_name}; ask by the full name)"

    def _mark_cached_error(self, error: InterlockError, *, proves_absence: bool) -> InterlockError:
        """In a variable of the raising function, the error would keep all callers' data in a reference cycle."""
        error.proves_absence = proves_absence
        error.clear_cache = self._clear_cache
        return error

    def _clear_cache(self) -> None:
        self._cache = _CachedTypes(self._monotonic(), is_aggregated=self._cache.is_aggregated)

    def _report_group_problem(self, cache: _CachedTypes, group: str) -> None:
        """Record a gap if a type is missing only because its group could not be read, now or earlier."""
        if problem := cache.problems_by_group.get(group):
            report_failed_read("cluster", f"the API group {group}", Unreachable(problem))

    def list_resource_types(self) -> list[ResourceType]:
        """Return every resource type in the version in which it is read. The core group comes first."""
        return list(self._load_all_resource_types(self._get_unexpired_cache()))

    def _get_unexpired_cache(self) -> _CachedTypes:
        now = self._monotonic()
        if now - self._cache.at > DISCOVERY_CACHE_SECONDS:
            self._cache = _CachedTypes(now, is_aggregated=self._cache.is_aggregated)
        return self._cache

    def _load_all_resource_types(self, cache: _CachedTypes) -> Iterable[ResourceType]:
        return [
            resource_type
            for group in ["", *self._load_group_versions(cache)]
            for resource_type in self._load_group_resource_types(cache, group)
        ]

    def _load_group_versions(self, cache: _CachedTypes) -> dict[str, list[str]]:
        if cache.versions is None:
            document = self._fetch_discovery_root(cache, "/apis")
            if cache.is_aggregated:
                cache.types_by_group |= {
                    api_group.get_text("metadata", "name"): _parse_aggregated_group_types(api_group)
                    for api_group in document.get_children("items")
                }
                cache.stale_groups = {
                    api_group.get_text("metadata", "name")
                    for api_group in document.get_children("items")
                    for version in api_group.get_children("versions")
                    if version.get_text("freshness") == "Stale"
                }
                cache.versions = {
                    api_group.get_text("metadata", "name"): [] for api_group in document.get_children("items")
                }
            else:
                cache.versions = {
                    api_group.get_text("name"): list_versions_preferred_first(api_group)
                    for api_group in document.get_children("groups")
                }
        return cache.versions

    def _load_group_resource_types(self, cache: _CachedTypes, group: str) -> list[ResourceType]:
        if group in cache.types_by_group:
            return cache.types_by_group[group]
        # Parallel reads share one discovery. They wait only briefly, because each has a deadline of its own.
        has_lock = self._load_lock.acquire(timeout=_SHARED_LOAD_SECONDS)
        try:
            return self._fetch_missing_group(cache, group)
        finally:
            if has_lock:
                self._load_lock.release()

    def _fetch_missing_group(self, cache: _CachedTypes, group: str) -> list[ResourceType]:
        versions = self._load_group_versions(cache).get(group, []) if group else ["v1"]
        if group not in cache.types_by_group and not group:
            self._load_aggregated_core_types(cache)
        if group not in cache.types_by_group:
            resource_types = [
                resource_type
                for version in versions
                for resource_type in self._fetch_group_version_types(cache, group, version)
            ]
            cache.types_by_group[group] = _select_best_type_versions(resource_types)
        return cache.types_by_group[group]

    def _load_aggregated_core_types(self, cache: _CachedTypes) -> None:
        """Cache the core resource types from aggregated discovery, if the server supports it."""
        if cache.is_aggregated is False:
            return
        try:
            document = self._fetch_discovery_root(cache, "/api")
        except NotServed, Forbidden:
            return
        if cache.is_aggregated:
            cache.types_by_group[""] = [
                resource_type
                for group in document.get_children("items")
                for resource_type in _parse_aggregated_group_types(group)
            ]

    def _fetch_discovery_root(self, cache: _CachedTypes, path: str) -> JsonView:
        accept = JSON_MEDIA_TYPE if cache.is_aggregated is False else AGGREGATED_DISCOVERY_ACCEPT
        document = JsonView(
            self._transport.get(path, accept=accept).parse_document("kind", "groups", "versions")
        )
        cache.is_aggregated = document.get_text("kind") == "APIGroupDiscoveryList"
        return document

    def _fetch_group_version_types(self, cache: _CachedTypes, group: str, version: str) -> list[ResourceType]:
        path = f"/apis/{group}/{version}" if group else f"/api/{version}"
        try:
            document = JsonView(self._transport.get(path).parse_document("resources", "groupVersion"))
        except NotServed:
            return []
        except (Unreachable, Forbidden) as error:
            # One API behind a broken service must not hide the types of all other APIs.
            if not group:
                raise
            cache.problems_by_group[group] = error.message
            return []
        return [
            parse_resource_type(group, version, api_resource)
            for api_resource in document.get_children("resources")
            if "/" not in api_resource.get_text("name")
        ]


def is_built_in_group(group: str) -> bool:
    return bool(_BUILT_IN_GROUP_PATTERN.fullmatch(group))


def _is_absent_custom_group(cache: _CachedTypes, plural: str, group: str) -> bool:
    """A built-in kind is missing only from a recording. A name may also have a version before its group."""
    if plural in _GROUP_BY_NAME or not _CUSTOM_GROUP_PATTERN.fullmatch(group) or cache.versions is None:
        return False
    return cache.versions.keys().isdisjoint({group, group.partition(".")[2]})


def _find_resource_type_by_name(resource_types: Iterable[ResourceType], name: str) -> ResourceType | None:
    return next((resource_type for resource_type in resource_types if resource_type.matches_name(name)), None)


def _select_best_type_versions(resource_types: Iterable[ResourceType]) -> list[ResourceType]:
    """Return each resource type once, in the version that `RICHER_VERSIONS` prefers, or else the first."""
    best_by_plural: dict[str, ResourceType] = {}
    versions_by_plural: dict[str, list[str]] = {}
    for resource_type in resource_types:
        versions_by_plural.setdefault(resource_type.plural, []).append(resource_type.version)
        current_best = best_by_plural.setdefault(resource_type.plural, resource_type)
        if _rank_type_version(resource_type) < _rank_type_version(current_best):
            best_by_plural[resource_type.plural] = resource_type
    return [
        replace(best_type, served_versions=tuple(versions_by_plural[plural]))
        for plural, best_type in best_by_plural.items()
    ]


def _rank_type_version(resource_type: ResourceType) -> int:
    richer_versions = RICHER_VERSIONS.get(resource_type.full_name, ())
    return (
        richer_versions.index(resource_type.version)
        if resource_type.version in richer_versions
        else len(richer_versions)
    )


def list_versions_preferred_first(group: JsonView) -> list[str]:
    preferred_version = group.get_text("preferredVersion", "version")
    all_versions = [version_info.get_text("version") for version_info in group.get_children("versions")]
    return (
        [preferred_version, *(version for version in all_versions if version != preferred_version)]
        if preferred_version
        else all_versions
    )


def parse_resource_type(group: str, version: str, api_resource: JsonView) -> ResourceType:
    return ResourceType(
        group=group,
        version=version,
        plural=api_resource.get_text("name"),
        kind=api_resource.get_text("kind"),
        namespaced=bool(api_resource.get_bool("namespaced")),
        short_names=tuple(api_resource.get_string_list("shortNames")),
        verbs=tuple(api_resource.get_string_list("verbs")),
    )


def _parse_aggregated_group_types(group: JsonView) -> list[ResourceType]:
    """Parse the resource types of an APIGroupDiscovery, which lists its versions in order of preference."""
    group_name = group.get_text("metadata", "name")
    resource_types = (
        ResourceType(
            group=group_name,
            version=version.get_text("version"),
            plural=api_resource.get_text("resource"),
            kind=api_resource.get_text("responseKind", "kind"),
            namespaced=api_resource.get_text("scope") == "Namespaced",
            short_names=tuple(api_resource.get_string_list("shortNames")),
            verbs=tuple(api_resource.get_string_list("verbs")),
        )
        for version in group.get_children("versions")
        for api_resource in version.get_children("resources")
    )
    return _select_best_type_versions(resource_types)
