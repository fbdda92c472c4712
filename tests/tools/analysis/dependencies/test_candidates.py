"""The ranking by metrics, and the calls that traces add to the dependency map."""

from __future__ import annotations

import json
from datetime import timedelta

import pytest

from evals.cloudopsbench.metrics import convert_metrics
from evals.cloudopsbench.snapshot import LOCAL
from interlock.tools.sources.metrics.shifts import find_largest_rise, rank_callees_first
from interlock.tools.sources.traces.otlp import format_otlp_document
from tests.fakes.small_cluster import SmallCluster
from tests.support.live_sources import call_tool
from tests.tools.analysis.diagnose.dump import NOW
from tests.tools.sources.traces.shop_traces import SECOND, build_period, build_traces

LATENCIES = {"web": (20, 3000), "checkout": (20, 2000), "prices": (20, 900), "blog": (20, 22)}


def write_replay(folder, *, has_traces, prices_namespace="shop"):
    """No setting says who calls whom. The latency in milliseconds rises ten minutes before the end."""
    cluster = SmallCluster()
    for name in LATENCIES:
        namespace = prices_namespace if name == "prices" else "shop"
        cluster.workload(name, namespace).service(name, namespace, {"app": name})
    folder = cluster.write(folder)
    rows = ["time," + ",".join(f"{name}-rps,{name}-p95latency" for name in LATENCIES)]
    for age in range(30, -1, -1):
        time = (NOW - timedelta(minutes=age)).astimezone(LOCAL)
        rows.append(
            f"{time:%Y-%m-%d %H:%M:%S}," + ",".join(f"1,{pair[age <= 10]}" for pair in LATENCIES.values())
        )
    parts = {"metrics": {"measures": convert_metrics("\n".join(rows), "shop", NOW)}}
    if has_traces:
        parts["traces"] = format_otlp_document(build_traces(build_period(int(NOW.timestamp()) * SECOND, 3)))
    with (folder / "replay.yaml").open("a") as manifest:
        for part, document in parts.items():
            (folder / f"{part}.json").write_text(json.dumps(document))
            manifest.write(f"{part}: {part}.json\n")
    return folder


@pytest.mark.system
def test_calls_in_traces_join_the_map_and_put_callers_below_what_they_call(open_product, tmp_path):
    product = open_product(replay=write_replay(tmp_path / "replay", has_traces=True))
    text = call_tool(product, "dependencies", name="web", namespace="shop").text
    assert "Service shop/prices is used by shop/checkout (3 calls in 3 traces of recording, such as " in text

    title, *candidates = call_tool(product, "metrics_rank", namespace="shop").text.split("\n")
    assert title.endswith("these are candidates, not a cause") and len(candidates) == 3
    assert candidates[0] == "candidate 1 is prices, with latency 900 ms (before 20 ms) since 13:50 UTC"
    assert all(line.endswith("it depends on prices, which shifted too") for line in candidates[1:])
    product.ask_question("why is web slow?")
    assert "not a cause, candidate 1 is prices" in product.received


def test_a_traced_service_is_found_in_another_namespace(open_product, tmp_path):
    product = open_product(
        replay=write_replay(tmp_path / "replay", has_traces=True, prices_namespace="market")
    )
    assert (
        "Service market/prices is used by shop/checkout"
        in call_tool(product, "dependencies", name="web").text
    )


def test_the_report_names_candidates_and_no_cause(open_product, tmp_path):
    product = open_product(replay=write_replay(tmp_path / "replay", has_traces=False), has_model=False)
    answer = json.dumps(product.ask_question("why is everything slow in shop?").answer_json)
    assert "Candidates by their metrics, not a cause: web, checkout and prices." in answer


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        ([1] * 20, None),
        ([1] * 10 + [50] + [1] * 9, None),
        ([1, 9] * 10, None),
        ([0] * 10 + [0.005] * 10, None),
        ([1] * 5 + [9] * 5, None),
        ([1] * 10 + [9] * 10, (10, None)),
        ([1] * 10 + [9] * 5 + [1] * 5, (10, 15)),
    ],
)
def test_only_a_rise_that_lasts_and_matters_counts(values, expected):
    shift = find_largest_rise(list(enumerate(values)), 0.01)
    assert (shift and (shift.start, shift.end)) == expected


def test_a_small_shift_or_a_cycle_explains_no_caller():
    scores = {"api": 5, "cache": 1, "a": 3, "b": 2}
    ranking = rank_callees_first(scores, {"api": {"cache"}, "a": {"b"}, "b": {"a"}})
    assert ranking == [("api", None), ("a", None), ("b", None), ("cache", None)]
