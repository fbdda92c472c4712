"""An alert channel shows the view of its declared group, and its incidents stay live."""

import re
from contextlib import contextmanager

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import POST_JOB_KIND
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.agent.setup.doctor.audiences import check_declared_audiences
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.audience import ChannelAudience
from interlock.surfaces.slack.poster import open_slack_poster
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.slack_server import running_slack
from tests.fakes.watched_kube import WatchedKube
from tests.support.company import READ_VAULT, list_bot_messages
from tests.support.slack_incidents import post_alerts
from tests.surfaces.slack.conftest import furnished
from tests.surfaces.slack.scripted_threads import (
    READ_WEB,
    Script,
    fire_alert,
    open_team,
    press_button,
    read_last_answer,
)

pytestmark = pytest.mark.system
CAUSE = "The pool is too small"
POLICY = """@id("members") forbid(principal is Interlock::Person, action == Interlock::Action::"read", resource)
    unless { principal in Interlock::Group::"ops" || principal in Interlock::Group::"dev" };
@id("no-vault") forbid(principal in Interlock::Group::"dev", action == Interlock::Action::"read", resource)
    when { context.namespace == "vault" };"""
SHOP = {"namespace": "shop"}


@contextmanager
def open_channel(folder, **options):
    """Dee, who never signed in, is a member of the private `COPS`."""
    audiences = {"COPS": {"group": "dev"}, "COPEN": {"group": "dev", "allow_public": True}}
    with (
        running_slack() as slack,
        open_team(
            furnished(slack), folder, folder / "cache", extra_policy=POLICY, audiences=audiences, **options
        ) as team,
    ):
        slack.add_user("UDEE", name="Dee", email="dee@example.com")
        slack.add_channel("COPS", "UANA", "UDEE", "U0BOT", kind="groups")
        team.model.scripts[""] = Script(answer=f"{CAUSE} [LAST].", calls=[READ_VAULT, READ_WEB])
        yield team


@pytest.fixture
def team(tmp_path):
    with open_channel(tmp_path) as team:
        yield team


def mask_ids_and_times(texts):
    return [re.sub(r"[0-9a-f]{8,}|\d+", "#", text) for text in texts]


def announce_alert(team, new_alert):
    client = IncidentClient(team.runtime)
    client.receive_alerts(extract_alerts(webhook(new_alert))[0].members, Principal("svc:am", kind="service"))
    create_incident_worker(team.runtime, client, open_slack_poster(team.runtime)).run_next_due_job(
        POST_JOB_KIND
    )
    team.root = team.slack.messages[0]["ts"]


def test_what_the_group_may_not_read_changes_no_post_and_no_prompt(tmp_path):
    worlds = []
    for secret in ("treasury", "zebra"):
        with open_channel(tmp_path / secret) as team:
            team.kube.add("vault", "safe", owner=secret)
            team.kube.add("vault", secret)
            hidden_alert = alert("WebDown", labels={"namespace": "vault"}, annotations={"summary": secret})
            post_alerts(team.runtime, alert("WebDown", labels=SHOP), hidden_alert)
            worlds.append(mask_ids_and_times([*list_bot_messages(team, "COPS"), *team.model.prompts]))
    assert worlds[0] == worlds[1]
    assert CAUSE in worlds[0][0]


def test_outsiders_and_public_channels_suspend_the_audience(team):
    fire_alert(team, "WebDown")
    answer = parse_stored_answer(read_last_answer(team))
    team.slack.add_user("UGUEST", is_restricted=True)
    team.slack.add_user("UFOREIGN", team_id="TOTHER")
    audience = ChannelAudience(team.runtime)
    assert "refuses to list" in audience.explain_hidden_triage("COPEN", answer)
    for channel, member, details, reason in [
        ("COPEN", "UGUEST", {}, "guest"),
        ("COPEN", "UFOREIGN", {}, "organisation"),
        ("COPEN", "UDEE", {"is_pending_ext_shared": True}, "organisation"),
        ("CPLAIN", "UDEE", {}, "name the channel's group in alerts.audiences"),
        ("COPS", "UDEE", {}, "allow_public"),
    ]:
        team.slack.add_channel(channel, "UANA", member, "U0BOT", **details)
        assert reason in audience.explain_hidden_triage(channel, answer)
    team.slack.add_channel("COPEN", "UDEE", "U0BOT")
    assert audience.can_all_readers_see("COPEN", answer)
    fire_alert(team, "WebSlow")
    first_post, reply = list_bot_messages(team, "COPS")
    assert "allow_public in alerts.audiences" in first_post and CAUSE not in first_post + reply


