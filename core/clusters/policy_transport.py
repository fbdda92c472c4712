"""Applies a policy's namespace rules to cluster reads.

Threat: the policy denies a user a namespace, but a list of all namespaces shows it anyway.

Mechanism: a read in one namespace is checked against the policy before it is sent. A list of all namespaces
is sent once, with a field selector that excludes the refused namespaces. Each entry of the response is then
checked too, because a namespace may be new and a server may ignore the selector. If such a list is not
possible, it is refused, and the transport that wraps this one reads the allowed namespaces one by one.

Guarantee: no object or log from a refused namespace passes this transport, and every list names the refused
namespaces, whether or not they have matching objects.
"""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, field, replace

from cachetools import TTLCache, cached
from pydantic import JsonValue

from interlock.core.authorization import EVERY_NAMESPACE, consult_policy
from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.namespace_fallback import cache_namespace_names, format_forbidden_namespaces
from interlock.core.clusters.reader import MAX_PAGE_SIZE, PAGE_SIZE, WITHHELD_NAMESPACES_HEADER
from interlock.core.clusters.transport import JSON_MEDIA_TYPE, ParsedReply, Reply, Transport
from interlock.core.errors import BadInput, Forbidden, InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.identity import Principal
from interlock.core.policy import AuthzDecision, AuthzRequest, Policy

TransportWrapper = Callable[[Transport], Transport]
MAX_EXCLUDED_NAMESPACES = 40
"""Maximum number of namespaces in a field selector. Proxies commonly limit a request line to 8 KB."""
MAX_SINGLY_READ_NAMESPACES = 4
"""A user who may read only this many namespaces of a larger cluster gets one request for each."""
_DECISION_CACHE_SECONDS = _DISCOVERY_REUSE_SECONDS = 5.0
_NAMESPACED_PATH_PATTERN = re.compile(
    r"^/(?:api/[^/]+|apis/[^/]+/[^/]+)/namespaces/(?P<namespace>[^/]+)(?P<rest>/.*)?$"
)
_COLLECTION_PATH_PATTERN = re.compile(r"^/(?:api|apis/(?P<group>[^/]+))/[^/]+/(?P<plural>[^/]+)$")
_MAX_DISCOVERY_REPLIES = 1_000
_DISCOVERY_PATH_PATTERN = re.compile(r"^/(?:api(?:/[^/]+)?|apis(?:/[^/]+/[^/]+)?)$")
_READ_TOOL, _LOGS_TOOL = "kubernetes_get", "pod_logs"
_LIST_REFUSAL = "the policy decides by namespace"


def leave_transport_unwrapped(transport: Transport) -> Transport:
    """Return the transport unchanged. Used when the policy has no namespace rules."""
    return transport


def build_policy_wrapper(policy: Policy, cluster: str, principal: Principal) -> TransportWrapper:
    """Return a function that wraps a cluster's transport to enforce the namespace rules for `principal`.

    If the policy has no namespace rules, the function returns the transport unchanged.
    """
    return (
        (lambda inner: PolicedTransport(inner, policy, cluster, principal))
        if policy.by_namespace
        else leave_transport_unwrapped
    )


@dataclass
class _ListDecisions:
    """The decisions of one policy version on whether a namespace may appear in a list."""

    policy_version: str = ""
    decided_at: float = 0.0
    is_allowed_by_namespace: dict[str, bool] = field(default_factory=dict)


