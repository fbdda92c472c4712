"""The `interlock tools` commands, which list the assistant's tools and call one of them by hand."""

from __future__ import annotations

import json

import click

from interlock.core.errors import UnknownName
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options

_UNKNOWN_MCP_TOOL_HINT = (
    "tools of other MCP servers exist once accepted, and not beside a replay: interlock mcp-servers list"
)


@click.group()
def tools() -> None:
    """List the tools, and call one by hand."""


@tools.command("list", epilog="\b\nExample:\n  interlock tools list --json")
@add_json_option
def list_tools(as_json: bool) -> None:
    """List every tool, with what it reads and its arguments."""
    from interlock.tools.registry import load_all_tools

    for tool in load_all_tools().values():
        if as_json:
            schema = tool.args.model_json_schema()
            row = {
                "name": tool.name,
                "title": tool.title,
                "description": tool.description,
                "systems": list(tool.systems),
            }
            click.echo(json.dumps({**row, "cost": tool.cost, "args": schema}))
        else:
            click.echo(f"{tool.name:20} {tool.title}")
            click.echo(f"{'':20} {', '.join(tool.args.model_fields)}")


@tools.command(
    epilog="\b\nExamples:\n"
    "  interlock tools call kubernetes_list kind=pods namespace=shop\n"
    "  interlock tools call kubernetes_list --replay demo kind=pods namespace=checkout --json"
)
@click.argument("name")
@click.argument("arguments", nargs=-1, metavar="[KEY=VALUE]...")
@add_source_and_demo_options
@add_json_option
def call(
    name: str,
    arguments: tuple[str, ...],
    source: RuntimeOptions,
    as_json: bool,
) -> None:
    """Call a tool and print the evidence that it returns.

    Each value has the type of its argument. Write a list or an object as JSON.
    """
    from interlock.surfaces.cli.tool_arguments import parse_tool_arguments
    from interlock.tools.registry import find_tool

    with source.open_runtime() as runtime:
        try:
            tool = runtime.remote.get(name) or find_tool(name)
            args = parse_tool_arguments(arguments, tool.args.model_json_schema())
            evidence = runtime.calls(runtime.principal, "").call_tool(name, args, needs_totals=as_json)
        except UnknownName as error:
            if name.startswith("mcp_") and name not in runtime.remote:
                error.hint = _UNKNOWN_MCP_TOOL_HINT
            raise
    if as_json:
        main_fields = {
            "tool": evidence.tool,
            "args": evidence.args,
            "subject": evidence.subject,
            "text": evidence.text,
            "data": evidence.data,
        }
        locators = [locator.model_dump(mode="json") for locator in evidence.locators]
        omitted = {"lines": evidence.omitted_lines, "bytes": evidence.omitted_bytes}
        extra_fields = {
            "redactions": evidence.redactions,
            "omitted": omitted,
            "handle": evidence.handle,
            "limits": evidence.limits,
        }
        click.echo(json.dumps({**main_fields, "locators": locators, **extra_fields}))
        return
    click.echo(evidence.text)
    for limit in evidence.limits:
        click.echo(f"limit: {limit}", err=True)
