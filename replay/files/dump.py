"""Lazily reads the folder of a recorded cluster: its resources, their namespaces and their objects.

These layouts are supported:
- The output of `kubectl cluster-info dump -A -o json --output-directory`, and our extension of it:
  `nodes.json` at the top, `NS/pods.json`, `NS/RESOURCE.GROUP.json`, logs under `NS/POD/`, and
  `recorded.json`. The files may also be YAML.
- Files of namespaced objects at the top, as `kubectl get pods -A -o json > pods.json` writes them
  (`loose_files`).
- The output of `oc adm must-gather` (`must_gather`), where a resource may be spread over many files.
- A support bundle (`support_bundle`).

A file is parsed when it is first needed. Guarantee: a resource without a complete file counts as not
recorded, never as empty. An unreadable file is listed in `problems`.
"""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.core.formats.text_stream import convert_to_utf8
from interlock.replay.files import must_gather, support_bundle
from interlock.replay.files.loose_files import (
    contains_only_other_namespaces,
    load_objects_by_kind_and_namespace,
)
from interlock.replay.files.objects import ObjectList, load_objects, parse_object_file
from interlock.replay.files.paths import list_folder_rejecting_symlinks
from interlock.replay.files.recorder_metadata import (
    METADATA_FILE_NAME,
    RecordingMetadata,
    read_recording_metadata,
)
from interlock.replay.kinds import BUILT_IN_KINDS, Kind

PEEK_BYTES = 262_144
CLUSTER_SCOPE = ""
NON_OBJECT_FILE_NAMES = {METADATA_FILE_NAME, "replay.yaml"}
EXTRA_VERSION_SEPARATOR = "@"  # precedes the version in the name of a file that holds an extra version
ResourceKey = tuple[str, str]
FilesByResource = Mapping[ResourceKey, Mapping[str, tuple[Path, ...]]]
# In a kubectl dump, this one file has a different name than its resource.
_PLURAL_BY_DUMP_FILE_STEM = {"replication-controllers": "replicationcontrollers"}
_RESOURCE_NAME_PATTERN = re.compile(r"[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9.-]+)?")


