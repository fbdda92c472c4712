"""The health check of the alert channels' declared audiences."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.access.visibility.audience import VisibilityServices, can_all_read_namespace
from interlock.agent.health import Health
from interlock.agent.incidents.settings import AlertsSettings

_HINT = (
    "check the group's name and the policy; a cluster that impersonates must be reachable and know the group"
)


def check_declared_audiences(runtime: VisibilityServices) -> Iterator[Health]:
    """Warn of a channel whose triage can read no cluster."""
    settings = runtime.settings.get_section(AlertsSettings)
    clusters = runtime.clusters.names
    for channel, audience in settings.audiences.items():
        readers = [settings.build_triage_principal(channel)]
        if clusters and not any(can_all_read_namespace(runtime, readers, name, "") for name in clusters):
            detail = (
                f"alerts.audiences: triage in {channel} can read no cluster for the group {audience.group}"
            )
            yield Health("alerts", "warn", detail, _HINT)
