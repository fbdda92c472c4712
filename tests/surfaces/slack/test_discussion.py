"""What a model gets of a thread, a channel and a screenshot, and who sees the summary."""

import re
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime

import pytest

from evals.scripted import Says, ScriptedModel
from evals.slack import incident_channel as story
from interlock.core.clock import SystemClock
from interlock.core.errors import Forbidden
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.notes import NOTE_ACTION_PREFIX
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import bundle
from tests.fakes.model_protocols import nodes
from tests.fakes.slack_rules import shown
from tests.fakes.slack_workspace import ORDINARY_LIMITS, STRICT_LIMITS
from tests.support.investigating import investigate_first, read_channel_first
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import Served

PNG = b"\x89PNG\r\n\x1a\npixels"
NO_PICTURES = '@id("no-pictures") forbid(principal, action == Interlock::Action::"send", resource) when { context.purpose == "picture" };'


@dataclass
class Model:
    answer: str = "Note: nothing more is known."
    prompts: list[str] = field(default_factory=list)

    def reply(self, messages, tools):
        if tools:
            self.prompts.append("\n".join(message.text for message in messages))
            chat_ids = re.findall(r"\[(E\d+)\] chat_read", self.prompts[-1])
            return Says(self.answer.format(*chat_ids))
        return Says("Remember that 57 refunds are normal" if "Transcribe" in messages[-1].text else "1 holds")


@pytest.fixture
def model():
    return Model()


@pytest.fixture
def start_service(slack, serving, model):
    @contextmanager
    def start(script=model.reply, **sections):
        with serving(model=lambda: ScriptedModel(script=read_channel_first(script)), **sections) as (
            service,
            runtime,
        ):
            yield Served(slack, service, runtime)

    return start


@pytest.mark.system
def test_a_thread_has_authors_times_table_rows_and_the_files_that_matter(slack, start_service, model):
    slack.read_clock = lambda: story.DEMO_TIME - 60
    rows = [["queue", "retries", "errors"], ["payouts", "41", ""], ["refunds", "", "57"]]
    table = {"type": "table", "rows": [[{"type": "raw_text", "text": cell} for cell in row] for row in rows]}
    with start_service() as served:
        root = slack.say("UBO", "COPS", "numbers", attachments=[{"blocks": [table]}])
        for number in range(5):
            slack.say("UBO", "COPS", "log", thread=root, files=[slack.upload(f"{number}.log", b"text")])
        slack.read_clock = lambda: story.DEMO_TIME
        served.ask("what does 0.log say?", thread=root)
    assert "| payouts | 41 |  |\n  | refunds |  | 57 |" in model.prompts[0]
    assert re.search(r"reply, by Bo, 2026-11-19 03:11:00 UTC, (1m|60s) before the question", model.prompts[0])
    assert slack.downloads == ["0.log", "3.log", "4.log"]


@pytest.mark.system
def test_a_channel_of_600_messages_reaches_the_model_whole(slack, start_service, model):
    story.fill_incident_channel(slack, "CINC")
    slack.history_limits = ORDINARY_LIMITS
    texts = {message["text"] for message in slack.messages}
    disproof = next(message for message in slack.messages if message["text"] == story.DISPROOF)
    model.answer = "Chen said at 02:54:38 that it is not DNS [{}]."
    with start_service(
        identity={
            "people": {f"person:{name}": [f"{name}@example.com"] for name in map(str.lower, story.NAMES)}
        }
    ) as served:
        answer = served.ask("catch me up", channel="CINC")
    assert all(text in model.prompts[0] for text in texts)
    assert "Not read" not in answer
    assert not any("429" in method for method, _ in slack.calls)
    (url,) = (node["url"] for node in nodes(slack.messages[-1]) if node.get("type") == "link")
    assert url.endswith(
        f"/archives/CINC/p{disproof['ts'].replace('.', '')}?thread_ts={disproof['thread_ts']}"
    )


@pytest.mark.system
def test_under_strict_limits_the_summary_names_what_it_did_not_read(slack, start_service, model):
    story.fill_incident_channel(slack, "CINC")
    slack.channels["CINC"]["members"] = ["UANA", "U0BOT"]
    slack.history_limits = STRICT_LIMITS
    root = slack.say("UANA", "CINC", "is it the cache?")
    for number in range(20):
        slack.say("UANA", "CINC", f"attempt {number}", thread=root)
    with start_service() as served:
        answer = served.ask("catch me up", channel="CINC")
    assert (
        "the channel before 2026-11-19 03:11 UTC (Slack's rate limit); replies in 1 thread (Slack's rate limit)"
        in answer
    )
    assert "has replies that were not read:\n  is it the cache?" in model.prompts[0]
    assert story.FALSE_ALL_CLEAR in model.prompts[0]
    assert sum("429" in method for method, _ in slack.calls) == 2


