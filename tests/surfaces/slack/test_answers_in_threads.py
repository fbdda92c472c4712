"""From a question to the answer, and on in the thread with everybody in it."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest
from langchain_core.messages import BaseMessage, ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import Served, Serving

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("slack-answers-in-threads")]

QUESTION = "what is wrong in checkout?"


@pytest.fixture(scope="module")
def over_http() -> bool:
    return False


def test_an_answer_fits_a_phone_and_what_it_rests_on_is_shown_to_who_taps(served: Served) -> None:
    asked = served.slack.say("UANA", "COPS", "<@U0BOT> why does checkout fail?")
    answer = served.answer("COPS", asked)
    text = shown(answer)
    assert "feature-store" in text
    assert "since 02:49 UTC" in text
    assert text.count("Next:") == 1 and "job-failed.md" not in text
    assert len(text.split("\n")) <= 13
    assert len(text) <= 1_100
    served.slack.until(lambda: len(served.slack.thread("COPS", asked)) == 1)
    for label, words in (("Evidence", "OOMKilled"), ("Timeline", "02:49:30"), ("Runbook", "OOMKilled")):
        served.slack.press("UBO", answer, label)
        told = served.slack.until(
            lambda label=label: [a for a in served.slack.answers if a["text"] == label]
        )[-1]
        assert told["only_to"] == "UBO"
        assert told["thread_ts"] == asked
        assert words in shown(told)


def test_a_next_step_below_the_brief_is_not_repeated(served: Served) -> None:
    assert served.ask("what is broken?").count("Next:") == 1


def test_another_person_goes_on_in_our_thread_as_themselves_and_talk_is_no_question(served: Served) -> None:
    foreign_root = served.slack.say("UANA", "COPS", "lunch")
    served.slack.say("UBO", "COPS", "pizza?", thread=foreign_root)
    asked = served.slack.say("UANA", "COPS", f"<@U0BOT> {QUESTION}")
    first = served.answer("COPS", asked)
    served.slack.say("UBO", "COPS", "I will have a look", thread=asked)
    served.slack.say("UBO", "COPS", "<@UANA> are you on it?", thread=asked)
    served.slack.say("UBO", "COPS", "and in ml-platform?", thread=asked)
    served.settled()
    assert served.slack.thread("COPS", foreign_root) == []
    earlier, later = served.slack.thread("COPS", asked)
    assert earlier["ts"] == first["ts"]
    assert "ml-platform" in shown(later)
    threads = ThreadStore(served.runtime.store, SystemClock())
    conversation = threads.find_conversation_id(Thread("COPS", asked))
    newest = served.runtime.conversations.find_latest_turn(conversation)
    assert newest
    assert newest.principal == "person:bo"
    assert {"person:ana", "slack:T0LOCAL/UANA", "person:bo", "slack:T0LOCAL/UBO"} == {
        *threads.list_speakers(conversation)
    }


def test_a_direct_message_is_answered_there(served: Served) -> None:
    served.slack.add_channel("DANA", "UANA", "U0BOT", kind="im")
    asked = served.slack.say("UANA", "DANA", QUESTION)
    assert "checkout-api fails" in shown(served.answer("DANA", asked))


def test_a_slash_command_is_said_in_the_channel_and_answered_under_it(served: Served) -> None:
    served.slack.command("UBO", "COPS", "/interlock", "what is wrong in checkout?")
    said = served.slack.until(
        lambda: [m for m in served.slack.messages if "Bo asks: what is wrong" in m["text"]]
    )
    assert "checkout-api fails" in shown(served.answer("COPS", said[0]["ts"]))


def test_an_alert_of_another_app_is_triaged_in_its_thread(served: Served) -> None:
    alert = {
        "title": "CheckoutErrorRateHigh",
        "text": "checkout-api answers more than 5% of requests with a server error",
    }
    source = served.slack.say("UANA", "COPS", "[FIRING:1]", attachments=[alert])
    message = next(m for m in served.slack.messages if m["ts"] == source)
    served.slack.shortcut("UBO", "triage", message)
    assert "feature-store" in shown(served.answer("COPS", source))


def test_the_stop_button_stops_the_work(served: Served) -> None:
    asked = served.slack.say("UANA", "COPS", "<@U0BOT> why does checkout fail, and what changed?")
    working = served.slack.until(lambda: served.slack.thread("COPS", asked))[0]
    served.slack.press("UBO", working, "Stop")
    assert shown(served.answer("COPS", asked)) == "Stopped by Bo. Ask again to go on."
    served.slack.until(lambda: len(served.slack.thread("COPS", asked)) == 1)
    served.slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0)


def searches(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
    """Looks for a page, and says what it read."""
    read = [each for each in messages if isinstance(each, ToolMessage)]
    if not read:
        return Says(calls=(("runbook_search", {"query": "tape robot stuck"}),))
    return Says(" ".join(word for word in ("PAYMENTS", "SEARCH") if word in str(read[-1].content)))


def test_a_channel_has_its_own_sources(slack: Slack, serving: Serving, tmp_path: Path) -> None:
    folders = []
    for team in ("payments", "search"):
        (folder := tmp_path / team).mkdir()
        (folder / "robot.md").write_text(f"# Tape robot\n\nIs the tape robot stuck, call {team.upper()}.\n")
        folders.append(folder)
    slack.add_channel("CALL", "UANA", "U0BOT")
    channels = {"COPS": {"sources": ["*/payments"]}, "CALL": {"sources": ["*/search"]}}
    with serving(
        model=lambda: ScriptedModel(script=searches),
        folders=folders,
        slack={"channels": channels},
    ) as (service, runtime):
        said = {}
        for channel in ("COPS", "CALL"):
            asked = slack.say("UANA", channel, "<@U0BOT> what if the tape robot is stuck?")
            said[channel] = shown(Served(slack, service, runtime).answer(channel, asked))
    assert "PAYMENTS" in said["COPS"] and "SEARCH" not in said["COPS"]
    assert "SEARCH" in said["CALL"] and "PAYMENTS" not in said["CALL"]
