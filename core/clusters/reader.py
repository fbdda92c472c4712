"""Typed, paged reads of one cluster: objects, lists, tables, metadata and logs.

Results are raw JSON, not model classes.

Guarantees: Secret values are removed before any other code sees the object. A list that a limit truncated is
marked as incomplete, and the server's warnings are preserved.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Literal, Protocol, TypedDict, Unpack

from pydantic import JsonValue

from interlock.core.clusters.discovery import Discovery, ResourceType
from interlock.core.clusters.history_records import DEFAULT_RECORD_LIMIT, HistoryPage
from interlock.core.clusters.objects import KubeObject, SharedDocument
from interlock.core.clusters.sanitize import sanitize_object
from interlock.core.clusters.tables import (
    METADATA_MEDIA_TYPE,
    TABLE_MEDIA_TYPE,
    Table,
    TableRow,
    parse_printed_cells,
    parse_table_columns,
    parse_table_row,
)
from interlock.core.clusters.transport import (
    JSON_MEDIA_TYPE,
    Expired,
    ParsedReply,
    Reply,
    Transport,
    encode_path_segment,
)
from interlock.core.errors import NotServed, Unreachable
from interlock.core.formats.interning import share_equal_subtrees
from interlock.core.formats.json_view import JsonView

_KUBELET_ERROR_PREFIXES = (
    "unable to retrieve container logs for ",
    "failed to try resolving symlinks in path ",
    "failed to open log file ",
    "failed to create fsnotify watcher",
    "rpc error: code = ",
)
"""The kubelet sends status 200 before it opens a log, so these errors arrive in place of the log."""
_MAX_KUBELET_ERROR_LENGTH = 1_000
PAGE_SIZE = 500
CELLS_ONLY_PAGE_SIZE = 5000
"""Page size for table rows without metadata, which are about 150 bytes each.

Servers compress responses of 128 KB or more, so a larger page is cheaper.
"""
MAX_PAGE_SIZE, _TARGET_PAGE_BYTES = 5000, 4_000_000
"""After the first page, a list of small objects is read in larger pages of about `_TARGET_PAGE_BYTES`."""
WITHHELD_NAMESPACES_HEADER = "interlock-withheld-namespaces"
"""Our own transports name in this header all the namespaces that they left out of a page."""
MENTIONS_PARAM = "interlock-mentions"
"""Carries `ListOptions.mentions` to the service's cache, which never sends it on."""
_WARNING_HEADER_PATTERN = re.compile(r'299 \S+ "((?:[^"\\]|\\.)*)"')


@dataclass(frozen=True)
class Listing:
    """A list of objects of one kind.

    `complete` is False if a limit truncated the list. `remaining_count` is the number of omitted objects, if
    the server reported it. `warnings` are the server's messages about objects that are missing from the list.
    `withheld_namespaces` are all the namespaces that were left out, or None if the warnings may be about others.
    """

    type: ResourceType
    objects: tuple[KubeObject, ...]
    resource_version: str = ""
    complete: bool = True
    remaining_count: int | None = None
    warnings: tuple[str, ...] = ()
    withheld_namespaces: frozenset[str] | None = None

    def covers_namespace(self, namespace: str) -> bool:
        """Return whether this list of all namespaces certainly has every object of the namespace."""
        if self.withheld_namespaces is None:
            return self.complete and not self.warnings
        return self.complete and namespace not in self.withheld_namespaces


class Selectors(TypedDict, total=False):
    """The filters of a list, in the server's syntax."""

    label_selector: str
    field_selector: str


class ListOptions(Selectors, total=False):
    """Selectors, and the largest number of objects to return. With `columns`, objects get their `cells`."""

    limit: int | None
    columns: Literal["", "default", "wide"]
    mentions: tuple[str, ...]
    """Addresses, or `NAMESPACE/`. The list may leave out the objects that have none. See `has_address_index`."""


class TableOptions(Selectors, total=False):
    """Selectors, and the number of rows that need metadata."""

    min_metadata_rows: int | None


