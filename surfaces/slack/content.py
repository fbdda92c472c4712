"""Extracts the visible content of a Slack message: its text, blocks, attachments, fields, forwarded messages
and files.

https://docs.slack.dev/reference/block-kit/blocks,
https://docs.slack.dev/messaging/formatting-message-text#attachments
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from datetime import UTC, datetime

from pydantic import JsonValue

from interlock.agent.intake.pictures import PICTURE_TYPES
from interlock.core.clock import format_time
from interlock.core.formats.json_view import JsonView
from interlock.core.strict_model import StrictModel
from interlock.surfaces.slack.markup import UserMessage, convert_markup_to_plain_text, format_link
from interlock.tools.analysis.sql.inputs import needs_decoding

MAX_TEXT_LENGTH = 40_000
"""Slack's own limit for the text of a message."""
_MAX_BLOCK_DEPTH = 16
_MAX_DATE_SECONDS = 10**11
_LEADING_KEYS = ("title", "rich_text_title", "subtitle", "text", "fields", "elements", "accessory")
_CONTROL_KEYS = frozenset({"confirm", "options", "option_groups", "placeholder", "fallback", "workflow"})
"""Children that a reader of the message does not see, or sees only after a click."""
_CAPTION_KEYS = ("title", "caption", "label", "status")
_INLINE_BLOCK_TYPES = frozenset({"rich_text_section", "rich_text_preformatted", "rich_text_quote"})


class Piece(StrictModel):
    """One part of a message.

    `source` labels the part, and `author` is the user id of a person or a bot. `unread` says what was not read,
    or why. For a file, `text` is the preview and `url` points to the full content.
    """

    source: str
    text: str = ""
    author: str = ""
    unread: str = ""
    is_file: bool = False
    url: str = ""
    size: int = 0
    is_picture: bool = False
    file_name: str = ""
    ts: str = ""
    app_name: str = ""

    def redact_and_truncate(self, redact: Callable[[str], str]) -> Piece:
        """Return a copy with secrets redacted. The text is truncated only after the redaction."""
        text = redact(self.text)
        omitted_note = (
            f"its last {len(text) - MAX_TEXT_LENGTH} characters" if len(text) > MAX_TEXT_LENGTH else ""
        )
        updates = {
            "source": redact(self.source),
            "file_name": redact(self.file_name),
            "app_name": redact(self.app_name),
            "text": text[:MAX_TEXT_LENGTH],
            "unread": self.unread or omitted_note,
        }
        return self.model_copy(update=updates)


def is_posted_by_app(message: JsonView) -> bool:
    """Return whether an app or a bot posted the message."""
    return bool(message.get_text("bot_id")) or message.get_text("subtype") == "bot_message"


def get_app_name(message: JsonView) -> str:
    """Return a label such as `app Grafana`, or '' for a person's message. An app can choose any name."""
    if not is_posted_by_app(message):
        return ""
    name = (
        message.get_text("bot_profile", "name") or message.get_text("username") or message.get_text("bot_id")
    )
    return f"app {name}".strip()


def parse_message_time(ts: str) -> datetime:
    """Return the time of a Slack timestamp."""
    return datetime.fromtimestamp(float(ts), UTC)


def extract_message_pieces(message: JsonView, source: str) -> list[Piece]:
    """Return all visible content of a message as pieces. `source` is the label for the message's own text."""
    if message.get_text("subtype") == "tombstone":  # what remains of a thread's deleted first message
        return []
    author = message.get_text("user")  # An app may post with a person's token.
    # Slack's editor sends a person's message twice: as text and as rich text.
    is_typed_by_person = bool(author and message.get_text("text")) and not is_posted_by_app(message)
    blocks = [
        block
        for block in message.get_children("blocks")
        if not is_typed_by_person or block.get_text("type") != "rich_text"
    ]
    lines = [
        convert_markup_to_plain_text(message.get_text("text")),
        *(_extract_block_text(dict(block.raw)) for block in blocks),
        *_iter_attachment_texts(message),
    ]
    text = _join_unique_lines(lines)
    pieces = [Piece(source=source, text=text, author=author)] if text else []
    pieces += _iter_forwards_and_files(message, author)
    byline_fields = {"ts": message.get_text("ts"), "app_name": get_app_name(message)}
    return [piece.model_copy(update=byline_fields) for piece in pieces]


