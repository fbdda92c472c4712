"""The `request_change` tool, which asks people to approve a change. Its result says where they decide.

Threat: an agent approves its own request. Mechanism: this module has only the change client, which can add a
request but cannot decide on one. No MCP argument, response or resource counts as a decision.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from mcp_types import ToolAnnotations
from pydantic import BaseModel, ConfigDict, Field, JsonValue

from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import BadInput, UnknownName
from interlock.surfaces.demo.wording import RECORDING_NOTICE, list_approval_arguments
from interlock.surfaces.mcp.caller import Scope
from interlock.surfaces.mcp.result_size import build_sized_result
from interlock.surfaces.mcp.results import Reply, dump_json
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.tools.registry import validate_tool_arguments

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.agent.runtime import Runtime
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.reads import RuntimeProvider
    from interlock.surfaces.mcp.workers import ProgressCallback

ChangeClientSource = Callable[[], "ChangeClient | None"]
REQUEST_SCHEMA: dict[str, JsonValue] = {
    "type": "object",
    "properties": {"id": {"type": "string"}, "state": {"type": "string"}, "url": {"type": "string"}},
    "required": ["id", "state", "url"],
}


class ChangeRequestArgs(BaseModel):
    """The arguments of the `request_change` tool."""

    model_config = ConfigDict(extra="forbid")

    action: str = Field(description="such as scale, rollout-restart, rollout-undo, cordon, silence")
    args: dict[str, JsonValue] = Field(
        description="for scale: kind, namespace, name, replicas; until=2h makes it go back; give {} to get an action's schema"
    )
    reason: str = Field(min_length=1, max_length=1000)


class RequestChangeTool(McpTool):
    """The MCP tool that requests a change."""

    scope: Scope = "request"
    descriptor = McpToolDescriptor(
        name="request_change",
        title="Request a change",
        description="Asks people to approve a change. It happens only if they do, at the link this returns.",
        input_schema=compact_json_schema(ChangeRequestArgs.model_json_schema()),
        output_schema=REQUEST_SCHEMA,
        hints=ToolAnnotations(read_only_hint=False, destructive_hint=False, idempotent_hint=False),
    )

    def __init__(
        self,
        get_runtime: RuntimeProvider,
        change_client: ChangeClientSource,
        on_requested: Callable[[Change], None],
    ) -> None:
        self._get_runtime = get_runtime
        self._get_change_client = change_client
        self._on_requested = on_requested

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Request the change as the caller, and return its state and approval link."""
        from interlock.surfaces.git_warning import load_git_warning, store_git_warning

        change_request = validate_tool_arguments(self.descriptor.name, ChangeRequestArgs, args)
        change_client = require_change_client(self._get_change_client)
        runtime = self._get_runtime()
        report_progress("asking for the change")
        change = change_client.request_change(
            caller.principal,
            change_request.action,
            _complete_action_args(change_request, runtime),
            reason=change_request.reason,
            co_requester_ids=(caller.alias,),
        )
        self._on_requested(change)
        url = build_decision_url(change, change_client, runtime, caller)
        store_git_warning(runtime, change, caller.principal)
        git_warning = load_git_warning(runtime, [caller.principal], change)
        reply = _build_change_reply(change, url, git_warning, is_demo=bool(runtime.demo))
        return build_sized_result(reply, runtime, caller)


def build_decision_url(change: Change, client: ChangeClient, runtime: Runtime, caller: McpCaller) -> str:
    """Return the change's page at `approvals.url`, or else on this service if people decide here."""
    url = client.build_approval_page_url(change)
    if url or not caller.service_url or runtime.settings.get_section(ApprovalsSettings).split:
        return url
    return f"{caller.service_url}/changes/{change.id}"


def _complete_action_args(request: ChangeRequestArgs, runtime: Runtime) -> dict[str, JsonValue]:
    """Add the only or the default cluster. An error lists the choices, because the agent lacks the manual."""
    from interlock.approvals.registry import load_all_actions

    actions = load_all_actions()
    if request.action not in actions:
        raise UnknownName("action", request.action, actions, fallback_hint=f"there are: {', '.join(actions)}")
    action = actions[request.action]
    args = dict(request.args)
    has_default = len(runtime.clusters.names) == 1 or runtime.settings.get_section(ClustersSettings).default
    cluster_field = action.args.model_fields.get("cluster")
    if has_default and cluster_field and cluster_field.is_required() and not args.get("cluster"):
        args["cluster"] = runtime.clusters.default
    try:
        action.parse_args(args)
    except BadInput as error:
        error.hint = (
            f"the schema of args is {dump_json(compact_json_schema(action.args.model_json_schema()))}"
        )
        raise
    return args


def _build_change_reply(change: Change, url: str, git_warning: str, *, is_demo: bool) -> Reply:
    from interlock.approvals.record.change_text import render_change_text

    status = render_change_text(replace(change, card=None), url, is_demo=is_demo)
    if is_demo and change.state == "PROPOSED":
        command = " ".join(["interlock", *list_approval_arguments(change.id, change.digest)])
        status += f"\n{RECORDING_NOTICE} The user approves it in a terminal: {command}"
    if change.action == EXEC_ACTION:
        status += f"\nOnce it has run, the resource proposal://{change.id} has its output."
    card = change.card.render_text() if change.card else ""
    if git_warning:
        card += f"\n{git_warning}"
    fields: dict[str, JsonValue] = {
        "id": change.id,
        "state": change.state,
        "cluster": change.cluster,
        "url": url,
        "status": status,
    }
    return Reply(card, fields, text_field="card", detail_fields=("id", "state"))


def require_change_client(get_client: ChangeClientSource) -> ChangeClient:
    """Return the change client. Raises BadInput if changes are disabled."""
    client = get_client()
    if client is None:
        raise BadInput("changes are off", hint="set approvals.enabled")
    return client
