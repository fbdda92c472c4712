"""An incident with one fix that works has at most three messages, and the thread always says what is awaited."""

from __future__ import annotations

import pytest

from evals.scripted import ScriptedModel
from interlock.agent.incidents.client import IncidentClient
from interlock.core.identity import Principal
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.poster import open_slack_poster
from interlock.surfaces.slack.service import open_slack_service
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import ANA, BO, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import served
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.demo_runtime import TRIAGE_READS, opened
from tests.support.follow_ups import FollowUpClock, record_execution
from tests.support.incidents import make_due
from tests.support.measured_fixes import STEP, SYMPTOM, Shop
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import Served, furnished, settings_for

pytestmark = pytest.mark.system

SERVICES_SEND = (
    '@id("send") permit(principal is Interlock::Service, action == Interlock::Action::"send", resource);'
)
LABELS = {"namespace": "shop"}


@pytest.fixture
def shop():
    return Shop(call=("offer_fix", {"steps": [STEP], "reason": "web is stuck", "symptom": SYMPTOM}))


@pytest.fixture
def workspace(tmp_path, cache, shop):
    with running_slack() as slack, changing_kube() as kube, served(shop.answer_query) as url:
        settings = sections(kube.url, bundle(tmp_path, extra=TRIAGE_READS + SERVICES_SEND)) | CHANNEL
        settings["metrics"] = {"sources": {"main": {"url": url}}}
        settings["slack"] = settings_for(furnished(slack))["slack"]
        for person, user in ((ANA, "UANA"), (BO, "UBO")):
            settings["identity"]["people"][person].append(f"slack:{TEAM}/{user}")
        with opened(tmp_path, cache, settings, None, lambda: ScriptedModel(script=shop.reply)) as runtime:
            service = open_slack_service(runtime)
            service.start()
            try:
                yield Served(slack, service, runtime)
            finally:
                service.shut_down()


def list_bot_messages(slack):
    return [message for message in slack.messages if message["channel"] == "COPS" and message.get("bot_id")]


def wait_for_text(slack, text):
    def list_matches():
        return [shown_text for shown_text in map(shown, list_bot_messages(slack)) if text in shown_text]

    return slack.until(list_matches, 60)[0]


@pytest.mark.matrix
@pytest.mark.parametrize(("beginning", "message_count"), [("question", 2), ("alert", 3)])
def test_a_fix_that_works_stays_within_three_messages(workspace, shop, beginning, message_count):
    slack, runtime = workspace.slack, workspace.runtime
    if beginning == "alert":
        post_alerts(runtime, alert(labels=LABELS))
    else:
        workspace.ask("how do I get the orders moving?")
    (answer,) = list_bot_messages(slack)
    assert "Press the button." in shown(answer)
    slack.press("UANA", answer, "Request: Annotate web")
    card = wait_for_text(slack, "Waits for approval until")
    assert "Can still approve: " in card
    (change,) = runtime.approvals.change_client.list_visible_changes(Principal(ANA))

    record_execution(runtime, change.id, inverse=STEP)
    clock = FollowUpClock(runtime)
    clock.passes(1, change.id)
    wait_for_text(slack, "I look until")
    if beginning == "alert":
        client = IncidentClient(runtime)
        make_due(client)
        worker = create_incident_worker(runtime, client, open_slack_poster(runtime))
        assert worker.run_next_due_job()
        assert "Request: Annotate web" not in shown(list_bot_messages(slack)[0])
    shop.backlog = 2
    if beginning == "alert":
        post_alerts(runtime, alert(labels=LABELS, status="resolved", endsAt="2026-11-19T03:20:00Z"))
    for _ in range(3):
        clock.passes(1, change.id)
    wait_for_text(slack, "I watch until")
    clock.watch_change(12, change.id)
    assert "[Remember this]" in wait_for_text(slack, "The symptom stayed gone: ")
    if beginning == "alert":
        post_alerts(runtime, alert(labels=LABELS, status="resolved", endsAt="2026-11-19T03:20:00Z"))
    assert len(list_bot_messages(slack)) == message_count
