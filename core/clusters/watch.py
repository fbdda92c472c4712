"""Keeps the objects of one resource up to date in memory, by a list followed by a watch.

A watch that ends is resumed from the last resource version, which bookmarks keep recent. If that version has
expired (410), the resource is listed again. Objects are stored trimmed and compressed, beside the words that may be
addresses.

Source: Kubernetes API concepts, "Efficient detection of changes".
"""

from __future__ import annotations

import logging
import re
import sys
import threading
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Protocol

from interlock.core.cancellation import Stop, Stopped, use_stop_signal
from interlock.core.clock import SystemClock
from interlock.core.clusters.discovery import Discovery, ResourceType
from interlock.core.clusters.objects import KubeObject, SharedDocument
from interlock.core.clusters.revisions import list_replica_writes
from interlock.core.clusters.transport import GONE, Expired, Transport, encode_path_segment
from interlock.core.errors import Forbidden, InterlockError, NotServed, Unreachable
from interlock.core.formats.interning import share_equal_subtrees
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.large_json import encode_compact_json, parse_large_json

WATCH_SECONDS = 60
"""Duration of one watch request. A connection that died silently is noticed after about this time."""
_PAGE_SIZE = 250
_FIRST_RETRY_SECONDS, _MAX_RETRY_SECONDS, _REFUSED_RETRY_SECONDS = 0.5, 30.0, 300.0
_RESUME_PAUSE_SECONDS = 0.2
_RESOURCES_WITHOUT_MANAGED_FIELDS = frozenset(
    {"pods", "events", "replicasets.apps", "endpoints", "endpointslices.discovery.k8s.io"}
)
"""Only controllers write these, so their `managedFields` name nobody. The field is half of such an object."""
INDEXED_RESOURCES = frozenset(
    {"configmaps", "deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch", "jobs.batch"}
)
"""These hold the addresses that a workload calls."""
_PARSED_RESOURCES = INDEXED_RESOURCES | {
    "namespaces", "nodes", "services", "pods", "endpoints", "endpointslices.discovery.k8s.io", "serviceaccounts",
    "horizontalpodautoscalers.autoscaling", "poddisruptionbudgets.policy",
}  # fmt: skip
"""Most questions list these, so they stay parsed once read."""
_MAX_PARSED_BYTES = 32_000
_MAX_INDEX_BYTES = 4_000
_WORD_PATTERN = re.compile(rb"[a-z0-9.-]+")
_PARSING_LOCK = threading.Lock()
"""A parsed page is ten times its JSON, so the watchers of a process parse one page at a time."""
_log = logging.getLogger(__name__)


class StreamingTransport(Transport, Protocol):
    """A read-only transport that can also read a response line by line."""

    def stream_lines(self, path: str, params: Mapping[str, str], *, idle_seconds: float) -> Iterator[bytes]:
        """Send a GET request and yield the lines of the response as they arrive."""


@dataclass(frozen=True, slots=True)
class WatchedObject:
    """One object, stored as compressed JSON."""

    resource: str
    namespace: str
    name: str
    uid: str
    compressed_json: bytes
    index_text: str | None = None
    """The `key` and the words with a dot. None for a resource that is not indexed, or for too many words."""
    _document: SharedDocument | None = field(default=None, init=False, repr=False, compare=False)

    @property
    def key(self) -> str:
        """The key by which the API server orders a list."""
        return f"{self.namespace}/{self.name}"

    def may_mention(self, texts: Iterable[str]) -> bool:
        """Return whether one of the texts may be a part of the object's `key` or of an address in it."""
        return self.index_text is None or any(map(self.index_text.__contains__, texts))

    def decompress(self) -> bytes:
        return zlib.decompress(self.compressed_json)

    def read_document(self, neighbour: Mapping[str, Any]) -> SharedDocument:
        """Return the parsed JSON, which must not be modified. It shares its equal parts with `neighbour`."""
        if self._document is not None:
            return self._document
        json_text = self.decompress()
        document = SharedDocument(share_equal_subtrees(dict(neighbour), parse_large_json(json_text)))
        if self.resource in _PARSED_RESOURCES and len(json_text) <= _MAX_PARSED_BYTES:
            object.__setattr__(self, "_document", document)
        return document

    def parse(self) -> KubeObject:
        """Return the object. Each call returns a new copy."""
        return KubeObject(parse_large_json(self.decompress()), self.resource)


@dataclass(frozen=True)
class ChangeTimes:
    """When a watch last saw a change. It may have missed some before `listed_at`."""

    listed_at: datetime
    time_by_namespace: Mapping[str, datetime]

    def has_changed_since(self, start: datetime, namespaces: Collection[str]) -> bool:
        """The namespace '' stands for all."""
        names = self.time_by_namespace if "" in namespaces else namespaces
        change_times = filter(None, map(self.time_by_namespace.get, names))
        return max([self.listed_at, *change_times]) >= start


