"""Subscribers hear of each state of a change, up to the last."""

from __future__ import annotations

from types import SimpleNamespace

import anyio

from interlock.approvals.record.changes import Change
from interlock.surfaces.mcp.change_watcher import ChangeWatcher


class ChangeInState:
    id = "chg-1"
    is_open = Change.is_open
    is_running = Change.is_running

    def __init__(self, state):
        self.state = state


def test_a_change_that_was_seen_while_it_ran_is_followed_to_its_end():
    states = iter(["CLAIMED", "SUCCEEDED"])
    client = SimpleNamespace(get_redacted_change=lambda _id: ChangeInState(next(states)))
    watcher = ChangeWatcher(lambda: client, poll_interval=0)
    updates = []

    async def follow_change():
        ended = anyio.Event()

        def note_update(event):
            updates.append(event.uri)
            if len(updates) == 2:
                ended.set()

        watcher.bus.subscribe(note_update)
        watcher.watch_change(ChangeInState("APPROVED"))
        with anyio.move_on_after(30):
            async with watcher.poll_in_background(None):
                await ended.wait()

    anyio.run(follow_change)
    assert updates == ["proposal://chg-1"] * 2
