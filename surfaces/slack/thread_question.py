"""Reads a question back from the delivery in which the inbox stores it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.inbox import Delivery
from interlock.surfaces.slack.content import Piece
from interlock.surfaces.slack.deliveries import VIA_REPLY, VIA_TRIAGE
from interlock.surfaces.slack.discussion import Discussion


@dataclass(frozen=True)
class ThreadQuestion:
    """A question from Slack with its user and its thread.

    `via` says how it arrived, such as by a mention or a direct message. `message` identifies the message that
    asks, or the message that the user points to.
    """

    key: str
    text: str
    via: str
    user: str
    thread: Thread
    message: str
    attached: tuple[Piece, ...]
    read_discussion: Callable[[], Discussion] | None = None
    typed_values: tuple[str, ...] = ()
    mentions_others: bool = False
    command_id: str = ""

    @classmethod
    def from_delivery(cls, delivery: Delivery) -> ThreadQuestion:
        """Parse the question from a delivery, which is a Slack event as it is stored in the inbox."""
        body = JsonView(delivery.body)
        thread, text, via = (
            Thread(body.get_text("channel"), body.get_text("root")),
            body.get_text("text"),
            body.get_text("via"),
        )
        attached = tuple(Piece.model_validate(attachment.raw) for attachment in body.get_children("attached"))
        if via == VIA_TRIAGE and text:  # the delivery was stored by an earlier release
            text, attached = "", (Piece(source="message", text=text, author=body.get_text("author")),)
        return cls(
            delivery.key,
            text,
            via,
            body.get_text("user"),
            thread,
            body.get_text("message") or thread.root,
            attached,
            typed_values=tuple(body.get_string_list("typed_values")),
            mentions_others=bool(body.get_bool("mentions_others")),
            command_id=body.get_text("command_id"),
        )

    @property
    def is_reply(self) -> bool:
        """Whether the message is a reply in a thread."""
        return self.message != self.thread.root

    @property
    def place(self) -> Thread:
        """The thread of a reply, or else the channel."""
        return self.thread if self.is_reply else Thread(self.thread.channel)

    @property
    def is_plain_reply(self) -> bool:
        """Whether nothing but a model can tell that this reply is for the bot."""
        return self.via == VIA_REPLY and (self.mentions_others or "?" not in self.text)
