"""A channel's words and files may be posted there, and read by its present members."""

import pytest
from sqlalchemy import update

from interlock.agent.answers.stored import CALL_RECORDS_FIELD
from interlock.agent.incidents.client import IncidentClient
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.store import tables
from interlock.core.store.retention import Retention
from interlock.surfaces.cli.options import open_cli_runtime
from interlock.surfaces.postmortem import render_postmortem_markdown
from tests.agent.incidents.conftest import alert
from tests.support.company import READ_VAULT, open_company
from tests.support.slack_incidents import post_alerts
from tests.surfaces.slack.group_channel import (
    CAUSE,
    build_parrot,
    deliver_events,
    fire_second_alert,
    open_group_channel,
    read_channel,
    run_query,
    start_incident,
    visit_channel,
)
from tests.surfaces.slack.scripted_threads import (
    READ_WEB,
    Script,
    build_note_request,
    press_button,
    read_last_turn,
)

pytestmark = pytest.mark.system
QUESTIONS = "SELECT question FROM threads"


@pytest.fixture
def team(tmp_path):
    with open_group_channel(tmp_path) as team:
        yield team


@pytest.fixture
def company(tmp_path):
    with open_company(tmp_path) as team:
        yield team


def list_incident_views(team, name):
    client = IncidentClient(team.runtime)
    reader = Principal(f"person:{name}")
    (incident,) = client.list(reader)
    return [
        incident.brief,
        str(client.get(reader, incident.id).to_detailed_json()),
        render_postmortem_markdown(client.build_postmortem(reader, incident.id), ()),
        run_query(team, name, "SELECT cause FROM incidents"),
    ]


def delete_message(team, message, *, has_replies=False):
    """Slack keeps a tombstone in the place of a thread's first message."""
    event = {"subtype": "message_deleted", "deleted_ts": message["ts"]}
    if has_replies:
        tombstone = {"subtype": "tombstone", "user": "USLACKBOT", "text": "This message was deleted."}
        event = {"subtype": "message_changed", "message": tombstone | {"ts": message["ts"]}}
    event |= {"type": "message", "channel": "COPS", "previous_message": message, "ts": team.slack.new_ts()}
    team.slack.deliver(event, key=f"Ev{event['ts']}")
    team.slack.until(lambda: len(team.slack.waited) == team.slack.sent)
    team.model.released.set()
    deliver_events(team)


@pytest.mark.parametrize("is_old_turn", [False, True])
def test_a_reply_to_a_private_answer_continues_it_and_reaches_no_colleague(company, is_old_turn):
    company.say("ana", "@interlock look at safe", calls=[READ_VAULT], answer="safe has 2 replicas [LAST].")
    file = company.slack.upload("debtors.csv", b"customer,owed\nquokka,12\n", "text/csv")
    read_file = ("sql_query", {"query": "SELECT * FROM file('debtors.csv')"})
    with visit_channel(company, "DUANA"):
        company.say("ana", "is it zircon?", files=[file], calls=[read_file], answer="It has 1 row [LAST].")
        if is_old_turn:
            turn = read_last_turn(company)
            statement = update(tables.turn).filter_by(id=turn.number)
            with company.runtime.store.write() as connection:
                connection.execute(statement.values(answer=turn.answer_json | {CALL_RECORDS_FIELD: []}))
        company.say("ana", "and now?", choose_reply=build_parrot())
    assert "zircon and quokka" in read_channel(company, "DUANA")
    for name in ("cy", "ana"):
        company.say(name, "@interlock what do we know", choose_reply=build_parrot())
        assert "zircon" not in company.model.prompts[-1] and "quokka" not in company.model.prompts[-1]


@pytest.mark.parametrize("is_correction", [False, True])
def test_members_get_the_later_finding_and_an_outsider_keeps_the_earlier_one(team, is_correction):
    start_incident(team)
    answer = "**Zircon [LAST].**" + "\n\nRevised: cause" * is_correction
    team.say("ana", "@interlock could it be zircon?", calls=[READ_WEB], answer=answer)
    if not is_correction:
        fire_second_alert(team)
    assert all("zircon" in view.lower() for view in list_incident_views(team, "cy"))
    assert "zircon" in run_query(team, "cy", QUESTIONS)
    team.slack.channels["COPS"]["members"].remove("UCY")
    team.restart_worker()  # The members are cached for some seconds.
    for name in ("bo", "cy"):
        assert all(CAUSE in view and "zircon" not in view.lower() for view in list_incident_views(team, name))
        assert "zircon" not in run_query(team, name, QUESTIONS)
    Retention(team.runtime.store, SystemClock()).erase_person_data("person:ana")
    assert "zircon" not in str(list_incident_views(team, "bo")).lower()


