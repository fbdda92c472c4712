"""MCP's default set grows with what the settings name."""

from __future__ import annotations

from interlock.core.settings import Settings
from interlock.surfaces.mcp.server import DEFAULT, chosen, configured_tools
from interlock.tools.registry import all_tools


def test_terraform_logs_and_metrics_join_the_default_set_where_they_are_configured() -> None:
    settings = Settings(
        {
            "terraform": {"workspaces": {"shop": {"path": "infra", "plan": "plan.json"}}},
            "logs": {"sources": {"loki": {"kind": "loki", "url": "https://loki.test"}}},
            "metrics": {"sources": {"prometheus": {"url": "https://prometheus.test"}}},
        }
    )
    configured = configured_tools(settings)
    names = [tool.name for tool in chosen(["default"], all_tools(), configured)]
    assert names == [*DEFAULT, "log_search", "metrics_measure", "metrics_query", "terraform_review"]
    assert "terraform_review" not in [tool.name for tool in chosen(["logs"], all_tools(), configured)]
    assert configured_tools(Settings({})) == []
