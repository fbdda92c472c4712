"""One file with all events of a run, in their order."""

from __future__ import annotations

import time
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Timeline:
    """Each event is written at once, so a run that breaks keeps its transcript."""

    path: Path

    def record_event(self, text: str) -> None:
        """Append an event with the current time."""
        with self.path.open("a", encoding="utf-8") as file:
            file.write(f"=== {time.strftime('%X')} {text}\n\n")
