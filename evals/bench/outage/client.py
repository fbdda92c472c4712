"""Sends timed HTTP requests, and waits. A broken connection or a timeout is a result here, so neither raises."""

from __future__ import annotations

import json
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from http.client import HTTPException

_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
_MCP_HEADERS = {"accept": "application/json, text/event-stream", "mcp-protocol-version": "2025-06-18"}


@dataclass(frozen=True)
class Response:
    """Status 0 is a broken connection, and `text` is then what came before the break."""

    status: int
    text: str
    seconds: float


def send_request(
    url: str,
    body: object = None,
    *,
    token: str = "",
    headers: Mapping[str, str] | None = None,
    seconds: float = 900,
) -> Response:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"content-type": "application/json", **(headers or {})})
    if token:
        request.add_header("authorization", f"Bearer {token}")
    started_at = time.monotonic()
    content = bytearray()
    try:
        with _OPENER.open(request, timeout=seconds) as reply:
            while piece := reply.read1():
                content += piece
            status = reply.status
    except urllib.error.HTTPError as error:
        status = error.code
        content += error.read()
    except OSError, HTTPException:
        status = 0
    return Response(status, content.decode(errors="replace"), time.monotonic() - started_at)


def call_mcp_tool(url: str, tool: str, arguments: Mapping[str, str], token: str) -> Response:
    body = {
        "jsonrpc": "2.0",
        "id": 1,
        "method": "tools/call",
        "params": {"name": tool, "arguments": arguments},
    }
    return send_request(f"{url}/mcp", body, token=token, headers=_MCP_HEADERS)


def wait_until(condition: Callable[[], object], seconds: float, pause_seconds: float = 0.2) -> bool:
    """Return whether the condition came to hold in time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(pause_seconds)
    return True


def start_thread(work: Callable[[], object], delay_seconds: float = 0) -> threading.Thread:
    """The thread does not keep an interrupted bench alive."""
    timer = threading.Timer(delay_seconds, work)
    timer.daemon = True
    timer.start()
    return timer
