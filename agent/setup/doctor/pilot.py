"""Tells a pilot what it gives up: one process holds the model, the write credential and the signing key."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.health import Health
from interlock.approvals.settings import ApprovalsSettings


def check_pilot(approvals: ApprovalsSettings) -> Iterator[Health]:
    """Yield a warning for a single process that writes in named namespaces, as the chart's pilot does."""
    namespaces = [
        name for cluster in approvals.clusters.values() if cluster.write for name in cluster.namespaces
    ]
    if namespaces and not approvals.split:
        yield Health(
            "pilot",
            "warn",
            f"the chat holds the write credential for {', '.join(namespaces)}, and the key that signs approvals",
            "before production, move to the split installation (`interlock manual operate/upgrade`)",
        )
