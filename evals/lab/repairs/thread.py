"""One incident's thread in Slack's stand-in, as its people see it."""

from __future__ import annotations

import json
import re
import time
from dataclasses import dataclass, field
from typing import Any

from evals.lab.repairs.people import CHANNEL, SLACK_USERS
from tests.fakes.openai_server import Json
from tests.fakes.slack_rules import shown

_OFFER_PREFIX = "Request: "


@dataclass
class Thread:
    """`root` is the time stamp of the first message. `transcript` has each version of each message."""

    slack: Any
    root: str
    transcript: list[str] = field(default_factory=list)
    _texts: dict[str, str] = field(default_factory=dict)

    def list_messages(self) -> list[Json]:
        """Return the first message and its replies."""
        messages = (message for message in list(self.slack.messages) if message["channel"] == CHANNEL)
        return [message for message in messages if self.root in (message["ts"], message.get("thread_ts"))]

    def count_bot_messages(self) -> int:
        """Count Interlock's messages. An edit is no new message."""
        return sum(message.get("user") not in SLACK_USERS.values() for message in self.list_messages())

    def record_edits(self) -> None:
        """Add the messages that are new or changed to the transcript."""
        for number, message in enumerate(self.list_messages(), start=1):
            text = shown(message)
            if self._texts.get(message["ts"]) == text:
                continue
            verb = "edits" if message["ts"] in self._texts else "posts"
            self.transcript.append(
                f"=== {time.strftime('%X')} {message.get('user')} {verb} message {number}\n{text}"
            )
            self._texts[message["ts"]] = text

    def write_reply(self, name: str, text: str) -> None:
        """Reply as a person."""
        self.slack.say(SLACK_USERS[name], CHANNEL, text, thread=self.root)

    def find_offer(self) -> tuple[Json, str] | None:
        """Return the message with the first offered fix, and its button's label."""
        for message in self.list_messages():
            elements = (
                element for block in message.get("blocks", ()) for element in block.get("elements", ())
            )
            labels = (element["text"]["text"] for element in elements if element.get("type") == "button")
            if label := next((label for label in labels if label.startswith(_OFFER_PREFIX)), ""):
                return message, label
        return None

    def find_change_id(self) -> str:
        """Return the change that the newest message about a request links to, or ''."""
        change_ids = re.findall(r"/changes/(chg-[0-9a-f]+)", json.dumps(self.list_messages()))
        return change_ids[-1] if change_ids else ""


def find_alert_thread(slack: Any, alert_name: str) -> Thread | None:  # noqa: ANN401 - a stand-in of the tests
    """Return the thread that Interlock began for an alert."""
    for message in list(slack.messages):
        is_first = message["channel"] == CHANNEL and not message.get("thread_ts")
        if is_first and alert_name in shown(message):
            return Thread(slack, message["ts"])
    return None
