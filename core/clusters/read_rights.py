"""Asks a cluster whether a user may read, before data is served that was read with another credential.

Threat: the service's history or cache shows a user what the cluster would refuse them.

Mechanism: a SelfSubjectAccessReview is sent through the user's own connection.

Guarantee: a right is assumed only if the cluster confirmed it within the last `REVIEW_CACHE_SECONDS`.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Hashable
from typing import TYPE_CHECKING

from cachetools import TTLCache, cached
from pydantic import JsonValue

from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView

if TYPE_CHECKING:
    from interlock.core.clusters.http import HttpTransport

REVIEW_CACHE_SECONDS = 10.0
_MAX_DECISIONS = 10_000
_REVIEW_PATH = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"


class ReadRights:
    """The read rights of the user whom `transport` impersonates."""

    def __init__(self, transport: HttpTransport, monotonic: Callable[[], float] = time.monotonic) -> None:
        self._transport = transport
        decisions = TTLCache[Hashable, bool](_MAX_DECISIONS, REVIEW_CACHE_SECONDS, monotonic)
        self._is_allowed = cached(decisions, lock=threading.Lock())(self._review_access)

    def can_read(self, resource: str, namespace: str) -> bool:
        """Return whether the user may list a resource, or get a subresource such as `pods/log`.

        A namespace of '' means all namespaces. A review that fails counts as a refusal.
        """
        return self._is_allowed(resource, "") or (bool(namespace) and self._is_allowed(resource, namespace))

    def _review_access(self, resource: str, namespace: str) -> bool:
        full_name, _, subresource = resource.partition("/")
        plural, _, group = full_name.partition(".")
        attributes: dict[str, JsonValue] = {
            "verb": "get" if subresource else "list",
            "group": group,
            "resource": plural,
            "subresource": subresource,
            "namespace": namespace,
        }
        review: dict[str, JsonValue] = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        }
        try:
            return bool(JsonView(self._transport.review(_REVIEW_PATH, review)).get_bool("status", "allowed"))
        except InterlockError:
            return False
