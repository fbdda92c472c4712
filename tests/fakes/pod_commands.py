"""The exec subresource of an API server, in the channel protocol `v4.channel.k8s.io` over a WebSocket.

Sources: RFC 6455, and k8s.io/kubelet/pkg/cri/streaming/remotecommand. The first byte of a message is its channel:
1 and 2 are standard output and error, and 3 carries one Status at the end.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Literal
from urllib.parse import parse_qs, urlsplit

from websockets.frames import Frame, Opcode
from websockets.utils import accept_key

from tests.fakes.http_service import Reply, Request

STDOUT, STDERR, STATUS = b"\x01", b"\x02", b"\x03"
PROTOCOL = "v4.channel.k8s.io"


@dataclass(frozen=True)
class Program:
    """What a command sends. Each message starts with its channel. `end` is an exit code, a Status or a fault."""

    messages: Sequence[bytes] = ()
    end: int | dict[str, Any] | Literal["hang", "cut", "close"] = 0


@dataclass
class PodCommands:
    """Answers every command with `program`, or with `refusal`. `runs` holds the query of each request."""

    program: Program = Program()
    refusal: Reply | None = None
    runs: list[dict[str, list[str]]] = field(default_factory=list)

    def answer_exec(self, request: Request) -> Reply:
        self.runs.append(parse_qs(urlsplit(request.target).query, keep_blank_values=True))
        if self.refusal:
            return self.refusal
        is_upgrade = request.method == "GET" and request.headers.get("upgrade") == "websocket"
        if not is_upgrade or PROTOCOL not in request.headers.get("sec-websocket-protocol", ""):
            return Reply.of({"kind": "Status", "message": "Upgrade request required"}, 400)
        end = self.program.end
        messages = [STDOUT, *self.program.messages]  # The kubelet starts with an empty message.
        if not isinstance(end, str):
            messages.append(STATUS + json.dumps(_build_status(end)).encode())
        frames = [Frame(Opcode.BINARY, message) for message in messages]
        if end not in ("hang", "cut"):
            frames.append(Frame(Opcode.CLOSE, (1000).to_bytes(2)))
        headers = {
            "upgrade": "websocket",
            "connection": "Upgrade" if end == "hang" else "close",
            "sec-websocket-accept": accept_key(request.headers["sec-websocket-key"]),
            "sec-websocket-protocol": PROTOCOL,
        }
        return Reply(101, b"".join(frame.serialize(mask=False) for frame in frames), headers)


def print_bytes(output: bytes, *, frame_size: int = 32_768, end: Any = 0) -> Program:
    starts = range(0, len(output), frame_size)
    return Program([STDOUT + output[start : start + frame_size] for start in starts], end)


def _build_status(end: int | dict[str, Any]) -> dict[str, Any]:
    if isinstance(end, dict):
        return end
    if end == 0:
        return {"metadata": {}, "status": "Success"}
    return {
        "metadata": {},
        "status": "Failure",
        "message": f"command terminated with non-zero exit code: exit status {end}",
        "reason": "NonZeroExitCode",
        "details": {"causes": [{"reason": "ExitCode", "message": str(end)}]},
    }
