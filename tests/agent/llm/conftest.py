"""Opens the product on a small replay, with settings of the agent. No library may look for a login of the machine."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.model_providers import AWS_KEY_ID, KEY
from tests.fakes.small_cluster import SmallCluster
from tests.support.installation import copy_installation

ENVIRONMENT = {
    "MODEL_KEY": KEY,
    "AWS_ACCESS_KEY_ID": AWS_KEY_ID,
    "AWS_SECRET_ACCESS_KEY": "stand-in-aws-secret",
}


@pytest.fixture(autouse=True)
def no_login_of_the_machine(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    for name in ("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "GOOGLE_APPLICATION_CREDENTIALS"):
        monkeypatch.setenv(name, str(tmp_path / "absent"))
    for name in ("AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION", "OPENAI_BASE_URL", "ANTHROPIC_BASE_URL"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture(scope="session")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Path:
    cluster = SmallCluster()
    cluster.workload("cart-api", "shop")
    return cluster.write(tmp_path_factory.mktemp("shop") / "cluster")


@pytest.fixture
def opened(tmp_path: Path, shop: Path, cache: Path) -> Iterator[Callable[..., Runtime]]:
    with ExitStack() as stack:

        def open_(environment: dict[str, str] | None = None, middleware: Any = (), **agent: Any) -> Runtime:
            return stack.enter_context(
                open_runtime(
                    Settings({"agent": agent}),
                    principal=Principal("local:ana"),
                    replay=shop,
                    state_dir=copy_installation(tmp_path / "state"),
                    cache_dir=cache,
                    environment=ENVIRONMENT | (environment or {}),
                    middleware=middleware,
                )
            )

        yield open_
