"""A merge is reported once, to those who may see it, whether words or a setting started its watch."""

from contextlib import contextmanager
from datetime import timedelta

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.model import Question
from interlock.agent.intake.watches import Subscriber
from interlock.agent.watches.store import WatchStore
from interlock.agent.watches.tool import WatchTool
from interlock.core.identity import Principal
from interlock.surfaces.slack.health import check_slack_health
from tests.fakes.changing import bundle
from tests.fakes.slack_rules import shown
from tests.support.merges import LINK, REPOSITORY, SteppedClock, open_merge_world

pytestmark = pytest.mark.system
ANA = Principal("person:ana")
SERVICES_READ = (
    '@id("services") permit(principal is Interlock::Service, action == Interlock::Action::"read", resource);'
)
NOT_SHOP = '@id("not-shop") forbid(principal == Interlock::Person::"%s", action == Interlock::Action::"read", resource) when { context.namespace == "shop" };'


class MergeChat:
    def __init__(self, slack, serving, world, folder):
        self.slack = slack
        self.serving = serving
        self.world = world
        self.folder = folder
        self.clock = SteppedClock()

    @contextmanager
    def start_service(self, rules="", editable_path="apps", repositories=(REPOSITORY,)):
        settings = self.world.build_settings()
        (self.folder / "token").write_text("only-a-fake-token")
        editable = [{"repository": REPOSITORY, "paths": [editable_path], "cluster": "toy"}]
        forge = settings["platforms"]["sources"]["git"] | {
            "token_file": str(self.folder / "token"),
            "editable": editable,
        }
        settings["approvals"] = {"enabled": True, "forges": {"git": forge}}
        settings["policy"] = {"bundle": str(bundle(self.folder / "policy", extra=SERVICES_READ + rules))}
        settings["slack"] = {"channels": {"COPS": {"follow_merges": list(repositories)}}}
        options = {
            "replay": None,
            "calendar": self.clock,
            "folders": [self.folder / "gitops"],
        }
        with self.serving(**options, **settings) as (self.service, self.runtime):
            self.watches = WatchStore(self.runtime.store, self.clock)
            self.service.watches.enqueue_due_watches()
            yield

    def follow_and_merge(self, fault):
        self.world.arrange(fault=fault)
        self.world.pull_state = "open"
        root = self.slack.say("UANA", "COPS", "a thread")
        tool = WatchTool(
            self.runtime,
            Question("follow it", ANA),
            Subscriber(user="UANA", channel="COPS", root=root),
            reads=None,
        )
        for reference in (7, LINK):
            self.runtime.calls(ANA, "", more={"watch": tool}).call_tool(
                "watch", {"do": "follow", "pull_request": reference}
            )
        assert self.run_checks(1) == []
        self.world.pull_state = "merged"

    def run_checks(self, count):
        """Let eleven minutes pass so many times, and return the new messages."""
        message_count = len(self.slack.messages)
        for _ in range(count):
            self.clock.ahead += timedelta(minutes=11)
            self.service.watches.enqueue_due_watches()
            self.service.workers.wake_idle_workers()
            self.slack.until(lambda: self.service.workers.inbox.count_unfinished_deliveries() == 0, 120)
        return self.slack.messages[message_count:]


@pytest.fixture
def chat(slack, serving, tmp_path):
    with open_merge_world(tmp_path) as world:
        yield MergeChat(slack, serving, world, tmp_path)


def test_words_and_setting_give_the_same_single_report_across_a_restart(chat):
    with chat.start_service():
        chat.follow_and_merge("errors")
        assert chat.run_checks(1) == []
        unfinished_watches = chat.watches.list_watches_by_owner(None)
    with chat.start_service():
        in_thread, in_channel = chat.run_checks(2)
        assert in_thread["thread_ts"] and not in_channel.get("thread_ts")
        assert shown(in_thread) == shown(in_channel)
        assert "Review: Revert pull request 7" in shown(in_thread)
        assert chat.runtime.approvals.change_client.list_visible_changes(ANA) == []
        (incident,) = IncidentClient(chat.runtime).list(ANA, states=["firing"])
        assert incident.id in shown(in_thread) and incident.care == "list"
        for stored_watch in unfinished_watches:  # as if their runs had died after the post
            chat.watches.add(stored_watch.watch)
        assert chat.run_checks(1) == []
        chat.world.arrange()
    with chat.start_service(repositories=()):
        assert chat.run_checks(1) == []
        assert [incident.state for incident in IncidentClient(chat.runtime).list(ANA)] == ["resolved"]
        assert chat.watches.list_watches_by_owner(None) == []


def test_only_the_asker_hears_of_a_harmless_merge(chat):
    with chat.start_service():
        chat.follow_and_merge("")
        (message,) = chat.run_checks(3)
        assert shown(message).startswith("Nothing got worse") and message["thread_ts"]
        assert IncidentClient(chat.runtime).list(ANA) == []


def test_the_audience_and_the_editable_paths_hold(chat):
    with chat.start_service(NOT_SHOP % "person:bo", editable_path="docs"):
        chat.follow_and_merge("crash")
        direct_message, notice = chat.run_checks(3)
        assert direct_message["channel"] == "DUANA" and "pull requests may not change" in shown(
            direct_message
        )
        assert "Request" not in shown(direct_message)
        assert "Not everybody" in shown(notice) and "api" not in shown(notice)


def test_an_asker_who_may_not_read_the_namespace_learns_nothing_of_it(chat):
    with chat.start_service(NOT_SHOP % ANA.id, repositories=()):
        chat.follow_and_merge("crash")
        (message,) = chat.run_checks(3)
        assert "worse" not in shown(message) and "shop/api" not in shown(message)


@pytest.mark.parametrize(
    ("sections", "has_warning"),
    [
        ({}, True),
        ({"logs": {"sources": {}}}, True),
        ({"history": {"enabled": True}}, False),
        ({"logs": {"sources": {"main": {"kind": "journald"}}}}, False),
    ],
)
def test_the_doctor_warns_if_nothing_keeps_the_logs_from_before_a_merge(serving, sections, has_warning):
    with serving(slack={"channels": {"COPS": {"follow_merges": [REPOSITORY]}}}, **sections) as (_, runtime):
        states = [
            finding.state for finding in check_slack_health(runtime) if "follow_merges" in finding.detail
        ]
    assert ("warn" in states) == has_warning
    assert "fail" in states, "no forge has the repository"
