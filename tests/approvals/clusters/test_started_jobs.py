"""What Interlock says of a Job that it starts."""

from dataclasses import FrozenInstanceError
from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.actions.cronjob_run import ACTIONS
from interlock.approvals.clusters.job_endings import JobEnding, judge_job_events, read_deleted_job_ending
from interlock.approvals.clusters.job_starts import describe_node_access, list_cronjob_warnings
from interlock.approvals.contract.model import Target, UndoRequest
from interlock.approvals.contract.writes import Create
from interlock.approvals.gate.targets import Operation
from interlock.approvals.registry import find_action
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.text.untrusted import Untrusted
from tests.support.gate.board import Board

[ACTION] = ACTIONS
INTENT = SimpleNamespace(target=Target("prod", "cronjobs.batch", "shop", "nightly"), digest="abc")
SUBJECT = "The Job shop/nightly-abc"


def format_job_sentence(effect):
    return effect.job.format_sentence() if effect.job else ""


@pytest.mark.parametrize(
    ("condition", "reason", "state", "note", "is_watched"),
    [
        ("Suspended", "", "verified", "", True),
        ("Complete", "", "verified", f"{SUBJECT} completed", False),
        ("Failed", "DeadlineExceeded", "failed", f"{SUBJECT} failed: DeadlineExceeded", True),
        ("Failed", "free text", "failed", f"{SUBJECT} failed", True),
        (None, "", "verified", f"{SUBJECT} is gone, and how it ended is not known", False),
    ],
)
def test_the_job_with_the_stamp_is_judged_by_its_condition(condition, reason, state, note, is_watched):
    context = SimpleNamespace(cluster=Board())
    context.cluster.put("jobs.batch", "shop", "other", kind="Job")
    if condition:
        status = {"conditions": [{"type": condition, "status": "True", "reason": reason}]}
        metadata = {"annotations": {PROPOSAL_ANNOTATION: "abc"}}
        context.cluster.put("jobs.batch", "shop", "nightly-abc", kind="Job", metadata=metadata, status=status)
    effect = ACTION.check_effect(None, context, INTENT)
    assert (effect.state, format_job_sentence(effect)) == (state, note)
    assert effect.evidence == Untrusted(note or "Job shop/nightly-abc is running")
    assert [job.name for job in ACTION.list_pods_to_monitor(None, context, INTENT)] == [
        "nightly-abc"
    ] * is_watched


def test_a_deleted_job_is_judged_by_its_own_events():
    board = Board()
    for name, reason in (("other", "DeadlineExceeded"), ("a", "Completed")):
        board.put("events", "shop", name, involvedObject={"kind": "Job", "name": name}, reason=reason)
    assert read_deleted_job_ending(board, "shop", "a") == JobEnding("succeeded", "")
    board.down = True
    assert read_deleted_job_ending(board, "shop", "a") == JobEnding("unknown")
    for reason in (
        "BackoffLimitExceeded",
        "DeadlineExceeded",
        "FailedIndexes",
        "MaxFailedIndexesExceeded",
        "PodFailurePolicy",
    ):
        assert judge_job_events(["FailedCreate", reason]) == JobEnding("failed", reason)
    with pytest.raises(FrozenInstanceError):
        JobEnding("failed").outcome = "succeeded"


@pytest.mark.parametrize(
    ("spec", "active_count", "warning"),
    [
        ({}, 1, None),
        ({"concurrencyPolicy": "Allow"}, 1, None),
        ({"concurrencyPolicy": "Forbid"}, 0, None),
        ({"concurrencyPolicy": "Forbid"}, 2, "2 of its Jobs run now, and its concurrencyPolicy is Forbid"),
        ({"suspend": True}, 0, "the CronJob a is suspended, and this runs it anyway"),
    ],
)
def test_a_card_says_why_the_cronjob_would_start_no_job(spec, active_count, warning):
    cronjob = KubeObject({"metadata": {"name": "a"}, "spec": spec, "status": {"active": [{}] * active_count}})
    assert list_cronjob_warnings(cronjob) == ((warning,) if warning else ())


def test_a_job_names_its_access_to_the_node_and_has_no_undo():
    body = {"kind": "Job", "spec": {"template": {"spec": {"hostPID": True}}}}
    [reason] = describe_node_access(Create("jobs.batch", "shop", "a", body))
    assert reason.startswith("the Job has ") and "the node's processes" in reason
    assert ACTION.build_undo_request(None, None, "") == UndoRequest(
        None, reason="what a Job did is not undone by deleting it"
    )
    assert ACTION.undo_description.startswith("nothing") and ACTION.effect_description.startswith(
        "the Job was"
    )
    assert ACTION.waiting_template.format("a").startswith("the Job of a was created")


@pytest.mark.parametrize(
    ("reason", "state", "phrase"),
    [("Completed", "verified", "completed"), ("Pulled", "failed", "is gone, and how it ended is not known")],
)
def test_no_later_step_builds_on_a_deleted_task_unless_it_is_known_to_have_completed(reason, state, phrase):
    action, context = find_action("run-task"), SimpleNamespace(cluster=Board())
    args = action.parse_args({"cluster": "prod", "namespace": "shop", "task": "nightly"})
    context.cluster.put(
        "events", "shop", "a", involvedObject={"kind": "Job", "name": "nightly-abc"}, reason=reason
    )
    effect = action.check_effect(args, context, INTENT)
    assert (effect.state, format_job_sentence(effect)) == (state, f"{SUBJECT} {phrase}")
    assert effect.evidence == Untrusted(f"{SUBJECT} {phrase}")
    declared_args = args.model_copy(update={"seen_target": "a"})
    assert action.check_effect(declared_args, context, INTENT).state == "unknown"


@pytest.mark.parametrize(
    ("condition", "state", "phrase"), [("Complete", "verified", "completed"), ("Failed", "failed", "failed")]
)
def test_a_task_says_how_its_job_ended(condition, state, phrase):
    action, context = find_action("run-task"), SimpleNamespace(cluster=Board())
    args = action.parse_args({"cluster": "prod", "namespace": "shop", "task": "nightly"})
    status, metadata = (
        {"conditions": [{"type": condition, "status": "True"}]},
        {"annotations": {PROPOSAL_ANNOTATION: "abc"}, "labels": {"interlock.io/task": "nightly"}},
    )
    context.cluster.put("jobs.batch", "shop", "nightly-abc", kind="Job", metadata=metadata, status=status)
    effect = action.check_effect(args, context, INTENT)
    assert (effect.state, format_job_sentence(effect)) == (state, f"{SUBJECT} {phrase}")


def test_a_task_a_cronjobs_run_and_a_rerun_start_a_job():
    actions = ("run-task", "cronjob-run", "rerun-job", "delete-job")
    assert [Operation(action, INTENT.target).starts_program for action in actions] == [
        True,
        True,
        True,
        False,
    ]
