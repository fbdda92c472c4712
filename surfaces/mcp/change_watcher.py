"""Notifies subscribers when a requested change enters a new state.

The notification says only that `proposal://{id}` was updated.

Clients of protocol revision 2026-07-28 subscribe with `subscriptions/listen`. Other clients read the resource
again.
"""

from __future__ import annotations

import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

import anyio
import anyio.to_thread
from mcp.server.subscriptions import InMemorySubscriptionBus, ResourceUpdated

from interlock.core.errors import InterlockError

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change
    from interlock.surfaces.mcp.changes import ChangeClientSource

log = logging.getLogger(__name__)
POLL_INTERVAL_SECONDS = 2.0
"""Seconds between polls. People take minutes to decide, and each poll reads only one row by its key."""


class ChangeWatcher:
    """Polls the changes that were requested through this server until they end."""

    def __init__(
        self, change_client: ChangeClientSource, *, poll_interval: float = POLL_INTERVAL_SECONDS
    ) -> None:
        self.bus = InMemorySubscriptionBus()
        self._get_change_client = change_client
        self._poll_interval = poll_interval
        self._states: dict[str, str] = {}

    def watch_change(self, change: Change) -> None:
        """Start polling a change unless it has ended."""
        if change.is_open or change.is_running:
            self._states[change.id] = change.state

    @asynccontextmanager
    async def poll_in_background(self, _: object) -> AsyncIterator[dict[str, object]]:
        """Poll the watched changes while this context is open."""
        async with anyio.create_task_group() as task_group:
            task_group.start_soon(self._poll_changes_forever)
            yield {}
            task_group.cancel_scope.cancel()

    async def _poll_changes_forever(self) -> None:
        while True:
            await anyio.sleep(self._poll_interval)
            for change_id, previous_state in [*self._states.items()]:
                change = await anyio.to_thread.run_sync(self._fetch_current_change, change_id)
                if change is not None and change.state != previous_state:
                    self._update_tracked_state(change_id, change)
                    await self.bus.publish(ResourceUpdated(uri=f"proposal://{change_id}"))

    def _fetch_current_change(self, change_id: str) -> Change | None:
        try:
            change_client = self._get_change_client()
            return change_client.get_redacted_change(change_id) if change_client else None
        except InterlockError as error:
            log.warning("a change cannot be looked at: %s", type(error).__name__)
            return None

    def _update_tracked_state(self, change_id: str, change: Change) -> None:
        """The id of a request that has joined another change differs from that change's."""
        self._states[change_id] = change.state
        if not (change.is_open or change.is_running):
            del self._states[change_id]
