"""Tracks which systems' data a text or conversation contains, and decides whether it may be sent to a model,
an embedding provider or another MCP server.

Threat: data from a cluster or source reaches a hosted model that may not see it, through an earlier answer or
a search query.

Mechanism: outgoing text carries its origins, and the policy is checked once for each cluster and each source.

Guarantee: a single refusal blocks the whole text.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from interlock.core.authorization import AuthzRequest, Policy, authorize
from interlock.core.identity import Principal

Purpose = Literal["model", "embedding", "tool", "trace", "picture"]


@dataclass(frozen=True)
class Origins:
    """The clusters and knowledge sources whose data a text may contain."""

    clusters: frozenset[str] = frozenset()
    sources: frozenset[str] = frozenset()

    def __or__(self, other: Origins) -> Origins:
        return Origins(self.clusters | other.clusters, self.sources | other.sources)


def iter_egress_authz_requests(provider: str, purpose: Purpose, origins: Origins) -> Iterator[AuthzRequest]:
    """Yield the authorization requests that must pass before text of these origins is sent.

    Text without an origin needs one request.
    """
    if not origins.clusters and not origins.sources:
        yield AuthzRequest(purpose, provider, act="send", kind="Provider")
    for cluster in sorted(origins.clusters):
        yield AuthzRequest(purpose, provider, act="send", kind="Provider", cluster=cluster)
    for source in sorted(origins.sources):
        yield AuthzRequest(purpose, provider, act="send", kind="Provider", source=source)


def can_send_to_provider(
    policy: Policy, principal: Principal, provider: str, purpose: Purpose, origins: Origins
) -> bool:
    """Return whether the policy allows sending data of all these origins. Return False if the policy fails."""
    return all(
        authorize(policy, principal, request).allowed
        for request in iter_egress_authz_requests(provider, purpose, origins)
    )