class Dump:
    """A folder of recorded objects. It is safe to use from several threads."""

    def __init__(self, folder: Path, metadata: RecordingMetadata | None, files: FilesByResource) -> None:
        self.folder = folder
        self.recording_metadata = metadata
        self.problems: list[str] = []
        self._files = {key: dict(by_namespace) for key, by_namespace in files.items()}
        self._loaded_objects: dict[tuple[ResourceKey, str | None], ObjectList] = {}
        self._lock = threading.RLock()
        self._all_kinds: tuple[Kind, ...] = ()
        self._unreadable: set[tuple[ResourceKey, str]] = set()
        self._loose_kinds: dict[ResourceKey, Kind] = {}

    @classmethod
    def open(cls, folder: Path) -> Dump:
        """Scan a folder, or a single file of objects, and return it as a dump.

        Files are parsed only as far as needed to identify their resources.

        Raises BadInput if the folder has a symbolic link or an invalid `recorded.json`, or if it has object
        files but none can be read.
        """
        bundle = support_bundle.find_support_bundle_root(folder)
        tree = bundle or must_gather.find_must_gather_root(folder)
        files = (
            _group_files_by_resource((support_bundle if bundle else must_gather).iter_resource_files(tree))
            if tree
            else _scan_dump_folder(folder)
        )
        dump = cls(tree or folder, read_recording_metadata(folder), files)
        if not tree and not dump.recording_metadata:
            dump._reindex_misplaced_files()
        dump._exclude_truncated_files()
        dump._report_missing_files()
        if files and not dump._files and dump.problems:
            raise BadInput(
                f"nothing in {folder} can be read: {dump.problems[0]}", hint="dump the cluster again"
            )
        dump._all_kinds = tuple(dump._resolve_recorded_kinds())
        return dump

    @property
    def kinds(self) -> Mapping[ResourceKey, Kind]:
        """The recorded kinds by group and plural, each in the preferred version of its group."""
        return {kind.key: kind for kind in self._all_kinds if not kind.is_extra_version}

    @property
    def all_kinds(self) -> tuple[Kind, ...]:
        """All recorded kinds, including extra versions of the same objects."""
        return self._all_kinds

    def find_recorded_kind(self, group: str, version: str, plural: str) -> Kind | None:
        """Return the kind with this group, version and plural, or None if it was not recorded in that
        version.
        """
        matching_kinds = (
            kind
            for kind in self._all_kinds
            if (kind.group, kind.version, kind.plural) == (group, version, plural)
        )
        return next(matching_kinds, None)

    @property
    def namespaces(self) -> frozenset[str]:
        """The namespaces from which anything was recorded."""
        file_namespaces = {
            namespace for by_namespace in self._files.values() for namespace in by_namespace if namespace
        }
        file_namespaces |= {namespace for _, namespace in self._unreadable if namespace}
        return frozenset(file_namespaces) | (
            self.recording_metadata.namespaces if self.recording_metadata else frozenset()
        )

    def list_recorded_namespaces(self, kind: Kind) -> frozenset[str] | None:
        """Return the namespaces in which a resource was recorded, or None if it was recorded in all
        namespaces.
        """
        declared_namespaces = self._get_declared_namespaces(kind.storage_key)
        unreadable_namespaces = {namespace for key, namespace in self._unreadable if key == kind.storage_key}
        if declared_namespaces is None:
            return self.namespaces - unreadable_namespaces if unreadable_namespaces else None
        return (
            frozenset(self._files.get(kind.storage_key, ())) | declared_namespaces
        ) - unreadable_namespaces

    def get_recorded_objects(self, kind: Kind, namespace: str | None = None) -> ObjectList | None:
        """Return the objects of a kind in one namespace, or in all recorded namespaces if `namespace` is
        None.

        Return None if they were not recorded or their file cannot be read.
        """
        with self._lock:
            if (kind.storage_key, namespace) not in self._loaded_objects:
                objects = self._load_objects_from_files(kind, namespace)
                if objects is None:
                    return None
                self._loaded_objects[kind.storage_key, namespace] = objects
            return self._loaded_objects[kind.storage_key, namespace]

    def explain_not_recorded(self, kind: Kind, namespace: str) -> str:
        """Return the reason why a resource was not recorded in a namespace, or an empty string if the reason
        is unknown.
        """
        refusal_reasons = self.recording_metadata.refusal_reasons if self.recording_metadata else {}
        if (kind.storage_key, namespace) in self._unreadable:
            return "its file cannot be read"
        return (
            refusal_reasons.get((kind.qualified_name, namespace))
            or refusal_reasons.get((kind.qualified_name, CLUSTER_SCOPE))
            or ""
        )

    def _load_objects_from_files(self, kind: Kind, namespace: str | None) -> ObjectList | None:
        files = self._files.get(kind.storage_key, {})
        if namespace is None:
            object_lists = [self.get_recorded_objects(kind, file_namespace) for file_namespace in list(files)]
            readable_lists = [object_list for object_list in object_lists if object_list is not None]
            return (
                ObjectList.from_merged_lists(readable_lists)
                if readable_lists or self._is_declared_by_recorder(kind.storage_key)
                else None
            )
        if namespace not in files:
            return ObjectList.from_items([], 1) if self._is_recorded_as_empty(kind, namespace) else None
        try:
            return ObjectList.from_merged_lists(
                [load_objects(path, kind, namespace) for path in files[namespace]]
            )
        except BadInput as error:
            self.problems.append(error.message)
            self._unreadable.add((kind.storage_key, namespace))
            del self._files[kind.storage_key][namespace]
            return None

    def _get_declared_namespaces(self, key: ResourceKey) -> frozenset[str] | None:
        """Return the namespaces in which the recorder listed a resource one by one.

        Return None if it listed all namespaces at once. Return an empty set if `recorded.json` is missing or
        does not mention the resource.
        """
        return (
            self.recording_metadata.scopes.get(key, frozenset()) if self.recording_metadata else frozenset()
        )

    def _is_declared_by_recorder(self, key: ResourceKey) -> bool:
        return self.recording_metadata is not None and key in self.recording_metadata.scopes

    def _is_recorded_as_empty(self, kind: Kind, namespace: str) -> bool:
        """Return whether a missing file means that there were no objects.

        This is true only if the recorder reports that it listed them.
        """
        declared_namespaces = self._get_declared_namespaces(kind.storage_key)
        was_listed = declared_namespaces is None or namespace in declared_namespaces
        return was_listed and (kind.storage_key, namespace) not in self._unreadable

    def _reindex_misplaced_files(self) -> None:
        """Reassign the objects of files that are not in their namespace's folder.

        Our recorder puts each file in the right folder, but people also save the objects of all namespaces in
        one file.
        """
        misplaced_files: list[tuple[Path, ResourceKey]] = []
        for key, by_namespace in list(self._files.items()):
            for namespace, paths in list(by_namespace.items()):
                if _is_outside_namespace_folder(key, namespace, paths[0]):
                    del by_namespace[namespace]
                    misplaced_files += [(path, key) for path in paths]
            if not by_namespace:
                del self._files[key]
        for path, key in misplaced_files:
            self._index_file_objects_by_namespace(path, key)

    def _index_file_objects_by_namespace(self, path: Path, key: ResourceKey) -> None:
        try:
            grouped_objects = load_objects_by_kind_and_namespace(path, key)
        except BadInput as error:
            self.problems.append(error.message)
            return
        for (kind, namespace), objects in grouped_objects.items():
            by_namespace = self._files.setdefault(kind.key, {})
            by_namespace[namespace] = (*by_namespace.get(namespace, ()), path)
            existing_objects = self._loaded_objects.get((kind.key, namespace))
            self._loaded_objects[kind.key, namespace] = ObjectList.from_merged_lists(
                [existing_objects, objects] if existing_objects else [objects]
            )
            self._loose_kinds.setdefault(kind.key, kind)

    def _exclude_truncated_files(self) -> None:
        """Exclude truncated JSON files and report them in `problems`.

        An interrupted dump ends in the middle of a file, which is cheap to detect without parsing it.
        """
        for key, by_namespace in list(self._files.items()):
            for namespace, paths in list(by_namespace.items()):
                truncated_paths = [
                    path for path in paths if path.suffix == ".json" and not _has_complete_json_ending(path)
                ]
                if truncated_paths:
                    self.problems.extend(map(_describe_file_parse_error, truncated_paths))
                    self._unreadable.add((key, namespace))
                    del by_namespace[namespace]
            if not by_namespace:
                del self._files[key]

    def _report_missing_files(self) -> None:
        """Report the files that were recorded but are now missing.

        Our recorder writes a file for every namespace that it lists separately.
        """
        for key, listed_namespaces in (
            self.recording_metadata.scopes if self.recording_metadata else {}
        ).items():
            existing_files = self._files.get(key, {})
            for namespace in sorted(listed_namespaces or ()):
                if namespace not in existing_files and (key, namespace) not in self._unreadable:
                    name = f"{key[1]}.{key[0]}" if key[0] else key[1]
                    self.problems.append(f"{namespace}/{name}.json was recorded and is not there any more")
                    self._unreadable.add((key, namespace))

    def _resolve_recorded_kinds(self) -> Iterator[Kind]:
        declared_kinds = (
            {kind.storage_key: kind for kind in self.recording_metadata.kinds}
            if self.recording_metadata
            else {}
        )
        yield from declared_kinds.values()
        for key, by_namespace in self._files.items():
            if key in declared_kinds or EXTRA_VERSION_SEPARATOR in key[1]:
                continue
            first_path, *_ = next(iter(by_namespace.values()))
            kind = self._loose_kinds.get(key) or _infer_kind_from_file(
                key, first_path, CLUSTER_SCOPE not in by_namespace
            )
            if kind:
                yield kind


