"""The whole product over stand-ins of log stores: settings, policy, tools, evidence."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.aws_signature import KEYS
from tests.fakes.http_service import Answer, served
from tests.support.database.migrated import migrated
from tests.tools.sources.logs import real_servers

ANA = Principal("local:ana")
STORE_FILTERS = {"unredacted_search": "everybody"}
"""With this grant, a test reaches the filters of the store itself."""
Open = Callable[..., Runtime]


def minutes_ago(minutes: float) -> datetime:
    """A time that a search of the last hour covers."""
    return datetime.now(UTC) - timedelta(minutes=minutes)


def nanoseconds(at: datetime) -> int:
    """As Loki counts."""
    return int(at.timestamp() * 10**6) * 1000


@pytest.fixture
def serve() -> Iterator[Callable[[Answer], str]]:
    """Starts stand-ins; each stops with the test."""
    with ExitStack() as stack:
        yield lambda answer: stack.enter_context(served(answer))


@pytest.fixture
def product(tmp_path: Path) -> Iterator[Open]:
    """Opens the product with log sources, and other sections of the settings."""
    with ExitStack() as stack:

        def start(sources: dict[str, Any], principal: Principal = ANA, **sections: Any) -> Runtime:
            environment = {
                "KUBECONFIG": str(tmp_path / "none"),
                "LOKI_TOKEN": "loki-secret-7f3a",
                "DATADOG_KEYS": "api:app",
                **KEYS,
            }
            return stack.enter_context(
                open_runtime(
                    Settings({"logs": {"sources": sources}, "redaction": STORE_FILTERS, **sections}),
                    principal=principal,
                    state_dir=migrated(tmp_path / "state"),
                    cache_dir=tmp_path / "cache",
                    environment=environment,
                )
            )

        yield start


@pytest.fixture(scope="session")
def opensearch() -> Iterator[str]:
    """The address of a real OpenSearch."""
    with ExitStack() as stack:
        try:
            yield stack.enter_context(real_servers.opensearch())
        except real_servers.NotNamed as missing:
            pytest.skip(str(missing))


@pytest.fixture(scope="module")
def real_loki() -> Iterator[str]:
    """The address of a real Loki."""
    with ExitStack() as stack:
        try:
            yield stack.enter_context(real_servers.loki())
        except real_servers.NotNamed as missing:
            pytest.skip(str(missing))
