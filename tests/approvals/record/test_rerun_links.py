"""A rerun names its Job, and the change that started that Job."""

from contextlib import closing

import pytest

from interlock.approvals.record.relations import Rerun
from interlock.core.store import open_default_sqlite_store
from tests.approvals.tasks.gate import build_step
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import FurnishedGate


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        yield FurnishedGate(store, tmp_path)


def rerun_job(gate, name):
    change = gate.approve_change(gate.request_action(build_step("rerun-job", name=name)))
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    return change


def test_a_rerun_of_a_rerun_is_linked_in_both_directions(gate):
    first = rerun_job(gate, "failed")
    assert first.reruns == (Rerun("failed"),)
    job_name = f"failed-{first.digest[:10]}"
    failure = {"status": {"conditions": [{"type": "Failed", "status": "True"}]}}
    gate.board.edit("jobs.batch", "shop", job_name, failure)
    second = rerun_job(gate, job_name)
    assert second.to_json()["reruns"] == [{"job": job_name, "change": first.id}]
    assert gate.change_client.get_redacted_change(first.id).rerun_by == (second.id,)
