"""Reads the context of a question: the earlier messages of its thread and the files in them.

Threat: a person's words outlive their erasure. A file's URL sends our token to another host.

Mechanism: a person's text is used only if Slack identifies the author, who then counts as a speaker. Files are
downloaded only from Slack's own host.

Guarantee: content that Slack refuses or that exceeds a limit is reported, and the question is still answered.
A message that an app sends with a person's token is that person's.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from hashlib import sha256

from interlock.agent.intake.pictures import MAX_PICTURE_BYTES, TOO_LARGE_REASON
from interlock.agent.intake.quotes import Origin, Quote, Upload
from interlock.core.clock import format_short_age
from interlock.core.errors import BadInput, InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_stream import decode_text_with_warning
from interlock.core.messaging.chat_threads import Thread
from interlock.surfaces.slack.api import NotPosted, SlackApi
from interlock.surfaces.slack.content import (
    Piece,
    extract_message_pieces,
    get_app_name,
    is_posted_by_app,
    parse_message_time,
)
from interlock.surfaces.slack.markup import convert_markup_to_plain_text
from interlock.surfaces.slack.people import SlackPeople
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES, needs_decoding
from interlock.tools.analysis.sql.inputs import TOO_LARGE_REASON as LARGE_FILE_REASON

MAX_REPLIES, MAX_FILES = 50, 3
_MAX_SNIPPET_BYTES = 1 << 20
"""People can edit a snippet, so a file up to this size is downloaded for each question."""
_MAX_LAST_MESSAGES = 6
_MAX_MENTIONS = 10
FILES_SCOPE = "files:read"


@dataclass(frozen=True)
class ThreadContext:
    """The quotes for a question, and the ids of each person who wrote one of them."""

    quotes: tuple[Quote, ...]
    author_ids: tuple[tuple[str, ...], ...]


class ThreadReader:
    """Reads Slack threads as the app's bot.

    The bot's own messages are skipped, because the stored conversation already has those that the user may
    see.
    """

    def __init__(self, api: SlackApi, people: SlackPeople, bot_user_id: str) -> None:
        self._api, self._people, self._bot_user_id = api, people, bot_user_id

    def read_question_context(
        self,
        attachments: Sequence[Piece],
        thread: Thread,
        question_ts: str,
        question_text: str = "",
    ) -> ThreadContext:
        """Return the attachments and the thread's messages before `question_ts` as quotes.

        The thread's first message and its last `MAX_REPLIES` replies are read. A thread without a root has no
        earlier messages.
        """
        pieces: list[tuple[Origin, Piece]] = [("question", attachment) for attachment in attachments]
        pieces += (
            self._iter_earlier_thread_content(thread, question_ts)
            if thread.root and thread.root != question_ts
            else ()
        )
        ids_by_author = self._people.resolve_ids_by_user(
            {piece.author for _, piece in pieces if piece.author}
        )
        selected_files = _select_text_files(pieces, question_text)
        quotes = []
        for index, (origin, piece) in enumerate(pieces):
            if piece.author and piece.author not in ids_by_author:
                quotes.append(Quote(origin, piece.source, unread_reason="Slack did not say who wrote it"))
                continue
            if piece.is_picture:
                quote = Quote(origin, piece.source, load_picture=partial(self._download_picture, piece))
            elif piece.is_file:
                quote = self._download_file_as_quote(
                    origin, piece, is_within_file_limit=index in selected_files
                )
            else:
                quote = Quote(origin, piece.source, piece.text, piece.unread)
            author_ids = tuple(ids_by_author.get(piece.author, ()))
            byline = self._format_byline(piece, question_ts, is_by_person=bool(author_ids))
            quotes.append(replace(quote, byline=byline, author_ids=author_ids))
        return ThreadContext(tuple(quotes), tuple(ids_by_author.values()))

    def quote_mentioned_names(self, text: str) -> list[Quote]:
        """People choose their own names, so a name is outside text and never part of the question."""
        users = re.findall(r"@([UW][A-Z0-9]+)\b", text)
        accounts = self._people.accounts.get_accounts(dict.fromkeys(users[:_MAX_MENTIONS]))
        lines = [f"@{user} is {self._people.get_display_name(user)}" for user in accounts]
        return [Quote("thread", "the name to write for a mentioned person", line) for line in lines]

    def read_linked_thread(self, thread: Thread) -> list[Piece]:
        """Return another thread's messages as attachments. The caller must check who may read them."""
        contents = self._iter_earlier_thread_content(thread, "")
        return [
            piece.model_copy(update={"source": f"linked thread, {piece.source}"}) for _, piece in contents
        ]

    def list_last_messages(self, thread: Thread, before_ts: str) -> list[str]:
        """Return who said what just before a reply. The bot's own text may be barred from the model."""
        try:
            messages = {message.get_text("ts"): message for message in self._iter_messages(thread, before_ts)}
        except BadInput:
            return ["(They could not be read.)"]
        messages.pop(before_ts, None)
        lines = []
        for message in list(messages.values())[-_MAX_LAST_MESSAGES:]:
            user = message.get_text("user")
            if user == self._bot_user_id:
                lines.append("(You wrote here.)")
            else:
                author = get_app_name(message) or self._people.get_display_name(user)
                text = message.get_text("text").replace(f"<@{self._bot_user_id}>", "@Interlock")
                lines.append(f"{author}: {convert_markup_to_plain_text(text)}")
        return lines

    def list_authors_between(self, thread: Thread, after_ts: str, before_ts: str) -> set[str]:
        """Return the users who wrote between two messages, without the bot."""
        messages = self._iter_messages(thread, before_ts)
        users = {
            message.get_text("user") for message in messages if after_ts < message.get_text("ts") < before_ts
        }
        return users - {self._bot_user_id, ""}

    def _iter_messages(self, thread: Thread, before_ts: str) -> Iterator[JsonView]:
        time_limit = {"latest": before_ts} if before_ts else {}
        raw_messages = self._api.iter_paginated_items(
            self._api.retrying_client.conversations_replies,
            "messages",
            channel=thread.channel,
            ts=thread.root,
            **time_limit,
        )
        return (JsonView(raw_message) for raw_message in raw_messages if isinstance(raw_message, dict))

    def _format_byline(self, piece: Piece, question_ts: str, *, is_by_person: bool) -> str:
        author = piece.app_name
        if is_by_person or (piece.author and not author):
            author = self._people.get_display_name(piece.author)
        parts = [f"by {author}"] if author else []
        if piece.ts:
            written_at = parse_message_time(piece.ts)
            parts.append(f"{written_at:%Y-%m-%d %H:%M:%S} UTC")
            if question_ts > piece.ts:
                parts.append(
                    f"{format_short_age(parse_message_time(question_ts), written_at)} before the question"
                )
        return ", ".join(parts)

    def _download_picture(self, file: Piece) -> bytes:
        if file.size > MAX_PICTURE_BYTES:
            raise BadInput(TOO_LARGE_REASON)
        return self._download_file(file)

    def _download_file(self, file: Piece) -> bytes:
        if file.size > MAX_FILE_BYTES:
            raise BadInput(LARGE_FILE_REASON)
        if FILES_SCOPE not in self._api.fetch_token_scopes():
            raise BadInput(f"the app lacks the scope {FILES_SCOPE}")
        try:
            return self._api.download_file(file.url, MAX_FILE_BYTES)
        except InterlockError:
            raise BadInput("Slack did not hand it out") from None

    def _iter_earlier_thread_content(
        self, thread: Thread, question_ts: str
    ) -> Iterator[tuple[Origin, Piece]]:
        messages: list[JsonView] = []
        try:
            messages.extend(self._iter_messages(thread, question_ts))
        except BadInput as error:
            reason = error.hint if isinstance(error, NotPosted) and error.hint else error.message
            yield (
                "thread",
                Piece(source="the rest of the thread" if messages else "the thread", unread=reason),
            )
        # Every page starts with the root message again, so remove duplicates by timestamp.
        messages_by_ts = {
            message.get_text("ts"): message
            for message in messages
            if message.get_text("user") != self._bot_user_id
        }
        messages_by_ts.pop(question_ts, None)
        if root := messages_by_ts.pop(thread.root, None):
            origin: Origin = "app" if is_posted_by_app(root) else "thread"
            yield from ((origin, piece) for piece in extract_message_pieces(root, "first message"))
        replies = list(messages_by_ts.values())
        if (omitted_count := len(replies) - MAX_REPLIES) > 0:
            yield (
                "thread",
                Piece(source=f"{omitted_count} older replies", unread=f"I read the last {MAX_REPLIES}"),
            )
        for reply in replies[-MAX_REPLIES:]:
            yield from (("thread", piece) for piece in extract_message_pieces(reply, "reply"))

    def _download_file_as_quote(self, origin: Origin, file: Piece, *, is_within_file_limit: bool) -> Quote:
        """Return a quote of a short text, or else of an upload that the turn reads.

        If a text cannot be read, return its preview and the reason.
        """
        is_long = file.size > _MAX_SNIPPET_BYTES
        try:
            if not is_within_file_limit and file.size <= MAX_FILE_BYTES:
                raise BadInput(f"I read {MAX_FILES} files a question")
            if is_long or needs_decoding(file.file_name):
                key = sha256(f"{file.url} {file.size}".encode()).hexdigest() if is_long else ""
                upload = Upload(file.file_name, partial(self._download_file, file), key)
                return Quote(origin, file.source, file.text, upload=upload)
            return Quote(origin, file.source, decode_text_with_warning(self._download_file(file))[0])
        except BadInput as error:
            reason = error.message
        return Quote(
            origin, file.source, file.text, f"all but its preview: {reason}" if file.text else reason
        )


def _select_text_files(pieces: Sequence[tuple[Origin, Piece]], question_text: str) -> set[int]:
    """Return the indexes of the files to read: those that the question names or brings, then the newest."""
    ranks = [
        (
            bool(piece.file_name) and piece.file_name.casefold() in question_text.casefold(),
            origin == "question",
            index,
        )
        for index, (origin, piece) in enumerate(pieces)
        if piece.is_file and not piece.is_picture and piece.size <= MAX_FILE_BYTES
    ]
    return {index for _, _, index in sorted(ranks)[-MAX_FILES:]}
