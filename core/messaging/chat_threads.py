"""Defines how the rest of the product uses chat threads: it posts a message once and can update it later.

A surface implements `ThreadPoster`. Alerts and changes post through it and do not depend on any chat system.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Protocol

TRIAGE_POST_KEY_PREFIX = "triage-of-post:"
"""The key prefix of a message that triages another app's post. Such messages count toward the triage budget.
"""


@dataclass(frozen=True)
class Thread:
    """A chat thread.

    `root` is the id of its first message. An empty `root` requests a new thread in `channel`.
    """

    channel: str
    root: str = ""


@dataclass(frozen=True)
class PostedMessage:
    """A message that exists in the chat.

    `thread` is the thread for replies to it; its root is never empty. `was_already_posted` is true if the
    message was posted earlier, possibly with different text.
    """

    thread: Thread
    id: str
    was_already_posted: bool = field(default=False, compare=False)


@dataclass(frozen=True)
class ThreadMessage:
    """A message to post: plain text of at most ten lines and 900 characters.

    The poster neutralizes mentions and links.

    `conversation` is the conversation that replies in this thread continue. A button opens the evidence for
    the shown or else the newest answer, unless `has_answer` is false.
    `link` is an Interlock page that a button under the text opens, and `link_text` is the label of that
    button.
    `incident` is an incident that has ended. A button opens its postmortem.
    `offers_turn_id` is the number of a turn (one question and its answer) whose suggested next steps become
    buttons. Those in `made_offer_indexes` were already made, and get none.
    `findings_turn_id` is the number of the turn that the text reports. Its chart and its time are shown.
    `answer_footer` asks for that turn's whole answer, if a language model wrote it. The answer then stands
    between the first line of `text` and this footer, and `text` serves for notifications.
    """

    text: str
    conversation: str = ""
    link: str = ""
    link_text: str = ""
    incident: str = ""
    offers_turn_id: int = 0
    findings_turn_id: int = 0
    answer_footer: str = ""
    has_answer: bool = True
    made_offer_indexes: tuple[int, ...] = ()


class ThreadPoster(Protocol):
    """Posts and updates messages in chat threads. It is thread-safe and may block on the chat's rate limits."""

    def post_message(self, thread: Thread, message: ThreadMessage, *, key: str) -> PostedMessage:
        """Post a message exactly once.

        `key` (at most 100 characters) identifies the message permanently. A second call with the same key,
        even after a crash, posts nothing. It returns the first message with `was_already_posted` set.

        Raises Unreachable if the chat does not accept the message now; retry with the same key. Raises
        BadInput if the channel does not exist or Interlock is not a member; the hint says what to do.
        """

    def update_message(self, posted_message: PostedMessage, message: ThreadMessage) -> None:
        """Replace the content of a message that Interlock posted. The last call wins.

        Raises Unreachable or BadInput, as `post_message` does.
        """
