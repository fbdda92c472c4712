"""Controls the triage of alerts that other apps post in Slack.

A triage runs in the alert's thread, with the principal and the hourly budget from the `alerts` settings.
"""

from __future__ import annotations

import logging
from datetime import timedelta

from interlock.agent.access.visibility.audience import UNCHECKED_RIGHTS, can_all_see_answer, can_see_answer
from interlock.agent.answers.stored import StoredAnswer
from interlock.agent.incidents.rules import find_matching_triage_rule
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.investigation.quoted_alerts import parse_alert_from_text
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import capture_gaps
from interlock.core.identity import Principal
from interlock.surfaces.slack.channels import SlackChannels

OVER_BUDGET_MESSAGE = (
    "Not triaged: {count} triages in the last hour (alerts.triages_per_hour). Mention me here to ask."
)
RESTRICTED_TRIAGE_MESSAGE = (
    "Not everybody in this channel may see what the triage rests on. Mention me here to get it alone."
)
_OUTSIDER_REASON = (
    "It has a guest or another organisation, or Slack refuses to list its members. "
    "Operator: use a channel of at most 500 full members, and run `interlock doctor`."
)
_MEMBER_REASON = (
    "A member lacks the right or a recent sign-in. Operator: name the channel's group in alerts.audiences."
)
_PUBLIC_REASON = "The channel is public. Operator: make it private, or set allow_public in alerts.audiences."
_GROUP_REASON = (
    "Its group may not read every source. Operator: check that group in alerts.audiences and the policy."
)
_UNCHECKED_REASON = (
    "A source is unreachable, so it cannot confirm their rights. Operator: run `interlock doctor`."
)
_log = logging.getLogger(__name__)


class PostedAlerts:
    """Decides which posted alerts are triaged, and whether the channel may see the result."""

    def __init__(self, runtime: Runtime, channels: SlackChannels) -> None:
        self._runtime, self._channels = runtime, channels
        self._settings = runtime.settings.get_section(AlertsSettings)

    def build_triage_principal(self, channel: str) -> Principal:
        return self._settings.build_triage_principal(channel)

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

    def explain_hidden_triage(self, channel: str, answer: StoredAnswer) -> str:
        """Return why the channel may not see a triage, and the remedy. Return '' if it may."""
        with capture_gaps() as gap_log:
            reason = self._explain_refusal(channel, answer)
        return _UNCHECKED_REASON if reason and UNCHECKED_RIGHTS in gap_log.list_gaps() else reason

    def _explain_refusal(self, channel: str, answer: StoredAnswer) -> str:
        readers = self._channels.list_reader_principals(channel)
        if readers is None:
            return _OUTSIDER_REASON
        if audience := self._settings.audiences.get(channel):
            try:
                if self._channels.is_shared_channel(channel):
                    return _OUTSIDER_REASON
            except BadInput:
                return _OUTSIDER_REASON
            if not can_see_answer(self._runtime, self.build_triage_principal(channel), answer):
                return _GROUP_REASON
            if audience.allow_public or not self._channels.was_public_channel(channel):
                return ""
        if can_all_see_answer(self._runtime, readers, answer):
            return ""
        refused_ids = (reader.id for reader in readers if not can_see_answer(self._runtime, reader, answer))
        _log.warning("a triage is hidden in %s: %s may not see it", channel, next(refused_ids, "a member"))
        return _PUBLIC_REASON if audience else _MEMBER_REASON
