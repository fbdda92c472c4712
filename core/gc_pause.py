"""Pauses Python's cyclic garbage collector while an index or a diagnosis grows.

The collector scans all objects again each time their number has grown by a quarter. These objects
stay in use, so the scans free nothing, and they take a quarter of an index's time.
"""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def pause_garbage_collection() -> Iterator[None]:
    """Disable the garbage collector for the whole process during the block.

    It is enabled again only if it was enabled before, so by the thread that disabled it.
    """
    was_enabled = gc.isenabled()
    if was_enabled:
        gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()
