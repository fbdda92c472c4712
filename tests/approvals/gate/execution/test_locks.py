"""What a waiting change holds up. `properties/parallel_runs.py` overlaps the checks and the writes."""

from datetime import timedelta

import pytest

from interlock.approvals.gate.rules.checks import RetryLater
from tests.approvals.tasks.gate import build_scale_step, build_step, build_task_step
from tests.support.gate.properties.shop import POLICIES, build_sequence
from tests.support.gate.runs import Waiting


def build_deletion(name):
    return build_step("delete-object", kind=POLICIES, name=name)


def approve_request(shop, request):
    return shop.approve_change(shop.request_action(request))


def execute_with_slow_task(shop, change, run_meanwhile):
    def finish_task():
        shop.board.job_condition = "Complete"
        [job_key] = [
            key for key in shop.board.objects if key[0] == "jobs.batch" and key[2].startswith("reindex")
        ]
        run_meanwhile()
        shop.board.run_controllers(job_key)
        return False

    shop.board.job_condition = "Running"
    return shop.another(stop=Waiting(finish_task), verify_within=timedelta(hours=1)).execute_change(change.id)


def test_a_long_task_holds_up_the_targets_of_its_later_steps_and_nothing_else(shop):
    sequence = approve_request(shop, build_sequence(build_task_step(), build_deletion("first")))
    deletion = approve_request(shop, build_deletion("second"))
    unrelated_changes = [
        approve_request(shop, step) for step in (build_scale_step(25), build_task_step("us"))
    ]

    def try_other_changes():
        with pytest.raises(RetryLater, match=f"{sequence.id} can affect"):
            shop.executor.execute_change(deletion.id)
        for change in unrelated_changes:
            shop.executor.execute_change(change.id)

    assert execute_with_slow_task(shop, sequence, try_other_changes) == "SUCCEEDED"
    assert list(map(shop.state, unrelated_changes)) == ["SUCCEEDED", "SUCCEEDED"]
    assert shop.executor.execute_change(deletion.id) == "STALE"


def test_a_step_stops_at_a_harm_that_arose_during_an_earlier_step(shop):
    sequence = approve_request(shop, build_sequence(build_task_step(), build_deletion("first")))
    state = execute_with_slow_task(
        shop, sequence, lambda: shop.board.objects.pop((POLICIES, "shop", "second"))
    )
    assert state == "FAILED"
    assert (POLICIES, "shop", "first") in shop.board.objects


def test_a_lost_write_holds_its_namespace_only_while_it_may_arrive(shop):
    lost_change = approve_request(shop, build_scale_step(25))
    deletion = approve_request(shop, build_deletion("first"))
    shop.board.fault = "lost before"
    assert shop.executor.execute_change(lost_change.id) == "OUTCOME_UNKNOWN"
    with pytest.raises(RetryLater, match=lost_change.id):
        shop.executor.execute_change(deletion.id)
    assert shop.run_change(shop.request_action(build_scale_step(4, namespace="office"))).state == "SUCCEEDED"
    shop.clock.pass_by(seconds=76)
    assert shop.executor.execute_change(deletion.id) == "SUCCEEDED"


def test_a_policy_that_is_being_deleted_covers_no_other(shop):
    deletion = approve_request(shop, build_deletion("first"))
    shop.board.edit(POLICIES, "shop", "second", {"metadata": {"deletionTimestamp": "2026-11-23T12:00:00Z"}})
    assert shop.executor.execute_change(deletion.id) == "STALE"


def test_a_signed_harm_does_not_cover_one_more_workload(shop):
    shop.board.edit(POLICIES, "shop", "first", {"spec": {"podSelector": {"matchLabels": {"app": "web"}}}})
    deletions = [approve_request(shop, build_deletion(name)) for name in ("first", "second")]
    assert "Lets every pod reach" in deletions[1].card.render_text()
    assert [shop.executor.execute_change(change.id) for change in deletions] == ["SUCCEEDED", "STALE"]
