"""Tells a person whose question has to wait its place, or that the queue is full.

Slack takes about one post a second in a channel. So the place goes into the status message that the question needs
anyway, and is not updated. If Slack asks for a pause, the person gets an ephemeral message, which has its own limit.

See https://api.slack.com/apis/rate-limits
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from interlock.agent.runtime import Runtime
from interlock.core.cancellation import call_with_timeout
from interlock.core.clock import SystemClock
from interlock.core.messaging.inbox import MAX_PLACE, Delivery, Inbox, QueueFull
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.slack.answerer import Answerer
from interlock.surfaces.slack.api import RateLimited
from interlock.surfaces.slack.deliveries import VIA_REPLY, format_thread_lane
from interlock.surfaces.slack.holds import is_holding_change
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.progress import ThreadProgress
from interlock.surfaces.slack.thread_question import ThreadQuestion

_MAX_POST_WAIT_SECONDS = 0.9


@dataclass(frozen=True)
class WaitingNotices:
    """A message that may be meant for a colleague gets no notice."""

    runtime: Runtime
    inbox: Inbox
    poster: SlackPoster
    threads: ThreadStore
    answerer: Answerer

    def announce_place(self, delivery: Delivery, place: int) -> bool:
        """Return whether the message stays in the queue. One that holds a change or may correct a question does."""
        question = ThreadQuestion.from_delivery(delivery)
        if not question.user or delivery.body.get("edits"):
            return True
        earlier_askers = self._list_earlier_askers(delivery, delivery.lane)
        is_reply = question.via == VIA_REPLY
        if is_reply and not earlier_askers and not self.threads.find_conversation_id(question.thread):
            return False
        if question.is_plain_reply or question.user in earlier_askers or (is_reply and earlier_askers):
            return True
        channel_lane = format_thread_lane(question.thread.channel, "")
        may_be_moved = question.via == "direct" and self._list_earlier_askers(delivery, channel_lane)
        if not (admission := self.answerer.admit_question(question)):
            return False
        question, _ = admission
        if place > MAX_PLACE and not may_be_moved and not is_holding_change(self.runtime, delivery):
            self._refuse_question(question)
            return False
        text = f"Waiting: number {place} in the queue at {SystemClock().now():%H:%M:%S} UTC"
        if earlier_askers:
            text = "Waiting for the earlier question in this thread"
        # A status message would mark the question as started, and only a question that runs deletes it.
        if may_be_moved or not (question.text or question.attached):
            self._send_notice(question, text)
        else:
            progress = ThreadProgress(self.poster, question.thread, question.key)
            self._send_notice(question, text, partial(progress.post_status_message, text))
        return True

    def _list_earlier_askers(self, delivery: Delivery, lane_prefix: str) -> set[str]:
        messages = self.inbox.list_unfinished_deliveries(lane_prefix)
        return {str(message.body.get("user")) for message in messages if message.id < delivery.id}

    def _refuse_question(self, question: ThreadQuestion) -> None:
        text = capitalize_sentence(QueueFull().format_with_hint())
        post_refusal = partial(
            self.poster.post_notice_once, question.thread, text, key=f"{question.key}:refused"
        )
        self._send_notice(question, text, post_refusal)
        self.answerer.audit_refusal(question, "queue-full")

    def _send_notice(
        self, question: ThreadQuestion, text: str, post_in_thread: Callable[[], object] | None = None
    ) -> None:
        if post_in_thread and question.thread.root and question.via != VIA_REPLY:
            with suppress(TimeoutError, RateLimited):
                call_with_timeout(_MAX_POST_WAIT_SECONDS, post_in_thread)
                return
        self.poster.post_ephemeral_notice(question.place, question.user, text)
