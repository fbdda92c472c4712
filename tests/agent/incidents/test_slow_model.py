"""Incidents do not wait for each other while a model thinks."""

from __future__ import annotations

import threading
from queue import Queue

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.incidents.triage import IncidentTriage
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.core.messaging.job_runner import MODEL_JOBS_AT_ONCE
from interlock.core.messaging.work_queue import WorkQueue
from interlock.surfaces.alerts.background import create_incident_worker
from tests.agent.incidents.conftest import Chat, alert, webhook
from tests.support.demo_runtime import opened
from tests.support.incidents import SENDER


@pytest.mark.system
def test_more_triages_than_slots_wait_for_the_model_and_count_toward_the_hourly_limit(tmp_path, cache):
    allowed_count = MODEL_JOBS_AT_ONCE + 1
    requests, release = Queue(), threading.Event()

    def answer_late(_messages, _tools):
        requests.put(None)
        release.wait(120)
        return Says("I cannot tell.")

    settings = {"alerts": {"group_by_cause": False, "triages_per_hour": allowed_count}}
    with opened(tmp_path, cache, settings, model=lambda: ScriptedModel(script=answer_late)) as runtime:
        client = IncidentClient(runtime)
        triage = IncidentTriage(runtime, client.incidents, client.settings)
        worker = IncidentWorker(client.incidents, triage, None)
        queue = WorkQueue(runtime.store, client.incidents.clock)
        worker.join_queue(queue)
        queue.start()
        try:
            for number in range(allowed_count):
                send_alert(client, number)
                queue.wake_dispatcher()
                requests.get(timeout=60)
            last_id = send_alert(client, allowed_count)
            triage.run(client.incidents.get(last_id), lambda _: True)
        finally:
            release.set()
            queue.stop()
        assert "alerts.triages_per_hour" in client.incidents.get(last_id).problem


def send_alert(client, number):
    payload = webhook(alert(f"Errors{number}", labels={"namespace": f"team-{number}"}))
    [incident_id] = client.receive_alerts(extract_alerts(payload)[0].members, SENDER).incidents
    return incident_id


@pytest.mark.system
def test_the_thread_begins_while_the_model_sends_nothing(tmp_path, cache):
    has_posted = threading.Event()
    is_answering = threading.Event()

    class WatchedChat(Chat):
        def post_message(self, *args, **keywords):
            posted_message = super().post_message(*args, **keywords)
            has_posted.set()
            return posted_message

    def answer_after_the_notice(_messages, _tools):
        has_posted.wait(30)
        is_answering.set()
        return Says("I cannot tell.")

    settings = {"alerts": {"channel": "COPS"}}
    with opened(
        tmp_path, cache, settings, model=lambda: ScriptedModel(script=answer_after_the_notice)
    ) as runtime:
        client, chat = IncidentClient(runtime), WatchedChat()
        send_alert(client, 1)
        worker = create_incident_worker(runtime, client, chat)
        queue = WorkQueue(runtime.store, client.incidents.clock)
        worker.join_queue(queue)
        queue.start()
        try:
            assert is_answering.wait(60)
            queue.begin_drain(60)
            queue.wait_for_drain()
        finally:
            queue.stop()
        worker.run_next_due_job(POST_JOB_KIND)
    [[notice, _answer]] = chat.messages.values()
    assert "Looking into it." in notice
