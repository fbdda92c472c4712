"""A new offer names the thread's open requests, and every request reports in its thread."""

from datetime import timedelta

import pytest
from fastapi.testclient import TestClient
from sqlalchemy import update

from evals.scripted import Says
from interlock.core.clock import SystemClock
from interlock.core.identity.tokens import Tokens
from interlock.core.store.tables import watch
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.scripted_threads import (
    Script,
    build_note_request,
    open_team,
    press_button,
    press_newest_offer,
    read_last_answer,
    read_last_turn,
    wait_for_text,
)


@pytest.fixture
def team(slack, tmp_path):
    with open_team(slack, tmp_path, tmp_path / "cache") as team:
        team.kube.add("shop", "web")
        team.kube.add("shop", "api")
        yield team


def build_label_request(name):
    args = {"kind": "Deployment", "namespace": "shop", "name": name, "labels": {"team": "a"}}
    return "request_change", {"action": "label", "args": args, "reason": "as asked"}


def sign_in(team, name):
    tokens = Tokens(team.runtime.store, SystemClock())
    token, _ = tokens.create(
        f"person:{name}", scopes=("read", "request"), lifetime=timedelta(hours=1), kind="person"
    )
    return {"authorization": f"Bearer {token}"}


def wait_for_notice(team, text):
    team.slack.until(lambda: any(text in shown(notice) for notice in team.slack.answers))


def test_an_offer_names_the_open_requests_of_its_person_or_target(team):
    team.request("ana", "@interlock label web", calls=[build_label_request("web")])
    (change,) = team.list_changes()
    for asker, call, whose in [
        ("ana", build_label_request("web"), ""),
        ("bo", build_label_request("api"), ""),
        ("bo", build_note_request("256Mi"), "A colleague's request"),
        ("ana", build_label_request("api"), "Your request"),
    ]:
        team.say(asker, "@interlock no, I meant this", calls=[call])
        reply = team.list_replies()[-1]
        assert "[Request: " in reply
        assert (f"{whose} {change.id} (label web) is still open" in reply) == bool(whose)
        assert (f"[Withdraw {change.id}]" in reply) == bool(whose)
        assert read_last_answer(team).get("open_requests", []) == [change.id] * bool(whose)


def test_only_its_requester_withdraws_it_with_the_button(team):
    team.request("ana", "@interlock label web", calls=[build_label_request("web")])
    team.say("ana", "@interlock not web, I meant api", calls=[build_label_request("api")])
    press_button(team, "UBO", "Withdraw")
    wait_for_notice(team, "Not withdrawn: only a requester")
    assert team.list_changes()[0].state == "PROPOSED"
    press_button(team, "UANA", "Withdraw")
    wait_for_notice(team, "is withdrawn")
    assert team.list_changes()[0].state == "REVOKED"


def test_the_page_has_the_same_button(team):
    team.request("ana", "@interlock label web", calls=[build_label_request("web")])
    team.say("ana", "@interlock not web, I meant api", calls=[build_label_request("api")])
    path = f"/changes/{team.list_changes()[0].id}/withdraw"
    client = TestClient(
        create_app(team.runtime, ServeSettings()).asgi_app, "http://localhost", follow_redirects=False
    )
    assert (
        f'action="{path}"'
        in client.get(
            f"/conversations/{read_last_turn(team).conversation}", headers=sign_in(team, "ana")
        ).text
    )
    assert client.post(path, headers=sign_in(team, "bo")).status_code == 403
    assert client.post(path, headers=sign_in(team, "ana")).status_code == 303
    assert team.list_changes()[0].state == "REVOKED"


def test_a_request_from_a_reminder_reports_in_its_thread(team):
    reminder = ("watch", {"do": "schedule", "in_minutes": 120, "questions": ["set the note back"]})
    team.say("ana", "@interlock remind me in two hours", calls=[reminder])
    team.model.scripts["set the note back"] = Script(calls=[build_note_request("old")])
    with team.runtime.store.write() as connection:
        connection.execute(update(watch).values(due_at="2000-01-01T00:00:00+00:00"))
    wait_for_text(team, "[Request: ")
    team.wait_until_idle()
    press_newest_offer(team, "ana")
    (change,) = team.list_changes()
    team.slack.until(
        lambda: any(message["text"].startswith(change.id) for message in team.slack.thread("COPS", team.root))
    )


def test_a_declined_watch_may_be_tried_once_more(team):
    team.kube.objects["shop", "web"]["status"] = {
        "observedGeneration": 1,
        "replicas": 2,
        "updatedReplicas": 2,
        "availableReplicas": 2,
    }
    call = ("watch", {"do": "wait", "until": "rolled_out", "namespace": "shop", "name": "web"})
    results = []

    def repeat_call(messages):
        results[:] = [message.text for message in messages if message.type == "tool"]
        return Says(calls=(call,)) if len(results) < 3 else Says("Done.")

    team.say("ana", "@interlock tell me when web is done", choose_reply=repeat_call)
    assert ["nothing to wait for" in result for result in results] == [True, True, False]


def test_an_offer_points_to_its_equal_request_and_has_a_button_only_if_a_press_counts(team):
    team.request("ana", "@interlock label web", calls=[build_label_request("web")])
    team.request("bo", "@interlock label web", calls=[build_label_request("web")])
    change = team.list_changes()[-1]
    for asker, has_button in (("ana", True), ("cy", False)):
        team.root = ""
        team.say(asker, "@interlock please label web", calls=[build_label_request("web")])
        reply = team.list_replies()[-1]
        assert f"{change.id} already asks for this" in reply
        assert ("[Request: " in reply) == has_button
