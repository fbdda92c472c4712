"""Defines the advice on a change, and the sentences with which every surface shows it.

Guarantee: a model's words appear only inside a concern. Code writes every other sentence.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from interlock.agent.spend import Usage
from interlock.core.strict_model import StrictModel
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import format_count, join_first_names, shorten_with_ellipsis

MAX_CONCERNS = 3
MAX_TEXT_LENGTH = 500
ADVICE_CAVEAT = (
    "A language model's opinion. Only its quotations are checked, and it is never a reason to approve."
)
AdviceState = Literal["finished", "unfinished", "pending", "hidden", "not_asked"]


def _make_inert(text: str) -> str:
    """Return one short line in which no terminal, chat or forge finds a link."""
    line = escape_invisible_chars(" ".join(text.split()), multiline=False)
    return shorten_with_ellipsis(line.replace("://", "[:]//").replace("www.", "www[.]"), MAX_TEXT_LENGTH)


_InertText = Annotated[str, AfterValidator(_make_inert)]


class Concern(StrictModel):
    """A predicted harm. Code found `quotation` in `place`. `from_memory` is a fact that nothing read shows."""

    consequence: _InertText
    quotation: _InertText
    place: _InertText
    from_memory: _InertText = ""

    @property
    def source_note(self) -> str:
        return f"In {self.place}: “{self.quotation}”"

    @property
    def memory_note(self) -> str:
        return f"From the model's memory, not checked: {self.from_memory}" if self.from_memory else ""


class Advice(StrictModel):
    """`reason` says why the model was not asked or did not finish. `unread` says what it could not read."""

    state: AdviceState
    concerns: tuple[Concern, ...] = Field(default=(), max_length=MAX_CONCERNS)
    reason: _InertText = ""
    unread: tuple[_InertText, ...] = ()
    model: str = ""
    usage: Usage | None = None
    written_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)

    @property
    def heading(self) -> str:
        return f"Second opinion: {self._describe_state()}"

    @property
    def footnote(self) -> str:
        if not self.concerns and self.state != "finished":
            return ""
        caveat = (
            ADVICE_CAVEAT if self.concerns else "A language model found none. That is no proof of safety."
        )
        if self.written_at:
            caveat += f" Written {self.written_at:%Y-%m-%d %H:%M} UTC, and not renewed."
        return f"{caveat} Not read: {join_first_names(self.unread)}." if self.unread else caveat

    def iter_lines(self) -> Iterator[str]:
        yield self.heading
        for number, concern in enumerate(self.concerns, start=1):
            yield f"  Concern {number}: {concern.consequence}"
            yield f"    {concern.source_note}"
            if concern.memory_note:
                yield f"    {concern.memory_note}"
        if self.footnote:
            yield f"  {self.footnote}"

    def _describe_state(self) -> str:
        concern_count = format_count(len(self.concerns), "concern")
        match self.state:
            case "pending":
                return "not ready yet"
            case "hidden":
                return "hidden, because not every reader here may see its evidence"
            case "not_asked":
                return f"not asked ({self.reason})"
            case "unfinished" if self.concerns:
                return f"{concern_count}, and did not finish ({self.reason})"
            case "unfinished":
                return f"did not finish ({self.reason})"
        if self.concerns:
            return concern_count
        return "no further concern in what was read" if self.unread else "no further concern"
