"""Slack notifies nobody of an edit, so the outcome of a declared request gets one reply."""

from __future__ import annotations

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.approvals.client.notify import ChangeNotifications
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.changes import SlackChangeNotifier
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.service import build_slack_user_resolver
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.changing import ANA, BO, DEE
from tests.fakes.http_service import Reply
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.declared_requests import open_harness
from tests.support.demo_runtime import ask
from tests.support.due_jobs import run_next_second_look
from tests.support.follow_ups import FollowUpClock
from tests.surfaces.slack.conftest import furnished, settings_for

__all__ = ["open_harness"]

pytestmark = pytest.mark.system


@pytest.fixture
def slack():
    with running_slack() as workspace:
        furnished(workspace)
        workspace.add_user("UDEE", name="Dee")
        workspace.add_channel("CMIXED", "UANA", "UDEE", "U0BOT")
        yield workspace


def open_slack_harness(open_harness, slack, model=None):
    def connect_slack(settings):
        settings["slack"] = settings_for(slack)["slack"]
        for person, user in ((ANA, "UANA"), (BO, "UBO"), (DEE, "UDEE")):
            settings["identity"]["people"][person].append(f"slack:{TEAM}/{user}")

    return open_harness(connect_slack, model=model)


def run_retry_in_thread(desk, slack):
    root = slack.say("UANA", "CMIXED", "please retry")
    conversation = ask(desk.runtime, "help").conversation
    threads = ThreadStore(desk.runtime.store, SystemClock())
    threads.get_or_create_conversation(Thread("CMIXED", root), conversation)
    return desk.run_change(desk.request_retry(conversation=conversation))


def deliver_messages(desk, slack, channel="CMIXED"):
    """Return the texts that the channel then has."""
    runtime = desk.runtime
    clock = SystemClock()
    settings = runtime.settings.get_section(SlackSettings)
    api = SlackApi(settings, runtime.store)
    channels = SlackChannels(api, settings, build_slack_user_resolver(runtime, api, TEAM), "U0BOT")
    poster = SlackPoster(runtime, api, clock)
    notifier = SlackChangeNotifier(runtime, desk.client, poster, channels, ThreadStore(runtime.store, clock))
    ChangeNotifications(runtime.store, clock, notifier).deliver_events()
    return [shown(message) for message in slack.messages if message["channel"] == channel]


@pytest.mark.parametrize("call_status", [200, 502])
def test_a_success_gets_one_reply_also_after_a_lost_answer(open_harness, slack, call_status):
    desk = open_slack_harness(open_harness, slack)
    desk.airflow.call_reply = Reply(call_status)
    change = run_retry_in_thread(desk, slack)
    clock = FollowUpClock(desk.runtime)
    clock.passes(3, change.id)
    earlier_texts = deliver_messages(desk, slack)
    assert ("not known yet" in earlier_texts[-1]) == (call_status == 502)
    desk.airflow.state = "success"
    desk.airflow.attempt = 2
    desk.airflow.failed_task_count = 0
    clock.passes(3, change.id)
    deliver_messages(desk, slack)
    clock.passes(3, change.id)
    (reply,) = deliver_messages(desk, slack)[len(earlier_texts) :]
    assert reply.startswith(f"The outcome of {change.id} was read: it succeeded.")


def test_the_reply_does_not_credit_the_call_with_a_later_attempt(open_harness, slack):
    desk = open_slack_harness(open_harness, slack)
    change = run_retry_in_thread(desk, slack)
    desk.airflow.state = "success"
    desk.airflow.attempt = 3
    desk.airflow.failed_task_count = 0
    FollowUpClock(desk.runtime).passes(3, change.id)
    reply = deliver_messages(desk, slack)[-1]
    assert f"that {change.id} started was not read. A later attempt succeeded." in reply


def test_the_requester_alone_gets_an_explanation_that_the_channel_may_not_see(open_harness, slack):
    calls = [("platform_runs", {"name": "training"})]

    def reply(messages, tools):
        is_second_look = "newest attempt" in str([message.text for message in messages])
        if tools and calls and is_second_look:
            return Says(calls=(calls.pop(),))
        return Says("Note: the labels are late.")

    desk = open_slack_harness(open_harness, slack, lambda: ScriptedModel(script=reply))
    change = run_retry_in_thread(desk, slack)
    desk.airflow.attempt = 2
    clock = FollowUpClock(desk.runtime)
    clock.passes(3, change.id)
    assert run_next_second_look(FollowUpWorker(desk.runtime, desk.client, FixedClock(clock.now)))
    channel_text = str(deliver_messages(desk, slack))
    assert channel_text.count("was read: it failed") == 1 and "labels" not in channel_text
    (explanation,) = deliver_messages(desk, slack, "DUANA")
    assert "labels are late" in explanation
