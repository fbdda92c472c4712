"""Controls the triage of alerts that other apps post in Slack.

A triage runs in the alert's thread, with the principal and the hourly budget from the `alerts` settings.
"""

from __future__ import annotations

from datetime import timedelta

from interlock.agent.context.quoted_alerts import parse_alert_from_text
from interlock.agent.incidents.rules import find_matching_triage_rule
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.runtime import Runtime
from interlock.agent.visibility.audience import can_all_see_answer
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.store.conversations import Turn
from interlock.surfaces.slack.channels import SlackChannels

OVER_BUDGET_MESSAGE = (
    "Not triaged: {count} triages in the last hour (alerts.triages_per_hour). Mention me here to ask."
)
RESTRICTED_TRIAGE_MESSAGE = (
    "Not everybody in this channel may see what the triage rests on. Mention me here to get it alone."
)


class PostedAlerts:
    """Decides which posted alerts are triaged, and whether the channel may see the result."""

    def __init__(self, runtime: Runtime, channels: SlackChannels) -> None:
        self._runtime, self._channels = runtime, channels
        self._settings = runtime.settings.get_section(AlertsSettings)
        self.principal = Principal(self._settings.principal, kind="service", surface=TRIAGE_SURFACE)

    def should_triage(self, channel: str, text: str) -> bool:
        """Return whether the posted alert is firing and `alerts.rules` select it for triage."""
        alert = parse_alert_from_text(text)
        cluster = self._channels.get_channel_settings(channel).cluster or self._runtime.clusters.default
        return (
            alert.status == "firing"
            and find_matching_triage_rule(alert, cluster, self._settings.rules).care == "triage"
        )

    def format_over_budget_message(self) -> str:
        """Return the message to post if the hourly triage budget is used up, or '' if it is not."""
        clock = SystemClock()
        count = IncidentStore(self._runtime.store, clock).count_triages_since(
            clock.now() - timedelta(hours=1)
        )
        return OVER_BUDGET_MESSAGE.format(count=count) if count >= self._settings.triages_per_hour else ""

    def can_show_triage_in_channel(self, channel: str, turn: Turn) -> bool:
        """Return whether every reader of the channel may see the triage."""
        readers = self._channels.list_reader_principals(channel)
        return readers is not None and can_all_see_answer(self._runtime, readers, turn.answer)
