"""Handles text that accompanies a chat question: pasted output, a file, a forwarded message or the thread so
far.

Threat: such text is mistaken for the user's own words, or contains a secret. Mechanism: the text stays
separate from the question and becomes evidence, which is redacted, limited in size, written to the audit log
and marked as data for the model. Guarantee: any content that was not read is reported.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, get_args

from pydantic import JsonValue

from interlock.core.evidence.model import Evidence, QueryLocator
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.sql.files.packing import DecodedFile
from interlock.tools.analysis.sql.inputs import Attachment
from interlock.tools.tool import Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.agent.intake.alerts.alert import Alert
    from interlock.tools.registry import ToolRunner

CHAT_TOOL = "chat_read"
DEFAULT_QUESTION = "What is behind this?"
"""The question to use if a user refers to a message without writing any text."""
Origin = Literal["question", "app", "thread"]
"""Where a quote comes from: the question itself, another app's post that started the thread, or elsewhere in
the thread.
"""
_SUBJECT_BY_ORIGIN: dict[Origin, str] = {
    "question": "what came with the question",
    "app": "the post of another app that the thread hangs on",
    "thread": "the thread so far",
}
_MAX_NOTICE_LENGTH = 450


@dataclass(frozen=True)
class Upload:
    """A file that is still to be read. If its conversation has stored it under `key`, it is not loaded again."""

    name: str
    load_content: Callable[[], bytes] | None = None
    key: str = ""


@dataclass(frozen=True)
class Quote:
    """One piece of quoted text.

    `source` describes it, such as `file export.log`. `unread_reason` says why all or part of the text is
    missing. `byline` gives the author and the time. A picture has `load_picture` instead of text, until a model
    has made its transcript. Once an `upload` is read, `text` is what a model sees of it, and `load_file` gives all.
    """

    origin: Origin
    source: str
    text: str = ""
    unread_reason: str = ""
    byline: str = ""
    load_picture: Callable[[], bytes] | None = None
    is_transcript: bool = False
    author_ids: tuple[str, ...] = ()
    upload: Upload | None = None
    load_file: Callable[[], DecodedFile] | None = None

    @property
    def label(self) -> str:
        """The line above the text."""
        caution = "read from a picture by a model; say so when you use it" if self.is_transcript else ""
        return " ".join(", ".join(filter(None, [self.source, self.byline, caution])).split())


class ChatRead(Tool[Args]):
    """A tool that shows the quotes of one origin. Models never call it."""

    name = CHAT_TOOL
    title = "Read the chat"
    description = "What people and apps wrote in the chat. It is what they say, not what a system shows."
    systems = ("chat",)
    args = Args

    def __init__(self, origin: Origin, quotes: Sequence[Quote], subject: str = "") -> None:
        subject = subject or _SUBJECT_BY_ORIGIN[origin]
        rows: list[JsonValue] = [{"source": quote.label, "text": quote.text} for quote in quotes]
        locator = QueryLocator(system="chat", query=subject)
        self.result = Result("document", subject, rows, (locator,))

    def run(self, args: Args, context: Context) -> Result:
        """Return the quotes."""
        return self.result

    def render_text(self, data: JsonValue) -> str:
        return render_quote_rows(data)


def render_quote_rows(data: JsonValue) -> str:
    """Render each quote indented under its source, so that no text can pose as another source."""
    rows = [row for row in data if isinstance(row, dict)] if isinstance(data, list) else []
    return "\n".join("\n  ".join([f"{row['source']}:", *str(row["text"]).splitlines()]) for row in rows)


def convert_quotes_to_evidence(quotes: Sequence[Quote], tool_runner: ToolRunner) -> dict[Origin, Evidence]:
    """Return one piece of evidence for each origin that has text, starting with the origin closest to the
    question.
    """
    evidence_by_origin = {}
    for origin in get_args(Origin):
        if origin_quotes := [quote for quote in quotes if quote.origin == origin and quote.text]:
            tool = ChatRead(origin, origin_quotes)
            evidence_by_origin[origin] = tool_runner.store_user_input_as_evidence(tool, tool.result)
    return evidence_by_origin


def convert_alert_payload_to_evidence(alert: Alert | None, tool_runner: ToolRunner) -> list[Evidence]:
    """Return what the sender says beyond labels and annotations as one piece of evidence, if there is anything."""
    if alert is None:
        return []
    redactor = tool_runner.hidden_values.redactor
    quotes = []
    for number, member in enumerate(alert.members or (alert,), start=1):
        if member.payload:
            payload, _ = redactor.clean_value({"labels": {**member.labels}, **member.payload})
            quotes.append(Quote("app", f"alert {number}", json.dumps(payload, indent=1, ensure_ascii=False)))
    tool = ChatRead("app", quotes, "the alert's payload")
    return [tool_runner.store_user_input_as_evidence(tool, tool.result)] if quotes else []


def list_attachments(quotes: Sequence[Quote]) -> list[Attachment]:
    """Return the quotes that SQL can read as files, oldest first.

    A refused file is among them, so that an earlier one of its name is not taken for it.
    """
    return [
        Attachment(quote.source, quote.text, quote.unread_reason, quote.load_file)
        for quote in sorted(quotes, key=lambda quote: quote.origin == "question")
        if quote.text or quote.upload
    ]


def format_unread_notices(quotes: Sequence[Quote]) -> list[str]:
    """Return a list with one notice that names the content that was not read, or an empty list if everything
    was read.
    """
    unread_sources = dict.fromkeys(
        f"{quote.source} ({quote.unread_reason})" for quote in quotes if quote.unread_reason
    )
    return (
        [shorten_with_ellipsis(f"Not read: {'; '.join(unread_sources)}.", _MAX_NOTICE_LENGTH)]
        if unread_sources
        else []
    )


def format_picture_notices(quotes: Sequence[Quote]) -> list[str]:
    """Return a notice that names the pictures that a model read, if there are any."""
    sources = ", ".join(quote.source for quote in quotes if quote.is_transcript)
    return [f"Read from a picture, so it may be misread: {sources}."] if sources else []
