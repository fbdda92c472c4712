"""Lists objects across all namespaces for a user who may read only some namespaces.

Threat: a partial list looks complete, or the whole list is refused although the user may see part of it.

Mechanism: when the cluster refuses a list of all namespaces, the transport reads each namespace with the same
credential, several at a time. A Warning header reports the namespaces that were refused or not queried, and
readers pass the warning on with the list.

Guarantee: nothing is read that the cluster does not grant to this credential, and every refusal is reported.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from cachetools.func import ttl_cache
from pydantic import JsonValue

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.discovery import DISCOVERY_CACHE_SECONDS
from interlock.core.clusters.reader import MAX_PAGE_SIZE, PAGE_SIZE, WITHHELD_NAMESPACES_HEADER
from interlock.core.clusters.tables import METADATA_MEDIA_TYPE
from interlock.core.clusters.transport import JSON_MEDIA_TYPE, Reply, Transport, encode_path_segment
from interlock.core.errors import Forbidden, InterlockError, NotFound, NotServed
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.text.wording import join_first_names

CONTINUE_TOKEN_PREFIX = "by-namespace:"  # noqa: S105 - not a credential
"""Prefix of our own continue tokens, which have the form `by-namespace:NAMESPACE:SERVER_TOKEN`."""
MAX_NAMES_IN_WARNING = 10
NAMESPACE_CACHE_SECONDS = 60.0
_COLLECTION_PATH_PATTERN = re.compile(r"^(?P<base>/api/[^/]+|/apis/[^/]+/[^/]+)/(?P<plural>[^/]+)$")
_MAX_PARALLEL_NAMESPACES = 16
_FORBIDDEN_PREFIX = "you may not"
_PageFetcher = Callable[[str, str], JsonView | Forbidden | NotServed]


def cache_namespace_names(transport: Transport) -> Callable[[], tuple[str, ...] | None]:
    """Return a thread-safe function that lists the sorted names, at most once in `NAMESPACE_CACHE_SECONDS`.

    It returns None if the credential may not list them or the server has no list.
    """

    @ttl_cache(maxsize=1, ttl=NAMESPACE_CACHE_SECONDS)
    def fetch_names() -> tuple[str, ...] | None:
        names: list[str] = []
        params = {"limit": str(MAX_PAGE_SIZE)}
        try:
            while True:
                reply = transport.get("/api/v1/namespaces", params, accept=METADATA_MEDIA_TYPE)
                page = JsonView(reply.parse_document("items", "rows"))
                names += [namespace.get_text("metadata", "name") for namespace in page.get_children("items")]
                params["continue"] = page.get_text("metadata", "continue")
                if not params["continue"]:
                    return tuple(sorted(names))
        except Forbidden, NotServed, NotFound:
            return None

    return fetch_names


@dataclass
class _MergedPage:
    """One page of a list, assembled from the pages of several namespaces."""

    limit: int
    document: dict[str, JsonValue] = field(default_factory=dict)
    entries: list[JsonValue] = field(default_factory=list)
    forbidden_namespaces: list[str] = field(default_factory=list)
    unrecorded_namespaces: list[str] = field(default_factory=list)
    continue_token: str = ""
    status: int = 0

    @property
    def free_count(self) -> int:
        """The number of entries that the page still has room for."""
        return self.limit - len(self.entries)

    def add_namespace_page(self, page: JsonView) -> str:
        """Add the entries of one namespace's page and return that page's continue token."""
        self.entries += _get_page_entries(page)
        self.document = {**page.raw, _get_entries_key(page): self.entries}
        self.status = 200
        return page.get_text("metadata", "continue")

    def build_reply(self, warnings: Sequence[str], *, names_all_withheld: bool) -> Reply:
        """Build the reply as the server would send it.

        It has no count of remaining items, because that count is unknown.
        """
        metadata: JsonValue = {"resourceVersion": "", "continue": self.continue_token}
        headers = {}
        if warnings:
            headers["warning"] = ", ".join(f'299 interlock "{warning}"' for warning in warnings)
        if warnings and names_all_withheld:
            withheld = [*self.forbidden_namespaces, *self.unrecorded_namespaces]
            headers[WITHHELD_NAMESPACES_HEADER] = ",".join(withheld)
        return Reply(self.status, encode_compact_json({**self.document, "metadata": metadata}), headers)


class PermittedTransport:
    """A transport that reads namespace by namespace when a list of all namespaces is refused.

    `namespaces` are the ones to query if the server does not list its namespaces.
    """

    def __init__(self, inner: Transport, namespaces: Sequence[str] = ()) -> None:
        self._inner = inner
        self._fallback_namespaces = tuple(sorted(set(namespaces)))
        self._list_namespaces = cache_namespace_names(inner)
        self._list_namespaced_resources = ttl_cache(ttl=DISCOVERY_CACHE_SECONDS)(
            self._fetch_namespaced_resources
        )

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Send a GET request and return the HTTP response.

        A refused list of all namespaces is assembled from the namespaces that may be read. Raises Forbidden
        if none may be read, or if any other request is refused.
        """
        request_params = dict(params or {})
        if request_params.get("continue", "").startswith(CONTINUE_TOKEN_PREFIX):
            start_namespace, _, token = (
                request_params["continue"].removeprefix(CONTINUE_TOKEN_PREFIX).partition(":")
            )
            return self._read_merged_page(path, request_params, accept, start_namespace, token)
        try:
            return self._inner.get(path, request_params, accept=accept)
        except Forbidden:
            if not self._can_list_per_namespace(path):
                raise
            reply = self._read_merged_page(path, request_params, accept, "", "")
            if not reply.status:
                raise
            return reply

    def close(self) -> None:
        """Close the connections."""
        self._inner.close()

    def _read_merged_page(
        self, path: str, request_params: dict[str, str], accept: str, start_namespace: str, token: str
    ) -> Reply:
        """Read one page of a list, namespace by namespace, beginning at `start_namespace`.

        The response's status is 0 if this is the first page and no namespace could be read.
        """
        listed_names = self._list_namespaces()
        names = self._fallback_namespaces if listed_names is None else listed_names
        page = _MergedPage(int(request_params.get("limit", PAGE_SIZE)))
        params = {key: value for key, value in request_params.items() if key != "continue"}
        if params.get("includeObject") == "None":
            # A row without metadata would count as data from every namespace, and this credential may not
            # read every namespace.
            params["includeObject"] = "Metadata"

        def fetch_page(namespace: str, namespace_token: str) -> JsonView | Forbidden | NotServed:
            page_params = {**params, "limit": str(page.free_count)}
            if namespace_token:
                page_params["continue"] = namespace_token
            try:
                reply = self._inner.get(_add_namespace_to_path(path, namespace), page_params, accept=accept)
            except (Forbidden, NotServed) as error:
                return error
            return JsonView(reply.parse_document("items", "rows"))

        tokens_by_namespace = {name: "" for name in names if name >= start_namespace}
        if start_namespace in tokens_by_namespace:
            tokens_by_namespace[start_namespace] = token
        _fill_merged_page(page, list(tokens_by_namespace.items()), fetch_page)
        if start_namespace and not page.status:
            page.document, page.status = {"kind": "List", "items": [], "rows": []}, 200
        warnings = _build_page_warnings(path, page)
        if listed_names is None and not start_namespace:
            warnings.append(_format_fallback_warning(path, names, page))
        return page.build_reply(warnings, names_all_withheld=listed_names is not None)

    def _can_list_per_namespace(self, path: str) -> bool:
        match = _COLLECTION_PATH_PATTERN.match(path)
        try:
            return match is not None and match["plural"] in self._list_namespaced_resources(match["base"])
        except InterlockError:
            return False

    def _fetch_namespaced_resources(self, api_path: str) -> frozenset[str]:
        resources = JsonView(self._inner.get(api_path).parse_json()).get_children("resources")
        return frozenset(
            resource.get_text("name") for resource in resources if resource.get_bool("namespaced")
        )


