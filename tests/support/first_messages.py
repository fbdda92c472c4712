"""The first message of a recorded incident as a phone shows it.

It has at most ten lines and 900 characters. Of trouble that goes on it names what is broken, since when, and what to do next.
"""

from __future__ import annotations

import html
import re
from dataclasses import dataclass
from pathlib import Path

import interlock
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.slack.answerer import build_answer_message
from interlock.surfaces.slack.blocks import MAX_SUMMARY_CHARACTERS, MAX_SUMMARY_LINES
from tests.support.database.migrated import migrated

SHIPPED = Path(interlock.__file__).parent / "replay" / "incidents"
ASKER = Principal("local:reader", surface="slack")
_NEXT, _SINCE = re.compile(r"\bNext: "), re.compile(r"\b[Ss]ince |First sign: ")


@dataclass(frozen=True)
class FirstMessage:
    """What Slack shows first of an incident, its buttons in brackets."""

    incident: str
    text: str
    state: str

    @property
    def problems(self) -> list[str]:
        """What is wrong with it; empty when it holds."""
        found = (
            [f"{len(self.text.splitlines())} lines"]
            if len(self.text.splitlines()) > MAX_SUMMARY_LINES
            else []
        )
        found += [f"{len(self.text)} characters"] if len(self.text) > MAX_SUMMARY_CHARACTERS else []
        if self.state == "active":
            found += [] if _SINCE.search(self.text) else ["does not say since when"]
            found += [] if _NEXT.search(self.text) else ["names no next step"]
        return found


def first_message_of(folder: Path, state: Path, cache: Path) -> FirstMessage:
    """What is shown first of the incident in `folder`: of its alert, or of a plain question where it has none."""
    with open_runtime(
        Settings({}),
        principal=ASKER,
        replay=folder,
        state_dir=migrated(state),
        cache_dir=cache,
        environment={},
    ) as runtime:
        replay, conversation = runtime.replay, generate_conversation_id()
        alert = runtime.recorded_alert() if replay and replay.alert else None
        for _ in runtime.ask(Question("" if alert else "what is wrong?", ASKER, conversation, alert=alert)):
            pass
        turn = runtime.conversations.find_latest_turn(conversation)
        assert turn
        content = JsonView(build_answer_message(runtime, turn))
    buttons = [
        each.get_text("text", "text")
        for block in content.get_children("blocks")
        for each in block.get_children("elements")
    ]
    shown = "\n".join(
        [html.unescape(content.get_text("text")), " ".join(f"[{each}]" for each in buttons if each)]
    )
    return FirstMessage(folder.name, shown, JsonView(turn.answer_json).get_text("verdict", "state"))