def _group_files_by_resource(scanned_files: Iterator[must_gather.ResourceFile]) -> FilesByResource:
    files: dict[ResourceKey, dict[str, tuple[Path, ...]]] = {}
    for key, namespace, path in scanned_files:
        by_namespace = files.setdefault(key, {})
        by_namespace[namespace] = (*by_namespace.get(namespace, ()), path)
    return files


def _scan_dump_folder(folder: Path) -> FilesByResource:
    if folder.is_file():
        return {("", folder.name): {CLUSTER_SCOPE: (folder,)}}
    files: dict[ResourceKey, dict[str, tuple[Path, ...]]] = {}
    for namespace, path in sorted(_iter_object_files(folder)):
        key = _infer_resource_from_file_name(path)
        if key:
            by_namespace = files.setdefault(key, {})
            by_namespace[namespace] = (*by_namespace.get(namespace, ()), path)
    return files


def _is_outside_namespace_folder(key: ResourceKey, namespace: str, path: Path) -> bool:
    if namespace == CLUSTER_SCOPE:
        return key not in BUILT_IN_KINDS or BUILT_IN_KINDS[key].namespaced
    return contains_only_other_namespaces(path, namespace)


def _iter_object_files(folder: Path) -> Iterator[tuple[str, Path]]:
    for entry in list_folder_rejecting_symlinks(folder):
        if entry.is_dir():
            yield from (
                (entry.name, Path(child.path))
                for child in list_folder_rejecting_symlinks(Path(entry.path))
                if _is_object_file(child)
            )
        elif _is_object_file(entry):
            yield CLUSTER_SCOPE, Path(entry.path)


