"""Builds the discovery documents of a replay as a Kubernetes API server would.

These are the documents under /api and /apis, plain or aggregated. Only recorded resources are included.
Resources that can never be listed (reviews, bindings) are also included if the recorder stored their
discovery entries.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from interlock.replay.files.dump import Dump
from interlock.replay.kinds import BUILT_IN_KINDS, Kind

Json = dict[str, Any]
AGGREGATED_DISCOVERY_GROUP = "apidiscovery.k8s.io"
SCALABLE_RESOURCES = {
    ("apps", "deployments"),
    ("apps", "replicasets"),
    ("apps", "statefulsets"),
    ("", "replicationcontrollers"),
}
RESOURCES_WITHOUT_STATUS = {
    "configmaps",
    "endpoints",
    "events",
    "limitranges",
    "secrets",
    "serviceaccounts",
    "podtemplates",
}
_GROUP_ORDER = {group: position for position, (group, _) in enumerate(reversed(BUILT_IN_KINDS))}


@dataclass(frozen=True)
class DiscoveryCatalogue:
    """The discovery documents of one recording."""

    groups: tuple[Json, ...]  # APIGroup documents, without the core group
    resource_lists: dict[str, Json]  # groupVersion -> APIResourceList

    def build_aggregated_discovery(self, *, core: bool, version: str) -> Json:
        """Build the APIGroupDiscoveryList for the core group (`/api`) or for all other groups (`/apis`)."""
        versions_by_group = (
            [("", ["v1"])]
            if core
            else [
                (api_group["name"], [version_entry["version"] for version_entry in api_group["versions"]])
                for api_group in self.groups
            ]
        )
        items = [self._build_aggregated_group(group, versions) for group, versions in versions_by_group]
        kind = "APIGroupDiscoveryList"
        return {
            "kind": kind,
            "apiVersion": f"{AGGREGATED_DISCOVERY_GROUP}/{version}",
            "metadata": {},
            "items": items,
        }

    def _build_aggregated_group(self, group: str, versions: list[str]) -> Json:
        lists_by_version = [
            (version, self.resource_lists.get(f"{group}/{version}" if group else version, {"resources": []}))
            for version in versions
        ]
        version_entries = [
            {
                "version": version,
                "freshness": "Current",
                "resources": _convert_to_aggregated_resources(group, version, resource_list["resources"]),
            }
            for version, resource_list in lists_by_version
        ]
        metadata = {"name": group, "creationTimestamp": None} if group else {"creationTimestamp": None}
        return {"metadata": metadata, "versions": version_entries}


def build_discovery_catalogue(dump: Dump) -> DiscoveryCatalogue:
    """Build the discovery documents for the resources in a dump."""
    resource_lists: dict[str, Json] = {}
    resources_by_version = _select_served_resources(dump)
    for group_version in {kind.group_version for kind in dump.all_kinds} | set(resources_by_version):
        resources = [
            *_iter_api_resource_entries(dump, group_version, resources_by_version.get(group_version, []))
        ]
        resources.sort(key=lambda resource: str(resource["name"]))
        header_fields = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group_version}
        if group_version == "v1":
            del header_fields["apiVersion"]
        resource_lists[group_version] = {**header_fields, "resources": resources}
    return DiscoveryCatalogue(tuple(_iter_api_groups(dump, resource_lists)), resource_lists)


def _select_served_resources(dump: Dump) -> dict[str, list[Json]]:
    """Select the recorded discovery entries to serve: recorded resources, their subresources, and resources
    that cannot be listed.
    """
    resources: dict[str, list[Json]] = {}
    for document in dump.recording_metadata.resource_lists if dump.recording_metadata else ():
        served_resources = [
            resource
            for resource in document["resources"]
            if _should_serve_resource(dump, document["groupVersion"], resource, document)
        ]
        if served_resources:
            resources[document["groupVersion"]] = served_resources
    return resources


def _should_serve_resource(dump: Dump, group_version: str, resource: Json, document: Json) -> bool:
    group, _, version = group_version.rpartition("/")
    plural, _, _ = str(resource["name"]).partition("/")
    if (group, plural) in dump.kinds:
        return dump.find_recorded_kind(group, version, plural) is not None
    parent = next((candidate for candidate in document["resources"] if candidate["name"] == plural), resource)
    return "list" not in (parent.get("verbs") or ())


def _iter_api_resource_entries(
    dump: Dump, group_version: str, recorded_entries: list[Json]
) -> Iterable[Json]:
    yield from recorded_entries
    recorded_names = {resource["name"] for resource in recorded_entries}
    for kind in dump.all_kinds:
        if kind.group_version == group_version and kind.plural not in recorded_names:
            yield _build_api_resource_entry(kind)
            yield from (
                _build_subresource_entry(kind, *subresource) for subresource in _iter_known_subresources(kind)
            )


def _build_api_resource_entry(kind: Kind) -> Json:
    api_resource: Json = {"name": kind.plural, "singularName": kind.singular, "namespaced": kind.namespaced}
    api_resource |= {"kind": kind.kind, "verbs": list(kind.verbs)}
    api_resource |= {"shortNames": list(kind.short_names)} if kind.short_names else {}
    return api_resource | ({"categories": list(kind.categories)} if kind.categories else {})


def _iter_known_subresources(kind: Kind) -> Iterable[tuple[str, Json, list[str]]]:
    if kind.key == ("", "pods"):
        yield "log", {"kind": "Pod"}, ["get"]
    if kind.key in SCALABLE_RESOURCES:
        yield "scale", {"group": "autoscaling", "version": "v1", "kind": "Scale"}, ["get", "patch", "update"]
    if kind.key in BUILT_IN_KINDS and kind.plural not in RESOURCES_WITHOUT_STATUS:
        yield "status", {"kind": kind.kind}, ["get", "patch", "update"]


def _build_subresource_entry(kind: Kind, name: str, response_kind: Json, verbs: list[str]) -> Json:
    api_resource = {"name": f"{kind.plural}/{name}", "singularName": "", "namespaced": kind.namespaced}
    return {**api_resource, **response_kind, "verbs": verbs}


def _iter_api_groups(dump: Dump, resource_lists: dict[str, Json]) -> Iterable[Json]:
    """Yield an APIGroup document for each group except the core group.

    They are sorted by recorded order, then by the order of `BUILT_IN_KINDS`, then by name.
    """
    versions_by_group: dict[str, list[str]] = {}
    for group_version in resource_lists:
        group, _, version = group_version.rpartition("/")
        if group:
            versions_by_group.setdefault(group, []).append(version)
    recorded_groups = {
        str(api_group["name"]): api_group
        for api_group in (dump.recording_metadata.groups if dump.recording_metadata else ())
    }
    recorded_order = {name: position for position, name in enumerate(recorded_groups)}
    for name in sorted(
        versions_by_group,
        key=lambda group_name: (
            recorded_order.get(group_name, len(recorded_order)),
            -_GROUP_ORDER.get(group_name, -1),
            group_name,
        ),
    ):
        yield _build_api_group(name, versions_by_group[name], recorded_groups.get(name))


def _build_api_group(name: str, versions: list[str], recorded_group: Json | None) -> Json:
    recorded_versions = (
        [version_entry["version"] for version_entry in recorded_group["versions"]] if recorded_group else []
    )
    ordered_versions = [version for version in recorded_versions if version in versions] + sorted(
        set(versions) - set(recorded_versions), key=_build_version_sort_key
    )
    recorded_preference = (recorded_group or {}).get("preferredVersion", {}).get("version")
    preferred_version = recorded_preference if recorded_preference in versions else ordered_versions[0]
    version_entries = [
        {"groupVersion": f"{name}/{version}", "version": version} for version in ordered_versions
    ]
    return {
        "name": name,
        "versions": version_entries,
        "preferredVersion": {"groupVersion": f"{name}/{preferred_version}", "version": preferred_version},
    }


def _build_version_sort_key(version: str) -> tuple[bool, bool, str]:
    """Return a sort key that puts stable versions first, then beta, then alpha."""
    return ("alpha" in version, "beta" in version, version)


def _convert_to_aggregated_resources(group: str, version: str, resources: list[Json]) -> list[Json]:
    subresources_by_plural: dict[str, list[Json]] = {}
    for resource in resources:
        plural, slash, subresource_name = str(resource["name"]).partition("/")
        if slash:
            subresource_entry = {
                "subresource": subresource_name,
                "responseKind": _build_response_kind(group, version, resource),
                "verbs": resource["verbs"],
            }
            subresources_by_plural.setdefault(plural, []).append(subresource_entry)
    return [
        _build_aggregated_resource_entry(group, version, parent_resource, subresources_by_plural)
        for parent_resource in resources
        if "/" not in parent_resource["name"]
    ]


def _build_aggregated_resource_entry(
    group: str, version: str, resource: Json, subresources_by_plural: dict[str, list[Json]]
) -> Json:
    aggregated_entry: Json = {
        "resource": resource["name"],
        "responseKind": _build_response_kind(group, version, resource),
    }
    aggregated_entry |= {"scope": "Namespaced" if resource["namespaced"] else "Cluster"}
    aggregated_entry |= {
        "singularResource": resource.get("singularName") or str(resource["kind"]).lower(),
        "verbs": resource["verbs"],
    }
    aggregated_entry |= {key: resource[key] for key in ("shortNames", "categories") if resource.get(key)}
    return aggregated_entry | (
        {"subresources": subresources_by_plural[resource["name"]]}
        if resource["name"] in subresources_by_plural
        else {}
    )


def _build_response_kind(group: str, version: str, resource: Json) -> Json:
    return {
        "group": resource.get("group", group),
        "version": resource.get("version", version),
        "kind": resource["kind"],
    }
