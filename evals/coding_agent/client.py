"""Runs the real Claude Code on one task, in bubblewrap, with a player in place of Anthropic's Messages API."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from uuid import uuid4

from evals.coding_agent.repository import run_git
from evals.relay.jobs import Job, Played
from evals.relay.peers import connect_cluster, run_confined
from evals.relay.seat import Json, Seat, read_content
from interlock.core.errors import InterlockError
from tests.fakes.http_service import Reply, Request, served

_BUILT_IN_TOOLS = "Bash,Read,Edit,Write,Glob,Grep,Skill"
_JOB_SECONDS = 3600
_ENVIRONMENT = {
    "ANTHROPIC_API_KEY": "relay",
    "API_TIMEOUT_MS": str(_JOB_SECONDS * 1000),
    "API_FORCE_IDLE_TIMEOUT": "0",
    "CLAUDE_CODE_MAX_RETRIES": "0",
    "CLAUDE_CODE_DISABLE_AUTO_MEMORY": "1",
    "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC": "1",
    "DISABLE_AUTOUPDATER": "1",
    "DISABLE_TELEMETRY": "1",
}


@dataclass(frozen=True)
class Plugin:
    """The plug-in's folder, and the variables that hold its token."""

    folder: Path
    environment: dict[str, str]


def run_task(
    program: Path, task: str, repository: Path, plugin: Plugin | None, seat: Seat, home: Path
) -> Played:
    """Return the final text, the diff and the conversation of a task in a fresh clone."""
    clone = home / repository.name
    run_git(home, "clone", "--no-local", str(repository))
    run_git(clone, "remote", "set-url", "origin", f"https://git.example.com/payments/{repository.name}.git")
    run_git(clone, "config", "user.name", "Engineer")
    run_git(clone, "config", "user.email", "engineer@example.com")
    argv = ["env", "-C", str(clone), str(program), "--print", task, "--tools", _BUILT_IN_TOOLS]
    argv += [
        "--permission-mode",
        "dontAsk",
        "--allowedTools",
        f"{_BUILT_IN_TOOLS},mcp__plugin_interlock_interlock",
    ]
    environment = dict(_ENVIRONMENT)
    if plugin:
        argv += ["--plugin-dir", str(shutil.copytree(plugin.folder, home / "plugin"))]
        environment |= plugin.environment
    endpoint = _MessagesEndpoint(seat)
    with served(endpoint.answer_request) as url:
        output = run_confined(argv, home, _JOB_SECONDS, environment | {"ANTHROPIC_BASE_URL": url}, [program])
    if not endpoint.messages or "tool_calls" in endpoint.messages[-1]:
        raise InterlockError(f"Claude Code ended without an answer: {output[-2000:]}")
    if plugin and not any(name.startswith("mcp__") for name in endpoint.tool_names):
        raise InterlockError("Claude Code offered no tool of the plug-in")
    diff = run_confined(
        ["sh", "-c", f"cd {clone.name} && git add --all && git diff --cached origin/main"], home, 60
    )
    calls = [call["function"] for message in endpoint.messages for call in message.get("tool_calls", ())]
    text = endpoint.messages[-1]["content"]
    return Played(answer={"text": text, "diff": diff, "calls": calls, "messages": list(endpoint.messages)})


def ask_claude_code(program: Path, job: Job, seat: Seat, home: Path) -> str:
    """Return the answer of Claude Code with its default tools, kubectl and the job's repositories."""
    endpoint = _MessagesEndpoint(seat)
    with connect_cluster(Path(job.replay), home) as now, served(endpoint.answer_request) as url:
        folders = ", ".join(map(str, job.repositories)) or "none"
        question = (
            f"{job.question}\n\nIt is {now}. kubectl can read the cluster. The team's repositories: {folders}"
        )
        argv = [str(program), "--print", question, "--permission-mode", "dontAsk"]
        argv += ["--allowedTools", "Bash,Read,Glob,Grep"]
        # Anthropic's own endpoint defers the rarely used tools by default.
        environment = _ENVIRONMENT | {"ANTHROPIC_BASE_URL": url, "ENABLE_TOOL_SEARCH": "true"}
        output = run_confined(argv, home, _JOB_SECONDS, environment, [program, *job.repositories])
    if not endpoint.messages or "tool_calls" in endpoint.messages[-1]:
        raise InterlockError(f"Claude Code ended without an answer: {output[-2000:]}")
    return str(endpoint.messages[-1]["content"])


