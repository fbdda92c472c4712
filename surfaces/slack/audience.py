"""Decides whether all readers of a channel may see an answer that none of them asked for, such as the triage
of an alert.
"""

from __future__ import annotations

import threading

from interlock.agent.answers.stored import StoredAnswer
from interlock.agent.runtime import Runtime
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.posted_alerts import PostedAlerts
from interlock.surfaces.slack.service import build_slack_user_resolver
from interlock.surfaces.slack.settings import SlackSettings


class ChannelAudience:
    """Checks answers against the readers of a channel.

    It first calls Slack at the first answer, so the service can start without Slack.
    """

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._lock = threading.Lock()
        self._channels: SlackChannels | None = None

    def can_all_readers_see(self, channel: str, answer: StoredAnswer) -> bool:
        """Return whether the channel's declared audience, or else every reader, may see the answer.

        Return False if the channel has a guest or Slack refuses to list its members.

        Raises Unreachable if the readers are not known yet.
        """
        return not self.explain_hidden_triage(channel, answer)

    def explain_hidden_triage(self, channel: str, answer: StoredAnswer) -> str:
        alerts = PostedAlerts(self._runtime, self._get_or_create_channels_client())
        return alerts.explain_hidden_triage(channel, answer)

    def has_member(self, channel: str, person_id: str) -> bool:
        return self._get_or_create_channels_client().has_member(channel, person_id)

    def _get_or_create_channels_client(self) -> SlackChannels:
        with self._lock:
            if self._channels is None:
                settings = self._runtime.settings.get_section(SlackSettings)
                api = SlackApi(settings, self._runtime.store)
                bot_identity = api.call_method(api.retrying_client.auth_test)
                people = build_slack_user_resolver(self._runtime, api, bot_identity.get_text("team_id"))
                self._channels = SlackChannels(api, settings, people, bot_identity.get_text("user_id"))
            return self._channels