class ClusterReads(Protocol):
    """The read operations that a tool may perform on a cluster."""

    name: str
    discovery: Discovery

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        """Return one object."""

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List the objects of a kind."""

    def list_metadata(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List only the metadata of the objects of a kind: names, labels, owners and ages."""

    def read_table(
        self, resource: str, namespace: str | None = None, **options: Unpack[TableOptions]
    ) -> Table | None:
        """Return the server's table of all objects of a kind, or None if the server provides no table."""

    def logs(
        self,
        namespace: str,
        pod: str,
        container: str = "",
        *,
        previous: bool = False,
        tail: int | None = None,
        since_seconds: int | None = None,
        limit_bytes: int = 1_000_000,
        timestamps: bool = True,
    ) -> str:
        """Return a container's log."""

    def read_history(
        self,
        resource: str,
        namespace: str | None = None,
        *,
        name: str = "",
        since: datetime | None = None,
        limit: int = DEFAULT_RECORD_LIMIT,
    ) -> HistoryPage:
        """Return the newest recorded versions of a resource, or the recorded `events` or `pods/log`.

        `resource` is a full name, such as `deployments.apps`. Without a history the page has no periods.
        """

    def version(self) -> str:
        """Return the server's version."""


class UnreadableLog(NotServed):
    """The kubelet sent an error in place of a log. That is normal only for a container that has ended."""


class RedactedLog(str):
    """A log with its hidden values replaced. `source_bytes` is the size of what the server sent."""

    source_bytes: int = 0


def count_log_bytes(log_text: str) -> int:
    """Return the size of a log as the server sent it. Pass the very text that `logs` returned."""
    if isinstance(log_text, RedactedLog):
        return log_text.source_bytes
    return len(log_text.encode(errors="replace"))


def is_log_cut(log_text: str, limit_bytes: int) -> bool:
    """Return whether the byte limit ended a log. Pass the very text that `logs` returned."""
    return count_log_bytes(log_text) >= limit_bytes


