"""A file system that is really full: questions are answered, changes are refused, and the reads are chained in later.

What cannot be known then is not denied: the last conversation, and whether the service is ready.

A tmpfs of a few megabytes holds the state directory; where mounting is forbidden the test is skipped.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from starlette.testclient import TestClient

import interlock
from interlock.agent.runtime import open_runtime
from interlock.core.errors import StoreFailed
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.cli.commands.ask import ask
from interlock.surfaces.cli.commands.audit import audit
from interlock.surfaces.cli.commands.token import token
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"
QUESTION = ["how many pods are in namespace ml-platform?", "--replay", str(DEMO), "--json"]


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    """A mounted file system of eight megabytes."""
    place = tmp_path / "disk"
    place.mkdir()
    mounted = subprocess.run(
        ["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", str(place)], capture_output=True, check=False
    )
    if mounted.returncode:
        pytest.skip("not run: mounting a file system is forbidden here")
    yield place
    subprocess.run(["umount", "--lazy", str(place)], check=True)


@pytest.fixture
def run(small_disk: Path, tmp_path: Path) -> Callable[..., Result]:
    """Runs a command with its state on the small disk."""
    places = {
        "INTERLOCK_STATE_DIR": str(small_disk / "state"),
        "INTERLOCK_CACHE_DIR": str(tmp_path / "cache"),
    }
    return lambda command, *args: CliRunner(env=places).invoke(command, list(args))


def fill(disk: Path) -> None:
    descriptor = os.open(disk / "filler", os.O_WRONLY | os.O_CREAT)
    try:
        while os.write(descriptor, b"x" * 512):
            pass
    except OSError:
        os.close(descriptor)


def answer(done: Result) -> dict[str, object]:
    assert done.exit_code == 0, done.output
    said: dict[str, object] = json.loads(done.stdout)
    return said


def test_a_full_disk_refuses_changes_answers_questions_and_chains_them_in_later(
    small_disk: Path, run: Callable[..., Result]
) -> None:
    before = answer(run(ask, *QUESTION))
    fill(small_disk)
    during = answer(run(ask, *QUESTION))
    assert during["answer"] == before["answer"]
    assert "not in the audit log: our own database could not be written" in str(during["limits"])
    assert isinstance(run(token, "create", "svc:x").exception, StoreFailed)
    (small_disk / "filler").unlink()
    answer(run(ask, *QUESTION))
    records = [json.loads(line) for line in run(audit, "export").stdout.splitlines()]
    asked = [r["body"] for r in records if r["kind"] == "question.answered"]
    assert ["spooled_at" in body for body in asked] == [False, True, False]
    kinds = [r["kind"] for r in records]
    assert (
        kinds.count("tool.outcome") == 3 * kinds[: kinds.index("question.answered")].count("tool.outcome") > 0
    )
    assert run(audit, "verify").exit_code == 0


def test_on_a_full_disk_continue_says_what_failed_and_not_that_nothing_was_said(
    small_disk: Path, run: Callable[..., Result]
) -> None:
    answer(run(ask, *QUESTION))
    fill(small_disk)
    failed = run(ask, "--continue", *QUESTION).exception
    assert isinstance(failed, StoreFailed)
    assert "our own database failed" in failed.message
    (small_disk / "filler").unlink()
    answer(run(ask, "--continue", *QUESTION))


def test_a_service_whose_disk_is_full_is_not_ready_until_there_is_room(
    small_disk: Path, tmp_path: Path
) -> None:
    with open_runtime(
        Settings({}),
        principal=Principal("local:ana"),
        replay=DEMO,
        state_dir=small_disk / "state",
        cache_dir=tmp_path / "cache",
        environment={},
    ) as runtime:
        client = TestClient(create_app(runtime, ServeSettings()).app)
        assert client.get("/readyz").status_code == 200
        fill(small_disk)
        full = client.get("/readyz")
        assert (full.status_code, client.get("/healthz").status_code) == (503, 200)
        assert "is full" in full.json()["error"]
        (small_disk / "filler").unlink()
        assert client.get("/readyz").status_code == 200
