"""Answers list requests from the objects that a service watches, so that a question need not list them again.

Threat: the watches use the service's credential, and the cache shows a user what the cluster would refuse.

Mechanism: the cache is a transport underneath the policy's transport, which sees its answers like the
server's. On a cluster that impersonates users, a list is served only after an access review.

Guarantee: a request that the cache cannot answer completely, currently and with permission goes to the
server. Single objects, logs, tables and Secrets always do.

Each replica watches 24 common kinds. Custom resources are read from the server.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from interlock.core.cancellation import raise_if_stopped
from interlock.core.clusters.label_requirements import Requirement, meets_label_requirements
from interlock.core.clusters.objects import SharedDocument
from interlock.core.clusters.reader import MENTIONS_PARAM
from interlock.core.clusters.tables import METADATA_MEDIA_TYPE
from interlock.core.clusters.transport import JSON_MEDIA_TYPE, Expired, ParsedReply, Reply, Transport
from interlock.core.clusters.watch import ResourceWatcher, WatchedObject
from interlock.core.formats.large_json import parse_large_json
from interlock.replay.kinds import Kind
from interlock.replay.kube_api.fields import (
    COMMON_FIELDS,
    FieldTerm,
    matches_field_selector,
    parse_field_selector,
)
from interlock.replay.kube_api.labels import parse_label_selector
from interlock.replay.kube_api.statuses import Failure

CACHED_RESOURCES = (
    "pods", "events", "services", "endpoints", "configmaps", "namespaces", "nodes", "persistentvolumeclaims",
    "persistentvolumes", "resourcequotas", "limitranges", "serviceaccounts", "deployments.apps", "replicasets.apps",
    "statefulsets.apps", "daemonsets.apps", "controllerrevisions.apps", "jobs.batch", "cronjobs.batch",
    "horizontalpodautoscalers.autoscaling", "poddisruptionbudgets.policy", "endpointslices.discovery.k8s.io",
    "ingresses.networking.k8s.io", "networkpolicies.networking.k8s.io",
)  # fmt: skip
_TOKEN_PREFIX = "cache:"  # noqa: S105 - not a credential
_SUPPORTED_PARAMS = frozenset({"limit", "continue", "labelSelector", "fieldSelector", MENTIONS_PARAM})
_COLLECTION_PATH_PATTERN = re.compile(
    r"(?P<base>/api/[^/]+|/apis/(?P<group>[^/]+)/[^/]+)(?:/namespaces/(?P<namespace>[^/]+))?/(?P<plural>[^/]+)"
)
_PLAIN_VALUE_PATTERN = re.compile(r"[A-Za-z][\w.-]*", re.ASCII)


class CacheTransport:
    """A transport that serves lists from `watchers`, which has the watcher of each cached resource.

    `can_read` takes a resource and a namespace, which is '' for all namespaces.
    """

    def __init__(
        self, inner: Transport, watchers: Mapping[str, ResourceWatcher], can_read: Callable[[str, str], bool]
    ) -> None:
        self._inner, self._watchers, self._can_read = inner, watchers, can_read

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """Return a list from the cache, or pass the request on.

        Raises Expired if the cache can no longer continue a list that it began.
        """
        if reply := self._serve_list(path, params or {}, accept):
            return reply
        if (params or {}).get("continue", "").startswith(_TOKEN_PREFIX):
            raise Expired("the list changed while it was read")
        server_params = {key: value for key, value in (params or {}).items() if key != MENTIONS_PARAM}
        return self._inner.get(path, server_params, accept=accept)

    def close(self) -> None:
        self._inner.close()

    def _serve_list(self, path: str, params: Mapping[str, str], accept: str) -> Reply | None:
        match = _COLLECTION_PATH_PATTERN.fullmatch(path)
        if (
            not match
            or accept not in (JSON_MEDIA_TYPE, METADATA_MEDIA_TYPE)
            or not _SUPPORTED_PARAMS.issuperset(params)
        ):
            return None
        resource, namespace = (
            ".".join(filter(None, (match["plural"], match["group"]))),
            match["namespace"] or "",
        )
        watcher = self._watchers.get(resource)
        resource_type = watcher.resource_type if watcher and watcher.is_current else None
        token = params.get("continue") or _TOKEN_PREFIX
        if (
            watcher is None
            or resource_type is None
            or resource_type.api_path != match["base"]
            or not token.startswith(_TOKEN_PREFIX)
        ):
            return None
        kind = Kind(resource_type.group, resource_type.version, resource_type.kind, resource_type.plural)
        try:
            selection = _Selection.from_params(params, kind)
        except Failure:  # the server may know the field, and otherwise has the right error message
            return None
        if (namespace and not resource_type.namespaced) or not self._can_read(resource, namespace):
            return None
        candidates = watcher.iter_objects_in_order(namespace, after=token.removeprefix(_TOKEN_PREFIX))
        metadata: dict[str, Any] = {"resourceVersion": watcher.resource_version}
        documents = []
        document = SharedDocument({})
        for watched_object in _collect_page(candidates, selection, int(params.get("limit") or 0), metadata):
            document = watched_object.read_document(neighbour=document)
            documents.append(document.select_metadata() if accept == METADATA_MEDIA_TYPE else document)
        page: dict[str, Any] = {
            "kind": f"{kind.kind}List",
            "apiVersion": kind.group_version,
            "metadata": metadata,
            "items": documents,
        }
        return ParsedReply(200, b"", document=page, is_shared=True)


@dataclass(frozen=True)
class _Selection:
    """The selectors of a request. Terms on name and namespace are tested without decompressing an object."""

    identity_terms: tuple[FieldTerm, ...]
    content_terms: tuple[FieldTerm, ...]
    label_requirements: tuple[Requirement, ...]
    required_texts: tuple[bytes, ...]
    """Strings that the JSON of every matching object contains. Searching for them is cheaper than parsing."""
    mentions: tuple[str, ...]

    @classmethod
    def from_params(cls, params: Mapping[str, str], kind: Kind) -> _Selection:
        """Parse the selectors. Raises Failure if one is invalid or has an unknown field."""
        terms = parse_field_selector(params.get("fieldSelector", ""), kind)
        content_terms = tuple(term for term in terms if term.field_name not in COMMON_FIELDS)
        requirements = parse_label_selector(params.get("labelSelector", ""))
        values = [
            term.value for term in content_terms if not term.negated and term.value not in ("true", "false")
        ]
        values += [
            value
            for requirement in requirements
            if requirement.operator in ("=", "==")
            for value in requirement.values
        ]
        return cls(
            tuple(term for term in terms if term.field_name in COMMON_FIELDS),
            content_terms,
            requirements,
            tuple(f'"{value}"'.encode() for value in values if _PLAIN_VALUE_PATTERN.fullmatch(value)),
            mentions=tuple(filter(None, params.get(MENTIONS_PARAM, "").split(","))),
        )

    @property
    def is_empty(self) -> bool:
        return not (self.identity_terms or self.content_terms or self.label_requirements or self.mentions)

    def matches_object(self, watched_object: WatchedObject) -> bool:
        if self.mentions and not watched_object.may_mention(self.mentions):
            return False
        for term in self.identity_terms:
            value = watched_object.name if term.field_name == "metadata.name" else watched_object.namespace
            if (value == term.value) == term.negated:
                return False
        if not self.content_terms and not self.label_requirements:
            return True
        document = watched_object.decompress()
        if not all(text in document for text in self.required_texts):
            return False
        raw_object = parse_large_json(document)
        return matches_field_selector(self.content_terms, raw_object) and meets_label_requirements(
            self.label_requirements, raw_object["metadata"].get("labels")
        )


def _collect_page(
    candidates: Iterator[WatchedObject], selection: _Selection, limit: int, metadata: dict[str, Any]
) -> list[WatchedObject]:
    """Return up to `limit` matching objects. If more match, add a continue token to `metadata`."""
    raise_if_stopped()
    page: list[WatchedObject] = []
    for watched_object in filter(selection.matches_object, candidates):
        if 0 < limit <= len(page):
            metadata["continue"] = _TOKEN_PREFIX + page[-1].key
            if selection.is_empty:
                metadata["remainingItemCount"] = 1 + sum(1 for _ in candidates)
            break
        page.append(watched_object)
    return page
