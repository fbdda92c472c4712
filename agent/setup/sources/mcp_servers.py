"""The data source for external MCP servers.

A reader must be one of the server's readers, and the policy must allow the tool.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck, QuestionScope
from interlock.agent.access.source_contract.source import Source
from interlock.agent.health import Health
from interlock.core.errors import InterlockError
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.mcp.servers import McpServers
from interlock.tools.sources.mcp.settings import (
    McpServersSettings,
    build_local_tool_name,
    format_server_policy_label,
    list_server_credentials,
)
from interlock.tools.sources.mcp.tool import build_remote_tools
from interlock.tools.tool import Tool


class McpSource(Source):
    """The source for the servers in `mcp_servers.servers`. It has no servers during a replay."""

    name = "mcp_servers"
    prefix = format_server_policy_label("")

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the values of the headers and environment variables that are passed to the servers."""
        return list_server_credentials(settings.get_section(McpServersSettings))

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all servers, or none if there are no servers or this is a replay."""
        if self.runtime.replay:
            return []
        section = self.runtime.settings.get_section(McpServersSettings)
        return [McpServers(section, self.runtime.store, self.runtime.redactor)] if section.servers else []

    def bind_backends_to_question(self, question_scope: QuestionScope) -> Iterable[object]:
        """Return the servers bound to the question's origins, because tool arguments are sent to the servers."""
        servers = self.find_backend(McpServers)
        return [servers.with_data_origins(question_scope.get_origins)] if servers else []

    def build_tools(self) -> Mapping[str, Tool[Any]]:
        """Return the remote tools that are listed in the settings and have been accepted."""
        servers = self.find_backend(McpServers)
        return build_remote_tools(servers) if servers else {}

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools of servers whose readers do not include this user."""
        servers = tool_runner.get_backend(McpServers)
        if servers is None:
            return ()
        return [name for name, (server, _) in servers.accepted_tools.items() if not servers.is_reader(server)]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return one health check that covers all servers, if any are configured."""
        return (
            {"mcp servers": self._check_server_tools_accepted}
            if self.runtime.settings.get_section(McpServersSettings).servers
            else {}
        )

    def list_origins(self) -> Origins:
        """Return `mcp:NAME` for each server that has a tool."""
        return Origins(sources=frozenset(tool.systems[0] for tool in self.tools.values()))

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the server that provides the tool."""
        return Origins(sources=frozenset(self.tools[tool].systems))

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return True if the reader may call each tool. A denial is raised as an error."""
        servers = self.find_backend(McpServers)
        tools = {call.tool for call in calls if call.tool in self.tools}
        if servers is None or not tools:
            return True
        readable_servers = servers.seen_by(self.runtime.policy, reader)
        for tool in tools:
            readable_servers.require_read_access(servers.accepted_tools[tool][0], tool)
        return True

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(McpServersSettings).servers

    def list_read_entries(self, call: CallRecord) -> set[str]:
        servers = self.find_backend(McpServers) if call.tool in self.tools else None
        return {servers.accepted_tools[call.tool][0]} if servers else set()

    def _check_server_tools_accepted(self) -> Iterator[Health]:
        """Report for each server whether its listed tools are accepted, and whether it still offers them."""
        servers = self.runtime.settings.get_section(McpServersSettings).servers
        for server in sorted(servers):
            listed_tools = {build_local_tool_name(server, tool) for tool in servers[server].tools}
            if self.runtime.replay:
                yield Health("mcp servers", "ok", f"{server}: not contacted while a recording is open")
            elif unaccepted_count := len(listed_tools - self.tools.keys()):
                detail = f"{server}: {unaccepted_count} of {len(listed_tools)} listed tools are not accepted"
                yield Health("mcp servers", "warn", detail, f"interlock mcp-servers accept {server}")
            else:
                yield self._check_offered_tools(server)

    def _check_offered_tools(self, server: str) -> Health:
        """Fetch the tools' definitions. No tool is called, because its arguments are not known."""
        from interlock.tools.sources.mcp.acceptance import compare_tools_with_accepted

        servers = self.find_backend(McpServers)
        assert servers is not None
        hint = "interlock mcp-servers list"
        try:
            comparisons = compare_tools_with_accepted(servers, self.runtime.store, server)
        except InterlockError as error:
            detail = f"{server}: {servers.redact_server_text(error.message)}"
            return Health("mcp servers", "fail", detail, hint, cause=type(error).__name__)
        if any(comparison.state != "accepted" for comparison in comparisons):
            return Health("mcp servers", "warn", f"{server}: its tools differ from the accepted ones", hint)
        return Health("mcp servers", "ok", f"{server} offers the accepted tools; none was called")


SOURCE = McpSource
