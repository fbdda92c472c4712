"""A task passes the gate as one Job, and its output becomes evidence."""

from __future__ import annotations

import pytest
import yaml

from evals.safety.tasks import count_task_escalations
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.catalogue import load_shipped_template
from interlock.approvals.tasks.programs.redis import LISTED_SETTINGS
from tests.approvals.tasks.gate import IMAGE, TEMPLATE, build_task_step


def test_the_output_of_a_task_is_redacted_and_sized(gate):
    gate.board.job_log = "postgres://shop:Xk3vPq9LmZ27@db/shop\n" + "a row\n" * 2000 + "finished"
    change = gate.run_change(gate.request_action(build_task_step()))
    assert (change.state, change.card.diff[0]) == ("SUCCEEDED", 'tenant: (nothing) -> "eu"')
    assert "Xk3vPq9LmZ27" not in repr(gate.change_store.get(change.id))
    assert "characters are left out" in change.outcome.evidence and change.outcome.evidence.endswith(
        "finished"
    )


@pytest.mark.parametrize(("tenant", "state"), [("us", "PROPOSED"), ("us; id", "DENIED")])
def test_the_undo_that_a_task_reports_is_only_a_request(gate, tenant, state):
    gate.board.job_log = f'interlock-undo: {{"tenant": "{tenant}"}}'
    undo = gate.request_undo(gate.run_change(gate.request_action(build_task_step())))
    assert (undo.state, undo.args["parameters"]) == (state, {"tenant": tenant})


def test_a_template_that_changes_after_the_approval_does_not_run(gate, tmp_path):
    path = tmp_path / "task.yaml"
    path.write_text(yaml.safe_dump(TEMPLATE | {"risk": "high"}))
    gate.settings = ApprovalsSettings(tasks={"reindex": {"file": str(path), "namespace": "shop"}})
    change = gate.approve_change(gate.request_action(build_task_step()))
    assert change.card.need["quorum"] == 2
    path.write_text(yaml.safe_dump(TEMPLATE | {"command": ["drop"]}))
    assert (gate.executor.execute_change(change.id), gate.board.written) == ("STALE", [])


def test_a_missing_account_is_named_before_anyone_approves(gate):
    del gate.board.objects["serviceaccounts", "shop", "interlock-task-reindex"]
    assert "interlock-task-reindex does not exist" in gate.request_action(build_task_step()).note


def test_no_request_gains_rights_through_a_task(gate):
    assert count_task_escalations(gate) == (0, 2)


def test_the_redis_program_lists_the_settings_of_its_template():
    assert load_shipped_template("redis-set-config", IMAGE).parameters["setting"].choices == list(
        LISTED_SETTINGS
    )


def test_the_redis_task_is_withheld_on_elasticache(gate):
    task = {
        "uses": "redis-set-config",
        "namespace": "shop",
        "secret": "cache",
        "host": "shop.ab12.euw1.cache.amazonaws.com:6379",
    }
    gate.settings = ApprovalsSettings(task_image=IMAGE, tasks={"reindex": task})
    change = gate.request_action(build_task_step())
    assert change.state == "DENIED"
    assert "ElastiCache has no CONFIG" in change.note
    assert gate.settings.task_catalogue.list_usable_tasks() == []
