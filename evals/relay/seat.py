"""The player's side of one job: each chat request becomes a text file, and the player's reply file becomes a model's message.

Files need no network and no program, so the relay can run in a network namespace of its own.
"""

from __future__ import annotations

import json
import re
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from interlock.agent.llm.checking.second_reading import REVIEW_SYSTEM_PROMPT
from interlock.agent.llm.prompts import REPAIR_PROMPT
from tests.fakes.model_billing import Meter, Usage

Json = dict[str, Any]
DONE = "DONE. Nothing more is asked of you."
POLL_SECONDS = 0.2
_CALL = re.compile(r"^[ \t]*CALL[ \t]+", re.MULTILINE)
_NAME = re.compile(r"([\w-]+)\s*")


class Seat:
    """Writes `request-N.txt` into a folder and waits for `reply-N.txt`, without a time limit."""

    def __init__(self, folder: Path, stopping: threading.Event) -> None:
        self.sizes: list[int] = []
        self.cold_cents = self.warm_cents = 0.0
        self._cold_meter, self._warm_meter = Meter(), Meter()
        self.tool_calls = self.repairs = self.calls_to_answer = 0
        self._has_seen_tools = False
        self._folder, self._stopping = folder, stopping
        self._number = 0
        self._systems: list[str] = []

    def ask(self, request: Json) -> Json:
        """Show a chat request, and return the assistant's message once the player has replied."""
        message = self._get_reply(request)
        if len(self.sizes) == 1:
            self._warm_meter.bill_call({**request, "messages": request["messages"][:1]}, "")
        self.cold_cents += _compute_cents(self._cold_meter.bill_call(request, json.dumps(message)))
        self.warm_cents += _compute_cents(self._warm_meter.bill_call(request, json.dumps(message)))
        return message

    def _get_reply(self, request: Json) -> Json:
        self.sizes.append(len(json.dumps(request, ensure_ascii=False, separators=(",", ":")).encode()))
        self.repairs += read_content(request["messages"][-1]).startswith(REPAIR_PROMPT.partition("\n")[0])
        checks_folder = self._folder.parent / "checks"
        is_review = read_content(request["messages"][0]) == REVIEW_SYSTEM_PROMPT
        if is_review and self._has_seen_tools and checks_folder.is_dir():
            check_folder = tempfile.mkdtemp(prefix=f"{self._folder.name}-", dir=checks_folder)
            return Seat(Path(check_folder), self._stopping).ask(request)
        text = "\n\n".join(self._describe_news(request))
        while True:
            self._write_request(f"{text}\n\n>>> Your turn. Write reply-{self._number + 1}.txt")
            try:
                message = parse_reply(self._wait_for_reply(), f"call_{self._number}", request)
            except ValueError as error:
                text = f"NOT TAKEN: {error}"
                continue
            self.tool_calls += len(message.get("tool_calls", ()))
            # A request that precedes all tools prepares the question; its reply is not the answer.
            self._has_seen_tools |= bool(request.get("tools"))
            if self._has_seen_tools and not self.calls_to_answer and "tool_calls" not in message:
                self.calls_to_answer = len(self.sizes)
            return message

    def end(self, words: str = DONE) -> None:
        """Tell the player that the job is over."""
        self._write_request(words)

    def _write_request(self, text: str) -> None:
        self._number += 1
        partial = self._folder / "request.part"
        partial.write_text(text + "\n", encoding="utf-8")
        partial.replace(self._folder / f"request-{self._number}.txt")

    def _wait_for_reply(self) -> str:
        """Return the reply once it has stopped growing."""
        file, previous = self._folder / f"reply-{self._number}.txt", None
        while not self._stopping.wait(POLL_SECONDS):
            text = file.read_text(encoding="utf-8-sig", errors="replace") if file.exists() else None
            if text is not None and text == previous:
                return text
            previous = text
        raise ConnectionAbortedError("the relay was stopped")

    def _describe_news(self, request: Json) -> Iterator[str]:
        """Yield what the player has not seen yet."""
        system = "\n\n".join(
            read_content(message) for message in request["messages"] if message["role"] == "system"
        )
        messages = [message for message in request["messages"] if message["role"] != "system"]
        if system not in self._systems:
            self._systems.append(system)
            yield f"=== NEW CONVERSATION, SYSTEM PROMPT {len(self._systems)} ===\n{system or '(none)'}"
            yield from _describe_tools(request)
        else:
            own = [place for place, message in enumerate(messages) if message["role"] == "assistant"]
            messages = messages[own[-1] + 1 :] if own else messages
            which = self._systems.index(system) + 1
            yield f"=== {'THE CONVERSATION GOES ON' if own else 'NEW CONVERSATION'}, SYSTEM PROMPT {which} AS BEFORE ==="
        yield from (f"=== {message['role'].upper()} ===\n{read_content(message)}" for message in messages)


def _compute_cents(usage: Usage) -> float:
    """Apply Claude Sonnet's prices. Every new token counts as written to the cache."""
    return float((usage.input - usage.cached) * 250 + usage.cached * 20 + usage.output * 1000) / 1e6


def _describe_tools(request: Json) -> Iterator[str]:
    if tools := request.get("tools"):
        lines = [json.dumps(tool["function"], separators=(",", ":")) for tool in tools]
        yield "\n".join(["=== TOOLS ===", *lines])


def read_content(message: Json) -> str:
    """Return the text of a chat message."""
    content = message.get("content") or ""
    return content if isinstance(content, str) else "\n".join(part.get("text", "") for part in content)


def parse_reply(text: str, id_prefix: str, request: Json) -> Json:
    """Turn a player's text into a model's message. Raises ValueError with advice for the player."""
    words, *written = _CALL.split(text.strip())
    if not words and not written:
        raise ValueError("the reply is empty")
    calls = []
    for place, call in enumerate(written):
        name = _NAME.match(call)
        try:
            arguments = json.loads(call[name.end() :].strip() or "{}") if name else None
        except ValueError:
            arguments = None
        if name is None or not isinstance(arguments, dict):
            raise ValueError(f'write call {place + 1} as: CALL tool_name {{"argument": "value"}}')
        function = {"name": name[1], "arguments": json.dumps(arguments)}
        calls.append({"id": f"{id_prefix}_{place}", "type": "function", "function": function})
    if calls and not request.get("tools"):
        raise ValueError("this request has no tools. Reply with text")
    return {"role": "assistant", "content": words.strip(), **({"tool_calls": calls} if calls else {})}
