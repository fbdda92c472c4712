"""Applies the asker's later messages to a question that has no answer yet.

Such a message cancels the run. The delivery then starts again, as after a restart, and absorbs the message in one
transaction. All state is in the inbox, so it does not matter which replica received the message.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from interlock.agent.question.interruptions import can_join_message, is_stop_request, join_messages
from interlock.core.cancellation import Stopped, stop_when
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery, Inbox
from interlock.surfaces.slack.deliveries import TYPED_VIAS, format_thread_lane, is_plain_reply

_POLL_SECONDS = 0.5


class Interruptions:
    """Without a language model, only "stop" interrupts."""

    def __init__(self, inbox: Inbox, *, has_language_model: bool, hears_replies: bool) -> None:
        self._inbox = inbox
        self._has_language_model = has_language_model
        self._hears_replies = hears_replies

    @contextmanager
    def stop_on_later_message(self, delivery: Delivery, thread: Thread) -> Iterator[None]:
        """Raise Stopped when the asker writes again. Only the next start absorbs the message, since no answer exists then."""
        if delivery.body.get("via") == "command":  # its thread did not exist when it arrived
            delivery = replace(delivery, lane=format_thread_lane(thread.channel, thread.root))
            self._inbox.rewrite_delivery(delivery)
        if self._is_interrupted(delivery):
            self._absorb_later_messages(delivery)
            raise Stopped
        with stop_when(lambda: self._is_interrupted(delivery), poll_seconds=_POLL_SECONDS):
            yield

    def stop_questions_in_channel(self, stop_message: Delivery) -> bool:
        """Stop the author's earlier questions in all threads of the channel. Return whether there was one."""
        lane_prefix = format_thread_lane(str(stop_message.body["channel"]), "")
        messages = self._list_messages_of_author(stop_message, lane_prefix)
        earlier_messages = [message for message in messages if message.id < stop_message.id]
        for message in earlier_messages:
            self._inbox.request_delivery_stop(message.key, str(message.body["user"]))
        return bool(earlier_messages)

    def _is_interrupted(self, delivery: Delivery) -> bool:
        return bool(self._list_interrupting_messages(delivery) or self._inbox.read_stop_requester(delivery))

    def _absorb_later_messages(self, delivery: Delivery) -> None:
        for message in self._list_interrupting_messages(delivery):
            if self._inbox.read_stop_requester(delivery):
                return  # what follows a stop is a new question
            if is_stop_request(_get_text(message)):
                self._inbox.request_delivery_stop(delivery.key, str(message.body["user"]))
            delivery = _join_deliveries(delivery, message)
            self._inbox.rewrite_delivery(delivery, absorbed=message)

    def _list_interrupting_messages(self, delivery: Delivery) -> list[Delivery]:
        messages = self._list_messages_of_author(delivery, delivery.lane)
        return [message for message in messages if self._can_interrupt(delivery, message)]

    def _list_messages_of_author(self, delivery: Delivery, lane_prefix: str) -> list[Delivery]:
        messages = self._inbox.list_unfinished_deliveries(lane_prefix)
        return [message for message in messages if message.body.get("user") == delivery.body["user"]]

    def _can_interrupt(self, delivery: Delivery, message: Delivery) -> bool:
        if message.id <= delivery.id or message.body.get("via") not in TYPED_VIAS:
            return False
        text = _get_text(message)
        if is_stop_request(text):
            return True
        if is_plain_reply(str(message.body["via"]), text) and not self._hears_replies:
            return False
        return self._has_language_model and can_join_message(text) and can_join_message(_get_text(delivery))


def _get_text(delivery: Delivery) -> str:
    return JsonView(delivery.body).get_text("text")


def _join_deliveries(delivery: Delivery, later_delivery: Delivery) -> Delivery:
    messages = [JsonView(delivery.body), JsonView(later_delivery.body)]
    messages.sort(key=lambda message: message.get_text("message"))  # Slack may deliver them in either order
    body = dict(delivery.body)
    body["text"] = join_messages(message.get_text("text") for message in messages)
    body["attached"] = [dict(piece.raw) for message in messages for piece in message.get_children("attached")]
    body["typed_values"] = [
        value for message in messages for value in message.get_string_list("typed_values")
    ]
    return replace(delivery, body=body)
