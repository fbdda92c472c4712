"""While an alert fires, its first message shows a language model's whole answer."""

from __future__ import annotations

from pathlib import Path

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.surfaces.alerts.background import create_incident_worker
from interlock.surfaces.slack.poster import open_slack_poster
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.support.demo_runtime import opened
from tests.support.incidents import BEGAN, OVER, SENDER
from tests.surfaces.slack.conftest import furnished, settings_for

ANSWER = "**A setting is wrong.**\n\n**Fix:** Correct the setting. Then restart checkout."


@pytest.mark.system
@pytest.mark.parametrize("is_visible", [True, False])
def test_the_whole_fix_is_shown_while_the_alert_fires_if_the_channel_may_see_it(
    tmp_path: Path, cache: Path, is_visible: bool
) -> None:
    def create_model() -> ScriptedModel:
        return ScriptedModel(script=lambda _, tools: Says(ANSWER if tools else "1 holds"))

    with running_slack() as slack:
        furnished(slack)
        settings = {"slack": settings_for(slack)["slack"], "alerts": {"channel": "COPS"}}
        with opened(tmp_path, cache, settings, model=create_model) as runtime:
            client = IncidentClient(runtime)
            poster = open_slack_poster(runtime)
            worker = create_incident_worker(runtime, client, poster, can_channel_see=lambda *_: is_visible)
            texts = []
            for status in (BEGAN, OVER):
                client.receive_alerts(extract_alerts(webhook(alert(**status)))[0].members, SENDER)
                while worker.run_next_due_job():
                    pass
                texts.append(shown(slack.messages[0]))
    firing_text, resolved_text = texts
    assert firing_text.startswith("Firing: CheckoutErrorRateHigh")
    assert ("Then restart checkout." in firing_text) is is_visible
    assert "Next: " not in firing_text
    assert "interlock incidents show" in firing_text
    assert resolved_text.startswith("Resolved: ")
    assert "Then restart checkout." not in resolved_text
