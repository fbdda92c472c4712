"""The team learns of an approval under the night rule within seconds and once, also after an outage of Slack."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.agent.runtime import Runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.approvers import SlackApprovers
from tests.fakes.changing import ANA, ARGS, BO, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack, running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.demo_runtime import opened
from tests.support.night_rule import build_alert, deliver_alert, write_night_bundle
from tests.surfaces.slack.conftest import furnished, settings_for

pytestmark = pytest.mark.system


@dataclass
class NightShift:
    runtime: Runtime
    slack: Slack
    elapsed_seconds: int = 0

    def pass_seconds(self, seconds):
        self.elapsed_seconds += seconds
        clock = FixedClock(datetime.now(UTC) + timedelta(seconds=self.elapsed_seconds))
        client = self.runtime.approvals.change_client
        worker = FollowUpWorker(self.runtime, client, clock, SlackApprovers(self.runtime, client))
        while worker.run_next_due_job():
            pass

    def approve_alone(self):
        runtime = self.runtime
        deliver_alert(runtime.store, SystemClock(), build_alert(cluster="toy"))
        thread = Thread("COPS", self.slack.say("UANA", "COPS", "the shop is down"))
        ThreadStore(runtime.store, SystemClock()).get_or_create_conversation(thread, "night")
        change = runtime.approvals.change_client.request_change(
            Principal(ANA), "annotate", ARGS, reason="the shop is down", conversation="night"
        )
        self.pass_seconds(1)
        approver = Approver(
            runtime.people.resolve_principal(Principal("oidc:ana")), datetime.now(UTC), "", "web"
        )
        runtime.approvals.workflow.submit_decision(
            approver, change.id, change.digest, "approve", "it is down"
        )
        return change

    def list_told_channels(self):
        messages = [message for message in self.slack.messages if "approved this alone" in shown(message)]
        return [message["channel"] for message in messages]


@pytest.fixture
def shift(tmp_path, cache):
    with running_slack() as slack, changing_kube() as kube:
        settings = sections(kube.url, None)
        settings["policy"] = write_night_bundle(tmp_path / "policy")
        settings["slack"] = settings_for(furnished(slack))["slack"]
        settings["alerts"] = {"channel": slack.add_channel("CALERTS", "UBO", "U0BOT")}
        for person, user in ((ANA, "UANA"), (BO, "UBO")):
            settings["identity"]["people"][person].append(f"slack:{TEAM}/{user}")
        with opened(tmp_path, cache, settings, None) as runtime:
            yield NightShift(runtime, slack)


def test_both_channels_and_the_other_approver_are_told_once_within_three_seconds(shift):
    change = shift.approve_alone()
    shift.pass_seconds(3)
    request_channel, alerts_channel, direct_channel = shift.list_told_channels()
    assert (request_channel, alerts_channel) == ("COPS", "CALERTS")
    assert "UBO" in shift.slack.channels[direct_channel]["members"]
    assert "Another person must review it by" in shown(shift.slack.messages[-1])

    shift.runtime.approvals.execute_approved_change(change.id)
    shift.pass_seconds(60)
    assert len(shift.list_told_channels()) == 3


def test_a_change_that_ends_while_slack_is_down_is_announced_afterwards(shift):
    change = shift.approve_alone()
    shift.runtime.approvals.execute_approved_change(change.id)
    shift.slack.limit("chat.postMessage", 3600)
    shift.pass_seconds(3)
    assert shift.list_told_channels() == []

    shift.pass_seconds(60)
    assert len(shift.list_told_channels()) == 3
