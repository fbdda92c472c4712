"""Reports the ends that are overdue, and the pauses of Argo CD or Flux that have outlived theirs."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from typing import TYPE_CHECKING

from interlock.agent.health import Health

if TYPE_CHECKING:
    from interlock.approvals.gate.store import ChangeStore

_GRACE = timedelta(minutes=10)


def check_ends(change_store: ChangeStore) -> Iterator[Health]:
    """Name only the change, because not everybody who sees the report may read its objects."""
    for row in change_store.list_ending_changes():
        if row.ending and row.ending.is_paused:
            message = f"{row.id}: {row.ending.format_status(shows_reason=False)}"
            yield Health("changes", "warn", message, f"request its undo; see interlock show {row.id}")
        elif row.ending and row.ending.is_awaited and row.ending.at + _GRACE < change_store.clock.now():
            hint = "`interlock serve` or `interlock approvals` makes returns"
            yield Health("changes", "warn", f"{row.id} is past its end, and has not gone back yet", hint)