def _fill_merged_page(page: _MergedPage, starts: Sequence[tuple[str, str]], fetch_page: _PageFetcher) -> None:
    """Fill the page from `starts`, which are namespaces in order, each with its continue token.

    The batches of parallel requests grow, so that a page that the first namespaces fill costs few requests.
    """
    index, batch_size = 0, 1
    while index < len(starts) and page.free_count > 0:
        batch = starts[index : index + batch_size]
        requested_count = page.free_count
        results = map_in_threads(lambda start: fetch_page(*start), batch, len(batch))
        for (namespace, token), first_result in zip(batch, results, strict=True):
            if page.free_count <= 0:
                break
            result = first_result
            if (
                isinstance(result, JsonView)
                and requested_count >= len(_get_page_entries(result)) > page.free_count
            ):
                result = fetch_page(namespace, token)  # a continue token cannot point into a page
            if next_token := _add_namespace_to_page(page, namespace, result, fetch_page):
                page.continue_token = f"{CONTINUE_TOKEN_PREFIX}{namespace}:{next_token}"
                return
            index += 1
        batch_size = min(2 * batch_size, _MAX_PARALLEL_NAMESPACES)
    if index < len(starts):
        page.continue_token = f"{CONTINUE_TOKEN_PREFIX}{starts[index][0]}:"


