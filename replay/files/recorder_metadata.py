"""Reads `recorded.json`, in which our recorder lists the resources that it recorded and those that it could
not record.

The format version is 1. Any other version is refused.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from interlock.core.errors import BadInput
from interlock.core.formats.text_stream import convert_to_utf8
from interlock.replay.files.paths import read_regular_file
from interlock.replay.kinds import READ_WRITE_VERBS, Kind, PrinterColumn

METADATA_FILE_NAME = "recorded.json"
FORMAT_VERSION = 1


@dataclass(frozen=True)
class RecordingMetadata:
    """The recorder's description of a recording.

    For each resource, `scopes` holds the namespaces that were listed one by one, or None if all were listed
    at once.
    """

    version: Mapping[str, str] = field(default_factory=dict)
    kinds: tuple[Kind, ...] = ()
    scopes: Mapping[tuple[str, str], frozenset[str] | None] = field(default_factory=dict)
    namespaces: frozenset[str] = frozenset()
    refusal_reasons: Mapping[tuple[str, str], str] = field(default_factory=dict)
    groups: tuple[dict[str, Any], ...] = ()
    resource_lists: tuple[dict[str, Any], ...] = ()
    aggregated: tuple[str, ...] = ()
    """The versions of aggregated discovery that the server supported. Kubernetes added this feature in 1.26.
    """
    openapi: str = ""
    """The name of the file with the OpenAPI definitions, or '' if none were recorded."""
    log_refusals: Mapping[str, str] = field(default_factory=dict)
    """The server's error message for each unavailable log (status 400), by log file."""


def read_recording_metadata(folder: Path) -> RecordingMetadata | None:
    """Read `recorded.json` in `folder`.

    Return None if there is none, which means that our recorder did not make the folder.

    Raises BadInput if the file is unreadable or has a different format version.
    """
    path = folder / METADATA_FILE_NAME
    if not path.exists() and not path.is_symlink():
        return None
    try:
        document = json.loads(convert_to_utf8(read_regular_file(path)))
        return _parse_recording_metadata(path, document)
    except (OSError, ValueError, RecursionError, KeyError, TypeError, AttributeError) as error:
        raise BadInput(f"{path} is not a recorder's account: {error!r}", hint="record again") from error


def _parse_recording_metadata(path: Path, document: dict[str, Any]) -> RecordingMetadata:
    if document.get("formatVersion") != FORMAT_VERSION:
        raise BadInput(
            f"{path} has format version {document.get('formatVersion')!r}, this reads {FORMAT_VERSION}"
        )
    resources = document.get("resources") or []
    kinds = [_parse_resource_kind(resource) for resource in resources]
    kinds += [
        _parse_resource_kind(resource, is_extra_version=True)
        for resource in document.get("furtherVersions") or []
    ]
    scopes = map(_parse_recorded_namespaces, [*resources, *(document.get("furtherVersions") or [])])
    discovery = document.get("discovery") or {}
    groups, resource_lists = _split_discovery_documents(discovery)
    return RecordingMetadata(
        version=document.get("version") or {},
        kinds=tuple(kinds),
        scopes=dict(zip((kind.storage_key for kind in kinds), scopes, strict=True)),
        namespaces=frozenset(document.get("namespaces") or ()),
        refusal_reasons=dict(_iter_refusal_reasons(document.get("notRecorded") or [])),
        groups=groups,
        resource_lists=resource_lists,
        aggregated=tuple(discovery.get("aggregated") or ()),
        openapi=str((document.get("openapi") or {}).get("file") or ""),
        log_refusals=dict(document.get("logRefusals") or {}),
    )


def _parse_recorded_namespaces(resource: dict[str, Any]) -> frozenset[str] | None:
    namespaces = resource.get("namespaces")
    return None if namespaces is None else frozenset(namespaces)


def _parse_resource_kind(resource: dict[str, Any], *, is_extra_version: bool = False) -> Kind:
    columns = resource.get("printerColumns")
    return Kind(
        group=resource.get("group") or "",
        version=resource["version"],
        kind=resource["kind"],
        plural=resource["plural"],
        singular=resource.get("singular") or "",
        namespaced=bool(resource["namespaced"]),
        short_names=tuple(resource.get("shortNames") or ()),
        categories=tuple(resource.get("categories") or ()),
        verbs=tuple(resource.get("verbs") or READ_WRITE_VERBS),
        columns=None if columns is None else tuple(map(_parse_printer_column, columns)),
        is_extra_version=is_extra_version,
    )


def _parse_printer_column(column: dict[str, Any]) -> PrinterColumn:
    return PrinterColumn(
        name=column["name"],
        type=column.get("type") or "string",
        json_path=column.get("jsonPath") or column["JSONPath"],
        format=column.get("format") or "",
        description=column.get("description") or "",
        priority=int(column.get("priority") or 0),
    )


def _iter_refusal_reasons(refusals: list[dict[str, Any]]) -> Iterable[tuple[tuple[str, str], str]]:
    for refusal in refusals:
        yield (refusal["resource"], refusal.get("namespace") or ""), str(refusal.get("why") or "")


def _split_discovery_documents(
    discovery: dict[str, Any],
) -> tuple[tuple[dict[str, Any], ...], tuple[dict[str, Any], ...]]:
    """Return the APIGroup documents and the APIResourceList documents, regardless of the list in which they
    were stored.
    """
    core = discovery.get("core") or []
    documents = [*(core if isinstance(core, list) else [core]), *(discovery.get("groups") or [])]
    documents += discovery.get("resources") or []
    groups = tuple(document for document in documents if "versions" in document)
    return groups, tuple(
        document for document in documents if "groupVersion" in document and "resources" in document
    )
