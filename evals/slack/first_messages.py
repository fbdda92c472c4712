"""The first message of every recorded incident as a phone shows it: `python -m evals run first-messages [--data DIR]`.

Each has at most ten lines and 900 characters. Of trouble that goes on it names what is broken, since when, and what to do next.
"""

from __future__ import annotations

import argparse
import html
import re
import tempfile
from collections.abc import Iterator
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
        Settings({}), principal=ASKER, replay=folder, state_dir=state, cache_dir=cache, environment={}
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


def folders(data: Path | None) -> Iterator[Path]:
    """Every recorded incident: those that ship, and those in `data`."""
    for place in [SHIPPED, *([data] if data else [])]:
        yield from sorted(each for each in place.iterdir() if each.is_dir())


def main() -> int:
    """Print them all; 1 when one does not hold."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", type=Path, help="a folder of further recordings")
    wrong = 0
    with tempfile.TemporaryDirectory() as home:
        for folder in folders(parser.parse_args().data):
            said = first_message_of(folder, Path(home) / folder.name, Path(home) / "cache")
            wrong += bool(said.problems)
            size = f"{len(said.text.splitlines())} lines, {len(said.text)} characters"
            print(f"== {said.incident} ({said.state}; {'; '.join([size, *said.problems])})\n{said.text}\n")
    return 1 if wrong else 0
