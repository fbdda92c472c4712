"""Describes a running tool call in words, for the status line of a surface."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.tools.summaries import load_tool_summaries

_SUBJECT_ARGUMENTS = ("name", "pod", "workload", "path", "kind", "namespace")


def describe_tool_activity(tool_name: str, args: Mapping[str, JsonValue]) -> str:
    """Return the tool's title and the subject of the call, such as `Read a container's log: web-0`."""
    summary = load_tool_summaries().get(tool_name)  # A tool of a connector or an MCP server has none.
    title = summary.title if summary else tool_name.replace("_", " ").capitalize()
    subject = next((args[name] for name in _SUBJECT_ARGUMENTS if args.get(name)), None)
    return f"{title}: {subject}" if isinstance(subject, str) else title
