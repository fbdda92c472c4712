"""Exposes runbooks, code, evidence and proposals as MCP resources.

They are read in the same way as the tools read them.

Guarantee: a path or id returns only content that the caller may see under exactly that name.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import islice
from typing import TYPE_CHECKING, Any

from mcp.server.mcpserver.exceptions import ResourceError, ResourceNotFoundError
from pydantic import JsonValue

from interlock.core.errors import Forbidden, InterlockError, NotFound, UnknownName
from interlock.surfaces.command_output import build_output_field
from interlock.surfaces.mcp.caller import McpCaller, require_current_caller
from interlock.surfaces.mcp.changes import ChangeClientSource, build_decision_url, require_change_client
from interlock.surfaces.mcp.paging import read_evidence_page
from interlock.surfaces.mcp.workers import Workers

if TYPE_CHECKING:
    from mcp.server.mcpserver import MCPServer

    from interlock.index.chunks import ContentKind
    from interlock.surfaces.mcp.reads import RuntimeProvider

log = logging.getLogger(__name__)
MAX_PATHS = 1000
MAX_LINES = 2000
MAX_CHARACTERS = 200_000
JSON_MIME_TYPE = "application/json"


@dataclass(frozen=True)
class ResourceReader:
    """Reads MCP resources on behalf of the current caller."""

    get_runtime: RuntimeProvider
    workers: Workers
    change_client: ChangeClientSource | None

    async def read_as_current_caller[T, *Ts](
        self, read_resource: Callable[[McpCaller, *Ts], T], *args: *Ts
    ) -> T:
        """Run `read_resource` in a worker thread as the current caller.

        Raises ResourceNotFoundError if the resource does not exist or belongs to another principal. Raises
        ResourceError, with a message that we wrote, for any other failure.
        """
        try:
            caller = require_current_caller()
            return await self.workers.run_job(lambda _: read_resource(caller, *args), _ignore_progress)
        except (NotFound, Forbidden, UnknownName) as error:
            raise ResourceNotFoundError(error.format_with_hint()) from None
        except InterlockError as error:
            raise ResourceError(error.format_with_hint()) from None
        except Exception as error:
            log.error("a resource failed inside: %s", type(error).__name__)
            raise ResourceError("something failed inside; see the server's log") from None

    def read_knowledge_document(self, caller: McpCaller, path: str) -> str:
        """Return the first `MAX_LINES` lines of a runbook or code file.

        Reading stops after about `MAX_CHARACTERS` characters. The text then ends with a note on how to read
        more.
        """
        runtime = self.get_runtime()
        evidence = runtime.calls(caller.principal, "").call_tool(
            "runbook_read", {"path": path, "end_line": MAX_LINES}
        )
        text, next_offset = (evidence.text, None) if evidence.handle is None else ("", 0)
        while evidence.handle and next_offset is not None and len(text) < MAX_CHARACTERS:
            page_text, next_offset = read_evidence_page(
                runtime, caller.principal, evidence.handle, next_offset
            )
            text += page_text
        text += "".join(f"\n[limit: {limit}]" for limit in evidence.limits)
        return text if next_offset is None else f"{text}\n[... more: read evidence://{evidence.id} ...]"

    def render_path_index(self, caller: McpCaller, kind: ContentKind) -> str:
        """Return up to `MAX_PATHS` paths of one kind of document, one per line."""
        return "\n".join(self.search_document_paths(caller, kind, "", MAX_PATHS))

    def search_document_paths(
        self, caller: McpCaller, kind: ContentKind, substring: str, limit: int
    ) -> list[str]:
        """Return the first `limit` paths that contain `substring`, and record the listing in the audit log."""
        from interlock.tools.knowledge.library import KnowledgeBase

        runtime = self.get_runtime()
        library = runtime.calls(caller.principal, "").get_backend(KnowledgeBase)
        paths: Iterator[str] = library.paths(kind) if library else iter(())
        matching_paths = (runtime.redactor.clean_text(path) for path in paths if substring in path)
        runtime.audit.note("knowledge.listed", {"principal": caller.principal.id, "kind": kind})
        return [*islice(matching_paths, limit)]

    def read_evidence_json(self, caller: McpCaller, evidence_id: str) -> str:
        """Return the caller's own evidence as JSON, with the first page of its full text."""

        runtime = self.get_runtime()
        audit_fields: dict[str, JsonValue] = {"principal": caller.principal.id, "evidence": evidence_id}
        try:
            evidence = runtime.evidence.get(evidence_id, caller.principal)
        except Forbidden:
            runtime.audit.note("evidence.refused", audit_fields)
            raise
        runtime.audit.note("evidence.read", audit_fields)
        text, next_offset = (
            read_evidence_page(runtime, caller.principal, evidence.handle, 0)
            if evidence.handle
            else (evidence.text, None)
        )
        document: dict[str, JsonValue] = {
            "id": evidence.id,
            "tool": evidence.tool,
            "args": evidence.args,
            "subject": evidence.subject,
            "taken_at": evidence.taken_at.isoformat(),
            "sources": [str(locator) for locator in evidence.locators],
            "limits": [*evidence.limits],
            "text": text,
            "handle": evidence.handle,
            "next_offset": next_offset,
        }
        return json.dumps(document)

    def read_proposal_json(self, caller: McpCaller, change_id: str) -> str:
        """Return a change that the caller may see as JSON, with its preview and the URL where people decide."""
        from interlock.approvals.record.view import build_change_view

        change_client = require_change_client(self.change_client or (lambda: None))
        change = change_client.get(caller.principal, change_id)
        url = build_decision_url(change, change_client, self.get_runtime(), caller)
        document = {**change.to_json(), "view": build_change_view(change).to_json(), "url": url}
        return json.dumps(document | build_output_field(change_client, caller.principal, change))


def register_resources(server: MCPServer[Any], resource_reader: ResourceReader) -> None:
    """Register the runbook, code and evidence resources, and proposals if changes are enabled."""

    @server.resource("runbook://index", title="Runbooks", description="The paths of all runbooks.")
    async def runbooks() -> str:
        return await resource_reader.read_as_current_caller(resource_reader.render_path_index, "runbook")

    @server.resource("iac://index", title="Infrastructure code", description="The paths of all code.")
    async def code() -> str:
        return await resource_reader.read_as_current_caller(resource_reader.render_path_index, "iac")

    @server.resource(
        "runbook://{+path}", title="A runbook", description="A runbook by the path a search showed."
    )
    async def runbook(path: str) -> str:
        return await resource_reader.read_as_current_caller(resource_reader.read_knowledge_document, path)

    @server.resource("iac://{+path}", title="A file of code", description="Code by the path a search showed.")
    async def iac(path: str) -> str:
        return await resource_reader.read_as_current_caller(resource_reader.read_knowledge_document, path)

    @server.resource(
        "evidence://{id}",
        title="Evidence",
        description="A tool's result, by its id.",
        mime_type=JSON_MIME_TYPE,
    )
    async def evidence(id: str) -> str:
        return await resource_reader.read_as_current_caller(resource_reader.read_evidence_json, id)

    if resource_reader.change_client is None:
        return

    @server.resource(
        "proposal://{id}",
        title="A requested change",
        description="Its card and state.",
        mime_type=JSON_MIME_TYPE,
    )
    async def proposal(id: str) -> str:
        return await resource_reader.read_as_current_caller(resource_reader.read_proposal_json, id)


async def _ignore_progress(_: float, __: str) -> None:
    """Discard a progress report, because resource reads do not report progress."""
