"""One Slack message follows a fix from its request to its recovery. Only a setback gets a reply."""

from __future__ import annotations

from dataclasses import dataclass, replace

import pytest

from evals.scripted import ScriptedModel
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.approvals.client.notify import ChangeNotifications
from interlock.approvals.gate.decisions import Decision, SignedDecision
from interlock.approvals.gate.review.night_approval import record_overdue_reviews
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.follow_ups import FollowUpStore, Progress
from interlock.approvals.record.night_approvals import NightApproval, insert_night_approval
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.outbox import Outbox
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.change_status import describe_setback
from interlock.surfaces.slack.changes import SlackChangeNotifier
from interlock.surfaces.slack.channels import SlackChannels
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.service import build_slack_user_resolver
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.changing import ANA, BO, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import served
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack, running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.demo_runtime import opened
from tests.support.follow_ups import FollowUpClock, record_execution
from tests.support.measured_fixes import STEP, Shop
from tests.surfaces.slack.conftest import furnished, settings_for

pytestmark = pytest.mark.system

ONE_AN_HOUR = "  caps: [{name: calm, executions_per_hour: 1}]\n"


@dataclass
class FixThread:
    shop: Shop
    slack: Slack
    root: str = ""

    def request_fix(self):
        turn = self.shop.offer_fix()
        self.root = self.slack.say("UANA", "COPS", "orders are stuck")
        threads = ThreadStore(self.shop.runtime.store, SystemClock())
        threads.get_or_create_conversation(Thread("COPS", self.root), turn.conversation)
        return request_offered_change(self.shop.runtime, Principal(ANA), turn.reference, 0)[0]

    def read_replies(self):
        runtime, clock = self.shop.runtime, SystemClock()
        settings = runtime.settings.get_section(SlackSettings)
        api = SlackApi(settings, runtime.store)
        notifier = SlackChangeNotifier(
            runtime,
            runtime.approvals.change_client,
            SlackPoster(runtime, api, clock),
            SlackChannels(api, settings, build_slack_user_resolver(runtime, api, TEAM), "U0BOT"),
            ThreadStore(runtime.store, clock),
        )
        while Outbox(runtime.store).list_undelivered_events():  # One change can bring news of another.
            ChangeNotifications(runtime.store, clock, notifier).deliver_events()
        return [shown(message) for message in self.slack.thread("COPS", self.root)]

    def measure_backlogs(self, change, backlogs):
        clock = self.shop.clock = FollowUpClock(self.shop.runtime)
        for self.shop.backlog in backlogs:
            clock.watch_change(4, change.id)


@pytest.fixture
def thread(tmp_path, cache):
    shop = Shop()
    with running_slack() as slack, changing_kube() as kube, served(shop.answer_query) as url:
        settings = sections(kube.url, bundle(tmp_path, changes=ONE_AN_HOUR))
        settings["metrics"] = {"sources": {"main": {"url": url}}}
        settings["slack"] = settings_for(furnished(slack))["slack"]
        for person, user in ((ANA, "UANA"), (BO, "UBO")):
            settings["identity"]["people"][person].append(f"slack:{TEAM}/{user}")
        with opened(
            tmp_path, cache, settings, None, lambda: ScriptedModel(script=shop.reply)
        ) as shop.runtime:
            yield FixThread(shop, slack)


def test_a_fix_that_holds_has_one_message_with_its_chart_and_its_proposed_note(thread):
    change = thread.request_fix()
    (message,) = thread.read_replies()
    assert "Waits for approval until" in message
    record_execution(thread.shop.runtime, change.id, inverse=STEP)
    thread.measure_backlogs(change, [800, 3, 2, 2, 2, 2])
    (message,) = thread.read_replies()
    assert message.startswith("The symptom stayed gone: ")
    assert message.count("The symptom is gone") == 1
    assert "900 before, 3 after 4 minutes" in message
    assert f"{change.id} in effect" in str(thread.slack.messages[-1])
    assert "[Remember this]" in message and "[Evidence]" in message


def test_a_symptom_that_still_shows_gets_one_reply(thread):
    change = thread.request_fix()
    record_execution(thread.shop.runtime, change.id, inverse=STEP)
    thread.measure_backlogs(change, [900] * 5)
    message, reply = thread.read_replies()
    assert message.startswith("The symptom still shows") and "The symptom still shows" in reply


