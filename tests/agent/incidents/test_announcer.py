"""An incident is posted when it arrives, once, and a storm stays quiet."""

from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.incidents.announcer import (
    GROUPING_DELAY,
    MAX_CRITICAL_POSTS,
    MAX_OTHER_POSTS,
    IncidentAnnouncer,
)
from interlock.agent.incidents.incident import AlertCause
from interlock.agent.incidents.intake import AlertDelivery, AlertIntake
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.thread import IncidentThread
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.surfaces.incidents import (
    format_incident_merge_notice,
    format_incident_opening_message,
    format_incident_status_reply,
)
from tests.agent.incidents.conftest import Chat, alert, webhook
from tests.support.incidents import post_due_incidents

RENDERERS = (format_incident_opening_message, format_incident_status_reply, format_incident_merge_notice)


class SteppedClock:
    at = datetime(2026, 11, 19, 3, tzinfo=UTC)

    def now(self):
        return self.at

    def advance(self, delay):
        self.at += delay


class Replica:
    """Takes and posts alerts. It has neither a cluster nor a model."""

    def __init__(self, store, chat, **settings):
        alerts_settings = AlertsSettings(channel="C1", **settings)
        self.clock = SteppedClock()
        self.incidents = IncidentStore(store, self.clock)
        self.jobs = JobQueue(store, self.clock, "test")
        self.intake = AlertIntake(self.incidents, self.jobs, alerts_settings, lambda _: "prod")
        self.announcer = IncidentAnnouncer(
            self.incidents, IncidentThread(self.incidents, chat, *RENDERERS), alerts_settings
        )

    def receive_alert(self, number, severity="critical"):
        self.clock.advance(timedelta(milliseconds=1))
        payload = webhook(
            alert(f"Errors{number}", labels={"namespace": f"team-{number}", "severity": severity})
        )
        delivery = AlertDelivery(extract_alerts(payload)[0].members)
        with self.incidents.lock_alerts() as connection:
            return self.intake.ingest_deliveries(connection, [delivery])[0].incidents[0]

    def post_after(self, delay=timedelta()):
        self.clock.advance(delay)
        post_due_incidents(IncidentWorker(self.incidents, None, self.announcer))


@pytest.mark.parametrize(
    ("severity", "limit"), [("critical", MAX_CRITICAL_POSTS), ("warning", MAX_OTHER_POSTS)]
)
def test_a_storm_begins_few_threads_a_minute_and_loses_none(either_store, chat, severity, limit):
    replica = Replica(either_store, chat)
    for number in range(limit + 2):
        replica.receive_alert(number, severity)
    for delay, thread_count in (
        (timedelta(), 1),
        (GROUPING_DELAY, limit),
        (timedelta(seconds=61), limit + 2),
    ):
        replica.post_after(delay)
        assert len(chat.roots) == thread_count


def test_the_rules_of_a_team_decide_what_is_posted_and_where(either_store, chat):
    rules = [{"name": ["Errors1"], "care": "list"}, {"name": ["Errors2"], "channel": "C2"}]
    replica = Replica(either_store, chat, rules=rules, group_by_cause=False)
    for number in range(3):
        replica.receive_alert(number)
    replica.post_after()
    assert [thread.channel for thread in chat.threads.values()] == ["C1", "C2"]


def test_a_finding_that_arrives_during_the_first_post_follows_it(either_store):
    post_keys = []

    class SlowChat(Chat):
        def post_message(self, thread, message, *, key):
            post_keys.append(key)
            replica.clock.advance(timedelta(seconds=1))
            with either_store.write() as connection:
                replica.incidents.update_fields(connection, incident_id, brief="The disk is full.")
            replica.announcer.update_chat_thread(incident_id)
            return super().post_message(thread, message, key=key)

    chat = SlowChat()
    replica = Replica(either_store, chat)
    incident_id = replica.receive_alert(1)
    replica.post_after()
    [key] = post_keys
    notice, finding = chat.messages[key]
    assert "Looking into it." in notice and "The disk is full." in finding


def test_critical_incidents_are_triaged_first(either_store, chat):
    replica = Replica(either_store, chat)
    ids = [replica.receive_alert(*entry) for entry in enumerate(["warning", "warning", "error", "critical"])]
    assert replica.receive_alert(1, "critical") == ids[1]
    job_names = [replica.jobs.lease_next_job(kinds=["incident"]).name for _ in ids]
    assert job_names == [f"incident:{ids[index]}" for index in (3, 1, 2, 0)]


def test_causes_are_stored_for_exactly_their_alerts(either_store, chat):
    replica = Replica(either_store, chat)
    incidents = replica.incidents
    ids = [replica.receive_alert(number) for number in range(3)]
    cause = AlertCause(("core/ledger",), "crash")
    incidents.save_alert_causes([(incidents.get(incident_id).alerts[0], cause) for incident_id in ids[:2]])
    assert [incidents.get(incident_id).alerts[0].cause for incident_id in ids] == [cause, cause, None]
