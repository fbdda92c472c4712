"""A failure that stays on record is a past event, and never shows that a change did not help."""

from datetime import timedelta

import pytest
from sqlalchemy import update

from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.store.tables import change as change_table
from tests.support.fix_threads import (  # noqa: F401 - a fixture
    BROKEN,
    EDIT_SETTINGS,
    build_cluster,
    choose_start_time,
    get_last_text,
    open_thread,
)

pytestmark = pytest.mark.system


def open_thread_with_failed_job(open_thread, failed_minute=-5):  # noqa: F811
    failed_at = f"{choose_start_time() + timedelta(minutes=failed_minute):%Y-%m-%dT%H:%M:%SZ}"
    cluster = build_cluster()
    for name, kind in (("export", "Failed"), ("export-0123456789", "Complete")):
        condition = {"type": kind, "status": "True", "lastTransitionTime": failed_at}
        status = {"conditions": [condition | {"reason": "BackoffLimitExceeded"}], "startTime": failed_at}
        cluster.add("Job", "jobs", name, "shop", {"spec": {}, "status": status})
    thread = open_thread(cluster)
    thread.symptom = SymptomToEnd(kind="job_failed", subjects=("Job shop/export",))
    return thread


def wait_for_verdict(thread, change_id):
    for _ in range(8):
        change = thread.clock.passes(2, change_id)
    return change


def test_the_end_of_a_rerun_is_its_verdict_although_the_old_job_stays_failed(open_thread):  # noqa: F811
    thread = open_thread_with_failed_job(open_thread)
    change_id = thread.request(("rerun-job", {"name": "export"}))
    with thread.runtime.store.write() as connection:
        connection.execute(update(change_table).values(digest="0123456789".ljust(64, "0")))
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    change = wait_for_verdict(thread, change_id)
    assert get_last_text(change) == "The Job shop/export-0123456789 completed."
    assert not change.follow_up.waiting


@pytest.mark.parametrize(("failed_minute", "stage"), [(-5, "unknown"), (1, "not_helped")])
def test_only_a_run_that_fails_after_a_change_counts_against_it(open_thread, failed_minute, stage):  # noqa: F811
    thread = open_thread_with_failed_job(open_thread, failed_minute)
    assert wait_for_verdict(thread, thread.execute(EDIT_SETTINGS)).follow_up.stage == stage


@pytest.mark.parametrize(
    ("query", "later_value", "stage"),
    [
        ("sum(kube_pod_container_status_restarts_total)", BROKEN, "unknown"),
        ("sum(kube_pod_container_status_restarts_total)", BROKEN + 5, "not_helped"),
        ("kube_job_status_failed", BROKEN, "unknown"),
        ("increase(kube_pod_container_status_restarts_total[1m])", BROKEN, "not_helped"),
    ],
)
def test_a_count_of_past_failures_counts_only_if_it_rises(open_thread, query, later_value, stage):  # noqa: F811
    thread = open_thread(build_cluster())
    thread.query = f"{query} or orders_waiting"  # The store answers only for this name.
    change_id = thread.execute(EDIT_SETTINGS)
    thread.wait(BROKEN, 2, 2)
    thread.wait(later_value, 2)
    assert wait_for_verdict(thread, change_id).follow_up.stage == stage
