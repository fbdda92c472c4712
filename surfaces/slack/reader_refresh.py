"""Looks up the members of the configured channels in advance, so that the first answer in a channel does not
wait for lookups.
"""

from __future__ import annotations

import threading
from collections.abc import Collection
from contextlib import suppress

from interlock.core.cancellation import Stop, Stopped, raise_if_stopped, sleep_unless_stopped, use_stop_signal
from interlock.core.errors import InterlockError
from interlock.surfaces.slack.accounts import SlackAccounts
from interlock.surfaces.slack.channels import SlackChannels

_REFRESH_INTERVAL_SECONDS = 600.0
_BURST_LOOKUPS, _PAUSE_SECONDS = 40, 1.5
"""After `_BURST_LOOKUPS` lookups, wait `_PAUSE_SECONDS` before each further one.

Slack allows 100 per minute, and questions need some of them.
"""


class ReaderRefresh:
    """Refreshes the cached accounts of channel members in one background thread.

    If a lookup fails, the question that needs the account repeats it.
    """

    def __init__(
        self, channel_ids: Collection[str], channels: SlackChannels, accounts: SlackAccounts
    ) -> None:
        self._channel_ids, self._channels, self._accounts = channel_ids, channels, accounts
        self._stop = Stop()

    def start(self) -> None:
        """Start the background thread if any channel is configured."""
        if self._channel_ids:
            threading.Thread(target=self._run_refresh_loop, name="slack.readers", daemon=True).start()

    def shut_down(self) -> None:
        """Stop looking up accounts."""
        self._stop.set()

    def refresh_stale_accounts(self) -> None:
        """Look up each channel member whose account is not cached or will soon expire."""
        users = dict.fromkeys(
            user
            for channel_id in self._channel_ids
            for user in self._channels.list_member_ids(channel_id) or ()
        )
        for count, user in enumerate(filter(self._accounts.is_due_for_refresh, users), start=1):
            raise_if_stopped()
            with suppress(InterlockError):
                self._accounts.fetch_account(user)
            if count >= _BURST_LOOKUPS:
                sleep_unless_stopped(_PAUSE_SECONDS)

    def _run_refresh_loop(self) -> None:
        with suppress(Stopped), use_stop_signal(self._stop):
            while True:
                with suppress(InterlockError):
                    self.refresh_stale_accounts()
                sleep_unless_stopped(_REFRESH_INTERVAL_SECONDS)
