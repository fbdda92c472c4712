"""SQLite alone, for what has nothing to do with the kind of store: a module that imports `store_kind` runs on it once.

A test of such a module whose queries matter asks for both stores with `on_each_store`.
"""

from __future__ import annotations

import pytest

on_each_store = pytest.mark.parametrize("store_kind", ["sqlite", "postgresql"])


@pytest.fixture(scope="session")
def store_kind() -> str:
    """The kind of the store."""
    return "sqlite"
