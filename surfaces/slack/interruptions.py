"""Applies the asker's later messages to a question that has no answer yet.

Such a message cancels the run. The delivery then starts again, as after a restart, and absorbs the message in one
transaction. The deletion of any of its messages restarts it without that one. All state is in the inbox, so it
does not matter which replica received the message.

With `slack.hear_replies`, a new direct message also corrects the running question, and a remark to a
colleague is left out. After an edit of an older message, the model is told that the later ones still stand.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from pydantic import JsonValue

from interlock.agent.intake.edits import DELETED_TEXT
from interlock.agent.intake.interruptions import can_join_message, join_messages
from interlock.core.cancellation import Stopped, stop_when
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery, NewDelivery
from interlock.core.messaging.work_queue import POLL_SECONDS, WorkQueue
from interlock.surfaces.slack.deliveries import (
    QUESTION_KIND,
    REWRITE_KIND,
    STOP_KIND,
    TYPED_VIAS,
    format_thread_lane,
)
from interlock.surfaces.slack.thread_question import ThreadQuestion

_Part = dict[str, JsonValue]
_EDIT_LABEL = "[edits an earlier message, which now reads]"
_OLDER_EDIT_LABEL = (
    "[edits an older message. Later messages came after it and still stand,"
    " so only what the edit changes is new. It now reads]"
)


class Interruptions:
    """Without a language model, only "stop" interrupts."""

    def __init__(self, queue: WorkQueue, *, has_language_model: bool, hears_replies: bool) -> None:
        self._queue = queue
        self._inbox = queue.inbox
        self._has_language_model = has_language_model
        self._hears_replies = hears_replies

    @contextmanager
    def stop_on_later_message(
        self, delivery: Delivery, thread: Thread, is_aside: Callable[[ThreadQuestion], bool]
    ) -> Iterator[None]:
        """Raise Stopped when the asker writes again. Only the next start absorbs the message, since no answer exists then."""
        if delivery.body.get("via") == "command":  # its thread did not exist when it arrived
            delivery = replace(delivery, lane=format_thread_lane(thread.channel, thread.root))
            self._inbox.rewrite_delivery(delivery)
        if self._is_interrupted(delivery):
            delivery = self._absorb_later_messages(delivery, is_aside)
            if deleted_keys := self._list_deleted_keys(delivery):
                self._inbox.rewrite_delivery(_blank_messages(delivery, deleted_keys))
            raise Stopped
        with stop_when(
            lambda: self._is_interrupted(delivery),
            poll_seconds=POLL_SECONDS,
            is_poll_needed=lambda: self._queue.has_later_deliveries(delivery),
        ):
            yield

    def is_question_deleted(self, delivery: Delivery) -> bool:
        """A question still needs its answer while one of its messages remains."""
        deleted_keys = self._list_deleted_keys(delivery)
        return all(part["key"] in deleted_keys or part.get("is_deleted") for part in _list_parts(delivery))

    def move_to_joined_question(self, rewrite: Delivery) -> None:
        """Raise Stopped after moving the rewrite of a direct message to the running question that it joined."""
        channel_lanes = format_thread_lane(rewrite.body["channel"], "")
        for question in self._list_messages_of_author(rewrite, channel_lanes):
            has_joined = any(_is_rewrite_of(rewrite, part) for part in _list_parts(question))
            if has_joined and question.kind == QUESTION_KIND and question.lane != rewrite.lane:
                self._inbox.rewrite_delivery(replace(rewrite, lane=question.lane))
                raise Stopped

    def stop_earlier_work(self, stop_message: Delivery, threads: Sequence[Thread]) -> bool:
        """Stop the author's earlier questions in threads or a whole channel. Return whether there was one."""
        questions = [
            question for thread in threads for question in self._list_earlier_questions(stop_message, thread)
        ]
        for question in questions:
            self._inbox.request_delivery_stop(question.key, str(question.body["user"]))
        return bool(questions)

    def queue_added_mention(self, edit: Delivery) -> bool:
        """Queue the edited message as a question if only the edit addresses Interlock. Return whether it does."""
        if edit.body.get("via") != "mention":
            return False
        original = JsonView(edit.body).get_child("edits")
        body = {**edit.body, "message": original.get_text("message"), "edits": None}
        question = NewDelivery(
            original.get_text("key"), QUESTION_KIND, body, edit.lane, asker=str(body["user"])
        )
        return bool(self._inbox.store_new_deliveries([question]))

    def queue_as_question(self, stop_message: Delivery, thread: Thread) -> None:
        lane = format_thread_lane(thread.channel, thread.root)
        question = NewDelivery(f"{stop_message.key}:asked", QUESTION_KIND, stop_message.body, lane)
        self._inbox.store_new_deliveries([question])

    def move_to_running_thread(
        self, message: Delivery, channel: str, is_private: Callable[[Thread], bool]
    ) -> None:
        """Make a direct message a reply to its author's running question, if there is one, and raise Stopped.

        `is_private` says that a thread's conversation continues in no other channel.
        """
        if not (self._hears_replies and self._has_language_model):
            return
        for question in self._list_earlier_questions(message, Thread(channel)):
            root = question.lane.removeprefix(format_thread_lane(channel, ""))
            if is_private(Thread(channel, root)):
                body = {**message.body, "root": root}
                self._inbox.rewrite_delivery(replace(message, lane=question.lane, body=body))
                raise Stopped

    def _list_earlier_questions(self, delivery: Delivery, thread: Thread) -> list[Delivery]:
        messages = self._list_messages_of_author(delivery, format_thread_lane(thread.channel, thread.root))
        return [message for message in messages if message.id < delivery.id and message.kind == QUESTION_KIND]

    def _is_interrupted(self, delivery: Delivery) -> bool:
        messages = self._list_messages_of_author(delivery, delivery.lane)
        return bool(
            any(self._can_interrupt(delivery, message) for message in messages)
            or _select_deleted_keys(delivery, messages)
            or self._inbox.read_stop_requester(delivery)
        )

    def _list_deleted_keys(self, delivery: Delivery) -> list[JsonValue]:
        return _select_deleted_keys(delivery, self._list_messages_of_author(delivery, delivery.lane))

    def _absorb_later_messages(
        self, delivery: Delivery, is_aside: Callable[[ThreadQuestion], bool]
    ) -> Delivery:
        for message in self._list_interrupting_messages(delivery):
            if self._inbox.read_stop_requester(delivery):
                break  # what follows a stop is a new question
            if message.kind == STOP_KIND:  # its own worker withdraws the requests
                self._inbox.request_delivery_stop(delivery.key, str(message.body["user"]))
                break
            if not is_aside(ThreadQuestion.from_delivery(message)):
                delivery = _join_parts(delivery, [*_list_parts(delivery), *_list_parts(message)])
            self._inbox.rewrite_delivery(delivery, absorbed=message)
        return delivery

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
        if message.kind == STOP_KIND:
            return True
        if ThreadQuestion.from_delivery(message).is_plain_reply and not self._hears_replies:
            return False
        return self._has_language_model and can_join_message(text) and can_join_message(_get_text(delivery))


