"""Lets one thread at a time load modules.

Python locks each module by itself. If two threads enter a package at different modules, each waits for the other, and
Python ends that deadlock by giving one of them a half-imported module. Most of our imports stand inside functions, so
any thread can be the first to need a library.

A module that is loaded already costs nothing more. No module may wait for another thread while it is imported, so the
Python API, which a program can call at its own import, leaves the interpreter as it is.
"""

from __future__ import annotations

import _imp
import sys
from typing import Any

_IMPORT_SYSTEM: Any = sys.modules["_frozen_importlib"]
_FIND_AND_LOAD = _IMPORT_SYSTEM._find_and_load


def serialize_imports() -> None:
    _IMPORT_SYSTEM._find_and_load = _load_module_alone


def _load_module_alone(*arguments: object, **options: object) -> object:
    # The interpreter's own lock survives a fork, and a thread that finds a half-imported module waits for it too.
    _imp.acquire_lock()
    try:
        return _FIND_AND_LOAD(*arguments, **options)
    finally:
        _imp.release_lock()
