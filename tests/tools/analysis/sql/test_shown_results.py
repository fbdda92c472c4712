"""A result that a model names reaches its readers in Slack as a table, a file or a link, and nobody else."""

from __future__ import annotations

import re

import pytest
from starlette.testclient import TestClient

from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from interlock.surfaces.slack.answerer import build_answer_message
from interlock.surfaces.slack.poster import open_slack_poster
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.surfaces.slack.conftest import Served, furnished, served_at
from tests.tools.analysis.sql.conftest import POLICY, POLICY_HEADER

pytestmark = pytest.mark.system
QUERY = "SELECT namespace, count(*) AS pods FROM pods GROUP BY 1 ORDER BY 2 DESC"
TOKENS = {name: f"{name}-Zk3vTq9xWm2rLp7dHs5bNc8yFg4jUe6a" for name in ("ana", "bo", "cy")}


class QueryScript:
    """Runs the query, and answers with `reply`."""

    def __init__(self):
        self.reply = "CSV: {}"
        self.review_prompts = []

    def write_reply(self, messages, tools):
        if not tools:
            self.review_prompts.append(messages[-1].text)
            return Says("1 holds")
        results = [message.text for message in messages if message.type == "tool"]
        if results:
            return Says(self.reply.format(re.search(r"E\d+", results[-1])[0]))
        return Says(calls=(("sql_query", {"query": QUERY}),))


@pytest.fixture
def script():
    return QueryScript()


@pytest.fixture
def service(company, tmp_path, script):
    """Ana and Cy may read the namespace ml, and Bo may not. Bo is in the channel COPS, but not in CML."""
    folder = tmp_path / "policy"
    folder.mkdir()
    (folder / "policy.yaml").write_text(POLICY_HEADER.replace('"oidc:cy"', '"person:ana", "person:cy"'))
    (folder / "main.cedar").write_text(
        POLICY + '@id("send") permit(principal, action == Interlock::Action::"send", resource);'
    )
    company.replay()
    identity = {
        "people": {f"person:{name}": [f"slack:{TEAM}/U{name.upper()}", f"token:{name}"] for name in TOKENS},
        "tokens": {name: {"token": token, "kind": "person"} for name, token in TOKENS.items()},
    }
    settings = {
        "identity": identity,
        "policy": {"bundle": str(folder)},
        "serve": {"public_url": "http://localhost"},
    }
    with running_slack() as slack:
        furnished(slack).add_channel("CML", "UANA", "U0BOT")
        model = ScriptedModel(script=script.write_reply)
        with served_at(
            slack,
            tmp_path / "state",
            tmp_path / "cache",
            model=lambda: model,
            replay=company.folder,
            over_http=True,
            **settings,
        ) as parts:
            yield Served(slack, *parts)


def ask_for_table(service, channel):
    old_count = len(service.slack.messages)
    service.slack.say("UANA", channel, "<@U0BOT> count the pods by namespace")
    service.settled()
    return service.slack.messages[old_count:]


def test_the_file_follows_its_answer_once_even_if_slacks_reply_is_lost(service):
    for channel, destination in (("CML", "CML"), ("COPS", "DUANA")):
        messages = ask_for_table(service, channel)
        (answer,) = (message for message in messages if "shop" in shown(message))
        turn_number = re.search(r"result-(\d+)", str(messages))[1]
        turn = service.runtime.conversations.find_turn_by_number(int(turn_number))
        content = build_answer_message(service.runtime, turn)
        key = answer["metadata"]["event_payload"]["key"]
        open_slack_poster(service.runtime).post_content_once(Thread(destination), content, key=key)
        (upload,) = (
            message
            for message in service.slack.messages
            if "files" in message and message["ts"] > answer["ts"]
        )
        assert upload["channel"] == answer["channel"] == destination
        text = service.slack.files[upload["files"][0]["id"]].decode("utf-8-sig")
        assert text.split() == ['"namespace","pods"', '"shop",2', '"ml",1']
        service.slack.broken["files.completeUploadExternal"] = lambda: None


def test_without_the_scope_a_link_opens_only_for_the_answers_readers(service):
    service.slack.installed.scopes.remove("files:write")
    client = TestClient(create_app(service.runtime, ServeSettings()).asgi_app, follow_redirects=False)
    for channel, readers in (("CML", {"ana", "cy"}), ("COPS", {"ana"})):
        (url,) = re.findall(r"http://localhost/[\w/]+", str(ask_for_table(service, channel)))
        for name, token in TOKENS.items():
            headers = {"authorization": f"Bearer {token}"}
            assert ('"ml",1' in client.get(url, headers=headers).text) == (name in readers)
            assert client.get(f"{url}0", headers=headers).status_code in (403, 404)
        assert client.get(url).status_code != 200


def test_citing_a_partial_result_gets_a_notice_and_the_reviewer_gets_the_query(service, script):
    script.reply = "Most of the pods run in shop, which has 2 [{}]."
    *_, event = service.runtime.ask(Question("count the pods by namespace", Principal("person:bo")))
    assert "are partial, not totals" in event.answer.notices[0]
    assert QUERY in script.review_prompts[0]