def _is_object_file(entry: os.DirEntry[str]) -> bool:
    return (
        entry.name.endswith(must_gather.OBJECT_FILE_SUFFIXES)
        and entry.name not in NON_OBJECT_FILE_NAMES
        and entry.is_file()
    )


def _infer_resource_from_file_name(path: Path) -> ResourceKey | None:
    """Return the group and plural that a file name stands for, or None if it is not a resource name.

    A name without a group means the core resource, or else the built-in resource with that plural.
    """
    name, version_separator, version = path.stem.partition(EXTRA_VERSION_SEPARATOR)
    if not _RESOURCE_NAME_PATTERN.fullmatch(name):
        return None
    plural, _, group = name.partition(".")
    if version_separator:
        return (group, f"{plural}{EXTRA_VERSION_SEPARATOR}{version}")
    plural = _PLURAL_BY_DUMP_FILE_STEM.get(plural, plural)
    if group or ("", plural) in BUILT_IN_KINDS:
        return (group, plural)
    groups = [
        built_in_group for built_in_group, built_in_plural in BUILT_IN_KINDS if built_in_plural == plural
    ]
    return (groups[0] if groups else "", plural)


def _has_complete_json_ending(path: Path) -> bool:
    valid_endings = (b"}", b"]", b"null") if support_bundle.is_in_support_bundle(path) else (b"}",)
    try:
        with path.open("rb") as file:
            size = file.seek(0, os.SEEK_END)
            file.seek(max(0, size - 4096))
            return file.read().rstrip(b" \t\r\n\0").endswith(valid_endings)
    except OSError:
        return False


def _describe_file_parse_error(path: Path) -> str:
    try:
        parse_object_file(path)
    except BadInput as error:
        return error.message
    return f"{path} is not a Kubernetes list"


def _infer_kind_from_file(key: ResourceKey, path: Path, namespaced: bool) -> Kind | None:
    """Infer the kind of a resource that the recorder did not describe.

    Use `BUILT_IN_KINDS` and the file's content. Return None if the resource is not built in and the file
    names no kind and version of its group.
    """
    group, plural = key
    if key in BUILT_IN_KINDS:
        with path.open("rb") as file:
            return replace(
                BUILT_IN_KINDS[key],
                version=_detect_api_version(convert_to_utf8(file.read(PEEK_BYTES)), BUILT_IN_KINDS[key]),
            )
    first_object = _read_first_object(path)
    object_group, _, version = str(first_object.get("apiVersion", "")).rpartition("/")
    if not version or not first_object.get("kind") or object_group != group:
        return None
    return Kind(
        group, version, str(first_object["kind"]), plural, str(first_object["kind"]).lower(), namespaced
    )


def _detect_api_version(file_head: bytes, built_in_kind: Kind) -> str:
    """Return the version in the file's first `apiVersion` of the kind's group.

    If there is none, return the kind's default version.
    """
    prefix = re.escape(f"{built_in_kind.group}/".encode()) if built_in_kind.group else b""
    match = re.search(rb"\bapiVersion[\"']?\s*:\s*[\"']?" + prefix + rb"(v[0-9a-z]+)[\"'\s]", file_head)
    return match[1].decode() if match else built_in_kind.version


def _read_first_object(path: Path) -> Mapping[str, object]:
    try:
        document = parse_object_file(path)
    except BadInput:
        return {}
    items = document.get("items") or []
    kind = str(document.get("kind", ""))
    list_type_fields = {"apiVersion": document.get("apiVersion"), "kind": kind.removesuffix("List")}
    first_object: Mapping[str, object] = items[0] if items and isinstance(items[0], dict) else {}
    if first_object.get("kind"):
        return first_object
    return list_type_fields if kind not in {"", "List"} else {}
