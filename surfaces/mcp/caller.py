"""Holds the caller of the current MCP message.

The caller is bound when the message arrives, and read before any data is accessed.

Threat: a call runs with no identity, or with the identity of the previous caller. Mechanism: the transport
identifies the caller again for each message, and nothing is stored. Guarantee: no data is read without a
bound caller.
"""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.identity import Principal

Scope = Literal["read", "request"]
ALL_SCOPES: frozenset[Scope] = frozenset({"read", "request"})


@dataclass(frozen=True)
class McpCaller:
    """A principal and the scopes of its token.

    `alias` is the id that it authenticated with, if that differs from the principal's id. `service_url` is where
    an HTTP client reaches this service. A local client has open `folders`, and gets `notes` about unused settings.
    """

    principal: Principal
    scopes: frozenset[Scope] = ALL_SCOPES
    alias: str = ""
    service_url: str = ""
    folders: tuple[Path, ...] = ()
    notes: tuple[str, ...] = ()
    is_coding_agent: bool = False
    token_id: str = ""

    def require_scope(self, scope: Scope) -> None:
        """Raise PolicyDenied if the caller's token lacks the scope."""
        if scope not in self.scopes:
            raise PolicyDenied(
                f"this token is not good for {'asking for changes' if scope == 'request' else 'reading'}",
                rule="token-scope",
                hint=f"use a token with the scope {scope!r}",
            )


CallerResolver = Callable[[object], McpCaller]
"""A function that returns the sender of a message from the transport's request object (None on stdio)."""

_CALLER: ContextVar[McpCaller | None] = ContextVar("caller", default=None)


def bind_caller(caller: McpCaller) -> None:
    """Set the caller of the current message. The binding ends with the task that handles the message."""
    _CALLER.set(caller)


def list_current_notes() -> tuple[str, ...]:
    caller = _CALLER.get()
    return caller.notes if caller else ()


def require_current_caller(scope: Scope = "read") -> McpCaller:
    """Return the caller of the current message.

    Raises PolicyDenied if the caller's token lacks `scope`. Raises InterlockError if no caller is bound.
    """
    caller = _CALLER.get()
    if caller is None:
        raise InterlockError("nobody is known to have asked this")
    caller.require_scope(scope)
    return caller
