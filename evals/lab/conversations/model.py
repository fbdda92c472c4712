"""The queue of model requests that one player answers. The player reads each repeated text once."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from pathlib import Path

from evals.lab.conversations.control import Commands
from evals.lab.conversations.timeline import Timeline
from evals.lab.scenarios import LabError
from evals.relay.seat import DONE, Json, parse_reply, read_content
from tests.fakes.openai_server import Reply, ToolCall

PAGE_CHARS = 24_000
"""A player's terminal cuts longer output."""
_SHORT_TEXT_CHARS = 300


class ModelQueue:
    """Requests are numbered from 1. `folder` gets each whole request, with its reply."""

    def __init__(self, folder: Path, timeline: Timeline) -> None:
        folder.mkdir()
        self._folder = folder
        self._timeline = timeline
        self._condition = threading.Condition()
        self._requests: dict[str, Json] = {}
        self._replies: dict[str, Json] = {}
        self._failed_numbers: set[str] = set()
        self._text_numbers: dict[str, int] = {}
        self._printed_tools: set[str] = set()
        self._unread_text = ""
        self._is_holding = False
        self._is_closed = False
        self.open_count = 0

    def build_player_commands(self) -> Commands:
        return {"next": self.read_request, "answer": self.answer_request, "forget": self.forget_texts}

    def ask_player(self, request: Json) -> Reply:
        """Queue a request, and wait for its reply."""
        with self._condition:
            number = str(len(self._requests) + 1)
            self._requests[number] = request
            self._save_call(number)
            self._timeline.record_event(f"model request {number}: {len(json.dumps(request))} bytes")
            self.open_count += 1
            self._condition.notify_all()
            self._condition.wait_for(lambda: self._is_closed or self._can_deliver(number))
            self.open_count -= 1
        if number not in self._replies:
            return Reply(status=500)
        message = self._replies[number]
        calls = tuple(ToolCall(**call["function"]) for call in message.get("tool_calls", ()))
        return Reply(message["content"], calls)

    def read_request(self, seconds: str = "540") -> str:
        """Wait for the oldest unanswered request and print it, or print the rest of a long one."""
        with self._condition:
            self._condition.wait_for(lambda: self._is_closed or self._find_unanswered(), float(seconds))
            if self._is_closed:
                return DONE
            number = self._find_unanswered()
            if not number:
                return "No request yet. Run `next` again."
            text = self._unread_text or "\n\n".join(self._describe_request(number))
            self._unread_text = text[PAGE_CHARS:]
            if self._unread_text:
                return f"{text[:PAGE_CHARS]}\n>>> Request {number} goes on. Run `next` for the rest."
            return f"{text}\n\n>>> Answer request {number}."

    def answer_request(self, number: str, text: str) -> str:
        """Answer a request with text, or with lines of the form CALL tool_name {"argument": "value"}."""
        with self._condition:
            if number not in self._requests or number in self._replies:
                raise LabError(f"request {number} is not open")
            try:
                self._replies[number] = parse_reply(text, f"call_{number}", self._requests[number])
            except ValueError as error:
                raise LabError(str(error)) from None
            self._unread_text = ""
            self._save_call(number)
            self._timeline.record_event(f"model reply {number}\n{text}")
            self._condition.notify_all()
        return "taken"

    def forget_texts(self) -> str:
        """Print every text in full once more, as a new player needs it."""
        with self._condition:
            self._text_numbers.clear()
            self._printed_tools.clear()
            self._unread_text = ""
        return "the next request is printed in full"

    def hold_replies(self) -> str:
        """Hold the model's replies back, so that a person can write during a run."""
        self._is_holding = True
        return "the model's replies are held until `release`"

    def release_replies(self) -> str:
        """Deliver the model's replies again."""
        with self._condition:
            self._is_holding = False
            self._condition.notify_all()
        return "the model's replies are delivered"

    def list_requests(self) -> list[Json]:
        """Return every request so far."""
        with self._condition:
            return list(self._requests.values())

    def fail_open_requests(self) -> None:
        """Take the unanswered requests from the player, because their service ends."""
        with self._condition:
            self._failed_numbers |= self._requests.keys() - self._replies.keys()
            self._unread_text = ""
            self._condition.notify_all()

    def close_queue(self) -> None:
        """Fail the open requests, and tell the player that the run is over."""
        with self._condition:
            self._is_closed = True
            self._condition.notify_all()

    def _can_deliver(self, number: str) -> bool:
        return number in self._failed_numbers or (number in self._replies and not self._is_holding)

    def _find_unanswered(self) -> str:
        closed_numbers = self._replies.keys() | self._failed_numbers
        return next((number for number in self._requests if number not in closed_numbers), "")

    def _save_call(self, number: str) -> None:
        call = {"request": self._requests[number], "reply": self._replies.get(number)}
        (self._folder / f"{number}.json").write_text(json.dumps(call, indent=1), encoding="utf-8")

    def _describe_request(self, number: str) -> Iterator[str]:
        request = self._requests[number]
        yield f"##### REQUEST {number}"
        functions = [tool["function"] for tool in request.get("tools", ())]
        yield self._describe_text("TOOLS", ", ".join(function["name"] for function in functions) or "(none)")
        for function in functions:
            schema = json.dumps(function, separators=(",", ":"))
            if schema not in self._printed_tools:
                self._printed_tools.add(schema)
                yield schema
        for message in request["messages"]:
            calls = [
                "CALL {name} {arguments}".format(**call["function"]) for call in message.get("tool_calls", ())
            ]
            text = "\n".join([read_content(message), *calls])
            yield self._describe_text(message["role"].upper(), text.strip())
        if tool_choice := request.get("tool_choice"):
            yield f"=== TOOL CHOICE: {tool_choice} ==="

    def _describe_text(self, title: str, text: str) -> str:
        if len(text) <= _SHORT_TEXT_CHARS:
            return f"=== {title} ===\n{text}"
        if text in self._text_numbers:
            return (
                f"=== {title}: text {self._text_numbers[text]} as before === {text[:80]!r}...{text[-80:]!r}"
            )
        self._text_numbers[text] = len(self._text_numbers) + 1
        return f"=== {title}: text {self._text_numbers[text]} ===\n{text}"
