"""The demo recording with changes on: Ana requests, Bo and Cy may approve, Dee may only look."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

import interlock
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.changing import ANA, PEOPLE, bundle
from tests.support.installation import copy_installation

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"
WHY = "why does checkout-api fail?"
ROLLBACK = "Roll feature-store back to revision 1"
PAGE = "https://ops.example.com"
TRIAGE_READS = """
@id("triage") permit(principal == Interlock::Service::"svc:alerts", action == Interlock::Action::"read", resource);
"""


def settings_in(home: Path, extra: str = "", **more: Any) -> dict[str, Any]:
    """Settings with a policy bundle below `home`."""
    return {
        "identity": {"people": {person: [*aliases] for person, aliases in PEOPLE.items()}},
        "policy": {"bundle": str(bundle(home / "policy", extra=TRIAGE_READS + extra))},
        "approvals": {"enabled": True, "url": PAGE},
        **more,
    }


@contextmanager
def opened(
    home: Path,
    cache: Path,
    settings: dict[str, Any],
    replay: Path | None = DEMO,
    model: Callable[[], Any] | None = None,
) -> Iterator[Runtime]:
    """The product, as Ana."""
    with open_runtime(
        Settings(settings), principal=Principal(ANA), replay=replay, state_dir=copy_installation(home / "state"),
        cache_dir=cache, environment={}, model=model,
    ) as runtime:  # fmt: skip
        yield runtime


def ask(runtime: Runtime, text: str) -> Turn:
    """The stored turn of a question."""
    list(runtime.ask(Question(text, runtime.principal)))
    return runtime.continue_last()[-1]


@pytest.fixture(scope="session")
def cache(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """What was indexed is shared."""
    return tmp_path_factory.mktemp("cache")


@pytest.fixture(scope="module")
def demo(cache: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    """One runtime for a file of tests."""
    home = tmp_path_factory.mktemp("demo")
    with opened(home, cache, settings_in(home)) as runtime:
        yield runtime


@pytest.fixture(scope="session")
def in_git(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The demo, where Argo CD keeps feature-store."""
    folder = tmp_path_factory.mktemp("in-git") / "demo"
    shutil.copytree(DEMO, folder)
    file = folder / "cluster" / "ml-platform" / "deployments.apps.json"
    listed = json.loads(file.read_text())
    for item in listed["items"]:
        item["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"] = "ml:apps/Deployment:ml-platform/x"
    file.write_text(json.dumps(listed))
    return folder
