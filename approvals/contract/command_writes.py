"""Describes the writes that run a command in a pod, and what the stream returns. The mutator imports this module."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from pydantic import JsonValue

EXEC_ACTION = "exec"
MAX_CAPTURED_BYTES = 256_000
"""How much of standard output, and of standard error, is kept for redaction. The rest is only counted."""
MAX_RECEIVED_BYTES = 16_000_000
"""After this much, the connection is closed, so that a command cannot flood the API server."""
CommandEnd = Literal["exit", "time limit", "output limit"]


@dataclass(frozen=True)
class RunCommand:
    """A write that runs an argument list once. The API takes no uid, so the sender compares it."""

    namespace: str
    name: str
    uid: str
    container: str
    """Empty for the change's debug container, whose name comes from the stamp."""
    command: tuple[str, ...]
    timeout_seconds: int


@dataclass(frozen=True)
class AddDebugContainer:
    """A write that adds an ephemeral container to the pod with this uid. Its name comes from the stamp."""

    namespace: str
    name: str
    uid: str
    container: Mapping[str, JsonValue]


@dataclass
class CapturedStream:
    """The start of standard output or standard error, not redacted, and the size of all that arrived."""

    content: bytearray = field(default_factory=bytearray, repr=False)
    byte_count: int = 0

    def append_bytes(self, chunk: bytes) -> None:
        self.content += chunk[: MAX_CAPTURED_BYTES - len(self.content)]
        self.byte_count += len(chunk)


@dataclass(frozen=True)
class CommandResult:
    """How the stream of a command ended. Without an `exit_code`, the command may still be running."""

    end: CommandEnd
    exit_code: int | None
    stdout: CapturedStream
    stderr: CapturedStream


def format_debug_container_name(digest: str) -> str:
    return f"interlock-{digest[:10]}"
