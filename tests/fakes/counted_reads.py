"""Counts the requests to a cluster at the product's own transport, so nothing that it sends is missed."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from interlock.core.clusters.transport import JSON_MEDIA_TYPE, Reply, Transport

_DISCOVERY = re.compile(r"^/(api|apis|version)(/v\w+|/[^/]+(/v\w+)?)?$")
_LOG = re.compile(r"/log$")


@dataclass(frozen=True)
class SentRequest:
    """One request that left, and the size of its answer on the wire."""

    path: str
    query: Mapping[str, str]
    received: int

    @property
    def what(self) -> str:
        """`discovery`, `log`, or `objects`."""
        return "discovery" if _DISCOVERY.match(self.path) else "log" if _LOG.search(self.path) else "objects"


@dataclass
class CountedReads:
    """A transport that keeps what it sent; refused requests are kept too."""

    inner: Transport
    asked: list[SentRequest] = field(default_factory=list)

    def get(
        self, path: str, params: Mapping[str, str] | None = None, *, accept: str = JSON_MEDIA_TYPE
    ) -> Reply:
        """The reply to a GET."""
        place = len(self.asked)
        self.asked.append(SentRequest(path, dict(params or {}), 0))
        reply = self.inner.get(path, params, accept=accept)
        self.asked[place] = replace(self.asked[place], received=reply.received_bytes)
        return reply

    def close(self) -> None:
        """Give the connections back."""
        self.inner.close()