class ClusterReader:
    """Reads one cluster. `name` is the name that people use for the cluster.

    `context_name` is the kubeconfig context of a cluster that the settings do not name.
    """

    def __init__(self, name: str, transport: Transport, context_name: str = "") -> None:
        self.name = name
        self.context_name = context_name
        self._transport = transport
        self.discovery = Discovery(transport)

    @property
    def transport(self) -> Transport:
        """The read-only transport, for callers that need documents exactly as the server sent them."""
        return self._transport

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        """Return one object.

        Raises NotFound, NotServed, Forbidden, Unreachable or UnknownName; see `core.errors`.
        """
        resource_type = self.discovery.resolve_resource_type(resource)
        # API groups without a dot are the original Kubernetes groups, and their objects have DNS names.
        path = f"{_build_collection_path(resource_type, namespace)}/{encode_path_segment(name, allow_any_segment='.' in resource_type.group)}"
        return _build_sanitized_object(resource_type, self._transport.get(path).parse_document("metadata"))

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List at most `limit` objects of a kind, page by page. A limit of None lists all objects."""
        accept = TABLE_MEDIA_TYPE if options.get("columns") else JSON_MEDIA_TYPE
        return self._list_objects_with_retry(resource, namespace, options, accept)

    def list_metadata(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List only the objects' metadata, which transfers fewer bytes than `list_objects`.

        A server that does not support this format sends the full objects.
        """
        return self._list_objects_with_retry(resource, namespace, options, METADATA_MEDIA_TYPE)

    def read_table(
        self, resource: str, namespace: str | None = None, **options: Unpack[TableOptions]
    ) -> Table | None:
        """Return the server's table of all objects of a kind, or None if the server provides no table.

        A `namespace` of None means all namespaces. At least `min_metadata_rows` rows carry metadata
        (namespace, labels, owner); None means that all rows do.
        """
        resource_type = self.discovery.resolve_resource_type(resource)
        return _retry_once_if_expired(lambda: self._fetch_table(resource_type, namespace, options))

    def _list_objects_with_retry(
        self, resource: str, namespace: str | None, options: ListOptions, accept: str
    ) -> Listing:
        resource_type = self.discovery.resolve_resource_type(resource)
        return _retry_once_if_expired(
            lambda: self._fetch_object_listing(resource_type, namespace, options, accept)
        )

    def _fetch_object_listing(
        self, resource_type: ResourceType, namespace: str | None, options: ListOptions, accept: str
    ) -> Listing:
        limit = options.get("limit")
        mentions = options.get("mentions")
        objects: list[KubeObject] = []
        warnings: dict[str, None] = {}
        withheld_namespaces: frozenset[str] | None = frozenset()
        page_size = PAGE_SIZE

        def build_page_params() -> dict[str, str]:
            return {
                **_build_selector_params(options),
                "limit": str(page_size if limit is None else min(page_size, limit - len(objects))),
                **({"includeObject": "Object"} if accept == TABLE_MEDIA_TYPE else {}),
                **({MENTIONS_PARAM: ",".join(mentions)} if mentions else {}),
            }

        page = JsonView({})
        definitions: list[JsonView] = []
        for reply, page in self._iter_pages(
            _build_collection_path(resource_type, namespace), build_page_params, accept
        ):
            definitions = page.get_children("columnDefinitions") or definitions
            for row in page.get_children("rows"):
                cells = parse_printed_cells(row, definitions, is_wide=options.get("columns") == "wide")
                row_object = _build_sanitized_object(resource_type, row.get_child("object").raw)
                objects.append(replace(row_object, cells=cells))
            previous_object: dict[str, JsonValue] = {}
            raw_objects = page.get_children("items")
            is_shared = isinstance(reply, ParsedReply) and reply.is_shared
            for raw_object in raw_objects:
                if is_shared:
                    objects.append(_get_shared_object(resource_type, raw_object.raw))
                    continue
                previous_object = share_equal_subtrees(previous_object, dict(raw_object.raw))
                objects.append(_build_sanitized_object(resource_type, previous_object))
            warnings |= dict.fromkeys(_parse_warning_header(reply))
            withheld_namespaces = _merge_withheld_namespaces(withheld_namespaces, reply)
            page_size = _choose_next_page_size(len(raw_objects), len(reply.body))
            if limit is not None and len(objects) >= limit:
                break
        meta = page.get_child("metadata")
        return Listing(
            resource_type,
            tuple(objects),
            meta.get_text("resourceVersion"),
            not meta.get_text("continue"),
            meta.get_int("remainingItemCount"),
            tuple(warnings),
            withheld_namespaces if warnings else None,
        )

    def _fetch_table(
        self, resource_type: ResourceType, namespace: str | None, options: TableOptions
    ) -> Table | None:
        min_metadata_rows = options.get("min_metadata_rows")
        rows: list[TableRow] = []
        columns: list[str] = []
        warnings: dict[str, None] = {}

        def build_page_params() -> dict[str, str]:
            cells_only = min_metadata_rows is not None and len(rows) >= min_metadata_rows
            page_size = CELLS_ONLY_PAGE_SIZE if cells_only else PAGE_SIZE
            return {
                **_build_selector_params(options),
                "limit": str(page_size),
                "includeObject": "None" if cells_only else "Metadata",
            }

        for reply, page in self._iter_pages(
            _build_collection_path(resource_type, namespace), build_page_params, TABLE_MEDIA_TYPE
        ):
            if page.get_text("kind") != "Table":
                return None
            columns = parse_table_columns(page) or columns
            rows += [
                parse_table_row(raw_row, columns, _parse_table_row_object(resource_type, raw_row))
                for raw_row in page.get_children("rows")
            ]
            warnings |= dict.fromkeys(_parse_warning_header(reply))
        return Table(resource_type, tuple(rows), tuple(warnings))

    def _iter_pages(
        self, path: str, build_params: Callable[[], dict[str, str]], accept: str
    ) -> Iterator[tuple[Reply, JsonView]]:
        """Yield each page of a list.

        `build_params` is called for every page, so later pages can use different parameters.
        """
        token = ""
        while True:
            page_params = {**build_params(), **({"continue": token} if token else {})}
            reply = self._transport.get(path, page_params, accept=accept)
            page = JsonView(reply.parse_document("items", "rows"))
            yield reply, page
            token = page.get_text("metadata", "continue")
            if not token:
                return

    def logs(
        self,
        namespace: str,
        pod: str,
        container: str = "",
        *,
        previous: bool = False,
        tail: int | None = None,
        since_seconds: int | None = None,
        limit_bytes: int = 1_000_000,
        timestamps: bool = True,
    ) -> str:
        """Return a container's log as text. Bytes that are not valid UTF-8 are replaced.

        Raises UnreadableLog if the kubelet sends an error in place of the log.
        """
        params: dict[str, str] = {"limitBytes": str(limit_bytes)}
        options = {
            "container": container,
            "previous": "true" if previous else "",
            "timestamps": "true" if timestamps else "",
            "tailLines": "" if tail is None else str(tail),
            "sinceSeconds": "" if since_seconds is None else str(since_seconds),
        }
        params.update({key: value for key, value in options.items() if value})
        path = f"/api/v1/namespaces/{encode_path_segment(namespace)}/pods/{encode_path_segment(pod)}/log"
        log_text = self._transport.get(path, params, accept="*/*").body.decode("utf-8", errors="replace")
        # Without timestamps, a program's own line cannot be told from the kubelet's.
        if timestamps and _is_kubelet_error(log_text):
            raise UnreadableLog("the kubelet cannot read the log")
        return log_text

    def read_history(
        self,
        resource: str,
        namespace: str | None = None,
        *,
        name: str = "",
        since: datetime | None = None,
        limit: int = DEFAULT_RECORD_LIMIT,
    ) -> HistoryPage:
        """Return an empty page. `core.history.reader` has the reader for a cluster with a history."""
        return HistoryPage()

    def version(self) -> str:
        """Return the server's version, such as `v1.20.2`.

        Raises Unreachable if the server is not a Kubernetes API.
        """
        version = JsonView(self._transport.get("/version").parse_json()).get_text("gitVersion")
        if not version:
            raise Unreachable(
                "the server answered, but not as a Kubernetes API", hint="check the cluster's URL"
            )
        return version

    def close(self) -> None:
        """Close the connections."""
        self._transport.close()


