"""Fixtures every test may use."""

from __future__ import annotations

import gc
import os
import signal
from pathlib import Path

import pytest

from interlock.core.vendor_calls import disable_vendor_calls

# A test module may import a library before it imports Interlock.
disable_vendor_calls()

ROOT = Path(__file__).resolve().parent.parent

pytest_plugins = [
    "tests.support.properties",
    "tests.support.lanes",
    "tests.support.confinements",
    "tests.support.browser.plugin",
    "tests.support.cluster.plugin",
    "tests.support.database.plugin",
]

if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    # A shell starts what runs in its background so, and every program of a test would inherit it: none could be interrupted.
    signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_collection_finish() -> None:
    """Keep the collector off the modules and the ten thousand tests, which stay to the end."""
    gc.freeze()
    gc.set_threshold(20_000)


@pytest.fixture(scope="session")
def repo_root() -> Path:
    """The checkout."""
    return ROOT


@pytest.fixture(scope="session")
def shared_dir() -> Path:
    """The optional data folder beside the checkout; tests that read it are skipped without it."""
    path = Path(os.environ.get("INTERLOCK_SHARED", ROOT.parent / "shared"))
    if not (path / "data").is_dir():
        pytest.skip("not run: the shared data folder is absent")
    return path
