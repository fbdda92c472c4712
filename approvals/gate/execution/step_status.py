"""Shows people the step that a run has reached.

Each status edits a chat message, and a drain can evict a hundred pods in seconds. So quick steps are skipped.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta

from interlock.core.clock import Clock

_MIN_STEP_INTERVAL = timedelta(seconds=5)


@dataclass
class StepStatus:
    """Passes on every wait, and at most one step in `_MIN_STEP_INTERVAL`."""

    record_status: Callable[[str], None]
    clock: Clock
    _step_reported_at: datetime | None = None

    def report_step(self, step_label: str) -> None:
        """Report that a step begins."""
        now = self.clock.now()
        if self._step_reported_at and now - self._step_reported_at < _MIN_STEP_INTERVAL:
            return
        self._step_reported_at = now
        self.record_status(step_label)

    def report_wait(self, waiting_text: str) -> None:
        """Report what a step waits for. The next step always replaces this text."""
        self._step_reported_at = None
        self.record_status(waiting_text)
