"""A declared request passes the gate as a task, and its call is sent at most once."""

from __future__ import annotations

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from interlock.agent.setup.doctor.checks import run_health_checks
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.tasks.actions.run_task import RunTaskArgs
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.identity import Principal
from tests.fakes.changing import ANA, BO, CY, DEE
from tests.fakes.http_service import Reply
from tests.fakes.job_kube import WRITE_TOKEN, get_program_argument
from tests.support.declared_requests import ARGS, ENDED, PARAMETERS, open_harness

pytestmark = pytest.mark.system

__all__ = ["open_harness"]

_RUN_POD = """import os, pathlib, sys
from interlock.approvals.tasks.programs.send_request import send_request
send_request(sys.argv[1], os.environ, pathlib.Path(sys.argv[2]))"""
_CY_READS_NO_RUNS = f"""@id("no-runs") forbid(principal == Interlock::Person::"{CY}", action, resource)
when {{ context has tool && context.tool == "platform_runs" }};"""


def test_the_approved_call_is_sent_once_with_the_login_of_the_job(open_harness):
    desk = open_harness()
    change = desk.request_retry()
    card_text = desk.client.get(Principal(BO), change.id).card.render_text()
    assert f"POST {desk.airflow.url}/api/v2/dags/training/clearTaskInstances" in card_text
    assert '"task_ids": ["fit"]' in card_text and ENDED in card_text
    assert change.card.undone_by == "nothing"
    assert {request.headers["authorization"] for request in desk.airflow.requests} == {
        "Bearer invented-read-token"
    }
    assert desk.run_change(change).state == "SUCCEEDED"
    (call,) = desk.airflow.calls
    assert (call.headers["authorization"], call.json["dag_run_id"]) == (
        f"Bearer {WRITE_TOKEN}",
        PARAMETERS["run"],
    )


def test_only_readers_of_the_source_see_the_target_or_request_the_call(open_harness):
    desk = open_harness(extra_policy=_CY_READS_NO_RUNS)
    change = desk.request_retry(conversation="cv_1")
    with desk.runtime.store.read() as connection:
        events = connection.exec_driver_sql("SELECT event FROM outbox").all()
    assert events and ENDED not in repr([events, change.to_json(), desk.kube.jobs])
    for person in (CY, DEE):
        with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
            desk.client.get(Principal(person), change.id)
    assert "readers of platform:airflow see them" in change.card.render_text()
    assert ENDED in repr(desk.client.select_shared_view(change, [Principal(ANA), Principal(BO)]))
    assert ENDED not in repr(desk.client.select_shared_view(change, [Principal(ANA), Principal(CY)]))
    with pytest.raises(PolicyDenied, match="you may not read platform:airflow"):
        desk.request_retry(CY)


def test_of_a_refusal_only_the_status_is_kept(open_harness):
    desk = open_harness()
    desk.airflow.call_reply = Reply.of({"detail": "the merger is on hold"}, 409)
    change = desk.run_change(desk.request_retry())
    assert "status 409" in change.outcome.evidence
    assert "merger" not in repr([desk.kube.log, change.to_json()])


def test_requests_for_the_same_call_join_although_their_digest_keys_differ(open_harness):
    desk = open_harness()
    desk.airflow.ended = "finance@corp.example"
    first_change = desk.request_retry()
    assert desk.request_retry(BO).id == first_change.id
    other_change = desk.request_retry(parameters=PARAMETERS | {"task": "publish"})
    assert other_change.id != first_change.id
    assert "another address" not in other_change.card.render_text()


def test_the_card_warns_if_the_source_has_another_address_than_the_call(open_harness):
    def move_call(settings):
        settings["approvals"]["tasks"]["retry"]["request"]["url"] += "/staging"

    assert (
        "at another address than that of the call"
        in open_harness(move_call).request_retry().card.render_text()
    )


def test_a_field_with_a_secret_is_not_stored(open_harness):
    desk = open_harness()
    desk.airflow.ended = "postgres://shop:Xk3vPq9LmZ27@db/shop"
    change = desk.run_change(desk.request_retry())
    assert change.state == "SUCCEEDED"
    assert "Xk3vPq9LmZ27" not in repr(desk.runtime.approvals.change_store.get(change.id))


