"""Refusals are seen; Enterprise Grid, large workspaces, group messages and conversations between people work."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.core.identity.people import IdentityMap
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.people import SlackPeople
from interlock.surfaces.slack.settings import SlackSettings
from tests.agent.incidents.conftest import alert
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.fakes.slack_workspace import TEAM
from tests.support.slack_incidents import post_alerts
from tests.surfaces.slack.conftest import Served, Serving, settings_for

pytestmark = pytest.mark.xdist_group("slack-in-every-workspace")

QUESTION = "what is wrong in checkout?"


def people_of(slack: Slack, now: list[float]) -> SlackPeople:
    settings = SlackSettings(**settings_for(slack)["slack"])
    return SlackPeople(SlackApi(settings), settings, IdentityMap({}), None, team=TEAM, clock=lambda: now[0])


def look_ups(slack: Slack) -> int:
    return sum(method in ("users.info", "users.list") for method, _ in slack.calls)


@pytest.mark.system
def test_what_is_said_to_one_person_under_a_message_without_replies_is_seen(served: Served) -> None:
    slack = served.slack
    slack.add_channel("DNEW", slack.add_user("UNEW"), "U0BOT", kind="im")
    slack.say("UNEW", "DNEW", QUESTION)
    slack.say("UANA", "COPS", "<@U0BOT>")
    served.settled()
    assert slack.unseen == []
    told = {each["only_to"]: shown(each) for each in slack.answers}
    assert "I do not know you yet" in told["UNEW"]
    assert "Ask me what is wrong" in told["UANA"]


@pytest.mark.system
def test_a_guest_and_who_asks_in_a_shared_channel_see_their_refusal(served: Served) -> None:
    slack = served.slack
    slack.add_channel("CGUEST", slack.add_user("UGUEST", is_restricted=True), "U0BOT")
    slack.add_channel("CSHARED", "UANA", "U0BOT", is_ext_shared=True)
    slack.say("UGUEST", "CGUEST", f"<@U0BOT> {QUESTION}")
    slack.say("UANA", "CSHARED", f"<@U0BOT> {QUESTION}")
    served.settled()
    told = {each["channel"]: shown(each) for each in slack.answers}
    assert "guest" in told.get("CGUEST", "") and "another company" in told.get("CSHARED", "")


@pytest.mark.system
def test_the_buttons_of_a_private_answer_work(served: Served) -> None:
    slack = served.slack
    slack.add_channel("CMIXED", "UBO", slack.add_user("UTEMP", is_restricted=True), "U0BOT")
    served.ask(QUESTION, user="UBO", channel="CMIXED")
    slack.press("UBO", next(each for each in slack.messages if each["channel"] == "DUBO"), "Evidence")
    served.settled()
    assert [each["text"] for each in slack.answers if each["channel"] == "DUBO"] == ["Evidence"]


@pytest.mark.system
def test_a_refusal_that_slack_cannot_show_in_the_channel_comes_as_a_direct_message(served: Served) -> None:
    slack = served.slack
    slack.add_channel("CAWAY", slack.add_user("UOUT"))
    slack.command("UOUT", "CAWAY", "/interlock", QUESTION)
    served.settled()
    assert "I do not know you yet" in shown(
        next(each for each in slack.messages if each["channel"] == "DUOUT")
    )


@pytest.mark.system
def test_a_member_in_enterprise_grid_is_one_whatever_their_team_id(served: Served) -> None:
    grid: dict[str, Any] = {"enterprise_id": "E0ORG", "teams": ["TOTHER", TEAM]}
    users = [
        served.slack.add_user(f"W{team}".upper(), email="bo@example.com", team_id=team, enterprise_user=grid)
        for team in ("TOTHER", "E0ORG", None)
    ]
    channel = served.slack.add_channel("CGRID", "UANA", *users, "U0BOT")
    for user in users:  # Each one asks, and reads the answers of the other two.
        asked = served.slack.say(user, channel, f"<@U0BOT> {QUESTION}")
        served.settled()
        assert ["checkout-api fails" in shown(each) for each in served.slack.thread(channel, asked)] == [True]


def test_a_member_of_another_workspace_of_the_organisation_is_no_reader_of_ours(slack: Slack) -> None:
    slack.add_user("WFAR", team_id="TOTHER", enterprise_user={"enterprise_id": "E0ORG", "teams": ["TOTHER"]})
    assert people_of(slack, [0.0]).resolve_reader_principals(["UANA", "WFAR"]) is None


def test_the_readers_of_a_channel_in_a_large_workspace_are_looked_up_once_an_hour(slack: Slack) -> None:
    readers = [slack.add_user(f"U{number:06d}") for number in range(50_000)][-30:]
    now = [0.0]
    people = people_of(slack, now)
    assert len(people.resolve_reader_principals(readers) or ()) == 30
    first = look_ups(slack)
    assert first <= 36
    assert people.resolve_reader_principals(readers)
    assert look_ups(slack) == first
    assert people.resolve_reader_principals([*readers, "UGONE"]) is None
    slack.users[readers[0]]["is_restricted"] = True
    now[0] = 3601.0
    assert people.resolve_reader_principals(readers) is None


@pytest.mark.system
def test_above_5000_accounts_answers_and_the_causes_of_alerts_reach_the_channel(
    slack: Slack, serving: Serving
) -> None:
    for number in range(5_001):
        slack.add_user(f"U{number:06d}", deleted=number >= 800)
    with serving(alerts={"channel": "COPS"}) as (service, runtime):
        served = Served(slack, service, runtime)
        assert "checkout-api fails" in served.ask(QUESTION)
        before = look_ups(slack)
        assert "checkout-api fails" in served.ask(QUESTION)
        assert look_ups(slack) - before <= 3
        post_alerts(runtime, alert())
    assert "killed for memory" in shown(slack.messages[-1])


def test_a_small_workspace_is_listed_in_one_call(slack: Slack) -> None:
    readers = [slack.add_user(f"U{number}") for number in range(100)]
    assert len(people_of(slack, [0.0]).resolve_reader_principals(readers) or ()) == 100
    assert look_ups(slack) == 1


@pytest.mark.system
def test_a_command_in_a_conversation_between_people_is_answered_as_a_direct_message(served: Served) -> None:
    slack = served.slack
    slack.command("UANA", slack.add_channel("DTWO", "UANA", "UBO", kind="im"), "/interlock", QUESTION)
    served.settled()
    alone = [shown(each) for each in slack.messages if each["channel"] == "DUANA"]
    assert alone and "checkout-api fails" in alone[-1], [shown(each) for each in slack.answers[-1:]]


@pytest.mark.system
def test_a_group_message_is_answered_there(served: Served) -> None:
    group = served.slack.add_channel("GTHREE", "UANA", "UBO", "U0BOT", kind="mpim")
    asked = served.slack.say("UANA", group, f"<@U0BOT> {QUESTION}")
    served.settled()
    assert ["checkout-api fails" in shown(each) for each in served.slack.thread(group, asked)] == [True]
    served.slack.say("UANA", group, "and in settlement?", thread=asked)
    served.settled()
    assert "settlement" in shown(served.slack.thread(group, asked)[-1])


@pytest.mark.system
def test_an_unreachable_slack_leaves_a_line_in_the_log(
    slack: Slack, serving: Serving, caplog: pytest.LogCaptureFixture
) -> None:
    with serving():
        slack.broken["conversations.info"] = lambda: None
        slack.say("UANA", "COPS", f"<@U0BOT> {QUESTION}")
        slack.until(lambda: "is begun again: Slack did not answer" in caplog.text)