def test_a_plain_reply_before_the_triage_is_answered_with_the_rights_of_each_member(team):
    announce_alert(team, alert("WebDown", labels=SHOP))
    assert "Looking into it" in list_bot_messages(team, "COPS")[0]
    team.say("ana", "is it the deploy", answer="Maybe zebra.")
    assert "zebra" in str(list_bot_messages(team, "DUANA"))
    assert "zebra" not in str(list_bot_messages(team, "COPS"))


def test_a_new_name_gets_its_post_and_follow_ups_get_every_alert(team):
    fire_alert(team, "WebDown")
    fire_alert(team, "PaymentsFail")
    post_alerts(team.runtime, alert("WebDown", labels={**SHOP, "pod": "web-zebra"}))
    _, reply = list_bot_messages(team, "COPS")
    assert "Also firing: PaymentsFail" in reply and CAUSE in reply
    team.say("ana", "@interlock what now?")
    assert "PaymentsFail" in team.model.prompts[-1] and "web-zebra" in team.model.prompts[-1]


def test_one_press_records_the_fix_and_a_recurrence_does_not_show_it_as_its_own(team):
    fire_alert(team, "WebDown")
    post_alerts(team.runtime, alert("WebDown", labels=SHOP, status="resolved"))
    note = {"subject": "web", "text": "pausing the quokka import ended it", "is_fix": True}
    team.say("ana", "@interlock I paused the import", calls=[("propose_note", note)])
    press_button(team, "UANA", "Save note")
    team.slack.until(lambda: team.slack.answers)
    assert IncidentClient(team.runtime).incidents.list()[0].fix["text"] == note["text"]
    recurrence = alert("WebDown", labels=SHOP, startsAt="2026-11-19T04:00:00Z")
    announce_alert(team, recurrence)
    first_post = list_bot_messages(team, "COPS")[0]
    assert "Looking into it" in first_post and CAUSE not in first_post and "quokka" not in first_post
    post_alerts(team.runtime, recurrence)
    assert f"Then: a person noted: {note['text']}" in team.model.prompts[-1]


def test_a_private_incident_thread_finds_its_own_turns(team):
    announce_alert(team, alert("WebDown", labels=SHOP))
    team.say("ana", "@interlock is it zebra?")
    query = "SELECT upper(question) FROM threads"
    team.say("ana", "@interlock postmortem", calls=[("sql_query", {"query": query})])
    assert "ZEBRA" in team.model.prompts[-1]


def test_a_mistyped_channel_or_group_is_reported(tmp_path):
    with pytest.raises(ValueError, match="no channel id"):
        AlertsSettings(audiences={"#ops": {"group": "dev"}})
    audiences = {"COPS": {"group": "dev"}, "COPEN": {"group": "devv"}}
    with (
        running_slack() as slack,
        open_team(
            furnished(slack), tmp_path, tmp_path / "cache", extra_policy=POLICY, audiences=audiences
        ) as team,
    ):
        (warning,) = check_declared_audiences(team.runtime)
    assert "devv" in warning.detail


@pytest.mark.parametrize("status", [401, 503])
def test_an_unreachable_cluster_is_named_and_only_delays_the_triage(tmp_path, status):
    with WatchedKube() as api:
        api.put("Deployment", "shop", "web", spec={"replicas": 0})
        api.namespaces_by_user["reader"] = {"", "shop"}
        users = dict.fromkeys(("svc:alerts", "audience:dev", "person:ana"), "reader")
        with open_channel(tmp_path, cluster={"url": api.url, "impersonate": True, "users": users}) as team:
            fire_alert(team, "WebDown")
            api.respond = lambda *_: (status, {"message": "unavailable"})
            runner = team.runtime.calls(Principal("audience:dev", groups=("dev",)), "")
            result = runner.call_tool("sql_query", {"query": "SELECT title FROM incidents"}).data
            assert not result["rows"] and "unreachable" in result["missing"][0]
            fire_alert(team, "ApiDown")
            assert "unreachable" in list_bot_messages(team, "COPS")[0]
            del api.respond
            fire_alert(team, "ApiDown")  # a repeat schedules no job, so only the retry can answer
            first_post, reply = list_bot_messages(team, "COPS")
            assert CAUSE in first_post and "Also firing: ApiDown" in reply
            for name in ("WebDown", "ApiDown"):
                post_alerts(team.runtime, alert(name, labels=SHOP, status="resolved"))
            api.respond = lambda *_: (status, {"message": "unavailable"})
            team.root = ""
            team.say("ana", "@interlock seen before?", calls=[("past_incidents", {})])
            assert "must confirm" in team.model.prompts[-1]
            assert "no past incident" not in team.model.prompts[-1]
