"""A fact that kubectl and grep would show is not lost in the result of a tool."""

import json
from datetime import timedelta

import pytest

from evals.scripted import Says, ScriptedModel
from tests.fakes.small_cluster import pod_name
from tests.support.investigating import investigate_first
from tests.tools.analysis.compare.traffic import NOW, add_requests, build_env, build_shop, write_log
from tests.tools.analysis.diagnose.dump import ago


def log_lines(cluster, lines, pod=0):
    """`lines` are pairs of an age in seconds and a text."""
    write_log(
        cluster, "shop", pod_name("api", pod), [(NOW - timedelta(seconds=age), text) for age, text in lines]
    )
    return cluster


def build_write(manager, fields, **more):
    return {"manager": manager, "operation": "Update", "time": ago(10), "fieldsV1": fields, **more}


@pytest.fixture
def compare_with_lines(open_cluster):
    def compare(lines):
        add_requests(cluster := build_shop(1), 1, pods=1, per_minute=12)
        return open_cluster(log_lines(cluster, lines)).call_tool("compare", {"name": "api"}).text

    return compare


@pytest.mark.parametrize("args", [{"start": ago(41), "end": ago(40)}, {"text": "tick 2430"}])
def test_a_search_reaches_lines_before_the_tail_of_a_log(open_cluster, args):
    cluster = log_lines(build_shop(1), [(age, f"tick {age}") for age in range(3_000)])
    evidence = open_cluster(cluster).call_tool("log_search", {"workload": "api", "source": "pods", **args})
    assert evidence.text.count("tick 2430") == 1
    assert evidence.data["lines"] and not evidence.data.get("incomplete")


@pytest.mark.system
def test_a_search_names_the_time_that_a_huge_log_left_unread(open_cluster):
    cluster = log_lines(build_shop(1), [(age, f"tick {age} {'word ' * 600}") for age in range(3_000)])
    evidence = open_cluster(cluster).call_tool(
        "log_search", {"workload": "api", "source": "pods", "text": "absent"}
    )
    assert "was not read from 20" in evidence.text


@pytest.mark.parametrize(("tool", "args"), [("compare", {}), ("kubernetes_search", {"words": ["loaded"]})])
def test_folded_lines_show_the_value_that_changed(open_cluster, tool, args):
    add_requests(cluster := build_shop(), 1)
    log_lines(cluster, [(400, "rules 4.1.7 loaded"), (200, "rules 4.2.0 loaded")])
    text = open_cluster(cluster).call_tool(tool, {"name": "api", **args}).text
    assert "4.1.7" in text and "4.2.0" in text


def test_a_periodic_line_that_stopped_is_significant(compare_with_lines):
    text = compare_with_lines([(age, "batch settled") for age in range(600, 1_800, 60)])
    assert text.startswith("Significant") and "no longer logs lines like `batch settled`" in text


@pytest.mark.parametrize(
    "line", ["ERROR pool exhausted", '{"method": "POST", "path": "/v1/orders", "status": 503}']
)
def test_a_burst_of_errors_that_is_over_is_in_the_headline(compare_with_lines, line):
    text = compare_with_lines([(age, line) for age in range(900, 930, 2)])
    assert "but it logged errors" in text.partition("\n")[0]
    assert "a burst of 15 errors from 13:44:32 to 13:45:00" in text


def test_errors_throughout_are_not_listed_as_unremarkable(compare_with_lines):
    text = compare_with_lines([(age, "ERROR ledger refused") for age in range(0, 1_800, 10)])
    assert "ledger refused" in text.partition("other lines:")[0]


def test_replicas_differ_by_what_they_logged_at_their_start(open_cluster):
    cluster = build_shop()
    add_requests(cluster, 2, lambda fields, pod, _: fields.update(status=500) if pod == 2 else None)
    for pod, version in enumerate([7, 7, 6]):
        log_lines(
            cluster, [(90_000, f"loaded keys version={version}"), (89_999, f"ready in {pod + 40}ms")], pod
        )
    text = open_cluster(cluster).call_tool("compare", {"name": "api"}).text
    assert "loaded keys version=6" in text and "loaded keys version=7" in text
    assert "same image and settings" not in text and "ready in" not in text


@pytest.mark.parametrize("has_old_values", [True, False])
def test_an_edit_names_the_decisive_field(open_cluster, has_old_values):
    data = {"A": "1", "B": "1", "C": "1", "TIMEOUT": "2"}
    notes = {}
    if has_old_values:
        notes["kubectl.kubernetes.io/last-applied-configuration"] = json.dumps(
            {"data": data | {"TIMEOUT": "30"}}
        )
    cluster = build_shop().settings("api", "shop", data, notes=notes, edit_age=10, by="tuner")
    text = open_cluster(cluster).call_tool("recent_changes", {"namespace": "shop"}).text
    fields = "TIMEOUT; last applied: TIMEOUT=30" if has_old_values else "one or more of A, B, C, TIMEOUT"
    assert f"edited by tuner: {fields}" in text


def test_an_edit_inside_a_list_is_named(open_cluster):
    cluster = build_shop()
    fields = {"f:spec": {"f:ports": {'k:{"port":80}': {"f:targetPort": {}}}}}
    cluster.objects["shop", "services"][0]["metadata"]["managedFields"] = [build_write("mesh", fields)]
    assert (
        "by mesh: targetPort" in open_cluster(cluster).call_tool("recent_changes", {"namespace": "shop"}).text
    )


@pytest.mark.parametrize(
    ("tool", "args"), [("recent_changes", {}), ("kubernetes_get", {"kind": "deployment", "name": "cart"})]
)
def test_the_controller_behind_a_rollout_is_named(open_cluster, tool, args):
    cluster = build_shop().workload(
        "cart", "shop", age=10, container=build_env(A="2"), before=build_env(A="1")
    )
    write = build_write("rightsizer", {"f:spec": {"f:template": {"f:spec": {}}}})
    cluster.objects["shop", "deployments"][-1]["metadata"]["managedFields"] = [write]
    assert "rightsizer" in open_cluster(cluster).call_tool(tool, {"namespace": "shop", **args}).text


def test_a_search_returns_only_lines_with_a_word_or_says_that_none_has_one(open_cluster):
    runtime = open_cluster(
        log_lines(build_shop(), [(9, "pool_size is 3"), (8, "page size 20"), (7, "rate ok")])
    )
    assert runtime.call_tool("kubernetes_search", {"words": ["pool_size|rate-limit"]}).data["count"] == 1
    assert "only similar" in runtime.call_tool("kubernetes_search", {"words": ["rate-limit"]}).limits[0]


@pytest.mark.system
def test_a_producer_that_was_scaled_to_zero_is_in_the_context_of_its_consumer(open_cluster):
    add_requests(cluster := build_shop(), 1, lambda *_: False)
    for number in range(8):
        cluster.workload("reader", f"team-{number}", 1, container=build_env(DB_HOST="postgres.data"))
    cluster.workload("order-feed", "upstream", 0, container=build_env(DB_HOST="postgres.data"))
    prompts = []
    model = ScriptedModel(
        script=investigate_first(lambda messages, _: prompts.append(messages[-1].text) or Says("Note: done"))
    )
    list(open_cluster(cluster, model=lambda: model).ask("why does api in shop get no orders?"))
    assert "order-feed (scaled to 0)" in prompts[0]
