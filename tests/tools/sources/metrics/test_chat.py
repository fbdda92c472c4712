"""What a real Prometheus adds to a report and to its page, beside a recorded cluster."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from evals.runner import answered
from interlock.agent.answers.answer import Shown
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


def test_a_diagnosis_explains_with_what_is_measured(runtime: Runtime) -> None:
    said = answered(runtime, "why does checkout-api fail?")
    assert "unverified" not in said["answer"] and all(claim["verified"] for claim in said["claims"])
    assert said["brief"].startswith("checkout-api (shop) fails 9 % of its requests")
    assert "The main suspect is revision 2, which changed the image from 0.9 to 1.0." in said["brief"]


def test_the_page_of_the_evidence_shows_the_chart(runtime: Runtime) -> None:
    evidence = runtime.call_tool("metrics_measure", {"question": "error-rate", "name": "checkout-api"})
    item = Shown.model_construct(tool=evidence.tool, ref=evidence.id)
    chart = render_metric_chart(runtime, runtime.principal, item).markup
    assert 'class="line series0"' in chart
    assert "checkout-api: first" in chart and "last 9 %" in chart
    assert render_metric_chart(runtime, Principal("local:eve"), item).markup == ""


def test_the_ranking_names_the_workload_whose_errors_rose(runtime: Runtime) -> None:
    evidence = runtime.calls(runtime.principal, "").call_tool(
        "metrics_rank", {"namespace": "shop", "minutes": 180}
    )
    assert "candidate 1 is checkout-api, with error rate 9 % (before 0.4 %) since 13:" in evidence.text
