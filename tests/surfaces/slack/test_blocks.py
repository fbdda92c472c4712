"""Answers, evidence and charts pass the validation of Slack's SDK and its documented limits."""

from datetime import UTC, datetime

import pytest

from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.blocks import build_text_message, insert_before_buttons
from interlock.surfaces.slack.charts import build_chart_blocks, list_message_variants
from interlock.surfaces.slack.poster import SlackPoster
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.slack_rules import called, checked_blocks, shown

pytestmark = pytest.mark.xdist_group("slack-blocks")

START = datetime(2026, 3, 1, 12, tzinfo=UTC)


def build_chart_message(values, series_count=2, step_seconds=15):
    chart = Chart(
        kind="line",
        title="Memory of <!channel> " * 9,
        unit="bytes",
        start=START,
        step_seconds=step_seconds,
        series=tuple(
            ChartSeries(name=f"feature-store-55566f9bcd-{number}", values=tuple(values))
            for number in range(series_count)
        ),
        marks=(ChartMark(kind="suspect", at=START, label="revision 4"),),
        limit=2.0**27,
    )
    return insert_before_buttons(build_text_message("The answer"), build_chart_blocks(chart))


def create_poster(served):
    api = SlackApi(served.runtime.settings.get_section(SlackSettings))
    return SlackPoster(served.runtime, api, SystemClock())


@pytest.mark.parametrize(("point_count", "step_seconds"), [(1, 1), (20, 15), (21, 60), (500, 3600)])
def test_a_chart_keeps_slacks_limits(point_count, step_seconds):
    native, text = list_message_variants(build_chart_message([2.0**26] * point_count, 11, step_seconds))
    block = checked_blocks(native["blocks"])[1]
    labels, all_series = block["chart"]["axis_config"]["categories"], block["chart"]["series"]
    names = [series["name"] for series in all_series]
    assert len(block["title"]) <= 50 and max(map(len, [*labels, *names])) <= 20
    assert len(set(labels)) == len(labels) <= 20 and len(set(names)) == 12
    assert all([point["label"] for point in series["data"]] == labels for series in all_series)
    assert [all_series[index]["data"][0]["value"] for index in (0, -1)] == [64, 128]
    assert "revision 4" in shown(native) and not called(native)
    assert checked_blocks(text["blocks"]) and "┤" in shown(text)


@pytest.mark.parametrize(("values", "series_count"), [([1.0, None, 2.0], 1), ([1.0, 2.0], 12)])
def test_a_chart_with_a_gap_or_too_many_series_is_text(values, series_count):
    (message,) = list_message_variants(build_chart_message(values, series_count))
    assert checked_blocks(message["blocks"]) and "┤" in shown(message)


@pytest.mark.system
def test_the_answer_arrives_once_if_slack_refuses_the_chart(served):
    content = build_chart_message([1.0, 2.0])
    content["blocks"][1]["type"] = "unknown_to_this_workspace"
    root = served.slack.say("UANA", "COPS", "no question")
    create_poster(served).post_content_once(Thread("COPS", root), content, key="refused chart")
    (message,) = served.slack.thread("COPS", root)
    assert shown(message).startswith("The answer") and "┤" in shown(message)


@pytest.mark.system
def test_questions_share_one_rate_of_status_updates(served):
    poster = create_poster(served)
    assert [poster.claim_status_update(), poster.claim_status_update()] == [True, False]


@pytest.mark.system
def test_a_report_has_a_chart_and_at_most_three_buttons_and_its_evidence_has_the_cited_lines(served):
    root = served.slack.say("UANA", "COPS", "<@U0BOT> why does checkout-api fail?")
    answer = served.answer("COPS", root)
    assert "data_visualization" in [block["type"] for block in checked_blocks(answer["blocks"])]
    *buttons, menu = checked_blocks(answer["blocks"])[-1]["elements"]
    assert 1 <= len(buttons) <= 3 and all(len(option["value"]) <= 150 for option in menu["options"])
    served.slack.press("UBO", answer, "Evidence")
    (evidence,) = served.slack.until(lambda: served.slack.answers)
    assert checked_blocks(evidence["blocks"])
    assert "OOMKilled" in shown(evidence) and "512Mi" in shown(evidence) and len(shown(evidence)) < 5_000


@pytest.mark.system
def test_help_lists_what_can_be_asked(served):
    assert "what is broken?" in served.ask("help")


@pytest.mark.system
def test_refused_blocks_arrive_as_escaped_text_for_the_same_readers(served):
    content = build_text_message("``` <!channel> first\n" + "kubectl get pods\n" * 300)
    content["text"] = "only the summary"
    content["blocks"].append({"type": "unknown_to_this_workspace"})
    thread = Thread("COPS", served.slack.say("UANA", "COPS", "no question"))
    poster = create_poster(served)
    posted = poster.post_content_once(thread, content, key="refused blocks")
    poster.post_ephemeral_message(thread, "UANA", content)
    (message,) = served.slack.thread("COPS", thread.root)
    private_message = served.slack.answers[-1]
    assert (private_message["only_to"], private_message["text"]) == ("UANA", message["text"])
    assert message["text"].count("kubectl get pods") == 300 and "unsupported type" in message["text"]
    assert message["text"].count("```") == 2 and not called(message) and not message["unfurl_links"]
    poster.replace_message_content(posted, content)
    assert "get pods\nThe rest does not fit" in served.slack.thread("COPS", thread.root)[0]["text"]