def extract_question_attachments(message: JsonView, parsed_text: UserMessage) -> list[Piece]:
    """Return the content that came with a question but is not the user's own words, such as pasted text,
    links and files.
    """
    pieces = [Piece(source="pasted text", text=text) for text in parsed_text.pasted_texts]
    pieces += [Piece(source="link", text=target) for target in parsed_text.links]
    pieces += [Piece(source="attachment", text=text) for text in _iter_attachment_texts(message) if text]
    pieces += [
        Piece(source="table", text=_extract_block_text(dict(block.raw)))
        for block in message.get_children("blocks")
        if block.get_text("type") == "table"
    ]
    return [*pieces, *_iter_forwards_and_files(message, "")]


def _iter_attachment_texts(message: JsonView) -> Iterator[str]:
    return (
        _extract_attachment_text(attachment)
        for attachment in message.get_children("attachments")
        if not _is_forwarded_message(attachment)
    )


def _iter_forwards_and_files(message: JsonView, author: str) -> Iterator[Piece]:
    """Yield the forwarded messages, files and pictures of a message."""
    attachments = message.get_children("attachments")
    for attachment in filter(_is_forwarded_message, attachments):
        forwarded_author = attachment.get_text("author_id")
        piece_author = forwarded_author if forwarded_author[:1] in ("U", "W") else author
        yield Piece(
            source="forwarded message", text=_extract_attachment_text(attachment), author=piece_author
        )
    containers = (message, *attachments)
    files = [file for container in containers for file in container.get_children("files")]
    yield from _number_repeated_files([_build_file_piece(file, author) for file in files])
    for container in containers:
        if container.get_text("image_url") or any(
            block.get_text("type") == "image" for block in container.get_children("blocks")
        ):
            yield Piece(source="a picture", unread="I open no links")


def _number_repeated_files(files: list[Piece]) -> Iterator[Piece]:
    """A file replaces an earlier one of its name, but not within one message."""
    sources = [file.source for file in files]
    for number, file in enumerate(files, 1):
        numbered_source = file.source.replace(" ", f" {number}/", 1)
        yield file.model_copy(update={"source": numbered_source}) if sources.count(file.source) > 1 else file


def _is_forwarded_message(attachment: JsonView) -> bool:
    return bool(attachment.get_bool("is_share") or attachment.get_bool("is_msg_unfurl"))


def _build_file_piece(file: JsonView, author: str) -> Piece:
    source = f"file {' '.join((file.get_text('name') or file.get_text('title') or file.get_text('id')).split())[:80]}"
    mime_type = file.get_text("mimetype")
    if file.get_bool("is_external") or not mime_type:
        return Piece(source=source, unread="Slack does not hand it out")
    is_text = (
        mime_type.startswith("text/")
        or mime_type.endswith(("json", "yaml", "xml"))
        or file.get_text("mode") == "snippet"
    )
    is_picture = mime_type in PICTURE_TYPES
    if not (is_text or is_picture or needs_decoding(file.get_text("name"))):
        return Piece(source=source, unread="I read only text, tables and documents")
    return Piece(
        source=source,
        text=file.get_text("preview"),
        author=file.get_text("user") or author,
        is_file=True,
        file_name=file.get_text("name"),
        is_picture=is_picture,
        # For a PDF, `url_private` redirects to a viewer.
        url=file.get_text("url_private_download") or file.get_text("url_private"),
        size=file.get_int("size") or 0,
    )


