"""Runs one session with an external MCP server: connect, list the tools, compare the definition, call the
tool and disconnect.

Threat: a server hangs, floods, changes a tool's definition, asks for input, a model or local files, or
redirects the client. Mechanism: each call uses a new connection with one overall deadline and limits on bytes
and pages. The client declares no capability and refuses every request from the server. The definition is
compared in the same session that calls the tool. No user token, user session or earlier call is sent.

Threat: the MCP library logs unreadable input unchanged, so a secret or an instruction could bypass the
redactor and reach standard error or a log collector. Mechanism: the library's log records from a session's
thread are dropped, and the redacted error reports the failure. Interlock's own MCP server runs in other
threads, so its logs are not affected.
"""

from __future__ import annotations

import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, cast

import anyio
from pydantic import JsonValue, TypeAdapter, ValidationError

from interlock.core.errors import InterlockError, NotFound, PolicyDenied, Unreachable
from interlock.tools.sources.mcp.definition import Definition, ValueRedactor, parse_tool_definition
from interlock.tools.sources.mcp.settings import ServerSettings
from interlock.tools.sources.mcp.stdio import StdioTransport

if TYPE_CHECKING:
    from mcp import Client
    from mcp_types import CallToolResult, InputRequiredResult, Tool


MAX_RESPONSE_BYTES = 8_000_000
_MAX_TOOL_LIST_PAGES = 20
_MAX_ERROR_LENGTH = 300
ACCEPTED_TOOL_RULE = "mcp-accepted"
NO_INPUT_REQUEST_RULE = "mcp-asks-nothing"
SESSION_THREAD_NAME = "mcp-conversation"
_LIBRARY_LOGGERS = (
    "client",
    "httpcore2.connection",
    "httpcore2.http11",
    "httpcore2.http2",
    "httpcore2.proxy",
    "httpcore2.socks",
    "httpx2",
    "mcp.client.caching",
    "mcp.client.client",
    "mcp.client.streamable_http",
    "mcp.client.subscriptions",
    "mcp.shared.dispatcher",
    "mcp.shared.jsonrpc_dispatcher",
    "mcp.shared.tool_name_validation",
)


