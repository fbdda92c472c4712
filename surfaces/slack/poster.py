"""Posts messages to Slack without duplicates. Implements `ThreadPoster`.

Slack has no idempotency key, and a process can die after it sends a message but before it stores the result.
So each message is stored before it is sent, and carries its key as metadata. A process that finds a stored
message without a result searches Slack for the key first.

See https://docs.slack.dev/messaging/message-metadata
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial

from pydantic import JsonValue

from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.runbook_update import RUNBOOK_UPDATE_LABEL, can_offer_runbook_update
from interlock.agent.runtime import Runtime
from interlock.core.clock import Clock, SystemClock
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.messaging.chat_threads import PostedMessage, Thread, ThreadMessage, ThreadPoster
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.answers import format_answer_notices
from interlock.surfaces.result_tables import CSV_FILE_ENCODING
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.slack.api import NotPosted, SlackApi
from interlock.surfaces.slack.blocks import (
    Button,
    build_text_message,
    insert_before_buttons,
)
from interlock.surfaces.slack.charts import build_chart_blocks, list_message_variants
from interlock.surfaces.slack.deliveries import RUNBOOK_ACTION
from interlock.surfaces.slack.details import build_detail_and_rating_buttons
from interlock.surfaces.slack.drafts import build_model_answer_message
from interlock.surfaces.slack.offers import build_offer_buttons
from interlock.surfaces.slack.plain_message import BLOCK_ERRORS, build_plain_message
from interlock.surfaces.slack.settings import SlackSettings
from interlock.surfaces.slack.tables import FILES_KEY, add_result_tables

EVENT_TYPE = "interlock_message"
POSTMORTEM_ACTION = "postmortem"
"""Action id of the button that sends a postmortem. The button's value is the incident id."""
_MAX_CLOCK_ERROR = timedelta(hours=1)
STATUS_UPDATE_INTERVAL_SECONDS = 1.5
"""Slack accepts about 50 updates a minute from an app (tier 3). This leaves 10 for the messages of changes."""
Content = Mapping[str, JsonValue]
_MAX_POST_TEXT_BYTES = 40_000
_MAX_UPDATE_TEXT_BYTES = 4_000
"""Slack refuses an update with a longer `text`. People read the blocks, which stay whole."""