class WatchListener(Protocol):
    """Receives the changes of a watched resource, in order. Its methods must return quickly."""

    def handle_list(self, watcher: ResourceWatcher, objects: Sequence[WatchedObject]) -> None:
        """Receive all objects. Changes before this call may have been missed."""

    def handle_change(
        self, watcher: ResourceWatcher, old: WatchedObject | None, new: WatchedObject | None
    ) -> None:
        """Receive one change. `old` is None for a new object, and `new` is None for a deleted one."""


class ResourceWatcher:
    """Watches one resource in one namespace, or in all namespaces if `namespace` is ''.

    `is_current` is true while the objects follow the server. Otherwise `problem` says why they do not.
    """

    def __init__(
        self, transport: StreamingTransport, discovery: Discovery, resource: str, namespace: str = ""
    ) -> None:
        self.resource, self.namespace = resource, namespace
        self.is_current = False
        self.problem = "not listed yet"
        self.resource_version = ""
        self.resource_type: ResourceType | None = None
        self._transport, self._discovery = transport, discovery
        self._lock = threading.Lock()
        self._objects_by_namespace: dict[str, dict[str, WatchedObject]] | None = None
        self._listeners: list[WatchListener] = []
        self._listed_at = SystemClock().now()
        self._changed_at_by_namespace: dict[str, datetime] = {}

    def copy_change_times(self) -> ChangeTimes:
        return ChangeTimes(self._listed_at, dict(self._changed_at_by_namespace))

    def subscribe(self, listener: WatchListener) -> None:
        """Add a listener. If the resource is listed already, the listener receives its objects at once."""
        with self._lock:
            self._listeners.append(listener)
            if self._objects_by_namespace is not None:
                listener.handle_list(self, self._collect_objects())

    def unsubscribe(self, listener: WatchListener) -> None:
        with self._lock:
            self._listeners.remove(listener)

    def iter_objects_in_order(self, namespace: str = "", *, after: str = "") -> Iterator[WatchedObject]:
        """Yield the objects of one namespace or of all whose `key` is greater than `after`, ordered by key."""
        with self._lock:
            objects_by_namespace = self._objects_by_namespace or {}
            prefixes = sorted(f"{name}/" for name in ([namespace] if namespace else objects_by_namespace))
        for prefix in prefixes:
            if prefix < after and not after.startswith(prefix):
                continue
            with self._lock:
                objects = sorted(objects_by_namespace.get(prefix[:-1], {}).items())
            last_name = after.removeprefix(prefix) if after.startswith(prefix) else ""
            yield from (watched_object for name, watched_object in objects if name > last_name)

    def run_until_stopped(self, stop: Stop) -> None:
        """List and watch until `stop` is set. After a failure, retry with a growing delay."""
        retry_seconds = _FIRST_RETRY_SECONDS
        with suppress(Stopped), use_stop_signal(stop):
            while True:
                try:
                    self.watch_once()
                except (Forbidden, NotServed) as error:
                    self._note_failure(
                        error.message, is_expected=self.resource_type is None and isinstance(error, NotServed)
                    )
                    stop.wait(_REFUSED_RETRY_SECONDS)
                except Stopped:
                    raise
                except Exception as error:  # a malformed response must not end the watch for good
                    self._note_failure(
                        error.message if isinstance(error, InterlockError) else type(error).__name__
                    )
                    stop.wait(retry_seconds)
                    retry_seconds = min(2 * retry_seconds, _MAX_RETRY_SECONDS)
                else:
                    retry_seconds = _FIRST_RETRY_SECONDS
                    stop.wait(_RESUME_PAUSE_SECONDS)
        self.is_current = False

    def watch_once(self) -> None:
        """List the resource if necessary, then follow one watch request to its end."""
        resource_type = self.resource_type = self._discovery.resolve_resource_type(self.resource)
        scope = f"/namespaces/{encode_path_segment(self.namespace)}" if self.namespace else ""
        path = f"{resource_type.api_path}{scope}/{resource_type.plural}"
        try:
            if not self.resource_version:
                self._replace_objects_from_list(resource_type, path)
            self._follow_watch(resource_type, path)
        except Expired:
            self.is_current, self.problem, self.resource_version = False, "the watch expired", ""

    def _collect_objects(self) -> list[WatchedObject]:
        objects_by_namespace = self._objects_by_namespace or {}
        return [
            watched_object for objects in objects_by_namespace.values() for watched_object in objects.values()
        ]

    def _note_failure(self, message: str, *, is_expected: bool = False) -> None:
        if message != self.problem and not is_expected:
            _log.warning("cannot watch %s", self.resource, extra={"error": message})
        self.is_current, self.problem = False, message

    def _replace_objects_from_list(self, resource_type: ResourceType, path: str) -> None:
        objects_by_namespace: dict[str, dict[str, WatchedObject]] = {}
        params = {"limit": str(_PAGE_SIZE)}
        while True:
            metadata, watched_objects = self._fetch_page(resource_type, path, params)
            for watched_object in watched_objects:
                objects_by_namespace.setdefault(watched_object.namespace, {})[watched_object.name] = (
                    watched_object
                )
            params["continue"] = metadata.get_text("continue")
            if not params["continue"]:
                break
        if not metadata.get_text("resourceVersion"):
            raise NotServed(f"the list of {self.resource} has no resource version to watch from")
        with self._lock:
            self._objects_by_namespace = objects_by_namespace
            self._listed_at = SystemClock().now()
            self._changed_at_by_namespace = {}
            self.resource_version = metadata.get_text("resourceVersion")
            for listener in self._listeners:
                listener.handle_list(self, self._collect_objects())

    def _fetch_page(
        self, resource_type: ResourceType, path: str, params: Mapping[str, str]
    ) -> tuple[JsonView, list[WatchedObject]]:
        reply = self._transport.get(path, params)
        with _PARSING_LOCK:
            page = JsonView(reply.parse_document("items", "rows"))
            watched_objects = [
                _trim_and_compress(resource_type, dict(raw_object.raw))
                for raw_object in page.get_children("items")
            ]
            metadata = page.get_child("metadata")
            del page
        return metadata, watched_objects

    def _follow_watch(self, resource_type: ResourceType, path: str) -> None:
        params = {
            "watch": "true",
            "resourceVersion": self.resource_version,
            "allowWatchBookmarks": "true",
            "timeoutSeconds": str(WATCH_SECONDS),
        }
        for line in self._transport.stream_lines(path, params, idle_seconds=WATCH_SECONDS + 15):
            if line:
                self._apply_watch_event(resource_type, line)
            self.is_current, self.problem = True, ""

    def _apply_watch_event(self, resource_type: ResourceType, line: bytes) -> None:
        document = parse_large_json(line)
        event = view_json(document)
        event_type, raw_object = event.get_text("type"), event.get_child("object")
        if event_type == "ERROR":
            if raw_object.get_int("code") == GONE:
                raise Expired("the watch expired")
            # After a restore of etcd, for example, the server rejects the resource version as too large.
            self.resource_version = ""
            raise Unreachable(f"the watch failed: {raw_object.get_text('message')[:200]}")
        if event_type not in ("ADDED", "MODIFIED", "DELETED", "BOOKMARK"):
            raise NotServed(f"this server cannot watch {self.resource}")
        if event_type != "BOOKMARK":
            watched_object = _trim_and_compress(resource_type, dict(raw_object.raw))
            self._store_change(watched_object, is_deleted=event_type == "DELETED")
        self.resource_version = raw_object.get_text("metadata", "resourceVersion") or self.resource_version

    def _store_change(self, watched_object: WatchedObject, *, is_deleted: bool) -> None:
        with self._lock:
            if self._objects_by_namespace is None:
                return
            objects = self._objects_by_namespace.setdefault(watched_object.namespace, {})
            old = objects.pop(watched_object.name, None)
            self._changed_at_by_namespace[watched_object.namespace] = SystemClock().now()
            if not is_deleted:
                objects[watched_object.name] = watched_object
            elif not objects:
                del self._objects_by_namespace[watched_object.namespace]
            for listener in self._listeners:
                if is_deleted:
                    listener.handle_change(self, watched_object, None)
                else:
                    listener.handle_change(self, old, watched_object)


