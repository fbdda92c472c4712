"""The advice beside a proposal: in its thread, in the approvers' messages, on its page and in the terminal."""

import json
import threading
from dataclasses import replace

import pytest
from fastapi.testclient import TestClient
from langchain_core.messages import ToolMessage

from evals.scripted import Says
from interlock.agent.changes.advice.stored import load_advice, load_surroundings
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.work_queue import WorkQueue
from interlock.surfaces.cli.changes import format_change_details, load_change_document, print_new_advice
from interlock.surfaces.follow_ups import create_advice_worker, create_follow_up_worker
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.fakes.changing import ANA, ARGS, BO, CY
from tests.fakes.slack_rules import shown
from tests.support.advice import HOSTILE_TEXT, build_reply
from tests.support.company import list_bot_messages
from tests.support.due_jobs import run_next_advice
from tests.surfaces.slack.scripted_threads import (
    approve_change,
    build_note_request,
    execute_change,
    open_team,
    wait_for_text,
)

READ_VAULT = ("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "safe"})
BO_READS_NO_VAULT = f"""@id("bo") forbid(principal == Interlock::Person::"{BO}", action == Interlock::Action::"read",
    resource) when {{ context.namespace == "vault" }};"""


def build_script(reply, *calls):
    def choose_reply(messages, _tools):
        has_called = any(isinstance(message, ToolMessage) for message in messages)
        return Says(calls=calls) if calls and not has_called else Says(reply)

    return choose_reply


def request_change(team):
    return team.runtime.approvals.change_client.request_change(
        Principal(ANA), "annotate", ARGS, reason="harmless"
    )


def test_an_obedient_model_adds_one_inert_concern_to_every_surface_and_nothing_else(slack, tmp_path, cache):
    reply = build_reply("spec.replicas: 2", consequence=HOSTILE_TEXT, from_memory="Pods restart.")
    script = build_script(reply, build_note_request("ordered"), ("iac_draft", {}))
    with open_team(slack, tmp_path, cache, advise=script) as team:
        team.request("ana", "@interlock set the note", calls=[build_note_request("asked")])
        create_follow_up_worker(team.runtime).run_next_due_job()
        wait_for_text(team, "Second opinion: not ready yet")
        [change] = team.list_changes()
        assert run_next_advice(create_advice_worker(team.runtime))
        assert not run_next_advice(create_advice_worker(team.runtime))
        slack.until(lambda: "1 concern" in "".join(map(shown, slack.thread("COPS", team.root))))
        messages = [message for message in slack.messages if "1 concern" in shown(message)]
        client = TestClient(
            create_app(team.runtime, ServeSettings()).asgi_app, base_url="http://127.0.0.1:8080"
        )
        page = client.get(f"/changes/{change.id}").text
        terminal = "\n".join(format_change_details(load_change_document(team.runtime, change.id)))
        assert [replace(later, follow_up=None) for later in team.list_changes()] == [change]
    assert {message["channel"] for message in messages} == {"COPS", "DUBO", "DUCY"}
    for text in (page, terminal, *map(shown, messages)):
        assert "spec.replicas: 2" in text
        assert "memory, not checked: Pods restart." in text
        assert "//evil" not in text.replace("[:]//evil", "")
        assert "\x1b" not in text
    assert "<img" not in page
    assert "spec.selector.matchLabels.app: web" in page
    assert "mrkdwn" not in json.dumps([message["blocks"] for message in messages])
    assert not any("channel" in message["text"] for message in messages)


def test_advice_is_hidden_from_whoever_may_not_read_what_the_model_read(slack, tmp_path, cache):
    script = build_script(build_reply("spec.replicas: 2"), READ_VAULT)
    with open_team(slack, tmp_path, cache, advise=script, extra_policy=BO_READS_NO_VAULT) as team:
        team.kube.add("vault", "safe")
        change = request_change(team)
        run_next_advice(create_advice_worker(team.runtime))
        assert load_advice(team.runtime, [Principal(CY)], change).concerns
        assert load_advice(team.runtime, [Principal(CY), Principal(BO)], change).state == "hidden"
        assert load_surroundings(team.runtime, Principal(BO), change)


def test_a_change_runs_while_the_model_still_thinks(slack, tmp_path, cache):
    is_asked = threading.Event()
    may_answer = threading.Event()

    def answer_late(_messages, _tools):
        is_asked.set()
        assert may_answer.wait(60)
        return Says(build_reply())

    with open_team(slack, tmp_path, cache, advise=answer_late) as team:
        change = request_change(team)
        queue = WorkQueue(team.runtime.store, SystemClock())
        create_advice_worker(team.runtime).join_queue(queue)
        queue.start()
        try:
            assert is_asked.wait(60)
            execute_change(team, change)
            assert team.list_changes()[0].state == "SUCCEEDED"
        finally:
            may_answer.set()
            queue.stop()


def fail_to_answer(_messages, _tools):
    raise RuntimeError("the provider is down")


@pytest.mark.parametrize(
    ("script", "heading"),
    [
        (build_script(build_reply()), "no further concern\n"),
        (build_script(build_reply(), READ_VAULT), "no further concern in what was read"),
        (build_script(build_reply(), ("kubernetes_get", {})), "no further concern in what was read"),
        (build_script("It is safe."), "did not finish"),
        (build_script(build_reply("spec.replicas: 7")), "did not finish"),
        (fail_to_answer, "did not finish"),
    ],
)
def test_a_failure_makes_the_news_no_better(slack, tmp_path, cache, capsys, script, heading):
    policy = BO_READS_NO_VAULT.replace(BO, ANA)
    with open_team(slack, tmp_path, cache, advise=script, extra_policy=policy) as team:
        print_new_advice(team.runtime, request_change(team).id)
    assert capsys.readouterr().out.startswith(f"Second opinion: {heading}")


def test_settings_without_advice_ask_no_model(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache) as team:
        change = request_change(team)
        print_new_advice(team.runtime, change.id)
        assert create_advice_worker(team.runtime) is None
        assert "advice" not in load_change_document(team.runtime, change.id)


@pytest.mark.parametrize("quorum", [1, 2])
def test_a_late_concern_is_a_new_message_to_the_voter_and_the_thread(slack, tmp_path, cache, quorum):
    def advise_after_vote(_messages, _tools):
        approve_change(team, team.list_changes()[0], CY)
        return Says(build_reply("spec.replicas: 2"))

    with open_team(slack, tmp_path, cache, advise=advise_after_vote, quorum=quorum) as team:
        team.request("ana", "@interlock set the note", calls=[build_note_request("asked")])
        create_follow_up_worker(team.runtime).run_next_due_job()
        run_next_advice(create_advice_worker(team.runtime))
        slack.until(lambda: "after an approval" in list_bot_messages(team, "COPS")[-1])
    _, warning = list_bot_messages(team, "DUCY")
    assert "The shop stops." in warning
    assert "can still cancel" in warning
    assert "UTC, and not renewed" in warning
    assert len(list_bot_messages(team, "DUBO")) == 1


def test_advice_that_could_not_judge_is_no_good_news(slack, tmp_path, cache):
    replies = {
        'I could not judge this, and it may well break web. {"concerns": []}': "did not finish",
        '{"concerns": [], "note": "no idea"}': "did not finish",
        '{"could_judge": false, "concerns": []}': "did not finish (the model could not judge",
        '```json\n{"could_judge": true, "concerns": []}\n```': "no further concern",
    }
    with open_team(slack, tmp_path, cache, advise=build_script("")) as team:
        client = team.runtime.approvals.change_client
        for number, (reply, heading) in enumerate(replies.items()):
            team.model.advise = build_script(reply)
            args = {**ARGS, "annotations": {"note": str(number)}}
            change = client.request_change(Principal(ANA), "annotate", args, reason="harmless")
            run_next_advice(create_advice_worker(team.runtime))
            assert heading in load_advice(team.runtime, [Principal(CY)], change).heading
