"""Every Job that a change starts reports its end. Each step is taken by a new worker, as after a restart."""

from contextlib import closing
from dataclasses import replace
from types import SimpleNamespace

import pytest
from sqlalchemy import update

from interlock.agent.changes.follow_up.job_end import list_started_jobs, poll_job_ends
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.team.notes.about_change import list_notes_about_change
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.core.errors import Forbidden, NotFound, Unreachable
from interlock.core.identity import Principal
from interlock.core.policy.restricted_text import RestrictedText
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.tables import change as change_table
from interlock.surfaces.slack.change_status import describe_request_outcome, describe_setback
from interlock.surfaces.slack.changes import build_change_message
from tests.approvals.tasks.gate import build_edit_step, build_step, build_task_step
from tests.fakes.changing import ANA, BO
from tests.fakes.slack_rules import shown
from tests.support.database.migrated import migrated
from tests.support.fix_threads import build_cluster, get_last_text, open_thread  # noqa: F401 - a fixture
from tests.support.gate.action_cases import FurnishedGate

RERUN = build_step("rerun-job", name="failed")
RUN = build_step("cronjob-run", name="nightly")
STEPS = {"action": "steps", "args": {"steps": [build_edit_step("new"), RUN, RERUN]}}


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        yield FurnishedGate(store, tmp_path)


def run_change(gate, request):
    change = gate.approve_change(gate.request_action(request))
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    return gate.change_client.get_redacted_change(change.id)


def build_status(condition):
    return {"conditions": [{"type": condition, "status": "True", "reason": "DeadlineExceeded"}]}


@pytest.mark.parametrize("request_args", [RERUN, RUN, STEPS])
def test_the_followed_jobs_are_those_that_the_executor_created(gate, request_args):
    old_keys = set(gate.board.objects)
    change = run_change(gate, request_args)
    created_names = {name for kind, _, name in gate.board.objects.keys() - old_keys if kind == "jobs.batch"}
    assert {job.name for job in list_started_jobs(change)} == created_names


@pytest.mark.parametrize(
    ("last_reading", "outcome"),
    [
        (build_status("Complete"), "succeeded"),
        (build_status("Failed"), "failed"),
        (NotFound("deleted"), "unknown"),
        (Forbidden("no right"), "unknown"),
    ],
)
def test_only_the_jobs_own_condition_ends_it_and_a_failed_read_is_no_news(gate, last_reading, outcome):
    gate.board.landed = lambda key: gate.board.objects[key].update(status={})
    change = run_change(gate, RERUN)
    progress = Progress()
    for reading in ({"active": 1}, Unreachable("down"), {"succeeded": 1}, last_reading):

        def call_tool(name, args, reading=reading):
            if isinstance(reading, Exception):
                raise reading
            return SimpleNamespace(data={"status": reading})

        assert progress.request_outcome in ("", "awaited")
        assert not describe_request_outcome(replace(change, follow_up=progress.to_follow_up()), hidden=False)
        progress = poll_job_ends(change, progress, call_tool, gate.clock.now())
    assert (progress.request_outcome, len(progress.milestones), progress.waiting) == (outcome, 2, "")


@pytest.mark.parametrize("action", ["cronjob-run", "rerun-job"])
@pytest.mark.parametrize(
    ("condition", "result", "ending"),
    [
        ("Complete", "succeed", "completed"),
        ("Failed", "succeed", "failed: DeadlineExceeded"),
        ("Failed", "fail", "failed: DeadlineExceeded"),
    ],
)
def test_the_thread_and_the_page_say_how_the_job_ended(open_thread, action, condition, result, ending):  # noqa: F811
    cluster = build_cluster()
    cluster.add("Job", "jobs", "train-0123456789", "shop", {"spec": {}, "status": build_status(condition)})
    thread = open_thread(cluster)
    thread.symptom = SymptomToEnd()
    change_id = thread.request((action, {"name": "train"}))
    with thread.runtime.store.write() as connection:
        connection.execute(update(change_table).values(digest="0123456789".ljust(64, "0")))
    thread.move(change_id, "propose", "approve", "claim", result)
    change = thread.clock.passes(1, change_id)
    assert get_last_text(change) == f"The Job shop/train-0123456789 {ending}."
    assert describe_request_outcome(change, hidden=False) == f"{change.id}: {get_last_text(change)}"
    assert "train" not in describe_request_outcome(change, hidden=True)


