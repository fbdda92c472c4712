"""Pauses Python's cyclic garbage collector while an index grows.

The collector scans all objects again each time their number has grown by a quarter. The objects of an index
stay in use, so the scans free nothing, and they take a quarter of the time.
"""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def pause_garbage_collection() -> Iterator[None]:
    """Disable the garbage collector for the whole process during the block.

    It is enabled again only if it was enabled before.
    """
    was_enabled = gc.isenabled()
    if was_enabled:
        gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()
