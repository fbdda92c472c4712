"""Defines the events that report a conversation's progress. agent/answers/events.py adds the answer.

Surfaces render this event stream. It is the only way in which users are informed of progress.
"""

from __future__ import annotations

from typing import Literal

from pydantic import ConfigDict, Field, JsonValue

from interlock.core.strict_model import LazyModel


class _Event(LazyModel):
    model_config = ConfigDict(frozen=True, extra="forbid")


class StatusEvent(_Event):
    """A description of the current activity.

    If `by_model` is true, the text may reveal data that was read, so only the requester may see it.
    """

    type: Literal["status"] = "status"
    text: str
    by_model: bool = Field(default=False, exclude_if=lambda by_model: not by_model)


class ToolStarted(_Event):
    """A tool call has started."""

    type: Literal["tool_started"] = "tool_started"
    call: str
    tool: str
    args: dict[str, JsonValue]


class ToolFinished(_Event):
    """A tool call has returned a result, or has failed with `error`."""

    type: Literal["tool_finished"] = "tool_finished"
    call: str
    tool: str
    evidence: str | None = None
    summary: str = ""
    error: str | None = None


class TextEvent(_Event):
    """A chunk of the model's streamed text.

    A new draft begins after any other event. Only the answer event is final.
    """

    type: Literal["text"] = "text"
    text: str


class ProposalEvent(_Event):
    """A change that this conversation requested has progressed.

    `text` contains only Interlock's own text and the redacted approval card (the summary that approvers
    read).
    """

    type: Literal["proposal"] = "proposal"
    change: str
    state: str
    text: str


Event = StatusEvent | ToolStarted | ToolFinished | TextEvent | ProposalEvent