def _is_kubelet_error(log_text: str) -> bool:
    if len(log_text) > _MAX_KUBELET_ERROR_LENGTH:
        return False
    message = log_text.strip()
    return "\n" not in message and message.lower().startswith(_KUBELET_ERROR_PREFIXES)


def _parse_warning_header(reply: Reply) -> tuple[str, ...]:
    # RFC 7234 section 5.5: `299 agent "text"`, as API servers send it.
    return tuple(_WARNING_HEADER_PATTERN.findall(reply.headers.get("warning", "")))


def _merge_withheld_namespaces(namespaces: frozenset[str] | None, reply: Reply) -> frozenset[str] | None:
    """Add the namespaces that a page leaves out. Return None once a page warns without naming them all."""
    if namespaces is None or not reply.headers.get("warning"):
        return namespaces
    header = reply.headers.get(WITHHELD_NAMESPACES_HEADER)
    return namespaces.union(header.split(",")) if header else None


def _choose_next_page_size(object_count: int, byte_count: int) -> int:
    return min(max(_TARGET_PAGE_BYTES * object_count // max(byte_count, 1), PAGE_SIZE), MAX_PAGE_SIZE)


def _build_collection_path(resource_type: ResourceType, namespace: str | None) -> str:
    scope = f"/namespaces/{encode_path_segment(namespace)}" if namespace and resource_type.namespaced else ""
    return f"{resource_type.api_path}{scope}/{resource_type.plural}"


def _build_sanitized_object(resource_type: ResourceType, raw: Mapping[str, JsonValue]) -> KubeObject:
    # List items lack apiVersion and kind, a single object has both, and a metadata-only object has those of
    # the metadata format.
    type_fields: dict[str, JsonValue] = {
        "apiVersion": resource_type.group_version,
        "kind": resource_type.kind,
    }
    return KubeObject(
        sanitize_object(type_fields | dict(raw) | type_fields, resource_type), resource_type.full_name
    )


def _get_shared_object(resource_type: ResourceType, raw: Mapping[str, JsonValue]) -> KubeObject:
    if not isinstance(raw, SharedDocument):
        return _build_sanitized_object(resource_type, raw)
    if raw.kube_object is None:
        raw.kube_object = _build_sanitized_object(resource_type, raw)
    return raw.kube_object


def _parse_table_row_object(resource_type: ResourceType, row: JsonView) -> KubeObject | None:
    row_object = row.get_child("object")
    return (
        _build_sanitized_object(resource_type, row_object.raw) if row_object.get_child("metadata") else None
    )


def _build_selector_params(selectors: Selectors) -> dict[str, str]:
    params = {
        "labelSelector": selectors.get("label_selector"),
        "fieldSelector": selectors.get("field_selector"),
    }
    return {name: selector for name, selector in params.items() if selector}


def _retry_once_if_expired[Read](read: Callable[[], Read]) -> Read:
    try:
        return read()
    except Expired:
        # The server compacted the list between two pages, so read it again from the start.
        return read()