@dataclass(frozen=True)
class McpServerClient:
    """A client for one configured MCP server."""

    name: str
    settings: ServerSettings
    redactor: ValueRedactor

    def fetch_tool_definitions(self) -> dict[str, Definition]:
        """Fetch the server's current definitions of the listed tools that it has.

        Raises Unreachable if the server does not answer in time. Raises InterlockError if it answers with an
        error.
        """
        return self._run_session_blocking(
            lambda client: self._fetch_named_definitions(client, self.settings.tools)
        )

    def call_tool(
        self, accepted_definition: Definition, arguments: Mapping[str, JsonValue]
    ) -> CallToolResult:
        """Call a tool if its definition is still the accepted one.

        Raises PolicyDenied if the definition has changed or the server asks for input. Raises NotFound if the
        server no longer has the tool. Raises Unreachable or InterlockError as `fetch_tool_definitions` does.
        """

        async def verify_and_call_tool(client: Client) -> CallToolResult:
            current_definition = (
                await self._fetch_named_definitions(client, {accepted_definition.tool})
            ).get(accepted_definition.tool)
            if current_definition is None:
                raise NotFound(f"MCP server {self.name} has no tool {accepted_definition.tool} any more")
            if current_definition.digest != accepted_definition.digest:
                raise PolicyDenied(
                    f"MCP server {self.name} describes {accepted_definition.tool} otherwise than when it was accepted",
                    rule=ACCEPTED_TOOL_RULE,
                    hint=f"look at the change and accept it: interlock mcp-servers accept {self.name}",
                )
            return await self._send_tool_call(client, accepted_definition.tool, arguments)

        return self._run_session_blocking(verify_and_call_tool)

    async def _send_tool_call(
        self, client: Client, tool: str, arguments: Mapping[str, JsonValue]
    ) -> CallToolResult:
        from mcp_types import CallToolRequest, CallToolRequestParams, CallToolResult, InputRequiredResult

        # The SDK's `call_tool` is not used, because it runs the server's output schema, including its
        # patterns, on the server's answer.
        adapter: TypeAdapter[CallToolResult | InputRequiredResult] = TypeAdapter(
            CallToolResult | InputRequiredResult
        )
        request = CallToolRequest(params=CallToolRequestParams(name=tool, arguments=dict(arguments)))
        response = await client.session.send_request(request, adapter)
        if isinstance(response, InputRequiredResult):
            raise PolicyDenied(
                f"MCP server {self.name} asks for input before it answers {tool}", rule=NO_INPUT_REQUEST_RULE
            )
        return response

    async def _fetch_named_definitions(
        self, client: Client, tool_names: Collection[str]
    ) -> dict[str, Definition]:
        tools = [tool async for tool in _iter_server_tools(client) if tool.name in tool_names]
        raw_definitions = [
            selected_tool.model_dump(mode="json", by_alias=True, exclude_none=True) for selected_tool in tools
        ]
        return {
            str(raw_definition["name"]): parse_tool_definition(raw_definition, self.redactor)
            for raw_definition in raw_definitions
        }

    def _run_session_blocking[T](self, operation: Callable[[Client], Awaitable[T]]) -> T:
        """Run an operation in a new session until it finishes or the deadline passes.

        It runs in its own event loop, because the caller may already be running one.
        """
        from anyio.from_thread import start_blocking_portal

        suppress_session_library_logs()
        with start_blocking_portal(name=SESSION_THREAD_NAME) as portal:
            return portal.call(self._run_session_with_timeout, operation)

    async def _run_session_with_timeout[T](self, operation: Callable[[Client], Awaitable[T]]) -> T:
        seconds = self.settings.timeout_seconds
        try:
            with anyio.fail_after(seconds):
                async with self._open_client_session() as client:
                    return await operation(client)
        except TimeoutError:
            raise Unreachable(f"MCP server {self.name} did not answer within {seconds:g} s") from None

    @asynccontextmanager
    async def _open_client_session(self) -> AsyncIterator[Client]:
        from mcp import Client
        from mcp_types import Implementation

        import interlock

        client_info = Implementation(name="interlock", version=interlock.__version__)
        error_getters: list[Callable[[], InterlockError | None]] = []
        try:
            async with (
                self._open_transport(error_getters) as transport,
                Client(transport, client_info=client_info, cache=None) as client,  # type: ignore[arg-type]
            ):
                yield client
        except BaseException as error:
            transport_error = next(
                (
                    reported_error
                    for get_error in error_getters
                    if (reported_error := get_error()) is not None
                ),
                None,
            )
            raise self._translate_session_error(error, transport_error) from None

    @asynccontextmanager
    async def _open_transport(
        self, error_getters: list[Callable[[], InterlockError | None]]
    ) -> AsyncIterator[object]:
        settings = self.settings
        if settings.command:
            environment = {name: value.get_secret_value() for name, value in settings.environment.items()}
            stdio = StdioTransport(settings.command, environment, MAX_RESPONSE_BYTES)
            error_getters.append(lambda: stdio.problem)
            yield stdio
            return
        from mcp.client.streamable_http import streamable_http_client

        from interlock.core.http.outbound_async import build_bounded_http_client

        headers = {name: value.get_secret_value() for name, value in settings.headers.items()}
        client, bounded_transport = build_bounded_http_client(
            settings.url,
            headers=headers,
            timeout_seconds=settings.timeout_seconds,
            max_bytes=MAX_RESPONSE_BYTES,
        )
        error_getters.append(lambda: bounded_transport.problem)
        async with client:
            yield streamable_http_client(
                settings.url, http_client=client, max_sse_event_size=MAX_RESPONSE_BYTES
            )

    def _translate_session_error(
        self, error: BaseException, transport_error: InterlockError | None
    ) -> BaseException:
        """Return the Interlock error that explains a failed session.

        An exception that only interrupts the session, such as a cancellation, is returned unchanged.
        """
        leaf_errors = list(_flatten_exception_group(error))
        interlock_error = next((leaf for leaf in leaf_errors if isinstance(leaf, InterlockError)), None)
        interruption = next((leaf for leaf in leaf_errors if not isinstance(leaf, Exception)), None)
        if isinstance(interlock_error, PolicyDenied | NotFound):
            return interlock_error
        if transport_error is not None:
            return Unreachable(
                f"MCP server {self.name}: {transport_error.message}", hint=transport_error.hint
            )
        if interlock_error is not None or interruption is not None:
            return cast("BaseException", interlock_error or interruption)
        return self._translate_library_error(leaf_errors[0])

    def _translate_library_error(self, error: BaseException) -> InterlockError:
        from mcp.shared.exceptions import MCPError

        if isinstance(error, MCPError):
            return InterlockError(
                f"MCP server {self.name} answers: {error.error.message[:_MAX_ERROR_LENGTH]}"
            )
        if isinstance(error, ValidationError | ValueError):
            return Unreachable(f"MCP server {self.name} answers what is not MCP")
        return Unreachable(f"MCP server {self.name} cannot be reached: {type(error).__name__}")


async def _iter_server_tools(client: Client) -> AsyncIterator[Tool]:
    cursor: str | None = None
    for _ in range(_MAX_TOOL_LIST_PAGES):
        page = await client.list_tools(cursor=cursor)
        for tool in page.tools:
            yield tool
        cursor = page.next_cursor
        if cursor is None:
            return


def _flatten_exception_group(error: BaseException) -> Iterator[BaseException]:
    if isinstance(error, BaseExceptionGroup):
        for inner_error in error.exceptions:
            yield from _flatten_exception_group(inner_error)
    else:
        yield error


class _SessionLogFilter(logging.Filter):
    def filter(self, record: logging.LogRecord) -> bool:
        return record.threadName != SESSION_THREAD_NAME


_SESSION_LOG_FILTER = _SessionLogFilter()


def suppress_session_library_logs() -> None:
    """Drop all future log records that the MCP and HTTP libraries write in a session's thread.

    A second call changes nothing.
    """
    for name in _LIBRARY_LOGGERS:
        logging.getLogger(name).addFilter(_SESSION_LOG_FILTER)