@pytest.mark.system
def test_no_marker_of_a_summary_reaches_somebody_who_may_not_see_it(slack, start_service, model, tmp_path):
    rule = '@id("bo") forbid(principal == Interlock::Person::"person:bo", action == Interlock::Action::"read", resource) when { context.namespace == "ml-platform" };'
    slack.add_channel("CPRIVATE", "UBO", "U0BOT", kind="groups")
    model.answer = "Bo wrote marker-channel [{}]. The memory limit of feature-store is 128Mi [E12]."
    policy = {"bundle": str(bundle(tmp_path / "policy", extra=rule))}
    with start_service(investigate_first(model.reply), policy=policy) as served:
        slack.say("UBO", "CPRIVATE", "marker-private")
        slack.say("U0BOT", "COPS", "marker-earlier-answer", bot_id="B0BOT")
        slack.say("UBO", "COPS", "marker-channel postgres://shop:Zq8vLm2xWp9@db/shop")
        root = slack.say("UANA", "COPS", "an incident")
        answer = served.ask("catch me up", thread=root)
        threads = ThreadStore(served.runtime.store, SystemClock())
        conversation = threads.find_conversation_id(Thread("COPS", root))
        assert served.runtime.conversations.find_latest_turn(conversation) is None
        assert "person:bo" not in threads.list_speakers(conversation)
        summary = served.runtime.conversations.find_turn_by_number(1)
        assert "person:bo" in threads.list_speakers(summary.conversation)
        with pytest.raises(Forbidden):
            served.runtime.conversations.list_recent_turns(summary.conversation, Principal("person:cy"))
    assert re.findall(r"marker-[\w-]+|Zq8vLm2xWp9", model.prompts[0]) == ["marker-channel"]
    assert "went to Ana alone" in answer
    assert {message["channel"] for message in slack.messages if "128Mi" in str(message)} == {"DUANA"}


@pytest.mark.system
@pytest.mark.parametrize(
    ("agent", "rule", "notice", "downloads"),
    [
        ({}, "", "unless agent.read_pictures is set", []),
        ({"read_pictures": True}, NO_PICTURES, "the policy does not allow", []),
        ({"read_pictures": True}, "", "Read from a picture", ["board.png"]),
    ],
    ids=["off", "forbidden", "allowed"],
)
def test_a_picture_is_downloaded_only_if_setting_and_policy_allow_it(
    slack, start_service, model, tmp_path, agent, rule, notice, downloads
):
    with start_service(
        agent=agent, policy={"bundle": str(bundle(tmp_path / "policy", extra=rule))}
    ) as served:
        answer = served.ask("what is this?", files=[slack.upload("board.png", PNG, "image/png")])
    assert notice in answer
    assert slack.downloads == downloads
    assert NOTE_ACTION_PREFIX not in str([node.get("action_id") for node in nodes(slack.messages)])
    assert ("57 refunds" in model.prompts[0]) == bool(downloads)


@pytest.mark.system
def test_an_incident_has_an_as_of_time_and_its_postmortem_quotes_decisions(slack, serving):
    with serving(**CHANNEL) as (_, runtime):
        slack.read_clock = datetime(2026, 11, 18, tzinfo=UTC).timestamp
        slack.say("UANA", "COPS", "We decided on pizza")
        slack.read_clock = lambda: story.DEMO_TIME
        post_alerts(runtime, alert())
        assert "Findings as of 20" in str(slack.messages[-1])
        slack.say("UANA", "COPS", story.DECISION)
        slack.say("UBO", "COPS", "joining the call")
        post_alerts(runtime, alert(status="resolved", endsAt="2026-11-19T03:20:00Z"))
        slack.press("UBO", slack.messages[-1], "Postmortem")
        (page,) = slack.until(
            lambda: [text for text in map(shown, slack.messages) if "## Impact" in text], 60
        )
    assert f'03:12:00 Ana: "{story.DECISION}"' in page
    assert "pizza" not in page and "joining" not in page
