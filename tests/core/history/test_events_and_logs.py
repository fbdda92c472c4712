"""Events and log lines that the cluster no longer has."""

import queue
from contextlib import contextmanager
from datetime import timedelta

import pytest

from interlock.core.history.log_collector import LogCollector
from tests.core.history.recording import build_log, put_event, record
from tests.fakes.watched_kube import format_now

OWNER = {"ownerReferences": [{"kind": "ReplicaSet", "name": "api-7d9f", "controller": True}]}
RUNNING = {"state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}}


def put_pod(api, status, name="api-7d9f-old", **metadata):
    container_status = {"name": "app", "restartCount": 0, **status}
    api.put(
        "Pod", "shop", name, metadata=OWNER | metadata,
        spec={"containers": [{"name": "app", "args": ["--password", "plum-Orbit9"]}]}, status={"containerStatuses": [container_status]},
    )  # fmt: skip


@contextmanager
def collect_logs(api, runtime):
    """Yield the recording, its collector, and the queue of the logs that were read."""
    logs = queue.Queue()
    with record(api, runtime.store, log_samples_per_minute=0) as recording:
        collector = LogCollector("prod", recording.transport, recording.settings, recording.clock, logs.put)
        collector.start()
        recording.watchers["pods"].subscribe(collector)
        try:
            yield recording, collector, logs
        finally:
            collector.stop()


def test_deleted_events_are_listed_but_checks_see_only_those_of_the_last_hour(api, runtime):
    put_event(api, "old", "failed yesterday", age=timedelta(days=1))
    put_event(api, "recent", "failed a moment ago")
    put_event(api, "live", "still in the cluster")
    with record(api, runtime.store) as recording:
        api.delete("Event", "shop", "old")
        api.delete("Event", "shop", "recent")
        recording.step()
    events = runtime.call_tool("kubernetes_events", {"namespace": "shop", "name": "api-1"}).data["events"]
    assert sorted(event["message"] for event in events) == [
        "failed a moment ago",
        "failed yesterday",
        "still in the cluster",
    ]
    listing = runtime.clusters.create_snapshots(runtime.principal)["prod"].list_objects("events", "shop")
    assert {event.name for event in listing.objects} == {"live", "recent"}


def test_a_crashed_run_is_read_even_if_the_container_has_restarted_since(api, runtime):
    put_pod(api, RUNNING)
    api.logs["api-7d9f-old", True] = "2026-02-01T00:00:00Z FATAL pool is empty for plum-Orbit9\n"
    api.logs["api-7d9f-old", False] = "2026-02-01T00:01:00Z starting\n"
    with collect_logs(api, runtime) as (recording, _, logs):
        put_pod(
            api,
            {
                "state": {
                    "terminated": {"reason": "Error", "exitCode": 1, "finishedAt": "2026-02-01T00:00:01Z"}
                }
            },
        )
        recording.step()
        log = logs.get(timeout=60)
    assert (log.workload, log.exit_code, log.has_last_line) == ("api", 1, True)
    assert "FATAL pool is empty for <secret:" in log.text


def test_a_terminating_container_is_followed_to_its_end(api, runtime):
    put_pod(api, RUNNING)
    api.logs["api-7d9f-old", False] = f"{format_now()} shutting down\n"
    with collect_logs(api, runtime) as (recording, _, logs):
        put_pod(api, RUNNING, deletionTimestamp=format_now())
        recording.step()
        assert {logs.get(timeout=60).has_last_line for _ in range(2)} == {False, True}
    assert any(query.get("follow") for _, query in api.requests)


def test_a_pod_that_is_gone_at_once_leaves_its_last_sample(api, runtime):
    put_pod(api, RUNNING)
    api.logs["api-7d9f-old", False] = f"{format_now()} serving\n"
    with collect_logs(api, runtime) as (recording, collector, logs):
        assert [collector.sample_next_pod(), collector.sample_next_pod()] == [1, 0]
        assert logs.empty()
        api.delete("Pod", "shop", "api-7d9f-old")
        recording.step()
        log = logs.get(timeout=60)
    assert "serving" in log.text and "may have written more" in log.describe_origin()


@pytest.mark.parametrize(
    ("tool", "args"),
    [
        ("log_search", {"workload": "api"}),
        ("pod_logs", {"pod": "api-7d9f-old"}),
        ("pod_logs", {"pod": "api"}),
    ],
)
def test_log_reads_include_a_deleted_pod_and_say_so(api, runtime, tool, args):
    api.put("Deployment", "shop", "api", spec={})
    with record(api, runtime.store) as recording:
        recording.recorder.add_log(build_log("login with password=Tr0ub4dor-horse\nFATAL pool is empty"))
        recording.recorder.add_log(
            build_log("an older sample", at=recording.clock.now() - timedelta(minutes=1))
        )
        recording.step()
    evidence = runtime.call_tool(tool, {"namespace": "shop", **args})
    assert "FATAL pool is empty" in evidence.text and "Tr0ub4dor" not in evidence.text
    assert any("from Interlock's history" in limit for limit in evidence.limits)


def test_a_run_that_the_cluster_still_has_is_not_counted_twice(api, runtime):
    put_pod(api, {"restartCount": 1, **RUNNING})
    api.logs["api-7d9f-old", True] = f"{format_now()} FATAL pool is empty\n"
    with record(api, runtime.store) as recording:
        recording.recorder.add_log(build_log("FATAL pool is empty"))
        recording.step()
    assert runtime.call_tool("log_search", {"namespace": "shop", "text": "FATAL"}).data["total"] == 1


def test_without_a_history_a_window_before_all_pods_is_not_zero_lines(api, runtime):
    put_pod(api, RUNNING, name="api-7d9f-new", creationTimestamp=format_now())
    api.logs["api-7d9f-new", False] = f"{format_now()} serving\n"
    evidence = runtime.call_tool(
        "log_search", {"namespace": "shop", "since_minutes": 30, "until_minutes": 10}
    )
    assert "0 log lines" not in evidence.text and "keeps no logs of deleted pods" in evidence.text
