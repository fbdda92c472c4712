"""Reads a server's discovery documents, stores them unchanged, and finds the kinds that can be listed.

Each kind is taken in the preferred version of its group, or else in the first version that has it. A kind in
`RICHER_VERSIONS` may also be taken in a more detailed version. A group that does not respond is reported, and
its kinds are not guessed.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from pydantic import JsonValue

from interlock.core.clusters.discovery import (
    AGGREGATED_DISCOVERY_ACCEPT,
    RICHER_VERSIONS,
    ResourceType,
    list_versions_preferred_first,
    parse_resource_type,
)
from interlock.core.clusters.transport import Transport
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView

Document = dict[str, JsonValue]
MissingDataReporter = Callable[[str, str, str], None]


@dataclass(frozen=True, kw_only=True)
class ListableKind(ResourceType):
    """A kind that can be listed, with its discovery entry."""

    discovery_entry: JsonView
    columns: JsonValue = None
    is_extra_version: bool = False
    """True for a version that has more detail than the preferred version. Both versions are recorded."""

    @property
    def file_name(self) -> str:
        """The name of this kind's file in the recording, without the extension."""
        return f"{self.full_name}@{self.version}" if self.is_extra_version else self.full_name

    def build_manifest_entry(self, namespaces: list[str] | None) -> Document:
        """Build this kind's entry in `recorded.json`. `namespaces` is None if all namespaces were listed."""
        manifest_entry: Document = {
            "group": self.group,
            "version": self.version,
            "kind": self.kind,
            "plural": self.plural,
            "singular": self.discovery_entry.get_text("singularName"),
            "namespaced": self.namespaced,
            "shortNames": [*self.discovery_entry.get_string_list("shortNames")],
            "verbs": [*self.discovery_entry.get_string_list("verbs")],
            "categories": [*self.discovery_entry.get_string_list("categories")],
            "namespaces": None if namespaces is None else [*namespaces],
        }
        return manifest_entry if self.columns is None else {**manifest_entry, "printerColumns": self.columns}


@dataclass(frozen=True)
class ServerDiscovery:
    """A server's discovery documents, and the listable kinds in them."""

    version: Document
    groups: list[Document] = field(default_factory=list)
    resources: list[Document] = field(default_factory=list)
    kinds: list[ListableKind] = field(default_factory=list)
    aggregated: list[str] = field(default_factory=list)

    def to_json(self) -> Document:
        """Return the discovery documents as `recorded.json` stores them, with the versions of aggregated
        discovery if the server supports it.
        """
        documents: Document = {"groups": [*self.groups], "resources": [*self.resources]}
        return {**documents, "aggregated": [*self.aggregated]} if self.aggregated else documents


def fetch_server_discovery(transport: Transport, report_missing: MissingDataReporter) -> ServerDiscovery:
    """Fetch the server's discovery documents and listable kinds.

    A group version that does not respond is passed to `report_missing`. Raises Unreachable if the server is
    not a Kubernetes API or does not respond at all.
    """
    discovery = ServerDiscovery(version=transport.get("/version").parse_json())
    group_list = JsonView(transport.get("/apis", accept=AGGREGATED_DISCOVERY_ACCEPT).parse_json())
    if group_list.get_text("kind") == "APIGroupDiscoveryList":
        aggregated_version = group_list.get_text("apiVersion").rpartition("/")[2]
        discovery.aggregated.extend(["v2", "v2beta1"] if aggregated_version == "v2" else [aggregated_version])
        group_list = JsonView(transport.get("/apis").parse_json())
    discovery.groups.extend(dict(group.raw) for group in group_list.get_children("groups"))
    _discover_group_version_kinds(transport, discovery, "", "v1", report_missing)
    for group in group_list.get_children("groups"):
        for version in list_versions_preferred_first(group):
            _discover_group_version_kinds(
                transport, discovery, group.get_text("name"), version, report_missing
            )
    discovery.kinds.extend(_find_extra_version_kinds(discovery))
    return discovery


def _find_extra_version_kinds(discovery: ServerDiscovery) -> list[ListableKind]:
    """Return the kinds to record a second time, in a more detailed version from `RICHER_VERSIONS`.

    Interlock's tools read those versions. The first one that the server offers is used, unless the kind is
    already recorded in it.
    """
    kinds = []
    for kind in discovery.kinds:
        for version in RICHER_VERSIONS.get(kind.full_name, ()):
            discovery_entry = _find_discovery_entry(discovery, kind, version)
            if discovery_entry and version != kind.version:
                kinds.append(
                    replace(kind, version=version, discovery_entry=discovery_entry, is_extra_version=True)
                )
            if discovery_entry:
                break
    return kinds


def _find_discovery_entry(discovery: ServerDiscovery, kind: ListableKind, version: str) -> JsonView | None:
    resource_lists = [
        JsonView(document)
        for document in discovery.resources
        if document.get("groupVersion") == f"{kind.group}/{version}"
    ]
    entries = [entry for resource_list in resource_lists for entry in resource_list.get_children("resources")]
    return next((entry for entry in entries if entry.get_text("name") == kind.plural), None)


def attach_crd_printer_columns(kind: ListableKind, definitions: list[JsonView]) -> ListableKind:
    """Return the kind with the printer columns of its custom resource definition, if it has one."""
    for definition in definitions:
        spec = definition.get_child("spec")
        if (spec.get_text("group"), spec.get_text("names", "plural")) == (kind.group, kind.plural):
            version = next(
                (
                    crd_version
                    for crd_version in spec.get_children("versions")
                    if crd_version.get_text("name") == kind.version
                ),
                JsonView({}),
            )
            columns = version.get_value("additionalPrinterColumns") or spec.get_value(
                "additionalPrinterColumns"
            )
            return replace(kind, columns=columns)
    return kind


def _discover_group_version_kinds(
    transport: Transport,
    discovery: ServerDiscovery,
    group: str,
    version: str,
    report_missing: MissingDataReporter,
) -> None:
    try:
        document = transport.get(f"/apis/{group}/{version}" if group else f"/api/{version}").parse_json()
    except InterlockError as error:
        report_missing(f"*.{group}", "", f"discovery of {group}/{version} failed: {error.message}")
        return
    discovery.resources.append(document)
    known_kinds = {(kind.group, kind.plural) for kind in discovery.kinds}
    for discovery_entry in JsonView(document).get_children("resources"):
        is_listable = "list" in discovery_entry.get_string_list(
            "verbs"
        ) and "/" not in discovery_entry.get_text("name")
        if is_listable and (group, discovery_entry.get_text("name")) not in known_kinds:
            resource_type = parse_resource_type(group, version, discovery_entry)
            discovery.kinds.append(ListableKind(**vars(resource_type), discovery_entry=discovery_entry))