class SlackPoster:
    """Posts, updates and deletes messages in the threads of a Slack workspace."""

    def __init__(self, runtime: Runtime, api: SlackApi, clock: Clock) -> None:
        self._runtime, self._api = runtime, api
        self._threads = ThreadStore(runtime.store, clock)
        self._status_lock, self._next_status_update = threading.Lock(), 0.0

    def claim_status_update(self) -> bool:
        """Return whether a status message may be updated now. All questions of this process share one rate."""
        with self._status_lock:
            now = time.monotonic()
            if now < self._next_status_update:
                return False
            self._next_status_update = now + STATUS_UPDATE_INTERVAL_SECONDS
            return True

    def post_message(self, thread: Thread, message: ThreadMessage, *, key: str) -> PostedMessage:
        """Post a message once per key, as `ThreadPoster` requires."""
        posted = self.post_content_once(thread, self._build_message_content(message), key=key)
        if message.conversation:
            self._threads.get_or_create_conversation(posted.thread, message.conversation)
        return posted

    def update_message(self, posted_message: PostedMessage, message: ThreadMessage) -> None:
        """Replace the content of a message that the bot posted."""
        if message.conversation:
            self._threads.get_or_create_conversation(posted_message.thread, message.conversation)
        content = self._build_message_content(message)
        self.replace_message_content(posted_message, content)
        self._attach_files(posted_message.thread, content)

    def post_content_once(self, thread: Thread, content: Content, *, key: str) -> PostedMessage:
        """Post Slack blocks once per key. Raises the same errors as `ThreadPoster.post_message`.

        Each key belongs to one leased delivery or job, so two processes never post it at once.
        """
        message = {name: value for name, value in content.items() if name != FILES_KEY}
        posted = self._post_blocks_once(thread, message, key)
        self._attach_files(posted.thread, content)
        return posted

    def post_notice_once(self, thread: Thread, text: str, *, key: str) -> PostedMessage:
        """Post plain text once per key."""
        return self.post_content_once(thread, build_text_message(text, bold=False), key=key)

    def post_ephemeral_notice(self, thread: Thread, user: str, text: str) -> None:
        """Post plain text that only one user sees."""
        self.post_ephemeral_message(thread, user, build_text_message(text, bold=False))

    def _attach_files(self, thread: Thread, content: Content) -> None:
        """Upload each file at most once. It carries no key, so an upload with an unknown outcome gets a link."""
        for file in JsonView(content).get_children(FILES_KEY):
            key = f"{file.get_text('path')}:file:{thread.channel}:{thread.root}"
            posted, attempted_at = self._threads.claim_message_post(key, thread)
            if posted:
                continue
            try:
                if attempted_at:
                    raise Unreachable("the upload was interrupted")
                body = file.get_text("text").encode(CSV_FILE_ENCODING)
                post_id = self._api.upload_file(thread, file.get_text("name"), body)
            except InterlockError as error:
                post_id = self._post_file_link(thread, file, error).id
            self._threads.mark_post_sent(key, post_id)

    def _post_file_link(self, thread: Thread, file: JsonView, error: InterlockError) -> PostedMessage:
        """The page that serves the file finds this post by its key, to tell whether a channel got the link."""
        name = file.get_text("name")
        path = file.get_text("path")
        key = f"{path}:link:{thread.channel}:{thread.root}"
        if public_url := self._runtime.settings.get_section(ServeSettings).public_url.rstrip("/"):
            button = Button("Download CSV", "open", url=public_url + path)
            return self.post_content_once(thread, build_text_message(name, [button], bold=False), key=key)
        text = f"The upload of {name} did not finish. {error.format_with_hint()}"
        return self.post_notice_once(thread, text, key=key)

    def _post_blocks_once(self, thread: Thread, content: Content, key: str) -> PostedMessage:
        stored_message, attempted_at = self._threads.claim_message_post(key, thread)
        if stored_message:
            return stored_message
        existing_id = self._search_slack_for_message_id(thread, key, attempted_at) if attempted_at else ""
        message_id = existing_id or self._send_message_with_key(thread, content, key)
        self._threads.mark_post_sent(key, message_id)
        return PostedMessage(
            Thread(thread.channel, thread.root or message_id),
            message_id,
            was_already_posted=bool(existing_id),
        )

    def find_posted_message(self, key: str) -> PostedMessage | None:
        """Return the stored message that was posted with this key, or None."""
        return self._threads.find_posted_message(key)

    def recover_posted_message(self, key: str) -> PostedMessage | None:
        """Like `find_posted_message`, but also find a message whose response was lost. Raises ChatAway."""
        if not self.find_posted_message(key) and (attempt := self._threads.find_post_attempt(key)):
            thread, attempted_at = attempt
            if message_id := self._search_slack_for_message_id(thread, key, attempted_at):
                self._threads.mark_post_sent(key, message_id)
        return self.find_posted_message(key)

    def replace_message_content(
        self, posted: PostedMessage, content: Content, *, should_wait: bool = True
    ) -> None:
        """Replace the content of a posted message.

        With `should_wait`, wait and retry if Slack rate-limits the update. Without it, fail at once.
        """
        method = (self._api.retrying_client if should_wait else self._api.no_retry_client).chat_update
        supported_content = {name: value for name, value in content.items() if not name.startswith("unfurl")}
        supported_content.pop(FILES_KEY, None)
        if isinstance(text := content.get("text"), str):
            supported_content["text"] = text.encode()[:_MAX_UPDATE_TEXT_BYTES].decode(errors="ignore")
        update = partial(self._api.call_method, method, channel=posted.thread.channel, ts=posted.id)
        self._send_best_format(update, supported_content, _MAX_UPDATE_TEXT_BYTES)

    def _send_best_format(
        self, send: Callable[..., JsonView], content: Content, max_text_bytes: int = _MAX_POST_TEXT_BYTES
    ) -> JsonView:
        """Send the first format that Slack takes. A refused call posts nothing, so the next is no duplicate."""
        *preferred_variants, last_variant = list_message_variants(content)
        for variant in preferred_variants:
            with suppress(NotPosted):
                return send(**variant)
        try:
            return send(**last_variant)
        except NotPosted as refusal:
            if refusal.error not in BLOCK_ERRORS:
                raise
            reason = self._runtime.redactor.clean_text(f"{refusal.error} {refusal.reason}".strip())
        return send(**build_plain_message(last_variant, reason, max_text_bytes))

    def delete_message(self, posted: PostedMessage) -> None:
        """Delete a message that the bot posted. It is not an error if the message is already gone."""
        try:
            self._api.call_method(
                self._api.retrying_client.chat_delete, channel=posted.thread.channel, ts=posted.id
            )
        except NotPosted as error:
            if error.error != "message_not_found":
                raise

    def open_direct_channel(self, user: str) -> str:
        """Return the id of the channel for direct messages with a user."""
        return self._api.call_method(self._api.retrying_client.conversations_open, users=user).get_text(
            "channel", "id"
        )

    def post_ephemeral_message(self, thread: Thread, user: str, content: Content) -> None:
        """Post a message that only one user sees. It disappears on reload and is not sent again.

        Slack shows it in a thread only if the thread has replies; otherwise pass a thread without a root. If
        Slack refuses the message, it is sent as a direct message. See
        https://docs.slack.dev/reference/methods/chat.postEphemeral
        """
        supported_content = {name: value for name, value in content.items() if not name.startswith("unfurl")}
        thread_argument = {"thread_ts": thread.root} if thread.root else {}
        client = self._api.retrying_client
        post = partial(
            self._api.call_method,
            client.chat_postEphemeral,
            channel=thread.channel,
            user=user,
            **thread_argument,
        )
        try:
            self._send_best_format(post, supported_content)
        except NotPosted:
            post = partial(
                self._api.call_method, client.chat_postMessage, channel=self.open_direct_channel(user)
            )
            self._send_best_format(post, content)

    def _send_message_with_key(self, thread: Thread, content: Content, key: str) -> str:
        thread_argument = {"thread_ts": thread.root} if thread.root else {}
        metadata: JsonValue = {"event_type": EVENT_TYPE, "event_payload": {"key": key}}
        post = partial(
            self._api.call_method,
            self._api.retrying_client.chat_postMessage,
            channel=thread.channel,
            metadata=metadata,
            **thread_argument,
        )
        try:
            response = self._send_best_format(post, content)
        except NotPosted:
            self._threads.delete_unsent_post(key)
            raise
        return response.get_text("ts")

    def _search_slack_for_message_id(self, thread: Thread, key: str, attempted_at: datetime) -> str:
        """Search a thread or channel for the message with this key, back to its first attempt.

        Return its id, or '' if there is none.
        """
        client = self._api.retrying_client
        since = str((attempted_at - _MAX_CLOCK_ERROR).timestamp())
        search_arguments: dict[str, JsonValue] = {
            "channel": thread.channel,
            "oldest": since,
            "include_all_metadata": True,
        }
        method = client.conversations_replies if thread.root else client.conversations_history
        for raw_message in self._api.iter_paginated_items(
            method, "messages", **search_arguments, **({"ts": thread.root} if thread.root else {})
        ):
            candidate = view_json(raw_message)
            if candidate.get_text("metadata", "event_payload", "key") == key:
                return candidate.get_text("ts")
        return ""

    def _build_message_content(self, thread_message: ThreadMessage) -> Content:
        buttons: Sequence[Button] = ()
        if thread_message.conversation and thread_message.has_answer:
            conversations = self._runtime.conversations
            shown_turn = conversations.find_turn_by_number(thread_message.findings_turn_id)
            shown_turn = shown_turn or conversations.find_latest_turn(thread_message.conversation)
            buttons = build_detail_and_rating_buttons(shown_turn) if shown_turn else ()
        if thread_message.offers_turn_id and (
            turn := self._runtime.conversations.find_turn_by_number(thread_message.offers_turn_id)
        ):
            buttons = [*build_offer_buttons(self._runtime, turn, thread_message.made_offer_indexes), *buttons]
        if thread_message.link:
            buttons = [Button(thread_message.link_text or "Open", "open", url=thread_message.link), *buttons]
        if thread_message.incident:
            buttons = [*buttons, Button("Postmortem", POSTMORTEM_ACTION, thread_message.incident)]
            if can_offer_runbook_update(self._runtime):
                buttons = [*buttons, Button(RUNBOOK_UPDATE_LABEL, RUNBOOK_ACTION, thread_message.incident)]
        content = build_text_message(thread_message.text, buttons)
        if thread_message.findings_turn_id and (
            turn := self._runtime.conversations.find_turn_by_number(thread_message.findings_turn_id)
        ):
            answer = turn.answer
            if thread_message.answer_footer and not answer.is_built_in:
                content = _build_whole_answer_content(thread_message, turn, buttons)
                content = add_result_tables(content, answer, turn)
            blocks = build_chart_blocks(answer.charts[0]) if answer.charts else []
            time_text = f"Findings as of {datetime.fromisoformat(turn.at):%Y-%m-%d %H:%M} UTC"
            blocks.append({"type": "context", "elements": [{"type": "plain_text", "text": time_text}]})
            return insert_before_buttons(content, blocks)
        return content


def _build_whole_answer_content(
    thread_message: ThreadMessage, turn: Turn, buttons: Sequence[Button]
) -> dict[str, JsonValue]:
    headline = thread_message.text.partition("\n")[0]
    footer = "\n".join([*format_answer_notices(turn.answer), thread_message.answer_footer])
    return build_model_answer_message(
        turn.answer, thread_message.text, buttons, reference=turn.reference, above=headline, below=footer
    )


def open_slack_poster(runtime: Runtime) -> ThreadPoster | None:
    """Return a poster for Slack, or None if no bot token is configured.

    Raises InterlockError if Slack is configured but cannot be used.
    """
    settings = runtime.settings.get_section(SlackSettings)
    return (
        SlackPoster(runtime, SlackApi(settings, runtime.store), SystemClock()) if settings.bot_token else None
    )
