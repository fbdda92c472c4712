"""The history in a running service: replicas, the doctor and backups."""

import threading
from contextlib import ExitStack, closing, contextmanager

import pytest

from interlock.agent.setup.composition.cluster_watches import ClusterWatches
from interlock.agent.setup.doctor.history import check_history_health
from interlock.core.clock import SystemClock
from interlock.core.history.store import HistoryStore
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.backup import restore_database_backup, write_database_backup
from tests.core.history.recording import open_product, put_config_map, record
from tests.support.database.migrated import migrated

HISTORY = {"enabled": True, "log_samples_per_minute": 0}


@pytest.mark.system
@contextmanager
def watch_clusters(runtime):
    queue = WorkQueue(runtime.store, SystemClock())
    watches = ClusterWatches(runtime, queue)
    watches.start()
    queue.start()
    try:
        yield
    finally:
        queue.stop()
        watches.stop()


def test_one_replica_records_and_the_other_takes_over(api, tmp_path):
    put_config_map(api, {"POOL": "20"})
    with (
        open_product(api, tmp_path, history=HISTORY) as first,
        open_product(api, tmp_path, history=HISTORY) as second,
    ):
        replicas = []
        for runtime in (first, second):
            has_started = threading.Event()
            runtime.audit.observe(
                lambda entry, event=has_started: entry.kind == "history.started" and event.set()
            )
            replicas.append((runtime, has_started))
        (leader, has_leader_started), (follower, has_follower_started) = replicas
        with ExitStack() as follower_stack:
            with watch_clusters(leader):
                assert has_leader_started.wait(60)
                follower_stack.enter_context(watch_clusters(follower))
                assert not has_follower_started.is_set()
            has_taken_over = has_follower_started.wait(15)
        assert has_taken_over


def test_the_doctor_says_whether_the_history_is_being_recorded(api, tmp_path):
    with open_product(api, tmp_path, history=HISTORY) as runtime:
        assert [
            (health.state, "configmaps" in health.detail) for health in check_history_health(runtime)
        ] == [("warn", True)]
        with record(api, runtime.store):
            assert [health.state for health in check_history_health(runtime)] == ["ok"]


def test_a_backup_has_the_history(api, runtime, tmp_path):
    put_config_map(api, {"POOL": "20"})
    with (
        record(api, runtime.store),
        closing(open_default_sqlite_store(migrated(tmp_path / "new"))) as new_store,
    ):
        write_database_backup(runtime.store, tmp_path / "backup")
        restore_database_backup(new_store, tmp_path / "backup")
        old_records, new_records = (
            HistoryStore(store, "prod").list_current_versions("configmaps", "")
            for store in (runtime.store, new_store)
        )
    assert new_records == old_records != []