def format_message_text(body: JsonView, *, is_older: bool) -> str:
    """Return the text for a language model, which must know that an edit replaces earlier words."""
    text = body.get_text("text")
    is_unlabelled_edit = body.get_text("edits", "key") and not text.startswith(
        (_EDIT_LABEL, _OLDER_EDIT_LABEL)
    )
    label = _OLDER_EDIT_LABEL if is_older else _EDIT_LABEL
    return f"{label} {text}" if is_unlabelled_edit else text


def _get_original_ts(body: JsonView) -> str:
    return body.get_text("edits", "message") or body.get_text("message")


def _get_text(delivery: Delivery) -> str:
    return JsonView(delivery.body).get_text("text")


def _list_parts(delivery: Delivery) -> list[_Part]:
    """Return the messages that a question consists of, each with its delivery's key."""
    parts = [dict(part.raw) for part in JsonView(delivery.body).get_children("parts")]
    return parts or [{**delivery.body, "key": delivery.key}]


def _is_rewrite_of(rewrite: Delivery, part: _Part) -> bool:
    return f"{part['key']}:".startswith(f"{rewrite.body['question_key']}:")


def _select_deleted_keys(question: Delivery, messages: Sequence[Delivery]) -> list[JsonValue]:
    """Return the keys of the question's parts that one of the messages deletes, and whose text it still holds."""
    deletions = [
        message for message in messages if message.kind == REWRITE_KIND and not message.body["new_text"]
    ]
    return [
        part["key"]
        for part in _list_parts(question)
        if not part.get("is_deleted") and any(_is_rewrite_of(deletion, part) for deletion in deletions)
    ]


def _blank_messages(delivery: Delivery, keys: Sequence[JsonValue]) -> Delivery:
    blank: _Part = {"text": DELETED_TEXT, "attached": [], "typed_values": [], "is_deleted": True}
    return _join_parts(
        delivery, [part | blank if part["key"] in keys else part for part in _list_parts(delivery)]
    )


def _join_parts(delivery: Delivery, parts: Sequence[_Part]) -> Delivery:
    messages = [JsonView(part) for part in parts]
    messages.sort(key=lambda message: message.get_text("message"))  # Slack may deliver them in either order
    body: dict[str, JsonValue] = {**delivery.body, "parts": list(parts)}
    newest_ts = max(map(_get_original_ts, messages))
    texts = [
        format_message_text(message, is_older=_get_original_ts(message) < newest_ts) for message in messages
    ]
    body["text"] = join_messages(texts)
    body["attached"] = [dict(piece.raw) for message in messages for piece in message.get_children("attached")]
    body["typed_values"] = [
        value for message in messages for value in message.get_string_list("typed_values")
    ]
    return replace(delivery, body=body)
