"""Exposes the registry's tools as MCP tools.

Each tool is defined once and is called only through the registry.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, NotServed, Unreachable
from interlock.core.progress import listen_to_progress
from interlock.core.settings.withheld import NeedsTrust
from interlock.core.text.repeated_paths import drop_repeated_paths
from interlock.surfaces.mcp.cluster_names import build_cluster_fields, list_evidence_clusters
from interlock.surfaces.mcp.compact_evidence import compact_evidence_text
from interlock.surfaces.mcp.plans import PlanReview
from interlock.surfaces.mcp.result_size import PAGING_BYTES, build_sized_result
from interlock.surfaces.mcp.results import EVIDENCE_SCHEMA, Reply
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.mcp.setup_advice import describe_setup
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.tools.analysis.sql.inputs import QueryInputs
from interlock.tools.iac.drafts.changed_code import ChangedCodeLog

if TYPE_CHECKING:
    from mcp_types import CallToolResult
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.core.evidence.model import Evidence
    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.workers import ProgressCallback
    from interlock.tools.registry import ToolRunner
    from interlock.tools.tool import Tool

RuntimeProvider = Callable[[], "Runtime"]
"""A function that returns the runtime. The first call may open it."""
CallOpener = Callable[[str, Args], AbstractContextManager[tuple["Runtime", tuple[object, ...]]]]
"""A function of a tool's name and arguments that opens the runtime of one call, with backends of its own."""


_REMOTE_WORK_TREE_NOTE = "the service's clone, never your own work tree; send unpushed edits with `iac_draft`"


class RegistryMcpTool(McpTool):
    """An MCP tool that wraps one tool of the registry. With `shows_records`, a draft or a review gets remarks."""

    def __init__(
        self,
        tool: Tool[Any],
        get_runtime: RuntimeProvider,
        open_call: CallOpener | None = None,
        *,
        shows_records: bool = False,
    ) -> None:
        self.descriptor = McpToolDescriptor(
            name=tool.name,
            title=tool.title,
            description=tool.description,
            input_schema=compact_json_schema(tool.args.model_json_schema()),
            output_schema=EVIDENCE_SCHEMA,
        )
        self._tool = tool
        self._get_runtime = get_runtime
        self._open_call = open_call
        self._shows_records = shows_records

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Call the registry tool as the caller, and return its evidence."""
        report_progress(f"reading: {self.descriptor.title}")
        if self._open_call is None:
            return self._call_tool(self._get_runtime(), (), caller, args, report_progress)
        with self._open_call(self._tool.name, args) as (runtime, backends):
            return self._call_tool(runtime, backends, caller, args, report_progress)

    def _call_tool(
        self,
        runtime: Runtime,
        backends: tuple[object, ...],
        caller: McpCaller,
        args: Args,
        report_progress: ProgressCallback,
    ) -> CallToolResult:
        def report_evidence_progress(gathered_evidence: Evidence) -> None:
            report_progress(f"{gathered_evidence.tool}: {gathered_evidence.text.count(chr(10)) + 1} lines")

        own_tools = {PlanReview.name: PlanReview(caller.folders)}
        runner = runtime.calls(caller.principal, "", watch=report_evidence_progress, more=own_tools)
        query_inputs = QueryInputs(find_evidence=partial(runtime.evidence.get, reader=caller.principal))
        changed_code = ChangedCodeLog()
        for backend in (*backends, query_inputs, changed_code):
            runner.add_backend(backend)
        try:
            with listen_to_progress(report_progress):
                evidence = runner.call_tool(self._tool.name, args)
        except NeedsTrust:
            raise
        except InterlockError as error:
            hints = [error.hint, *caller.notes]
            if isinstance(error, BadInput | NotServed):
                hints.append(self._suggest_setup(runtime, runner))
            elif isinstance(error, NotFound | Forbidden | Unreachable):
                fields = build_cluster_fields(
                    self._list_target_clusters(args, runtime), runtime, caller.principal
                )
                hints += [f"{name}: {value}" for name, value in fields.items()]
            error.hint = "\n".join(filter(None, hints))
            raise
        clusters = list_evidence_clusters(evidence) or self._list_target_clusters(args, runtime)
        reply = build_evidence_reply(evidence, build_cluster_fields(clusters, runtime, caller.principal))
        if self._shows_records and changed_code.list_changes():
            reply = _add_remarks(reply, runtime, runner, changed_code)
        reply = _add_work_tree_note(reply, self._tool.name, caller)
        max_bytes = runtime.settings.get_section(McpSettings).max_result_bytes - PAGING_BYTES
        if evidence.tool in ("runbook_search", "runbook_read") and reply.measure_bytes() > max_bytes:
            reply = replace(reply, text="\n".join(drop_repeated_paths(reply.text.split("\n"))))
        keeps_end = evidence.kind not in ("report", "document")
        result = build_sized_result(reply, runtime, caller, keeps_end=keeps_end)
        if evidence.tool == "diagnose" and not caller.is_coding_agent:
            # Programs read the structured form, and expect each passed check and the paging fields there.
            whole_reply = replace(reply, text=compact_evidence_text(evidence.kind, evidence.full_text))
            result.structured_content = build_sized_result(whole_reply, runtime, caller).structured_content
        return result

    def _list_target_clusters(self, args: Args, runtime: Runtime) -> set[str]:
        if "cluster" not in self._tool.args.model_fields:
            return set()
        return {str(args.get("cluster") or runtime.clusters.default)} & {*runtime.clusters.names}

    def _suggest_setup(self, runtime: Runtime, runner: ToolRunner) -> str:
        """Name the command that connects the tool's system, if the tool has nothing to read."""
        if runtime.replay or (runner.cluster_names and self._tool.systems == ("kubernetes",)):
            return ""
        for source in runtime.sources:
            if self._tool.name in source.list_unavailable_tools(runner):
                return describe_setup(
                    self._tool.name, source.systems, has_settings_file=bool(runtime.settings.list_files())
                )
        return ""


def _add_work_tree_note(reply: Reply, tool_name: str, caller: McpCaller) -> Reply:
    if tool_name != "iac_review" or not caller.service_url:
        return reply
    return replace(reply, fields={"scope": _REMOTE_WORK_TREE_NOTE, **reply.fields})


def _add_remarks(reply: Reply, runtime: Runtime, runner: ToolRunner, changed_code: ChangedCodeLog) -> Reply:
    from interlock.agent.turn.undone_fixes import find_undone_fixes

    remarks, _ = find_undone_fixes(runtime, runner, changed_code.list_changes())
    return replace(reply, fields={"remarks": [*remarks], **reply.fields}) if remarks else reply


def build_evidence_reply(evidence: Evidence, cluster_fields: dict[str, JsonValue]) -> Reply:
    fields: dict[str, JsonValue] = {"evidence": evidence.id, **cluster_fields}
    if evidence.subject:
        fields["subject"] = evidence.subject
    if evidence.limits:
        fields["limits"] = [*evidence.limits]
    if evidence.redactions:
        fields["redacted"] = dict(evidence.redactions)
    text = compact_evidence_text(evidence.kind, evidence.full_text)
    return Reply(text, fields, heading=f"[{evidence.id}] {evidence.tool}", detail_fields=("evidence",))
