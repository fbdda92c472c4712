"""The subprocess that holds the Socket Mode connection. It only stores Slack's events in the inbox.

`socket_listener` starts it and sends the settings as one line on standard input. The subprocess exits when a
second line arrives or its parent dies.
"""

from __future__ import annotations

import asyncio
import io
import sys
from contextlib import closing, suppress

from aiohttp import ClientError
from slack_sdk.errors import SlackApiError
from slack_sdk.socket_mode.aiohttp import SocketModeClient
from slack_sdk.socket_mode.async_client import AsyncBaseSocketModeClient
from slack_sdk.socket_mode.request import SocketModeRequest
from slack_sdk.socket_mode.response import SocketModeResponse
from slack_sdk.web.async_client import AsyncWebClient

from interlock.core.clock import SystemClock
from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import InterlockError
from interlock.core.messaging.inbox import Inbox
from interlock.core.redaction import Redactor
from interlock.core.store import open_store
from interlock.core.store.marker_key import load_marker_key
from interlock.surfaces.slack.api import TRANSIENT_ERRORS
from interlock.surfaces.slack.event_intake import SILENT_LOGGER, build_inbox_writer
from interlock.surfaces.slack.socket_listener import ARRIVED, CONNECTED, FAILED, REFUSED, ListenerTask

_CONNECT_TIMEOUT_SECONDS, _POLL_SECONDS, _MAX_DISCONNECTED_SECONDS = 20.0, 5.0, 30.0
"""Seconds to wait for the first connection, between two connection checks, and for the SDK to restore a lost
connection.
"""


def _print_status_line(status: str, reason: str = "") -> None:
    with suppress(BrokenPipeError):  # the parent process is gone, so this process is about to exit
        sys.stdout.write(f"{status} {reason}\n")
        sys.stdout.flush()


async def _listen_for_slack_events(task: ListenerTask) -> None:
    with closing(open_store(task.store)) as store:
        inbox = Inbox(store, SystemClock(), "slack.socket")
        arrivals = build_inbox_writer(
            inbox,
            Redactor(own_secrets=task.secrets, marker_key=load_marker_key(store)),
            task.bot,
            lambda: _print_status_line(ARRIVED),
            task.apps,
        )

        async def store_and_acknowledge_event(
            client: AsyncBaseSocketModeClient, request: SocketModeRequest
        ) -> None:
            if await arrivals.accept_payload(request.payload):
                await client.send_socket_mode_response(SocketModeResponse(request.envelope_id))

        web_client = AsyncWebClient(base_url=task.api_url, ssl=create_tls_context(), logger=SILENT_LOGGER)
        client = SocketModeClient(task.app_token, logger=SILENT_LOGGER, web_client=web_client)
        client.socket_mode_request_listeners.append(store_and_acknowledge_event)
        connection_task = asyncio.create_task(_connect_and_monitor(client))
        loop = asyncio.get_running_loop()

        def cancel_connection_task() -> None:
            loop.remove_reader(sys.stdin)
            connection_task.cancel()

        loop.add_reader(sys.stdin, cancel_connection_task)
        try:
            with suppress(asyncio.CancelledError):
                await connection_task
        finally:
            await client.close()  # type: ignore[no-untyped-call]


async def _connect_and_monitor(client: SocketModeClient) -> None:
    """Connect to Slack, and raise ConnectionError if the connection stays down.

    The SDK's `connect` alone ignores every error and retries forever.
    """
    async with asyncio.timeout(_CONNECT_TIMEOUT_SECONDS):
        client.wss_uri = await client.issue_new_wss_url()
        await client.connect()  # type: ignore[no-untyped-call]
    _print_status_line(CONNECTED)
    disconnected_seconds = 0.0
    while disconnected_seconds < _MAX_DISCONNECTED_SECONDS:
        await asyncio.sleep(_POLL_SECONDS)
        disconnected_seconds = 0.0 if await client.is_connected() else disconnected_seconds + _POLL_SECONDS
    raise ConnectionError


def main() -> None:
    """Listen for Slack events until standard input gets a second line or closes."""
    # Read unbuffered, so that the shutdown line stays in the pipe.
    with io.FileIO(sys.stdin.fileno(), closefd=False) as stdin:
        task = ListenerTask.model_validate_json(stdin.readline())
    try:
        asyncio.run(_listen_for_slack_events(task))
    except SlackApiError as error:
        response_body = getattr(error.response, "data", None)
        error_code = str(response_body.get("error", "")) if isinstance(response_body, dict) else ""
        _print_status_line(
            REFUSED if error_code and error_code not in TRANSIENT_ERRORS else FAILED,
            error_code or "no answer of its own",
        )
    except (OSError, TimeoutError, ClientError, InterlockError) as error:
        _print_status_line(FAILED, type(error).__name__)


if __name__ == "__main__":
    main()
