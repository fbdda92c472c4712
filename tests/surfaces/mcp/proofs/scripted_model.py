"""A model for Codex (Responses API) and Gemini CLI that makes a list of tool calls and keeps what it receives."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from tests.fakes.http_service import Reply, Request, Service

Json = dict[str, Any]


class ScriptedModel(Service):
    """`first_tools` are Interlock's tools in the first request. `outputs` are the results as the model gets them."""

    methods = ("POST",)

    def __init__(self, calls: Mapping[str, Json]) -> None:
        self.first_tools: set[str] | None = None
        self.outputs: dict[str, str] = {}
        self._calls = calls

    def answer_request(self, request: Request) -> Reply:
        if request.path.endswith("/responses"):
            events = self.answer_codex(request.json)
        elif "streamGenerateContent" in request.path:
            events = self.answer_gemini(request.json)
        else:
            return Reply(404)
        return Reply.from_events([json.dumps(event) for event in events])

    def answer_codex(self, request: Json) -> list[Json]:
        groups = [tool for tool in request["tools"] if "interlock" in tool.get("name", "")]
        tools = {tool["name"]: group["name"] for group in groups for tool in group["tools"]}
        outputs = [
            entry["output"] for entry in request["input"] if entry.get("type") == "function_call_output"
        ]
        output: Json = {
            "type": "message",
            "role": "assistant",
            "content": [{"type": "output_text", "text": "done"}],
        }
        if name := self._choose_call(tools, outputs):
            arguments = json.dumps(self._calls[name])
            output = {
                "type": "function_call",
                "call_id": name,
                "namespace": tools[name],
                "name": name,
                "arguments": arguments,
            }
        return [
            {"type": "response.output_item.done", "item": output},
            {"type": "response.completed", "response": {"id": "response"}},
        ]

    def answer_gemini(self, request: Json) -> list[Json]:
        names = [tool["name"] for group in request["tools"] for tool in group["functionDeclarations"]]
        tools = {name.partition("interlock_")[2]: name for name in names if "interlock_" in name}
        parts = [part for content in request["contents"] for part in content["parts"]]
        responses = [part["functionResponse"]["response"] for part in parts if "functionResponse" in part]
        output: Json = {"text": "done"}
        if name := self._choose_call(tools, [response.get("output", response) for response in responses]):
            output = {"functionCall": {"name": tools[name], "args": self._calls[name]}}
        return [{"candidates": [{"content": {"role": "model", "parts": [output]}, "finishReason": "STOP"}]}]

    def _choose_call(self, tools: Mapping[str, str], outputs: list[object]) -> str:
        if self.first_tools is None:
            self.first_tools = set(tools)
        self.outputs = dict(zip(self._calls, map(str, outputs), strict=False))
        name = [*self._calls, ""][len(self.outputs)]
        return name if name in tools else ""
