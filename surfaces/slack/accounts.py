"""Fetches Slack user objects on demand and caches them, for workspaces of any size.

If a question needs one or two accounts, such as those of a channel's readers or a thread's authors, its own
thread fetches them. One background thread fetches larger sets, and continues after the question stops
waiting. That thread uses `users.list` in a small workspace, and otherwise fetches users one by one.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Collection
from contextlib import suppress
from itertools import islice

from interlock.core.errors import ChatAway, InterlockError
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.wording import format_count
from interlock.surfaces.slack.api import PAGE_SIZE, NotPosted, SlackApi

_REQUESTER_MAX_AGE, _REFRESH_AGE, _OTHER_USER_MAX_AGE = 300.0, 2700.0, 3600.0
"""Cache ages in seconds.

The requester's account is trusted for the first. Other accounts are fetched again after the second, and are
not trusted after the third.
"""
_PREFETCH_AGE = 1800.0
_MAX_INLINE_LOOKUPS, _MAX_WAIT_SECONDS = 2, 15.0
_LOOKUPS_PER_PAGE = 5
"""Number of single account lookups that cost as much as one page of `users.list`.

Slack allows 100 `users.info` calls per minute (tier 4) and 20 `users.list` calls (tier 2).
"""
_MAX_CACHED_ACCOUNTS = 50_000
_CACHED_FIELDS = (
    *("id", "team_id", "name", "real_name", "enterprise_user", "deleted", "is_bot", "is_stranger"),
    *("is_restricted", "is_ultra_restricted", "is_email_confirmed", "tz"),
)
_log = logging.getLogger("interlock.chat")


class SlackAccounts:
    """A cache of the Slack accounts that were needed so far. Thread-safe."""

    def __init__(self, api: SlackApi, clock: Callable[[], float]) -> None:
        self._api, self._clock = api, clock
        self._cache: dict[str, tuple[float, JsonView]] = {}
        self._pending_users: set[str] = set()
        self._refused_users: set[str] = set()
        self._condition = threading.Condition()
        self._is_fetching = False
        self._min_pages = 1

    def get_account(self, user: str) -> JsonView:
        """Return an account that was fetched at most five minutes ago.

        Raises BadInput or Unreachable if Slack does not return it.
        """
        return self._get_cached_if_fresh(user, _REQUESTER_MAX_AGE) or self.fetch_account(user)

    def get_accounts(self, users: Collection[str]) -> dict[str, JsonView]:
        """Return accounts that are at most an hour old, by user id, without those that Slack refuses.

        Raises ChatAway if one is not known yet. The look-up goes on meanwhile.
        """
        stale_users = [user for user in users if not self._get_cached_if_fresh(user, _REFRESH_AGE)]
        if len(stale_users) <= _MAX_INLINE_LOOKUPS:
            for user in stale_users:
                with suppress(InterlockError):
                    self.fetch_account(user)
        else:
            with self._condition:
                self._pending_users.update(stale_users)
                if not self._is_fetching:
                    self._is_fetching = True
                    threading.Thread(
                        target=self._fetch_pending_accounts, name="slack.accounts", daemon=True
                    ).start()
                self._condition.wait_for(
                    lambda: (
                        not self._is_fetching
                        or all(self._get_cached_if_fresh(user, _OTHER_USER_MAX_AGE) for user in stale_users)
                    ),
                    _MAX_WAIT_SECONDS,
                )
        accounts = {
            user: account
            for user in users
            if (account := self._get_cached_if_fresh(user, _OTHER_USER_MAX_AGE))
        }
        if unknown_users := set(users) - accounts.keys() - self._refused_users:
            raise ChatAway(
                f"Slack has not yet returned {format_count(len(unknown_users), 'account')}",
                hint="try again in a minute",
            )
        return accounts

    def is_due_for_refresh(self, user: str) -> bool:
        """Return whether an account is not cached, or is so old that a question would soon have to fetch it
        again.
        """
        return not self._get_cached_if_fresh(user, _PREFETCH_AGE)

    def fetch_account(self, user: str) -> JsonView:
        """Fetch an account from Slack and cache it.

        Raises BadInput or Unreachable if Slack does not return it.
        """
        self._refused_users.discard(user)
        try:
            response = self._api.call_method(self._api.retrying_client.users_info, user=user)
        except NotPosted:
            self._refused_users.add(user)
            raise
        return self._cache_account(response.get_child("user"), user)

    def find_user_id(self, alias: str) -> str:
        """Return the Slack user whom a Slack id or an e-mail address names, or ''. Raises ChatAway."""
        if alias.startswith("slack:"):
            return alias.rpartition("/")[2]
        if "@" not in alias:
            return ""
        try:
            response = self._api.call_method(
                self._api.retrying_client.users_lookupByEmail, email=alias.rpartition(":")[2]
            )
        except NotPosted:
            return ""
        return response.get_text("user", "id")

    def _fetch_pending_accounts(self) -> None:
        try:
            with suppress(InterlockError):
                self._fetch_accounts_in_bulk()
            while user := self._pop_pending_user():
                with suppress(NotPosted):
                    self.fetch_account(user)
        except Exception as error:  # Slack is unavailable; the next question tries again
            _log.warning("the readers of a channel were not looked up: %s", type(error).__name__)
            with self._condition:
                self._is_fetching = False
                self._condition.notify_all()

    def _pop_pending_user(self) -> str:
        """Return the next user id to fetch.

        If none is left, mark the background fetch as finished and return ''.
        """
        with self._condition:
            self._condition.notify_all()
            while self._pending_users:
                if not self._get_cached_if_fresh(user := self._pending_users.pop(), _REFRESH_AGE):
                    return user
            self._is_fetching = False
        return ""

    def _fetch_accounts_in_bulk(self) -> None:
        """Cache accounts from `users.list`, for as many pages as may be cheaper than one call per user."""
        pages = max(1, len(self._pending_users) // _LOOKUPS_PER_PAGE)
        if pages < self._min_pages:
            return
        count = 0
        for member in islice(
            self._api.iter_paginated_items(self._api.retrying_client.users_list, "members"), pages * PAGE_SIZE
        ):
            count += 1
            self._cache_account(view_json(member))
        # Double the threshold, so that a large workspace soon stops being listed at all.
        self._min_pages = 2 * pages if count == pages * PAGE_SIZE else 1

    def _cache_account(self, account: JsonView, user: str = "") -> JsonView:
        cached_fields = {name: account.raw[name] for name in _CACHED_FIELDS if name in account.raw}
        cached_fields["profile"] = {
            name: account.get_text("profile", name) for name in ("email", "display_name")
        }
        if len(self._cache) >= _MAX_CACHED_ACCOUNTS:
            self._cache.clear()
        self._cache[user or account.get_text("id")] = self._clock(), JsonView(cached_fields)
        return JsonView(cached_fields)

    def _get_cached_if_fresh(self, user: str, max_age: float) -> JsonView | None:
        cached_at, account = self._cache.get(user, (0.0, None))
        return account if self._clock() - cached_at <= max_age else None
