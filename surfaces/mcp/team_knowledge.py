"""The `team_knowledge` tool, which gives a coding agent the team's records of a workload or an incident.

Guarantee: it says whose database it read, and names each part that it could not read.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from pydantic import Field, JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, InterlockError, NotFound, PolicyDenied
from interlock.surfaces.mcp.result_size import build_sized_result
from interlock.surfaces.mcp.results import Reply
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.surfaces.mcp.toolsets import TEAM_TOOL_NAME, has_named_store
from interlock.tools import tool
from interlock.tools.registry import validate_tool_arguments

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.agent.runtime import Runtime
    from interlock.agent.turn.workload_records import Subject
    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.reads import RuntimeProvider
    from interlock.surfaces.mcp.workers import ProgressCallback

_NAME_REGEX = r"^[\w.-]*$"
_NO_NAMESPACE_LIMIT = "not read: a namespace's instructions, and faults reported in chat (give `namespace`)"

_HEADING_BY_PART = {
    "instructions": "Instructions, from the operator's present settings",
    "notes": "Notes: what colleagues said, not measured. Some may be unrelated",
    "incidents": "Incidents",
    "changes": "Changes",
}


class TeamKnowledgeArgs(tool.Args):
    """A workload, or an incident."""

    workload: str = Field("", max_length=253, pattern=_NAME_REGEX, description="its name in the cluster")
    namespace: str = Field("", max_length=63, pattern=_NAME_REGEX)
    cluster: str = Field("", max_length=253, description="empty: all")
    incident: str = Field("", max_length=64, pattern=_NAME_REGEX, description="or an incident's id")


class TeamKnowledgeTool(McpTool):
    """The MCP tool that joins the parts into one result."""

    descriptor = McpToolDescriptor(
        name=TEAM_TOOL_NAME,
        title="Read what the team knows",
        description="Call it before you change a workload: the team's notes and instructions, the open incident, "
        "earlier causes and fixes, and waiting or recent changes.",
        input_schema=compact_json_schema(TeamKnowledgeArgs.model_json_schema()),
        output_schema={"type": "object"},
    )

    def __init__(self, get_runtime: RuntimeProvider) -> None:
        self._get_runtime = get_runtime

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        from interlock.agent.turn.workload_records import build_record_tools

        runtime = self._get_runtime()
        runner = runtime.calls(caller.principal, "")
        subject_args = validate_tool_arguments(TEAM_TOOL_NAME, TeamKnowledgeArgs, args)
        cluster = subject_args.cluster and runner.resolve_cluster_name(subject_args.cluster)
        subject = _resolve_subject(runtime, caller, subject_args, cluster)
        limits = [] if subject.namespaces else [_NO_NAMESPACE_LIMIT]
        sections = []
        for title, part in build_record_tools(runtime, caller.principal, subject):
            report_progress(f"reading: {title}")
            try:
                evidence = runner.call_given_tool(part, {})
            except InterlockError as error:
                limits.append(f"not read: the {title} ({error.message})")
                continue
            limits += evidence.limits
            if evidence.full_text:
                sections.append(f"## {_HEADING_BY_PART[title]}\n{evidence.full_text}")
        fields: dict[str, JsonValue] = {
            "store": _describe_store(runtime, caller),
            "now": format_time(runtime.clock.now()),
            "limits": [*dict.fromkeys(limits)],
        }
        reply = Reply("\n\n".join(dict.fromkeys(sections)), fields, heading=TEAM_TOOL_NAME)
        return build_sized_result(reply, runtime, caller)


def _resolve_subject(runtime: Runtime, caller: McpCaller, args: TeamKnowledgeArgs, cluster: str) -> Subject:
    from interlock.agent.incidents.client import IncidentClient
    from interlock.agent.turn.workload_records import Subject

    if bool(args.workload) == bool(args.incident):
        raise BadInput("give either `workload` or `incident`")
    if args.incident:
        try:
            return Subject.from_incident(IncidentClient(runtime).get(caller.principal, args.incident))
        except NotFound, PolicyDenied:
            raise NotFound("there is no such incident that you may see", hint="give `workload`") from None
    namespaces = (args.namespace,) if args.namespace else ()
    return Subject(frozenset([args.workload.lower()]), namespaces, cluster)


def _describe_store(runtime: Runtime, caller: McpCaller) -> str:
    if caller.service_url:
        return f"the database of the service at {caller.service_url}"
    if has_named_store(runtime.settings):
        return "the database in this computer's setting store.url"
    return "only this computer's own database; for the team's, run `interlock mcp install --url URL`"
