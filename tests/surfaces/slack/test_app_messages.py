"""A message that an app sends to the bot is no question, but it is not dropped in silence."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.surfaces.slack.deliveries import APP_MESSAGE_KIND, parse_slack_payload
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.conftest import Served


@pytest.mark.parametrize(
    ("fields", "is_stored"),
    [
        ({"text": "<@U0BOT> stop"}, True),
        ({"text": "<@U0BOT> help", "thread_ts": "1.0", "subtype": "file_share"}, True),
        ({"type": "app_mention"}, True),
        ({"channel_type": "im"}, True),
        ({"thread_ts": "1.0"}, False),
        ({"channel_type": "im", "user": "U0BOT"}, False),
        ({"text": "<@U0BOT> help", "app_id": "A1"}, False),
        ({"type": "app_mention", "channel": "CTRIAGED"}, False),
    ],
)
def test_only_a_message_to_the_bot_is_stored_and_without_its_text(
    fields: dict[str, str], is_stored: bool
) -> None:
    event = {
        "type": "message",
        "user": "UANA",
        "bot_id": "B1",
        "channel": "COPS",
        "ts": "2.0",
        "text": "hello",
        **fields,
    }
    payload: Any = {"type": "event_callback", "api_app_id": "A1", "event": event}
    delivery = parse_slack_payload(payload, "U0BOT", str, {"CTRIAGED": ["B1"]})
    assert bool(delivery) == is_stored
    if delivery:
        assert (delivery.kind, delivery.body["text"]) == (APP_MESSAGE_KIND, "")


def test_a_person_is_told_once_in_private_and_a_workflow_is_logged(
    served: Served, caplog: pytest.LogCaptureFixture
) -> None:
    slack = served.slack
    slack.add_user("UROBOT", is_bot=True)
    slack.post("COPS", text="<@U0BOT> help", bot_id="B0FORM")
    slack.say("UROBOT", "COPS", "<@U0BOT> help", bot_id="B0ROBOT")
    message_ts = slack.say("UANA", "COPS", "<@U0BOT> help", bot_id="B0EDITOR")
    slack.until(lambda: all(bot_id in caplog.text for bot_id in ("B0FORM", "B0ROBOT", "B0EDITOR")))
    slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0)
    (reply,) = slack.answers
    assert reply["only_to"] == "UANA"
    assert "an app sent it in your name" in shown(reply)
    assert slack.thread("COPS", message_ts) == []
