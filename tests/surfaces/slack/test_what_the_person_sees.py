"""The answer is about what the person sees: the alert above, a forward, a link, pasted output, a file."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

import pytest
from langchain_core.messages import BaseMessage

from evals.scripted import Says, ScriptedModel
from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import Served, Serving

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("slack-what-the-person-sees")]

QUESTION = "what is wrong in checkout?"
CARD = {
    "fallback": "[FIRING:1] KubeJobFailed",
    "title": "[FIRING:1] KubeJobFailed settlement",
    "text": "Job settlement/settlement-export-1795050000 failed to complete.",
}
SECTION = {
    "type": "section",
    "text": {"type": "mrkdwn", "text": "Job `settlement-export` in settlement failed"},
}
FIELDS = [{"title": "namespace", "value": "settlement"}, {"title": "job", "value": "settlement-export"}]
LINK = "https://argocd.shop.example/applications/settlement/settlement-export"
PODS = "NAME                                 READY   STATUS   RESTARTS   AGE\nsettlement-export-1795050000-jfrsk   0/1     Error    0          2h"
LOG = b"starting\n" * 6 + b"settlement-export: permission denied on /export\n"


def is_about_the_export(answer: str) -> bool:
    return "settlement-export" in answer.partition("\n")[0] and "feature-store" not in answer


def reply(served: Served, root: str) -> str:
    """What everybody reads under a message once the work is done."""
    served.settled()
    return "\n".join(map(shown, served.slack.thread("COPS", root)))


@pytest.mark.matrix
@pytest.mark.parametrize("words", ["why is this firing?", "", "triage this", "can you look into this alert"])
def test_a_mention_under_an_alert_is_about_that_alert(served: Served, words: str) -> None:
    alert = served.slack.post("COPS", attachments=[CARD])
    served.slack.say("UANA", "COPS", f"<@U0BOT> {words}".strip(), thread=alert)
    assert is_about_the_export(answer := reply(served, alert)), answer
    assert "Next: read the log of its last pod" in answer


@pytest.mark.parametrize(
    "content",
    [
        {"text": "New alert", "blocks": [{"type": "header", "text": {"type": "plain_text", "text": "KubeJobFailed"}}, SECTION]},
        {"attachments": [{"fallback": "Alert", "title": "KubeJobFailed", "fields": FIELDS}]},
        {"attachments": [{"blocks": [SECTION]}]},
        {"attachments": [{"title": "Sync failed", "title_link": LINK}]},
        {"text": f"Sync failed: <{LINK}|open it>"},
    ],
    ids=["blocks", "fields", "blocks of an attachment", "link of a title", "labelled link"],
)  # fmt: skip
def test_the_shortcut_reads_every_shape_of_an_alert(served: Served, content: dict[str, Any]) -> None:
    alert = served.slack.post("COPS", **content)
    served.slack.shortcut("UANA", "triage", served.slack.messages[-1])
    assert is_about_the_export(answer := reply(served, alert)), answer


@pytest.mark.parametrize(
    ("words", "more"),
    [
        ("why?", {"attachments": [{"is_share": True, "text": "settlement-export failed again tonight"}]}),
        (f"why is <{LINK}|this one> failing?", {}),
        (f"what does this mean?\n```{PODS}```", {}),
        (f"what does this mean?\n{PODS}", {}),
    ],
    ids=["forward", "link", "code block", "pasted bare"],
)
def test_what_comes_with_a_question_is_its_subject(served: Served, words: str, more: dict[str, Any]) -> None:
    assert is_about_the_export(answer := served.ask(words, **more)), answer


def test_a_snippet_is_read_beyond_its_preview(served: Served) -> None:
    answer = served.ask("what does this log say?", files=[served.slack.upload("export.log", LOG)])
    assert is_about_the_export(answer), answer
    assert "Not read" not in answer
    conversation = ThreadStore(served.runtime.store, SystemClock()).find_conversation_id(
        Thread("COPS", served.slack.messages[-1]["thread_ts"])
    )
    turn = served.runtime.conversations.find_latest_turn(conversation)
    assert turn
    assert "The first error in your text is “settlement-export: permission denied on /export”" in answer
    assert "unverified" not in str(turn.answer.answer)


def test_a_snippet_that_comes_without_an_address_is_read_by_its_preview(served: Served) -> None:
    file = served.slack.upload("export.log", b"settlement-export: permission denied on /export")
    del file["url_private"]
    answer = served.ask("what does this log say?", subtype="file_share", files=[file])
    assert is_about_the_export(answer), answer


def test_a_screenshot_is_named_as_not_read_and_the_report_names_its_own_subject(served: Served) -> None:
    picture = served.slack.upload("shot.png", b"\x89PNG", "image/png")
    answer = served.ask("what does this error mean?", files=[picture])
    assert "Not read: file shot.png (I read text only, unless agent.read_pictures is set)." in answer
    assert "this is a fixed report on the cluster" in answer


def test_a_file_that_lies_elsewhere_is_not_fetched(served: Served) -> None:
    file = served.slack.upload("far.log", b"fetched")
    file["url_private"] = file["url_private"].replace("127.0.0.1", "localhost")
    assert "Slack did not hand it out" in served.ask(QUESTION, files=[file])


def test_an_app_without_the_new_scopes_answers_and_says_what_it_could_not_read(served: Served) -> None:
    file = served.slack.upload("short.log", b"settlement-export: permission denied on /export")
    served.slack.installed.scopes.remove("files:read")
    try:
        answer = served.ask("what does this log say?", files=[file])
    finally:
        served.slack.installed.scopes.add("files:read")
    assert is_about_the_export(answer), answer
    assert "all but its preview: the app lacks the scope files:read" in answer


def test_a_question_with_a_subject_of_its_own_is_not_about_the_alert_above(served: Served) -> None:
    alert = served.slack.post("COPS", attachments=[CARD])
    assert "settlement" not in served.ask(QUESTION, thread=alert)


def test_people_who_are_copied_in_are_no_part_of_the_question(served: Served) -> None:
    assert served.ask(f"{QUESTION} cc <@UBO> <!subteam^S012|@oncall>") == (answer := served.ask(QUESTION))
    assert "checkout-api fails" in answer


def test_neither_an_edit_nor_a_question_mark_in_a_link_is_a_second_question(served: Served) -> None:
    asked = served.slack.say("UANA", "COPS", f"<@U0BOT> {QUESTION}")
    served.answer("COPS", asked)
    for added in ("", " Thanks"):
        served.slack.edit(asked, f"<@U0BOT> {QUESTION}{added}")
        served.settled()
        assert len(served.slack.thread("COPS", asked)) == 1
    link = "<https://grafana.example/d/a?orgId=1&amp;from=now-1h>"
    served.slack.say("UBO", "COPS", f"dashboard: {link}", thread=asked)
    served.settled()
    assert len(served.slack.thread("COPS", asked)) == 1


def test_an_edit_that_adds_the_mention_asks_once(served: Served) -> None:
    root = served.slack.say("UBO", "COPS", "lunch")
    for _ in range(2):  # first in a thread that is none of ours, then in one that is
        reply = served.slack.say("UANA", "COPS", QUESTION, thread=root)
        served.settled()
        served.slack.edit(reply, f"<@U0BOT> {QUESTION}")
        served.settled()
    assert len(served.slack.thread("COPS", root)) == 2


def test_whoever_wrote_in_the_thread_or_was_forwarded_has_fed_the_conversation(served: Served) -> None:
    served.slack.add_user("UCY")
    root = served.slack.say("UBO", "COPS", "somebody should restart it")
    served.ask(QUESTION, thread=root, attachments=[{"is_share": True, "author_id": "UCY", "text": "now"}])
    threads = ThreadStore(served.runtime.store, SystemClock())
    assert {"person:bo", "slack:T0LOCAL/UCY"} <= {
        *threads.list_speakers(threads.find_conversation_id(Thread("COPS", root)))
    }


def test_a_model_gets_the_thread_as_redacted_evidence_that_it_can_cite(
    slack: Slack, serving: Serving
) -> None:
    secret, prompts = "ghp_" + "aB3dE6gH9k" * 3 + "Zx81Qw", list[str]()

    def cites(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        prompts.append("\n".join(each.text for each in messages))
        return Says("Job settlement/settlement-export-1795050000 failed to complete [E1].")

    with serving(model=lambda: ScriptedModel(script=cites)) as (service, runtime):
        alert = slack.post("COPS", attachments=[CARD])
        slack.say(
            "UBO", "COPS", "the disk was full", thread=alert, files=[slack.upload("env", secret.encode())]
        )
        slack.say("UNOBODY", "COPS", "words of an unknown writer", thread=alert)
        answer = Served(slack, service, runtime).ask("why is this firing?", thread=alert)
        turn = runtime.conversations.find_turn_by_number(1)
    assert turn
    assert "unverified" not in answer
    assert "Slack did not say who wrote it" in answer
    assert '"tool": "chat_read"' in json.dumps(turn.answer_json["evidence"])
    for words in ("failed to complete", "the disk was full"):
        before = prompts[0][: prompts[0].rindex(words)]
        assert before.rindex("BEGIN EVIDENCE") > before.rindex("END EVIDENCE")
    assert "unknown writer" not in prompts[0]
    assert secret not in "".join(prompts) + json.dumps(turn.answer_json)
