"""Unclear wordings: what can mean one thing only is answered, not asked back, and no word is taken for a name."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from evals.questions import cluster
from interlock.agent.question.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.messaging.events import AnswerEvent
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.index.embedding.local import LocalEmbedder, open_local_embedder

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("builtin-unclear-wordings")]


@pytest.fixture(scope="module")
def runtime(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    if not isinstance(open_local_embedder(resolve_cache_dir(os.environ)), LocalEmbedder):
        pytest.skip("not run: the local embedding model is not set up")
    folder = tmp_path_factory.mktemp("unclear")
    with open_runtime(
        Settings({}),
        principal=Principal(id="local:test"),
        replay=cluster.build(folder / "replay"),
        state_dir=folder / "state",
        cache_dir=resolve_cache_dir(os.environ),
        environment={},
    ) as opened:
        yield opened


def brief(runtime: Runtime, ask: str) -> str:
    events = runtime.ask(Question(ask, runtime.principal))
    (answer,) = [event.answer for event in events if isinstance(event, AnswerEvent)]
    return str(answer["brief"])


@pytest.mark.parametrize(
    "ask",
    [
        "workloads consuming secret db-credentials",
        "db-credentials secret: used by which workloads",
        "everything that references secret db-credentials please",
    ],
)
@pytest.mark.matrix
def test_what_uses_a_secret_is_told_in_any_words(runtime: Runtime, ask: str) -> None:
    assert brief(runtime, ask).startswith("Secret payments/db-credentials is used by 3 workloads.")


def test_without_a_name_the_readings_are_offered(runtime: Runtime) -> None:
    assert "Do you mean" in brief(runtime, "payments pods w/ restarts >= 1")


def test_what_is_on_fire_is_no_node(runtime: Runtime) -> None:
    said = brief(runtime, "what is on fire in the shop namespace?")
    assert "fire" not in said
    assert "shop" in said