@pytest.mark.parametrize("is_restricted", [False, True])
def test_a_card_says_who_suspended_the_cronjob_and_why(open_thread, is_restricted):  # noqa: F811
    thread = open_thread(build_cluster().cron_job("nightly", "shop", "0 3 * * *", suspended=True))
    client = thread.runtime.approvals.change_client
    reason = RestrictedText("bad data", ANA, ({"tool": "unknown"},)) if is_restricted else "bad data"
    args = {"cluster": "toy", "namespace": "shop", "name": "nightly"}
    suspension = client.request_change(Principal(ANA), "cronjob-suspend", args, reason=reason)
    thread.move(suspension.id, "propose", "approve", "claim", "succeed")
    run_id = thread.request(("cronjob-run", {"name": "nightly"}))
    thread.move(run_id, "propose")
    (note,) = list_notes_about_change(thread.runtime, [Principal(BO)], thread.read(run_id))
    assert (note.principal, "bad data" in note.text) == (ANA, not is_restricted)
    thread.move(
        thread.request(("cronjob-resume", {"name": "nightly"})), "propose", "approve", "claim", "succeed"
    )
    assert list_notes_about_change(thread.runtime, [Principal(BO)], thread.read(run_id)) == []


@pytest.mark.parametrize("request_args", [RERUN, RUN, build_task_step()], ids=["rerun", "run", "task"])
@pytest.mark.parametrize(
    ("condition", "event_reason", "ending"),
    [
        ("Complete", "", "completed"),
        ("Failed", "", "failed: DeadlineExceeded"),
        ("", "Completed", "completed"),
        ("", "BackoffLimitExceeded", "failed: BackoffLimitExceeded"),
        ("", "FailedCreate", "is gone, and how it ended is not known"),
    ],
)
def test_a_job_that_ends_or_vanishes_at_once_is_reported_as_it_ended(
    gate, request_args, condition, event_reason, ending
):
    def end_job(key):
        job = gate.board.objects.get(key)
        if condition:
            job["status"] = build_status(condition)
        else:
            del gate.board.objects[key]
            subject = {"kind": "Job", "name": key[2]}
            gate.board.put("events", key[1], "last", involvedObject=subject, reason=event_reason)

    def call_tool(name, args):
        raise NotFound("deleted")

    gate.board.landed = end_job
    change = gate.approve_change(gate.request_action(request_args))
    gate.executor.execute_change(change.id)
    change = gate.change_client.get_redacted_change(change.id)
    if list_started_jobs(change):
        progress = poll_job_ends(change, Progress(), call_tool, gate.clock.now())
        change = replace(change, follow_up=progress.to_follow_up())
    reply = describe_request_outcome(change, hidden=False)
    assert reply.startswith(f"{change.id}: The Job ")
    assert ending in reply
    assert not describe_setback(change, hidden=False)
    for is_hidden in (False, True):
        card = build_change_message(change, "", hidden=is_hidden)
        texts = f"{card} {describe_request_outcome(change, hidden=is_hidden)}"
        texts = texts.replace("Job failed again", "").replace("shop/failed", "")  # The Job's name.
        assert ("failed" in texts.lower()) is ending.startswith("failed")
        assert "effect" not in texts


@pytest.mark.parametrize("condition", ["Failed", "Complete"])
def test_only_a_failed_jobs_last_lines_are_told_and_only_to_readers_of_its_log(open_thread, condition):  # noqa: F811
    lines = [f"row {number}" for number in range(9)]
    thread = open_thread(build_cluster().run("train", "shop", 600, condition, *lines))
    thread.symptom = SymptomToEnd()
    change_id = thread.request(("cronjob-run", {"name": "train"}))
    with thread.runtime.store.write() as connection:
        connection.execute(update(change_table).values(digest="28999400"))
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    assert "row" not in get_last_text(thread.clock.passes(1, change_id))
    answers = [turn.answer for turn in list_follow_up_turns(thread.runtime, change_id)]
    log_answers = [answer for answer in answers if "row 8" in answer.brief and "row 3" not in answer.brief]
    assert len(log_answers) == (condition == "Failed")
    assert all("pod_logs" in str(answer.calls) for answer in log_answers)


def test_a_success_shows_only_what_cannot_be_undone_and_a_failure_every_step(gate):
    change = run_change(gate, STEPS)
    text = shown(dict(build_change_message(change, "")))
    assert "step 2 cannot be undone" in text
    assert not [words for words in ("step 1,", "(1)", "read back", "jobs.batch") if words in text]
    assert "step 1," in shown(dict(build_change_message(replace(change, state="FAILED"), "")))


def test_steps_in_several_namespaces_name_them_and_no_internal_name():
    steps = [
        {"action": "delete-job", "args": {"name": "seed", "namespace": name}} for name in ("prod", "test")
    ]
    assert describe_change_request("steps", {"steps": steps}) == (
        "delete the Job seed in prod, then delete the Job seed in test"
    )
