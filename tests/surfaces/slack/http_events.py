"""Sends a workspace's events to a service over HTTP. That spares a test the listener process of Socket Mode."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from aiohttp import web
from slack_bolt.async_app import AsyncApp

from interlock.surfaces.slack.manifest import EVENTS_PATH
from tests.fakes.slack_server import Slack

_MAX_ACKNOWLEDGEMENT_SECONDS = 60.0
"""The receiver shares the test's process with the workers, so Slack's three seconds would measure the machine."""


@contextmanager
def route_http_events(workspace: Slack, bolt_app: AsyncApp) -> Iterator[None]:
    """Serve the app on loopback during the block. Events that are sent together may arrive in any order."""
    loop = asyncio.new_event_loop()
    runner = web.AppRunner(bolt_app.web_app(EVENTS_PATH), access_log=None)
    thread = threading.Thread(target=loop.run_forever, name="slack events")
    thread.start()
    try:
        asyncio.run_coroutine_threadsafe(runner.setup(), loop).result()
        asyncio.run_coroutine_threadsafe(web.TCPSite(runner, "127.0.0.1", 0).start(), loop).result()
        workspace.installed.request_url = f"http://127.0.0.1:{runner.addresses[0][1]}{EVENTS_PATH}"
        workspace.patience = _MAX_ACKNOWLEDGEMENT_SECONDS
        yield
    finally:
        workspace.installed.request_url = ""
        asyncio.run_coroutine_threadsafe(runner.cleanup(), loop).result()
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()
