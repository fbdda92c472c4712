"""Reports the changes that did not go back or are overdue, and the pauses that have outlived their end."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from typing import TYPE_CHECKING

from interlock.agent.health import Health
from interlock.approvals.record.missed_returns import find_settling_change, list_rows_owing_returns

if TYPE_CHECKING:
    from interlock.approvals.gate.store import ChangeStore

_GRACE = timedelta(minutes=10)


def check_ends(change_store: ChangeStore) -> Iterator[Health]:
    """Name only the change, because not everybody who sees the report may read its objects."""
    for row in list_rows_owing_returns(change_store):
        ending = row.ending
        assert ending is not None
        if ending.is_awaited:
            if ending.at + _GRACE < change_store.clock.now():
                hint = "`interlock serve` or `interlock approvals` makes returns"
                yield Health("changes", "warn", f"{row.id} is past its end, and has not gone back yet", hint)
        elif ending.is_paused or not (ending.settlement or find_settling_change(change_store, row)):
            message = f"{row.id}: {ending.format_status(shows_reason=False)}"
            hint = "request its undo" if ending.is_paused else "request its undo, or settle it"
            yield Health("changes", "warn", message, f"{hint}; see interlock show {row.id}")
