"""A proxy for one sandboxed program.

It supports only CONNECT requests and forwards them only to listed hosts.

Each connection is recorded before it is opened, and is refused if it cannot be recorded. The traffic is
encrypted between the program and the host, and the proxy does not inspect it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from interlock.core.process.destinations import Destinations


@dataclass(frozen=True)
class Connection:
    """A connection that a sandboxed program requested.

    `refused` is the reason for a refusal, or '' if the connection was allowed. For an allowed connection,
    `address` is the target's first address, or the host and port of the company's proxy if that is used.
    """

    host: str
    port: int
    address: str = ""
    refused: str = ""


@dataclass(frozen=True)
class ConnectProxy:
    """A CONNECT proxy. `note` writes a connection to the audit log and returns whether that succeeded."""

    destinations: Destinations
    note: Callable[[Connection], bool]
