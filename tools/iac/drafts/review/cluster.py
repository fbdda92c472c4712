"""Reads the live cluster for a review, with the rights of the person who asks."""

from __future__ import annotations

from typing import override

from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.clusters.reader import ClusterReads
from interlock.core.policy import AuthzRequest
from interlock.tools.tool import Context


class LiveCluster(LiveObjects):
    """The objects that the asker may list."""

    def __init__(self, context: Context, reader: ClusterReads | None) -> None:
        super().__init__(reader)
        self.context = context

    @override
    def require_listing(self, namespace: str) -> None:
        # The call itself was authorized for the repository, and not for this cluster.
        self.context.require_permission(AuthzRequest("kubernetes_list", self.name, namespace=namespace))