def _trim_and_compress(resource_type: ResourceType, raw_object: dict[str, Any]) -> WatchedObject:
    metadata = raw_object.get("metadata") or {}
    if resource_type.full_name in _RESOURCES_WITHOUT_MANAGED_FIELDS:
        replica_writes = list_replica_writes(JsonView(metadata))
        metadata.pop("managedFields", None)
        if replica_writes:  # their times date a rollback
            metadata["managedFields"] = [dict(write.raw) for write in replica_writes]
    # The items of a list have no type fields.
    raw_object["kind"] = resource_type.kind
    raw_object["apiVersion"] = f"{resource_type.group}/{resource_type.version}".lstrip("/")
    json_text = encode_compact_json(raw_object)
    namespace = metadata.get("namespace", "")
    name = metadata.get("name", "")
    is_indexed = resource_type.full_name in INDEXED_RESOURCES
    return WatchedObject(
        sys.intern(resource_type.full_name),
        sys.intern(namespace),
        name,
        metadata.get("uid", ""),
        zlib.compress(json_text, 1),
        index_text=_build_index_text(f"{namespace}/{name}", json_text) if is_indexed else None,
    )


def _build_index_text(key: str, json_text: bytes) -> str | None:
    words = b" ".join(word for word in set(_WORD_PATTERN.findall(json_text)) if b"." in word)
    return f"{key} {words.decode()}" if len(words) <= _MAX_INDEX_BYTES else None
