"""Completes the arguments of resources and prompts with the paths, ids, namespaces and names that the caller
may see.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from mcp.server.mcpserver.exceptions import ResourceError
from mcp_types import (
    Completion,
    CompletionArgument,
    CompletionContext,
    PromptReference,
    ResourceTemplateReference,
)
from pydantic import JsonValue

from interlock.core.formats.json_view import view_json
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.changes import require_change_client

if TYPE_CHECKING:
    from mcp.server.mcpserver import MCPServer

    from interlock.surfaces.mcp.resources import ResourceReader

MAX_COMPLETIONS = 100
"""The maximum number of values that MCP allows in one completion."""
WORKLOAD_KINDS = ("cronjob", "daemonset", "deployment", "job", "pod", "statefulset")
Reference = PromptReference | ResourceTemplateReference


def register_completion_handler(server: MCPServer[Any], resource_reader: ResourceReader) -> None:

    async def complete_argument(
        ref: Reference, argument: CompletionArgument, context: CompletionContext | None
    ) -> Completion:
        filled_arguments = (context.arguments if context else None) or {}

        def list_completions_for_caller(caller: McpCaller) -> list[str]:
            return _list_argument_completions(resource_reader, caller, ref, argument, filled_arguments)

        try:
            completions = await resource_reader.read_as_current_caller(list_completions_for_caller)
        except ResourceError:
            completions = []  # completion is optional, so an error only gives an empty list
        return Completion(
            values=completions[:MAX_COMPLETIONS],
            total=len(completions),
            has_more=len(completions) > MAX_COMPLETIONS,
        )

    server.completion()(complete_argument)  # type: ignore[no-untyped-call]


def _list_argument_completions(
    resource_reader: ResourceReader,
    caller: McpCaller,
    ref: Reference,
    argument: CompletionArgument,
    filled_arguments: dict[str, str],
) -> list[str]:
    if isinstance(ref, ResourceTemplateReference):
        return _complete_resource_ids(resource_reader, caller, ref.uri, argument.value)
    if argument.name == "kind":
        return [kind for kind in WORKLOAD_KINDS if kind.startswith(argument.value)]
    if argument.name == "namespace":
        return _complete_kubernetes_names(resource_reader, caller, "namespaces", "", argument.value)
    if argument.name == "name" and filled_arguments.get("namespace"):
        return _complete_kubernetes_names(
            resource_reader,
            caller,
            filled_arguments.get("kind") or "deployment",
            filled_arguments["namespace"],
            argument.value,
        )
    return []


def _complete_resource_ids(
    resource_reader: ResourceReader, caller: McpCaller, uri: str, prefix: str
) -> list[str]:
    scheme = uri.partition(":")[0]
    if scheme == "evidence":
        latest_evidence = resource_reader.get_runtime().evidence.list_recent_evidence(caller.principal)
        return [evidence_id for evidence_id, _ in latest_evidence if evidence_id.startswith(prefix)]
    if scheme == "proposal" and resource_reader.change_client:
        changes = require_change_client(resource_reader.change_client).list_visible_changes(caller.principal)
        return [change.id for change in changes if change.id.startswith(prefix)]
    if scheme in ("runbook", "iac"):
        return resource_reader.search_document_paths(
            caller, "runbook" if scheme == "runbook" else "iac", prefix, MAX_COMPLETIONS + 1
        )
    return []


def _complete_kubernetes_names(
    resource_reader: ResourceReader, caller: McpCaller, kind: str, namespace: str, prefix: str
) -> list[str]:
    calls = resource_reader.get_runtime().calls(caller.principal, "")
    args: dict[str, JsonValue] = {"kind": kind, "namespace": namespace, "names_only": True, "limit": 1000}
    listing = calls.call_tool("kubernetes_list", args).data
    rows = view_json(listing).get_children("rows")
    return [name for name in (row.get_text("name") for row in rows) if name.startswith(prefix)]
