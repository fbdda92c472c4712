"""An incident's thread can be asked from its first post on."""

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.incidents.store import MERGED_STATE
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.intake.model import Question
from interlock.core.errors import Forbidden
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.poster import open_slack_poster
from tests.agent.incidents.conftest import alert, webhook
from tests.support.company import list_bot_messages, open_company
from tests.support.slack_incidents import post_alerts
from tests.surfaces.slack.scripted_threads import Script, build_note_request

pytestmark = pytest.mark.system


@pytest.fixture
def team(tmp_path):
    with open_company(tmp_path) as team:
        team.model.scripts[""] = Script(answer="The pool is too small.")
        yield team


def announce_incident(team, namespace):
    client = IncidentClient(team.runtime)
    poster = open_slack_poster(team.runtime)
    worker = create_incident_worker(team.runtime, client, poster, can_channel_see=lambda *_: True)
    alerts = extract_alerts(webhook(alert("WebDown", labels={"namespace": namespace})))[0].members
    intake = client.receive_alerts(alerts, Principal("svc:am", kind="service"))
    worker.run_next_due_job(POST_JOB_KIND)
    team.root = team.slack.messages[0]["ts"]
    return client.incidents, intake.incidents[0], worker


def test_early_questions_share_the_conversation_but_do_not_reach_the_triage(team):
    incidents, incident_id, worker = announce_incident(team, "shop")
    team.say("ana", "is zebra affected?", answer="Maybe zebra.")
    assert "WebDown" in team.model.prompts[-1]
    team.request("ana", "@interlock set value-1", calls=[build_note_request("value-1")])
    assert incidents.find_id_by_conversation(team.list_changes()[0].conversation) == incident_id
    assert not incidents.get(incident_id).conversation

    while worker.run_next_due_job():
        pass
    assert "zebra" not in team.model.prompts[-1]
    assert "pool is too small" in incidents.get(incident_id).brief
    team.say("ana", "@interlock apply your fix")
    assert "pool is too small" in team.model.prompts[-1]


def test_only_readers_of_the_incident_get_its_alerts(team):
    incidents, incident_id, _ = announce_incident(team, "vault")
    conversation = incidents.get(incident_id).thread_conversation
    with pytest.raises(Forbidden):
        list(team.runtime.ask(Question("hello", Principal("person:bo"), conversation)))
    team.say("ana", "@interlock what is this?", answer="Maybe zebra.")
    assert "WebDown" in team.model.prompts[-1]
    assert "zebra" not in str(list_bot_messages(team, "COPS"))
    team.say("bo", "@interlock what fired?")
    assert "WebDown" not in team.model.prompts[-1]


def test_a_merged_thread_knows_the_alerts_of_its_successor(team):
    incidents, incident_id, _ = announce_incident(team, "other")
    with incidents.store.write() as connection:
        incidents.update_fields(connection, incident_id, state=MERGED_STATE)
    post_alerts(team.runtime, alert("PoolFull", labels={"namespace": "shop"}))
    successor_id = incidents.list()[0].id
    with incidents.store.write() as connection:
        incidents.update_fields(connection, incident_id, merged_into=successor_id)

    team.request("ana", "@interlock set value-1", calls=[build_note_request("value-1")])
    assert "PoolFull" in team.model.prompts[-1]
    assert incidents.find_id_by_conversation(team.list_changes()[0].conversation) == successor_id
