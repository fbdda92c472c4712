"""Streams a model's redacted text while the model writes it. The checked answer later replaces this draft.

Threat: a secret is split across two chunks of the stream. Mechanism: text is held until its sentence, line or
code block ends, and all text so far is redacted together. If later text changes text that was already shown,
nothing more is shown.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from interlock.agent.answers.citations.arithmetic import CALCULATION_PATTERN
from interlock.agent.llm.commands.snippets import truncate_before_first_change
from interlock.core.messaging.events import Event, StatusEvent, TextEvent
from interlock.core.text.wording import shorten_with_ellipsis

PLAN_PREFIX = "Plan:"
_MAX_PLAN_LENGTH = 300
_LONG_TEXT_LENGTH = 4_000
_LONG_TEXT_GROWTH = 1.25
"""A long text is emitted only after it has grown by this factor, because each emission redacts all of it again."""
_COMPLETE_TEXT_PATTERN = re.compile(r".*(?:[.!?] |\n)", re.DOTALL)
_CODE_FENCE_PATTERN = re.compile(r"^[ \t]*(?:```|~~~)", re.MULTILINE)


class Draft:
    """The streamed text of one model call. A first line that starts with `Plan:` is shown as a status event."""

    def __init__(self, redact: Callable[[str], str], emit: Callable[[Event], None]) -> None:
        self._redact, self._emit = redact, emit
        self._text = self._emitted_text = ""
        self._complete_length = self._min_emit_length = 0
        self._is_plan_emitted = False

    @property
    def is_shown(self) -> bool:
        """Whether any text has been emitted."""
        return bool(self._emitted_text)

    def append_chunk(self, chunk: str) -> None:
        """Append a chunk of the stream, and emit the text that is now complete."""
        self._text += chunk
        if complete_match := _COMPLETE_TEXT_PATTERN.match(self._text, max(self._complete_length - 1, 0)):
            self._complete_length, previous_length = complete_match.end(), self._complete_length
            if (
                self._complete_length > max(previous_length, self._min_emit_length)
                and len(_CODE_FENCE_PATTERN.findall(self._text, 0, self._complete_length)) % 2 == 0
            ):
                self._emit_redacted_text(self._text[: self._complete_length])
                if self._complete_length > _LONG_TEXT_LENGTH:
                    self._min_emit_length = int(self._complete_length * _LONG_TEXT_GROWTH)

    def flush_remaining_text(self) -> None:
        """Emit the text that is still held back."""
        self._emit_redacted_text(self._text, is_final=True)

    def emit_plan(self, plan: str) -> None:
        """Show a model's note about its next steps as a status."""
        text = " ".join(self._redact(plan).removeprefix(PLAN_PREFIX).split())
        self._emit(StatusEvent(text=f"plan: {shorten_with_ellipsis(text, _MAX_PLAN_LENGTH)}", by_model=True))

    def _emit_redacted_text(self, text: str, *, is_final: bool = False) -> None:
        redacted_text = CALCULATION_PATTERN.sub("", self._redact(text)).lstrip()
        if redacted_text.startswith(PLAN_PREFIX):
            plan, line_break, _ = redacted_text.removeprefix(PLAN_PREFIX).partition("\n")
            if (line_break or is_final) and not self._is_plan_emitted:
                self._is_plan_emitted = True
                self.emit_plan(plan)
            redacted_text = redacted_text.partition("\n")[2].lstrip()
        redacted_text = truncate_before_first_change(redacted_text)
        if redacted_text.startswith(self._emitted_text) and len(redacted_text) > len(self._emitted_text):
            self._emit(TextEvent(text=redacted_text[len(self._emitted_text) :]))
            self._emitted_text = redacted_text
