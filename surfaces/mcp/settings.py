"""Settings for the tools that the MCP server lists, and for its usage limits."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict, Field

from interlock.surfaces.mcp.toolsets import Toolset


class McpSettings(BaseModel):
    """Settings of the MCP server.

    `toolsets` selects the listed tools; a tool that is not listed cannot be called.

    `scopes` gives the names under which the identity provider issues our two scopes. A token from that
    provider grants the scopes that it carries. If no names are configured, it grants both. `audience` is the
    required token audience, if it differs from `identity.oidc.audience`.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)

    toolsets: tuple[Toolset, ...] = ("default",)
    workspace: bool | None = Field(
        None, description="search a local client's open folders; not set: only without a settings file"
    )
    max_result_bytes: int = Field(
        10_000, ge=10_000, description="`more` returns the rest; not set: programs get whole JSON fields"
    )
    audience: str = ""
    stateless: bool = Field(False, description="keep no sessions, so that any replica answers any request")
    scopes: dict[Literal["read", "request"], str] = {"read": "interlock:read", "request": "interlock:request"}
    calls_per_minute: int = Field(240, ge=1, description="messages per principal")
    calls_at_once: int = Field(8, ge=1, le=64, description="limit across all principals")
    call_seconds: float = Field(
        120.0, gt=0, description="time limit of one read; not set: agent.max_seconds, if you set that"
    )

    def resolve_read_timeout(self, question_seconds: float) -> float:
        """Return the timeout for one read in seconds: `call_seconds` if it is set, else the timeout for a
        question.
        """
        return self.call_seconds if "call_seconds" in self.model_fields_set else question_seconds
