"""Looks up Slack channels: their settings, their readers, and whether a user may ask in them.

Threat: people from another company read an answer in a shared channel. Mechanism: the channel's details are
fetched from Slack before any answer, and a shared channel is refused. Guarantee: a channel that cannot be
inspected gets no answer.
"""

from __future__ import annotations

import threading
from collections.abc import Collection, Hashable, Iterator, Sequence
from contextlib import suppress
from itertools import islice

from cachetools import TTLCache, cached

from interlock.agent.access.visibility.places import bind_to_channel
from interlock.agent.incidents.settings import AlertsSettings
from interlock.core.errors import ChatAway, InterlockError, NotFound, PolicyDenied, Unreachable
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.surfaces.slack.api import NotPosted, SlackApi
from interlock.surfaces.slack.people import SlackPeople
from interlock.surfaces.slack.settings import ChannelSettings, SlackSettings

MAX_READERS = 500
"""Maximum number of people whose permissions are checked before an answer is shown to a whole channel."""
_MAX_MEMBER_PAGES = 500
_MAX_CACHED_CHANNELS = 1_000
_MEMBERSHIP_SECONDS = 10
"""One page checks many rows, and Slack allows 100 lists of members a minute."""


class SlackChannels:
    """Looks up the settings and the members of channels as the app."""

    def __init__(
        self,
        api: SlackApi,
        settings: SlackSettings,
        people: SlackPeople,
        bot_user_id: str,
        alerts: AlertsSettings | None = None,
    ) -> None:
        self._api, self._settings, self._people, self._bot_user_id = api, settings, people, bot_user_id
        self._is_public_by_channel: dict[str, bool] = {}
        self._alerts = alerts or AlertsSettings.model_validate({})
        self.find_group_reader = self._alerts.find_group_reader
        members_by_channel = TTLCache[Hashable, set[str]](_MAX_CACHED_CHANNELS, _MEMBERSHIP_SECONDS)
        self._get_members = cached(members_by_channel, lock=threading.Lock())(self._fetch_members)

    def get_channel_settings(self, channel: str) -> ChannelSettings:
        """Return the settings of a channel, or the defaults if it has none."""
        return self._settings.channels.get(channel, ChannelSettings())

    def require_permission_to_ask(self, channel: str, requester: Principal | None) -> None:
        """Check that the requester may ask in the channel. `requester` is None for the service's own triage.

        Raises PolicyDenied if the channel is shared or only other users may ask there. Raises BadInput or
        Unreachable if Slack does not return the channel's details.
        """
        if self.is_shared_channel(channel):
            raise PolicyDenied(
                "people of another company read this channel",
                rule="shared-channel",
                hint="ask me in a channel of your own workspace, or in a direct message",
            )
        allowed_ids = self.get_channel_settings(channel).may_ask
        if requester and allowed_ids and requester.id not in allowed_ids:
            raise PolicyDenied(
                "only some people may ask in this channel", rule="may-ask", hint="ask me in a direct message"
            )

    def can_quote_channel(self, source: str, destination: str, requester: Principal) -> bool:
        """Return whether everybody who can read `destination` can read `source`, as far as Slack tells."""
        if source == destination:
            return True
        try:
            self.require_permission_to_ask(source, requester)
            source_info = self._fetch_channel_info(source)
            destination_info = self._fetch_channel_info(destination)
        except ChatAway:
            raise
        except InterlockError:
            return False
        # A public channel is closed to guests, and to members of another workspace.
        is_open = source_info.raw.get("is_private") is False and not self._settings.workspaces
        if is_open and self.list_reader_principals(destination) is not None:
            return True
        if not (destination_info.get_bool("is_private") or destination_info.get_bool("is_im")):
            return False  # people read a public channel without joining it
        if source_info.raw.get("is_private") is not False and not destination_info.get_bool("is_im"):
            return False  # private words are posted in no other channel
        members = self.list_member_ids(destination)
        with suppress(NotPosted):
            return members is not None and set(members) <= set(self._iter_member_ids(source))
        return False

    def was_public_channel(self, channel: str) -> bool:
        """Return what the last lookup showed, such as that of a question's admission. It costs no call of Slack."""
        return self._is_public_by_channel.get(channel, False)

    def is_shared_channel(self, channel: str) -> bool:
        channel_info = self._fetch_channel_info(channel)
        return bool(channel_info.get_bool("is_ext_shared") or channel_info.get_bool("is_pending_ext_shared"))

    def _fetch_channel_info(self, channel: str) -> JsonView:
        response = self._api.call_method(self._api.retrying_client.conversations_info, channel=channel)
        channel_info = response.get_child("channel")
        self._is_public_by_channel[channel] = channel_info.raw.get("is_private") is False
        return channel_info

    def list_reader_principals(self, channel: str) -> list[Principal] | None:
        """Return the readers who must be allowed to see a post: the channel's group, or else all its members.

        Return None if they include a guest, are too many, or are refused. Raises Unreachable if they are not known yet.
        """
        members = self.list_member_ids(channel)
        try:
            readers = None if members is None else self._people.resolve_reader_principals(members)
            return None if readers is None else self._apply_audience(channel, readers)
        except Unreachable:
            raise
        except InterlockError:
            return None

    def _apply_audience(self, channel: str, members: Sequence[Principal]) -> list[Principal] | None:
        readers = [bind_to_channel(member, channel) for member in members]
        group_reader = self.find_group_reader(channel)
        if group_reader is None:
            return readers
        if self.is_shared_channel(channel):
            return None
        if self.was_public_channel(channel) and not self._alerts.audiences[channel].allow_public:
            return [group_reader, *readers]
        return [group_reader]

    def has_member(self, channel: str, person_id: str) -> bool:
        """Look up only this person's accounts, so that the channel's size does not matter. Raises ChatAway."""
        users = self._get_members(channel) & self._people.find_user_ids(person_id)
        return bool(self._find_person(person_id, users))

    def _fetch_members(self, channel: str) -> set[str]:
        try:
            return set(self._iter_member_ids(channel))
        except NotPosted:  # the channel is gone, or Interlock has left it
            return set()

    def _find_person(self, person_id: str, users: Collection[str]) -> str:
        principals = self._people.resolve_known_principals(users)
        return next((user for user, principal in principals.items() if principal.id == person_id), "")

    def find_user(self, person_id: str, ids: Sequence[str]) -> tuple[str, Principal]:
        """Return a person's user id and principal. `ids` may name further Slack users.

        Raises NotFound if none is that person, and PolicyDenied if the user may no longer use Interlock.
        """
        named_users = {alias.rpartition("/")[2] for alias in ids if alias.startswith("slack:")}
        if user := self._find_person(person_id, named_users | self._people.find_user_ids(person_id)):
            return user, self._people.resolve_person(user).principal
        raise NotFound("this person was not found in Slack")

    def list_member_ids(self, channel: str) -> list[str] | None:
        """Return the user ids of a channel's members, without the bot.

        Return None if Slack refuses to list them or there are too many. Raises ChatAway if they are not known yet.
        """
        try:
            members = list(islice(self._iter_member_ids(channel), MAX_READERS + 1))
        except NotPosted:
            return None
        return members if len(members) <= MAX_READERS else None

    def _iter_member_ids(self, channel: str) -> Iterator[str]:
        members = self._api.iter_paginated_items(
            self._api.retrying_client.conversations_members, "members", _MAX_MEMBER_PAGES, channel=channel
        )
        return (str(member) for member in members if member != self._bot_user_id)
