"""Settings for the tools that the MCP server lists, and for its usage limits."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict, Field

from interlock.surfaces.mcp.toolsets import Toolset


class McpSettings(BaseModel):
    """Settings of Interlock's own MCP server."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    toolsets: tuple[Toolset, ...] = Field(
        default=("default",),
        description="The groups of tools that clients get. A tool that is in none of them cannot be called.",
    )
    workspace: bool | None = Field(
        None,
        description="Also search the folders that a local client has open. If it is not set, they are "
        "searched only when there is no settings file.",
    )
    max_result_bytes: int = Field(
        10_000,
        ge=10_000,
        description="The size limit of one result; the tool `more` returns the rest. If you do not set it, "
        "the JSON fields are cut only for known coding agents.",
    )
    audience: str = Field(
        default="",
        description="The audience that the identity provider's tokens must have for MCP. If it is empty, "
        "`identity.oidc.audience` applies.",
    )
    stateless: bool = Field(
        False, description="Keep no sessions, so that any replica can answer any request."
    )
    scopes: dict[Literal["read", "request"], str] = Field(
        default={"read": "interlock:read", "request": "interlock:request"},
        description="Maps `read` and `request` to the names of these scopes at the identity provider, whose "
        "tokens grant only the scopes that they carry. With `{}`, each valid token of the provider grants "
        "both.",
    )
    calls_per_minute: int = Field(
        240, ge=1, description="The most messages that one person or service may send in a minute."
    )
    calls_at_once: int = Field(
        8, ge=1, le=64, description="The most calls that run at the same time, for all callers together."
    )
    call_seconds: float = Field(
        120.0,
        gt=0,
        description="The time limit of one read, in seconds. If you set `agent.max_seconds` and not this, "
        "that limit applies. Unless you set this, a plan has `terraform.seconds`.",
    )

    def resolve_read_timeout(self, question_seconds: float) -> float:
        """Return the timeout for one read in seconds: `call_seconds` if it is set, else the timeout for a
        question.
        """
        return self.call_seconds if "call_seconds" in self.model_fields_set else question_seconds
