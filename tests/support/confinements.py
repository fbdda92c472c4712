"""Runs a test or a command where user namespaces are denied, as in a `restricted` pod or a CI container.

- `deny_user_namespaces(argv)` wraps a command. It and all its children get the denials of a container runtime.
- The fixture `confinement` runs a test under bubblewrap, under Landlock, and under Landlock's first version.
- The fixture `landlock` runs it under the last two. `use_confinement` selects one for a part of a test.
"""

from __future__ import annotations

import ctypes
import os
import shlex
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from interlock.core.process.bubblewrap import find_bubblewrap_problem
from interlock.core.process.landlock_rules import MAX_VERSION_VARIABLE
from tests.support.lanes import missing

BUBBLEWRAP, LANDLOCK, OLDEST_LANDLOCK = CONFINEMENTS = ("bubblewrap", "landlock", "landlock-1")
_DENIALS_SCRIPT = Path(__file__).with_name("container_denials.py")


def deny_user_namespaces(
    argv: Sequence[str | Path], *, has_landlock: bool = True, is_landlock_enforced: bool = True
) -> list[str]:
    """Return the command that runs `argv` with namespaces denied. Without Landlock, no sandbox is left."""
    options = [] if has_landlock else ["--without-landlock"]
    if not is_landlock_enforced:
        options = ["--unenforced-landlock"]
    return [sys.executable, "-IS", str(_DENIALS_SCRIPT), *options, *map(str, argv)]


def require_landlock() -> None:
    if sys.platform != "linux" or ctypes.CDLL(None).syscall(444, None, 0, 1) < 0:
        # No package can add Landlock to a kernel, so CI skips these tests too.
        pytest.skip("not run: the kernel does not offer Landlock")


def use_confinement(name: str, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make this process and its children use one of `CONFINEMENTS`. `folder` gets a `bwrap` that is denied."""
    if name == BUBBLEWRAP:
        if problem := find_bubblewrap_problem():
            missing(problem)
        return
    require_landlock()
    if not find_bubblewrap_problem():
        command = shlex.join(deny_user_namespaces([str(shutil.which("bwrap"))]))
        (folder / "bwrap").write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        (folder / "bwrap").chmod(0o755)
        monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)
    if name == OLDEST_LANDLOCK:
        monkeypatch.setenv(MAX_VERSION_VARIABLE, "1")
    assert find_bubblewrap_problem()


@pytest.fixture(scope="session")
def denied_programs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("denied")


@pytest.fixture(params=CONFINEMENTS)
def confinement(
    request: pytest.FixtureRequest, denied_programs: Path, monkeypatch: pytest.MonkeyPatch
) -> str:
    use_confinement(request.param, denied_programs, monkeypatch)
    return request.param


@pytest.fixture(params=(LANDLOCK, OLDEST_LANDLOCK))
def landlock(request: pytest.FixtureRequest, denied_programs: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    use_confinement(request.param, denied_programs, monkeypatch)
    return request.param


@pytest.fixture
def without_landlock(monkeypatch: pytest.MonkeyPatch) -> None:
    """Leave no second confinement to a test that takes bubblewrap away."""
    monkeypatch.setenv(MAX_VERSION_VARIABLE, "0")


@pytest.fixture
def short_folder() -> Iterator[Path]:
    """A value for TMPDIR. Interlock does not use a folder whose path leaves no room for a socket's name."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        yield Path(folder)
