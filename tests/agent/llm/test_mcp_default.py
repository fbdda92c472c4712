"""MCP's default set grows with what the settings name."""

from __future__ import annotations

from interlock.core.settings import Settings
from interlock.surfaces.mcp.server import (
    list_configured_default_tools,
    select_toolset_tools,
)
from interlock.surfaces.mcp.toolsets import DEFAULT_TOOL_NAMES
from interlock.tools.registry import load_all_tools


def test_terraform_logs_and_metrics_join_the_default_set_where_they_are_configured() -> None:
    settings = Settings(
        {
            "terraform": {"workspaces": {"shop": {"path": "infra", "plan": "plan.json"}}},
            "logs": {"sources": {"loki": {"kind": "loki", "url": "https://loki.test"}}},
            "metrics": {"sources": {"prometheus": {"url": "https://prometheus.test"}}},
        }
    )
    configured = list_configured_default_tools(settings)
    names = [tool.name for tool in select_toolset_tools(["default"], load_all_tools(), configured)]
    assert names == [
        *DEFAULT_TOOL_NAMES,
        "metrics_measure",
        "metrics_query",
        "terraform_review",
    ]
    assert "terraform_review" not in [
        tool.name for tool in select_toolset_tools(["logs"], load_all_tools(), configured)
    ]
    assert list_configured_default_tools(Settings({})) == []
