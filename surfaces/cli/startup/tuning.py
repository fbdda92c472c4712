"""Turns off the work that Python and the libraries would do at a command's start without need."""

from __future__ import annotations

import gc
import os
import sys

from interlock.surfaces.cli.startup.generated_packages import defer_generated_packages
from interlock.surfaces.cli.startup.serial_imports import serialize_imports

_FIRST_GC_THRESHOLD = 400_000
"""The new objects before the first garbage collection. Most belong to modules, which leave no garbage."""
_DEFAULT_GC_THRESHOLD = 50_000
_SERVICE_COMMANDS = ("serve", "slack", "mcp", "planner")
_GC_THRESHOLDS_BY_COMMAND = {
    "ask": 5_000_000,
    "demo": 5_000_000,
    "triage": 5_000_000,
    "review": 5_000_000,
    **dict.fromkeys(_SERVICE_COMMANDS, 2_000),
}
"""Higher thresholds for commands that exit soon and use nearly everything that they load until then.

Lower ones for services: a question leaves its lists in reference cycles, which only a full collection frees.
"""
_SWITCH_SECONDS = 0.001
"""After each database call, a thread waits this long for every thread that computes. Python's default is 0.005."""


def tune_process(command: str) -> None:
    """Tune this process for a command. Call it before the command's code is imported."""
    _postpone_garbage_collection(_GC_THRESHOLDS_BY_COMMAND.get(command, _DEFAULT_GC_THRESHOLD))
    serialize_imports()
    if command in ("serve", "slack"):
        sys.setswitchinterval(_SWITCH_SECONDS)
    # A service starts once, and may hold the signing key. It runs on unchanged libraries.
    if command not in (*_SERVICE_COMMANDS, "approvals"):
        defer_generated_packages()
    # Pydantic reads the metadata of every installed package to find its plug-ins, and we use none.
    os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
    # NumPy's idle threads, one for each further core, spin for 2 to this power of cycles. The default is 28.
    os.environ.setdefault("OPENBLAS_THREAD_TIMEOUT", "16")


def _postpone_garbage_collection(later_threshold: int) -> None:
    def set_later_threshold(_phase: str, _statistics: dict[str, int]) -> None:
        gc.set_threshold(later_threshold)
        gc.callbacks.remove(set_later_threshold)

    gc.set_threshold(max(_FIRST_GC_THRESHOLD, later_threshold))
    gc.callbacks.append(set_later_threshold)
