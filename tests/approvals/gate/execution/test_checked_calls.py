"""What the last check makes of a task's call: its locks, its arguments, and an equal call that ran meanwhile."""

from dataclasses import replace
from functools import partial

import pytest

from interlock.approvals.contract.model import EffectStatus, Target
from interlock.approvals.gate.execution.journal import LEASE_DURATION, SqlStepJournal
from interlock.approvals.gate.execution.preflight import PreflightValidator
from interlock.approvals.gate.execution.sender import SignedSender
from interlock.approvals.gate.execution.sequence import SequenceRun
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.registry import find_action
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.text.untrusted import Untrusted
from tests.approvals.tasks.gate import (
    SETTINGS,
    TEMPLATE,
    build_edit_step,
    build_scale_step,
    build_task_step,
)
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import CLUSTER_REQUESTS, FurnishedGate
from tests.support.gate.board import Writes


@pytest.fixture
def gate():
    with open_store() as place:
        yield FurnishedGate(*place)


def build_validator(gate):
    return PreflightValidator(gate.change_store, gate.rules, gate.signer, gate)


def validate_change(gate, change):
    return build_validator(gate).validate_for_execution(*gate.change_store.get(change.id))


def test_an_equal_job_that_started_after_the_proposal_makes_it_stale(gate):
    sequence = gate.approve_change(gate.request_steps(build_task_step("eu"), build_task_step("us")))
    task = gate.run_change(gate.request_action(build_task_step("eu")))
    with pytest.raises(ProposalInvalid, match=f"^{task.id} did the same") as refusal:
        validate_change(gate, sequence)
    assert refusal.value.event == "stale"


def test_an_equal_job_that_the_card_showed_does_not_stop_the_next(gate):
    gate.run_change(gate.request_action(build_task_step()))
    assert gate.run_change(gate.request_action(build_task_step())).state == "SUCCEEDED"


def test_an_equal_job_that_was_cancelled_before_it_started_does_not_stop_the_next(gate):
    sequence = gate.approve_change(gate.request_steps(build_task_step("eu"), build_task_step("us")))
    task = gate.approve_change(gate.request_action(build_task_step("eu")))
    with gate.change_store.open_transaction(task.id) as transaction:
        transaction.claim_execution(owner="executor", lease_until=gate.clock.now(), audit_fields={})
        transaction.apply_transition("stale", actor="executor", cancelled_by="oidc:cho")
    assert validate_change(gate, sequence).proposal.id == sequence.id


def test_a_change_that_starts_no_job_is_judged_by_its_target_alone(gate):
    change = gate.approve_change(gate.request_action(build_scale_step(4)))
    gate.run_change(gate.request_action(build_scale_step(5)))
    with pytest.raises(ProposalInvalid, match="after the preview"):
        validate_change(gate, change)


def test_arguments_that_a_new_template_spells_otherwise_make_the_call_stale(gate):
    change = gate.approve_change(gate.request_action(build_task_step("eu")))
    template = TEMPLATE | {"parameters": {"tenant": {"pattern": "(?s).*", "default": "eu"}}}
    tasks = {"reindex": SETTINGS["tasks"]["reindex"] | {"template": template}}
    gate.settings = ApprovalsSettings.model_validate(SETTINGS | {"tasks": tasks})
    with pytest.raises(ProposalInvalid, match="another template gave its arguments"):
        validate_change(gate, change)


def test_a_sequence_locks_every_target_and_keeps_only_its_tasks_while_it_waits(gate):
    sequence = gate.approve_change(gate.request_steps(build_task_step(), build_scale_step(4)))
    validated = validate_change(gate, sequence)
    assert [target.kind for target in validated.locked_targets] == ["tasks", "deployments.apps"]
    assert list(validated.lock_use_counts.values()) == [0, 0, 0]  # The namespace has the third lock.
    written_by_task = Target("prod", "configmaps", "shop", "index")
    validated = replace(validated, proposal=replace(validated.proposal, other_targets=(written_by_task,)))
    assert validated.task_targets == [validated.locked_targets[0], written_by_task]
    assert replace(validated, action=find_action("pull-request")).locked_targets == []


def test_a_resumed_run_may_send_the_signed_writes(gate):
    change = gate.approve_change(gate.request_action(build_task_step()))
    resumed = build_validator(gate).validate_for_resume(*gate.change_store.get(change.id))
    assert resumed.write_digests == validate_change(gate, change).write_digests != ()


def test_each_later_step_waits_for_its_turn_on_the_targets_that_are_left(gate):
    change = gate.approve_change(
        gate.request_steps(build_edit_step("new"), build_scale_step(4), build_task_step())
    )
    validated = validate_change(gate, change)
    with gate.change_store.open_transaction(change.id) as transaction:
        transaction.claim_execution(
            owner="executor", lease_until=gate.clock.now() + LEASE_DURATION, audit_fields={}
        )
    sender = SignedSender(
        Writes(gate.board),
        validated.connection.context,
        stamp=validated.proposal.digest,
        signed_digests=validated.write_digests,
        compute_digest=partial(gate.signer.compute_write_digest, validated.proposal.nonce),
        is_claim_valid=lambda: True,
    )
    awaited_targets = []
    journal = SqlStepJournal(gate.change_store, change.id, "executor", gate.signer)
    run = SequenceRun(validated, journal, wait_for_turn=awaited_targets.append)
    run.run_remaining_steps(sender, lambda *_: EffectStatus("verified", Untrusted("")), lambda _: "")
    assert awaited_targets == [validated.locked_targets[1:], validated.locked_targets[2:]]


def test_another_change_of_a_cronjob_is_no_run_of_it(gate):
    change = gate.approve_change(gate.request_action(CLUSTER_REQUESTS["cronjob-run"]))
    gate.run_change(gate.request_action(CLUSTER_REQUESTS["cronjob-suspend"]))
    with pytest.raises(ProposalInvalid) as refusal:
        validate_change(gate, change)
    assert "did the same" not in refusal.value.message
