"""What the mutator knows of a forge. `endpoints.py` builds it from the settings."""

from __future__ import annotations

from dataclasses import dataclass, replace

from interlock.approvals.gate.forge_permits import GRAPHQL_PATH
from interlock.approvals.pull_requests.forge_writes import ForgeKind
from interlock.core.connections.endpoint import Endpoint


@dataclass(frozen=True)
class ForgeEndpoint:
    """A forge's endpoint with the write token, and what may be written there. Only the executor receives one."""

    kind: ForgeKind
    repositories: tuple[str, ...]
    branch_prefix: str
    endpoint: Endpoint

    def select_endpoint(self, path: str) -> Endpoint:
        """Return the endpoint for a path. GitHub Enterprise Server has `/api/graphql` beside `/api/v3`."""
        if path == GRAPHQL_PATH:
            return replace(self.endpoint, url=self.endpoint.url.removesuffix("/v3"))
        return self.endpoint