def _add_namespace_to_page(
    page: _MergedPage, namespace: str, result: JsonView | Forbidden | NotServed, fetch_page: _PageFetcher
) -> str:
    """Add the objects of one namespace to the page, beginning with `result`, until the page is full.

    Return the continue token for the rest of that namespace, or '' if nothing is left. A namespace that is
    refused or missing from a recording is noted on the page and also gives ''.
    """
    while isinstance(result, JsonView):
        token = page.add_namespace_page(result)
        if not token or page.free_count <= 0:
            return token
        result = fetch_page(namespace, token)
    if isinstance(result, Forbidden):
        page.forbidden_namespaces.append(namespace)
    else:
        page.unrecorded_namespaces.append(namespace)
    return ""


def _get_entries_key(page: JsonView) -> str:
    return "rows" if page.get_text("kind") == "Table" else "items"


def _get_page_entries(page: JsonView) -> list[JsonValue]:
    entries = page.get_value(_get_entries_key(page))
    return entries if isinstance(entries, list) else []


def format_forbidden_message(
    verb: str, resource: str, namespace: str | None = None, *, all_namespaces: bool = False
) -> str:
    """Format a refusal, such as `you may not list pods in namespace payments`."""
    resource_name = resource if resource.count(".") > 1 else resource.partition(".")[0]
    if namespace:
        scope = f" in namespace {namespace}"
    elif all_namespaces:
        scope = " in all namespaces"
    else:
        scope = ""
    return f"{_FORBIDDEN_PREFIX} {verb} {resource_name}{scope}"


def is_partial_listing(warnings: Iterable[str]) -> bool:
    """Return whether a list's warnings say that objects are missing because of the user's limited access."""
    return any(warning.startswith(_FORBIDDEN_PREFIX) for warning in warnings)


def format_forbidden_namespaces(plural: str, namespaces: Sequence[str]) -> str:
    """Format the warning of a list that leaves out these namespaces."""
    return f"{format_forbidden_message('list', plural)} in {_format_namespace_names(namespaces)}"


def _build_page_warnings(path: str, page: _MergedPage) -> list[str]:
    plural = path.rpartition("/")[2]
    warnings = []
    if page.forbidden_namespaces:
        warnings.append(format_forbidden_namespaces(plural, page.forbidden_namespaces))
    if page.unrecorded_namespaces:
        warnings.append(
            f"{plural} in {_format_namespace_names(page.unrecorded_namespaces)} were not recorded"
        )
    return warnings


def _format_fallback_warning(path: str, fallback_names: Sequence[str], page: _MergedPage) -> str:
    refusal = format_forbidden_message("list", path.rpartition("/")[2], all_namespaces=True)
    queried_names = [name for name in fallback_names if name not in page.forbidden_namespaces]
    return f"{refusal}; only {_format_namespace_names(queried_names)} was asked"


def _format_namespace_names(names: Sequence[str]) -> str:
    return f"namespace{'s' if len(names) > 1 else ''} {join_first_names(names, MAX_NAMES_IN_WARNING)}"


def _add_namespace_to_path(path: str, namespace: str) -> str:
    base, _, plural = path.rpartition("/")
    return f"{base}/namespaces/{encode_path_segment(namespace)}/{plural}"
