"""Fixtures every test may use."""

from __future__ import annotations

import atexit
import gc
import itertools
import os
import re
import signal
from pathlib import Path

import pytest

from interlock.core.http.rate_limits import get_shared_rate_limiter
from interlock.core.vendor_calls import disable_vendor_calls

# Collection creates millions of objects that stay. With the default threshold, the collector walks them again and again.
gc.set_threshold(200_000)

# Go programs, such as kubectl and Helm, would spend a third of their short runs collecting garbage.
os.environ.setdefault("GOGC", "400")

# A test module may import a library before it imports Interlock.
disable_vendor_calls()

ROOT = Path(__file__).resolve().parent.parent
FOLDER_NUMBERS = itertools.count()

pytest_plugins = [
    "tests.support.properties",
    "tests.support.lanes",
    "tests.support.matrices",
    "tests.support.trust_store",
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
    gc.set_threshold(100_000, 50)
    atexit.register(gc.freeze)  # Python would otherwise scan every object several times at exit.


@pytest.fixture(autouse=True)
def forget_rate_limits() -> None:
    """A test's server can get the port of an earlier test's, whose pause the process would remember."""
    get_shared_rate_limiter.cache_clear()


@pytest.fixture
def tmp_path(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An empty folder. The fixture of pytest lists the folders of all earlier tests to find a free number."""
    test_name = re.sub(r"\W", "_", request.node.name)[:26]
    return tmp_path_factory.mktemp(f"{test_name}_{next(FOLDER_NUMBERS)}", numbered=False)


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