def test_a_process_without_the_slack_service_looks_up_the_members(team, tmp_path, monkeypatch):
    for name in ("XDG_STATE_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(name, str(tmp_path / name))
    with open_cli_runtime(settings=team.runtime.settings) as runtime:
        assert runtime.channel_members.has_member("COPS", "person:cy")
        assert not runtime.channel_members.has_member("COPS", "person:bo")
        assert not runtime.channel_members.has_member("CGONE", "person:cy")


def test_private_words_hide_neither_a_saved_note_nor_the_next_recurrence(team):
    start_incident(team)
    note = {"subject": "web", "text": "pause the import"}
    team.say("ana", "@interlock it is zircon", calls=[("propose_note", note)])
    press_button(team, "UANA", "Save note")
    deliver_events(team)
    fire_second_alert(team)
    labels = {"namespace": "shop"}
    for name in ("WebDown", "PaymentsFail"):
        post_alerts(team.runtime, alert(name, labels=labels, status="resolved"))
    with visit_channel(team, "COTHER"):
        team.say(
            "cy", "@interlock seen before?", calls=[("team_notes", {"query": "web"}), ("past_incidents", {})]
        )
    assert note["text"] in team.model.prompts[-1] and "zircon" not in team.model.prompts[-1]
    team.model.scripts = {"": Script(answer="The disk is full [LAST].", calls=[READ_WEB])}
    post_alerts(team.runtime, alert("WebDown", labels=labels, startsAt="2026-11-19T04:00:00Z"))
    assert all("disk is full" in view and "zircon" not in view for view in list_incident_views(team, "bo"))


@pytest.mark.parametrize("is_held", [False, True])
def test_an_edit_replaces_the_searchable_question_and_a_deletion_removes_it(company, is_held):
    company.say("ana", "@interlock why does the login of zircon fail?")
    message = company.slack.messages[0]
    if is_held:
        Retention(company.runtime.store, SystemClock()).place_legal_hold("person:ana", "a case", "person:cy")
    assert "zircon" in run_query(company, "bo", QUESTIONS)
    company.slack.edit(company.root, "<@U0BOT> why does the login fail?")
    deliver_events(company)
    questions = run_query(company, "bo", QUESTIONS)
    assert "zircon" not in questions and "the login fail" in questions
    delete_message(company, message, has_replies=True)
    assert "login" not in run_query(company, "bo", QUESTIONS)
    assert ("zircon" in str(read_last_turn(company))) == is_held
    assert list(company.runtime.audit.of_kind("question.answered", after=0))


def test_a_deletion_takes_back_no_request_and_frees_no_requester(tmp_path):
    with open_group_channel(tmp_path) as team:
        team.request("cy", "@interlock set value-1", calls=[build_note_request("value-1")])
        message = team.slack.messages[0]
        delete_message(team, message, has_replies=True)
        message.update(user="U0BOT", text="This message was deleted.")
        assert team.list_changes()[0].is_open
        assert "person:cy" in team.list_changes()[0].requesters


def test_a_deleted_message_leaves_the_question_that_it_had_joined(company):
    company.send("ana", "@interlock why does the login fail?", is_held=True)
    company.say("ana", "@interlock I mean that of zircon")
    assert "zircon" in run_query(company, "bo", QUESTIONS)
    delete_message(
        company, next(message for message in company.slack.messages if "zircon" in message["text"])
    )
    questions = run_query(company, "bo", QUESTIONS)
    assert "zircon" not in questions and "login" in questions


def test_deleting_a_question_stops_its_run(team):
    team.send("ana", "@interlock why zircon?", is_held=True)
    delete_message(team, team.slack.messages[0], has_replies=True)
    assert team.list_replies() == []


def test_a_tombstone_is_no_unread_message(team):
    team.say("ana", "@interlock why zircon?")
    root = next(message for message in team.slack.messages if message["ts"] == team.root)
    root.update(subtype="tombstone", user="USLACKBOT", text="This message was deleted.")
    team.say("ana", "@interlock and now?")
    assert "who wrote" not in read_channel(team, "COPS")


def test_the_name_of_a_mentioned_colleague_is_outside_text(team):
    team.say("ana", "@interlock write a handover for <@UDEE> and <@UGONE>")
    question, _, evidence = team.model.prompts[-1].partition("BEGIN EVIDENCE")
    assert "Dee" not in question
    assert "@UDEE is Dee" in evidence


def test_the_last_status_reply_of_a_flapping_alert_is_its_present_status(team):
    for minute in range(4):
        for status, wording in (("firing", "Firing"), ("resolved", "Resolved")):
            fields = {"status": status, "startsAt": f"2026-11-19T03:0{minute}:00Z"}
            post_alerts(team.runtime, alert("WebDown", labels={"namespace": "shop"}, **fields))
            assert wording in team.slack.messages[-1]["text"]
    assert len(team.slack.messages) == 5
