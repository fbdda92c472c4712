"""The `interlock mcp-servers` commands, which list the tools of other MCP servers and let the operator accept
their definitions.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError, NeedsDecision, UnknownName, Unreachable
from interlock.core.identity import local_principal
from interlock.surfaces.cli.options import add_config_option, add_json_option

if TYPE_CHECKING:
    from interlock.surfaces.cli.audit_session import AuditSession
    from interlock.tools.sources.mcp.acceptance import ListedTool
    from interlock.tools.sources.mcp.servers import McpServers

_STATE_DESCRIPTIONS = {
    "accepted": "may be called",
    "new": "not accepted yet",
    "changed": "is not what was accepted",
    "gone": "the server has no such tool",
    "refused": "does not say that it only reads",
}


@click.group("mcp-servers")
def mcp_servers() -> None:
    """List the tools of other MCP servers, and accept their definitions."""


@mcp_servers.command("list", epilog="\b\nExample:\n  interlock mcp-servers list")
@add_config_option
@add_json_option
def list_servers(config: Path | None, as_json: bool) -> None:
    """Fetch the listed tools of each configured server, and compare them with the accepted definitions."""
    from interlock.tools.sources.mcp.acceptance import compare_tools_with_accepted
    from interlock.tools.sources.mcp.settings import build_local_tool_name

    failed_servers = []
    with _open_mcp_servers(config) as (servers, record):
        if not servers.names:
            click.echo("no MCP server is configured; see `interlock manual connect/mcp-servers`", err=True)
        for server in servers.names:
            try:
                comparisons = compare_tools_with_accepted(servers, record.store, server)
            except InterlockError as error:
                failed_servers.append(server)
                click.echo(f"{server}: {servers.redact_server_text(error.message)}", err=True)
                continue
            for comparison in comparisons:
                click.echo(
                    json.dumps({"server": server, **comparison.to_json()})
                    if as_json
                    else f"{build_local_tool_name(server, comparison.tool):40} {comparison.state}: {_STATE_DESCRIPTIONS[comparison.state]}"
                )
    if failed_servers:
        raise Unreachable(
            f"did not answer: {', '.join(failed_servers)}", hint="are they running? see mcp_servers"
        )


@mcp_servers.command(
    epilog="\b\nExamples:\n  interlock mcp-servers accept grafana\n  interlock mcp-servers accept grafana list_alerts"
)
@click.argument("server")
@click.argument("tools", nargs=-1, metavar="[TOOL]...")
@click.option(
    "--yes",
    is_flag=True,
    help="Do not ask for confirmation; use this if you have already reviewed the current definitions.",
)
@add_config_option
def accept(server: str, tools: tuple[str, ...], yes: bool, config: Path | None) -> None:
    """Show the definitions of a server's listed tools, and accept them after you confirm.

    Models receive these definitions unchanged, so read them first. Without TOOL, all listed tools are
    included.
    """
    from interlock.tools.sources.mcp.acceptance import accept_reviewed_tools, compare_tools_with_accepted

    with _open_mcp_servers(config) as (servers, record):
        if server not in servers.names:
            configured_names = ", ".join(servers.names) or "none"
            raise UnknownName(
                "MCP server", server, servers.names, fallback_hint=f"configured ones: {configured_names}"
            )
        comparisons = compare_tools_with_accepted(servers, record.store, server)
        unknown_tools = [
            tool for tool in tools if tool not in {comparison.tool for comparison in comparisons}
        ]
        if unknown_tools:
            raise UnknownName(
                "listed tool", unknown_tools[0], [comparison.tool for comparison in comparisons]
            )
        pending_tools = [
            comparison
            for comparison in comparisons
            if comparison.state in ("new", "changed") and (not tools or comparison.tool in tools)
        ]
        for pending_tool in pending_tools:
            _print_tool_difference(pending_tool)
        if not pending_tools:
            click.echo("nothing to accept")
            return
        if not yes:
            _require_confirmation(f"Accept {len(pending_tools)} of {server}?")
        accept_reviewed_tools(
            servers, record.store, record.log, server, pending_tools, principal=local_principal().id
        )
    click.echo(f"accepted: {', '.join(accepted_tool.tool for accepted_tool in pending_tools)}")


def _require_confirmation(question: str) -> None:
    try:
        click.confirm(question, abort=True)
    except click.Abort:
        if sys.stdin.isatty():
            raise
        raise NeedsDecision("nobody accepted it", hint="--yes, once you have read it") from None


def _print_tool_difference(listed_tool: ListedTool) -> None:
    click.echo(f"{listed_tool.tool} ({listed_tool.state})")
    for line in listed_tool.iter_definition_diff():
        click.echo(f"  {line}")


@contextmanager
def _open_mcp_servers(config: Path | None) -> Iterator[tuple[McpServers, AuditSession]]:
    from interlock.core.redaction import Redactor
    from interlock.surfaces.cli.audit_session import open_audit_session
    from interlock.tools.sources.mcp.servers import McpServers
    from interlock.tools.sources.mcp.settings import McpServersSettings, list_server_credentials

    with open_audit_session(config) as record:
        server_settings = record.settings.get_section(McpServersSettings)
        redactor = Redactor(own_secrets=list_server_credentials(server_settings))
        try:
            yield McpServers(server_settings, record.store, redactor), record
        except InterlockError as error:
            # The message may contain text from the server.
            error.message = redactor.clean_text(error.message)
            raise
