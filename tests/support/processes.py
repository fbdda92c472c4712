"""Finds processes, and waits for them."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path


def list_process_ids(mark: str) -> list[str]:
    """Ids of the processes that have the mark among their arguments."""
    found = []
    for process in Path("/proc").iterdir():
        try:
            if process.name.isdigit() and mark.encode() in (process / "cmdline").read_bytes().split(b"\0"):
                found.append(process.name)
        except OSError:
            continue
    return found


def wait_for(condition: Callable[[], bool], seconds: float = 60) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "it did not come to that"
        time.sleep(0.05)