def _extract_attachment_text(attachment: JsonView, depth: int = 0) -> str:
    fields = (
        ": ".join(filter(None, (field.get_text("title"), field.get_text("value"))))
        for field in attachment.get_children("fields")
    )
    shared_messages = [
        message_block.get_child("message") for message_block in attachment.get_children("message_blocks")
    ]
    lines = [
        convert_markup_to_plain_text(attachment.get_text("pretext")),
        format_link(
            convert_markup_to_plain_text(attachment.get_text("title")), attachment.get_text("title_link")
        ),
        convert_markup_to_plain_text(attachment.get_text("text")),
        *map(convert_markup_to_plain_text, fields),
        *(
            _extract_block_text(dict(block.raw))
            for container in (attachment, *shared_messages)
            for block in container.get_children("blocks")
        ),
        *(
            _extract_attachment_text(nested_attachment, 1)
            for container in (attachment, *shared_messages)
            for nested_attachment in container.get_children("attachments")
            if not depth
        ),
        *(
            format_link(action.get_text("text"), action.get_text("url"))
            for action in attachment.get_children("actions")
            if action.get_text("url")
        ),
    ]
    return _join_unique_lines(
        [
            _join_unique_lines(lines) or convert_markup_to_plain_text(attachment.get_text("fallback")),
            convert_markup_to_plain_text(attachment.get_text("footer")),
        ]
    )


def _extract_block_text(block: JsonValue, depth: int = 0) -> str:
    """Return the text of a block or an element of any type, including types that Slack adds later."""
    if isinstance(block, list) and depth < _MAX_BLOCK_DEPTH:
        return "\n".join(filter(None, (_extract_block_text(child, depth + 1) for child in block)))
    if not isinstance(block, dict) or depth >= _MAX_BLOCK_DEPTH:
        return ""
    node = JsonView(block)
    block_type = node.get_text("type")
    if block_type in _INLINE_BLOCK_TYPES:
        return "".join(
            _extract_block_text(dict(element.raw), depth + 1) for element in node.get_children("elements")
        )
    captions = [node.get_text(name) for name in _CAPTION_KEYS]
    if isinstance(rows := block.get("rows"), list):
        row_lines = [_format_table_row(row, depth + 1) for row in rows]
        return "\n".join(filter(None, captions + row_lines))
    if not block_type:  # a series or a point of a chart
        captions += [node.get_text("name"), node.get_text("value")]
    if (element_text := _format_typed_element(node)) is not None:
        return element_text
    if isinstance(text := block.get("text"), str):
        return text if block_type in ("text", "raw_text", "markdown") else convert_markup_to_plain_text(text)
    child_keys = dict.fromkeys((*_LEADING_KEYS, *block))
    children = [block.get(name) for name in child_keys if name not in _CONTROL_KEYS]
    # Slack writes a field as its name in bold, with the value on the next line.
    children_text = _extract_block_text(children, depth).replace(":*\n", ":* ")
    caption = ": ".join(filter(None, captions))
    return "\n".join(filter(None, (caption, children_text)))


def _format_typed_element(node: JsonView) -> str | None:
    """Return the text of a number, a date, a link or a button, and None for any other element."""
    url = node.get_text("url")
    match node.get_text("type"):
        case "raw_number" if "text" not in node.raw:
            return str(node.raw.get("value", ""))
        case "date":
            seconds = node.get_int("timestamp") or 0
            is_valid = 0 < seconds < _MAX_DATE_SECONDS
            return (
                format_time(datetime.fromtimestamp(seconds, UTC)) if is_valid else node.get_text("fallback")
            )
        case "link" | "url":
            return format_link(node.get_text("text"), url)
        case "button":
            return format_link(node.get_text("text", "text"), url) if url else ""
    return None


def _format_table_row(row: JsonValue, depth: int) -> str:
    """Return a row as one line. Empty cells stay, so that each value keeps its column."""
    cells = row if isinstance(row, list) else [row]
    texts = [" ".join(_extract_block_text(cell, depth).split()).replace("|", "\\|") for cell in cells]
    return f"| {' | '.join(texts)} |"


def _join_unique_lines(lines: list[str]) -> str:
    return "\n".join(dict.fromkeys(line.strip() for line in lines if line.strip()))
