"""A later answer revises an incident, and every surface then states the same cause."""

import random

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.turn.revision import KEPT_FINDING_NOTICE
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.change_finding import render_change_finding
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import CY
from tests.fakes.slack_rules import shown
from tests.support.company import list_bot_messages, open_company
from tests.support.slack_incidents import post_alerts
from tests.surfaces.slack.scripted_threads import (
    NAMES,
    READ_WEB,
    Script,
    build_note_request,
    execute_change,
    fire_alert,
    list_speakers,
    open_team,
    read_last_answer,
)

pytestmark = pytest.mark.system
CAUSES = ("web runs 2 replicas", "web has 2 replicas", "web keeps 2 replicas")


def open_incident(team):
    team.model.scripts["This alert fired"] = Script(answer="The cause is unknown.")
    fire_alert(team, "WebDown")


def state_cause(team, name, cause, *, is_revision=True):
    answer = f"**{cause} [LAST].**" + "\n\nRevised: cause" * is_revision
    team.say(name, f"@interlock look again, try {len(team.model.scripts)}.", calls=[READ_WEB], answer=answer)


def list_stated_causes(team):
    fire_alert(team, "WebDown")  # lets the worker update the first message
    reader = Principal(CY)
    client = IncidentClient(team.runtime)
    (incident,) = client.list(reader)
    texts = [
        incident.brief,
        client.build_postmortem(reader, incident.id).model_finding,
        shown(team.slack.messages[0]),
    ]
    return texts + [
        render_change_finding(team.runtime, reader, change).markup for change in team.list_changes()
    ]


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.matrix(keep=1)
def test_every_surface_states_the_last_revision(slack, tmp_path, cache, seed):
    generator = random.Random(seed)
    with open_team(slack, tmp_path, cache) as team:
        open_incident(team)
        team.request("ana", "@interlock mend it", calls=[build_note_request("fix")])
        current_cause = "The cause is unknown"
        for cause, is_revision in zip(CAUSES, generator.sample([True, True, False], 3), strict=True):
            if generator.random() < 0.5:
                team.restart_worker()
            state_cause(team, generator.choice(NAMES), cause, is_revision=is_revision)
            assert "Revised" not in team.list_replies()[-1]
            current_cause = cause if is_revision else current_cause
            for text in list_stated_causes(team):
                assert current_cause in text
                assert not any(other in text for other in set(CAUSES) - {current_cause})


@pytest.mark.parametrize("reader", ['Service::"svc:alerts"', f'Person::"{CY}"'])
def test_an_answer_that_is_not_for_all_readers_revises_nothing(slack, tmp_path, cache, reader):
    policy = f"""@id("no-objects") forbid(principal == Interlock::{reader}, action, resource)
    when {{ context has tool && context has namespace && context.namespace == "vault" }};"""
    with open_team(slack, tmp_path, cache, extra_policy=policy) as team:
        open_incident(team)
        calls = [("kubernetes_list", {"kind": "deployments", "namespace": "vault"})]
        team.say("ana", "@interlock look into vault", calls=calls, answer="It is empty [LAST].")
        state_cause(team, "ana", CAUSES[0])
        assert KEPT_FINDING_NOTICE in read_last_answer(team)["notices"]
        assert all("unknown" in text for text in list_stated_causes(team))


def test_only_a_verified_answer_revises_the_finding_also_in_a_private_channel(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache) as team:
        slack.add_channel("COPS", "UANA", "UBO", "UCY", "U0BOT", is_private=True)
        open_incident(team)
        state_cause(team, "ana", "web has 977 replicas")
        assert all("unknown" in text for text in list_stated_causes(team))
        state_cause(team, "ana", CAUSES[0])
        assert all(CAUSES[0] in text for text in list_stated_causes(team))


def triage_alert(team, name, cause="", severity="warning", *, has_chat=True, **fields):
    team.model.scripts.clear()
    team.model.scripts[""] = Script(answer=f"**{cause} [LAST].**", calls=[READ_WEB])
    labels = {"namespace": "shop", "deployment": "web", "severity": severity}
    post_alerts(team.runtime, alert(name, labels=labels, **fields), has_chat=has_chat)
    team.root = team.slack.messages[0]["ts"]


@pytest.mark.parametrize("is_revision", [True, False])
def test_a_finding_that_a_person_shaped_travels_only_with_its_author(slack, tmp_path, cache, is_revision):
    with open_team(slack, tmp_path, cache) as team:
        triage_alert(team, "A", "Apple")
        state_cause(team, "cy", "Quokka", is_revision=is_revision)
        triage_alert(team, "B", "Quokka again")
        for name in "AB":
            triage_alert(team, name, status="resolved")
        recalls = [("past_incidents", {}), ("investigate", {"subject": "web", "symptom": "errors"})]
        query = ("sql_query", {"query": "SELECT cause FROM incidents"})
        for number, calls in enumerate([recalls, [query]]):
            team.root = ""
            team.say("ana", f"@interlock try {number}", calls=calls)
            prompt = team.model.prompts[-1]
            assert ("Apple" in prompt) != is_revision
            assert ("Quokka" in prompt) == (CY in list_speakers(team)) == (query in calls)


def test_several_findings_all_stay_and_each_reply_shows_its_own(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache) as team:
        triage_alert(team, "A", "Apple")
        team.request("ana", "@interlock mend it", calls=[build_note_request("fix")])
        triage_alert(team, "B", "Banana", has_chat=False)  # so its reply is posted after the next triage
        triage_alert(team, "A", "Cherry", "critical")
        banana_post, cherry_post = list_bot_messages(team, "COPS")[-2:]
        assert "Banana" in banana_post and "Cherry" in cherry_post
        state_cause(team, "cy", "Damson")
        state_cause(team, "ana", "Banana")
        reader = Principal(CY)
        client = IncidentClient(team.runtime)
        (incident,) = client.list(reader)
        assert incident.brief == "Apple. Later: Cherry. Later: Damson. Later: Banana."
        assert client.build_postmortem(reader, incident.id).model_finding == incident.brief
        for name, severity in [("A", "warning"), ("A", "critical"), ("B", "warning")]:
            triage_alert(team, name, severity=severity, status="resolved")
        triage_alert(team, "B", "Fig", startsAt="2026-11-19T04:00:00Z")
        result = team.runtime.calls(reader, "").call_tool(
            "sql_query", {"query": "SELECT cause FROM incidents"}
        )
        assert sorted(result.data["rows"]) == [[incident.brief], ["Fig."]]
        page = render_change_finding(team.runtime, reader, team.list_changes()[0]).markup
        assert incident.brief in page and "Fig" not in page


@pytest.mark.parametrize("is_approved", [True, False])
def test_the_content_of_a_change_travels_with_its_author_until_it_is_approved(tmp_path, is_approved):
    investigation = ("investigate", {"subject": "web", "symptom": "errors"})
    with open_company(tmp_path) as team:
        team.request("ana", "@interlock mend web", calls=[investigation, build_note_request("quokka")])
        team.runtime.approvals.worker.run_single_pass()
        (first_change,) = team.list_changes()
        if is_approved:
            execute_change(team, first_change)
        team.root = ""
        query = ("sql_query", {"query": "SELECT request FROM changes"})
        team.say("cy", "@interlock web fails again", calls=[investigation, query])
        assert ("quokka" in team.model.prompts[-1]) == is_approved
        assert (first_change.requesters[0] in list_speakers(team)) != is_approved