@dataclass
class _MessagesEndpoint:
    """`messages` is the conversation so far, in the chat format of a seat."""

    seat: Seat
    messages: list[Json] = field(default_factory=list)
    tool_names: set[str] = field(default_factory=set)

    def answer_request(self, request: Request) -> Reply:
        if request.method != "POST" or request.path != "/v1/messages":
            return Reply(404)
        body = request.json
        if not body.get("tools"):  # A side request, such as for a title.
            return _build_stream({"content": "Configuration change"})
        self.tool_names.update(tool["name"] for tool in body["tools"])
        self.messages = list(_iter_chat_messages(body))
        tools = [{"function": tool} for tool in body["tools"] if not tool.get("defer_loading")]
        message = self.seat.ask({"messages": self.messages, "tools": tools})
        self.messages.append(message)
        return _build_stream(message)


def _iter_chat_messages(body: Json) -> Iterator[Json]:
    # The billing line differs between requests, and the provider keeps it from the model.
    system = [block for block in body["system"] if not block["text"].startswith("x-anthropic-billing-header")]
    yield {"role": "system", "content": read_content({"content": system})}
    for message in body["messages"]:
        blocks = message["content"] if isinstance(message["content"], list) else []
        results = [block for block in blocks if block["type"] == "tool_result"]
        # A player sees no ids, so the results follow the order of the calls.
        results.sort(key=lambda result: int(result["tool_use_id"].rpartition("_")[2]))
        yield from ({"role": "tool", "content": read_content(result)} for result in results)
        calls = [
            {"function": {"name": block["name"], "arguments": json.dumps(block["input"])}}
            for block in blocks
            if block["type"] == "tool_use"
        ]
        text = read_content(message).strip()
        if calls:
            yield {"role": "assistant", "content": text, "tool_calls": calls}
        elif text:  # A seat would take a later system message for a new conversation.
            yield {"role": message["role"].replace("system", "system note"), "content": text}


def _build_stream(message: Json) -> Reply:
    blocks: list[tuple[Json, Json]] = []
    if message["content"]:
        blocks.append(({"type": "text", "text": ""}, {"type": "text_delta", "text": message["content"]}))
    for call in message.get("tool_calls", ()):
        block = {"type": "tool_use", "id": call["id"], "name": call["function"]["name"], "input": {}}
        blocks.append((block, {"type": "input_json_delta", "partial_json": call["function"]["arguments"]}))
    usage = {"input_tokens": 1, "output_tokens": 1}
    start = {
        "id": f"msg_{uuid4().hex}",
        "type": "message",
        "role": "assistant",
        "model": "relay",
        "content": [],
    }
    events: list[Json] = [{"type": "message_start", "message": start | {"usage": usage}}]
    for index, (block, delta) in enumerate(blocks):
        events.append({"type": "content_block_start", "index": index, "content_block": block})
        events.append({"type": "content_block_delta", "index": index, "delta": delta})
        events.append({"type": "content_block_stop", "index": index})
    stop_reason = "tool_use" if "tool_calls" in message else "end_turn"
    events.append({"type": "message_delta", "delta": {"stop_reason": stop_reason}, "usage": usage})
    events.append({"type": "message_stop"})
    stream = "".join(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n" for event in events)
    return Reply(200, stream.encode(), {"content-type": "text/event-stream"})