def test_a_request_that_cannot_work_is_refused_before_the_approval(open_harness):
    desk = open_harness()
    with pytest.raises(BadInput, match="dag must be one of training"):
        desk.request_retry(parameters=PARAMETERS | {"dag": "payroll"})
    with pytest.raises(BadInput, match="reads seen_target itself"):
        desk.request_retry(seen_target={"declaration": "a" * 64, "fields": {}})
    steps = {"cluster": "toy", "steps": [{"action": "run-task", "args": ARGS}]}
    assert "not as a step" in desk.client.request_change(Principal(ANA), "steps", steps, reason="a fix").note
    steps["steps"][0]["args"] = desk.client.find_declared_request(desk.request_retry()).model_dump()
    with pytest.raises(BadInput, match="cannot be a step"):
        desk.client.request_change(Principal(ANA), "steps", steps, reason="a fix")
    desk.airflow.state = "running"
    with pytest.raises(BadInput, match="task_state must be failed"):
        desk.request_retry()
    desk.airflow.read_status = 404
    with pytest.raises(InterlockError, match="airflow answered 404"):
        desk.request_retry()


def test_the_doctor_names_what_a_request_lacks(open_harness):
    desk = open_harness(lambda settings: settings["approvals"]["tasks"]["retry"]["request"].pop("choices"))
    assert "add {dag: [...]} to request.choices" in repr(list(run_health_checks(desk.runtime)))


def test_the_arguments_of_other_tasks_are_stored_as_before():
    assert "seen_target" not in RunTaskArgs.model_validate(ARGS).model_dump()


def test_a_target_that_changed_after_the_request_gets_no_call(open_harness):
    desk = open_harness()
    change = desk.request_retry()
    desk.airflow.attempt = 2
    change = desk.run_change(change)
    assert (change.state, change.outcome.changed, desk.airflow.calls) == ("FAILED", False, [])
    assert "no longer as the card showed it" in render_change_text(change, "")


def test_a_job_that_cannot_create_its_event_sends_nothing(open_harness):
    desk = open_harness()
    desk.kube.event_status = 403
    change = desk.run_change(desk.request_retry())
    assert (change.state, desk.airflow.calls) == ("FAILED", [])
    assert "interlock tasks manifests" in change.outcome.evidence


@pytest.mark.parametrize(
    ("reply", "state"),
    [
        (Reply.of({"detail": f"{WRITE_TOKEN} may not"}, 403), "FAILED"),
        (Reply(503, headers={"retry-after": "0"}), "OUTCOME_UNKNOWN"),
        (Reply(307, headers={"location": "/elsewhere"}), "OUTCOME_UNKNOWN"),
        (Reply(200, headers={"transfer-encoding": "chunked", "connection": "close"}), "OUTCOME_UNKNOWN"),
    ],
    ids=["refused", "busy", "redirected", "lost"],
)
def test_no_answer_causes_a_second_call(open_harness, reply, state):
    desk = open_harness()
    desk.airflow.call_reply = reply
    change = desk.run_change(desk.request_retry())
    assert WRITE_TOKEN not in desk.kube.log
    desk.runtime.approvals.executor.recover_abandoned_changes()
    desk.kube.jobs.clear()
    desk.runtime.approvals.executor.recover_abandoned_changes()
    assert (desk.client.get_redacted_change(change.id).state, len(desk.airflow.calls)) == (state, 1)


def test_an_executor_that_misses_the_answer_to_its_job_starts_no_second_one(open_harness):
    desk = open_harness()
    desk.kube.job_status = 504
    change = desk.run_change(desk.request_retry())
    desk.runtime.approvals.executor.recover_abandoned_changes()
    assert desk.client.get_redacted_change(change.id).state == "SUCCEEDED"
    assert (len(desk.kube.jobs), len(desk.airflow.calls)) == (1, 1)


def test_two_pods_of_one_job_send_one_call(open_harness):
    desk = open_harness()
    desk.kube.runs_jobs = False
    desk.run_change(desk.request_retry())
    with ThreadPoolExecutor() as pool:
        endings = list(pool.map(lambda suffix: desk.kube.run_pod(desk.kube.jobs[0], suffix), "ab"))
    assert (sorted(exit_code for exit_code, _ in endings), len(desk.airflow.calls)) == ([0, 1], 1)


def test_a_pod_that_is_killed_at_any_step_and_replaced_never_sends_twice(open_harness):
    desk = open_harness()
    desk.kube.runs_jobs = False
    desk.run_change(desk.request_retry())
    (job,) = desk.kube.jobs
    command = [sys.executable, "-c", _RUN_POD, get_program_argument(job), str(desk.kube.account_folder)]
    call_counts = []
    for last_step in (1, 3, 4, 6, 7):  # The Job sends six reads, and then the call.
        desk.airflow.requests.clear()
        desk.kube.events.clear()
        pod = subprocess.Popen(command, env=desk.kube.build_pod_environment(job))

        def kill_pod(_, pod=pod, last_step=last_step):
            if len(desk.airflow.requests) == last_step:
                pod.kill()
                pod.wait()

        desk.airflow.on_request = kill_pod
        assert pod.wait() == -9
        desk.kube.run_pod(job, "bbbbb")
        call_counts.append(len(desk.airflow.calls))
    assert call_counts == [0, 0, 0, 0, 1]
