"""Answers the handshake and the tool list before the SDK is imported.

Codex leaves out a server that needs more than about a second, and importing the SDK takes longer. The replies come
from `catalog`. They grant nothing, because the real server handles every call.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from typing import Any, TextIO

REPLAYED_ID = "interlock-replayed"
MODERN_REVISION = "2026-07-28"
LEGACY_REVISIONS = ("2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25")
META_PREFIX = "io.modelcontextprotocol/"
_INTERNAL_ERROR = -32603
Message = dict[str, Any]


@dataclass(frozen=True)
class ClientStreams:
    """The pipes from and to the client."""

    input: TextIO
    output: TextIO

    @classmethod
    def from_standard_streams(cls) -> ClientStreams:
        """Take over standard input and output. Whatever other code prints then goes to standard error."""
        streams = cls(
            os.fdopen(os.dup(0), encoding="utf-8", errors="replace"),
            os.fdopen(os.dup(1), "w", encoding="utf-8"),
        )
        with Path(os.devnull).open() as empty_input:
            os.dup2(empty_input.fileno(), 0)
        os.dup2(2, 1)
        return streams

    def send_message(self, message: Message) -> None:
        self.output.write(json.dumps(message, separators=(",", ":")) + "\n")
        self.output.flush()


def answer_handshake(streams: ClientStreams, replies: Message) -> list[str]:
    """Answer until the tools are listed or a message needs the real server. Return the lines that it must read."""
    pending_lines: list[str] = []
    for line in streams.input:
        try:
            request = json.loads(line)
            if request["method"] == "notifications/initialized":
                pending_lines.append(line)
                continue
            result = _find_result(replies, request, is_initialized=bool(pending_lines))
            reply = {"jsonrpc": "2.0", "id": request["id"], "result": result}
        except ValueError, LookupError, TypeError, AttributeError, RecursionError:
            return [*pending_lines, line]
        streams.send_message(reply)
        if request["method"] == "initialize":
            pending_lines.append(json.dumps({**request, "id": REPLAYED_ID}))
        if request["method"] == "tools/list":
            break
    return pending_lines


def refuse_requests(streams: ClientStreams, pending_lines: Sequence[str], reason: str) -> None:
    """Answer each request with the reason why the server cannot start. After an exit, clients show only a closed pipe."""
    error = {"code": _INTERNAL_ERROR, "message": reason}
    for line in chain(pending_lines, streams.input):
        with suppress(ValueError, LookupError, TypeError, RecursionError):
            request_id = json.loads(line)["id"]
            if request_id != REPLAYED_ID:
                streams.send_message({"jsonrpc": "2.0", "id": request_id, "error": error})


def _order_legacy_schemas(tool: Message) -> Message:
    """Order the keys as the SDK does for legacy clients, so that a later list keeps their prompt cache valid."""
    ordered_tool = dict(tool)
    for name in ("inputSchema", "outputSchema"):
        schema = tool[name]
        leading_fields = {key: schema[key] for key in ("properties", "required", "type") if key in schema}
        ordered_tool[name] = leading_fields | schema
    return ordered_tool


def _find_result(replies: Message, request: Message, *, is_initialized: bool) -> Message:
    """Return the prepared result of a request. Raises LookupError if there is none."""
    method = request["method"]
    params = request.get("params") or {}
    revision = params.get("_meta", {}).get(f"{META_PREFIX}protocolVersion")
    if method == "initialize":
        if params["protocolVersion"] in LEGACY_REVISIONS and {"capabilities", "clientInfo"} <= params.keys():
            return {**replies["legacy"][method], "protocolVersion": params["protocolVersion"]}
    elif is_initialized and revision is None:
        result = dict(replies["legacy"][method])
        if method == "tools/list":
            result["tools"] = [_order_legacy_schemas(tool) for tool in result["tools"]]
        return result
    elif not is_initialized and revision == MODERN_REVISION:
        return {**replies["legacy"].get(method, {}), **replies["modern"][method]}
    raise LookupError(method)
