"""A released setting is accepted and does what it did. A key that is only accepted is a break.

`audit.checkpoint_every`, `serve.max_body_bytes`, `mcp.call_seconds`, `identity.directory.refresh_seconds` and the price of
embeddings have their tests beside those of their features.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.settings import AgentSettings
from interlock.core.clock import FixedClock
from interlock.core.errors import Unauthenticated
from interlock.core.http.outbound import OutboundClient
from interlock.core.identity.oidc import Issuer
from interlock.core.identity.settings import OidcSettings
from tests.compat.release import load_promises
from tests.fakes.embedding_server import KEY, serving_embeddings
from tests.fakes.identity_provider import running_provider
from tests.support.command_line import interlock  # noqa: F401  a fixture
from tests.support.model_options import resolve_model_options

PACKAGES = ("agent", "approvals", "core", "index", "replay", "surfaces", "tools")
NOW = datetime(2026, 4, 18, 10, 50, tzinfo=UTC)


@pytest.fixture(scope="module")
def attributes(repo_root: Path) -> set[str]:
    """The names of all attributes that the product reads."""
    attributes = {
        name
        for package in PACKAGES
        for path in (repo_root / package).rglob("*.py")
        for name in re.findall(r"(?<=[\w)\]])\.(\w+)", path.read_text(encoding="utf-8"))
    }
    # The admission policy reads some settings as CEL variables.
    admission_policy = (repo_root / "approvals/clusters/edits/admission.yaml").read_text()
    attributes.update(re.findall(r"variables\.(\w+)", admission_policy))
    return attributes


def test_the_product_reads_every_released_key(attributes: set[str]) -> None:
    unread = [
        f"{section}.{key}"
        for section, keys in load_promises("surface")["settings"].items()
        for key in keys["has"]
        if re.fullmatch(r"[a-z_]+", name := key.rpartition(".")[2]) and name not in attributes
    ]
    assert not unread


@pytest.mark.parametrize(
    ("keys", "seconds"), [({"call_seconds": 7, "max_seconds": 90}, 7), ({"max_seconds": 90}, 45), ({}, 120)]
)
def test_a_model_call_takes_call_seconds_or_half_of_the_question(keys: dict[str, Any], seconds: int) -> None:
    options = resolve_model_options("openai:m1", AgentSettings(**keys), {"OPENAI_API_KEY": "k"})
    assert options["timeout"] == seconds


def test_leeway_seconds_decides_how_long_an_expired_token_passes() -> None:
    now = int(NOW.timestamp())
    with running_provider(now) as provider:

        def verify(leeway: int) -> None:
            settings = OidcSettings(issuer=provider.issuer, audience="interlock", leeway_seconds=leeway)
            Issuer(settings, OutboundClient(), FixedClock(NOW)).verify_token(provider.token(exp=now - 60))

        verify(90)
        with pytest.raises(Unauthenticated):
            verify(10)


def test_embeddings_are_sent_in_the_batches_and_with_the_api_version_of_the_settings(
    interlock: Callable[..., Any],  # noqa: F811
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    (tmp_path / "pages").mkdir()
    for name in ("limpet", "mussel", "oyster", "whelk", "cockle"):
        (tmp_path / "pages" / f"{name}.md").write_text(f"# {name}\nrestart the {name} relay\n")
    monkeypatch.setenv("EMBEDDING_KEY", KEY)
    monkeypatch.setenv("INTERLOCK_KNOWLEDGE__USE_SHIPPED_RUNBOOKS", "false")
    with serving_embeddings() as server:
        server.api_version = "2023-05-15"
        monkeypatch.setenv(
            "INTERLOCK_KNOWLEDGE__EMBEDDER",
            f"{{provider: azure, model: m1, url: '{server.url}', key_variable: EMBEDDING_KEY, "
            "batch: 2, api_version: '2023-05-15'}",
        )
        done = interlock("index", "build", "--knowledge", "pages", "--yes")
    assert done.code == 0, done.err
    assert max(server.batches) == 2 and sum(server.batches) >= 5
