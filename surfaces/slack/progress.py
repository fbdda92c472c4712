"""Shows a status message with a stop button while a question is answered.

The message is deleted when the answer arrives.

Everyone in the channel can read the status before it is known who may see the answer. So it names tools, but
shows nothing that they read. In a direct message it also shows the model's plan and draft.
"""

from __future__ import annotations

import time
from contextlib import suppress

from pydantic import JsonValue

from interlock.agent.answers.events import TurnEvent
from interlock.approvals.gate.states import STATES
from interlock.approvals.record.view import get_state_phrase
from interlock.core.errors import BadInput, InterlockError
from interlock.core.messaging import unread_messages
from interlock.core.messaging.chat_threads import PostedMessage, Thread
from interlock.core.messaging.events import ProposalEvent, StatusEvent, TextEvent, ToolStarted
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.answers import DRAFT_HEADING
from interlock.surfaces.markdown import close_unfinished_markdown
from interlock.surfaces.slack.blocks import Button, build_markdown_message, build_text_message
from interlock.surfaces.slack.poster import STATUS_UPDATE_INTERVAL_SECONDS, SlackPoster

STOP_ACTION = unread_messages.STOP_ACTION
_MAX_STATUS_LENGTH = 140


class ThreadProgress:
    """The status message of one question. It is optional: the work continues if Slack rejects an update."""

    def __init__(self, poster: SlackPoster, thread: Thread, key: str, *, is_direct: bool = False) -> None:
        self._is_direct, self._plan, self._draft, self._is_writing = is_direct, "", "", False
        self._was_draft_shown = False
        self._poster, self._thread, self._key = poster, thread, key
        self._status_message: PostedMessage | None = None
        self._updated_at = 0.0
        self._tool_call_count = 0
        self.is_frozen = False
        """Set after a read that the channel's group may not see, because it can shape the next steps."""

    def post_status_message(self, status: str = "Looking…") -> None:
        """Post the status message. After a restart, the existing message is reused."""
        self._status_message = self._poster.post_content_once(
            self._thread, self._build_status_content(status), key=f"{self._key}:status"
        )
        self._updated_at = time.monotonic()

    def update_status_message(self, event: TurnEvent) -> None:
        """Show the event in the status message, no more often than Slack's rate limit allows."""
        self._tool_call_count += isinstance(event, ToolStarted)
        if self._is_direct:
            self._update_plan_and_draft(event)
        status_text = (
            "Writing…" if isinstance(event, TextEvent) and self._is_direct else _format_event_status(event)
        )
        if not status_text or self._status_message is None or self.is_frozen:
            return
        is_due = time.monotonic() - self._updated_at >= STATUS_UPDATE_INTERVAL_SECONDS
        # Show the start of the draft at once, because there may be no further event before the answer.
        is_first_draft = bool(self._draft) and not self._was_draft_shown
        if not (is_due and self._poster.claim_status_update()) and not is_first_draft:
            return
        self._updated_at, self._was_draft_shown = time.monotonic(), self._was_draft_shown or bool(self._draft)
        with suppress(InterlockError):
            count_suffix = f" ({self._tool_call_count})" if self._tool_call_count else ""
            status = "\n".join(filter(None, [status_text[:_MAX_STATUS_LENGTH] + count_suffix, self._plan]))
            self._poster.replace_message_content(
                self._status_message, self._build_status_content(status, self._draft), should_wait=False
            )

    def _update_plan_and_draft(self, event: TurnEvent) -> None:
        if isinstance(event, TextEvent):
            self._draft = (self._draft if self._is_writing else "") + event.text
        elif isinstance(event, ToolStarted):
            self._draft = ""
        elif isinstance(event, StatusEvent) and event.by_model:
            self._plan = capitalize_sentence(event.text)
        self._is_writing = isinstance(event, TextEvent)

    def delete_status_message(self) -> None:
        """Delete the status message, even if it was posted before a restart. Raises ChatAway."""
        with suppress(BadInput):
            posted = self._status_message or self._poster.recover_posted_message(f"{self._key}:status")
            if posted:
                self._poster.delete_message(posted)

    def _build_status_content(self, status: str, draft: str = "") -> dict[str, JsonValue]:
        buttons = [Button("Stop", STOP_ACTION, self._key)]
        if draft:
            return build_markdown_message(
                close_unfinished_markdown(draft), status, buttons, above=f"{status}\n{DRAFT_HEADING}"
            )
        return build_text_message(status, buttons, bold=False)


def _format_event_status(event: TurnEvent) -> str:
    if isinstance(event, StatusEvent):
        return "" if event.by_model else capitalize_sentence(event.text)
    if isinstance(event, ToolStarted):
        return event.tool.replace("_", " ").capitalize()
    if not isinstance(event, ProposalEvent):
        return ""
    phrase = get_state_phrase(event.state) if event.state in STATES else "has news"
    return f"Change {event.change} {phrase}"
