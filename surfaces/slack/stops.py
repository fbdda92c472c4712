"""Withdraws the open and running requests of a person who says stop, and reports what remains. No model takes part.

A change remains if its only write has started, or if the person neither requested nor joined it. A stopped run
ends as `FAILED`, and its card says who stopped it. A stop covers the presses that arrived before it, and no later
one, in whatever order they are processed.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta

from interlock.agent.access.visibility.changes import can_all_see_change
from interlock.agent.changes.offers.requests import require_change_client
from interlock.agent.incidents.record import list_conversation_changes
from interlock.agent.runtime import Runtime
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.record.changes import Change, generate_change_id
from interlock.core.cancellation import Stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.api import NotPosted
from interlock.surfaces.slack.blocks import build_text_message
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.deliveries import PRESS_KIND, format_request_lane
from interlock.surfaces.slack.poster import SlackPoster

_REPORT_TIME_AFTER_EXPIRY = timedelta(hours=1)
_STATUS_BY_STATE = {
    "REVOKED": "is withdrawn",
    "CLAIMED": "is not withdrawn: it has already started",
    **dict.fromkeys(("SUCCEEDED", "FAILED", "OUTCOME_UNKNOWN"), "is not withdrawn: it has already run"),
}
_STARTED_STATES = ("CLAIMED", "OUTCOME_UNKNOWN")
_STOPPED_STATUS = "is stopped: no further step starts, and nothing is undone"
_OPEN_STATUS = "stays open: somebody else requested it. Its page can cancel or deny it"


class RequestStopper:
    """A thread without a root stands for its whole channel. Each method is safe to repeat."""

    def __init__(self, runtime: Runtime, poster: SlackPoster, channels: SlackChannels, inbox: Inbox) -> None:
        self._inbox = inbox
        self._runtime = runtime
        self._poster = poster
        self._channels = channels
        self._threads = ThreadStore(runtime.store, SystemClock())

    def apply_stop(self, stop: Delivery, thread: Thread, principal: Principal) -> None:
        """Withdraw the requests. If an earlier press may still make one, move behind it and raise Stopped."""
        joint_threads = self._threads.list_conversation_threads(self._threads.find_conversation_id(thread))
        earlier_presses = [
            press
            for channel in {place.channel for place in (thread, *joint_threads)}
            for press in self._inbox.list_unfinished_deliveries(format_request_lane(channel, ""))
            if press.id < stop.id and press.body.get("user") == stop.body["user"]
        ]
        self.withdraw_requests(stop, thread, principal)
        if earlier_presses:
            self._inbox.rewrite_delivery(replace(stop, lane=earlier_presses[0].lane))
            raise Stopped

    def withdraw_requests(self, delivery: Delivery, thread: Thread, principal: Principal) -> None:
        for change in self._list_covered_changes(delivery, thread, principal):
            if change.is_open or (change.state in _STARTED_STATES and not self._is_stopped_run(change)):
                with suppress(PolicyDenied, TransitionNotAllowed):
                    require_change_client(self._runtime).withdraw_change(
                        principal, change.id, note="a requester said stop", stops_run=True
                    )

    def report_requests(self, stop: Delivery, thread: Thread, principal: Principal) -> bool:
        """Name each request as withdrawn or as remaining. Return whether there was one."""
        changes = [
            change
            for change in self._list_covered_changes(stop, thread, principal)
            if change.is_open or change.state in _STATUS_BY_STATE
        ]
        if not changes:
            return False
        lines = [f"{change.id} {self._describe_status(change)}." for change in changes]
        content = build_text_message("\n".join(dict.fromkeys(lines)), bold=False)
        readers = self._channels.list_reader_principals(thread.channel)
        if readers and all(can_all_see_change(self._runtime, readers, change) for change in changes):
            with suppress(NotPosted):  # the bot has left the channel
                self._poster.post_content_once(thread, content, key=f"{stop.key}:requests")
                return True
        self._poster.post_ephemeral_message(thread, str(stop.body["user"]), content)
        return True

    def _describe_status(self, change: Change) -> str:
        if self._is_stopped_run(change):
            return _STOPPED_STATUS
        return _STATUS_BY_STATE.get(change.state, _OPEN_STATUS)

    def _is_stopped_run(self, change: Change) -> bool:
        approvals = self._runtime.approvals
        if approvals is None or change.state not in (*_STARTED_STATES, "FAILED"):
            return False
        return approvals.change_client.is_change_withdrawn(change)

    def _list_covered_changes(self, delivery: Delivery, thread: Thread, principal: Principal) -> list[Change]:
        changes = list(self._iter_changes(thread, principal))  # first, because a press precedes its change
        later_ids = set(map(generate_change_id, self._inbox.list_later_keys(delivery, PRESS_KIND)))
        return [change for change in changes if change.id not in later_ids]

    def _iter_changes(self, thread: Thread, principal: Principal) -> Iterator[Change]:
        if thread.root:
            conversation = self._threads.find_conversation_id(thread)
            yield from list_conversation_changes(self._runtime, principal, conversation)
            return
        since = SystemClock().now() - _REPORT_TIME_AFTER_EXPIRY
        for conversation in self._threads.list_conversations_with_requests(thread.channel):
            for change in list_conversation_changes(self._runtime, principal, conversation):
                if principal.id in change.requesters and change.expires_at > since:
                    yield change
