"""The thread follows what a declared request started, and a model can offer the request."""

from __future__ import annotations

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.follow_up.worker import FollowUpWorker
from interlock.agent.offers.requests import request_offered_change
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from interlock.surfaces.slack.changes import build_change_message
from tests.agent.fixes.conftest import ask
from tests.fakes.changing import ANA
from tests.support.declared_requests import ARGS, ENDED, open_desk
from tests.support.follow_ups import FollowUpClock

__all__ = ["open_desk"]


def read_message(clock, change, minutes=3):
    return build_change_message(clock.passes(minutes, change.id), "")["text"]


def test_only_the_new_attempt_decides_the_outcome(open_desk):
    desk = open_desk()
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    assert read_message(clock, change).startswith("Waits for the outcome: run retry")
    desk.airflow.state = "success"
    assert "So far, airflow shows no outcome" in read_message(clock, change)
    desk.airflow.attempt = 2
    desk.airflow.read_status = 403
    assert "So far, airflow could not be read" in read_message(clock, change)
    desk.airflow.read_status = 200
    assert read_message(clock, change).startswith("Succeeded: run retry")
    read_count = len(desk.airflow.requests)
    assert read_message(clock, change).startswith("Succeeded") and len(desk.airflow.requests) == read_count


def test_an_outcome_that_is_never_read_is_unknown(open_desk):
    desk = open_desk()
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    desk.airflow.read_status = 404
    read_message(clock, change)
    assert read_message(clock, change, minutes=1441).startswith("Outcome unknown")


def test_the_outcome_is_read_after_a_pod_was_killed(open_desk):
    desk = open_desk()
    desk.kube.exit_code = 137
    change = desk.run_change(desk.request_retry())
    clock = FollowUpClock(desk.runtime)
    assert "It is not known whether the call took effect" in read_message(clock, change)
    desk.airflow.state = "success"
    desk.airflow.attempt = 2
    assert read_message(clock, change).startswith("Succeeded")
    assert (change.state, len(desk.airflow.calls)) == ("OUTCOME_UNKNOWN", 1)


def test_the_attempt_of_somebody_else_does_not_count_for_a_call_that_was_not_made(open_desk):
    desk = open_desk()
    change = desk.request_retry()
    desk.airflow.state = "success"
    desk.airflow.attempt = 2
    assert "is FAILED" in read_message(FollowUpClock(desk.runtime), desk.run_change(change))


def test_a_connector_can_be_the_source(open_desk):
    def use_connector(settings):
        url = settings.pop("platforms")["sources"]["airflow"]["url"]
        tools = {"list": {"description": "List the DAGs.", "path": "/dags"}}
        settings["connectors"] = {"sources": {"jobs": {"kind": "http", "url": url, "tools": tools}}}
        settings["approvals"]["tasks"]["retry"]["request"]["source"] = "connector:jobs"

    desk = open_desk(use_connector)
    change = desk.run_change(desk.request_retry())
    assert "So far, jobs shows no outcome" in read_message(FollowUpClock(desk.runtime), change)


@pytest.mark.system
def test_a_model_offers_the_request_and_is_asked_about_a_second_failure(open_desk):
    calls = [("offer_fix", {"steps": [{"action": "run-task", "args": ARGS}], "reason": "the data is back"})]
    model_inputs = []

    def reply(messages, tools):
        model_inputs.extend(message.text for message in messages)
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Press the button.")

    desk = open_desk(model=lambda: ScriptedModel(script=reply))
    turn = ask(desk.runtime, "how do I get my model trained?")
    assert "The fix passed" in str(model_inputs) and ENDED not in str(model_inputs)
    change, _ = request_offered_change(desk.runtime, Principal(ANA), turn.number, 0)
    assert request_offered_change(desk.runtime, Principal(ANA), turn.number, 0)[0].id == change.id
    desk.run_change(change)
    desk.airflow.attempt = 2
    clock = FollowUpClock(desk.runtime)
    assert read_message(clock, change).startswith("Failed: run retry")
    assert FollowUpWorker(desk.runtime, desk.client, FixedClock(clock.now)).run_next_second_look()
    assert "Why did this newest attempt fail?" in str(model_inputs)
