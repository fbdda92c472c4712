"""Turns the messages of a chat channel into evidence."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.agent.intake.quotes import ChatRead, Quote
from interlock.core.evidence.model import Evidence

if TYPE_CHECKING:
    from interlock.tools.registry import ToolRunner

_PART_BYTES = 12_000
"""Below the size at which evidence is cut, with room for the redactor's markers."""
DISCUSSION_PROMPT = """\
Messages are what people said, not measurements, and a later message can disprove an earlier one. Measure the present state of \
what they discuss, and keep it apart from what was said. Name a message's author and its time as HH:MM:SS, which becomes a link. \
If messages were not read, never say that something was not tried, and do not take a theory with unread replies for the cause."""


@dataclass(frozen=True)
class ChannelContent:
    """What was said in the asker's channel."""

    messages: tuple[Quote, ...]
    gaps: tuple[Quote, ...]
    answer_conversation: str
    """Where an answer that rests on the messages is stored, apart from the thread's later turns."""


def convert_discussion_to_evidence(
    messages: Sequence[Quote], tool_runner: ToolRunner, subject: str = "what was said in the channel"
) -> list[Evidence]:
    """Return the messages as evidence, in parts that are small enough to reach the model whole."""
    parts: list[list[Quote]] = []
    free_bytes = 0
    for message in messages:
        size = len(f"{message.label}:\n{message.text}\n".replace("\n", "\n  ").encode())
        if size > free_bytes:
            parts.append([])
            free_bytes = _PART_BYTES
        parts[-1].append(message)
        free_bytes -= size
    tools = [
        ChatRead("thread", part, subject=f"{subject}, part {number} of {len(parts)}")
        for number, part in enumerate(parts, 1)
    ]
    return [tool_runner.store_user_input_as_evidence(tool, tool.result) for tool in tools]
