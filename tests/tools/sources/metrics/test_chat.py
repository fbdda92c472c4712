"""Questions in chat with the built-in model, answered by a real Prometheus beside a recorded cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.http.pages.chat.series import render_metric_chart
from tests.fakes.small_cluster import SmallCluster
from tests.support.database.migrated import migrated
from tests.tools.sources.metrics.history import NOW

Answer = Callable[..., dict[str, Any]]
AT = "at this time"


@pytest.fixture(scope="module")
def runtime(prometheus: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    """A cluster that knows the workloads, and the store that measures them."""
    home: Path = tmp_path_factory.mktemp("chat")
    cluster = SmallCluster()
    cluster.workload("checkout-api", "shop", 3, age=45, before={"image": "registry.test/checkout-api:0.9"})
    cluster.stateful("ledger-api", "shop", 1)
    for name, space in (("embedding-worker", "ml"), ("mailer", "shop")):
        cluster.workload(name, space)
    settings = Settings({"metrics": {"sources": {"prod": {"url": prometheus}}}})
    with (
        create_replay_server(Replay.load(cluster.write(home / "cluster"))) as server,
        open_runtime(
            settings,
            principal=Principal("local:ana"),
            cluster_url=server.url,
            state_dir=migrated(home / "state"),
            cache_dir=home / "cache",
            environment={},
        ) as opened,
    ):
        asking = replace(opened, clock=FixedClock(NOW))
        yield asking
        asking.close()


@pytest.fixture
def answer(runtime: Runtime) -> Answer:
    """The answer to the last of several questions."""

    def ask(*questions: str) -> dict[str, Any]:
        said: dict[str, Any] = {}
        for place, question in enumerate(questions):
            last = [
                event
                for event in runtime.ask(question, continued=place > 0)
                if isinstance(event, AnswerEvent)
            ]
            said = dict(last[-1].answer.model_dump(mode="json"))
            assert "unverified" not in str(said["answer"])
            assert all(claim["verified"] for claim in said["claims"])
            assert len(said["brief"]) <= 400
        return said

    return ask


@pytest.mark.parametrize(
    ("question", "brief"),
    [
        (
            "error rate of checkout-api?",
            f"9 % of the requests to checkout-api fail (server errors, five-minute mean). That is more than yesterday (0.4 %) and a week ago (0.4 %) {AT}."
            " It has been higher than before since 13:20 UTC (40 minutes ago).",
        ),
        (
            "is ledger-api close to its memory limit?",
            "Yes: ledger-api uses 92 % of its memory limit."
            f" That is about the same as yesterday (92 %) and a week ago (92 %) {AT}.",
        ),
        ("how much memory does the checkout api use", "checkout-api uses 30 % of its memory limit."),
        (
            "gpu utilisation of the embedding workers since yesterday",
            "embedding-worker uses 92 % of its GPU time.",
        ),
        ("is checkout-api being throttled?", "Yes: checkout-api is throttled in 60 % of its CPU periods."),
        ("what does namespace ml cost?", "ml costs $1.84 an hour."),
        ("how many requests are waiting for llm?", "17 requests wait for llm."),
        ("what is the error rate of everything", "Highest share of requests that fail: checkout-api 9 %"),
        ("p95 latency of checkout-api", "checkout-api answers 95 % of its requests within 583 ms."),
        ("error rate of mailer", "Share of requests that fail: not measured by prod:"),
    ],
)
def test_a_question_is_answered_from_metrics(answer: Answer, question: str, brief: str) -> None:
    said = answer(question)
    assert said["brief"].startswith(brief)
    if "not measured" not in brief:
        assert [item["tool"] for item in said["evidence"]] == ["metrics_measure"]


def test_a_follow_up_is_about_the_same_workload(answer: Answer) -> None:
    assert answer("error rate of checkout-api?", "and its latency?")["brief"].startswith(
        "checkout-api answers 95 %"
    )


def test_a_diagnosis_explains_with_what_is_measured(answer: Answer) -> None:
    said = answer("why does checkout-api fail?")
    assert said["brief"].startswith("checkout-api (shop) fails 9 % of its requests")
    assert "It began when revision 2 changed the image from 0.9 to 1.0." in said["brief"]


def test_the_page_of_the_evidence_shows_the_chart(answer: Answer, runtime: Runtime) -> None:
    item = Shown.model_validate(answer("error rate of checkout-api?")["evidence"][0])
    chart = render_metric_chart(runtime, runtime.principal, item).markup
    assert 'class="line series0"' in chart
    assert "checkout-api: first" in chart and "last 9 %" in chart
    assert render_metric_chart(runtime, Principal("local:eve"), item).markup == ""


def test_rules_that_fire_are_told(answer: Answer) -> None:
    assert "CheckoutErrors" in answer("which alerts are firing?")["brief"]


def test_the_ranking_names_the_workload_whose_errors_rose(runtime: Runtime) -> None:
    evidence = runtime.calls(runtime.principal, "").call_tool(
        "metrics_rank", {"namespace": "shop", "minutes": 180}
    )
    assert "candidate 1 is checkout-api, with error rate 9 % (before 0.4 %) since 13:" in evidence.text
