"""Sends a change and its diff to possible approvers in a direct message, and reminds them once.

Threat: a change is shown to a user who may not read its namespace. Mechanism: each recipient is authorized as
if they had asked in Slack. Guarantee: the message only links to the approval page; nothing is decided here.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial
from itertools import islice

from pydantic import JsonValue

from interlock.agent.access.visibility.changes import can_all_read_namespaces
from interlock.agent.changes.advice.stored import has_stored_advice, load_advice
from interlock.agent.changes.follow_up.present_state import load_present_state
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.about_change import list_notes_about_change
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.card import Card
from interlock.approvals.record.changes import Change
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.identity.display_names import load_display_names
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.settings import IdentitySettings
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.text.wording import format_time_of_day
from interlock.surfaces.git_warning import load_git_warning, store_git_warning
from interlock.surfaces.slack.advice import (
    build_advice_blocks,
    describe_late_concern,
    list_unwarned_approvals,
)
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.blocks import build_text_message, insert_before_buttons
from interlock.surfaces.slack.changes import build_change_message, build_change_page_buttons
from interlock.surfaces.slack.channels import MAX_READERS
from interlock.surfaces.slack.people import SlackPeople
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.replaced_requests import find_replacement, list_replaced_ids
from interlock.surfaces.slack.service import build_slack_user_resolver
from interlock.surfaces.slack.settings import SlackSettings

APPROVAL_REQUEST_MESSAGE = "A change waits for your decision."


class SlackApprovers:
    """The Slack implementation of `ApproverNotifier` (agent/changes/follow_up).

    It first calls Slack at the first change, so the service can start without Slack.
    """

    def __init__(self, runtime: Runtime, client: ChangeClient) -> None:
        self._runtime, self._client, self._clock = runtime, client, SystemClock()
        self._settings = runtime.settings.get_section(SlackSettings)
        self._api = SlackApi(self._settings, runtime.store)
        self._poster = SlackPoster(runtime, self._api, self._clock)
        self._threads = ThreadStore(runtime.store, self._clock)

    def request_approval(self, change: Change) -> None:
        """Send the change and its preview to at most `approvers_asked` approvers as direct messages.

        Its owners come first, and are asked alone if they are enough. Then come the members of the channel in
        which the change was requested.
        """
        if find_replacement(self._client, change):
            return
        self._take_over_requests(change)
        self.refresh_requests(change)
        self._send_approval_requests(change, prefers_owners=True)
        if store_git_warning(self._runtime, change):
            self.refresh_requests(change)

    def add_advice(self, change: Change) -> None:
        """Add the advice to the requests that were sent before it was ready, and warn those who have voted."""
        self.refresh_requests(change)
        self._warn_voters(self._load_shown_change(change))

    def refresh_requests(self, change: Change) -> None:
        """Show the present state of a waiting change in the requests that were sent."""
        users = self._list_asked_users(change.id)
        if not users:
            return
        shown_change = self._load_shown_change(change)
        for user in users if shown_change.state == "PROPOSED" else ():
            with suppress(BadInput):
                content = self._build_closed_request(change)
                if self._resolve_eligible_approver_id(user, _omit_votes(change)):
                    content = self._build_request(shown_change, user)
                if posted := self._poster.find_posted_message(_build_approver_post_prefix(change.id) + user):
                    self._poster.replace_message_content(posted, content)
        if self._client.get_redacted_change(change.id).state != shown_change.state:  # decided meanwhile
            self.close_approval_request(change)

    def _list_asked_users(self, change_id: str) -> list[str]:
        prefix = _build_approver_post_prefix(change_id)
        return [key.removeprefix(prefix) for key in self._threads.find_post_threads_by_prefix(prefix)]

    def _take_over_requests(self, change: Change) -> None:
        """Reuse the direct messages of the requests that this change corrects, and close any that are left."""
        for replaced_id in list_replaced_ids(self._client, change):
            old_prefix = _build_approver_post_prefix(replaced_id)
            for user in self._list_asked_users(replaced_id):
                self._threads.transfer_post(old_prefix + user, _build_approver_post_prefix(change.id) + user)
            self._close_messages(self._client.get_redacted_change(replaced_id))

    def _warn_voters(self, change: Change) -> None:
        """Send a late concern as a new message, because Slack notifies nobody of an edit."""
        if not change.decisions:
            return
        buttons = build_change_page_buttons(change, self._client.build_approval_page_url(change))
        with suppress(BadInput):  # Slack refuses the token
            for user in self._iter_approver_user_ids(_omit_votes(change)):
                voter = self._people.resolve_person(user).principal
                advice = load_advice(self._runtime, [voter], change)
                # Only an own vote, under any linked id, makes this approver ineligible.
                early_votes = tuple(list_unwarned_approvals(change, advice))
                if self._client.is_eligible_approver(voter, replace(change, decisions=early_votes)):
                    continue
                content = build_text_message(describe_late_concern(change), buttons)
                content = insert_before_buttons(content, build_advice_blocks(advice))
                with suppress(BadInput):  # this user cannot receive a direct message
                    thread = Thread(self._poster.open_direct_channel(user))
                    self._poster.post_content_once(thread, content, key=f"concern:{change.id}:{user}")

    def _send_approval_requests(self, change: Change, *, prefers_owners: bool) -> None:
        shown_change = self._load_shown_change(change)
        had_advice = has_stored_advice(self._runtime, change)
        with suppress(BadInput):  # Slack refuses the token; `interlock doctor` reports that
            users = self._iter_recipients(change) if prefers_owners else self._iter_approver_user_ids(change)
            for user in islice(users, self._settings.approvers_asked):
                with suppress(BadInput):  # this user cannot receive a direct message
                    content = self._build_request(shown_change, user)
                    self._poster.post_content_once(
                        Thread(self._poster.open_direct_channel(user)),
                        content,
                        key=_build_approver_post_prefix(change.id) + user,
                    )
        if not had_advice and has_stored_advice(self._runtime, change):
            self.add_advice(change)

    def _load_shown_change(self, change: Change) -> Change:
        """Leave out a hold, because its end does not update these messages."""
        change = self._client.get_redacted_change(change.id)
        change = self._client.add_waiting_details(change, shows_names=True)
        return replace(change, is_held=False)

    def _build_request(self, change: Change, user: str) -> Mapping[str, JsonValue]:
        approver = self._people.resolve_person(user).principal
        return build_change_message(
            self._client.select_shared_view(change, [approver]),
            self._client.build_approval_page_url(change),
            intro=APPROVAL_REQUEST_MESSAGE,
            names=load_display_names(self._runtime.store, self._runtime.people),
            notes=list_notes_about_change(self._runtime, [approver], change),
            advice=load_advice(self._runtime, [approver], change),
            present_state=load_present_state(self._runtime, [approver], change),
            git_warning=load_git_warning(self._runtime, [approver], change),
        )

    def send_expiry_reminder(self, change: Change) -> None:
        """Send a reminder to the users who were asked and can still approve. Ask those who were left out now."""
        text = f"{change.id} still waits for a decision, and expires at {format_time_of_day(change.expires_at, self._clock.now())}."
        content = build_text_message(
            text, build_change_page_buttons(change, self._client.build_approval_page_url(change))
        )
        for key, thread in self._threads.find_post_threads_by_prefix(
            _build_approver_post_prefix(change.id)
        ).items():
            user = key.removeprefix(_build_approver_post_prefix(change.id))
            with suppress(BadInput):
                if self._resolve_eligible_approver_id(user, change):
                    self._poster.post_content_once(thread, content, key=f"remind:{change.id}:{user}")
        if change.card and (change.card.owner_groups or change.card.need.get("alone_groups")):
            self._send_approval_requests(change, prefers_owners=False)

    def close_approval_request(self, change: Change) -> None:
        """Replace the approval requests and reminders that were sent for a change with one line.

        That line has no details, because a recipient may have lost access since.
        """
        replacement = find_replacement(self._client, change)
        if (
            replacement
            and replacement.state in ("REQUESTED", "PROPOSED")
            and not self._list_asked_users(replacement.id)
        ):
            return  # The replacement is about to take these messages over.
        self._take_over_requests(change)
        self._close_messages(change)

    def _build_closed_request(self, change: Change) -> Mapping[str, JsonValue]:
        buttons = build_change_page_buttons(change, self._client.build_approval_page_url(change))
        return build_text_message(f"{change.id} no longer waits for your decision.", buttons, bold=False)

    def _close_messages(self, change: Change) -> None:
        content = self._build_closed_request(change)
        for prefix in (_build_approver_post_prefix(change.id), f"remind:{change.id}:"):
            for key, thread in self._threads.find_post_threads_by_prefix(prefix).items():
                with suppress(BadInput):
                    self._poster.replace_message_content(
                        self._poster.post_content_once(thread, content, key=key), content
                    )

    def announce_night_approval(self, change: Change) -> None:
        """Tell the channels that the requester approved alone, and ask the possible reviewers in direct messages.

        The message names neither the action nor its target, so everybody may read it.
        """
        approval = change.night_approval
        if approval is None:
            return
        names = load_display_names(self._runtime.store, self._runtime.people)
        text = f"{change.id} by {names.format_name(approval.principal)}\n{approval.format_status()}"
        buttons = build_change_page_buttons(change, self._client.build_approval_page_url(change))
        content = build_text_message(text, buttons)
        for number, channel in enumerate(self._list_announcement_channels(change)):
            with suppress(BadInput):  # Interlock is not in this channel
                self._poster.post_content_once(Thread(channel), content, key=f"night:{change.id}:{number}")
        with suppress(BadInput):  # Slack refuses the token
            for user in islice(self._iter_approver_user_ids(change), self._settings.approvers_asked):
                with suppress(BadInput):  # this user cannot receive a direct message
                    direct_thread = Thread(self._poster.open_direct_channel(user))
                    self._poster.post_content_once(direct_thread, content, key=f"review:{change.id}:{user}")

    def _list_announcement_channels(self, change: Change) -> list[str]:
        """Return the channel of the alerts too, because the requester chooses where to ask."""
        thread = self._threads.find_conversation_thread(change.conversation) if change.conversation else None
        alerts_channel = self._runtime.settings.get_section(AlertsSettings).channel
        channels = (thread.channel if thread else "", alerts_channel)
        return list(dict.fromkeys(filter(None, channels)))

    @cached_property
    def _people(self) -> SlackPeople:
        return build_slack_user_resolver(
            self._runtime,
            self._api,
            self._api.call_method(self._api.retrying_client.auth_test).get_text("team_id"),
        )

    def _iter_recipients(self, change: Change) -> Iterator[str]:
        """Yield the owners who could approve, and then the other approvers unless the owners are enough.

        Nobody else is asked while a requester can sign alone.
        """
        if change.card and change.card.need.get("alone_groups"):
            requester_users = [
                user
                for user in self._iter_approver_user_ids(change)
                if self._people.resolve_person(user).principal.id in change.requesters
            ]
            if requester_users:
                yield from requester_users
                return
        owner_users: list[str] = []
        if change.card and change.card.owner_groups:
            owner_users += islice(
                self._iter_approver_user_ids(change, only_owners=True), self._settings.approvers_asked
            )
            yield from owner_users
            if _can_owners_decide(change.card, len(owner_users)):
                return
        yield from (user for user in self._iter_approver_user_ids(change) if user not in owner_users)

    def _is_candidate(self, principal: Principal, change: Change, *, only_owners: bool) -> bool:
        if only_owners and not self._client.is_change_owner(principal, change):
            return False
        return self._client.is_eligible_approver(principal, change)

    def _iter_approver_user_ids(self, change: Change, *, only_owners: bool = False) -> Iterator[str]:
        """Yield one Slack user id for each person who could approve the change."""
        is_candidate = partial(self._is_candidate, change=change, only_owners=only_owners)
        seen_principal_ids: set[str] = set()
        for users in (
            self._iter_channel_approvers(change, is_candidate),
            self._iter_approvers_from_identities(is_candidate),
        ):
            for user in users:
                if (
                    principal_id := self._resolve_eligible_approver_id(user, change)
                ) and principal_id not in seen_principal_ids:
                    seen_principal_ids.add(principal_id)
                    yield user

    def _resolve_eligible_approver_id(self, user: str, change: Change) -> str:
        """Return the user's principal id if they could approve and may read the change. Otherwise return ''."""
        try:
            principal = self._people.resolve_person(user).principal
        except PolicyDenied, BadInput:
            return ""
        can_read = can_all_read_namespaces(self._runtime, [principal], change)
        return principal.id if can_read and self._client.is_eligible_approver(principal, change) else ""

    def _iter_channel_approvers(
        self, change: Change, is_candidate: Callable[[Principal], bool]
    ) -> Iterator[str]:
        thread = self._threads.find_conversation_thread(change.conversation) if change.conversation else None
        if thread is None:
            return
        with suppress(BadInput):
            members = self._api.iter_paginated_items(
                self._api.retrying_client.conversations_members, "members", channel=thread.channel
            )
            for user, principal in self._people.resolve_known_principals(
                [*map(str, islice(members, MAX_READERS))]
            ).items():
                if is_candidate(principal):
                    yield user

    def _iter_approvers_from_identities(self, is_candidate: Callable[[Principal], bool]) -> Iterator[str]:
        """Yield the Slack user ids of possible approvers from `identity.people` and from recent sign-ins.

        The policy is checked first, because Slack rate-limits lookups.
        """
        signins, people = LastSignIns(self._runtime.store, self._clock), self._runtime.people
        aliases_by_id = {
            person_id: people.list_ids_of_person(person_id)
            for person_id in self._runtime.settings.get_section(IdentitySettings).people
        }
        for principal, address in signins.list_verified_addresses().items():
            person_id = people.get_canonical_id(principal)
            aliases_by_id[person_id] = (
                people.list_ids_of_person(principal) | aliases_by_id.get(person_id, frozenset()) | {address}
            )
        for person_id, aliases in aliases_by_id.items():
            if is_candidate(Principal(person_id, groups=tuple(signins.get_last_known_groups(aliases)))):
                yield from filter(None, map(self._people.accounts.find_user_id, sorted(aliases)))


def _omit_votes(change: Change) -> Change:
    return replace(change, decisions=())


def _can_owners_decide(card: Card, owner_count: int) -> bool:
    """Return whether this many owners meet the quorum, and the policy requires no other group."""
    need = JsonView(card.need)
    other_groups = set(need.get_string_list("groups")).difference(card.owner_groups)
    return owner_count >= (need.get_int("quorum") or 1) and not other_groups


def _build_approver_post_prefix(change_id: str) -> str:
    return f"approver:{change_id}:"
