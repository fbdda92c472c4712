"""Decides which tools and arguments a model is offered.

The list depends on the settings and on the person, never on the question. Providers cache it, and Claude's
thinking is valid only with the list that it was written for. Tools that are not offered can still be called.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from interlock.agent.access.source_contract.interface import SourceInterface
from interlock.agent.llm.schemas import to_portable_schema
from interlock.core.source_declarations import SOURCES
from interlock.tools.analysis.sql.process import can_run_engine
from interlock.tools.registry import ToolRunner, build_tool_schema
from interlock.tools.summaries import ToolSummary, load_tool_summaries
from interlock.tools.tool import Tool

REDUNDANT_TOOLS = frozenset({"kubernetes_facts", "kubernetes_kinds", "kubernetes_summary", "kubernetes_uses"})
"""Tools that are not offered, because `kubernetes_fields`, `kubernetes_list` and `kubernetes_query` answer
the same questions.
"""
_SQL_TOOL = "sql_query"
_TOOLS_COVERED_BY_SQL = frozenset({"kubernetes_query", "fleet_find"})
_ARGUMENTS_COVERED_BY_SQL = {"kubernetes_fields": ("count",), "log_search": ("group_by",)}
_LIVE_TOOLS = frozenset({"kubernetes_list"}).union(*(source.live_tools for source in SOURCES))
_RARELY_USED_ARGUMENTS: Mapping[str, tuple[str, ...]] = {
    "kubernetes_list": ("names_only", "names"),
    "kubernetes_query": ("only_count",),
    "kubernetes_search": ("logs", "notes", "settings", "similar"),
    "log_search": ("until_minutes", "count_by"),
}
_SHORT_DESCRIPTIONS = {
    "kubernetes_get": "One object with its status, one `path: value` a line. Of a Secret only key names.",
    "kubernetes_list": "A table of one kind, as kubectl shows it.",
    "log_search": "Filters lines of the log stores, or else of a workload's or namespace's pods.",
    "pod_logs": "The newest lines of one container.",
    "recent_changes": "Rollouts, scalings, creations, edits and node conditions, newest first. With a workload's name also commits and pull requests.",
}
"""Shorter descriptions than those in the manual, because these tools are often whole."""
_SELF_EXPLANATORY_ARGUMENTS = frozenset(
    {"cluster", "namespace", "name", "kind", "limit", "labels", "minutes", "since_minutes", "tail"}
    | {"container", "contains", "text", "workload", "regex", "what", "group_by", "query"}
)
"""Arguments of the tools in `_SHORT_DESCRIPTIONS` that need no description.

Their name, type and default are enough.
"""
_SHORT_ARGUMENT_DESCRIPTIONS = {
    "pod_logs": {"pod": "or a workload", "previous": "the run before, after a crash"},
    "log_search": {
        "service": "",
        "level": "this or worse, such as warn",
        "start": "such as 2026-03-02T10:00:00Z",
        "end": "",
        "source": "one store, or `pods`; empty: all",
        "regex": "RE2",
        "labels": "the store's labels or fields, with exact values",
        "query": "a filter in the language of `source`; LogQL without metrics",
        "patterns": "counted patterns; marks new and surging ones",
        "exclude": "RE2",
        "group_by": "counts, trend and durations by pod, workload, status, level, minute, message or any field",
    },
}
_BOUND_KEYWORDS = ("minimum", "maximum", "maxItems")
"""Schema keywords that are not sent to the model.

The registry enforces these bounds and names them in its error.
"""


@dataclass(frozen=True)
class ToolDefinition:
    """What a model is told about one tool."""

    name: str
    description: str
    schema: dict[str, Any]
    title: str = ""


@dataclass(frozen=True)
class ToolOffering:
    """Describes the tools that a model is offered.

    `omitted_tools` are not offered, and `clusters` are the clusters that the model may name.
    `unused_arguments` lists, by tool, the arguments for which there is nothing to choose from.
    """

    omitted_tools: frozenset[str]
    clusters: tuple[str, ...]
    unused_arguments: Mapping[str, Iterable[str]]

    def define_tools(self, extra_tools: Mapping[str, Tool[Any]]) -> dict[str, ToolDefinition]:
        """Define every built-in and extra tool, also those that are not offered."""
        definitions = {
            name: ToolDefinition(
                name,
                _SHORT_DESCRIPTIONS.get(name, summary.description),
                self._shorten_schema(summary),
                summary.title,
            )
            for name, summary in load_tool_summaries().items()
        }
        for name, tool in extra_tools.items():
            definitions[name] = ToolDefinition(
                name, tool.description, to_portable_schema(build_tool_schema(tool))
            )
        return definitions

    def _shorten_schema(self, tool: ToolSummary) -> dict[str, Any]:
        """Omit the arguments that are rarely needed or have nothing to choose from, the bounds, and the
        descriptions of self-explanatory arguments.
        """
        hidden_arguments = {
            *_RARELY_USED_ARGUMENTS.get(tool.name, ()),
            *(["cluster"] if len(self.clusters) < 2 else []),
        }
        hidden_arguments |= set(self.unused_arguments.get(tool.name, ()))
        descriptions = dict.fromkeys(
            _SELF_EXPLANATORY_ARGUMENTS if tool.name in _SHORT_DESCRIPTIONS else (), ""
        )
        descriptions |= _SHORT_ARGUMENT_DESCRIPTIONS.get(tool.name, {})
        tool_schema = to_portable_schema(tool.schema)
        tool_schema.pop("description", None)
        if cluster_schema := tool_schema["properties"].get("cluster"):
            cluster_schema["enum"] = list(self.clusters)
        for name in descriptions.keys() & tool_schema["properties"].keys():
            tool_schema["properties"][name]["description"] = descriptions[name]
        tool_schema["properties"] = {
            name: {
                key: value
                for key, value in argument_schema.items()
                if key not in _BOUND_KEYWORDS and value not in (False, "")
            }
            for name, argument_schema in tool_schema["properties"].items()
            if name not in hidden_arguments
        }
        return tool_schema


def build_tool_offering(sources: Sequence[SourceInterface], tool_runner: ToolRunner) -> ToolOffering:
    """Determine which tools and arguments the model is offered for this principal. It reads no system."""
    unconfigured_tools = {tool for source in sources for tool in source.list_unconfigured_tools(tool_runner)}
    omitted_tools = REDUNDANT_TOOLS | unconfigured_tools
    if not has_live_sources(omitted_tools):
        omitted_tools |= {"diagnose"}
    unused_arguments = {
        tool: argument_names
        for source in sources
        for tool, argument_names in source.list_unused_arguments().items()
    }
    if _SQL_TOOL in omitted_tools or not can_run_engine():
        omitted_tools |= {_SQL_TOOL}
    else:
        omitted_tools |= _TOOLS_COVERED_BY_SQL
        for tool, argument_names in _ARGUMENTS_COVERED_BY_SQL.items():
            unused_arguments[tool] = (*unused_arguments.get(tool, ()), *argument_names)
    return ToolOffering(omitted_tools, tool_runner.cluster_names, unused_arguments)


def has_live_sources(unavailable_tools: frozenset[str]) -> bool:
    """Return whether any running system can be read."""
    return bool(_LIVE_TOOLS - unavailable_tools)


def list_unavailable_tools(sources: Iterable[SourceInterface], tool_runner: ToolRunner) -> frozenset[str]:
    """Return the tools that are useless to this principal, because they would only refuse or report that
    nothing is configured.
    """
    return frozenset(tool for source in sources for tool in source.list_unavailable_tools(tool_runner))
