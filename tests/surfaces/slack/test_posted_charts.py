"""Charts reach Slack without a question: after a fix, and in the post of an incident."""

import pytest

from evals.scripted import ScriptedModel
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread, ThreadMessage
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.slack.blocks import build_text_message
from interlock.surfaces.slack.poster import open_slack_poster
from interlock.surfaces.slack.service import open_slack_service
from tests.fakes.changing import bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import served
from tests.fakes.model_protocols import nodes
from tests.support.demo_runtime import opened
from tests.support.measured_fixes import Shop
from tests.surfaces.slack.conftest import settings_for


def list_charts(messages):
    return [node for node in nodes(messages) if node.get("type") == "data_visualization"]


@pytest.mark.system
def test_the_chart_of_before_and_after_a_fix_is_posted_once(slack, tmp_path, cache):
    shop = Shop()
    with changing_kube() as kube, served(shop.answer_query) as url:
        settings = sections(kube.url, bundle(tmp_path)) | settings_for(
            slack,
            slack={"app_token": None, "signing_secret": slack.installed.signing_secret},
            metrics={"sources": {"main": {"url": url}}},
        )
        with opened(
            tmp_path, cache, settings, None, lambda: ScriptedModel(script=shop.reply)
        ) as shop.runtime:
            change, _ = shop.follow_fix([900, 950], [800, 3, 2])
            poster = open_slack_poster(shop.runtime)
            post = poster.post_message(Thread("COPS"), ThreadMessage("Orders wait"), key="first")
            ThreadStore(shop.runtime.store, SystemClock()).get_or_create_conversation(
                post.thread, change.conversation
            )
            service = open_slack_service(shop.runtime)
            service.start()
            try:
                slack.until(lambda: "950 before, 3 after" in str(slack.messages), 60)
            finally:
                service.shut_down()
            (chart,) = list_charts(slack.thread("COPS", post.id))
            values = [node["value"] for node in nodes(chart["chart"]["series"][0]) if "value" in node]
            assert (values[0], values[-1]) == (900, 2)

            (report,) = list_follow_up_turns(shop.runtime, change.id)
            poster.update_message(post, ThreadMessage("Orders wait", findings_turn_id=report.number))
            assert list_charts(slack.messages[0]) == [chart]


def test_a_long_update_is_accepted_and_keeps_its_blocks(slack, tmp_path, cache):
    with opened(tmp_path, cache, settings_for(slack)) as runtime:
        poster = open_slack_poster(runtime)
        post = poster.post_message(Thread("COPS"), ThreadMessage("Running"), key="long")
        poster.replace_message_content(post, build_text_message("output\n" * 700 + "it failed"))
    assert "it failed" in str(slack.messages[-1]["blocks"])
