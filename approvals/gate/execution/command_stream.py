"""Runs a command over Kubernetes' channel protocol, on a WebSocket that a writer's own client has opened.

The stream of the `kubernetes` package opens its own connection. That one follows redirects, takes its proxy from
the environment and drops impersonation, and its read loop never returns while output keeps coming. So only its
WebSocket library is used here, to read the frames.

Guarantee: ApiStatusError means that the command did not start. Any other failure is OutcomeUnknown.
Source: k8s.io/apimachinery/pkg/util/remotecommand/constants.go.
"""

from __future__ import annotations

import secrets
import time
from base64 import b64encode
from collections.abc import Sequence

import httpcore
from websocket import ABNF, WebSocket, WebSocketException

from interlock.approvals.contract.command_writes import (
    MAX_RECEIVED_BYTES,
    CapturedStream,
    CommandEnd,
    CommandResult,
    RunCommand,
)
from interlock.approvals.contract.errors import ApiStatusError, OutcomeUnknown
from interlock.approvals.contract.writers import UpgradedConnection
from interlock.core.clusters.transport import encode_path_segment
from interlock.core.formats.json_view import parse_json_or_none, view_json

_STDOUT_CHANNEL, _STDERR_CHANNEL, _STATUS_CHANNEL = b"\x01", b"\x02", b"\x03"
_START_FAILURE = "OCI runtime exec failed"
"""containerd's words for a program that it could not start. CRI-O reports an exit code."""


class _LimitReached(Exception):
    def __init__(self, limit: CommandEnd) -> None:
        self.limit = limit


class _LimitedSocket:
    """What `WebSocket` needs of a socket. The limits apply here, so they also hold inside one frame."""

    def __init__(self, connection: UpgradedConnection, timeout_seconds: int) -> None:
        self._connection = connection
        self._deadline = time.monotonic() + timeout_seconds
        self._received_count = 0

    def gettimeout(self) -> float:
        remaining_seconds = self._deadline - time.monotonic()
        if remaining_seconds <= 0:
            raise _LimitReached("time limit")
        return remaining_seconds

    def recv(self, size: int) -> bytes:
        if self._received_count >= MAX_RECEIVED_BYTES:
            raise _LimitReached("output limit")
        try:
            chunk = self._connection.read(size, self.gettimeout())
        except httpcore.ReadTimeout:
            raise _LimitReached("time limit") from None
        self._received_count += len(chunk)
        return chunk

    def send(self, chunk: bytes) -> int:
        self._connection.write(chunk, self.gettimeout())
        return len(chunk)

    def close(self) -> None:
        """Do nothing, because the client closes the connection."""


def build_exec_request(write: RunCommand) -> tuple[str, dict[str, str | Sequence[str]], dict[str, str]]:
    """Return the path, the query and the headers that start the command, without a terminal and without input."""
    namespace = encode_path_segment(write.namespace)
    path = f"/api/v1/namespaces/{namespace}/pods/{encode_path_segment(write.name)}/exec"
    headers = {
        "connection": "Upgrade",
        "upgrade": "websocket",
        "sec-websocket-version": "13",
        "sec-websocket-key": b64encode(secrets.token_bytes(16)).decode(),
        "sec-websocket-protocol": "v4.channel.k8s.io",  # Version 5 adds only the closing of input.
    }
    return (
        path,
        {"container": write.container, "command": write.command, "stdout": "true", "stderr": "true"},
        headers,
    )


def read_command_stream(connection: UpgradedConnection, timeout_seconds: int) -> CommandResult:
    """Read until the command exits or reaches a limit."""
    web_socket = WebSocket()
    web_socket.sock = _LimitedSocket(connection, timeout_seconds)  # type: ignore[assignment]
    try:
        return _read_channels(web_socket)
    except WebSocketException, httpcore.NetworkError, httpcore.TimeoutException:
        raise OutcomeUnknown("the command was sent, and the connection was lost before it ended") from None


def _read_channels(web_socket: WebSocket) -> CommandResult:
    """The two streams stay apart, so that a line of one cannot split a secret in the other."""
    stdout = CapturedStream()
    stderr = CapturedStream()
    while True:
        try:
            opcode, message = web_socket.recv_data()
        except _LimitReached as interruption:
            return CommandResult(interruption.limit, None, stdout, stderr)
        if opcode == ABNF.OPCODE_CLOSE:
            raise OutcomeUnknown("the command was sent, and the connection was closed before it ended")
        channel, chunk = message[:1], message[1:]
        if channel == _STDOUT_CHANNEL:
            stdout.append_bytes(chunk)
        elif channel == _STDERR_CHANNEL:
            stderr.append_bytes(chunk)
        elif channel == _STATUS_CHANNEL and chunk:
            return CommandResult("exit", _parse_exit_code(chunk), stdout, stderr)


def _parse_exit_code(document: bytes) -> int:
    status = view_json(parse_json_or_none(document))
    if status.get_text("status") == "Success":
        return 0
    for cause in status.get_children("details", "causes"):
        code = cause.get_text("message")
        if cause.get_text("reason") == "ExitCode" and code.isdecimal() and len(code) <= 10:
            return int(code)
    message = status.get_text("message")
    if _START_FAILURE in message:
        reason = message.partition(_START_FAILURE)[2].strip(": ")
        raise ApiStatusError(f"the command did not start: {reason[:300]}", status=500)
    raise OutcomeUnknown(f"the command was sent, and its node reported no exit code: {message[:300]}")
