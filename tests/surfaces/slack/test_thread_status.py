"""A member who may not ask gets the status that the thread already shows, and whom to ask."""

from __future__ import annotations

import pytest

from tests.agent.incidents.conftest import alert
from tests.fakes.slack_rules import shown
from tests.support.slack_incidents import CHANNEL, post_alerts

pytestmark = pytest.mark.system


def list_replies_to(slack, service, user, root, *texts):
    for text in texts:
        slack.say(user, "COPS", text, thread=root)
        slack.until(lambda: len(slack.waited) == slack.sent)
        slack.until(lambda: service.workers.inbox.count_unfinished_deliveries() == 0, 60)
    return [shown(answer) for answer in slack.answers if answer["only_to"] == user]


@pytest.mark.parametrize("account", [{}, {"is_restricted": True}])
def test_a_member_gets_the_status_once_unless_they_mention_the_bot(slack, serving, account):
    slack.add_user("UNEW", name="Dee", email="dee@example.org", **account)
    slack.add_channel("COPS", "UANA", "UNEW", "U0BOT")
    with serving(**CHANNEL) as (service, runtime):
        post_alerts(runtime, alert())
        root = slack.messages[0]["ts"]
        list_replies_to(slack, service, "UANA", root, "looking")
        assert list_replies_to(slack, service, "UNEW", root, "oh no", "<@UANA> lunch?") == []
        questions = ("is this why my demo is failing? any ETA?", "still there?")
        (status,) = list_replies_to(slack, service, "UNEW", root, *questions)
        _, second_status = list_replies_to(slack, service, "UNEW", root, "<@U0BOT> any ETA?")
    assert status.startswith("The alert has been firing since ") and status.endswith("please ask Ana.")
    assert second_status.startswith(status)
    assert "memory" not in second_status and "identity.people" not in second_status
    assert all(message["user"] != "U0BOT" for message in slack.thread("COPS", root))


def test_a_person_of_another_company_gets_no_status(slack, serving):
    slack.add_user("UFAR", team_id="TFAR")
    slack.add_channel("COPS", "UANA", "UFAR", "U0BOT")
    with serving(**CHANNEL) as (service, runtime):
        post_alerts(runtime, alert())
        (reply,) = list_replies_to(slack, service, "UFAR", slack.messages[0]["ts"], "ETA?", "<@U0BOT> ETA?")
    assert reply.startswith("Sorry, ")