class PolicedTransport:
    """A transport that passes on only the reads, and the parts of lists, that the policy allows."""

    def __init__(self, inner: Transport, policy: Policy, cluster: str, principal: Principal) -> None:
        self._inner = inner
        self._policy = policy
        self._cluster = cluster
        self._principal = principal
        self._discovery = Discovery(self)
        # The reader and this transport need the same discovery documents, moments apart.
        replies = TTLCache[Hashable, Reply](_MAX_DISCOVERY_REPLIES, _DISCOVERY_REUSE_SECONDS)
        self._get_discovery_document = cached(replies, lock=threading.Lock())(inner.get)
        self._list_namespaces = cache_namespace_names(inner)
        self._list_decisions = _ListDecisions()

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Send a GET request if the policy allows it, and return the HTTP response.

        Raises Forbidden, with the name of the rule, if the policy refuses the namespace or cannot decide.
        Also raises Forbidden for a list of all namespaces that has to be read namespace by namespace.
        """
        if _DISCOVERY_PATH_PATTERN.match(path) and not params:
            return self._get_discovery_document(path, accept=accept)
        if match := _NAMESPACED_PATH_PATTERN.match(path):
            tool = _LOGS_TOOL if (match["rest"] or "").endswith("/log") else _READ_TOOL
            self._require_namespace_access(tool, match["namespace"])
        elif self._is_all_namespaces_list(path):
            decision = self._authorize_read(_READ_TOOL, EVERY_NAMESPACE)
            if not decision.allowed:
                return self._list_allowed_namespaces(path, dict(params or {}), accept, decision.version)
        return self._inner.get(path, params, accept=accept)

    def close(self) -> None:
        """Close the connections."""
        self._inner.close()

    def _list_allowed_namespaces(
        self, path: str, params: dict[str, str], accept: str, policy_version: str
    ) -> Reply:
        is_allowed = self._build_namespace_filter(policy_version)
        namespaces = self._list_namespaces()
        if namespaces is None:
            raise Forbidden(_LIST_REFUSAL)
        refused = [namespace for namespace in namespaces if not is_allowed(namespace)]
        if "continue" not in params and _is_cheaper_by_namespace(params, len(namespaces), len(refused)):
            raise Forbidden(_LIST_REFUSAL)
        if params.get("includeObject") in ("None", "Metadata"):
            params = _request_row_metadata(path, params)
        try:
            reply = self._inner.get(path, _add_namespace_exclusions(params, refused), accept=accept)
        except BadInput:
            # An aggregated API need not support the field selector.
            raise Forbidden(_LIST_REFUSAL) from None
        document, dropped_namespaces = _drop_refused_entries(reply, is_allowed)
        headers = _add_withheld_headers(reply.headers, path, sorted({*refused, *dropped_namespaces}))
        if isinstance(reply, ParsedReply) and reply.is_shared:
            return replace(reply, headers=headers, document=document)
        return ParsedReply(
            reply.status, encode_compact_json(document), headers, reply.received_bytes, document
        )

    def _build_namespace_filter(self, policy_version: str) -> Callable[[str], bool]:
        """Return a function that says whether a namespace may be listed.

        Decisions are reused for a few seconds, because every page of every list needs hundreds of them.
        """
        decisions, now = self._list_decisions, time.monotonic()
        if decisions.policy_version != policy_version or now - decisions.decided_at > _DECISION_CACHE_SECONDS:
            decisions = self._list_decisions = _ListDecisions(policy_version, now)
        cache = decisions.is_allowed_by_namespace

        def is_namespace_allowed(namespace: str) -> bool:
            if namespace not in cache:
                cache[namespace] = self._authorize_read(_READ_TOOL, namespace).allowed
            return cache[namespace]

        return is_namespace_allowed

    def _require_namespace_access(self, tool: str, namespace: str) -> None:
        decision = self._authorize_read(tool, namespace)
        if not decision.allowed:
            raise Forbidden(f"the policy keeps namespace {namespace} from you (rule: {decision.rule})")

    def _authorize_read(self, tool: str, namespace: str) -> AuthzDecision:
        try:
            return consult_policy(
                self._policy, self._principal, AuthzRequest(tool, self._cluster, namespace=namespace)
            )
        except InterlockError as error:
            raise Forbidden("the policy could not decide (rule: policy-error)") from error

    def _is_all_namespaces_list(self, path: str) -> bool:
        match = _COLLECTION_PATH_PATTERN.match(path)
        if match is None:
            return False
        resource = f"{match['plural']}.{match['group']}" if match["group"] else match["plural"]
        return self._discovery.resolve_resource_type(resource).namespaced


def _is_cheaper_by_namespace(params: Mapping[str, str], namespace_count: int, refused_count: int) -> bool:
    """Return whether a list should be read with one request for each allowed namespace."""
    allowed_count = namespace_count - refused_count
    if refused_count <= MAX_EXCLUDED_NAMESPACES:
        return not allowed_count
    # The server cannot exclude them all, so a small page could be filled with refused objects many times.
    has_selector = "fieldSelector" in params or "labelSelector" in params
    is_small_page = int(params.get("limit", PAGE_SIZE)) < PAGE_SIZE
    return allowed_count <= MAX_SINGLY_READ_NAMESPACES or (is_small_page and not has_selector)


def _add_namespace_exclusions(params: Mapping[str, str], refused: list[str]) -> dict[str, str]:
    restricted_params = dict(params)
    terms = [f"metadata.namespace!={namespace}" for namespace in refused[:MAX_EXCLUDED_NAMESPACES]]
    if field_selector := ",".join(filter(None, [params.get("fieldSelector", ""), *terms])):
        restricted_params["fieldSelector"] = field_selector
    return restricted_params


def _request_row_metadata(path: str, params: Mapping[str, str]) -> dict[str, str]:
    """Return the parameters of a table whose rows all have metadata, which alone shows their namespace.

    A table is always read to its end, so the page size is free. Pods are many and their metadata is small.
    Other kinds may hold a copy of the whole object in an annotation.
    """
    page_size = MAX_PAGE_SIZE if path.endswith("/pods") else PAGE_SIZE
    return {**params, "includeObject": "Metadata", "limit": str(page_size)}


def _drop_refused_entries(
    reply: Reply, is_allowed: Callable[[str], bool]
) -> tuple[dict[str, JsonValue], set[str]]:
    """Return a list or table without the entries of refused namespaces, and those namespaces.

    The count of remaining items is removed, because it may include refused objects. Raises Forbidden if an
    entry does not show its namespace.
    """
    page = JsonView(reply.parse_document("items", "rows"))
    key, object_path = ("rows", ("object",)) if page.get_text("kind") == "Table" else ("items", ())
    allowed_entries: list[JsonValue] = []
    dropped_namespaces = set()
    for entry in page.get_children(key):
        namespace = entry.get_text(*object_path, "metadata", "namespace")
        if not namespace:
            raise Forbidden(_LIST_REFUSAL)
        if is_allowed(namespace):
            if object_path and isinstance(row_metadata := entry.get_value("object", "metadata"), dict):
                row_metadata.pop("managedFields", None)  # most of a row's bytes, and no table shows them
            allowed_entries.append(entry.raw if isinstance(entry.raw, dict) else dict(entry.raw))
        else:
            dropped_namespaces.add(namespace)
    metadata = dict(page.get_child("metadata").raw)
    metadata.pop("remainingItemCount", None)
    return {**page.raw, "metadata": metadata, key: allowed_entries}, dropped_namespaces


def _add_withheld_headers(headers: Mapping[str, str], path: str, withheld: list[str]) -> Mapping[str, str]:
    if not withheld:
        return headers
    warning = f'299 interlock "{format_forbidden_namespaces(path.rpartition("/")[2], withheld)}"'
    if server_warning := headers.get("warning"):
        # The server's own warning may be about further namespaces, so the withheld ones are not all known.
        return {**headers, "warning": f"{server_warning}, {warning}"}
    return {**headers, "warning": warning, WITHHELD_NAMESPACES_HEADER: ",".join(withheld)}