@pytest.mark.parametrize(
    ("event", "setback"), [("expire", "expired"), ("deny", "was denied"), ("revoke", "was cancelled")]
)
def test_a_change_that_will_not_run_gets_one_reply(thread, event, setback):
    change, runtime = thread.request_fix(), thread.shop.runtime
    thread.read_replies()
    with ChangeStore(runtime.store, runtime.audit, SystemClock()).open_transaction(change.id) as transaction:
        transaction.apply_transition(event, actor="system")
    _, reply = thread.read_replies()
    assert reply.startswith(f"The change {change.id} {setback}")


def test_a_channel_that_may_not_see_a_change_hears_only_that_the_symptom_still_shows(thread):
    change = thread.request_fix()
    follow_up = Progress().copy_with_milestone("not_helped", SystemClock().now(), "web still crashes")
    reply = describe_setback(replace(change, state="SUCCEEDED", follow_up=follow_up), hidden=True)
    assert reply == f"Follow-up of the change {change.id}: the symptom still shows. Its page says more."


@pytest.mark.parametrize("has_thread", [True, False])
def test_an_open_card_gets_the_warning_when_another_change_uses_up_the_cap(thread, has_thread):
    change, runtime = thread.request_fix(), thread.shop.runtime
    assert "cap calm" not in thread.read_replies()[0]
    other_change = runtime.approvals.change_client.request_change(
        Principal(ANA),
        "annotate",
        {"cluster": "toy", **STEP["args"], "annotations": {"note": "other"}},
        reason="another fix",
        conversation=change.conversation if has_thread else "",
    )
    change_store = ChangeStore(runtime.store, runtime.audit, SystemClock())
    with change_store.open_transaction(other_change.id) as transaction:
        transaction.apply_transition("approve", actor=BO)
        transaction.claim_execution(owner="executor", lease_until=change.expires_at, audit_fields={})
    card, *other_messages = thread.read_replies()
    assert "Even if approved, it must wait: cap calm" in card
    assert [message.startswith("Running now.") for message in other_messages] == [True] * has_thread


def test_an_overdue_review_gets_one_reply(thread):
    change, runtime = thread.request_fix(), thread.shop.runtime
    past = change.requested_at
    decision = Decision(
        change.id, change.digest, ANA, "approve", "", past, "web", past, "", night_alert="Down"
    )
    change_store = ChangeStore(runtime.store, runtime.audit, SystemClock())
    with change_store.open_transaction(change.id) as transaction:
        transaction.store_decision(decision, SignedDecision(decision.to_canonical_json(), ""))
        insert_night_approval(transaction.connection, NightApproval(change.id, ANA, ANA, past, past))
    record_overdue_reviews(change_store, "system")
    _, reply = thread.read_replies()
    assert "The rule is suspended for the requester" in reply


def test_a_symptom_that_comes_back_gets_a_reply(thread):
    change = thread.request_fix()
    record_execution(thread.shop.runtime, change.id, inverse=STEP)
    thread.measure_backlogs(change, [800, 3, 2, 2, 900, 900])
    _, reply = thread.read_replies()
    assert "The symptom came back" in reply


def test_a_symptom_that_ended_before_the_fix_gets_no_reply(thread):
    change = thread.request_fix()
    clock = FollowUpClock(thread.shop.runtime)
    thread.shop.backlog = 2
    for _ in range(3):
        clock.passes(1, change.id)
    record_execution(thread.shop.runtime, change.id, FixedClock(clock.now), inverse=STEP)
    for _ in range(3):
        clock.passes(4, change.id)
    (message,) = thread.read_replies()
    assert "before this change was made" in message


@pytest.mark.parametrize(("is_symptom_gone", "reply_count"), [(False, 1), (True, 0)])
def test_an_unknown_verdict_without_a_report_notifies_unless_the_symptom_is_gone(
    thread, is_symptom_gone, reply_count
):
    change, runtime = thread.request_fix(), thread.shop.runtime
    record_execution(runtime, change.id, inverse=STEP)
    progress = Progress(
        is_symptom_gone=is_symptom_gone, is_last_check_clean=is_symptom_gone
    ).copy_with_milestone("unknown", SystemClock().now(), "?")
    with runtime.store.write() as connection:
        FollowUpStore(runtime.store, SystemClock()).save(connection, change.id, progress, ended=True)
    _, *replies = thread.read_replies()
    assert ["could not be measured" in reply for reply in replies] == [True] * reply_count
